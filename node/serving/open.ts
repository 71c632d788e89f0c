/** Opens a node's port for clients, with REST and the pages in front of the repositories. It is opened after all features. */

import type { AccessLogEntry, HotHandler } from '../../protocol/http/dispatcher.js'
import { type ChosenEngine, chooseEngine, type Preference } from '../../protocol/http/engine/choice.js'
import { type Listening, serve } from '../../protocol/http/engine/server.js'
import { rateLimited } from '../../protocol/http/rate-limit.js'
import { clientPort, createApp } from '../../protocol/process/app/app.js'
import { keptWarnings } from '../../protocol/process/observe/kept-warnings.js'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { Metrics } from '../../protocol/process/observe/metrics.js'
import type { Tracing } from '../../protocol/process/observe/tracing.js'
import type { TrafficTally } from '../../protocol/process/observe/traffic.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { CacheAnswers } from '../../protocol/registry/build-cache/answers.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { Pending } from '../lease/pending.js'
import type { Publishing } from '../lease/publishing.js'
import type { PrimaryLink } from '../link/link.js'
import type { RoundTrip } from '../link/round-trip.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { BorrowedRows } from '../replica/borrowed-rows.js'
import type { ClientRequests } from '../traffic/client-requests.js'
import { type RestParts, restApi } from './api.js'
import { nodeDoctor } from './doctor.js'
import { nodeFileSearch } from './file-search.js'
import { FreshnessHeaders, withFreshness } from './freshness.js'
import { type NodeHealthParts, nodeHealth } from './health.js'
import { ADDRESSES_DUE_MS, KeptAddresses } from './kept-addresses.js'
import { nodePages } from './pages.js'
import { rescueHandler } from './rescuing.js'

export interface ClientPortParts
  extends Omit<NodeHealthParts, 'engine'>,
    Pick<RestParts, 'replica' | 'gate' | 'registry' | 'catalogue' | 'holds' | 'prover' | 'advisories' | 'forwarding'> {
  link: PrimaryLink
  clientPackages: RestParts['clientPackages']
  cacheAnswers: CacheAnswers
  pending: Pending
  publishes: Publishing
  removal: NodeRemoval
  roundTrip: RoundTrip
  guard: RestParts['outdated']
  borrowed: BorrowedRows
  served: TrafficTally
  requests: ClientRequests
  metrics: Metrics
  tracing: Tracing | undefined
  log: Logger
  life: Lifetime
}

export interface NodeClientPort {
  listening: Listening
  engine: ChosenEngine
}

/** Time for running requests when the node stops. */
const GRACE_MS = 5_000

export async function openClientPort(settings: NodeSettings, parts: ClientPortParts): Promise<NodeClientPort> {
  const { self, removal, link, replica, gate, guard, registry, served, metrics, tracing, log, life } = parts
  const { state } = replica
  const rescue = rescueHandler({ node: self.node, name: self.name, fleet: self.fleet, replica, nowMs: Date.now })
  const engine = await chooseEngine(settings.httpEngine, preferredEngine(settings))
  const health = nodeHealth({ ...parts, engine })
  const addresses = new KeptAddresses(settings.data, link)
  await addresses.load()
  state.onChange((change) => change.kind === 'access' && change.subject === 'node' && addresses.membersChanged())
  if (!self.ephemeral)
    life.regularly(
      () => addresses.renewIfDue(performance.now()),
      ADDRESSES_DUE_MS,
      "the fleet's addresses were not kept",
    )
  const rest = restApi({
    ...parts,
    addressBook: () => addresses.current(),
    warnings: () => keptWarnings(settings.data),
    doctor: nodeDoctor(settings, health, parts),
    findFiles: nodeFileSearch(parts),
    state,
    blobs: parts.publishes.blobs,
    anonymous: settings.anonymous,
    outdated: guard,
  })
  const pages = nodePages({ name: self.name, state, gate, api: rest.api, replica, outdated: guard })
  const answer = createApp({
    // A removed node gives build tools misses, because some of them would fail on its refusal.
    handlers: [
      rescue,
      (request) => parts.cacheAnswers.handle(request),
      () => removal.refuse(),
      rest.handler,
      (request) => pages(request),
    ],
    unknown: (request) => pages(request, true),
    registry,
    metrics,
    log,
    clientOffer: () => parts.clientPackages.known(),
    ...health,
  })
  const userOf = (authorization: string) => gate.known(authorization)?.name
  const freshness = new FreshnessHeaders(replica, link)
  const hot: HotHandler = (request, scratch) => {
    const reply = registry.hot(request, scratch)
    return reply && freshness.addTo(reply)
  }
  const port = clientPort(settings, { engine: engine.engine, metrics, log, hot })
  const observe = (line: AccessLogEntry) => {
    port.log(line)
    served.observe(line)
    parts.requests.observe(line)
  }
  const listening = await (tracing?.serve(serve, 'clients') ?? serve)(
    { ...port, log: observe },
    withFreshness(rateLimited(answer, { limits: settings.rates, userOf, nowMs: Date.now }), freshness),
  )
  life.onClose(() => listening.close({ graceMs: GRACE_MS }))
  return { listening, engine }
}

/** Proxies may use HTTP/1.0, and the requests that they pass on must be parsed strictly. */
function preferredEngine({ trustedProxies }: NodeSettings): Preference {
  return trustedProxies.length > 0
    ? { name: 'node', reason: 'a trusted proxy is in front' }
    : { name: 'uws', reason: 'the fastest for reads' }
}
