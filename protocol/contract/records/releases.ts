/**
 * What the log says about stages and releases (primary/delivery/releases/). Nodes store these records without reading them, so
 * backups, rescues and the signed log cover releases like everything else.
 */
import type { Digest } from './files.js'
import type { NoteStep } from './note-step.js'
import type { VersionKey } from './packages.js'

/** A stage in the log. */
export interface StageRecord {
  /** Its name. */
  id: string
  /** The stage that releases come from; undefined: this is a first one. */
  after?: string
  /** Keys. */
  repositories: string[]
  /** Their scopes when they joined, by key, since another repository may get a key. Stages from older versions of Cairn lack them. */
  scopes?: Record<string, string>
  /** `storedConditions` (resources/stage.ts) reads them. Their type depends on zod, which the types of `cairn/format` must not need. */
  conditions: object
  /** Only promotions and rollbacks write in its repositories (metadata/sealed-stage.ts). */
  sealed?: true
  createdAt: string
}

export interface ReleaseRecords {
  stage: StageRecord
  release: ReleaseEntry
}

export type ReleaseAction = 'created' | 'approved' | 'promoted' | 'rolled_back'

/**
 * One line in the history of a release. Each replaces the last one of the same action, so machines keep four of them in memory however
 * many releases there are. The primary finds the earlier ones among the past rows. An entry begins a group of changes (log/groups.ts), whose
 * other members are what it describes.
 */
export interface ReleaseEntry {
  id: ReleaseAction
  release: string
  stage: string
  /** The stage that a promotion came from. */
  from?: string
  /** The repositories of the stage that hold the release's versions, by format. */
  scopes: Record<string, string>
  /** The promotion was made although the advisory condition had so many gaps. They name packages, so only the audit trail lists them. */
  accepted?: { gaps: number; reason: string }
  /** Number of versions in the release. */
  versions: number
  by: string
  /** ISO 8601. */
  at: string
}

/** Lists the versions that a new release has in the step's repository, so only nodes that may hold the repository learn them. */
export interface ReleaseContentsStep extends NoteStep<'releaseContents'> {
  contents: ReleasedVersion[]
}

/** A version as it was when the release was created. */
export interface ReleasedVersion extends ReleasedRecord {
  format: string
  /** The name and version as people know them. */
  shown: VersionKey
  /** The records that it consists of besides its own, such as layers. */
  parts: ReleasedRecord[]
}

export interface ReleasedRecord extends VersionKey {
  files: { path: string; digest: Digest; size: number }[]
  tags: string[]
}

export function recordsOf(version: ReleasedVersion): ReleasedRecord[] {
  return [version, ...version.parts]
}
