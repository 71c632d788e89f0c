/**
 * Finds the suites of Gitea's Debian packages and the groups of its RPM packages. Its API tells neither, so the indexes of the usual ones
 * are read. The API has one file for each upload, which shows whether a package lies in more places than were found.
 */
import { optionList } from '../../../../formats/text/inventory.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { refusalOf } from '../../source-http.js'
import { otherRegistry } from '../own-protocol.js'
import { urlPath } from '../product/api.js'
import { protocolItems } from '../product/indexes.js'

interface PlaceKind {
  /** The option that names further places. */
  option: string
  usual: readonly string[]
  folder(name: string): string
  index: string
}

interface UploadedFile {
  file: SourceItem
  uploads: number
  /** The addresses at which indexes list the file. */
  found: Set<string | undefined>
}

const SUITES: PlaceKind = {
  option: 'suites',
  usual: 'stable testing unstable sid bullseye bookworm trixie forky focal jammy noble resolute'.split(' '),
  folder: (name) => `dists/${encodeURIComponent(name)}/`,
  index: 'Release',
}
const GROUPS: PlaceKind = {
  option: 'groups',
  usual: ['', 'el8', 'el9', 'el10'],
  folder: (name) => name && `${urlPath(name)}/`,
  index: 'repodata/repomd.xml',
}

/** An upload that no index lists is refused, with the option that would find it. */
export async function* locatedByIndexes(
  place: SourceAddress,
  type: string,
  root: string,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const kind = type === 'debian' ? SUITES : GROUPS
  const byDigest = new Map<string | undefined, UploadedFile>()
  for await (const file of files) {
    const uploads = (byDigest.get(file.digests?.sha256)?.uploads ?? 0) + 1
    byDigest.set(file.digests?.sha256, { file, uploads, found: new Set() })
  }
  /** The digests of the RPM packages that come, by path. All groups share one repository here. */
  const taken = new Map<string, string | undefined>()
  for await (const [name, item] of listedIn(place, type, root, kind)) {
    const digest = item.digests?.sha256
    const known = byDigest.get(digest)
    // A package that was deleted in Gitea's web interface stays in its indexes.
    if (!known) continue
    known.found.add(item.location)
    const located = { ...known.file, location: item.location, fields: item.fields }
    if (!taken.has(located.path)) {
      if (kind === GROUPS) taken.set(located.path, digest)
      yield located
    } else if (taken.get(located.path) !== digest)
      yield {
        path: `${name}/${located.path}`,
        refusal: 'Another group has this version with other bytes; import this group by its own URL',
      }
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
  type: string,
  root: string,
  { option, usual, folder, index }: PlaceKind,
): AsyncIterable<[name: string, item: SourceItem]> {
  for (const name of new Set([...usual, ...optionList(otherRegistry(place, place.url), option)])) {
    const reply = await place.http.get(root + folder(name) + index)
    if (reply.status === 404) continue
    if (reply.status !== 200) throw refusalOf(reply)
    for await (const item of protocolItems({ ...place, options: {} }, type, root + folder(name))) yield [name, item]
  }
}
