/**
 * VulnerabilityInfo: what a restore warns about. It has the vulnerabilities of the upstreams behind the repository, and the advisories that
 * the registry knows. Where neither knows any, the reply is an error, since clients would take an empty list for good news. Clients
 * search the list themselves, so one that may lack vulnerabilities comes with a warning, which they print.
 */

import type { VersionSpan } from '../../protocol/contract/records/advisory.js'
import type { AskUpstream } from '../../protocol/format/consult.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { AuditAnswers, advisoryUrl, CLIENT_SEVERITIES, clientSeverity, isAmong } from '../text/audit.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { AT } from './address.js'
import { normalRange } from './range.js'
import { askServiceIndex, readResources, resourceAt, SERVICE_INDEX, UPSTREAM } from './resources.js'
import { isLikeFeed } from './v2/upstream-feed.js'

/** Clients read no more pages than this. */
const MAX_PAGES = 16
const RESOURCE = 'VulnerabilityInfo'
const INDEX_LIMIT = 1024 * 1024
const PAGE = 'all'
const NO_STORE = { 'cache-control': 'no-store' }

/**
 * Whether to offer the resource: a source without it is not asked, and restores can warn that it was not. An upstream whose service index
 * cannot be read may have it.
 */
export async function hasVulnerabilities(
  call: Pick<RouteCall<unknown>, 'elsewhere' | 'request' | 'audit'>,
  repository: Repository,
): Promise<boolean> {
  if (call.audit({ allowsGap: true })) return true
  const { type, members = [], upstream = '' } = repository.record
  for (const key of members) {
    const member = call.elsewhere(key, '')
    if (member && (await hasVulnerabilities(call, member))) return true
  }
  if (type !== 'remote' || isLikeFeed(upstream)) return false
  try {
    const file = await repository.file(SERVICE_INDEX)
    if (!file) return false
    const document = await collect((await repository.open(file)).read(undefined, call.request.signal), INDEX_LIMIT)
    return resourceAt(readResources(document, UPSTREAM), RESOURCE) !== undefined
  } catch (error) {
    if (error instanceof RegistryError) return true
    throw error
  }
}

/** The index names one page, with the vulnerabilities of all upstreams and of the registry. */
export async function readVulnerabilityIndex(call: RouteCall<unknown>): Promise<Reply> {
  const answers = await AuditAnswers.of(call, [], askPages)
  const headers = await headersOf(answers)
  const times = [answers.audit?.changedAt, ...answers.reports.flat().map((page) => page['@updated'])]
    .map((time) => stringIn(time))
    .sort()
  const page = {
    '@name': PAGE,
    '@id': `${call.base}${AT.vulnerabilities}/${PAGE}.json`,
    '@updated': times.at(-1) || '1970-01-01T00:00:00Z',
  }
  return json([page], 200, headers)
}

export async function readVulnerabilities(call: RouteCall<unknown>): Promise<Reply> {
  const answers = await AuditAnswers.of(call, [], async (ask, _, mayRead) => {
    const pages = await askPages(ask)
    const readable = (page: JsonObject) => Object.fromEntries(Object.entries(page).filter(([id]) => mayRead(id)))
    return pages && Promise.all(pages.map((page) => askPage(ask, page).then(readable)))
  })
  const headers = await headersOf(answers)
  const all = new Map<string, unknown[]>()
  for (const page of answers.reports.flat())
    for (const [id, vulnerabilities] of Object.entries(page))
      if (Array.isArray(vulnerabilities)) all.set(id, [...(all.get(id) ?? []), ...vulnerabilities])
  await addKnown(call, all)
  return longJson(all, headers)
}

/** The field of a registration that `dotnet list package --vulnerable` reads. `told`: that of the upstream. undefined: there are none. */
export async function vulnerabilitiesOf(
  call: RouteCall<unknown>,
  id: string,
  version: string,
  told: unknown,
): Promise<JsonObject[] | undefined> {
  const passed = Array.isArray(told) ? told.filter(isObject) : []
  const known = passed.map(({ advisoryUrl: url }) => ({ url }))
  const findings = (await call.audit({ allowsGap: true })?.findings(id, version)) ?? []
  const listed = findings
    .filter(({ advisory }) => !isAmong(advisory, known))
    .map(({ advisory }) => ({
      advisoryUrl: advisoryUrl(advisory, call.request),
      severity: String(CLIENT_SEVERITIES.indexOf(clientSeverity(advisory))),
    }))
  return passed.length + listed.length === 0 ? undefined : [...passed, ...listed]
}

/** Adds the advisories of the registry that the upstreams have not told. */
async function addKnown(call: RouteCall<unknown>, all: Map<string, unknown[]>): Promise<void> {
  const audit = call.audit({ allowsGap: true })
  if (!audit) return
  for (const id of await audit.names()) {
    if (pace.isDue) await pace.rest()
    const told = all.get(id) ?? []
    const known = (await audit.about(id)).flatMap(({ advisory, entries }) => {
      const url = advisoryUrl(advisory, call.request)
      const severity = CLIENT_SEVERITIES.indexOf(clientSeverity(advisory))
      const spans = entries.flatMap((entry) => [
        ...entry.spans,
        ...entry.versions.map((one) => ({ from: one, last: one })),
      ])
      return isAmong(advisory, told) ? [] : spans.flatMap(rangeOf).map((versions) => ({ severity, url, versions }))
    })
    if (known.length > 0) all.set(id, [...told, ...known])
  }
}

/** Clients fail to read a whole page if one of its ranges is none. No version is below 0.0.0-0. */
function rangeOf({ from = '0.0.0-0', fixed, limit, last }: VersionSpan): string[] {
  const range = normalRange(`[${from}, ${last === undefined ? `${fixed ?? limit ?? ''})` : `${last}]`}`)
  return range === undefined ? [] : [range]
}

/** undefined: the upstream does not tell vulnerabilities. */
async function askPages(ask: AskUpstream): Promise<JsonObject[] | undefined> {
  const url = resourceAt(await askServiceIndex(ask), RESOURCE)
  const pages = url && (await parseAnswer(await ask({ path: url.href })))
  return Array.isArray(pages) ? pages.filter(isObject).slice(0, MAX_PAGES) : undefined
}

/** Throws `upstream` for a page that is missing, since the list would seem complete without it. */
async function askPage(ask: AskUpstream, page: JsonObject): Promise<JsonObject> {
  const answer = await parseAnswer(await ask({ path: stringIn(page['@id']) }))
  if (isObject(answer)) return answer
  throw new RegistryError('upstream', 'The upstream does not have a page of vulnerabilities that its index names')
}

/** Throws if neither the upstreams nor the registry know vulnerabilities. */
async function headersOf(answers: AuditAnswers<unknown>): Promise<Record<string, string>> {
  const names = await answers.audit?.names()
  const warning = answers.warning(names !== undefined && names.size > 0, [])
  return warning === undefined ? NO_STORE : { ...NO_STORE, 'x-nuget-warning': warning }
}
