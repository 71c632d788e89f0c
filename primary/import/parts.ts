/** What imports need of the primary. */

import type pg from 'pg'
import type { Format } from '../../protocol/format/format.js'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Jobs } from '../jobs/jobs.js'
import type { Admission } from '../packages/admission/admission.js'
import type { OpenRepositories } from '../packages/repositories/open.js'
import type { UpstreamClientOptions } from '../packages/upstream/client.js'
import type { PostgresCredentials } from '../packages/upstream/credentials.js'
import type { AccessControl } from '../people/open.js'

export interface ImportParts extends Pick<OpenRepositories, 'repositories' | 'registry' | 'indexer'> {
  settings: PrimarySettings
  /** The id that the primary and its nodes report at /health. */
  fleet: string
  pool: Pick<pg.Pool, 'query'>
  sealingKey: Uint8Array
  metadata: Metadata
  blobs: Blobs
  /** Without validators and reviews. */
  ledger: Ledger
  formats: readonly Format[]
  admission: Admission
  /** The credentials of remote repositories. */
  credentials: PostgresCredentials
  access: AccessControl
  outside: UpstreamClientOptions
  jobs: Jobs
  log: Logger
  nowMs: () => number
}
