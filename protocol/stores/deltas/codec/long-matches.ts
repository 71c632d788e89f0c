/**
 * Finds long runs of symbols that the base has too, wherever they lie. Only anchors are indexed and looked up: places that are chosen by
 * their content, so that both files have them in the same spots. A larger base has fewer of them, which bounds the index.
 */
import type { BasePages } from './base-pages.js'

/** `length` symbols at `at` in a stretch of the new file equal those at `from` in the base. */
export interface SymbolMatch {
  at: number
  from: number
  length: number
}

const HASHED = 12
const [LEAST_SPACING_BITS, MOST_SLOT_BITS] = [4, 22]
/** A slot holds a position, times this, plus some more bits of its hash. */
const CHECKS = 65_536
/** A match that leaves the neighbourhood of the one before must be longer, since a jump costs bytes and often another page. */
const [NEAR, NEAR_LENGTH, FAR_LENGTH] = [4096, 12, 32]
/** For each stretch, only so many pages are read again. */
const MOST_MISSES = 16

export class LongMatches {
  readonly #pages: BasePages
  readonly #slots: Float64Array
  readonly #slotShift: number
  readonly #anchorShift: number

  constructor(pages: BasePages, baseBytes: number) {
    const sizeBits = Math.ceil(Math.log2(baseBytes + 65_536))
    const slotBits = Math.min(MOST_SLOT_BITS, sizeBits - LEAST_SPACING_BITS + 1)
    this.#pages = pages
    this.#slots = new Float64Array(2 ** slotBits)
    this.#slotShift = 32 - slotBits
    this.#anchorShift = 32 - Math.max(LEAST_SPACING_BITS, sizeBits - slotBits)
  }

  /** Indexes the base up to this byte. */
  explore(end: number): void {
    for (const { start, symbols } of this.#pages.explore(end)) this.#index(start, symbols)
  }

  /** Returns matches in order. `expected`: where the stretch probably begins in the base. */
  find(symbols: Uint16Array, expected: number): SymbolMatch[] {
    const matches: SymbolMatch[] = []
    const mostMisses = this.#pages.misses + MOST_MISSES
    let [covered, shift] = [0, expected]
    for (let at = this.#anchor(symbols, 0); at >= 0; at = this.#anchor(symbols, Math.max(at + 1, covered))) {
      const indexed = this.#lookUp(symbols, at)
      if (indexed < 0) continue
      let best: SymbolMatch | undefined
      for (const from of indexed === at + shift ? [indexed] : [at + shift, indexed]) {
        if (from >= this.#pages.explored) continue
        if (this.#pages.misses >= mostMisses && !this.#pages.isInMemory(this.#pages.pageOf(from))) continue
        const match = this.#extend(symbols, at, from, covered)
        const least = Math.abs(from - at - shift) < NEAR ? NEAR_LENGTH : FAR_LENGTH
        if (match.length >= least + (best?.length ?? 0)) best = match
      }
      if (!best) continue
      matches.push(best)
      covered = best.at + best.length
      shift = best.from - best.at
    }
    return matches
  }

  #index(start: number, symbols: Uint16Array): void {
    for (let at = this.#anchor(symbols, 0); at >= 0; at = this.#anchor(symbols, at + HASHED)) {
      const hash = hashOf(symbols, at)
      this.#slots[hash >>> this.#slotShift] = (start + at + 1) * CHECKS + checkOf(symbols, at, hash)
    }
  }

  #lookUp(symbols: Uint16Array, at: number): number {
    const hash = hashOf(symbols, at)
    const position = ((this.#slots[hash >>> this.#slotShift] ?? 0) - checkOf(symbols, at, hash)) / CHECKS
    return Number.isInteger(position) ? position - 1 : -1
  }

  /** The first anchor from this place on, or -1. It depends on four symbols, since each step shifts the oldest one out. */
  #anchor(symbols: Uint16Array, start: number): number {
    const [last, shift] = [symbols.length - HASHED, this.#anchorShift]
    if (start > last) return -1
    let recent = ((symbols[start] ?? 0) << 16) + ((symbols[start + 1] ?? 0) << 8) + (symbols[start + 2] ?? 0)
    for (let at = start; at <= last; at++) {
      recent = ((recent << 8) + (symbols[at + 3] ?? 0)) | 0
      if (Math.imul(recent, 0x2c_1b_3c_6d) >>> shift === 1) return at
    }
    return -1
  }

  /** The match around a place, within one page and not before `floor`. */
  #extend(symbols: Uint16Array, at: number, from: number, floor: number): SymbolMatch {
    const page = this.#pages.pageOf(from)
    const base = this.#pages.symbolsOf(page)
    const offset = (from - page.start) | 0
    const ahead = commonLength(symbols, at, base, offset)
    const mostBehind = ahead === 0 ? 0 : Math.min(at - floor, offset)
    let behind = 0
    while (behind < mostBehind && symbols[at - behind - 1] === base[offset - behind - 1]) behind++
    return { at: at - behind, from: from - behind, length: behind + ahead }
  }
}

export function commonLength(a: Uint16Array, inA: number, b: Uint16Array, inB: number): number {
  const most = Math.min(a.length - inA, b.length - inB)
  let length = 0
  while (length < most && a[inA + length] === b[inB + length]) length++
  return length
}

function hashOf(symbols: Uint16Array, at: number): number {
  let hash = 0
  for (let step = 0; step < HASHED; step += 2)
    hash = Math.imul(
      (hash >>> 15) ^ hash ^ (symbols[at + step] ?? 0) ^ ((symbols[at + step + 1] ?? 0) << 16),
      0x29_7a_2d_39,
    )
  return hash
}

function checkOf(symbols: Uint16Array, at: number, hash: number): number {
  return (hash ^ ((symbols[at + HASHED - 1] ?? 0) << 10)) & (CHECKS - 1)
}
