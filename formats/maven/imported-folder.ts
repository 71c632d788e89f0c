/** Finds artifacts in a folder: in trees with Maven's layout, beside their POM, or by the POM inside them. */
import { type FolderSupport, itemOf, type TreeFile } from '../../protocol/format/imported-folder.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { MavenTrees } from './imported-trees.js'

const COMPANION = /\.(?:[jwea]ar|pom|module|klib|zip)(?:\.asc)?$/

export const folders: FolderSupport = {
  clutter: /\.lastUpdated$|(?:^|\/)(?:maven-metadata[^/]*\.xml|_[a-z]+\.repositories|resolver-status\.properties)$/,
  // A file is of no use without its coordinates.
  endings: [],
  signs: [{ in: ['zip'], name: /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.xml$/, doubt: 1 }],
  fromArchive: (file) => ({ item: looseItem(file) }),
  whyUnknown: (name) => (/\.(?:[jwea]ar|klib)$/.test(name) ? 'No POM tells its coordinates' : undefined),
  reader(tree) {
    const trees = new MavenTrees(tree)
    return {
      async *layout(folder) {
        const artifacts = await trees.artifactsIn(folder)
        for (const item of artifacts.values()) if (item) yield { item }
        folder.files = folder.files.filter(({ path }) => !artifacts.has(path))
      },
      async file(file, { files }) {
        if (file.name.endsWith('.pom')) return { item: looseItem(file) }
        if (!COMPANION.test(file.name)) return undefined
        const pom = files.findLast(({ name }) => name.endsWith('.pom') && belongsTo(file.name, name))
        const coordinates = pom && (await trees.coordinatesIn(pom))
        return coordinates === undefined ? undefined : { item: looseItem(file, { coordinates }) }
      },
    }
  },
}

/** The path of a file outside a tree must not be read as its coordinates. */
function looseItem(file: TreeFile, fields: Record<string, string> = {}): InventoryFile {
  return { ...itemOf(file), path: file.name, fields: { from: file.path, ...fields } }
}

/** lib-1.0.jar and lib-1.0-sources.jar belong to lib-1.0.pom, and lib-1.0.1.jar and lib-1.0-rc1.jar do not. */
function belongsTo(name: string, pom: string): boolean {
  const [own, stem] = [name.replace(COMPANION, ''), pom.slice(0, -'.pom'.length)]
  return own === stem || own.replace(/-(?:sources|javadoc|tests)$/, '') === stem
}
