/**
 * The part of OSV's API that uv and pip-audit use, answered from the advisories that the registry knows. Unless a source covers Python, a
 * reply without findings is an error, since clients would take it for good news.
 *
 *     POST /v1/query        {package: {name, ecosystem} | {purl}, version}   → {vulns: [document, …]}
 *     POST /v1/querybatch   {queries: [query, …]}                            → {results: [{vulns: [{id, modified}, …]}, …]}
 *     GET  /v1/vulns/{id}                                                    → document
 */

import type { Advisory, VersionSpan } from '../../protocol/contract/records/advisory.js'
import type { RepositoryAudit } from '../../protocol/format/audit.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { advisoryUrl, notAuditedError } from '../text/audit.js'
import { readJson } from '../text/body.js'
import { isObject, type JsonObject } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { parseVersion } from './version.js'

const ECOSYSTEM = 'PyPI'
const SCHEMA_VERSION = '1.6.0'
const BODY_LIMIT = 1024 * 1024
/** The same as at OSV. */
const MAX_QUERIES = 1000
const NO_STORE = { 'cache-control': 'no-store' }

export async function queryOsv(call: RouteCall<unknown>): Promise<Reply> {
  const { request } = call
  // pip-audit sends the name of its HTTP library.
  const isPipAudit = request.headers.get('user-agent')?.startsWith('python-requests/') === true
  const audit = isPipAudit ? call.audit({ allowsGap: true }) : auditOf(call)
  const query = await readJson(request, BODY_LIMIT)
  const found = audit ? await answer(audit, query) : []
  if (found.length > 0 || audit?.isComplete)
    return json(listOf(found.map((advisory) => documentOf(advisory, request))), 200, NO_STORE)
  if (!isPipAudit) throw notAuditedError(audit)
  return json(listOf([notAuditedEntry(audit, parseQuery(query).name)]), 200, NO_STORE)
}

/**
 * pip-audit asks about one package at a time, and ends with a stack trace at the first error, which loses its findings about the others.
 * This entry makes it list the package as not audited, go on, and fail at the end.
 */
function notAuditedEntry(audit: RepositoryAudit | undefined, name: string): JsonObject {
  return {
    schema_version: SCHEMA_VERSION,
    id: 'NOT-AUDITED',
    modified: audit?.changedAt || new Date(0).toISOString(),
    summary: notAuditedError(audit).message,
    affected: [{ package: { ecosystem: ECOSYSTEM, name } }],
  }
}

export async function queryOsvBatch(call: RouteCall<unknown>): Promise<Reply> {
  const audit = auditOf(call)
  const sent = await readJson(call.request, BODY_LIMIT)
  const queries = isObject(sent) ? sent.queries : undefined
  if (!Array.isArray(queries) || queries.length > MAX_QUERIES)
    throw new RegistryError('invalid', `The body must have a list of at most ${MAX_QUERIES} queries`)
  const results: JsonObject[] = []
  for (const query of queries)
    results.push(listOf((await answer(audit, query)).map(({ id, modified }) => ({ id, modified }))))
  if (audit.gap && !results.some(({ vulns }) => vulns)) throw notAuditedError(audit)
  return json({ results }, 200, NO_STORE)
}

export async function readOsvDocument(call: RouteCall<{ id: string }>): Promise<Reply> {
  const advisory = auditOf(call).withId(call.params.id)
  if (!advisory)
    throw new RegistryError('missing', `There is no advisory ${quoted(call.params.id)} about Python packages`)
  return json(documentOf(advisory, call.request), 200, NO_STORE)
}

/** The field `vulnerabilities` of the JSON API. undefined: an empty list would say that somebody had looked. */
export async function vulnerabilitiesOf(audit: RepositoryAudit, request: HttpRequest, name: string, version: string) {
  const found = await audit.findings(name, version)
  if (audit.gap && found.length === 0) return undefined
  return found.map(({ advisory, fixes }) => ({
    id: advisory.id,
    aliases: advisory.aliases,
    summary: advisory.summary || null,
    details: advisory.summary,
    fixed_in: fixes,
    link: advisoryUrl(advisory, request),
    source: 'osv',
    withdrawn: null,
  }))
}

function auditOf(call: RouteCall<unknown>): RepositoryAudit {
  const audit = call.audit({ allowsGap: true })
  if (audit) return audit
  throw notAuditedError(undefined)
}

/** A query without a version asks about all of them. */
async function answer(audit: RepositoryAudit, query: unknown): Promise<Advisory[]> {
  if (pace.isDue) await pace.rest()
  const { name, version } = parseQuery(query)
  const found = await (version === undefined ? audit.about(name) : audit.findings(name, version))
  return found.map(({ advisory, entries }) => ({ ...advisory, affected: entries }))
}

/** Throws `invalid` for a query that cannot be answered here. */
function parseQuery(query: unknown): { name: string; version: string | undefined } {
  const asked = isObject(query) && isObject(query.package) ? query.package : {}
  const [, named, at] = /^pkg:pypi\/([\w.-]+)(?:@([^?#]+))?$/.exec(String(asked.purl)) ?? []
  const name = asked.ecosystem === ECOSYSTEM ? asked.name : named
  const version = (isObject(query) && query.version) || at?.replace(/%2B/gi, '+').replaceAll('%21', '!')
  if (typeof name !== 'string')
    throw new RegistryError('invalid', `A query must name a package of the ecosystem ${ECOSYSTEM}`)
  if (version === undefined || (typeof version === 'string' && parseVersion(version))) return { name, version }
  throw new RegistryError('invalid', `${quoted(String(version))} is not the version of a Python package`)
}

/** OSV leaves an empty list out. */
function listOf(vulns: readonly object[]): JsonObject {
  return vulns.length === 0 ? {} : { vulns }
}

function documentOf(advisory: Advisory, request: HttpRequest): JsonObject {
  const { id, aliases, summary, severity, cvss, modified, published, withdrawn } = advisory
  const cvssVersion = /^CVSS:(\d)/.exec(cvss?.vector ?? '')?.[1] ?? 2
  return {
    schema_version: SCHEMA_VERSION,
    id,
    modified,
    published,
    withdrawn,
    aliases,
    summary: summary || undefined,
    severity: cvss && [{ type: `CVSS_V${cvssVersion}`, score: cvss.vector }],
    affected: advisory.affected.map(({ name, spans, versions }) => ({
      package: { ecosystem: ECOSYSTEM, name },
      ranges: rangesOf(spans),
      versions,
    })),
    references: [{ type: 'ADVISORY', url: advisoryUrl(advisory, request) }],
    database_specific:
      severity === 'unknown' || severity === 'malware' ? undefined : { severity: severity.toUpperCase() },
  }
}

/** pip-audit finds fixes in the first range only. A limit ends a whole range, so each needs its own. */
function rangesOf(spans: readonly VersionSpan[]): object[] {
  const limited = spans.filter(({ limit }) => limit !== undefined)
  const lists = [spans.filter((span) => !limited.includes(span)).flatMap(eventsOf), ...limited.map(eventsOf)]
  return lists.flatMap((events) => (events.length === 0 ? [] : { type: 'ECOSYSTEM', events }))
}

function eventsOf({ from = '0', fixed, last, limit }: VersionSpan): object[] {
  const ends = [fixed && { fixed }, last && { last_affected: last }, limit && { limit }]
  return [{ introduced: from }, ...ends.filter((end) => typeof end === 'object')]
}
