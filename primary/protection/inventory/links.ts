/**
 * Links in archives. pnpm, uv and Bazel keep each file once under a meaningless name, and install links to it. The file has passed before
 * the link tells what it is, so the archive is walked again, with those files under the names of their links.
 */
import { posix } from 'node:path'
import { type EntryVisitor, plain } from '../../../formats/contents/visitor.js'
import type { ArchiveEntry } from '../../../protocol/format/archives.js'
import type { FileKinds } from './file-kinds.js'

export interface LayerLink {
  path: string
  /** A path in the archive. */
  target: string
}

export const BROKEN_LINK = 'is a link to a file that was not found'

/**
 * undefined: the link tells nothing new. That holds for most symbolic links, whose targets are found under their own names and cannot be
 * deleted without breaking the link.
 */
export function linkOf(
  kinds: FileKinds,
  around: string,
  { path, target, isHard }: LayerLink & { isHard: boolean },
): LayerLink | undefined {
  if (target === '') return undefined
  const link = { path, target: plain(posix.resolve('/', isHard ? '' : posix.dirname(path), target)) }
  return isHard || (!kinds.isPackageArchive(path) && isRenaming(kinds, around, link)) ? link : undefined
}

/** Whether the link's name says more about the file than the target's name. */
export function isRenaming(kinds: FileKinds, around: string, { path, target }: LayerLink): boolean {
  if (kinds.isPackageArchive(path)) return posix.basename(path) !== posix.basename(target)
  const named = kinds.fileAt(path, around)
  return named !== undefined && !named.kind.isNotice && named !== kinds.fileAt(target, around)
}

/** Shows `visitor` only the targets of the links, each under the path of its first link. */
export class LinkedFiles implements EntryVisitor {
  /** The targets that the archive has. */
  readonly resolved = new Set<string>()
  /** The other links to the same files, as links to the first ones. */
  readonly further: LayerLink[] = []
  readonly #names = new Map<string, string>()
  readonly #visitor: EntryVisitor

  constructor(links: readonly LayerLink[], visitor: EntryVisitor) {
    this.#visitor = visitor
    for (const { path, target } of links) {
      const first = this.#names.get(target)
      if (first === undefined) this.#names.set(target, path)
      else this.further.push({ path, target: first })
    }
  }

  entry(entry: ArchiveEntry): number | undefined {
    const path = entry.isFile ? this.#names.get(entry.path) : undefined
    if (path === undefined) return undefined
    this.resolved.add(entry.path)
    return this.#visitor.entry({ ...entry, path })
  }

  content(entry: ArchiveEntry, bytes: Buffer): void {
    this.#visitor.content({ ...entry, path: this.#names.get(entry.path) ?? entry.path }, bytes)
  }

  part({ path: target, size }: Pick<ArchiveEntry, 'path' | 'size'>, bytes: Uint8Array): void {
    const path = this.#names.get(target)
    if (path !== undefined) this.#visitor.part?.({ path, size }, bytes)
  }

  async catchUp(): Promise<void> {
    await this.#visitor.catchUp?.()
  }
}
