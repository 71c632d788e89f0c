/** Lists the folder of one platform of a conda channel. Its index has corrected dependencies, and names the builds that were removed. */
import {
  type FolderSupport,
  findingsIn,
  type ImportedTree,
  itemOf,
  type TreeFile,
  type TreeFolder,
} from '../../protocol/format/imported-folder.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { unpackStream } from '../../protocol/registry/kinds/unpack-list.js'
import { unreadFile } from '../text/inventory.js'
import { parseEnding, parseFileName } from './name.js'
import { withRecords } from './source-records.js'

const INDEXES = ['repodata.json', 'repodata.json.zst', 'repodata.json.bz2']

export const folders: FolderSupport = {
  clutter: /(?:^|\/)(?:(?:current_)?repodata(?:_from_packages)?\.json(?:\.bz2|\.zst)?|channeldata\.json)$/,
  reader: (tree) => ({
    async *layout(folder) {
      const index = indexIn(folder)
      if (!index) return
      yield* findingsIn(folder, subdirItems(tree, index, folder))
      folder.files = folder.files.filter((file) => !isPackage(file))
    },
    file: (file) => parseEnding(`${tree.top}/${file.path}`) && { item: itemOf(file) },
  }),
}

function indexIn({ files }: TreeFolder): TreeFile | undefined {
  return INDEXES.flatMap((wanted) => files.filter(({ name, size }) => name === wanted && size > 0))[0]
}

function isPackage({ name }: TreeFile): boolean {
  return parseFileName(name) !== undefined
}

async function* subdirItems(tree: ImportedTree, index: TreeFile, folder: TreeFolder): AsyncIterable<InventoryFile> {
  const files = new Map(folder.files.filter(isPackage).map((file) => [file.name, itemOf(file)]))
  try {
    yield* withRecords(unpackStream(index.name, tree.read(index.path)), files)
  } catch (error) {
    for (const item of files.values()) yield { ...item, ...unreadFile(error, item.path, item.path) }
  }
}
