/** Completes the conda packages in the tree of a product with the records of its indexes. Only the list of packages is kept in memory. */
import { withRecords } from './source-records.js'
import { unreadFile } from '../text/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fileNameOf } from '../../primary/import/placed-item.js'
import type { SourceItem } from '../../primary/import/source.js'
import type { SourceHttp } from '../../primary/import/source-http.js'

/** The index lies beside the packages. Those in a folder without one are passed on unchanged. */
export async function* withChannelRecords(
  http: SourceHttp,
  items: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const folders = new Map<string, Map<string, SourceItem>>()
  for await (const item of items) {
    const folder = item.location?.slice(0, item.location.lastIndexOf('/') + 1)
    if (folder === undefined || item.refusal !== undefined) yield item
    else folders.set(folder, (folders.get(folder) ?? new Map()).set(fileNameOf(item.path), item))
  }
  for (const [folder, files] of folders) {
    try {
      yield* withRecords(http.bytes(`${folder}repodata.json`), files)
    } catch (error) {
      const isAbsent = error instanceof RegistryError && error.kind === 'missing'
      for (const item of files.values()) yield isAbsent ? item : { ...item, ...unreadFile(error, item.path, item.path) }
    }
  }
}
