/** Lists another NuGet registry of version 3, such as BaGet. The search names the packages; their registrations have unlisted versions, too. */

import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import {
  documentSources,
  eachPackage,
  fieldsOf,
  optionList,
  requireDocument,
  searchAll,
  withFileTimes,
} from '../text/inventory.js'
import { isObject, stringIn, stringsIn } from '../text/json.js'
import { idOf, isId } from './name.js'
import { readResources, resourceAt, SERVICE_INDEX } from './resources.js'
import { parseRegistration } from './upstream.js'

const LOSSES = [
  'Packages whose versions are all unlisted stay behind; name them with the option names=A,B',
  'The protocol does not list packages of symbols; they stay behind',
]

export const inventory: Inventory = {
  async repositories(registry) {
    const folder = new URL(registry.url.href.replace(/index\.json\/$/, ''))
    for (const url of [folder, new URL('v3/', folder)])
      if (Array.isArray((await fieldsOf(await registry.document(new URL(SERVICE_INDEX, url)))).resources))
        return [{ url, losses: LOSSES }]
    return undefined
  },
  async *files(registry) {
    const resources = readResources((await requireDocument(registry, SERVICE_INDEX)).body, registry.url)
    const [search, registrations] = ['SearchQueryService', 'RegistrationsBaseUrl'].map((name) =>
      resourceAt(resources, name),
    )
    if (!search || !registrations) throw new RegistryError('upstream', 'The source has no search, or no registrations')
    const found = await searchAll((skip) => searchPage(registry, search, skip))
    const sourceOf = documentSources(registry)
    yield* withFileTimes(
      registry,
      eachPackage(registry, new Set([...found, ...optionList(registry, 'names')].map(idOf)), async (id) => {
        const address = `${registrations.href.replace(/\/$/, '')}/${id}/index.json`
        const document = isId(id) ? await registry.document(address) : undefined
        if (!document) return [{ path: `${id}.nupkg`, refusal: 'The source has no registration of this package' }]
        const { versions, urls } = await parseRegistration(id, document.body, sourceOf(document))
        return versions.flatMap((version) => packageOf(version, urls))
      }),
    )
  },
}

async function searchPage(registry: OtherRegistry, search: URL, skip: number): Promise<string[]> {
  const url = new URL(`?q=&skip=${skip}&take=100&prerelease=true&semVerLevel=2.0.0`, search)
  const { data } = await fieldsOf(await requireDocument(registry, url))
  if (!Array.isArray(data)) throw new RegistryError('upstream', "The source's search sent no list of packages")
  return data.filter(isObject).map(({ id }) => stringIn(id))
}

function packageOf(
  { files, meta, publishedAt }: OfferedVersion,
  urls: ReadonlyMap<string, string> | undefined,
): InventoryFile[] {
  const { listed, deprecation } = fieldsIn(meta)
  return files.slice(0, 1).map(({ path, promised }) => ({
    path,
    location: urls?.get(path),
    digests: promised,
    publishedAt: publishedAt || undefined,
    yanked: listed === false ? '' : undefined,
    deprecated: isObject(deprecation)
      ? stringIn(deprecation.message) || stringsIn(deprecation.reasons).join(', ')
      : undefined,
  }))
}
