/**
 * Runs endpoints in this order: path, method, access, query, body, handler, reply. Access comes before validation, so that an error
 * message cannot reveal what the client may not see. All requests that change something go to the audit trail, including refused ones.
 */

import type { ProjectRecord } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import { POSITION_HEADER } from '../../contract/wire/identity.js'
import { readJson, validate } from '../../http/body.js'
import { parsePath } from '../../http/path.js'
import { empty, json, type Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { notAllowed } from '../../http/status.js'
import { repositoryOrCache } from '../../registry/access/cache-rights.js'
import type { Gate } from '../../registry/access/gate.js'
import { scopeAdvice } from '../../registry/access/machine-advice.js'
import {
  accessRefused,
  noRepository,
  refuseCrossSite,
  requireAccess,
  requireHandOver,
  requireLook,
  requirePublisher,
} from '../../registry/access/refusal.js'
import { publishMemberOf } from '../../registry/kinds/nested.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { AccessRequirement } from './access-requirement.js'
import type { ApiEndpoint, UntypedCall } from './endpoint.js'
import { endpointMatcher } from './match.js'

export interface AuditEntry {
  who: string
  /** For example `users.create`. */
  action: string
  /** The target of the action, for example the path of the endpoint. */
  subject: string
  /** `ok`, or the code of the error. */
  outcome: string
  requestId: string
  remote: string
  /** Never holds a secret. */
  detail: Record<string, string | number | boolean | null>
}

export interface ApiOptions {
  metadata: Pick<Metadata, 'repository' | 'access' | 'head'>
  gate: Gate
  audit?: (entry: AuditEntry) => Promise<void>
}

/**
 * undefined: no endpoint has this path. Rejects with the errors of handlers, which http/status.ts converts to replies. `asValue`: a caller in
 * this process gets the document itself, without a body.
 */
export type Api = (request: HttpRequest, principal: Principal, asValue?: boolean) => Promise<ApiReply> | undefined

export interface ApiReply extends Reply {
  value?: unknown
}

const SAFE = new Set(['GET', 'HEAD'])
/** A safe method with a body. It reaches only endpoints that change nothing, which others call by POST. */
export const QUERY = 'QUERY'

export function serveApi(endpoints: readonly ApiEndpoint[], options: ApiOptions): Api {
  const matcher = endpointMatcher(endpoints)
  return (request, principal, asValue = false) => {
    const { method } = request
    const found = matcher.match(method === QUERY ? 'POST' : method, parsePath(request.path).path)
    if (found.kind === 'none') return undefined
    if (found.kind === 'method') return Promise.resolve(notAllowed(method, found.allow, request))
    if (method === QUERY && !found.route.endpoint.asks) return Promise.resolve(notAllowed(method, ['POST'], request))
    return run({ endpoint: found.route.endpoint, params: found.params, asValue }, request, principal, options)
  }
}

interface EndpointMatch {
  endpoint: ApiEndpoint
  params: Record<string, string>
  asValue: boolean
}

async function run(
  match: EndpointMatch,
  request: HttpRequest,
  principal: Principal,
  options: ApiOptions,
): Promise<ApiReply> {
  const { endpoint } = match
  if (endpoint.asks && request.method !== QUERY) refuseCrossSite(request)
  if (endpoint.asks || SAFE.has(request.method)) return answer(match, request, principal, options, {})
  const note: UntypedCall['note'] = {}
  const { audit } = options
  const record = (outcome: string): Promise<void> | undefined =>
    audit?.({
      who: typeof note.user === 'string' ? note.user : principal.name,
      action: endpoint.auditAction ?? endpoint.name,
      subject: request.path,
      outcome,
      requestId: request.id,
      remote: request.remote,
      detail: note,
    })
  let reply: ApiReply
  try {
    refuseCrossSite(request)
    // This entry is written in advance, so that nothing is done that cannot be recorded, and an action interrupted by a crash is in the
    // audit trail.
    if (endpoint.access === 'administrator' && options.gate.mayAdminister(principal)) await record('begun')
    reply = await answer(match, request, principal, options, note)
  } catch (error) {
    if (worthRecording(error, principal, note)) await record(error instanceof RegistryError ? error.code : 'internal')
    throw error
  }
  await record('ok')
  const { epoch, number } = options.metadata.head
  return { ...reply, headers: { ...reply.headers, [POSITION_HEADER]: `${epoch}.${number}` } }
}

async function answer(
  match: EndpointMatch,
  request: HttpRequest,
  principal: Principal,
  options: ApiOptions,
  note: UntypedCall['note'],
): Promise<ApiReply> {
  const { endpoint, params, asValue } = match
  const on = authorize(endpoint, params, principal, options)
  const query = endpoint.query ? validate(queryOf(request.query), endpoint.query, 'query') : undefined
  const body = typeof endpoint.body === 'object' ? await readJson(request, endpoint.body) : undefined
  const response: UntypedCall['response'] = { status: endpoint.status, headers: { 'cache-control': 'no-store' } }
  const value = await endpoint.handle({ params, query, body, principal, request, response, note, ...on })
  if (endpoint.reply === 'raw') return value as Reply
  if (endpoint.reply === 'empty') return empty(response.status, response.headers)
  return asValue ? { value, ...response } : json(value, response.status, response.headers)
}

function authorize(
  { access }: ApiEndpoint,
  params: Record<string, string>,
  principal: Principal,
  { gate, metadata }: ApiOptions,
): Pick<UntypedCall, 'repository' | 'project'> {
  if (typeof access === 'string') {
    refuseOthers(access, principal, gate)
    return {}
  }
  const { key = '' } = params
  if ('project' in access) return { project: demandProject(gate, principal, access.project, key, metadata) }
  const addressed = access.mayBeCache ? repositoryOrCache(metadata, key) : metadata.repository(key)
  if (!addressed || !gate.sees(principal, addressed)) throw noRepository(key)
  const member = access.isHandedOn && publishMemberOf(addressed, (one) => metadata.repository(one))
  if (member) requireHandOver(gate, principal, 'write', addressed, member)
  const repository = member ?? addressed
  if (access.repository === 'look') requireLook(gate, principal, repository, params.path)
  else if (access.repository === 'publish') requirePublisher(gate, principal, repository)
  else if (access.repository !== 'see') requireAccess(gate, principal, access.repository, repository, params.path)
  return { repository }
}

function refuseOthers(access: AccessRequirement & string, principal: Principal, gate: Gate): void {
  const advice = (): string => (principal.user?.admin ? scopeAdvice(principal.token, 'admin', '') : '')
  if (access === 'authenticated' && !principal.user) throw accessRefused(gate, principal, 'Only a user can do this.')
  if (access === 'auditor' && !gate.mayAudit(principal))
    throw accessRefused(gate, principal, `Only an administrator or an auditor can do this.${advice()}`)
  if (access === 'administrator' && !gate.mayAdminister(principal))
    throw accessRefused(gate, principal, `Only an administrator can do this.${advice()}`)
  if (access === 'configuration_reader' && !gate.mayReadConfiguration(principal))
    throw accessRefused(
      gate,
      principal,
      'Only an administrator can do this. A token needs the scope configuration or admin.',
    )
  if (access === 'provisioner' && gate.provisionsFor(principal) === undefined && !gate.mayAdminister(principal))
    throw accessRefused(gate, principal, "Only an identity provider's own token can do this.")
}

function demandProject(
  gate: Gate,
  principal: Principal,
  action: 'see' | 'manage',
  key: string,
  metadata: ApiOptions['metadata'],
): ProjectRecord {
  const project = metadata.access('project', key)
  if (!project || !gate.seesProject(principal, project))
    throw new RegistryError('missing', `There is no project ${key} that you may see`)
  if (action === 'manage' && !gate.manages(principal, project))
    throw accessRefused(gate, principal, 'Only who administers the project can do this.')
  return project
}

/** Refusals for unknown clients are counted elsewhere, because they would fill up the audit trail. */
function worthRecording(error: unknown, principal: Principal, note: UntypedCall['note']): boolean {
  const throttled = error instanceof RegistryError && error.kind === 'throttled'
  return !throttled && (principal.user !== undefined || typeof note.user === 'string')
}

/** A parameter that occurs twice becomes an array, which the schema rejects. */
function queryOf(query: string): Record<string, string | string[]> {
  const values: Record<string, string | string[]> = Object.create(null)
  const parameters = new URLSearchParams(query)
  for (const name of new Set(parameters.keys())) {
    const all = parameters.getAll(name)
    values[name] = all.length > 1 ? all : (all[0] ?? '')
  }
  return { ...values }
}
