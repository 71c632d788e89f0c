/** What a walk through an archive calls for each entry. */
import type { ArchiveEntry } from '../../protocol/format/archives.js'

/** Folders are not visited, because the paths of files contain them. */
export interface EntryVisitor {
  /** Returns how many of the entry's first bytes are wanted; undefined: none. */
  entry(entry: ArchiveEntry): number | undefined
  /** Called with the first bytes of a wanted entry, fewer if it is shorter. They stay valid. */
  content(entry: ArchiveEntry, bytes: Buffer): void
  /** Called with all bytes of each file in a tar or cpio archive, in order. They are valid only during the call. */
  part?(entry: Pick<ArchiveEntry, 'path' | 'size'>, bytes: Uint8Array): void
  /** Called after `entry` for a link in a tar archive, with its target as written. */
  link?(path: string, target: string, isHard: boolean): void
  /** Called with all bytes of a compressed file that is no archive, before `entry`. They are valid only during the call. */
  single?(bytes: Uint8Array): void
  /** The walk waits for this between its steps, so that a visitor can work on contents while others are served. */
  catchUp?(): Promise<void>
}

/** The path without './' or '/' at its beginning. */
export function plain(path: string): string {
  return path.replace(/^(?:\.?\/)+/, '')
}
