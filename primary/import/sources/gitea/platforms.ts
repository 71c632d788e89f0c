/**
 * Finds the platforms of Gitea's packages, in formats that keep them in a folder for each platform. Its API tells only their names and
 * digests, so indexes are read until every upload has been found. An upload that none of them lists is refused.
 */
import { urlPath } from '../../../../formats/text/inventory.js'
import type { GiteaPlatforms } from '../../../../protocol/format/imported-products.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { otherRegistry } from '../own-protocol.js'
import { allOf } from '../product/api.js'

export async function* locatedByPlatform(
  place: SourceAddress,
  { keyOf, listed, refusal }: GiteaPlatforms,
  root: string,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const uploads = await allOf(files)
  const sought = new Map<string, { alike: SourceItem[]; found: number }>()
  for (const upload of uploads)
    sought.set(keyOf(upload), { alike: [...(sought.get(keyOf(upload))?.alike ?? []), upload], found: 0 })
  for await (const { key, path, entry } of listed(otherRegistry(place, new URL(root, place.url)), uploads)) {
    const group = sought.get(key)
    // A package that was deleted in Gitea's web interface stays in its indexes.
    if (!group) continue
    const sums = [...new Set(group.alike.map(({ digests }) => digests?.sha256))].sort()
    // Builds for two architectures may have the same name and size. Which digest belongs to which is unknown then.
    const unsure = sums.length > 1 && { digests: undefined, revision: sums.join() }
    yield { ...group.alike[0], ...unsure, path, entry, location: root + urlPath(path) }
    if (++group.found === group.alike.length) sought.delete(key)
    if (sought.size === 0) return
  }
  for (const { alike } of sought.values()) for (const { path } of alike.slice(0, 1)) yield { path, refusal }
}
