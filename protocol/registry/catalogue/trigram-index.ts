/**
 * Finds, in memory, the lines of the catalogue that may contain a text. Each line has a signature with one bit for each of its trigrams (a
 * Bloom filter). The same bit of 32 lines shares a word, so a search compares 32 lines at a time, and reads only the bits of its own trigrams.
 *
 * No line that contains the text is left out, but others may be found too. Case and separators are ignored, as by `plainName`. A line takes
 * 64 bytes and its name, however long it is; a very long line has most bits set, and is found by most searches.
 */
import { plainName } from './match.js'

export interface IndexedLine {
  readonly name: string
  readonly scope: string
  /** The key of the block that has the line. */
  readonly key: string
}

const SIGNATURE_BITS = 512
/** The words that one bit takes in a chunk. */
const WORDS = 64
const CHUNK_LINES = 32 * WORDS
export const TRIGRAM = 3

export class TrigramIndex {
  /** The signatures of `CHUNK_LINES` slots each, by bit and then by slot. */
  readonly #chunks: Int32Array[] = []
  /** The line in each slot. */
  readonly #lines: (IndexedLine | undefined)[] = []
  readonly #free: number[] = []
  /** The slots of each block. */
  readonly #slots = new Map<string, number[]>()

  /** Number of lines. */
  get size(): number {
    return this.#lines.length - this.#free.length
  }

  /** Replaces the lines of a block. */
  set(scope: string, key: string, lines: readonly string[]): void {
    for (const slot of this.#slots.get(key) ?? []) this.#remove(slot)
    const slots = lines.map((line) => this.#add({ name: copied(line.slice(0, line.indexOf('\t'))), scope, key }, line))
    if (slots.length > 0) this.#slots.set(key, slots)
    else this.#slots.delete(key)
  }

  /** The lines that may contain all of the texts. Texts with fewer than three letters exclude nothing. */
  containing(texts: readonly string[]): IndexedLine[] {
    const rows = rowsOf([...new Set(texts.flatMap(bitsOf))])
    return this.#linesBy((chunk, word) => withAll(chunk, word, rows))
  }

  /** The lines that may contain the text after so many letters were replaced, added or left out. */
  resembling(text: string, slips: 0 | 1 | 2): IndexedLine[] {
    if (slips === 0) return this.containing([text])
    const rows = rowsOf(bitsOf(text))
    return this.#linesBy((chunk, word) => withMost(chunk, word, rows, slips))
  }

  /** `select` returns a bit for each of the 32 lines of a word. */
  #linesBy(select: (chunk: Int32Array, word: number) => number): IndexedLine[] {
    const found: IndexedLine[] = []
    for (const [number, chunk] of this.#chunks.entries())
      for (let word = 0; word < WORDS; word++)
        for (let lines = select(chunk, word); lines !== 0; lines &= lines - 1) {
          const line = this.#lines[number * CHUNK_LINES + word * 32 + 31 - Math.clz32(lines & -lines)]
          if (line) found.push(line)
        }
    return found
  }

  #add(indexed: IndexedLine, line: string): number {
    const slot = this.#free.pop() ?? this.#lines.length
    this.#lines[slot] = indexed
    const { chunk, word, mask } = this.#placeOf(slot)
    for (const bit of bitsOf(line)) chunk[bit * WORDS + word] = (chunk[bit * WORDS + word] ?? 0) | mask
    return slot
  }

  #remove(slot: number): void {
    const { chunk, word, mask } = this.#placeOf(slot)
    for (let at = word; at < chunk.length; at += WORDS) chunk[at] = (chunk[at] ?? 0) & ~mask
    this.#lines[slot] = undefined
    this.#free.push(slot)
  }

  #placeOf(slot: number): { chunk: Int32Array; word: number; mask: number } {
    const number = Math.floor(slot / CHUNK_LINES)
    this.#chunks[number] ??= new Int32Array(SIGNATURE_BITS * WORDS)
    return { chunk: this.#chunks[number], word: (slot % CHUNK_LINES) >> 5, mask: 1 << (slot & 31) }
  }
}

/** Where the words of each bit begin in a chunk. */
function rowsOf(bits: readonly number[]): Int32Array {
  return Int32Array.from(bits, (bit) => bit * WORDS)
}

function withAll(chunk: Int32Array, word: number, rows: Int32Array): number {
  let lines = -1
  for (let at = 0; at < rows.length && lines !== 0; at++) lines &= chunk[(rows[at] ?? 0) + word] ?? 0
  return lines
}

/**
 * A slip spoils at most three trigrams in a row. So a line gets past a trigram if it has it, or if it got past the third one before with a
 * slip less. `none`, `one` and `two` are the lines that have come this far with so many slips; the numbered ones are their earlier values.
 */
function withMost(chunk: Int32Array, word: number, rows: Int32Array, slips: 1 | 2): number {
  let none = -1
  let none1 = -1
  let none2 = -1
  let one = -1
  let one1 = -1
  let one2 = -1
  let two = -1
  for (let at = 0; at < rows.length && two !== 0; at++) {
    const having = chunk[(rows[at] ?? 0) + word] ?? 0
    two = (two & having) | one2
    one2 = one1
    one1 = one
    one = (one & having) | none2
    none2 = none1
    none1 = none
    none &= having
  }
  return slips === 1 ? one : two
}

/** The bit of each trigram, in order. */
function bitsOf(text: string): number[] {
  // The small form of a capital sigma depends on what follows it.
  const plain = plainName(text).replaceAll('ς', 'σ')
  const bits: number[] = []
  for (let at = TRIGRAM; at <= plain.length; at++) {
    const trigram = (plain.charCodeAt(at - 3) << 16) ^ (plain.charCodeAt(at - 2) << 8) ^ plain.charCodeAt(at - 1)
    const mixed = Math.imul(trigram, 0x9e3779b1)
    bits.push((Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >>> 16) % SIGNATURE_BITS)
  }
  return bits
}

/** A part of a text keeps the whole text in memory, here a block of the catalogue. */
export function copied(text: string): string {
  return Buffer.from(text).toString()
}
