/**
 * The repositories of a primary: the administration of their settings, and the registry that serves them to clients. A local repository
 * is opened on the content store and the ledger, a remote one on its upstream; virtual ones are put together by the registry.
 */

import { archiveReader } from '../../../formats/contents.js'
import { formats, isBuiltIn } from '../../../formats/index.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Accounts, ClientBrowserLogins } from '../../../protocol/format/accounts.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import type { BuildMemory } from '../../../protocol/registry/ahead/past-builds.js'
import { FileLicences } from '../../../protocol/registry/kinds/file-facts.js'
import { HostedRepository } from '../../../protocol/registry/kinds/hosted.js'
import { RecordedRepository } from '../../../protocol/registry/kinds/recorded.js'
import { RemoteRepository } from '../../../protocol/registry/kinds/remote/remote.js'
import type { OpenCaches } from '../../../protocol/registry/serving/caches.js'
import { type AheadOptions, openRegistry } from '../../../protocol/registry/serving/open.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { RegistryOptions } from '../../../protocol/registry/serving/registry-options.js'
import { artifactoryWrites } from '../../../protocol/rest/foreign/artifactory/dialect.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { SerialQueue } from '../../../protocol/runtime/turn.js'
import { repositoryAfter } from '../../../protocol/stores/metadata/restored-repository.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { holdersIn } from '../../database/postgres/holders.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Workers } from '../../jobs/workers/workers.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { noteDownloads } from '../../storage/usage/download-history.js'
import { FleetTraffic } from '../../storage/usage/traffic.js'
import type { Admission } from '../admission/admission.js'
import type { Indexer } from '../index-sets/indexer.js'
import { openIndexer } from '../index-sets/open.js'
import { PostgresSigningKeys } from '../index-sets/signing-keys.js'
import type { PrimaryUpstreams } from '../upstream/open.js'
import { DownloadWays } from './download-ways.js'
import { Downloaders } from './downloaders.js'
import { type DownloadSums, Downloads } from './downloads.js'
import { Refusals } from './refusals.js'
import { Repositories } from './repositories.js'
import { restorableMs } from './store-maintenance.js'
import { upkeepJob } from './upkeep.js'

const DOWNLOADS_FLUSH_MS = 5_000
const ENDED_KEYS_MS = 600_000

export interface OpenRepositories {
  /** Creates, changes and removes repositories. */
  repositories: Repositories
  /** Serves them. */
  registry: Registry
  /** undefined: the primary does not look ahead. */
  guessing: { registry: Registry; memory: BuildMemory } | undefined
  downloads: Downloads
  downloaders: Downloaders
  downloadWays: DownloadWays
  /** What the guards stopped lately. */
  refusals: Refusals
  traffic: FleetTraffic
  indexer: Indexer
  signingKeys: PostgresSigningKeys
  /** Opens a local or remote repository, without the rules about who may read what. */
  openSingle: (record: RepositoryRecord) => SingleRepository
}

export interface OpenRepositoriesParts {
  declared: DeclaredState
  storage: PrimaryStorage
  access: {
    gate: Gate
    accounts: { at(remote: string, browserLogins: ClientBrowserLogins): Accounts; directory: { turn: SerialQueue } }
  }
  browserLogins: { forClients: ClientBrowserLogins }
  upstreams: PrimaryUpstreams
  knownAdvisories: KnownAdvisories
  admission: Admission
  jobs: Jobs
  workers: Pick<Workers, 'run'>
  now: () => string
  log: Logger
  life: Lifetime
}

export function openRepositories(
  settings: PrimarySettings,
  parts: OpenRepositoriesParts,
  caches: OpenCaches,
  ahead: AheadOptions | undefined,
): OpenRepositories {
  const { storage, access, upstreams, admission, jobs, log, life } = parts
  const { pool, state, ledger, clock } = storage
  const { nowMs } = clock
  const { accounts, gate } = access

  const sums: DownloadSums = {
    catchUp: () => storage.usage.catchUp(),
    noteUses: async (files) => {
      await noteDownloads(pool, files, holdersOf, nowMs())
      await storage.usage.noteUses(files.flatMap((file) => holdersOf(file.scope).map((scope) => ({ ...file, scope }))))
    },
  }
  const downloaders = new Downloaders({ pool, metadata: state, nowMs, clock })
  const downloads = new Downloads(pool, nowMs, sums, downloaders)
  life.regularly(() => downloads.flush(), DOWNLOADS_FLUSH_MS, 'download counts were not written')
  const refusals = new Refusals(pool, state, nowMs, clock)
  life.regularly(() => refusals.flush(), DOWNLOADS_FLUSH_MS, 'refusals were not counted')
  const traffic = new FleetTraffic(pool, nowMs, clock)
  life.regularly(() => traffic.flush(), DOWNLOADS_FLUSH_MS, 'traffic was not recorded')

  const repositories = new Repositories({
    metadata: state,
    ledger,
    formats: formats.map((format) => format.name),
    types: ['local', 'remote', 'virtual'],
    settings: (format) => formats.find(({ name }) => name === format)?.settings,
    grammar: (format) => formats.find(({ name }) => name === format)?.grammar,
    addressing: (format) => formats.find(({ name }) => name === format),
    remoteFormats: formats.filter(({ upstream }) => upstream !== undefined).map(({ name }) => name),
    credentials: upstreams.credentials,
    forget: (scope) => parts.declared.forgetRepository(pool, scope),
    applyKeys: (record) => upstreams.origin.removeUntrustedIndexes(record),
    turn: accounts.directory.turn,
  })

  const signingKeys = new PostgresSigningKeys(pool, storage.sealingKey, () => Date.parse(parts.now()))
  const open = opener(settings, parts, signingKeys)
  jobs.define(upkeepJob({ workers: parts.workers, ledger: admission, restoreMs: restorableMs(settings.restoreDays) }))

  /** The repositories that a download may have come from. */
  const holdersOf = (scope: string): string[] => {
    const record = state.scope(scope)
    return record?.type === 'virtual' ? registry.members(record).map((member) => member.record.scope) : [scope]
  }
  const serving: RegistryOptions = {
    publicUrls: settings.publicUrls,
    metadata: state,
    access: gate,
    accounts: (remote) => accounts.at(remote, parts.browserLogins.forClients),
    urlKeys: {
      fleet: storage.keys.fleet,
      own: () => ({ key: storage.signing.newest }),
      primary: () => storage.signing.publicKeys.at(new Date(nowMs())),
      logTime: () => new Date(nowMs()),
      nowMs,
    },
    nowMs,
    formats,
    isBuiltIn,
    open,
    count: (record, path, times, by) => downloads.count(record.scope, path, times, by),
    refusals: refusals.pending,
    holders: holdersIn(pool),
    gateway: upstreams.gateway,
    dialect: artifactoryWrites,
    advisories: parts.knownAdvisories,
    onError: (error, request) => log.error({ id: request.id, ...errorFields(error) }, 'request failed'),
    ...caches,
    listings: upstreams.listings,
    indexed: (scope) => indexer.built(scope),
    indexProgress: { isBehind: (record) => indexer.isBehind(record), listed: (record) => indexer.listed(record) },
    buildIndexes: (record, set) => indexer.include(record, set),
  }
  const { registry, guesses } = openRegistry(serving, ahead)
  admission.start({ repositories, recorded: (record) => registry.recorded(record), refusals: refusals.pending })
  const indexer: Indexer = openIndexer({
    state,
    ledger,
    blobs: storage.blobs,
    registry,
    keys: signingKeys,
    now: parts.now,
    onError: (error, { key }) =>
      log.warn({ repository: key, ...errorFields(error) }, 'indexes were not built, or not completely'),
  })
  indexer.start()
  life.onClose(() => indexer.close())
  life.following(() => indexer.settled())
  const endKeys = async () => {
    for (const scope of await signingKeys.deleteEnded())
      await indexer.signAgain(repositoryAfter(state, scope)?.scope ?? scope)
  }
  life.regularly(clock.whenSure(endKeys), ENDED_KEYS_MS, 'replaced signing keys were not deleted')
  const downloadWays = new DownloadWays(pool, state)
  return {
    repositories,
    registry,
    guessing: ahead && guesses && { registry: guesses, memory: ahead.memory },
    downloads,
    downloaders,
    downloadWays,
    refusals,
    traffic,
    indexer,
    signingKeys,
    openSingle: open,
  }
}

/** Opens local and remote repositories. */
function opener(
  { maxUploadBytes, restoreDays }: PrimarySettings,
  { storage: { state, blobs, clock }, admission: ledger, upstreams, now, log }: OpenRepositoriesParts,
  keys: PostgresSigningKeys,
): (record: RepositoryRecord) => SingleRepository {
  const onFault = (error: unknown, { key }: RepositoryRecord, name: string) =>
    log.info(
      { repository: key, name, ...errorFields(error) },
      'the upstream could not be asked; what is held is served',
    )
  const { origin, listings, absences } = upstreams
  const licences = new FileLicences(archiveReader())
  const restoreMs = restorableMs(restoreDays)
  return (record) => {
    const format = formats.find(({ name }) => name === record.format)
    const { upstream, grammar } = format ?? {}
    if (record.type === 'remote') {
      const source = upstream && { origin, upstream, listings, absences, licences, nowMs: clock.nowMs, onFault }
      return new RemoteRepository(record, state, upstreams.blobs, source)
    }
    const readLicence = licences.ofPublished(format)
    if (record.snapshot) return new RecordedRepository(record, state, blobs, grammar?.name, readLicence)
    return new HostedRepository(record, state, {
      blobs,
      ledger,
      now,
      maxUploadBytes,
      restoreMs,
      nameOf: grammar?.name,
      readLicence,
      signingKey: async (type) => (await keys.of(record, record.createdAt, type)).newest,
    })
  }
}
