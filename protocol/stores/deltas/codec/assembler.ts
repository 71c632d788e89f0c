/** Turns the symbols of a stretch into its bytes again. Symbols that make no sense give wrong bytes or an error, in linear time. */
import {
  BlockCodes,
  DISTANCE_EXTRA,
  DISTANCE_FIRST,
  END_OF_BLOCK,
  LENGTH_EXTRA,
  LENGTH_FIRST,
  SPARE_BYTES,
} from './huffman.js'
import { BITS, CODED, DISTANCE, damagedPatch, END, HEADER, LENGTH, MOST_BYTES } from './symbols.js'

const LENGTH_CODE = codesOf(LENGTH_FIRST, 256)
const DISTANCE_CODE = codesOf(DISTANCE_FIRST, 32_768)
/** How symbols are written outside blocks: `bits << 5 | their number`. */
const PLAIN = Int32Array.from({ length: HEADER }, (_, symbol) => {
  if (symbol <= BITS) return symbol < LENGTH ? (symbol << 5) | 8 : 0
  const count = 31 - Math.clz32(symbol - BITS)
  return ((symbol - BITS - (1 << count)) << 5) | count
})

export class Assembler {
  readonly #codes = new BlockCodes()
  readonly #coded = new Int32Array(HEADER)
  readonly #bytes = new Uint8Array(MOST_BYTES + SPARE_BYTES)
  readonly #view = new DataView(this.#bytes.buffer)
  #bit = 0

  /** The bytes are valid until the next call. An incomplete last byte belongs to the next stretch. Throws `corrupt`. */
  write(symbols: Uint16Array): Uint8Array {
    this.#bit = 0
    let header = 0
    for (let at = this.#run(symbols, 0, PLAIN); at < symbols.length;) {
      const symbol = symbols[at]
      if (this.#bit > MOST_BYTES * 8) throw damagedPatch('a stretch is too long')
      if (symbol === HEADER) header = this.#bit
      else if (symbol === CODED) this.#useHeader(header)
      else if (symbol === END) this.#put(this.#codes.literals.written[END_OF_BLOCK] ?? 0)
      else throw damagedPatch('it has an unknown symbol')
      at = this.#run(symbols, at + 1, symbol === CODED ? this.#coded : PLAIN)
    }
    return this.#bytes.subarray(0, this.#bit >> 3)
  }

  /** Writes symbols until one of them begins or ends a block, and returns its place. */
  #run(symbols: Uint16Array, start: number, table: Int32Array): number {
    const [view, distances] = [this.#view, this.#codes.distances.written]
    let byte = this.#bit >> 3
    let used = this.#bit & 7
    let pending = view.getUint8(byte) & ((1 << used) - 1)
    let at = start
    for (; at < symbols.length && byte <= MOST_BYTES; at++) {
      const symbol = symbols[at] ?? 0
      let written: number
      if (symbol < HEADER) written = table[symbol] ?? 0
      else if (symbol < DISTANCE) break
      else {
        const code = DISTANCE_CODE[symbol - DISTANCE] ?? 0
        written = distances[code] ?? 0
        pending |= (written >> 5) << used
        used += written & 31
        view.setInt32(byte, pending, true)
        byte += used >> 3
        pending >>= used & 24
        used &= 7
        written = ((symbol - DISTANCE - (DISTANCE_FIRST[code] ?? 0)) << 5) | (DISTANCE_EXTRA[code] ?? 0)
      }
      pending |= (written >> 5) << used
      used += written & 31
      view.setInt32(byte, pending, true)
      byte += used >> 3
      pending >>= used & 24
      used &= 7
    }
    this.#bit = byte * 8 + used
    return at
  }

  #put(written: number): void {
    const [byte, used] = [this.#bit >> 3, this.#bit & 7]
    this.#view.setInt32(byte, (this.#view.getUint8(byte) & ((1 << used) - 1)) | ((written >> 5) << used), true)
    this.#bit += written & 31
  }

  /** Reads the header that was just written. */
  #useHeader(start: number): void {
    if (this.#codes.readHeader(this.#view, start) !== this.#bit) throw damagedPatch('a block has no valid header')
    const { written } = this.#codes.literals
    this.#coded.set(written)
    for (let length = 0; length < LENGTH_CODE.length; length++) {
      const code = LENGTH_CODE[length] ?? 0
      const head = written[END_OF_BLOCK + 1 + code] ?? 0
      const extra = (length - (LENGTH_FIRST[code] ?? 0)) << (5 + (head & 31))
      this.#coded[LENGTH + length] = head + extra + (LENGTH_EXTRA[code] ?? 0)
    }
  }
}

function codesOf(firstValues: Uint16Array, values: number): Uint8Array {
  const codes = new Uint8Array(values)
  for (const [code, first] of firstValues.entries()) codes.fill(code, first)
  return codes
}
