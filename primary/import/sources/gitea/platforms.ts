/**
 * Finds the platforms of Gitea's conda packages, and the folders and architectures of its Alpine packages. Its API tells only their names
 * and digests, so indexes are read until every upload has been found. An upload that none of them lists is refused.
 */
import { fieldOf } from '../../../../formats/alpine/entry.js'
import { archiveBytes } from '../../../../formats/alpine/index-archive.js'
import { ARCHITECTURES, INDEX, NOARCH } from '../../../../formats/alpine/name.js'
import { offers } from '../../../../formats/alpine/upstream.js'
import { indexReader, readBuild } from '../../../../formats/conda/index-reader.js'
import { SUBDIRS } from '../../../../formats/conda/name.js'
import { entryOf } from '../../../../formats/conda/source-records.js'
import { optionList } from '../../../../formats/text/inventory.js'
import type { OtherRegistry } from '../../../../protocol/format/inventory.js'
import { entriesOfList } from '../../../../protocol/registry/kinds/list-entries.js'
import { singleChunk } from '../../../../protocol/runtime/chunks.js'
import { fileNameOf } from '../../placed-item.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { otherRegistry } from '../own-protocol.js'
import { allOf, urlPath } from '../product/api.js'

interface PlatformIndexes {
  /** What both the API and the indexes tell about a file. */
  keyOf(upload: SourceItem): string
  listed(
    registry: OtherRegistry,
    uploads: readonly SourceItem[],
  ): AsyncIterable<{ key: string; path: string; entry?: string | undefined }>
  refusal: string
}

const BRANCHES = ['edge', 'latest-stable', 'stable', ...Array.from({ length: 10 }, (_, i) => `v3.${25 - i}`)]
const USUAL_FOLDERS = ['main', 'community', 'testing'].flatMap((one) => BRANCHES.map((branch) => `${branch}/${one}`))

const ALPINE: PlatformIndexes = {
  keyOf: ({ path, size }) => `${path} ${size}`,
  async *listed(registry) {
    for (const folder of new Set([...optionList(registry, 'folders'), ...USUAL_FOLDERS])) {
      // The index of each architecture repeats the packages of noarch.
      const checksums = new Set<string | undefined>()
      for (const architecture of new Set([NOARCH, ...ARCHITECTURES, ...optionList(registry, 'architectures')]))
        for await (const stanza of stanzasAt(registry, `${folder}/${architecture}/${INDEX}`)) {
          const [checksum, name, version, size] = ['C', 'P', 'V', 'S'].map((field) => fieldOf(stanza, field))
          const file = `${name}-${version}.apk`
          if (!checksums.has(checksum)) yield { key: `${file} ${size}`, path: `${folder}/${architecture}/${file}` }
          checksums.add(checksum)
        }
    }
  },
  refusal:
    'Gitea does not tell where it lies; the options folders=BRANCH/REPOSITORY,… and architectures=A,B name further places to look',
}

const CONDA: PlatformIndexes = {
  keyOf: ({ path, digests }) => `${path} ${digests?.sha256}`,
  async *listed(registry, uploads) {
    const channels = new Set(uploads.map(({ path }) => path.slice(0, -fileNameOf(path).length)))
    for (const subdir of SUBDIRS)
      for (const channel of channels) {
        const index = await registry.document(urlPath(`${channel}${subdir}/repodata.json`))
        for await (const entries of index ? indexReader.entries(singleChunk(index.body), () => undefined) : [])
          for (const build of entries.flatMap((entry) => readBuild(entry) ?? [])) {
            const key = `${channel}${build.file} ${build.promised.sha256}`
            yield { key, path: `${channel}${subdir}/${build.file}`, entry: entryOf(build) }
          }
      }
  },
  refusal: 'The index of no platform that Cairn knows lists it',
}

export async function* locatedByPlatform(
  place: SourceAddress,
  type: 'alpine' | 'conda',
  root: string,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const { keyOf, listed, refusal } = type === 'alpine' ? ALPINE : CONDA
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

async function* stanzasAt(registry: OtherRegistry, path: string): AsyncIterable<Buffer> {
  const index = await registry.document(`./${urlPath(path)}`)
  if (index) for await (const stanzas of entriesOfList(path, archiveBytes(index.body), offers.entries)) yield* stanzas
}
