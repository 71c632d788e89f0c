/** Lists another gem server: by its compact index, which has checksums, or else by the lists that geminabox and `gem generate_index` write. */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { eachOf, listText, withFileTimes, withoutIndex } from '../text/inventory.js'
import { parseInfo, urlOf } from './gem-info.reader.js'
import { gemPath } from './name.js'
import { readSpecs } from './read-specs.js'

const [SPECS, PRERELEASES] = ['specs.4.8.gz', 'prerelease_specs.4.8.gz']
const LIST_BYTES = 256 * 1024 * 1024

export const inventory: Inventory = {
  async repositories(registry) {
    const isOne = (await namesOf(registry)) || (await registry.document(SPECS))?.body.toString('hex', 0, 2) === '1f8b'
    return isOne ? [{ url: registry.url }] : undefined
  },
  async *files(registry) {
    const names = await namesOf(registry)
    yield* withFileTimes(registry, names ? eachOf(registry, names, (name) => gemsOf(registry, name)) : listed(registry))
  },
}

async function namesOf(registry: OtherRegistry): Promise<string[] | undefined> {
  const [first, ...names] = (await registry.document('names'))?.body.toString('utf8').split('\n') ?? []
  return first === '---' ? names.filter((name) => name !== '') : undefined
}

async function gemsOf(registry: OtherRegistry, name: string): Promise<InventoryFile[]> {
  const page = await registry.document(`info/${encodeURIComponent(name)}`)
  if (!page) return [withoutIndex(name, `${name}/`)]
  return parseInfo(name, page.body).versions.flatMap(({ files, publishedAt }) =>
    files.slice(0, 1).map(({ path, promised }) => ({
      ...gemAt(registry, path),
      digests: promised,
      publishedAt: publishedAt || undefined,
    })),
  )
}

async function* listed(registry: OtherRegistry): AsyncGenerator<InventoryFile, void, undefined> {
  for (const list of [SPECS, PRERELEASES]) {
    const text = await collect(listText(registry, list), LIST_BYTES).catch((error) => {
      if (!(list === PRERELEASES && error instanceof RegistryError && error.kind === 'missing')) throw error
    })
    for (const gem of text ? readSpecs(text) : []) yield gemAt(registry, gemPath(gem))
  }
}

function gemAt({ url }: OtherRegistry, path: string): InventoryFile {
  return { path, location: new URL(encodePath(urlOf(path)), url).href }
}
