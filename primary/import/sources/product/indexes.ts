/** Completes the files that a product has listed with facts that only the format's own index has: tags, deprecations, yanks and entries. */

import { LRUCache } from 'lru-cache'
import { formats } from '../../../../formats/index.js'
import { eachOf, unreadFile } from '../../../../formats/text/inventory.js'
import type { IndexedFiles, ProductSupport } from '../../../../protocol/format/imported-products.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { refusalOf } from '../../source-http.js'
import { otherRegistry } from '../own-protocol.js'

const KEPT_BYTES = 32 * 1024 * 1024

/** `root`: the address of the repository's index. The files of a package without an index are passed on unchanged. */
export function withIndexFacts(
  { http }: SourceAddress,
  { index, withIndexes }: ProductSupport,
  root: string,
  items: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  if (withIndexes) return withIndexes(items, (address) => http.bytes(address))
  if (!index) return items
  const known = new LRUCache<string, { facts?: IndexedFiles; refusal?: string | undefined; bytes: number }>({
    maxSize: KEPT_BYTES,
    sizeCalculation: ({ bytes }) => Math.min(bytes + 1024, KEPT_BYTES),
    ignoreFetchAbort: true,
    fetchMethod: async (name) => {
      try {
        const reply = await http.get(root + index.at(name))
        if (reply.status !== 200 && reply.status !== 404) throw refusalOf(reply)
        return {
          facts: reply.status === 200 ? await index.read(reply.body, name, reply.url) : new Map(),
          bytes: reply.body.length,
        }
      } catch (error) {
        return { refusal: unreadFile(error, name).refusal, bytes: 0 }
      }
    },
  })
  return eachOf(http, items, async (item): Promise<SourceItem[]> => {
    const name = item.refusal === undefined ? index.nameIn.exec(item.path)?.[1] : undefined
    const file = item.path.slice(item.path.lastIndexOf('/') + 1).toLowerCase()
    const read = name === undefined ? undefined : await known.fetch(name)
    // Without its index, a version would come without its tags, or although it is yanked.
    if (read?.refusal !== undefined) return [{ ...item, refusal: read.refusal, hides: item.path }]
    const facts = read?.facts?.get(file)
    // The product's own digests describe the bytes that it has; a packument repeats what the publisher claimed.
    return [
      {
        ...item,
        ...facts,
        digests: item.digests ?? facts?.digests,
        publishedAt: facts?.publishedAt ?? item.publishedAt,
      },
    ]
  })
}

/** The files of a repository as its format's protocol lists them. */
export async function* protocolItems(place: SourceAddress, format: string, root: string): AsyncIterable<SourceItem> {
  const inventory = await formats.find(({ name }) => name === format)?.inventory?.()
  if (inventory) yield* inventory.files(otherRegistry(place, new URL(root, place.url)))
}
