/**
 * The catalogue's lines as a principal may see them. A line tells about the newest version of a package. If the principal may see only some
 * of the versions, the package is described again from those, so that searches and orders do not depend on the others.
 */

import { Memo } from '../../runtime/memo.js'
import { ParallelQueue } from '../../runtime/parallel.js'
import { readVisible } from '../access/visible-files.js'
import { describePackage } from './entry.js'
import type { SortedLines } from './lines.js'
import { mayRefuse } from './refused.js'
import { type CatalogueView, ignoreRefusal } from './view.js'

export type Blocks = Pick<SortedLines, 'blocks'>

interface SeenBlock {
  /** The block as it is in the catalogue. */
  source: string
  texts: string
  /** What the packages need that were described again. */
  needs: string
  described: readonly string[]
}

export type SeenBlocks = Memo<SeenBlock & { untilMs: number }>

/** For repositories in which the same versions may become visible or hidden without a change of the package. */
const KEPT_MS = 60_000
const AT_ONCE = 8
/**
 * Packages that one request describes again at most. The lines of others are used as they are until a later request describes them. Whatever
 * is shown is judged anyway.
 */
const MOST = 2000
/** More files are not read to find out in which packages a principal may see anything. */
const MOST_FILES = 20_000

export function seenBlocks(): SeenBlocks {
  return new Memo(({ source, texts, needs }) => source.length + texts.length + needs.length)
}

export class SeenLines {
  /** Whether the principal may see every package with all its files. */
  readonly isWhole: boolean
  readonly #view: CatalogueView
  readonly #known: SeenBlocks
  readonly #queue = new ParallelQueue(AT_ONCE)
  #left = MOST
  #named: Promise<ReadonlySet<string> | undefined> | undefined

  constructor(view: CatalogueView, known: SeenBlocks) {
    this.isWhole = view.isWhole
    this.#view = view
    this.#known = known
  }

  texts(lines: Blocks): Blocks {
    if (this.isWhole) return lines
    const seen = (scope: string, from?: string) => this.#seen(lines, scope, from)
    return {
      async *blocks(scope, from) {
        for await (const { texts } of seen(scope, from)) yield texts
      },
    }
  }

  /** `needs`: what the packages of `texts` need. */
  needs(texts: Blocks, needs: Blocks): Blocks {
    if (this.isWhole) return needs
    const seen = (scope: string) => this.#seen(texts, scope)
    return {
      async *blocks(scope) {
        const described = new Set<string>()
        for await (const block of seen(scope)) {
          for (const name of block.described) described.add(name)
          yield block.needs
        }
        for await (const block of needs.blocks(scope))
          yield linesOf(block)
            .filter((line) => !described.has(nameOf(line)))
            .join('')
      },
    }
  }

  async *#seen(lines: Blocks, scope: string, from?: string): AsyncGenerator<SeenBlock, void, undefined> {
    if (this.#view.maySee('') === false) return
    const { repository } = this.#view
    const ttl = repository.record.type === 'local' && !mayRefuse(repository) ? 0 : KEPT_MS
    const { rights } = this.#view
    for await (const source of lines.blocks(scope, from)) {
      const key = [rights, ttl, scope, nameOf(source)].join('\0')
      const known = this.#known.get(key)
      if (known?.source === source && performance.now() < known.untilMs) {
        yield known
      } else if (this.#left <= 0) {
        yield { source, texts: source, needs: '', described: [] }
      } else {
        const seen = await this.#judge(source)
        this.#known.set(key, { ...seen, untilMs: ttl === 0 ? Number.POSITIVE_INFINITY : performance.now() + ttl })
        yield seen
      }
    }
  }

  async #judge(source: string): Promise<SeenBlock> {
    const described: string[] = []
    this.#named ??= this.#readNames()
    const named = await this.#named
    const read = linesOf(source).map(async (line) => {
      const name = nameOf(line)
      const sees = this.#view.maySee(name)
      if (sees !== undefined) return { texts: sees ? line : '', needs: '' }
      described.push(name)
      if (named?.has(name) === false) return { texts: '', needs: '' }
      this.#left--
      const shown = await this.#queue.run(() => this.#view.package(name).catch(ignoreRefusal))
      const found = shown && describePackage(shown, this.#view.format)
      return { texts: found ? `${found.texts}\n` : '', needs: found?.needs === undefined ? '' : `${found.needs}\n` }
    })
    const seen = await Promise.all(read)
    const join = (table: 'texts' | 'needs') => seen.map((one) => one[table]).join('')
    return { source, texts: join('texts'), needs: join('needs'), described }
  }

  /** The packages in which the principal may see something, if that is a small part of the repository. */
  async #readNames(): Promise<ReadonlySet<string> | undefined> {
    const { repository, allowedPrefixes, format } = this.#view
    // Remote repositories show versions whose files are not here.
    if (repository.record.type !== 'local' || allowedPrefixes.includes('')) return undefined
    const names = new Set<string>()
    let count = 0
    for await (const files of readVisible(repository, { allowedPrefixes }, (path) => this.#view.maySeeMetadata(path))) {
      count += files.length
      if (count > MOST_FILES) return undefined
      for (const file of files) names.add(format?.parts?.packageOf(file.package) ?? file.package)
    }
    return names
  }
}

/** Each with its line break. */
function linesOf(block: string): string[] {
  return block.match(/[^\n]*\n/gy) ?? []
}

function nameOf(line: string): string {
  return line.slice(0, line.indexOf('\t'))
}
