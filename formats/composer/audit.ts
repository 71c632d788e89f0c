/**
 * POST /security-advisories: the advisories of the registry and of the upstreams, which are not told the names of private packages.
 * Composer sends no versions and filters the report itself, so any report may end as "no advisories found". An incomplete one is therefore
 * refused, even if it has entries. That fails `composer audit`. An update gets what is known with a warning, here if it says that it is one
 * (purpose.ts), and otherwise in the documents of its packages (package-notes.ts).
 */

import type { Advisory, AffectedPackage, VersionSpan } from '../../protocol/contract/records/advisory.js'
import type { AuditFinding } from '../../protocol/format/audit.js'
import type { AskUpstream } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { decodeForm } from '../../protocol/runtime/reading/form-fields.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { AuditAnswers, advisoryUrl, clientSeverity, notAuditedError, someOf } from '../text/audit.js'
import { readBody } from '../text/body.js'
import { objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, own } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { advisoriesIn } from './entry.js'
import { isName } from './path.js'
import { purposeOf } from './purpose.js'
import { askRoot, serviceAddress } from './upstream.js'
import { isAvailable } from './upstream-index.js'
import { canonicalVersion, isNamedBranch } from './version.js'

const MAX_FORM = 2 * 1024 * 1024
/** PHP drops the fields of a form after the first thousand. */
const NAMES_AT_ONCE = 500
const DOCUMENTS_AT_ONCE = 8

export async function audit(call: RouteCall<unknown>): Promise<Reply> {
  const form = await decodeForm(await readBody(call.request, MAX_FORM), false)
  const asked = [...form].flatMap(([field, name]) => (field.startsWith('packages[') ? name.toLowerCase() : []))
  if (asked.length === 0) throw new RegistryError('invalid', 'The form names no package: send packages[]=vendor/name')
  const names = [...new Set(asked)].filter(isName)
  const isUpdate = purposeOf(call) === 'update'
  const failures: RegistryError[] = []
  const ownNames = new Set<string>()
  const answers = await AuditAnswers.of(call, names, (ask, told, _, withheld) => {
    for (const [name, reason] of withheld) if (reason === 'own') ownNames.add(name)
    return reportOf(ask, told).catch((error: unknown) => {
      // One upstream that fails must not cost an update the advisories of the others.
      if (!isUpdate || !(error instanceof RegistryError)) throw error
      return void failures.push(error)
    })
  })
  // An upstream without an audit service covers only its own packages.
  const isUnread = (name: string) => !ownNames.has(name) && !answers.reports.some((report) => report.has(name))
  const unread = answers.audit?.isComplete ? [] : names.filter(isUnread)
  const gap =
    failures[0] ??
    answers.whyIncomplete(names) ??
    (unread.length > 0 ? notAuditedError(answers.audit, `, and no upstream covers ${someOf(unread)}`) : undefined)
  if (gap && !isUpdate) throw gap
  const advisories = new Map<string, JsonObject[]>()
  for (const name of names) {
    if (pace.isDue) await pace.rest()
    const told = answers.reports.flatMap((report) => report.get(name) ?? [])
    const entries = await withOwnAdvisories(call, name, told, answers.audit)
    if (entries.length > 0) advisories.set(name, entries)
  }
  const reason = answers.reports.length > 0 ? gap?.message : `No upstream has audited ${someOf(names)}`
  const warning = gap && `This update avoids the known advisories, but they may be incomplete. ${reason}`
  return longJson({ advisories, ...(warning && { warning }) }, { 'cache-control': 'no-store' })
}

/** The upstreams' entries about a package and those of the registry, each once. */
export async function withOwnAdvisories(
  call: RouteCall<unknown>,
  name: string,
  ofUpstreams: readonly JsonObject[],
  registry = call.audit({ allowsGap: true }),
): Promise<JsonObject[]> {
  const told = [...new Map(ofUpstreams.map((one) => [one.advisoryId, one])).values()]
  const ids = new Set(
    told.flatMap((one) => [one.advisoryId, one.cve, ...objectsIn(one.sources).map(({ remoteId }) => remoteId)]),
  )
  const known = ((await registry?.about(name)) ?? []).filter(
    ({ advisory }) => !idsOf(advisory).some((id) => ids.has(id)),
  )
  return [...told, ...known.map((finding) => entryOf(name, finding, call.request)).filter(isObject)]
}

/** undefined: the upstream offers no audit of these packages. */
async function reportOf(ask: AskUpstream, all: readonly string[]): Promise<Map<string, JsonObject[]> | undefined> {
  const root = all.length > 0 ? await askRoot(ask) : undefined
  const offer = root?.fields['security-advisories']
  if (!root || !isObject(offer)) return undefined
  const path = serviceAddress(offer['api-url'])
  // Like Composer, Cairn reads the documents only of an upstream that lists its names.
  if (path === undefined) {
    const template = offer.metadata ? serviceAddress(root.fields['metadata-url']) : undefined
    const listed = all.filter((name) => isAvailable(root, name))
    return template === undefined || listed.length === 0 ? undefined : reportInDocuments(ask, template, listed)
  }
  const names = all.filter((name) => isAvailable(root, name) ?? true)
  const report = new Map(all.map((name): [string, JsonObject[]] => [name, []]))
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

/** Satis has no audit service. */
async function reportInDocuments(
  ask: AskUpstream,
  template: string,
  names: readonly string[],
): Promise<Map<string, JsonObject[]>> {
  const report = new Map<string, JsonObject[]>()
  const read = async (name: string) => {
    const document = await parseAnswer(await ask({ path: template.replaceAll('%package%', name) }))
    const listed = isObject(document) ? document['security-advisories'] : undefined
    report.set(name, entriesIn({ advisories: { [name]: listed } }, name))
  }
  for (let at = 0; at < names.length; at += DOCUMENTS_AT_ONCE)
    await Promise.all(names.slice(at, at + DOCUMENTS_AT_ONCE).map(read))
  return report
}

/** PHP writes an empty object as a list. Throws `upstream`. */
function entriesIn(answer: unknown, name: string): JsonObject[] {
  const advisories = isObject(answer) ? answer.advisories : undefined
  if (Array.isArray(advisories) && advisories.length === 0) return []
  const entries = isObject(advisories) && advisoriesIn(own(advisories, name) ?? [])
  if (entries) return entries
  throw new RegistryError('upstream', 'The upstream answered with something that is not an audit report')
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
