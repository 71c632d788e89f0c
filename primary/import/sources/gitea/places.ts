/**
 * Finds the places of Gitea's packages, such as Debian's suites or the groups of RPM. Its API does not tell them, so the indexes of the
 * usual ones are read. The API has one file for each upload, which shows whether a package lies in more places than were found.
 */

import { optionList } from '../../../../formats/text/inventory.js'
import type { GiteaPlaces } from '../../../../protocol/format/imported-products.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { refusalOf } from '../../source-http.js'
import { otherRegistry } from '../own-protocol.js'
import { protocolItems } from '../product/indexes.js'

interface UploadedFile {
  file: SourceItem
  uploads: number
  /** The addresses at which indexes list the file. */
  found: Set<string | undefined>
}

/** An upload that no index lists is refused, with the option that would find it. */
export async function* locatedByIndexes(
  place: SourceAddress,
  format: string,
  kind: GiteaPlaces,
  root: string,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const byDigest = new Map<string | undefined, UploadedFile>()
  for await (const file of files) {
    const uploads = (byDigest.get(file.digests?.sha256)?.uploads ?? 0) + 1
    byDigest.set(file.digests?.sha256, { file, uploads, found: new Set() })
  }
  /** The digests of the packages that come, by path, if all places become one here. */
  const taken = new Map<string, string | undefined>()
  for await (const [name, item] of listedIn(place, format, root, kind)) {
    const digest = item.digests?.sha256
    const known = byDigest.get(digest)
    // A package that was deleted in Gitea's web interface stays in its indexes.
    if (!known) continue
    known.found.add(item.location)
    const located = { ...known.file, location: item.location, fields: item.fields }
    if (!taken.has(located.path)) {
      if (kind.conflict !== undefined) taken.set(located.path, digest)
      yield located
    } else if (taken.get(located.path) !== digest) yield { path: `${name}/${located.path}`, refusal: kind.conflict }
  }
  const advice = `the option ${kind.option}=A,B names further places to look`
  for (const { file, uploads, found } of byDigest.values()) {
    if (found.size >= uploads) continue
    const fault =
      found.size === 0
        ? 'Gitea does not tell where it lies'
        : `Gitea has it in ${uploads} places, and Cairn found ${found.size}`
    // The field keeps this item apart from a file of the same name that was found.
    const fields = taken.has(file.path) ? { group: 'unknown' } : undefined
    yield { path: file.path, fields, refusal: `${fault}; ${advice}` }
  }
}

async function* listedIn(
  place: SourceAddress,
  format: string,
  root: string,
  { option, usual, folder, index }: GiteaPlaces,
): AsyncIterable<[name: string, item: SourceItem]> {
  for (const name of new Set([...usual, ...optionList(otherRegistry(place, place.url), option)])) {
    const reply = await place.http.get(root + folder(name) + index)
    if (reply.status === 404) continue
    if (reply.status !== 200) throw refusalOf(reply)
    for await (const item of protocolItems({ ...place, options: {} }, format, root + folder(name))) yield [name, item]
  }
}
