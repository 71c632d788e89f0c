/** The Huffman codes of a deflate block, as its header describes them (RFC 1951, section 3.2). */

export const END_OF_BLOCK = 256
/** The extra bits of each length code and distance code, and the least value that it stands for, counted from 0. */
export const LENGTH_EXTRA = Uint8Array.from({ length: 29 }, (_, code) =>
  code < 8 || code === 28 ? 0 : (code >> 2) - 1,
)
export const DISTANCE_EXTRA = Uint8Array.from({ length: 30 }, (_, code) => Math.max(0, (code >> 1) - 1))
export const LENGTH_FIRST = firstValues(LENGTH_EXTRA).fill(255, 28)
export const DISTANCE_FIRST = firstValues(DISTANCE_EXTRA)
/** Memory that holds a block needs this many bytes behind its end, since a header is read before its length is known. */
export const SPARE_BYTES = 1024

const LONGEST = 15
const QUICK_BITS = 10
const HEADER_ORDER = [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15]
const FIXED_LITERALS = new Uint8Array(288).fill(8).fill(9, 144, 256).fill(7, 256, 280)
const FIXED_DISTANCES = new Uint8Array(32).fill(5)
const REVERSED = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number.parseInt([...byte.toString(2).padStart(8, '0')].reverse().join(''), 2),
)

/** Returns at least 25 bits from this one on. */
export function bitsAt(view: DataView, bit: number): number {
  return view.getInt32(bit >>> 3, true) >> (bit & 7)
}

export class HuffmanCode {
  /** For each value, `bits << 5 | their number`, or 0 if it has no code. */
  readonly written = new Int32Array(288)
  readonly #quick = new Uint16Array(1 << QUICK_BITS)
  readonly #counts = new Int32Array(LONGEST + 1)
  readonly #nextCode = new Int32Array(LONGEST + 1)
  readonly #nextPlace = new Int32Array(LONGEST + 1)
  readonly #sorted = new Uint16Array(288)

  /** Returns false if there are more codes than these lengths allow. */
  define(lengths: Uint8Array): boolean {
    const [counts, nextCode, nextPlace] = [this.#counts.fill(0), this.#nextCode, this.#nextPlace]
    const [quick, written] = [this.#quick.fill(0), this.written.fill(0)]
    for (let value = 0; value < lengths.length; value++) increment(counts, lengths[value] ?? 0)
    for (let length = 1, code = 0, place = 0; length <= LONGEST; length++, code <<= 1) {
      nextCode[length] = code
      nextPlace[length] = place
      code += counts[length] ?? 0
      place += counts[length] ?? 0
      if (code > 1 << length) return false
    }
    for (let value = 0; value < lengths.length; value++) {
      const length = lengths[value] ?? 0
      if (length === 0) continue
      const bits = reversed(increment(nextCode, length)) >> (16 - length)
      this.#sorted[increment(nextPlace, length)] = value
      written[value] = (bits << 5) | length
      if (length <= QUICK_BITS)
        for (let at = bits; at < quick.length; at += 1 << length) quick[at] = (value << 4) | length
    }
    return true
  }

  /** Returns `value << 4 | number of bits` for the code that these bits begin with, or 0 if there is none. */
  read(bits: number): number {
    return this.#quick[bits & ((1 << QUICK_BITS) - 1)] || this.#readLong(bits)
  }

  #readLong(bits: number): number {
    const code = reversed(bits)
    for (let length = QUICK_BITS + 1; length <= LONGEST; length++) {
      const fromLast = (this.#nextCode[length] ?? 0) - (code >> (16 - length))
      if (fromLast > 0) return ((this.#sorted[(this.#nextPlace[length] ?? 0) - fromLast] ?? 0) << 4) | length
    }
    return 0
  }
}

export class BlockCodes {
  /** Literals, lengths and the end of the block. */
  readonly literals = new HuffmanCode()
  readonly distances = new HuffmanCode()
  readonly #lengths = new Uint8Array(320)

  /** Takes the codes from the header that begins at this bit. Returns the bit behind it, or -1 if it is no header of a coded block. */
  readHeader(view: DataView, start: number): number {
    const first = bitsAt(view, start)
    const type = (first >> 1) & 3
    if (type === 1) return this.#define(FIXED_LITERALS, FIXED_DISTANCES) ? start + 3 : -1
    if (type !== 2) return -1
    const literals = 257 + ((first >> 3) & 31)
    const all = literals + 1 + ((first >> 8) & 31)
    const end = this.#readLengths(view, start + 17, 4 + ((first >> 13) & 15), all)
    return end >= 0 && this.#define(this.#lengths.subarray(0, literals), this.#lengths.subarray(literals, all))
      ? end
      : -1
  }

  #define(literals: Uint8Array, distances: Uint8Array): boolean {
    return this.literals.define(literals) && this.distances.define(distances)
  }

  /** The lengths of the codes are written in a code of their own, for which the table of distances is borrowed. */
  #readLengths(view: DataView, start: number, ownLengths: number, count: number): number {
    const [lengths, code] = [this.#lengths.fill(0), this.distances]
    let bit = start
    for (let at = 0; at < ownLengths; at++, bit += 3) lengths[HEADER_ORDER[at] ?? 0] = bitsAt(view, bit) & 7
    if (!code.define(lengths.subarray(0, HEADER_ORDER.length))) return -1
    for (let at = 0; at < count;) {
      const found = code.read(bitsAt(view, bit))
      if (found === 0) return -1
      const value = found >> 4
      bit += found & 15
      if (value < 16) {
        lengths[at++] = value
        continue
      }
      const extra = value === 18 ? 7 : value - 14
      const end = at + (value === 18 ? 11 : 3) + (bitsAt(view, bit) & ((1 << extra) - 1))
      if (end > count || (value === 16 && at === 0)) return -1
      const repeated = value === 16 ? (lengths[at - 1] ?? 0) : 0
      while (at < end) lengths[at++] = repeated
      bit += extra
    }
    return bit
  }
}

/** Returns the number as it was before. */
function increment(numbers: Int32Array, at: number): number {
  const before = numbers[at] ?? 0
  numbers[at] = before + 1
  return before
}

/** The lowest 16 bits in the opposite order. */
function reversed(bits: number): number {
  return ((REVERSED[bits & 255] ?? 0) << 8) | (REVERSED[(bits >> 8) & 255] ?? 0)
}

function firstValues(extras: Uint8Array): Uint16Array {
  return Uint16Array.from(extras, (_, code) => extras.subarray(0, code).reduce((sum, extra) => sum + (1 << extra), 0))
}
