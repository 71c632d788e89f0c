/** Reads the packages that were published to a Verdaccio from its storage folder. */
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/errors.js'
import { jsonIn } from '../../../../protocol/runtime/json-in.js'
import type { SourceItem } from '../../source.js'
import type { Tree } from '../folder/tree.js'
import { maybe } from '../product/api.js'
import { npmItems, packument } from '../product/indexes.js'
import type { VerdaccioConfiguration } from './configuration.js'

export const DOCUMENT_BYTES = 256 * 1024 * 1024
/** `_distfiles` has the tarballs that Verdaccio gets from an uplink. */
const storedPackument = packument.extend({ _distfiles: maybe(z.record(z.string(), z.unknown())) })

export class VerdaccioStorage {
  readonly #tree: Tree
  readonly #configuration: VerdaccioConfiguration

  constructor(tree: Tree, configuration: VerdaccioConfiguration) {
    this.#tree = tree
    this.#configuration = configuration
  }

  async names(): Promise<string[]> {
    const { database } = this.#configuration
    const names = await this.#read(database, z.object({ list: z.array(z.string()) }))
    if (!names) throw new RegistryError('invalid', `${database} has no list of packages`)
    return names.list
  }

  /** The published packages that have versions of an uplink, too. */
  async mixedNames(): Promise<string[]> {
    const mixed: string[] = []
    for (const name of await this.names())
      if (Object.keys((await this.#package(name))?.document._distfiles ?? {}).length > 0) mixed.push(name)
    return mixed.sort()
  }

  async *items(): AsyncIterable<SourceItem> {
    for (const name of await this.names()) {
      const found = await this.#package(name)
      if (!found) {
        yield {
          path: `${name}/package.json`,
          refusal: 'Verdaccio lists the package, but this file is missing or damaged',
          hides: `${name}/`,
        }
        continue
      }
      for (const { item, tarball } of npmItems(name, found.document)) {
        if (found.document._distfiles?.[tarball]) continue
        const location = found.folder + tarball
        yield { ...item, location, size: (await this.#tree.file(location))?.size }
      }
    }
  }

  async #package(name: string): Promise<{ folder: string; document: z.output<typeof storedPackument> } | undefined> {
    const { storage, rules } = this.#configuration
    // A rule may keep its packages in a folder of their own.
    const folders = [storage, ...rules.flatMap((rule) => (rule.storage ? `${storage}${rule.storage}/` : []))]
    const files = await Promise.all(folders.map((folder) => this.#tree.file(`${folder}${name}/package.json`)))
    const path = files.findLast((file) => file !== undefined)?.path
    if (path === undefined) return undefined
    const document = await this.#read(path, storedPackument)
    return document && { folder: path.replace(/package\.json$/, ''), document }
  }

  async #read<T>(path: string, shape: z.ZodType<T>): Promise<T | undefined> {
    return shape.safeParse(jsonIn(await this.#tree.whole(path, DOCUMENT_BYTES))).data
  }
}
