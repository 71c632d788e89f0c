/**
 * What a format says about versions that get more files after their publication, such as builds for further platforms, and about versions
 * whose files belong to other records. The primary lists and dates the files in primary/packages/repositories/version-files.ts.
 */
import type { PackageFile, RecordedFile } from '../contract/records/files.js'
import type { VersionKey, VersionRecord } from '../contract/records/packages.js'
import type { PublishTarget } from '../stores/publish-target.js'

/** A folder whose files all belong to one version, whichever records own them. */
export interface VersionFolder {
  /** Ends with a slash. */
  prefix: string
  /** False for paths below the prefix that are no files of the version, such as cached lists and unfinished uploads. */
  includes(path: string): boolean
}

/** For each version, the time when it last got a file, in milliseconds since 1970. */
export type LastFileTimes = (versions: readonly VersionRecord[]) => Promise<number[]>

/** How records from a backup or from an earlier stage join a package that has changed in the meantime. */
export interface MergeSupport {
  /**
   * The entry of a version that gets files back. undefined: this version is replaced as a whole and does not grow. Default: the entry
   * stays, and only versions that were not published anew get files back.
   */
  entry?(merge: VersionMerge): string | undefined | Promise<string | undefined>
  /** For notes on a package that describe its tags: the notes after `tags` have come from a package with the notes `offered`. */
  notes?(present: string, offered: string, tags: readonly string[]): string
  /** True for records of a passing state, such as locks and unfinished uploads. A restore leaves them as they are now. */
  isTransient?(record: VersionKey): boolean
}

export interface VersionMerge {
  present: VersionRecord
  /** The entry that the version had when it had the returning files. */
  earlierEntry: string
  returning: readonly RecordedFile[]
  /** All files of the version after the merge. */
  files: readonly PackageFile[]
  sign: PublishTarget['sign']
}
