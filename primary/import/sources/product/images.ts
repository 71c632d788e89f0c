/** Lists images whose tags, digests and dates a product's own API has told, by the walk of an OCI registry. */
import { imageFiles } from '../../../../formats/oci/image-inventory.js'
import { inventory } from '../../../../formats/oci/inventory.js'
import { eachOf } from '../../../../formats/text/inventory.js'
import type { OtherRegistry } from '../../../../protocol/format/inventory.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { otherRegistry } from '../own-protocol.js'
import { allOf } from './api.js'

export type PushFacts = Pick<SourceItem, 'publishedAt' | 'properties'>

export interface ListedImage {
  /** The image's name in the registry's protocol. */
  name: string
  /** The image's name here. */
  as: string
  /** The keys are tags or digests. */
  pushes: Map<string, PushFacts>
}

/** `root`: the address below which the protocol's `v2/` lies, relative to the source's. */
export function imageItems(
  place: SourceAddress,
  root: string,
  images: Iterable<ListedImage> | AsyncIterable<ListedImage>,
): AsyncIterable<SourceItem> {
  const below = (address: string | URL) => {
    const { pathname, search } = new URL(address, place.url)
    return root + pathname.slice(pathname.indexOf('/v2/') + 1) + search
  }
  const plain = otherRegistry(place, place.url)
  const registry: OtherRegistry = { ...plain, document: (address, request) => plain.document(below(address), request) }
  return eachOf(registry, images, async ({ name, as, pushes }) => {
    const files = await allOf(imageFiles(registry, { name, as, references: [...pushes.keys()] }))
    return files.map((file): SourceItem => {
      const references = file.tags ? [file.path.slice(file.path.lastIndexOf('/') + 1), ...file.tags] : []
      const facts = references.flatMap((reference) => pushes.get(reference) ?? [])
      const [first] = facts
        .flatMap(({ publishedAt }) => publishedAt ?? [])
        .sort((a, b) => Date.parse(a) - Date.parse(b))
      const properties = Object.assign({}, ...facts.map((one) => one.properties))
      return {
        ...file,
        location: file.location && below(file.location),
        publishedAt: first ?? file.publishedAt,
        properties,
      }
    })
  })
}

/** Gathers references that a product lists in any order. Layers are not among them, so this stays small. */
export async function imagesIn(
  references: AsyncIterable<{ name: string; as: string; reference: string } & PushFacts>,
): Promise<Iterable<ListedImage>> {
  const images = new Map<string, ListedImage>()
  for await (const { name, as, reference, ...facts } of references) {
    const image = images.get(name) ?? { name, as, pushes: new Map() }
    image.pushes.set(reference, facts)
    images.set(name, image)
  }
  return images.values()
}

/** The bytes of any item whose location is an address. */
export function readItem({ http }: SourceAddress, format: string, item: SourceItem): AsyncIterable<Uint8Array> {
  const location = item.location ?? item.path
  return http.bytes(location, format === 'oci' ? inventory.request?.({ path: location }) : {})
}
