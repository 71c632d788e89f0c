/** Reads the indexes of a channel in Artifactory, Nexus or Gitea. Only the list of packages is kept in memory. */
import { posix } from 'node:path'
import type { GiteaPlatforms } from '../../protocol/format/imported-products.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { unreadFile, urlPath } from '../text/inventory.js'
import { indexReader, readBuild } from './index-reader.js'
import { SUBDIRS } from './name.js'
import { entryOf, withRecords } from './source-records.js'

/** Completes packages with the records of the index beside them. Those in a folder without one are passed on unchanged. */
export async function* withChannelRecords<File extends InventoryFile>(
  items: AsyncIterable<File>,
  read: (address: string) => AsyncIterable<Uint8Array>,
): AsyncIterable<File> {
  const folders = new Map<string, Map<string, File>>()
  for await (const item of items) {
    const folder = item.location?.slice(0, item.location.lastIndexOf('/') + 1)
    if (folder === undefined || item.refusal !== undefined) yield item
    else folders.set(folder, (folders.get(folder) ?? new Map()).set(posix.basename(item.path), item))
  }
  for (const [folder, files] of folders) {
    try {
      yield* withRecords(read(`${folder}repodata.json`), files)
    } catch (error) {
      const isAbsent = error instanceof RegistryError && error.kind === 'missing'
      for (const item of files.values()) yield isAbsent ? item : { ...item, ...unreadFile(error, item.path, item.path) }
    }
  }
}

export const platforms: GiteaPlatforms = {
  keyOf: ({ path, digests }) => `${path} ${digests?.sha256}`,
  async *listed(registry, uploads) {
    const channels = new Set(uploads.map(({ path }) => path.slice(0, -posix.basename(path).length)))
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
