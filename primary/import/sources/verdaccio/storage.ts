/**
 * Reads the packages that only a Verdaccio has from its storage folder. Verdaccio serves whatever lies there, and its list of published
 * packages is often incomplete after a move or a restore, so the folders decide. What it has cached from an uplink that it still asks is left out.
 */

import { z } from 'zod'
import { npmItems, packument } from '../../../../formats/npm/imported-index.js'
import type { TreeFolder } from '../../../../protocol/format/imported-folder.js'
import { overlaps } from '../../../../protocol/registry/access/grant-paths.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../../protocol/runtime/reading/json-in.js'
import type { SourceItem } from '../../source.js'
import type { Tree } from '../folder/tree.js'
import { maybe } from '../product/api.js'
import type { VerdaccioConfiguration } from './configuration.js'
import { pathAround, pathOf } from './patterns.js'

export const DOCUMENT_BYTES = 256 * 1024 * 1024
/** The folders in which Verdaccio looks for a package. */
const FOLDER_NAME = /^[\w!~*'()@-][\w.!~*'()@-]*$/
const names = maybe(z.record(z.string(), z.unknown()))
/** `_distfiles` has the tarballs that Verdaccio gets from an uplink, and `_uplinks` the uplinks that have answered. */
const storedPackument = packument.extend({ _distfiles: names, _uplinks: names })

interface StoredPackage {
  name: string
  items: SourceItem[]
  /** It also has versions of an uplink. */
  isMixed: boolean
}

export class VerdaccioStorage {
  readonly #tree: Tree
  readonly #configuration: VerdaccioConfiguration

  constructor(tree: Tree, configuration: VerdaccioConfiguration) {
    this.#tree = tree
    this.#configuration = configuration
  }

  /** The names of its own packages that have versions of an uplink, too. */
  async mixedNames(): Promise<string[]> {
    const mixed: string[] = []
    for await (const { name, isMixed } of this.#packages()) if (isMixed) mixed.push(name)
    return mixed.sort()
  }

  /** The names of all packages that it may have, without reading any. */
  async names(): Promise<string[]> {
    const names: string[] = []
    for (const root of new Set(this.#roots())) for await (const name of this.#foldersIn(root)) names.push(name)
    return names
  }

  async *items(): AsyncIterable<SourceItem> {
    for await (const { items } of this.#packages()) yield* items
  }

  async *#packages(): AsyncIterable<StoredPackage> {
    const { database } = this.#configuration
    const { list } = (await this.#read(database, z.object({ list: z.array(z.string()) }))) ?? {}
    if (!list) throw new RegistryError('invalid', `${database} has no list of packages`)
    const roots = this.#roots()
    const listed = new Set(list)
    for (const name of new Set([...list, ...(await this.names())])) {
      const found = await this.#package(name, await this.#folderOf(name, roots), listed.has(name))
      if (listed.has(name) || found.items.some(({ refusal }) => refusal === undefined)) yield found
      else if (found.items.length > 0) yield { ...found, isMixed: false }
    }
  }

  /** A rule may keep its packages in a folder of their own. */
  #roots(): string[] {
    const { storage, rules } = this.#configuration
    return [storage, ...rules.flatMap((rule) => (rule.storage ? `${storage}${rule.storage}/` : []))]
  }

  /** The names of the possible packages. Entries that cannot be read are among them, so that the report names them. */
  async *#foldersIn(root: string, scope = ''): AsyncIterable<string> {
    const path = root + scope
    const { folders, linked, unusable } = await this.#tree.list(path)
    if (scope !== '' && unusable.some((entry) => entry.path === path)) yield scope.slice(0, -1)
    for (const name of [...folders, ...linked, ...unusable.map((entry) => entry.path.slice(path.length))]) {
      if (!FOLDER_NAME.test(name)) continue
      if (scope === '' && name.startsWith('@')) yield* this.#foldersIn(root, `${name}/`)
      else yield scope + name
    }
  }

  async #folderOf(name: string, roots: readonly string[]): Promise<TreeFolder | undefined> {
    const found: TreeFolder[] = []
    for (const root of roots) {
      const folder = await this.#tree.listInside(`${root}${name}/`)
      if (folder) found.push(folder)
    }
    return found.findLast(({ files }) => files.some((file) => file.name === 'package.json')) ?? found.at(-1)
  }

  async #package(name: string, folder: TreeFolder | undefined, isListed: boolean): Promise<StoredPackage> {
    const tarballs = new Map(
      folder?.files.filter((file) => file.name.endsWith('.tgz')).map((file) => [file.name, file]),
    )
    const index = folder?.files.find((file) => file.name === 'package.json')
    const isEmpty = tarballs.size === 0 && !folder?.unusable.length
    // Most folders without a tarball hold an uplink's list of versions, which may be large.
    if (isEmpty && !isListed) return { name, items: [], isMixed: false }
    const document = index && (await this.#read(index.path, storedPackument))
    if (!folder || !document) {
      const refusal = 'Verdaccio has the package, but this file is missing or damaged, or Cairn may not read it'
      return { name, items: [{ path: `${name}/package.json`, refusal, hides: `${name}/` }], isMixed: false }
    }
    const { _distfiles: cached = {}, _uplinks: uplinks = {} } = document
    const hasUplink = this.#hasUplink(name)
    const isCache = !isListed && Object.keys(uplinks).length > 0
    const items: SourceItem[] = []
    for (const { item, tarball } of npmItems(name, document)) {
      const size = tarballs.get(tarball)?.size
      tarballs.delete(tarball)
      const isLeftOut = cached[tarball] ? hasUplink || size === undefined : isCache && size === undefined
      if (!isLeftOut) items.push({ ...item, location: folder.path + tarball, size })
    }
    for (const tarball of tarballs.keys()) {
      const path = `${name}/-/${tarball}`
      const refusal = 'Verdaccio serves this file to lock files, but the package.json beside it has no such version'
      if (!cached[tarball]) items.push({ path, refusal, hides: path })
    }
    return { name, items, isMixed: hasUplink && Object.keys(cached).length > 0 }
  }

  /** Whether Verdaccio may ask an uplink for the name. If not, what it once cached exists nowhere else for its clients. */
  #hasUplink(name: string): boolean {
    const { rules, uplinks, missing } = this.#configuration
    for (const { pattern, proxy } of rules) {
      if (!overlaps(pathAround(pattern), { path: name, exact: true })) continue
      if (proxy.some((uplink) => uplinks[uplink])) return true
      // The first rule that matches decides, and only a pattern that Cairn can express is known to match.
      if (pathOf(pattern)) return false
    }
    return missing.includes('config.yaml')
  }

  async #read<T>(path: string, shape: z.ZodType<T>): Promise<T | undefined> {
    const bytes = await this.#tree.whole(path, DOCUMENT_BYTES).catch((error: unknown) => {
      if (!(error instanceof RegistryError)) throw error
    })
    return bytes ? shape.safeParse(jsonIn(bytes)).data : undefined
  }
}
