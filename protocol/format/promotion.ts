/**
 * What a format says so that its versions can be recorded in another repository by reference (primary/delivery/releases/). A format whose versions
 * are single records that any repository accepts says nothing.
 */

import type { VersionKey, VersionRecord } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { PackageRecords } from './repository.js'

export interface PromotionSupport {
  /** Reads a package, and tells for each of its records which others belong to it. Keys of records that do not exist are ignored. */
  relations?(repository: PackageRecords, name: string): Promise<(version: string) => RecordRelations>
  /**
   * Makes the notes on a package agree with its versions. `notes`: those of the repository or of the one that versions come from; may be
   * ''. Default: they stay as they are.
   */
  notes?(versions: readonly VersionRecord[], notes: string): string
  /** Throws `invalid` if the settings of a repository exclude the version. */
  check?(target: RepositoryRecord, version: VersionRecord): void
  /** For plain files that a copy may give another path: throws `invalid` unless a file may have this one. Default: files keep their paths. */
  checkPath?(path: string): void
}

export interface RecordRelations {
  /** Records without which it cannot be used, such as layers. They stay for as long as it does. */
  needs?: readonly VersionKey[]
  /** Records that are optional parts of it, such as the binaries of a recipe. A release has those that existed when it was created. */
  includes?: readonly VersionKey[]
  /**
   * Records that say something about it, such as signatures, with the tags by which clients find them. Those that are added later go with a
   * release, too.
   */
  describedBy?: readonly (VersionKey & { tags: readonly string[] })[]
}
