/**
 * POST /security-advisories: the advisories of the registry and of the upstreams, which are not told the names of private packages.
 * Composer sends no versions and filters the report itself, so any report may end as "no advisories found". An incomplete one is therefore
 * refused, even if it has entries. That fails `composer audit`; installations and updates go on with a warning.
 */
import type { Advisory, AffectedPackage, VersionSpan } from '../../protocol/advisories/advisory.js'
import type { AuditFinding } from '../../protocol/advisories/audit.js'
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { decodeForm } from '../../protocol/reading/form-fields.js'
import { pace } from '../../protocol/reading/pace.js'
import type { AskUpstream } from '../../protocol/serving/upstream-questions.js'
import { AuditAnswers, advisoryUrl, clientSeverity } from '../text/audit.js'
import { readBody } from '../text/body.js'
import { objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, own } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { isName } from './path.js'
import { askRoot, serviceAddress } from './upstream.js'
import { canonicalVersion, isNamedBranch } from './version.js'

const MAX_FORM = 2 * 1024 * 1024
/** PHP drops the fields of a form after the first thousand. */
const NAMES_AT_ONCE = 500

export async function audit(call: RouteCall<unknown>): Promise<Reply> {
  const form = await decodeForm(await readBody(call.request, MAX_FORM), false)
  const asked = [...form].flatMap(([field, name]) => (field.startsWith('packages[') ? name.toLowerCase() : []))
  if (asked.length === 0) throw new RegistryError('invalid', 'The form names no package: send packages[]=vendor/name')
  const names = [...new Set(asked)].filter(isName)
  const answers = await AuditAnswers.of(call, names, reportOf)
  answers.requireComplete(names)
  const advisories = new Map<string, JsonObject[]>()
  for (const name of names) {
    if (pace.isDue) await pace.rest()
    const told = [
      ...new Map(
        answers.reports.flatMap((report) => report.get(name) ?? []).map((one) => [one.advisoryId, one]),
      ).values(),
    ]
    const ids = new Set(
      told.flatMap((one) => [one.advisoryId, one.cve, ...objectsIn(one.sources).map(({ remoteId }) => remoteId)]),
    )
    const known = ((await answers.audit?.about(name)) ?? []).filter(
      ({ advisory }) => !idsOf(advisory).some((id) => ids.has(id)),
    )
    const entries = [...told, ...known.map((finding) => entryOf(name, finding, call.request)).filter(isObject)]
    if (entries.length > 0) advisories.set(name, entries)
  }
  return longJson({ advisories }, { 'cache-control': 'no-store' })
}

/** undefined: the upstream offers no audit of these packages. */
async function reportOf(ask: AskUpstream, names: readonly string[]): Promise<Map<string, JsonObject[]> | undefined> {
  const offer = names.length > 0 && (await askRoot(ask))['security-advisories']
  const path = isObject(offer) ? serviceAddress(offer['api-url']) : undefined
  if (path === undefined) return undefined
  const report = new Map<string, JsonObject[]>()
  for (let at = 0; at < names.length; at += NAMES_AT_ONCE) {
    const some = names.slice(at, at + NAMES_AT_ONCE)
    const body = Buffer.from(String(new URLSearchParams(some.map((name): [string, string] => ['packages[]', name]))))
    const answer = await parseAnswer(
      await ask({ path, body, headers: { 'content-type': 'application/x-www-form-urlencoded' } }),
    )
    if (answer === undefined) return undefined
    for (const name of some) report.set(name, entriesIn(answer, name))
  }
  return report
}

/** PHP writes an empty object as a list, and a list with gaps as an object. Throws `upstream`. */
function entriesIn(answer: unknown, name: string): JsonObject[] {
  const advisories = isObject(answer) ? answer.advisories : undefined
  if (Array.isArray(advisories) && advisories.length === 0) return []
  const listed = isObject(advisories) && (own(advisories, name) ?? [])
  const entries = isObject(listed) ? Object.values(listed) : listed
  if (Array.isArray(entries) && entries.every(isEntry)) return entries
  throw new RegistryError('upstream', 'The upstream answered with something that is not an audit report')
}

function isEntry(value: unknown): value is JsonObject {
  return isObject(value) && typeof value.advisoryId === 'string' && typeof value.affectedVersions === 'string'
}

function idsOf({ id, aliases }: Advisory): string[] {
  return [id, ...aliases]
}

/** undefined: the advisory affects no version. */
function entryOf(
  name: string,
  { advisory, entries }: Omit<AuditFinding, 'fixes'>,
  request: HttpRequest,
): JsonObject | undefined {
  const { id, summary, severity, published, modified, withdrawn } = advisory
  const constraints = entries.flatMap(constraintsOf)
  if (withdrawn !== undefined || constraints.length === 0) return undefined
  const isUnsure = constraints.includes(undefined)
  const marks = [severity === 'malware' && 'Malware', isUnsure && 'Affected versions are not known']
  return {
    advisoryId: id,
    packageName: name,
    title: [...marks, summary || id].filter(Boolean).join(': '),
    link: advisoryUrl(advisory, request),
    cve: idsOf(advisory).find((one) => one.startsWith('CVE-')) ?? null,
    affectedVersions: isUnsure ? '*' : constraints.join('|'),
    sources: idsOf(advisory).map((remoteId) => ({ name: 'OSV', remoteId })),
    reportedAt: published ?? modified,
    severity: severity === 'unknown' ? null : clientSeverity(advisory).replace('moderate', 'medium'),
  }
}

/** undefined stands for a part that cannot be told in Composer's notation. */
function constraintsOf({ spans, versions, isPartial }: AffectedPackage): (string | undefined)[] {
  return [
    ...spans.map(constraintOf),
    ...versions.flatMap((one) => canonicalVersion(one) ?? []),
    ...(isPartial ? [undefined] : []),
  ]
}

function constraintOf({ from, fixed, limit, last }: VersionSpan): string | undefined {
  const bounds: string[] = []
  for (const [operator, written] of Object.entries({ '>=': from, '<': fixed ?? limit, '<=': last })) {
    if (written === undefined) continue
    const version = canonicalVersion(written)
    if (version === undefined || isNamedBranch(version)) return undefined
    // For Composer, `<1.2.0` leaves out 1.2.0-RC1, which lacks the fix.
    bounds.push(operator + version + (operator === '<' && !version.includes('-') ? '-stable' : ''))
  }
  return bounds.join(',') || '*'
}
