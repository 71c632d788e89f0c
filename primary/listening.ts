/**
 * The two ports of a primary: HTTP for clients, and TLS for nodes. Nodes send their own requests below /fleet/v1/, and forward those of
 * their clients on every other path. A node that reaches only the port for clients carries its TLS connections there in tunnels.
 */

import { type ConsoleSite, UNATTENDED } from '../admin/site.js'
import type { Principal } from '../protocol/contract/records/principal.js'
import { ORIGIN_HEADER, POSITION_HEADER } from '../protocol/contract/wire/identity.js'
import { RECEIPT_HEADER } from '../protocol/contract/wire/receipt.js'
import type { AccessLogEntry, HotHandler, HttpHandler } from '../protocol/http/dispatcher.js'
import { type ChosenEngine, chooseEngine, type Preference } from '../protocol/http/engine/choice.js'
import { type Listening, type ServeOptions, serve } from '../protocol/http/engine/server.js'
import { prefixOf } from '../protocol/http/forwarded.js'
import { isConsolePath, withPrefixedLinks } from '../protocol/http/path.js'
import { rateLimited } from '../protocol/http/rate-limit.js'
import type { Reply } from '../protocol/http/reply.js'
import { type HttpRequest, withRequestView } from '../protocol/http/request.js'
import { isTunnelRequest, TunnelEntrance } from '../protocol/http/tunnel/entrance.js'
import { type AppHandler, type AppOptions, clientPort, createApp } from '../protocol/process/app/app.js'
import type { Tracing } from '../protocol/process/observe/tracing.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import type { Gate } from '../protocol/registry/access/gate.js'
import { inBuildStep } from '../protocol/registry/serving/callers.js'
import { withOwnApiPath } from '../protocol/rest/api/foreign-paths.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import type { Lifetime } from '../protocol/runtime/lifetime.js'
import { WriteReceipt } from '../protocol/stores/blobs/receipt.js'
import type { MetadataState } from '../protocol/stores/metadata/state.js'
import type { PrimaryKeys } from './database/log/keys.js'
import type { Signer } from './database/log/signer.js'
import type { Fleet } from './fleet/fleet.js'
import type { PrimaryAccounts } from './people/accounts/accounts.js'
import { isLogIn } from './people/accounts/auth.endpoints.js'
import type { FleetTraffic } from './storage/usage/traffic.js'

const GRACE_MS = 5_000
const FOR_CLIENTS: Preference = {
  name: 'node',
  reason: 'a primary takes what is published: strict parsing matters more than speed',
}
const FOR_NODES: Preference = { name: 'node', reason: 'distant nodes need HTTP/2' }

type Answer = (request: HttpRequest) => Promise<Reply> | Reply

export interface ListenParts extends Omit<AppOptions, 'handlers'> {
  state: MetadataState
  gate: Gate
  console: PrimaryAccounts['consoleSessions']
  tls: PrimaryKeys['tls']
  fleet: Fleet
  signer: Pick<Signer, 'hurry'>
  traffic: FleetTraffic
  tracing?: Tracing | undefined
  /** Below `/api/v1/`. */
  api: (request: HttpRequest, principal: Principal) => Promise<Reply> | undefined
  site: ConsoleSite
  buildCaches: AppHandler
  scim: AppHandler
  foreign: AppHandler
  signedIn: (request: HttpRequest) => Principal | Promise<Principal>
}

/** Opens a port, as `serve` does. */
export type ServePort = typeof serve

/** How requests reach a primary. */
export interface Entrances {
  clients: ServePort
  nodes: ServePort
  /** Wraps the handler for the port for nodes. */
  admit: (ports: { clients: HttpHandler; nodes: HttpHandler }) => HttpHandler
}

const OWN_PORTS: Entrances = { clients: serve, nodes: serve, admit: ({ nodes }) => nodes }

export async function listen(
  settings: PrimarySettings,
  answering: ListenParts,
  life: Lifetime,
  entrances: Entrances = OWN_PORTS,
): Promise<{ clients: Listening; nodes: Listening; engine: ChosenEngine }> {
  const { state, gate, fleet, tls, metrics, scim, tracing } = answering
  const entrance = (callers: 'clients' | 'nodes') => tracing?.serve(entrances[callers], callers) ?? entrances[callers]
  const engine = await clientsEngine(settings)
  const health = () => ({ ...answering.health(), http_engine: engine.engine.name, http_engine_reason: engine.reason })
  const answer = createApp({
    ...answering,
    health,
    isAuditor: (request) => hasAuditorToken(request, answering),
    handlers: [answering.buildCaches, webInterfaces(answering), scim, answering.foreign],
    unknown: pagesOf(answering),
  })
  const userOf = (authorization: string) => gate.known(authorization)?.name
  const toClients = withPosition(rateLimited(answer, { limits: settings.rates, userOf, nowMs: Date.now }), state)
  const toNodes = createApp({
    ...answering,
    handlers: [(request) => (isFleetRequest(request) ? fleet.handle(request) : forwarded(fleet, request, toClients))],
  })
  const hot: HotHandler = (request, scratch) => answering.registry.hot(request, scratch)
  const port = clientPort(settings, { ...answering, engine: engine.engine, hot })
  const observeNodes = (line: AccessLogEntry) => {
    // The node may now wait for a change that its request has caused.
    answering.signer.hurry(state.head.number)
    // Heartbeats and feeds are too frequent to log; forwarded requests are logged like any other.
    if (isFleetRequest(line) && line.status < 500) metrics.request(line.method, line.status, line.ms)
    else port.log(line)
  }
  const forNodes = { ...(await nodesPort(settings, tls)), log: observeNodes }
  const tunnels = new TunnelEntrance(forNodes, toNodes, tracing?.serve(serve, 'nodes'))
  // Like the port for nodes, tunnels have no rate limit: the requests inside them have.
  const atClientPort: Answer = (request) => {
    if (!isTunnelRequest(request)) return toClients(request)
    if (settings.tunnels !== false) return tunnels.answer(request)
    throw new RegistryError('forbidden', 'This primary takes no tunnels, because CAIRN_TUNNELS is no')
  }
  metrics.gauge('cairn_tunnels', 'Connections of nodes that come through the port for clients.', () => tunnels.size)
  const nodes = await entrance('nodes')(forNodes, entrances.admit({ clients: atClientPort, nodes: toNodes }))
  life.onClose(() => nodes.close({ graceMs: GRACE_MS }))
  life.onClose(() => fleet.close())
  const observeClients = (line: AccessLogEntry) => {
    if (isTunnelRequest(line) && line.status < 500) return
    port.log(line)
    answering.traffic.own.observe(line)
  }
  const clients = await entrance('clients')({ ...port, log: observeClients }, atClientPort)
  life.onClose(() => clients.close({ graceMs: GRACE_MS }))
  // Feeds never end by themselves.
  life.onClose(() => Promise.all([tunnels.size > 0 && fleet.close(), tunnels.close(GRACE_MS)]))
  return { clients, nodes, engine }
}

export function clientsEngine({ httpEngine }: PrimarySettings): Promise<ChosenEngine> {
  return chooseEngine(httpEngine, FOR_CLIENTS)
}

/** Options of the port for nodes. */
export async function nodesPort(settings: PrimarySettings, tls: PrimaryKeys['tls']): Promise<ServeOptions> {
  const { engine } = await chooseEngine(settings.httpEngine, FOR_NODES)
  return { host: settings.fleetHost, port: settings.fleetPort, engine, tls, publicUrls: [], trustedProxies: [] }
}

/** Other credentials are not even tried, because they may be meant for a proxy in front of `/metrics`. */
async function hasAuditorToken(request: HttpRequest, { gate, signedIn }: ListenParts): Promise<boolean> {
  if (!request.headers.get('authorization')?.startsWith('Bearer cairn_')) return false
  try {
    return gate.mayAudit(await signedIn(request))
  } catch {
    return false
  }
}

function isFleetRequest({ path }: { path: string }): boolean {
  return path.startsWith('/fleet/v1/')
}

/** The pages accept the session cookie only, and the REST interface never accepts it: no page can make a browser call it. */
function webInterfaces(parts: ListenParts): AppHandler {
  const { api, gate, signedIn } = parts
  const shown = pagesOf(parts)
  return (sent) => {
    const request = withOwnApiPath(sent, parts.state)
    if (request.path.startsWith('/api/v1/')) {
      const principal = isLogIn(request) ? gate.anonymous : signedIn(request)
      return withPrincipal(principal, (known) => api(request, inBuildStep(known, request)))
    }
    return isConsolePath(request.path) ? shown(request) : undefined
  }
}

function pagesOf({ site, gate, console: sessions }: ListenParts) {
  const nobody = { principal: gate.anonymous, session: undefined }
  return async (request: HttpRequest): Promise<Reply> => {
    const visitor = await sessions.find(request, !UNATTENDED.includes(request.path))
    return withPrefixedLinks(request, (await site(request, visitor ?? nobody)) ?? notFound())
  }
}

/** Adds the position of the log to replies that may have changed something, so that a node can wait until it has applied the change. */
function withPosition(answer: Answer, state: MetadataState): Answer {
  const add = (reply: Reply): Reply => ({
    ...reply,
    headers: { [POSITION_HEADER]: `${state.head.epoch}.${state.head.number}`, ...reply.headers },
  })
  return (request) => {
    const reply = answer(request)
    if (request.method === 'GET' || request.method === 'HEAD') return reply
    return reply instanceof Promise ? reply.then(add) : add(reply)
  }
}

/** Answers a client's request that a node forwarded, with URLs that lead to the node and rate limits for the client's own address. */
async function forwarded(fleet: Fleet, request: HttpRequest, answer: Answer): Promise<Reply> {
  await fleet.authenticate(request)
  const origin = request.headers.get(ORIGIN_HEADER) ?? ''
  if (!/^https?:\/\/[A-Za-z0-9.:[\]-]{1,255}$/.test(origin))
    throw new RegistryError('invalid', 'The node did not say where it is reached')
  const remote = request.headers.get('x-forwarded-for')?.split(',')[0]?.trim() ?? request.remote
  const prefix = prefixOf(request.headers.get('x-forwarded-prefix')) ?? ''
  const receipt = request.headers.has(RECEIPT_HEADER) ? new WriteReceipt() : undefined
  const reply = await answer(withRequestView(request, { origin, prefix, remote, receipt }))
  if (!receipt?.entries.length) return reply
  return { ...reply, headers: { ...reply.headers, [RECEIPT_HEADER]: JSON.stringify(receipt.entries) } }
}

function withPrincipal<T>(
  principal: T | Promise<T>,
  then: (principal: T) => Promise<Reply> | undefined,
): Promise<Reply> | undefined {
  return principal instanceof Promise ? principal.then((known) => then(known) ?? notFound()) : then(principal)
}

function notFound(): never {
  throw new RegistryError('missing', 'There is nothing at this address')
}
