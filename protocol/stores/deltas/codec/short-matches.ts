/**
 * Fills the room between two long matches with short ones from the same neighbourhood of the base. Most of what a patch saves around a change
 * is found here: the change alters the distance of every match that reaches across it, and a new build of a program moves its addresses.
 */
import type { BasePages } from './base-pages.js'
import { commonLength, type SymbolMatch } from './long-matches.js'

/** The least length of a match that goes on where the one before would have, of one a few symbols beside that, and of any other. */
const [IN_STEP, BESIDE, ELSEWHERE] = [2, 4, 6]
const FEW = 32
/** How far the base is searched beyond the expected place, and how many symbols are compared at a time. */
const [MARGIN, PORTION] = [256, 8192]
const SLOT_BITS = 14

export class ShortMatches {
  readonly #pages: BasePages
  readonly #region = new Uint16Array(PORTION + 2 * MARGIN)
  /** Places in the region by their hashes. Entries of earlier regions stay, since every candidate is compared. */
  readonly #slots = new Uint16Array(1 << SLOT_BITS)

  constructor(pages: BasePages) {
    this.#pages = pages
  }

  /** Returns the long matches and the short ones between them, in order. */
  between(symbols: Uint16Array, long: readonly SymbolMatch[], expected: number): SymbolMatch[] {
    const all: SymbolMatch[] = []
    for (const next of [...long, undefined]) {
      const end = next?.at ?? symbols.length
      for (let at = endOf(all); end - at > IN_STEP; at += PORTION) {
        const last = all.at(-1)
        const shift = last ? last.from - last.at : expected
        if (!this.#search(symbols.subarray(0, Math.min(end, at + PORTION)), at, shift, all)) break
      }
      if (!next) break
      // What follows an insertion or a jump resembles the symbols before the next match instead.
      const rest = Math.max(endOf(all), end - PORTION)
      if (end - rest > FEW) this.#search(symbols.subarray(0, end), rest, next.from - next.at, all)
      all.push(next)
    }
    return all
  }

  /** Adds the matches for the symbols from `start` on, which lie about `shift` further in the base. Returns false if there are none. */
  #search(symbols: Uint16Array, start: number, shift: number, found: SymbolMatch[]): boolean {
    const margin = Math.min(MARGIN, symbols.length - start)
    const first = Math.max(0, start + shift)
    const size = Math.min(symbols.length + shift + margin, this.#pages.explored) - first
    if (size <= 0) return false
    const [region, slots, before] = [this.#region.subarray(0, size), this.#slots, found.length]
    this.#pages.copy(first, region, 0, size)
    let step = (shift - first) | 0
    let indexed = 0
    let covered = start
    for (let at = Math.max(start, -step); at < symbols.length; at++) {
      let from = at + step
      let length = commonLength(symbols, at, region, from)
      if (length < FEW && at + BESIDE <= symbols.length) {
        for (const end = Math.min(from + MARGIN + at - covered, region.length - BESIDE); indexed <= end; indexed++)
          slots[slotOf(region, indexed)] = indexed
        const other = slots[slotOf(symbols, at)] ?? 0
        const otherLength = commonLength(symbols, at, region, other)
        if (otherLength >= length + (Math.abs(other - from) < FEW ? BESIDE : ELSEWHERE)) {
          from = other
          length = otherLength
        }
      }
      if (length < (at - covered < FEW ? IN_STEP : BESIDE)) continue
      found.push({ at, from: first + from, length })
      step = from - at
      covered = at + length
      at = covered - 1
    }
    return found.length > before
  }
}

function endOf(matches: readonly SymbolMatch[]): number {
  const last = matches.at(-1)
  return last ? last.at + last.length : 0
}

function slotOf(symbols: Uint16Array, at: number): number {
  const head = Math.imul((symbols[at] ?? 0) | ((symbols[at + 1] ?? 0) << 16), 0x2c_1b_3c_6d)
  return Math.imul(head + ((symbols[at + 2] ?? 0) | ((symbols[at + 3] ?? 0) << 16)), 0x29_7a_2d_39) >>> (32 - SLOT_BITS)
}
