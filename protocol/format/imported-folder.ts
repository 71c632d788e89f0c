/**
 * How a format recognises its files in a folder that is imported (primary/import/sources/folder/). The import walks the folder once, and
 * asks all formats in four steps: whole layouts, clutter, single files, and the contents of archives. A format that says nothing is
 * recognised by the endings of its bare files.
 */

import type { Bytes } from '../runtime/bytes.js'
import { RegistryError } from '../runtime/errors.js'
import type { InventoryFile } from './inventory.js'

export interface FolderSupport {
  /** Paths of indexes and of the notes of tools. Such files are passed over in every folder, so the pattern must fit no other file. */
  readonly clutter?: RegExp
  /** Endings that identify a package, unless another format has them, too. Those of archives never do. Default: `bareFiles.endings`. */
  readonly endings?: readonly string[]
  /** The files inside an archive that show it to be a package of this format. */
  readonly signs?: readonly ArchiveSign[]
  /** For a zip archive that all its names together identify: the path that its item needs. It counts before all signs. */
  pathOfZip?(names: readonly string[]): string | undefined
  /** The item for an archive that a sign has identified. Default: the file under its own path. */
  fromArchive?(file: TreeFile, tree: ImportedTree): TreeFinding
  /** Why a file with this name, which no format has recognised, is left out. Default: it is no package of a known format. */
  whyUnknown?(name: string): string | undefined
  /** Such folders have only the files that somebody has downloaded, so a file that disappears may still belong to its package. */
  readonly isCache?: true
  /** Begins one walk through the tree. */
  reader?(tree: ImportedTree): FolderReader
}

export interface FolderReader {
  /** Lists a layout that begins in this folder. It removes the files and subfolders that it has dealt with from `folder`. */
  layout?(folder: TreeFolder): AsyncIterable<TreeFinding>
  /** Recognises a file by its path or its neighbours. undefined: it is not of this format. */
  file?(file: TreeFile, folder: TreeFolder): Promise<TreeFinding | undefined> | TreeFinding | undefined
}

export interface ArchiveSign {
  readonly in: readonly ('tar' | 'zip')[]
  /** Matches the path of a file in the archive. */
  readonly name: RegExp
  /** The sign counts only in archives with this ending. */
  readonly ending?: string
  /** For files that packages of other formats may contain, too. The sign with the least doubt decides. Default: 0, which is certain. */
  readonly doubt?: number
}

/** Either a file of the format, or an entry that is left out. */
export type TreeFinding = { item: InventoryFile } | UnusableEntry

/** The folder that is imported. All paths are below its root, with slashes. */
export interface ImportedTree {
  /** The name of the root. */
  readonly top: string
  /** What the administrator has added, such as `suite`. */
  readonly options: Readonly<Record<string, string>>
  /** Gives an item those options that are fields of the format's bare files. */
  withOptions(item: InventoryFile): InventoryFile
  /** Yields every folder before its subfolders. */
  walk(path?: string): AsyncIterable<TreeFolder>
  list(path: string): Promise<TreeFolder>
  /** undefined: there is no file that can be used. */
  file(path: string): Promise<TreeFile | undefined>
  /** Throws `too_large`. */
  whole(path: string, limit: number): Promise<Buffer>
  read(path: string): AsyncIterable<Uint8Array>
  bytes(file: TreeFile): Bytes
}

export interface TreeFile {
  /** Below the root, with slashes. */
  path: string
  name: string
  size: number
  /** ISO 8601. */
  modified: string
}

/** What lies directly in one folder. */
export interface TreeFolder {
  /** Below the root. Empty, or with a slash at the end. */
  path: string
  files: TreeFile[]
  /** The names of subfolders. The caller may remove names to keep `walk` out of them. */
  folders: string[]
  /** Names of links to folders inside the root. They are not walked, since their files are found anyway. */
  linked: string[]
  unusable: UnusableEntry[]
}

export interface UnusableEntry {
  path: string
  reason: string
}

/** The file under its own path, with its time as the date of publication. */
export function itemOf({ path, size, modified }: TreeFile): InventoryFile {
  return { path, location: path, size, revision: modified, publishedAt: modified }
}

/** For `FolderReader.layout`. A layout that cannot be read does not keep the rest of the folder from coming along. */
export async function* findingsIn(
  { path }: TreeFolder,
  items: AsyncIterable<InventoryFile>,
): AsyncGenerator<TreeFinding, void, undefined> {
  try {
    for await (const item of items) yield { item }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    yield { path: path || './', reason: error.message }
  }
}
