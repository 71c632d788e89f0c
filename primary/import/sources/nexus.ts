/** Sonatype Nexus Repository 3, by its REST interface. Nexus cannot list what has changed, so every round lists all assets. */

import { z } from 'zod'
import type { NexusLayout } from '../../../protocol/format/imported-products.js'
import type { SourceAddress, SourceItem, SourceKind, SourceRepository } from '../source.js'
import { ProductFormats } from './known-formats.js'
import { assetsOf } from './nexus/assets.js'
import { nexusPeople } from './nexus/people.js'
import { type NexusRepository, REST, readRepositories, repositoryOf } from './nexus/repositories.js'
import { probe } from './product/api.js'
import { imageItems, imagesIn, readItem } from './product/images.js'
import { protocolItems, withIndexFacts } from './product/indexes.js'
import { packagesIn } from './product/trees.js'

export const nexus: SourceKind = {
  name: 'nexus',
  title: 'Nexus 3',
  async detect(place) {
    if (place.type !== 'address') return undefined
    const isOwn = (headers: ReadonlyMap<string, string>) => headers.get('server')?.startsWith('Nexus/') === true
    const found = await probe(place, `${REST}repositories`, z.array(z.object({ format: z.string() })), isOwn)
    if (!found) return undefined
    let known: Promise<NexusRepository[]> | undefined
    const all = () => (known ??= readRepositories(place.http))
    return {
      product: isOwn(found.headers) ? found.headers.get('server')?.replace('/', ' ') : undefined,
      repositories: async () => (await all()).map((one) => repositoryOf(one, place.url)),
      async *items(repository) {
        yield* await itemsOf(
          place,
          repository,
          (await all()).find(({ name }) => name === repository.name),
        )
      },
      hasSerialListings: true,
      read: ({ format }, item) => readItem(place, format, item),
      people: async () => nexusPeople(place, await all()),
    }
  },
}

async function itemsOf(
  place: SourceAddress,
  { name, format }: SourceRepository,
  settings: NexusRepository | undefined,
) {
  const root = `repository/${encodeURIComponent(name)}/`
  const support = (await ProductFormats.load()).of(format)
  if (support.nexus?.usesInventory) return protocolItems(place, format, root)
  const assets = assetsOf(place.http, name, root, settings)
  if (format === 'oci') return imageItems(place, root, await imagesIn(manifestsIn(assets)))
  const items = named(assets, support.nexus, settings?.apt?.distribution)
  return withIndexFacts(place, support, root, packagesIn(format, support, items))
}

/** Gives file names to the assets that Nexus keeps under coordinates. */
async function* named(
  assets: AsyncIterable<SourceItem>,
  layout: NexusLayout | undefined,
  distribution: string | undefined,
): AsyncIterable<SourceItem> {
  for await (const asset of assets) yield { ...asset, ...layout?.item?.(asset.path, { distribution }) }
}

async function* manifestsIn(assets: AsyncIterable<SourceItem>) {
  for await (const { path, revision, publishedAt, properties } of assets) {
    const [, name, reference] = /^v2\/(.+)\/manifests\/([^/]+)$/.exec(path) ?? []
    // A tag keeps its date of creation when it is moved to a newer image.
    if (name && reference) yield { name, as: name, reference, publishedAt: revision ?? publishedAt, properties }
  }
}
