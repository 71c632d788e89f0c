/** The symbols of the base, in bounded memory and without a temporary file: a page that was dropped is taken apart again from its mark. */
import { LRUCache } from 'lru-cache'
import { byteAt, Disassembler, type Mark } from './disassembler.js'
import { damagedPatch, type SeekableFile } from './symbols.js'

export interface BasePage {
  /** The number of its first symbol in the whole base. */
  start: number
  mark: Mark
}

const PAGE_SYMBOLS = 65_536
const KEPT_BYTES = 40 * 1024 * 1024

export class BasePages {
  /** The pages that are known, in order. */
  known: BasePage[] = []
  /** How often a page had to be read because it was not in memory. */
  misses = 0
  readonly #size: number
  readonly #inOrder: Disassembler
  readonly #anywhere: Disassembler
  readonly #kept = new LRUCache<Mark, Uint16Array>({
    maxSize: KEPT_BYTES,
    sizeCalculation: ({ byteLength }) => Math.max(byteLength, PAGE_SYMBOLS),
  })
  #next: BasePage = { start: 0, mark: 0 }

  constructor(file: SeekableFile) {
    this.#size = file.size
    this.#inOrder = new Disassembler(file)
    this.#anywhere = new Disassembler(file)
  }

  /** The number of symbols that `explore` has read. */
  get explored(): number {
    return this.#next.start
  }

  /** Reads further pages, up to this byte of the base. */
  *explore(end: number): Generator<{ start: number; symbols: Uint16Array }, void, undefined> {
    while (byteAt(this.#next.mark) < Math.min(end, this.#size)) {
      const { start, mark } = this.#next
      const { symbols, next } = this.#inOrder.read(mark, PAGE_SYMBOLS)
      this.known.push(this.#next)
      this.#kept.set(mark, symbols.slice())
      this.#next = { start: start + symbols.length, mark: next }
      yield { start, symbols }
    }
  }

  /** The last page that begins at or before this symbol. */
  pageOf(position: number): BasePage {
    let low = 0
    for (let high = this.known.length; low < high;) {
      const middle = (low + high) >> 1
      if ((this.known[middle]?.start ?? 0) <= position) low = middle + 1
      else high = middle
    }
    const page = this.known[low - 1]
    if (!page || byteAt(page.mark) >= this.#size) throw damagedPatch('it copies from outside the base')
    return page
  }

  isInMemory({ mark }: BasePage): boolean {
    return this.#kept.has(mark)
  }

  symbolsOf({ mark }: BasePage): Uint16Array {
    const kept = this.#kept.get(mark)
    if (kept) return kept
    this.misses++
    const symbols = this.#anywhere.read(mark, PAGE_SYMBOLS).symbols.slice()
    this.#kept.set(mark, symbols)
    return symbols
  }

  symbolAt(position: number): number {
    const page = this.pageOf(position)
    return this.symbolsOf(page)[position - page.start] ?? 0
  }

  /** Fills `into` from `start` up to `end` with the symbols from this position on. */
  copy(position: number, into: Uint16Array, start: number, end: number): void {
    for (let at = start; at < end;) {
      const page = this.pageOf(position + at - start)
      const from = position + at - start - page.start
      const part = this.symbolsOf(page).subarray(from, from + end - at)
      if (part.length === 0) throw damagedPatch('it copies from outside the base')
      into.set(part, at)
      at += part.length
    }
  }
}
