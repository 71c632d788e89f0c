/**
 * A folder as people have it, or a single file. It becomes one repository for each format that is found in it. What has no known format is
 * listed in the plan. With the option `format=generic`, all files keep their paths in one repository; with `rest=generic`, the unknown ones do.
 */

import { stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { formats as knownFormats } from '../../../formats/index.js'
import { itemOf, type TreeFolder } from '../../../protocol/format/imported-folder.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import type { Source, SourceFolder, SourceItem, SourceKind, SourceRepository } from '../source.js'
import { FolderSurvey, type FoundFile } from './folder/survey.js'
import { Tree } from './folder/tree.js'
import { loadImports } from './known-formats.js'

const PLAIN = 'generic'
/** Files of no format that the plan names. */
const MAX_NAMED = 1000

export const folder: SourceKind = {
  name: 'folder',
  title: 'Folder',
  async detect(place) {
    if (place.type !== 'folder') return undefined
    return new FolderSource(place, (await stat(place.path)).isDirectory() ? undefined : basename(place.path))
  },
}

class FolderSource implements Source {
  readonly #options: SourceFolder['options']
  readonly #only: string | undefined
  readonly #name: string
  readonly #tree: Tree
  readonly #survey: FolderSurvey

  /** `only`: the name of the file, if the place is one. */
  constructor({ path, options, signal }: SourceFolder, only: string | undefined) {
    const root = only === undefined ? path : dirname(path)
    this.#options = options
    this.#only = only
    this.#name = basename(root).replace(/^\.+/, '') || 'folder'
    this.#tree = new Tree(root, signal)
    this.#survey = new FolderSurvey(this.#tree, this.#name, options)
  }

  async repositories(): Promise<SourceRepository[]> {
    const formats = new Set<string>()
    const losses: string[] = []
    let lost = 0
    for await (const found of this.#files())
      if ('item' in found) formats.add(found.format)
      else if (lost++ < MAX_NAMED) losses.push(`${found.path}: ${found.reason}`)
    if (lost > MAX_NAMED) losses.push(`And ${lost - MAX_NAMED} more`)
    const refusal = `Entries that belong to no repository: ${lost}. The option rest=${PLAIN} takes the readable ones as they are`
    const other = { name: `${this.#name}-other`, type: 'local', format: PLAIN, refusal, losses } as const
    const caches = (await loadImports()).flatMap(({ format, imports }) => (imports.folders?.isCache ? format.name : []))
    const known = [...formats].sort().map((format) => ({
      name: `${this.#name}-${format}`,
      type: other.type,
      format,
      ...(caches.includes(format) && { isCache: true }),
    }))
    return lost === 0 ? known : [...known, other]
  }

  async *items({ format }: SourceRepository): AsyncIterable<SourceItem> {
    for await (const found of this.#files()) if ('item' in found && found.format === format) yield found.item
  }

  read(_: SourceRepository, { path, location = path }: SourceItem): AsyncIterable<Uint8Array> {
    return this.#tree.read(location)
  }

  async *#files(): AsyncGenerator<FoundFile, void, undefined> {
    const [format, rest] = [this.#options.format, this.#options.rest].map((name) => ownFormatName(knownFormats, name))
    if (format === PLAIN) return yield* this.#plainFiles()
    for await (const found of this.#survey.files(this.#folders())) {
      const file = 'item' in found || rest !== PLAIN ? undefined : await this.#tree.file(found.path)
      if (file) yield { format: PLAIN, item: itemOf(file) }
      else if (!('item' in found) || format === undefined || found.format === format) yield found
    }
  }

  async *#plainFiles(): AsyncGenerator<FoundFile, void, undefined> {
    for await (const { path, files, linked, unusable } of this.#folders()) {
      yield* unusable
      for (const name of linked) yield { path: path + name, reason: 'It is a link to another folder' }
      for (const file of files) yield { format: PLAIN, item: itemOf(file) }
    }
  }

  async *#folders(): AsyncGenerator<TreeFolder, void, undefined> {
    if (this.#only === undefined) return yield* this.#tree.walk()
    const file = await this.#tree.file(this.#only)
    const unusable = file ? [] : [{ path: this.#only, reason: 'It is no plain file' }]
    yield { path: '', files: file ? [file] : [], folders: [], linked: [], unusable }
  }
}
