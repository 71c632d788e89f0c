/**
 * Sorted lines of text, one for each package of a repository, in blocks of about 4,000 characters. A list reads them in order, a search
 * reads the few blocks that its index names (indexed-lines.ts), and a change replaces a single block.
 *
 * A line begins with the name and a tab. The key of a block is not greater than any name in it, and that of the first block is empty.
 */

import { byBytes } from '../../runtime/byte-order.js'
import type { CatalogueStore } from '../../stores/catalogue-store.js'

const BLOCK_CHARACTERS = 4 * 1024
const TAB = '\t'

export interface LineSweep extends Pick<SortedLines, 'blocks'> {
  close(): Promise<void>
}

export class SortedLines {
  readonly #store: CatalogueStore
  readonly #table: string

  /** `table`: separates several kinds of lines in one store. */
  constructor(store: CatalogueStore, table: string) {
    this.#store = store
    this.#table = table
  }

  /**
   * The lines of a scope, several at a time. Each ends with a line break. `from`: begins with the block that a package with this name would
   * be in.
   */
  async *blocks(scope: string, from = ''): AsyncGenerator<string, void, undefined> {
    const start = from === '' ? undefined : await this.#blockOf(scope, from)
    for await (const [, text] of this.#store.entries({ from: start ?? this.#key(scope, ''), to: this.#end(scope) }))
      yield text
  }

  /**
   * Reads many scopes in one pass over the store, since opening a range costs far more than reading a small one. Scopes that are not asked
   * for in ascending order are read by themselves. Only one scope may be read at a time.
   */
  sweep(): LineSweep {
    let entries: AsyncIterator<readonly [string, string]> | undefined
    let ahead: IteratorResult<readonly [string, string]> | undefined
    let reached = ''
    const alone = this.blocks.bind(this)
    const startOf = (scope: string) => this.#key(scope, '')
    const open = (from: string) => this.#store.entries({ from, to: `${this.#table}\x01` })[Symbol.asyncIterator]()
    return {
      async *blocks(scope, from) {
        const start = startOf(scope)
        if (from || start <= reached) return yield* alone(scope, from)
        reached = start
        entries ??= open(start)
        for (ahead ??= await entries.next(); !ahead.done; ahead = await entries.next()) {
          const [key, text] = ahead.value
          if (key.startsWith(start)) yield text
          else if (key > start) return
        }
      },
      close: async () => void (await entries?.return?.()),
    }
  }

  /** Finds out, in one sweep, which of many scopes have a line for each name. */
  async scopesOf(names: readonly string[], scopes: readonly string[]): Promise<Map<string, Set<string>>> {
    const found = new Map(names.map((name) => [name, new Set<string>()]))
    const sweep = this.sweep()
    try {
      for (const scope of [...new Set(scopes)].sort())
        for await (const block of sweep.blocks(scope))
          for (const line of linesOf(block)) found.get(nameOf(line))?.add(scope)
    } finally {
      await sweep.close()
    }
    return found
  }

  /** The line of one package. */
  async find(scope: string, name: string): Promise<string | undefined> {
    const key = await this.#blockOf(scope, name)
    const block = key === undefined ? undefined : await this.#store.get(key)
    return block === undefined ? undefined : linesOf(block).find((line) => nameOf(line) === name)
  }

  /** Replaces the lines of these packages. undefined: the package has gone. */
  async replace(scope: string, lines: ReadonlyMap<string, string | undefined>): Promise<void> {
    const names = [...lines.keys()].filter((name) => !/[\0\t\n]/.test(name)).sort(byBytes)
    for (let i = 0; i < names.length;) {
      const name = names[i] ?? ''
      const key = (await this.#blockOf(scope, name)) ?? this.#key(scope, '')
      const next = await this.#store.first({ from: `${key}\0`, to: this.#end(scope) })
      const start = i
      while (i < names.length && (next === undefined || byBytes(this.#key(scope, names[i] ?? ''), next) < 0)) i++
      const changed = names.slice(start, i).map((one): [string, string | undefined] => [one, lines.get(one)])
      const text = (await this.#store.get(key)) ?? ''
      const blocks = this.#blocksOf(scope, key, merged(linesOf(text), changed))
      if (blocks.size > 1 || (blocks.get(key) ?? '') !== text) await this.write(scope, blocks)
    }
  }

  /** Writes blocks of a scope by their keys. */
  protected write(_scope: string, blocks: ReadonlyMap<string, string | undefined>): Promise<void> {
    return this.#store.write(blocks)
  }

  protected async *allBlocks(): AsyncGenerator<{ scope: string; key: string; block: string }, void, undefined> {
    for await (const [key, block] of this.#store.entries({ from: `${this.#table}\0`, to: `${this.#table}\x01` }))
      yield { scope: key.split('\0')[1] ?? '', key, block }
  }

  /** The scopes that have lines. */
  async *scopes(): AsyncGenerator<string, void, undefined> {
    const [from, to] = [`${this.#table}\0`, `${this.#table}\x01`]
    for (let key = await this.#store.first({ from, to }); key !== undefined;) {
      const [, scope = ''] = key.split('\0')
      yield scope
      key = await this.#store.first({ from: this.#end(scope), to })
    }
  }

  clear(scope: string): Promise<void> {
    return this.#store.clear({ from: this.#key(scope, ''), to: this.#end(scope) })
  }

  /** Divides the lines of a block that has grown. */
  #blocksOf(scope: string, key: string, lines: readonly string[]): Map<string, string | undefined> {
    const blocks = new Map<string, string | undefined>([[key, undefined]])
    let at = key
    let text = ''
    for (const line of lines) {
      if (text.length + line.length > BLOCK_CHARACTERS && text !== '') {
        blocks.set(at, text)
        at = this.#key(scope, nameOf(line))
        text = ''
      }
      text += `${line}\n`
    }
    if (text !== '') blocks.set(at, text)
    return blocks
  }

  /** The key of the only block that can contain the name. */
  #blockOf(scope: string, name: string): Promise<string | undefined> {
    return this.#store.last({ from: this.#key(scope, ''), to: `${this.#key(scope, name)}\0` })
  }

  #key(scope: string, name: string): string {
    return `${this.#table}\0${scope}\0${name}`
  }

  #end(scope: string): string {
    return `${this.#table}\0${scope}\x01`
  }
}

function nameOf(line: string): string {
  return line.slice(0, line.indexOf(TAB))
}

export function linesOf(text: string): string[] {
  return text === '' ? [] : text.slice(0, -1).split('\n')
}

/** Both are sorted by name. */
function merged(before: readonly string[], changed: readonly [string, string | undefined][]): string[] {
  const result: string[] = []
  let at = 0
  for (const [name, line] of changed) {
    for (; at < before.length && byBytes(nameOf(before[at] ?? ''), name) < 0; at++) result.push(before[at] ?? '')
    if (at < before.length && nameOf(before[at] ?? '') === name) at++
    if (line !== undefined) result.push(line)
  }
  return [...result, ...before.slice(at)]
}
