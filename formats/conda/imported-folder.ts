/** Lists the folder of one platform of a conda channel. Its index has corrected dependencies, and names the builds that were removed. */
import { parseFileName } from './name.js'
import { withRecords } from './source-records.js'
import { unreadFile } from '../text/inventory.js'
import { unpackStream } from '../../protocol/registry/kinds/unpack-list.js'
import type { SourceItem } from '../../primary/import/source.js'
import { itemOf } from '../../primary/import/sources/folder/found-file.js'
import type { Tree, TreeFile, TreeFolder } from '../../primary/import/sources/folder/tree.js'

const INDEXES = ['repodata.json', 'repodata.json.zst', 'repodata.json.bz2']

export function condaIndexIn({ files }: TreeFolder): TreeFile | undefined {
  return INDEXES.flatMap((wanted) => files.filter(({ name, size }) => name === wanted && size > 0))[0]
}

export function isCondaPackage({ name }: TreeFile): boolean {
  return parseFileName(name) !== undefined
}

export async function* condaItems(tree: Tree, index: TreeFile, folder: TreeFolder): AsyncIterable<SourceItem> {
  const files = new Map(folder.files.filter(isCondaPackage).map((file) => [file.name, itemOf(file)]))
  try {
    yield* withRecords(unpackStream(index.name, tree.read(index.path)), files)
  } catch (error) {
    for (const item of files.values()) yield { ...item, ...unreadFile(error, item.path, item.path) }
  }
}
