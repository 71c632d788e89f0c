/** Lists an APT repository in a folder, as reprepro and aptly write it. Its indexes tell the suites and components of the packages. */
import { inventory } from './inventory.js'
import type { SourceItem } from '../../primary/import/source.js'
import { servedTree } from '../text/served-tree.js'
import type { Tree, TreeFolder } from '../../primary/import/sources/folder/tree.js'

/** The names below dists/ that have a Release file. */
export async function suitesIn(tree: Tree, { path, folders }: TreeFolder): Promise<string[]> {
  if (!folders.includes('dists')) return []
  const dists = await tree.list(`${path}dists/`)
  const suites: string[] = []
  for (const name of [...dists.folders, ...dists.linked])
    if ((await tree.file(`${dists.path}${name}/Release`)) ?? (await tree.file(`${dists.path}${name}/InRelease`)))
      suites.push(name)
  return suites
}

export async function* aptItems(tree: Tree, { path }: TreeFolder, suites: string[]): AsyncIterable<SourceItem> {
  const registry = servedTree(tree, (requested) => path + requested, { suites: suites.join() })
  for await (const file of inventory.files(registry))
    yield { ...file, path: path + file.path, location: path + file.path }
}
