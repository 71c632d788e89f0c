/**
 * How a node learns of changes: the primary's feed, gossip, baselines, and ranges of the log from any source. It passes all of these on to
 * its peers.
 */

import { encodeParts } from '../../protocol/contract/log/baseline.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { wantedIn } from '../../protocol/contract/wire/wanted.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import { wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { NodeAccessParts } from '../access/feature.js'
import { HoldingsReporter } from '../cache/holdings.js'
import { Lending } from '../cache/lending.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import { Rebroadcast } from '../mesh/connections/rebroadcast.js'
import type { ConnectedPeer, Mesh } from '../mesh/mesh.js'
import type { ReplicaParts } from '../replica/feature.js'
import { NodeBaselines } from './baselines.js'
import { LogFollower } from './follow.js'
import { RecordLoading } from './loading.js'
import { LogRepairer } from './log-repair.js'
import { serveLog } from './log-server.js'
import { type Notice, Notices } from './notices.js'
import { RangeFetch } from './range-fetch.js'
import { logPeers, logSources } from './sources.js'

interface NewsNeeds extends NodeProcessParts, ReplicaParts, NodeAccessParts {
  link: PrimaryLink
  cache: Cache
  /** The publishes that wait for the primary. */
  pending: { readonly entries: readonly unknown[] }
  mesh: Mesh
  blobs: Pick<Blobs, 'open'>
}

export interface NewsParts {
  ranges: RangeFetch
  repairer: LogRepairer
  baselines: NodeBaselines
  loading: RecordLoading
  rebroadcast: Rebroadcast
  follow: LogFollower
  /** Registers a function that is called with each notice from the primary. */
  onNotice: (listener: (notice: Notice) => void) => void
}

export const newsFeature = nodeFeature({
  open: openNews,
  start: ({ follow, loading, rebroadcast, life }) => {
    follow.start()
    loading.start()
    life.onClose(() => loading.close())
    life.onClose(async () => rebroadcast.close())
    life.onClose(() => follow.close())
  },
  observe: ({ repairer, ranges }, metrics) => {
    metrics.gauge(
      'cairn_log_mended_total',
      'Entries of the log that the disk lost and others gave.',
      () => repairer.repaired,
    )
    metrics.gauge(
      'cairn_log_received_bytes_total',
      'Bytes of parts of the log that were fetched.',
      () => ranges.received,
    )
    metrics.gauge('cairn_log_refused_total', 'Answers about the log that were wrong.', () => ranges.refusals.wrong)
    metrics.gauge('cairn_log_silent_total', 'Answers about the log that did not come.', () => ranges.refusals.silent)
  },
})

function openNews(parts: NewsNeeds): NewsParts {
  const { settings, own, link, replica, state, mesh, log, later } = parts
  const { hub } = settings
  const repositories = () => own.current.repositories
  const seesAll = () => repositories().includes('*')
  const ranges = new RangeFetch({
    sources: () => logSources(mesh, link, repositories(), replica, hub),
    held: (start, end) => replica.entries(start, end),
    blame: (name) => mesh.blame(name, 'wrong_range'),
    seesAll,
    log: (sentence, error) => log.warn(errorFields(error), sentence),
  })
  const { notices, onNotice } = openNotices(parts)
  const rebroadcast = new Rebroadcast({
    publish: (bytes) => mesh.publish(bytes),
    others: () => mesh.members().length,
    isHub: hub,
    clock: wallClock,
    random: Math.random,
    onError: (error) => log.warn(errorFields(error), 'peers could not be told what the primary said'),
  })
  const { repairer, baselines, loading } = openLoading(parts, ranges)
  const follow = new LogFollower({
    onNotice: (notice) => notices.hear(notice),
    onGap: () => later('gaps').end.requireHighest(),
    onRefused: () => later('gaps').end.ask(),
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
  servePeers(parts, baselines)
  return { ranges, repairer, baselines, loading, rebroadcast, follow, onNotice }
}

/** The primary asks by a notice for pieces that it has lost, and for the list of what is in the cache. */
function openNotices(parts: NewsNeeds): Pick<NewsParts, 'onNotice'> & { notices: Notices } {
  const { settings, link, cache, replica, mesh, covers, log } = parts
  const lending = new Lending({
    link,
    cache,
    held: (scope, digest) => replica.held(scope, digest),
    onError: (error) => log.info(errorFields(error), 'the primary could not be given a piece'),
  })
  const holdings = new HoldingsReporter({
    link,
    cache,
    site: settings.site,
    onError: (error) => log.info(errorFields(error), 'the primary could not be told what is in the cache'),
  })
  const listeners = [(notice: Notice) => lending.receive(notice), (notice: Notice) => holdings.receive(notice)]
  const notices = new Notices({
    mesh,
    hear: (notice) => {
      for (const listener of listeners) listener(notice)
    },
    concerns: ({ certificate }, notice) => {
      const wanted = wantedIn(notice)
      return !wanted || (!cache.has(wanted.digest) && covers(certificate.repositories, wanted.scope))
    },
  })
  return { notices, onNotice: (listener) => void listeners.push(listener) }
}

/** The parts that get records without following the log from its beginning, and that fetch what the stored log lacks. */
function openLoading(parts: NewsNeeds, ranges: RangeFetch): Pick<NewsParts, 'repairer' | 'baselines' | 'loading'> {
  const { settings, program, own, self, link, pending, replica, mesh, log, life, later } = parts
  // A node that exists only for a short time does not fetch history that it does not need.
  const keepsHistory = !self.ephemeral
  const repairer = new LogRepairer({
    replica,
    ranges,
    bytesPerSecond: settings.scrubRate,
    onError: (error) => log.info(errorFields(error), 'the log that is held was not looked through to its end'),
  })
  if (settings.scrubRate > 0 && keepsHistory) repairer.start()
  life.onClose(() => repairer.close())
  // Records that are borrowed, or adopted from a baseline, arrive without their changes, so no listener hears of them.
  const reviewRecords = () => {
    mesh.review()
    later('prefetch')
      .recheck()
      .catch((error: unknown) => log.warn(errorFields(error), 'could not check which files the sync policies require'))
  }
  const onAdopted = () => {
    log.info({ number: replica.head.number }, 'this node has loaded its records')
    reviewRecords()
    if (keepsHistory) repairer.fill()
  }
  const baselines = new NodeBaselines({
    fleet: self.fleet,
    replica,
    sources: () => logSources(mesh, link, own.current.repositories, replica),
    blobs: parts.blobs,
    holds: parts.holds,
    onAdopted,
    onError: (error) => log.info(errorFields(error), 'a baseline was not taken'),
  })
  const loading = new RecordLoading({
    replica,
    borrowed: parts.borrowed,
    mayBorrow: () => pending.entries.length === 0,
    onlyBorrows: program.onlyBorrows ?? false,
    far: program.far,
    baselines,
    ranges,
    onBorrowing: () => {
      log.info({ number: replica.head.number }, 'this node answers, and reads the records of packages at the primary')
      reviewRecords()
    },
    onLoaded: onAdopted,
    onError: (error) => log.info(errorFields(error), 'records were not loaded; this is tried again'),
  })
  return { repairer, baselines, loading }
}

/** A peer gets the baseline and the log of the scopes that its certificate covers. */
function servePeers({ settings, replica, mesh, covers, isStale }: NewsNeeds, baselines: NodeBaselines): void {
  mesh.handle('snapshot', async function* ({ certificate }) {
    yield encodeParts(baselines.parts((scope) => covers(certificate.repositories, scope) && !isStale(scope)))
  })
  const sees = (from: ConnectedPeer, scope: string) => {
    if (!covers(from.certificate.repositories, scope)) return false
    // An entry that is left out would be missing at that peer for good.
    if (isStale(scope)) throw new RegistryError('unavailable', 'What is known here is too old to be passed on')
    return true
  }
  serveLog(mesh, replica, sees, settings.hub)
}
