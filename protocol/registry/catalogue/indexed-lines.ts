/**
 * Sorted lines with an index in memory (trigram-index.ts), so that a search reads only the lines that may match. The index is made in the
 * background when somebody searches for the first time, and follows every write from then on. A machine that nobody searches has none.
 *
 * The index only saves work. Searches read all lines while it is being made, and all lines of the scopes that did not fit into it.
 */
import { byBytes } from '../../runtime/byte-order.js'
import { pace } from '../../runtime/reading/pace.js'
import type { CatalogueStore } from '../../stores/catalogue-store.js'
import { linesOf, SortedLines } from './lines.js'
import { type IndexedLine, TrigramIndex } from './trigram-index.js'

/** Lines that the index takes, at about 170 bytes each. */
const MOST_LINES = 150_000
/** To read more lines than these one by one takes as long as to read all. */
const MOST_PICKED = 2000

export interface PickedLines {
  /** For each scope that has any, in their order, and each with its line break. */
  byScope: ReadonlyMap<string, string>
  /** The index says nothing about these scopes. */
  unindexed: ReadonlySet<string>
}

interface LineIndexState {
  readonly index: TrigramIndex
  readonly unindexed: Set<string>
  /** The blocks that were written since the making began. undefined: the index is ready. */
  written: Set<string> | undefined
  made?: Promise<void>
}

export class IndexedLines extends SortedLines {
  readonly #store: CatalogueStore
  readonly #mostLines: number
  #state: LineIndexState | undefined

  constructor(store: CatalogueStore, table: string, mostLines = MOST_LINES) {
    super(store, table)
    this.#store = store
    this.#mostLines = mostLines
  }

  /** Reads the lines that `choose` finds in the index. undefined: all lines must be read, because they are many or the index is not ready. */
  async pick(choose: (index: TrigramIndex) => IndexedLine[]): Promise<PickedLines | undefined> {
    const state = this.#state
    // A store that cannot be read fails the search itself, and the next search tries again.
    if (!state) this.indexed().catch(() => undefined)
    if (!state || state.written) return undefined
    const unindexed = new Set(state.unindexed)
    const chosen = choose(state.index).filter(({ scope }) => !unindexed.has(scope))
    if (chosen.length > MOST_PICKED) return undefined
    const keys = [...new Set(chosen.map(({ key }) => key))]
    const blocks = new Map((await this.#store.getMany(keys)).map((block, i) => [keys[i], block]))
    const byScope = new Map<string, string>()
    for (const { scope, key, name } of chosen.sort((a, b) => byBytes(a.name, b.name))) {
      // The block may have been divided meanwhile.
      const line = lineIn(blocks.get(key) ?? '', name) ?? (await this.find(scope, name))
      if (line !== undefined) byScope.set(scope, `${byScope.get(scope) ?? ''}${line}\n`)
    }
    return { byScope, unindexed }
  }

  /** Makes the index, unless there is one. */
  async indexed(): Promise<void> {
    this.#state ??= { index: new TrigramIndex(), unindexed: new Set(), written: new Set() }
    this.#state.made ??= this.#make(this.#state)
    await this.#state.made
  }

  /** To be called when lines were removed from the store in another way than through this object. */
  dropIndex(): void {
    this.#state = undefined
  }

  override async clear(scope: string): Promise<void> {
    await super.clear(scope)
    this.dropIndex()
  }

  protected override async write(scope: string, blocks: ReadonlyMap<string, string | undefined>): Promise<void> {
    await super.write(scope, blocks)
    const state = this.#state
    if (!state) return
    for (const [key, block = ''] of blocks) {
      state.written?.add(key)
      this.#set(state, scope, key, block)
    }
  }

  async #make(state: LineIndexState): Promise<void> {
    try {
      for await (const { scope, key, block } of this.allBlocks()) {
        if (state !== this.#state) return
        if (!state.written?.has(key)) this.#set(state, scope, key, block)
        if (pace.isDue) await pace.rest()
      }
      state.written = undefined
    } catch (error) {
      if (state === this.#state) this.dropIndex()
      throw error
    }
  }

  #set({ index, unindexed }: LineIndexState, scope: string, key: string, block: string): void {
    index.set(scope, key, [])
    const lines = linesOf(block)
    if (index.size + lines.length > this.#mostLines) unindexed.add(scope)
    if (!unindexed.has(scope)) index.set(scope, key, lines)
  }
}

function lineIn(block: string, name: string): string | undefined {
  if (block.startsWith(`${name}\t`)) return block.slice(0, block.indexOf('\n'))
  const start = block.indexOf(`\n${name}\t`) + 1
  return start === 0 ? undefined : block.slice(start, block.indexOf('\n', start))
}
