/**
 * Determines the format of every file in a folder: by its place in a known layout, by its path, by its extension, or by its contents. The
 * formats say what to look for (`FolderSupport`).
 */
import type { Format } from '../../../../protocol/format/format.js'
import {
  type FolderReader,
  type FolderSupport,
  type ImportedTree,
  itemOf,
  type TreeFile,
  type TreeFinding,
  type TreeFolder,
  type UnusableEntry,
} from '../../../../protocol/format/imported-folder.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { lru } from '../../../../protocol/runtime/lru.js'
import type { SourceItem } from '../../source.js'
import { type FormatWithImports, loadImports } from '../known-formats.js'
import { archiveKind, type RecognizedArchive, recognizeArchive } from './archives.js'
import type { Tree } from './tree.js'

/** A file that was found in a folder: either an item for the repository of a format, or a file that belongs to no format. */
export type FoundFile = { format: string; item: SourceItem } | UnusableEntry

/** One format during one walk. */
interface SurveyedFormat extends FormatWithImports {
  support: FolderSupport
  tree: ImportedTree
  reader: FolderReader
}

/** Checksums, and the notes of file managers. Cairn makes its own, or has no use for them. */
const CLUTTER = /\.(?:md5|sha1|sha256|sha512)$|(?:^|\/)(?:\.DS_Store|\._[^/]*|Thumbs\.db)$/
/** These endings identify no format, even if only one accepts them. */
const ARCHIVES = /\.(?:tar|tar\.gz|tar\.bz2|tgz|zip)$/
const REMEMBERED_ARCHIVES = 100_000

export class FolderSurvey {
  readonly #tree: Tree
  readonly #top: string
  readonly #options: Readonly<Record<string, string>>
  /** Each repository walks the whole folder, and looking into an archive takes long. */
  readonly #archives = lru<{ found: RecognizedArchive | undefined }>(REMEMBERED_ARCHIVES)

  /** `top`: the name of the root. `options`: values for the fields of bare files, such as `suite`. */
  constructor(tree: Tree, top: string, options: Readonly<Record<string, string>>) {
    this.#tree = tree
    this.#top = top
    this.#options = options
  }

  async *files(folders: AsyncIterable<TreeFolder>): AsyncGenerator<FoundFile, void, undefined> {
    const known = (await loadImports()).map(({ format, imports }): SurveyedFormat => {
      const [support, tree] = [imports.folders ?? {}, this.#treeFor(format)]
      return { format, imports, support, tree, reader: support.reader?.(tree) ?? {} }
    })
    const clutter = [CLUTTER, ...known.flatMap(({ support }) => support.clutter ?? [])]
    for await (const folder of folders) {
      yield* folder.unusable
      for (const { format, reader } of known)
        for await (const finding of reader.layout?.(folder) ?? []) yield foundAs(format, finding)
      for (const file of folder.files)
        if (!clutter.some((pattern) => pattern.test(file.path))) yield await this.#loose(known, file, folder)
    }
  }

  async #loose(known: readonly SurveyedFormat[], file: TreeFile, folder: TreeFolder): Promise<FoundFile> {
    try {
      const found =
        (await byPath(known, file, folder)) ?? byEnding(known, file) ?? (await this.#byContents(known, file))
      if (found) return found
      const [reason = 'It is no package of a known format'] = known.flatMap(
        ({ support }) => support.whyUnknown?.(file.name) ?? [],
      )
      return { path: file.path, reason }
    } catch (error) {
      if (error instanceof RegistryError) return { path: file.path, reason: error.message }
      throw error
    }
  }

  async #byContents(known: readonly SurveyedFormat[], file: TreeFile): Promise<FoundFile | undefined> {
    const kind = archiveKind(file.name)
    if (!kind) return undefined
    const key = `${file.size} ${file.modified} ${file.path}`
    const { found } = this.#archives.get(key) ?? {
      found: await recognizeArchive(known, kind, { name: file.name, bytes: this.#tree.bytes(file) }),
    }
    this.#archives.set(key, { found })
    const owner = known.find(({ format }) => format.name === found?.format)
    if (!owner) return undefined
    const item = { ...itemOf(file), path: found?.path ?? file.path }
    return foundAs(owner.format, owner.support.fromArchive?.(file, owner.tree) ?? { item })
  }

  #treeFor({ bareFiles }: Format): ImportedTree {
    const tree = this.#tree
    const fields = Object.entries(this.#options).filter(([name]) => bareFiles?.fields?.some((one) => one.name === name))
    return {
      top: this.#top,
      options: this.#options,
      withOptions: (item) => (fields.length === 0 ? item : { ...item, fields: Object.fromEntries(fields) }),
      walk: (path) => tree.walk(path),
      list: (path) => tree.list(path),
      file: (path) => tree.file(path),
      whole: (path, limit) => tree.whole(path, limit),
      read: (path) => tree.read(path),
      bytes: (file) => tree.bytes(file),
    }
  }
}

async function byPath(
  known: readonly SurveyedFormat[],
  file: TreeFile,
  folder: TreeFolder,
): Promise<FoundFile | undefined> {
  for (const { format, reader } of known) {
    const finding = await reader.file?.(file, folder)
    if (finding) return foundAs(format, finding)
  }
  return undefined
}

/** undefined: no format takes such files, or several do. */
function byEnding(known: readonly SurveyedFormat[], file: TreeFile): FoundFile | undefined {
  if (ARCHIVES.test(file.name)) return undefined
  const [first, other] = known.filter(({ format, support }) =>
    (support.endings ?? format.bareFiles?.endings)?.some((ending) => file.name.endsWith(ending)),
  )
  return first && !other ? { format: first.format.name, item: first.tree.withOptions(itemOf(file)) } : undefined
}

function foundAs({ name }: Format, finding: TreeFinding): FoundFile {
  return 'item' in finding ? { format: name, item: finding.item } : finding
}
