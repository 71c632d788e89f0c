/** Lists an APT repository in a folder, as reprepro and aptly write it. Its indexes tell the suites and components of the packages. */

import {
  type FolderSupport,
  findingsIn,
  type ImportedTree,
  itemOf,
  type TreeFile,
  type TreeFolder,
} from '../../protocol/format/imported-folder.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { servedTree } from '../text/served-tree.js'
import { inventory } from './inventory.js'
import { packageIn } from './name.js'

export const folders: FolderSupport = {
  clutter: /(?:^|\/)(?:(?:In)?Release(?:\.gpg)?|(?:Packages|Sources)(?:\.[gx]z)?)$/,
  reader(tree) {
    /** The files that the indexes of each APT repository list, by the folder of its pool. */
    const indexed = new Map<string, Set<string>>()
    const listedAround = ({ path }: TreeFolder) => [...indexed].find(([pool]) => path.startsWith(pool))?.[1]
    return {
      async *layout(folder) {
        const suites = await suitesIn(tree, folder)
        if (suites.length > 0) {
          const listed = new Set<string>()
          indexed.set(`${folder.path}pool/`, listed)
          for await (const found of findingsIn(folder, aptItems(tree, folder, suites))) {
            if ('item' in found) listed.add(found.item.path)
            yield found
          }
          folder.folders = folder.folders.filter((name) => name !== 'dists')
        }
        const known = listedAround(folder)
        if (known) folder.files = folder.files.filter(({ path }) => !known.has(path))
      },
      file(file, folder) {
        if (listedAround(folder)) return { path: file.path, reason: 'No suite lists it' }
        return isSource(file, folder) ? { item: tree.withOptions(itemOf(file)) } : undefined
      },
    }
  },
}

/** The names below dists/ that have a Release file. */
async function suitesIn(tree: ImportedTree, { path, folders }: TreeFolder): Promise<string[]> {
  if (!folders.includes('dists')) return []
  const dists = await tree.list(`${path}dists/`)
  const suites: string[] = []
  for (const name of [...dists.folders, ...dists.linked])
    if ((await tree.file(`${dists.path}${name}/Release`)) ?? (await tree.file(`${dists.path}${name}/InRelease`)))
      suites.push(name)
  return suites
}

async function* aptItems(tree: ImportedTree, { path }: TreeFolder, suites: string[]): AsyncIterable<InventoryFile> {
  const registry = servedTree(tree, (requested) => path + requested, { suites: suites.join() })
  for await (const file of inventory.files(registry))
    yield { ...file, path: path + file.path, location: path + file.path }
}

/** A .dsc file, or an archive beside one of the same package. */
function isSource({ name }: TreeFile, { files }: TreeFolder): boolean {
  if (!/_\d.{0,255}\.(?:dsc|tar\.\w+(?:\.asc)?|diff\.gz)$/.test(name)) return false
  return files.some((other) => other.name.endsWith('.dsc') && packageIn(other.name) === packageIn(name))
}
