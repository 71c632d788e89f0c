/** What a registry is made of. A primary and a node differ only in the optional parts that they pass. */
import type { Digest, ScopedPath } from '../../contract/records/files.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Accounts } from '../../format/accounts.js'
import type { Format } from '../../format/format.js'
import type { SingleRepository } from '../../format/repository.js'
import type { IndexFile } from '../../http/index-file.js'
import type { CacheShares } from '../../runtime/cache-memory.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Gate } from '../access/gate.js'
import type { UrlSigningKeys } from '../access/signed-urls.js'
import type { LookAhead } from '../ahead/look-ahead.js'
import type { RefusalTally } from '../rules/refusal-tally.js'
import type { CountDownload } from './file-reply.js'
import type { PrimaryForwarder } from './forwarding.js'
import type { IndexProgress } from './index-progress.js'
import type { OutdatedRecords } from './outdated.js'
import type { RefusalOptions } from './refusals.js'
import type { UpstreamGateway } from './upstream-questions.js'
import type { ViewOptions } from './views.js'
import type { WriteDialect } from './write-dialect.js'

export interface RegistryOptions extends RefusalOptions, Pick<ViewOptions, 'reasons' | 'advisories'> {
  metadata: Metadata
  access: Gate
  /** Accounts as seen from a client's address. */
  accounts: (remote: string) => Accounts
  /** Default: URLs are not signed. */
  urlKeys?: UrlSigningKeys
  formats: readonly Format[]
  /** Images under these hosts are this registry's own, also when a runtime asks for them at another address. */
  publicUrls?: readonly string[]
  /** The repository of a record that is not virtual. */
  open: (record: RepositoryRecord) => SingleRepository
  /** At a node: does it hold the repository. Default: it holds all. */
  holds?: (record: RepositoryRecord) => boolean
  /** At a node: where requests that change something go. */
  primary?: PrimaryForwarder
  /** At a node: decides about requests while its records may lack a restriction. */
  outdated?: OutdatedRecords
  count?: CountDownload
  /** Counts what guards refuse. */
  refusals?: RefusalTally
  /** Where a digest is recorded, visible files only. Needed where formats write. */
  holders?: (digest: Digest, scope?: string) => Promise<ScopedPath[]>
  /** At the primary: asks upstreams what only they can answer. */
  gateway?: UpstreamGateway
  /** At the primary: resolves when no index over a whole repository is being built. */
  indexed?: (scope: string) => Promise<void>
  /** Lets the readers of index sets wait for recent changes. Default: they do not wait. */
  indexProgress?: IndexProgress
  /** Builds an index set of a virtual repository over upstreams, as in `MergedSetsParts`. */
  buildIndexes?: (record: RepositoryRecord, set: string) => Promise<boolean>
  /** Default: those of the default setting. */
  memory?: Pick<CacheShares, 'indexes' | 'replies'>
  /** The cache of listings, whose unused memory goes to rendered indexes. */
  listings?: { readonly unusedBytes: number }
  /** Default: rendered indexes are kept in memory only. */
  indexFile?: IndexFile | undefined
  /** Whether a format is part of the program. The code of others can change unnoticed, so their indexes end with the process. Default: none is. */
  isBuiltIn?: (format: string) => boolean
  /** The clock by which the ages of versions are measured. Default: the machine's. */
  nowMs?: () => number
  /** Learns of the requests that are answered here. Default: nothing is guessed. */
  ahead?: Pick<LookAhead, 'watch' | 'isWatching' | 'repeated'> | undefined
  /** Default: writes at the addresses of other registries are left to the format. */
  dialect?: WriteDialect
  /** This registry answers guesses, and no clients. */
  answersGuesses?: true
}
