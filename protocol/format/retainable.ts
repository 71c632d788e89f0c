/** How a format tells retention rules which versions of a package can be removed, and what goes with them. */
import type { Step } from '../contract/records/changes.js'
import type { VersionRecord } from '../contract/records/packages.js'
import type { PackageRecords } from './repository.js'

/** A version that can be removed by itself. */
export interface RetainableVersion {
  record: VersionRecord
  tags: readonly string[]
  /** Paths outside of the version's own files whose downloads are downloads of it. */
  alsoUsed?: readonly string[]
  /**
   * Paths of other files that the version needs, as far as they exist. Where they can be many, a function reads them on demand from what
   * this machine holds; then `alsoUsed` must name the versions among them. Default: none.
   */
  needs?: readonly string[] | ((held: PackageRecords) => Promise<readonly string[]>)
}

export interface LabelledVersion extends RetainableVersion {
  /** The version's display name. */
  label: string
}

/** What retention rules choose from in one package. */
export interface RetainablePackage<Version = RetainableVersion> {
  /** In order of publication. */
  versions: readonly Version[]
  /** The steps that remove the chosen versions and everything that only they need, by the version that they follow from. */
  removal(chosen: ReadonlySet<string>): Promise<ReadonlyMap<string, Step[]>>
}

/** Returns what to hold in memory in place of a record: the record itself, or a copy without its entry. */
export type KeepRecord = (record: VersionRecord) => VersionRecord
