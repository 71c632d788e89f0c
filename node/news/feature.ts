/**
 * Composes the parts through which a node learns of changes: the primary's feed, gossip, and ranges of the log from any source; and what it
 * passes on to others.
 */

import { encodeParts } from '../../protocol/contract/log/baseline.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { wantedIn } from '../../protocol/contract/wire/wanted.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import { wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { HoldingsReporter } from '../cache/holdings.js'
import { Lending } from '../cache/lending.js'
import type { PrimaryLink } from '../link/link.js'
import { Rebroadcast } from '../mesh/connections/rebroadcast.js'
import type { ConnectedPeer, Mesh } from '../mesh/mesh.js'
import type { Replica } from '../replica/replica.js'
import { NodeBaselines } from './baselines.js'
import { LogFollower, type LogFollowerOptions } from './follow.js'
import { RecordLoading, type RecordLoadingParts } from './loading.js'
import { LogRepairer } from './log-repair.js'
import { serveLog } from './log-server.js'
import { Notices } from './notices.js'
import { RangeFetch } from './range-fetch.js'
import { logPeers, logSources } from './sources.js'

export interface NewsParts extends Required<Pick<LogFollowerOptions, 'onGap' | 'onRefused'>> {
  replica: Replica
  mesh: Mesh
  link: PrimaryLink
  cache: Cache
  /** Globs over the repositories that this node holds, current at every call. */
  repositories: () => readonly string[]
  covers: (repositories: readonly string[], scope: string) => boolean
  isStale: (scope: string) => boolean
  fleet: string
  blobs: Pick<Blobs, 'open'>
  holds: (record: RepositoryRecord) => boolean
  /** Called with each notice, besides the parts that are composed here. */
  onNotice: (notice: Record<string, unknown>) => void
  /** Called when records were adopted from a baseline, without their changes. */
  onAdopted: () => void
  /** The node exists only for a short time, so it does not fetch history that it does not need. */
  isEphemeral: boolean
  borrowing: Pick<RecordLoadingParts, 'borrowed' | 'mayBorrow' | 'onlyBorrows' | 'far'>
  log: Logger
  life: Lifetime
}

export interface News {
  ranges: RangeFetch
  repairer: LogRepairer
  baselines: NodeBaselines
  follow: LogFollower
  /** Starts listening. */
  start(): void
}

export function news({ hub, site, scrubRate }: NodeSettings, parts: NewsParts): News {
  const { replica, mesh, link, cache, repositories, covers, isStale, isEphemeral, log, life } = parts
  const { state } = replica
  const seesAll = () => repositories().includes('*')
  const ranges = new RangeFetch({
    sources: () => logSources(mesh, link, repositories(), replica, hub),
    held: (start, end) => replica.entries(start, end),
    blame: (name) => mesh.blame(name, 'wrong_range'),
    seesAll,
    log: (sentence, error) => log.warn(errorFields(error), sentence),
  })
  const lending = new Lending({
    link,
    cache,
    held: (scope, digest) => replica.held(scope, digest),
    onError: (error) => log.info(errorFields(error), 'the primary could not be given a piece'),
  })
  const holdings = new HoldingsReporter({
    link,
    cache,
    site,
    onError: (error) => log.info(errorFields(error), 'the primary could not be told what is in the cache'),
  })
  const notices = new Notices({
    mesh,
    hear: (notice) => {
      lending.receive(notice)
      holdings.receive(notice)
      parts.onNotice(notice)
    },
    concerns: ({ certificate }, notice) => {
      const wanted = wantedIn(notice)
      return !wanted || (!cache.has(wanted.digest) && covers(certificate.repositories, wanted.scope))
    },
  })
  const rebroadcast = new Rebroadcast({
    publish: (bytes) => mesh.publish(bytes),
    others: () => mesh.members().length,
    isHub: hub,
    clock: wallClock,
    random: Math.random,
    onError: (error) => log.warn(errorFields(error), 'peers could not be told what the primary said'),
  })
  const repairer = new LogRepairer({
    replica,
    ranges,
    bytesPerSecond: scrubRate,
    onError: (error) => log.info(errorFields(error), 'the log that is held was not looked through to its end'),
  })
  if (scrubRate > 0 && !isEphemeral) repairer.start()
  life.onClose(() => repairer.close())
  const onAdopted = () => {
    log.info({ number: replica.head.number }, 'this node has loaded its records')
    parts.onAdopted()
    if (!isEphemeral) repairer.fill()
  }
  const baselines = new NodeBaselines({
    fleet: parts.fleet,
    replica,
    sources: () => logSources(mesh, link, repositories(), replica),
    blobs: parts.blobs,
    holds: parts.holds,
    onAdopted,
    onError: (error) => log.info(errorFields(error), 'a baseline was not taken'),
  })
  const loading = new RecordLoading({
    replica,
    ...parts.borrowing,
    baselines,
    ranges,
    onBorrowing: () => {
      log.info({ number: replica.head.number }, 'this node answers, and reads the records of packages at the primary')
      parts.onAdopted()
    },
    onLoaded: onAdopted,
    onError: (error) => log.info(errorFields(error), 'records were not loaded; this is tried again'),
  })
  mesh.handle('snapshot', async function* ({ certificate }) {
    yield encodeParts(baselines.parts((scope) => covers(certificate.repositories, scope) && !isStale(scope)))
  })
  const follow = new LogFollower({
    onNotice: (notice) => notices.hear(notice),
    onGap: parts.onGap,
    onRefused: parts.onRefused,
    replica,
    link,
    gossip: { publish: async (bytes) => rebroadcast.schedule(bytes) },
    peers: () => logPeers(mesh, repositories()),
    isHub: hub,
    hasHub: () => mesh.hubs().length > 0,
    seesAll,
    ranges,
    shorten: (signal) => loading.shorten(signal),
    isPublic: (scope) => scope === FLEET || state.scope(scope)?.public === true,
    log: (sentence, error) => log.warn(errorFields(error), sentence),
  })
  link.onLoss = () => follow.listenAnew()
  mesh.onGossip((bytes) => rebroadcast.receive(bytes, (unknown) => follow.receive(unknown)))
  const sees = (from: ConnectedPeer, scope: string) => {
    if (!covers(from.certificate.repositories, scope)) return false
    // An entry that is left out would be missing at that peer for good.
    if (isStale(scope)) throw new RegistryError('unavailable', 'What is known here is too old to be passed on')
    return true
  }
  serveLog(mesh, replica, sees, hub)
  return {
    ranges,
    repairer,
    baselines,
    follow,
    start: () => {
      follow.start()
      loading.start()
      life.onClose(() => loading.close())
      life.onClose(async () => rebroadcast.close())
      life.onClose(() => follow.close())
    },
  }
}
