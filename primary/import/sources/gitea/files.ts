/** Lists the files of one owner's packages of one type. Gitea's API has their digests and dates; their addresses are those of each format. */

import { z } from 'zod'
import { eachOf, urlPath } from '../../../../formats/text/inventory.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { ask, listOf, maybe, text } from '../product/api.js'
import { imageItems, imagesIn } from '../product/images.js'
import { protocolItems, withIndexFacts } from '../product/indexes.js'
import { API, giteaList } from './owners.js'
import { locatedByIndexes } from './places.js'
import { locatedByPlatform } from './platforms.js'
import { giteaTypes } from './types.js'

const packageVersion = z.object({
  name: z.string(),
  version: z.string(),
  created_at: text,
  creator: maybe(z.object({ login: text })),
  repository: maybe(z.object({ full_name: text })),
})
/** Before version 1.24 the size is `Size`. */
const packageFile = z.object({ name: z.string(), size: maybe(z.number()), Size: maybe(z.number()), sha256: z.string() })

type PackageVersion = z.output<typeof packageVersion>

export async function* giteaItems(place: SourceAddress, owner: string, type: string): AsyncIterable<SourceItem> {
  const root = `api/packages/${encodeURIComponent(owner)}/${type}/`
  const versions = giteaList(place.http, `packages/${encodeURIComponent(owner)}?type=${type}`, packageVersion)
  const known = (await giteaTypes()).find((one) => one.type === type)
  if (!known) throw new RegistryError('invalid', `Cairn has no format for Gitea's packages of the type ${type}`)
  const { format, layout, support } = known
  if (layout.usesInventory) return yield* protocolItems(place, format, root)
  if (format === 'oci') return yield* imageItems(place, '', await imagesIn(referencesIn(versions, owner)))
  const files = eachOf(place.http, versions, async (one) => {
    const coordinates = [owner, type, one.name, one.version].map(encodeURIComponent).join('/')
    const listed = await ask(place.http, `${API}packages/${coordinates}/files`, listOf(packageFile))
    const version = { name: one.name, version: one.version, files: listed.map(({ name }) => name) }
    return listed.flatMap(({ name, size, Size, sha256 }): SourceItem[] => {
      const item = layout.item ? layout.item({ ...version, file: name }) : { path: name }
      if (!item) return []
      if (item.refusal !== undefined) return [item]
      const location = root + (item.location ?? urlPath(item.path))
      return [{ ...item, location, size: size ?? Size, digests: { sha256 }, ...factsOf(one) }]
    })
  })
  if (layout.platforms) yield* locatedByPlatform(place, layout.platforms, root, files)
  else if (layout.places) yield* locatedByIndexes(place, format, layout.places, root, files)
  else yield* withIndexFacts(place, support, root, files)
}

function factsOf({ created_at, creator, repository }: PackageVersion): Pick<SourceItem, 'publishedAt' | 'properties'> {
  const properties = Object.entries({ uploader: creator?.login, repository: repository?.full_name })
  return {
    publishedAt: created_at,
    properties: Object.fromEntries(properties.flatMap(([key, value]) => (value ? [[key, value]] : []))),
  }
}

async function* referencesIn(versions: AsyncIterable<PackageVersion>, owner: string) {
  for await (const one of versions)
    yield { name: `${owner.toLowerCase()}/${one.name}`, as: one.name, reference: one.version, ...factsOf(one) }
}
