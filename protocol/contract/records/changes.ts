/** Everything that happens is a change in the log. The other files of this folder describe the state that changes leave behind. */

import type { AdvisoryRecords, FindingsStep } from './advisories.js'
import type { BuildCacheRecord } from './build-cache.js'
import type { PackageFile, RecordedFile, StoredBlob } from './files.js'
import type { ClockCorrectionRecord, LeaseRecord, NodeRecord } from './fleet.js'
import type { Manifest, ReviewNote } from './packages.js'
import type { GrantRecord, GroupRecord, ProjectRecord, RoleRecord, TokenRecord, UserRecord } from './people.js'
import type { EscrowRecord, RecoveryRecord, SuccessionRecord } from './recovery.js'
import type { ReleaseContentsStep, ReleaseRecords } from './releases.js'
import type { RepositoryRecord } from './repositories.js'
import type { RuleRecord } from './rules.js'
import type { SafeguardsRecord } from './safeguards.js'
import type { TrustRootRecord } from './signature-policy.js'

/** The records that belong to no repository, by kind. Every machine keeps them in memory. */
export interface FleetRecords extends AdvisoryRecords, ReleaseRecords {
  user: UserRecord
  token: TokenRecord
  grant: GrantRecord
  node: NodeRecord
  group: GroupRecord
  role: RoleRecord
  project: ProjectRecord
  lease: LeaseRecord
  recovery: RecoveryRecord
  succession: SuccessionRecord
  escrow: EscrowRecord
  safeguards: SafeguardsRecord
  rule: RuleRecord
  trustRoot: TrustRootRecord
  clock: ClockCorrectionRecord
  buildCache: BuildCacheRecord
}
export type FleetRecordKind = keyof FleetRecords

/** Writes a record of the fleet; `record: null` deletes it. The log calls this step `access`, whatever the record is about. */
export type FleetRecordStep = {
  [K in FleetRecordKind]: { kind: 'access'; subject: K; id: string; record: FleetRecords[K] | null }
}[FleetRecordKind]

/** A change to a scope, before it has a place in the log. */
export type Step =
  | { kind: 'publish'; manifest: Manifest; tags?: string[]; note?: ReviewNote }
  /** `files` are in the same order as in a manifest. */
  | { kind: 'add'; package: string; version: string; files: PackageFile[]; note?: ReviewNote }
  /** With `version: null`, amends the package. */
  | { kind: 'amend'; package: string; version: string | null; meta: string }
  | { kind: 'remove'; package: string; version: string }
  /** Removes one file of a version that has others. Only the same bytes may be stored under its path again. `freed`: files that may be used from now on. */
  | { kind: 'withdraw'; package: string; version: string; path: string; note?: ReviewNote; freed?: RecordedFile[] }
  | { kind: 'restore'; package: string; version: string }
  | { kind: 'tag'; package: string; tag: string; version: string | null }
  /** Records a file without a version's row. With `removedAt`, it only reserves the path for these bytes. */
  | { kind: 'hold'; package: string; version: string; file: RecordedFile & { removedAt?: string } }
  | { kind: 'listing'; package: string; blob: StoredBlob }
  /** Only in the scope `fleet`. `record: null` deletes the repository. */
  | { kind: 'repository'; key: string; record: RepositoryRecord | null }
  | FleetRecordStep
  | FindingsStep
  | ReleaseContentsStep

/** Identifies a proposal that a node accepted under a lease. Numbers only grow. */
export interface LeasedProposal {
  id: string
  number: number
}

/** The import that made a change. `quiet`: the change causes no event. */
export interface ImportOrigin {
  name: string
  quiet?: true
}

/** One step in the history of a scope, as hashed into the log. `at`: ISO 8601; `by`: name of the principal. */
export type Change = Step & {
  scope: string
  at: string
  by: string
  lease?: LeasedProposal
  imported?: ImportOrigin
  /** Log number of the last change of the group that this one belongs to (log/groups.ts). */
  groupEnd?: number
  /** A node that does not know the kind of step skips it, and does not stop (node/replica/stopped.ts). Cairn writes no such step yet. */
  optional?: true
}

/** The scope that holds the records of the fleet and the configuration of repositories. */
export const FLEET = 'fleet'

/** A place in the log: the number of changes up to and including this one, and the epoch. Only restoring a primary starts a new epoch. */
export interface Position {
  epoch: number
  number: number
}

/** Whether a step only informs the readers of the log (note-step.ts). */
export function isNote(step: Step): step is FindingsStep | ReleaseContentsStep {
  return step.kind === 'access' && (step.subject === 'finding' || step.subject === 'releaseContents')
}
