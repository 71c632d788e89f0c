/** Dates the file that a version gets when its tag moves (`listing.hasMovableTags`), so that it waits for a minimum age like a new version. */

import type { UpstreamFile } from '../../../protocol/contract/records/files.js'
import type { OfferedVersion, ReadableListing } from '../../../protocol/contract/records/listing.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { earliest } from '../../../protocol/registry/kinds/dates.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'

/** `before`: the previous listing. `seen`: the date of the new one. Undated versions are left to `firstSightings`. */
export async function withMovedTagsDated(
  offers: Iterable<OfferedVersion> | AsyncIterable<OfferedVersion>,
  before: ReadableListing | undefined,
  seen: string,
  storedAt: (path: string) => Promise<FileRecord | undefined>,
  firstIn: (folder: string) => Promise<FileRecord | undefined>,
): Promise<OfferedVersion[]> {
  const dateOf = async (offer: OfferedVersion, { path, promised, publishedAt }: UpstreamFile) => {
    const listed = before?.owner(path)?.file
    if (listed && JSON.stringify(listed.promised) === JSON.stringify(promised)) return listed.publishedAt
    // A tag may also be deleted, and come back with another commit, whose file then lies beside the stored one.
    const isStored = async () => (await firstIn(path.slice(0, path.lastIndexOf('/') + 1)))?.version === offer.version
    const isKnown = before && ((await before.version(offer.version)) || (await isStored()))
    if (!isKnown) return publishedAt && earliest(seen, publishedAt)
    // A stored file keeps its date when the tag moves back to it.
    const stored = await storedAt(path)
    if (!stored) return seen
    const sums = [stored.digest, ...Object.values(stored.hashes)]
    const isSame = Object.values(promised ?? {}).every((sum) => sums.includes(sum))
    return isSame ? stored.upstreamAt || stored.publishedAt : seen
  }
  const dated: OfferedVersion[] = []
  for await (const offer of offers) {
    if (pace.isDue) await pace.rest()
    const withDate = async (file: UpstreamFile): Promise<UpstreamFile> => {
      const { publishedAt: _, ...undated } = file
      const publishedAt = await dateOf(offer, file)
      return publishedAt && publishedAt > offer.publishedAt ? { ...undated, publishedAt } : undated
    }
    dated.push(offer.publishedAt === '' ? offer : { ...offer, files: await Promise.all(offer.files.map(withDate)) })
  }
  return dated
}
