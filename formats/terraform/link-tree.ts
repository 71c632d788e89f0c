/**
 * The entries of an archive as a file system would hold them, and the names that each file has once every link is replaced by a copy of its
 * target. Links are followed step by step, as POSIX does it. All methods throw `invalid` or `too_large`.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { brokenArchive } from '../archive/tar-header.js'
import { quoted } from '../text/quoted.js'
import { isAside } from './clone.js'
import { isConfiguration, lastSegment } from './name.js'

export interface ResolvedNames {
  /** The names of each file, by its position in the archive. */
  files: Map<number, string[]>
  emptyFolders: string[]
}

interface TreeFile {
  kind: 'file'
  position: number
  size: number
}

interface TreeFolder {
  kind: 'folder'
  parent: TreeFolder | undefined
  children: Map<string, TreeNode>
}

interface TreeLink {
  kind: 'link'
  path: string
  target: string
  isHard: boolean
}

type TreeNode = TreeFile | TreeFolder | TreeLink

const MIB = 1024 * 1024
export const MOST_ENTRIES = 100_000
export const LONGEST_NAME = 1024
/** Linux follows as many links for one path. */
const MOST_HOPS = 40
/** A file with several names is held in memory while its copies are written. */
const LINKED_FILE_BYTES = 32 * MIB

export class LinkTree {
  hasLinks = false
  /** Whether a folder was added that is the top itself. */
  namesTop = false
  readonly #top: TreeFolder = { kind: 'folder', parent: undefined, children: new Map() }
  readonly #budget = new Budget('The module, with its links resolved,', {
    entries: MOST_ENTRIES,
    'characters in names': 16_000_000,
    'copied bytes': 256 * MIB,
    'steps in paths': 2_000_000,
  })

  /** Returns whether the file replaces an earlier one of its name. */
  addFile(path: string, position: number, size: number): boolean {
    return this.#add(path, { kind: 'file', position, size })
  }

  addFolder(path: string): void {
    this.namesTop ||= stepsOf(path).length === 0
    this.#folderAt(stepsOf(path), path)
  }

  addLink(path: string, target: string, isHard: boolean): void {
    if (target === '') throw brokenArchive(`holds an entry that is neither file, folder nor link: ${quoted(path)}`)
    // tar writes a file that it was given twice as a link to itself.
    if (isHard && path === target) return
    this.hasLinks = true
    this.#add(path, { kind: 'link', path, target, isHard })
  }

  /** The folder that contains everything else; '': there is none. The archivers of macOS add files with attributes beside it. */
  get onlyFolder(): string {
    const [first, second] = [...this.#top.children].filter(([name, node]) => !isLeftOver(name, node))
    return first?.[1].kind === 'folder' && !second ? first[0] : ''
  }

  /** `wrapper`: '' or `onlyFolder`. Names are relative to it, and no link may leave it. */
  async resolve(wrapper: string): Promise<ResolvedNames> {
    const root = this.#folderAt(stepsOf(wrapper), wrapper)
    const names: ResolvedNames = { files: new Map(), emptyFolders: [] }
    const open = new Set<TreeFolder>()
    const visit = async (folder: TreeFolder, prefix: string): Promise<void> => {
      open.add(folder)
      if (folder.children.size === 0 && prefix !== '') names.emptyFolders.push(prefix)
      for (const [name, child] of folder.children) {
        if (pace.isDue) await pace.rest()
        const path = prefix + name
        this.#budget.spend('entries')
        this.#budget.spend('characters in names', path.length)
        if (Buffer.byteLength(path) > LONGEST_NAME) throw brokenArchive('has links that make a name too long')
        const node = child.kind === 'link' ? this.#target(child, folder, root, path) : child
        if (node?.kind === 'file') this.#name(names, node, path)
        else if (node && open.has(node)) {
          if (!isDispensable(path)) throw loop(path)
        } else if (node) await visit(node, `${path}/`)
        // Nothing can be read through a dangling link, so it is left out. But clients fail at one that they have to read.
        else if (isConfiguration(name)) throw dangling(path)
      }
      open.delete(folder)
    }
    await visit(root, '')
    return names
  }

  #name({ files }: ResolvedNames, { position, size }: TreeFile, path: string): void {
    const others = files.get(position)
    if (!others) {
      files.set(position, [path])
      return
    }
    if (size > LINKED_FILE_BYTES)
      throw brokenArchive(`has a link to a file of more than ${LINKED_FILE_BYTES / MIB} MiB: ${quoted(path)}`)
    this.#budget.spend('copied bytes', size)
    others.push(path)
  }

  /** `path`: the link's name in the result. undefined: the link dangles, or is dispensable and cannot be followed. */
  #target(link: TreeLink, folder: TreeFolder, root: TreeFolder, path: string): TreeFile | TreeFolder | undefined {
    try {
      return this.#follow(link, folder, root, { hops: 0 })
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'invalid' && isDispensable(path)) return undefined
      throw error
    }
  }

  /** `folder` contains the link. undefined: the link dangles. */
  #follow(
    link: TreeLink,
    folder: TreeFolder,
    root: TreeFolder,
    way: { hops: number },
  ): TreeFile | TreeFolder | undefined {
    if (++way.hops > MOST_HOPS) throw loop(link.path)
    if (link.target.startsWith('/')) throw leadsOut(link.path)
    if (link.isHard) {
      const same = this.#hardTarget(link)
      return same.kind === 'link' ? this.#follow(same, folder, root, way) : same
    }
    let at: TreeFile | TreeFolder | undefined = folder
    for (const step of this.#steps(link.target)) {
      if (at?.kind !== 'folder') return undefined
      if (step === '..' && at === root) throw leadsOut(link.path)
      const next: TreeNode | undefined = step === '..' ? at.parent : at.children.get(step)
      at = next?.kind === 'link' ? this.#follow(next, at, root, way) : next
    }
    return at
  }

  /** A hard link names another entry by its path in the archive. */
  #hardTarget({ path, target }: TreeLink): TreeFile | TreeLink {
    let at: TreeNode | undefined = this.#top
    for (const step of this.#steps(target)) {
      if (step === '..') throw leadsOut(path)
      at = at?.kind === 'folder' ? at.children.get(step) : undefined
    }
    if (!at || at.kind === 'folder') throw dangling(path)
    return at
  }

  #add(path: string, node: TreeFile | TreeLink): boolean {
    const steps = stepsOf(path)
    const name = steps.pop() ?? ''
    const { children } = this.#folderAt(steps, path)
    const before = children.get(name)
    if (name === '' || name === '..') throw elsewhere(path)
    if (before && before.kind !== node.kind) throw conflicting(path)
    this.#budget.spend('characters in names', path.length + (node.kind === 'link' ? node.target.length : 0))
    children.set(name, node)
    return before !== undefined
  }

  #folderAt(steps: readonly string[], path: string): TreeFolder {
    let folder = this.#top
    for (const step of steps) {
      if (step === '..') throw elsewhere(path)
      let child = folder.children.get(step)
      if (!child) {
        // A folder takes far more memory than its name.
        this.#budget.spend('characters in names', 100 + path.length)
        child = { kind: 'folder', parent: folder, children: new Map() }
        folder.children.set(step, child)
      }
      if (child.kind !== 'folder') throw conflicting(path)
      folder = child
    }
    return folder
  }

  #steps(path: string): string[] {
    const steps = stepsOf(path)
    this.#budget.spend('steps in paths', steps.length)
    return steps
  }
}

function stepsOf(path: string): string[] {
  return path.split('/').filter((step) => step !== '' && step !== '.')
}

/** Clients do not read such a link when they use the module. Tests and examples often have one that leads back to the top. */
function isDispensable(path: string): boolean {
  return isAside(path) && !isConfiguration(lastSegment(path))
}

function isLeftOver(name: string, { kind }: TreeNode): boolean {
  return kind === 'folder' ? name === '__MACOSX' : name.startsWith('._')
}

function loop(path: string): Error {
  return brokenArchive(`has a link that leads in a circle: ${quoted(path)}`)
}

function leadsOut(path: string): Error {
  return brokenArchive(`has a link that leads out of it: ${quoted(path)}`)
}

function dangling(path: string): Error {
  return brokenArchive(`has a link to a file that it lacks: ${quoted(path)}`)
}

function elsewhere(path: string): Error {
  return brokenArchive(`has an entry that would be unpacked elsewhere: ${quoted(path)}`)
}

function conflicting(path: string): Error {
  return brokenArchive(`has an entry that would be unpacked over or through a link, file or folder: ${quoted(path)}`)
}
