/**
 * Puts the layers of an image together, for who-uses, advisories and SBOMs alike. It begins with the top layer, so that what upper layers
 * replace or delete is never kept, and holds one layer at a time. The whole image has one budget.
 */

import type { InstalledPackage } from '../../../protocol/format/installed.js'
import { isOverBudget } from '../../../protocol/runtime/reading/budget.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type ImageBudget, refuseSpent, TEXT, textCostOf, WORK } from './image-budget.js'
import { type LayerFile, placeOf } from './layer-files.js'
import type { LayerContents } from './layers.js'
import { BROKEN_LINK, type LayerLink } from './links.js'
import type { ImageSystem } from './system.js'

export interface PackageInImage extends InstalledPackage {
  format: string
  /** The file that names it. */
  place: string
}

export interface ImageInventory {
  /** The packages of the lowest layer come first. */
  packages: PackageInImage[]
  system?: ImageSystem | undefined
  /** The system as OSV names it. */
  release?: string | undefined
  /** A sentence for everything that was not read whole, in the same order. */
  gaps: string[]
  /** Why the image counts as unread: a layer is damaged, or something is over a limit. */
  problem?: string | undefined
}

/**
 * `digests`: the lowest layer first. `contentsOf` returns undefined for a layer that is left out; see `BlobRole` for `links`. `name` is set
 * if the only digest is that of a package's file. An image over its budget has a `problem`.
 */
export async function inventoryOf(
  digests: readonly string[],
  contentsOf: (digest: string, links?: readonly LayerLink[]) => Promise<LayerContents | undefined>,
  budget: ImageBudget,
  name?: string,
): Promise<ImageInventory> {
  const stack = new LayerStack(budget, name === undefined ? '/' : '')
  const withinBudget = (error: unknown) => {
    if (!isOverBudget(error)) throw error
    stack.noteProblem(error.message)
  }
  const addAll = async () => {
    budget.spend('layers', digests.length)
    // A layer that occurs twice overwrites all of its own files, so only its topmost occurrence counts.
    for (const digest of new Set(digests.toReversed())) {
      refuseSpent(budget)
      const linked = stack.links.length > 0 ? await contentsOf(digest, stack.links) : undefined
      if (linked) await stack.addLinked(linked)
      const layer = await contentsOf(digest)
      if (layer) await stack.addBelow(name === undefined ? `The layer ${digest}` : `The file ${name}`, layer)
    }
    await stack.giveUpLinks()
  }
  await addAll().catch(withinBudget)
  return stack.inventory()
}

class LayerStack {
  /** The links of the layers above whose targets have not been found yet. */
  links: readonly LayerLink[] = []
  readonly #budget: ImageBudget
  /** Stands before a path in a sentence. */
  readonly #root: string
  readonly #found: Omit<ImageInventory, 'packages'> = { gaps: [] }
  /** The paths that the layers above have deleted or replaced. */
  readonly #gone = new Set<string>()
  /** The files that can be seen, from the top. */
  readonly #visible: LayerFile[] = []
  /** The licences in notice files, by format and package. */
  readonly #noticed = new Map<string, string[] | undefined>()

  constructor(budget: ImageBudget, root: string) {
    this.#root = root
    this.#budget = budget
  }

  noteProblem(problem: string, gap = problem): void {
    this.#found.problem ??= problem
    this.#found.gaps.push(gap)
  }

  async addBelow(what: string, layer: LayerContents): Promise<void> {
    const { files, links = [], deleted, system, release, problem, costs } = layer
    if (problem !== undefined) this.noteProblem(problem, `${what} was not read to its end: ${problem}`)
    this.#found.system ??= system
    this.#found.release ??= release
    for (const file of files.toReversed()) {
      if (!this.#isGone(file.path)) await this.#show(file)
      if (pace.isDue) await pace.rest()
    }
    this.links = [...this.links, ...links.filter(({ path }) => !this.#isGone(path))]
    for (const path of deleted) {
      if (!this.#gone.has(path)) this.#budget.spend(TEXT, textCostOf(path))
      this.#gone.add(path)
      if (pace.isDue) await pace.rest()
    }
    for (const cost of WORK) this.#budget.spend(cost, costs?.[cost] ?? 0)
  }

  /** Adds the files that the next layer has for `links`. */
  async addLinked({ files, links = this.links, costs }: LayerContents): Promise<void> {
    const paths = new Set(this.links.map(({ path }) => path))
    for (const file of files.toReversed()) if (paths.has(file.path)) await this.#show(file)
    this.links = links
    for (const cost of WORK) this.#budget.spend(cost, costs?.[cost] ?? 0)
  }

  async giveUpLinks(): Promise<void> {
    for (const { path } of this.links) await this.#show({ path, format: '', packages: [], gap: BROKEN_LINK })
  }

  async inventory(): Promise<ImageInventory> {
    const packages: PackageInImage[] = []
    for (let file = this.#visible.pop(); file; file = this.#visible.pop())
      for (const one of file.packages) {
        const [format, place] = [file.format, placeOf(file)]
        const licences = this.#noticed.get(`${format} ${one.package}`) ?? one.licences
        packages.push(Object.assign({ format, place }, one, { licences }))
        if (pace.isDue) await pace.rest()
      }
    return { ...this.#found, gaps: [...new Set(this.#found.gaps.toReversed())], packages: withoutSystemFiles(packages) }
  }

  async #show(file: LayerFile): Promise<void> {
    const { format, packages, notices = [], gap, isOverLimit } = file
    const path = placeOf(file)
    this.#budget.spend('packages', packages.length)
    for (const one of [...packages, ...notices]) {
      this.#budget.spend(TEXT, textCostOf(one) + path.length)
      if (pace.isDue) await pace.rest()
    }
    for (const { package: name, licences } of notices)
      if (!this.#noticed.has(`${format} ${name}`)) this.#noticed.set(`${format} ${name}`, licences)
    this.#visible.push(file)
    if (gap === undefined) return
    const sentence = `${this.#root}${path} ${gap}`
    this.#budget.spend(TEXT, textCostOf(sentence))
    if (isOverLimit) this.noteProblem(sentence)
    else this.#found.gaps.push(sentence)
  }

  #isGone(path: string): boolean {
    const gone = this.#gone
    for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
      // The cost of looking up a path grows with its length.
      this.#budget.spend('entries', Math.ceil(end / 64))
      if (gone.has(path.slice(0, end)) || gone.has(path.slice(0, end + 1))) return true
    }
    return gone.has(path) || gone.has('')
  }
}

/** Leaves out the programs that a package of the distribution has installed. Only such packages have a `meta`. */
function withoutSystemFiles(packages: PackageInImage[]): PackageInImage[] {
  const names = new Set(packages.flatMap((one) => (one.mayBeOfSystem ? one.package : [])))
  if (names.size === 0) return packages
  const ofSystem = packages.flatMap((one) => (one.meta === undefined ? [] : one.package)).join(' ')
  const installed = new Set([...names].filter((name) => ofSystem.includes(name)))
  return packages.filter((one) => !(one.mayBeOfSystem && installed.has(one.package)))
}
