/**
 * Finds Maven's layout anywhere in a folder, such as in a ~/.m2. A path alone does not show where the group begins. The POM beside a file
 * does; a version without one belongs to the tree that other POMs have shown.
 */
import { type ImportedTree, itemOf, type TreeFile, type TreeFolder } from '../../protocol/format/imported-folder.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { child, childText } from '../text/xml.js'
import { artifactAt, checksumOf, isSnapshot } from './layout.js'
import { POM_LIMIT, readProject } from './pom.js'

export class MavenTrees {
  readonly #tree: ImportedTree
  /** The longest first. They are searched only when a version has no POM. */
  #roots: Promise<string[]> | undefined

  constructor(tree: ImportedTree) {
    this.#tree = tree
  }

  /** The artifacts in the folder of a version, by their paths in the whole folder. undefined: it is a copy of another file. */
  async artifactsIn(folder: TreeFolder): Promise<Map<string, InventoryFile | undefined>> {
    const files = namedLikeArtifacts(folder)
    const root = files.length === 0 ? undefined : await this.#rootOf(folder, files)
    const items = new Map<string, InventoryFile | undefined>()
    if (root === undefined) return items
    for (const file of files) {
      const path = file.path.slice(root.length)
      if (!artifactAt(path)) continue
      // Two trees may have the same path with other bytes.
      const fields = root === '' ? undefined : { tree: root }
      const item = { ...itemOf(file), path, fields, digests: await this.#digestsOf(file, folder) }
      items.set(file.path, isCopyOfBuild(file, files) ? undefined : item)
    }
    return items
  }

  /** group:artifact:version, as a POM says it. */
  async coordinatesIn({ path }: TreeFile): Promise<string | undefined> {
    try {
      const project = readProject(await this.#tree.whole(path, POM_LIMIT))
      const inherited = (field: string) => childText(project, field) ?? childText(child(project, 'parent'), field)
      return [inherited('groupId'), childText(project, 'artifactId'), inherited('version')].join(':')
    } catch (error) {
      if (error instanceof RegistryError) return undefined
      throw error
    }
  }

  async #rootOf(folder: TreeFolder, files: readonly TreeFile[]): Promise<string | undefined> {
    const own = await this.#rootByPom(folder, files)
    if (own !== undefined) return own
    this.#roots ??= this.#findRoots()
    return (await this.#roots).find((root) => folder.path.startsWith(root))
  }

  async #rootByPom({ path }: TreeFolder, files: readonly TreeFile[]): Promise<string | undefined> {
    const pom = files.find(({ name }) => name.endsWith('.pom'))
    const [group] = (pom && (await this.coordinatesIn(pom)))?.split(':') ?? []
    const above = `/${path.replace(/(?<![^/])(?:[^/]+\/){2}$/, '')}`
    const folders = `${group?.replaceAll('.', '/')}/`
    return group && above.endsWith(`/${folders}`) ? above.slice(1, -folders.length) : undefined
  }

  async #findRoots(): Promise<string[]> {
    const roots = new Set<string>()
    for await (const folder of this.#tree.walk()) {
      const root = await this.#rootByPom(folder, namedLikeArtifacts(folder))
      if (root !== undefined) roots.add(root)
    }
    return [...roots].sort((a, b) => b.length - a.length)
  }

  async #digestsOf({ path }: TreeFile, { files }: TreeFolder): Promise<InventoryFile['digests']> {
    const beside = files.find((file) => file.path === `${path}.sha1` && file.size < 1024)
    const text = beside && (await this.#tree.whole(beside.path, 1024).catch(() => undefined))
    const [sha1] = /\b[0-9a-f]{40}\b/.exec(text?.toString('latin1').toLowerCase() ?? '') ?? []
    return sha1 === undefined ? undefined : { sha1 }
  }
}

/** Files whose names repeat the two folders above them. */
function namedLikeArtifacts({ path, files }: TreeFolder): TreeFile[] {
  const [version] = /(?<=\/)(?:[^/]+\/){2}$/.exec(path) ?? []
  const isArtifact = ({ name }: TreeFile) =>
    !checksumOf(name) && !/\.(?:lastUpdated|part|lock)$/.test(name) && artifactAt(`group/${version}${name}`)
  return version === undefined ? [] : files.filter(isArtifact)
}

/** Maven keeps the newest build that it has downloaded under the name without a timestamp, too. */
function isCopyOfBuild({ path, name, size }: TreeFile, files: readonly TreeFile[]): boolean {
  if (!isSnapshot(path.slice(0, -name.length - 1))) return false
  const moving = (other: string) => other.replace(/\d{8}\.\d{6}-\d+/, 'SNAPSHOT')
  return files.some((other) => other.name !== name && moving(other.name) === name && other.size === size)
}
