/** How the console, comparisons and validators look into archives without knowing their kinds. */

import type { Digest } from '../contract/records/files.js'
import type { Bytes } from '../runtime/bytes.js'

/** Reads archives of every kind that package formats use (formats/contents.ts). */
export interface ArchiveReader {
  /** undefined: the file is no archive. Throws `invalid` for a broken or hostile one. `withSums`: reads the contents of all entries. */
  list(file: ArchiveFile, signal: AbortSignal, options?: { withSums: boolean }): Promise<ArchiveListing | undefined>
  /** The first bytes of an entry, at most `most`. undefined: there is no such entry. Throws `too_large` if it is too far behind in the archive. */
  read(file: ArchiveFile, path: string, most: number, signal: AbortSignal): Promise<EntryBeginning | undefined>
}

export interface ArchiveFile {
  digest: Digest
  /** The file's name, without its folders. */
  name: string
  /** The client that wants to look into it. Clients take turns. */
  client?: string
  open(): Promise<Bytes>
}

export interface ArchiveEntry {
  /** The path in the archive, without './' or '/' at its beginning. It is never a path on this machine. */
  path: string
  /** In bytes. */
  size: number
  /** Seconds since 1970; 0 if the archive does not tell. */
  modified: number
  /** Whether it has content, unlike links and devices. */
  isFile: boolean
  /** Equal for equal contents, or links with equal targets. Files that are too large have none. */
  sum?: string
}

export interface ArchiveListing {
  entries: ArchiveEntry[]
  /** False if the archive has too many entries, or takes too long to read. */
  isComplete: boolean
}

export interface EntryBeginning {
  /** Size of the whole entry in bytes. */
  size: number
  bytes: Buffer
}
