/**
 * How a format finds the dependencies of a version whose entry does not tell them, such as a cached wheel or a POM with a parent. The
 * primary asks in the background, and only stored files are read.
 */

import type { RecordedFile } from '../contract/records/files.js'
import type { VersionRecord } from '../contract/records/packages.js'
import type { Bytes } from '../runtime/bytes.js'
import type { ReadingClient } from '../runtime/reading/reader.js'
import type { VersionDependency } from './facts.js'
import type { LockContent } from './lock-file.js'
import type { Repository } from './repository.js'

/** undefined: the version's facts tell its dependencies. Throws a `RegistryError` if a file cannot be read. */
export type DependencyReader = (source: DependencySource) => Promise<DeclaredDependencies | undefined>

export interface DependencySource {
  /** Limited to what this machine has. */
  repository: Repository
  /** undefined: an upstream's file is cached, but no listing names its version. */
  record: VersionRecord | undefined
  /** The stored files of the version. */
  files(): Promise<RecordedFile[]>
  /** Finds a file of another package: first in the version's own repository, then in others of its format. */
  lookUp(find: (repository: Repository) => Promise<RecordedFile | undefined>): Promise<FoundFile | undefined>
  /** Reads a lock file of the format. */
  readLockFile(name: string, content: AsyncIterable<Uint8Array>): Promise<Omit<Required<LockContent>, 'includes'>>
  reading: ReadingClient & { signal: AbortSignal }
}

export interface FoundFile {
  file: RecordedFile
  open(): Promise<Bytes>
}

export interface DeclaredDependencies {
  dependencies: readonly VersionDependency[]
  /** Why the list may be incomplete. Default: it is complete. */
  gaps?: readonly DependencyGap[]
}

export interface DependencyGap {
  /** A clause, such as "its parent POM org.example:parent:1.0 is not stored here". */
  reason: string
  /** The package whose arrival may close the gap. The version is then read again. */
  awaits?: string
}
