/**
 * Audits, and the keys for verifying registry signatures. A report has the advisories of the upstreams behind the repository, which are not
 * told the names of private packages, and those that the registry knows. Unless an upstream or an archive covers npm, a report comes with a
 * warning, and an empty one is an error, since clients would take it for "no vulnerabilities". `npm install` ignores the error.
 *
 *     POST /-/npm/v1/security/advisories/bulk   {name: [version, …]}                 → {name: [advisory, …]}
 *     POST /-/npm/v1/security/audits[/quick]    {dependencies: {name: {…}, …}, …}    → {advisories, actions, muted, metadata}
 */

import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Consult } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { AuditAnswers } from '../text/audit.js'
import { decodedBody, readBody } from '../text/body.js'
import { isObject, type JsonObject, own } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { AUDIT_BYTES, readAuditedTree, readAuditedVersions, readPublicTree } from './audit.reader.js'
import { bulkEntries, NPM_SEVERITIES, treeReport } from './audit-report.js'
import { lookUpOrigins } from './audited-origins.js'

const NO_STORE = { 'cache-control': 'no-store' }
const BULK = '-/npm/v1/security/advisories/bulk'

const compress = promisify<Uint8Array, Buffer>(gzip)

export async function bulkAdvisories(call: RouteCall<unknown>): Promise<Reply> {
  const { request, principal } = call
  const sent = await readAuditedVersions(decodedBody(request, AUDIT_BYTES), undefined, clientOf(request, principal))
  const versions = new Map(sent)
  const names = [...versions.keys()]
  const answers = await requestReports(call, BULK, names, async (told) => {
    await pace.rest()
    return Buffer.from(`{${told.map((name) => `${JSON.stringify(name)}:${JSON.stringify(versions.get(name))}`)}}`)
  })
  const merged = new Map<string, unknown[]>()
  for (const answer of answers.reports)
    for (const name of Object.keys(answer)) {
      const advisories = answer[name]
      if (Array.isArray(advisories) && advisories.length > 0)
        merged.set(name, [...(merged.get(name) ?? []), ...advisories])
      if (pace.isDue) await pace.rest()
    }
  const { audit } = answers
  if (audit)
    for (const [name, listed] of versions) {
      const told = merged.get(name) ?? []
      const known = await bulkEntries({ audit, request }, name, listed, told)
      if (known.length > 0) merged.set(name, [...told, ...known])
    }
  return longJson(merged, headersWith(answers.warning(merged.size > 0, names)))
}

/** The older API, which receives the whole dependency tree: npm 6, pnpm up to version 10. */
export async function auditTree(call: RouteCall<unknown>): Promise<Reply> {
  const client = clientOf(call.request, call.principal)
  const tree = await readBody(call.request, AUDIT_BYTES)
  const { names, packages } = await readAuditedTree(tree, undefined, client)
  const path = call.request.path.endsWith('/quick') ? '-/npm/v1/security/audits/quick' : '-/npm/v1/security/audits'
  const answers = await requestReports(call, path, names, (told) => readPublicTree(tree, told, client))
  const { audit, reports } = answers
  const told = reports.flatMap(({ advisories }) => (isObject(advisories) ? Object.values(advisories) : []))
  const known = audit ? [await treeReport({ audit, request: call.request }, packages, told)] : []
  const [first = {}, ...others] = [...reports, ...known]
  if (pace.isDue) await pace.rest()
  const hasFindings = told.length > 0 || known.some(({ actions }) => Array.isArray(actions) && actions.length > 0)
  const installed = packages.map(({ name }) => name)
  return longJson(others.reduce(mergeReports, first), headersWith(answers.warning(hasFindings, installed)))
}

function headersWith(warning: string | undefined): Record<string, string> {
  return warning === undefined ? NO_STORE : { ...NO_STORE, 'npm-notice': warning }
}

export async function readKeys(call: RouteCall<unknown>): Promise<Reply> {
  const answers = await call.consult([], async (ask) => parseAnswer(await ask({ path: '-/npm/v1/keys' })))
  const keys = answers.flatMap((answer) => (isObject(answer) && Array.isArray(answer.keys) ? answer.keys : []))
  return json({ keys }, 200, { 'cache-control': 'public, max-age=300' })
}

async function requestReports(
  call: RouteCall<unknown>,
  path: string,
  names: string[],
  body: (told: readonly string[]) => Promise<Uint8Array>,
): Promise<AuditAnswers<JsonObject>> {
  const request: Consult<JsonObject | undefined> = async (ask, told) => {
    const report = await parseAnswer(
      await ask({
        path,
        headers: { 'content-type': 'application/json', 'content-encoding': 'gzip', accept: 'application/json' },
        body: await compress(await body(told)),
      }),
    )
    if (report === undefined) return undefined
    if (
      !isObject(report) ||
      !(path === BULK ? Object.values(report).every(Array.isArray) : isObject(report.advisories))
    )
      throw new RegistryError('upstream', 'The upstream answered with something that is not an audit report')
    return report
  }
  // The upstreams are consulted in the order of the members.
  const asked: Promise<JsonObject | undefined>[] = []
  // A lookup reaches the upstreams, too, so it is only for names that one of them was told.
  const disclosed = new Set<string>()
  const answers = await AuditAnswers.of(call, names, (ask, told, mayRead, withheld) => {
    for (const name of told) disclosed.add(name)
    const report = request(ask, told, mayRead, withheld)
    asked.push(report)
    return report
  })
  if (answers.audit?.isComplete || answers.reports.length === 0) return answers
  const reports = await Promise.all(asked)
  const isAnyHidden = reports
    .slice(
      0,
      reports.findLastIndex((report) => report !== undefined),
    )
    .includes(undefined)
  const isOutdated = isAnyHidden && (await lookUpOrigins(call.repository, [...disclosed], call.request.signal))
  return isOutdated ? AuditAnswers.of(call, names, request) : answers
}

function mergeReports(one: JsonObject, other: JsonObject): JsonObject {
  const list = (field: string) => [one, other].flatMap((report) => (Array.isArray(report[field]) ? report[field] : []))
  const [a, b] = [one, other].map((report) => (isObject(report.metadata) ? report.metadata : {}))
  const count = (metadata: JsonObject | undefined, severity: string) => {
    const found = isObject(metadata?.vulnerabilities) ? own(metadata.vulnerabilities, severity) : undefined
    return typeof found === 'number' ? found : 0
  }
  return {
    ...one,
    actions: list('actions'),
    muted: list('muted'),
    advisories: {
      ...(isObject(other.advisories) ? other.advisories : {}),
      ...(isObject(one.advisories) ? one.advisories : {}),
    },
    metadata: {
      ...b,
      ...a,
      vulnerabilities: Object.fromEntries(
        NPM_SEVERITIES.map((severity) => [severity, count(a, severity) + count(b, severity)]),
      ),
    },
  }
}
