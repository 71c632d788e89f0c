/** The dependencies that the admission needs in order to decide about the versions of one repository. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Rows } from '../../../protocol/contract/records/rows.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import type { RefusalTally } from '../../../protocol/registry/rules/refusal-tally.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { CandidateParts } from './candidate.js'
import type { ValidatorPanel } from './panel.js'
import type { VersionLocks } from './version-locks.js'

export interface AdmissionContext {
  repository: RepositoryRecord
  format: Format
  /** The repository without its rules. */
  recorded: Pick<SingleRepository, 'recorded' | 'package' | 'held' | 'file'>
  metadata: Metadata
  rows: Pick<Rows, 'get'>
  blobs: Pick<ContentStore, 'has' | 'write' | 'unverified'>
  reading: CandidateParts
  /** The ledger behind the admission. */
  ledger: Pick<Ledger, 'commit'>
  panel: ValidatorPanel
  locks: VersionLocks
  /** Counts refused publishes for the overview of protection. */
  refusals: Pick<RefusalTally, 'count'> | undefined
  /** ISO 8601. */
  now: () => string
}
