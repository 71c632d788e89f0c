/** Lists another registry with a sparse index. An index does not name its crates, so they come from the search, or from the administrator. */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { documentSources, eachPackage, fieldsOf, optionList, searchAll, withFileTimes } from '../text/inventory.js'
import { isObject, stringIn } from '../text/json.js'
import { readLine } from './line.js'
import { indexPath } from './name.js'
import { parseIndex } from './upstream.js'

const CONFIG = 'config.json'
const NAME_THEM = 'name them with the option names=A,B'

export const inventory: Inventory = {
  async repositories(registry) {
    const { url } = registry
    if (typeof (await fieldsOf(await registry.document(CONFIG))).dl !== 'string') return undefined
    if (await searchPage(registry, 1))
      return [{ url, losses: [`Crates that the search hides, such as wholly yanked ones, stay behind; ${NAME_THEM}`] }]
    const isNamed = optionList(registry, 'names').length > 0
    return [{ url, refusal: isNamed ? undefined : `The registry has no search that lists its crates; ${NAME_THEM}` }]
  },
  files: (registry) => withFileTimes(registry, crates(registry)),
}

async function* crates(registry: OtherRegistry): AsyncGenerator<InventoryFile, void, undefined> {
  const named = optionList(registry, 'names')
  const first = await searchPage(registry, 1)
  const found = await searchAll(async (_, pages) => (await searchPage(registry, pages + 1))?.names ?? [])
  if (named.length === 0 && (!first || found.size < first.total))
    throw new RegistryError('upstream', `The source's search shows only ${found.size} of its crates; ${NAME_THEM}`)
  const sourceOf = documentSources(registry)
  yield* eachPackage(registry, new Set([...found, ...named].map((name) => name.toLowerCase())), async (name) => {
    const document = /^[\w-]+$/.test(name) ? await registry.document(indexPath(name)) : undefined
    if (!document) return [{ path: `${name}.crate`, refusal: 'The index has no such crate' }]
    const { versions, urls } = await parseIndex(name, document.body, sourceOf(document))
    return versions.flatMap(({ files, publishedAt, meta }) =>
      files.map(
        ({ path, promised }): InventoryFile => ({
          path,
          location: new URL(urls?.get(path) ?? path, registry.url).href,
          digests: promised,
          publishedAt: publishedAt || undefined,
          entry: meta,
          yanked: readLine(meta).yanked ? '' : undefined,
        }),
      ),
    )
  })
}

/** undefined: the registry has no search, or no such page. */
async function searchPage(
  registry: OtherRegistry,
  page: number,
): Promise<{ names: string[]; total: number } | undefined> {
  const { api } = await fieldsOf(await registry.document(CONFIG))
  if (typeof api !== 'string' || !URL.canParse(api)) return undefined
  const search = `${api.replace(/\/$/, '')}/api/v1/crates?q=&per_page=100&page=${page}`
  const { crates, meta } = await fieldsOf(await registry.document(search))
  if (!Array.isArray(crates)) return undefined
  const names = crates.filter(isObject).map(({ name }) => stringIn(name))
  return { names, total: isObject(meta) ? Number(meta.total) : 0 }
}
