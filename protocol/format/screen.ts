/**
 * The verdicts of rules, reviews and advisories on the versions of a hosted or remote repository (`Repository.screen`). The repository's
 * own reads apply them. Other code asks here when it has found a version elsewhere, such as in the catalogue, or has to explain a refusal.
 */
import type { RecordedFile } from '../contract/records/files.js'
import type { FileRecord } from '../contract/records/packages.js'
import type { JudgedVersion, VersionRefusal } from './reason.js'

export interface Screen {
  /** Whether rules forbid looking the name up. */
  reserves(name: string): boolean
  /** Whether a version of the package could be refused. `ageMs`: no version is younger. */
  concerns(name: string, ageMs?: number): boolean
  /** Why a version may not be used. */
  judge(version: JudgedVersion, atMs?: number): VersionRefusal | undefined
  /** Like `judge`, but also right where the verdict on a record depends on the other versions of its package. */
  judgeOf(name: string): Promise<(version: JudgedVersion) => VersionRefusal | undefined>
  /** The version as licence blocks judge one of its recorded files. */
  withLicence(version: JudgedVersion, file: RecordedFile): Promise<JudgedVersion>
  /** The version as notices of malware in another ecosystem judge one of its recorded files. */
  withPackages(version: JudgedVersion, file: RecordedFile): Promise<JudgedVersion>
  /** Says why `tag` does not give the version that the tag is recorded with; undefined: it does. */
  withheldTag(name: string, tag: string): Promise<WithheldTag | undefined>
  /** Whether a recorded file is refused for good. */
  blocks(file: FileRecord): Promise<boolean>
}

export interface WithheldTag {
  /** The version that the tag is recorded with. */
  version: string
  refusal: VersionRefusal
  /** The last allowed version that the tag has named, which clients get instead. */
  staysWith: string | undefined
}
