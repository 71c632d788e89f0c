/**
 * Turns any file into symbols, one stretch at a time. It finds deflate streams by the headers of gzip and of zip members, wherever they lie,
 * and takes everything that it does not understand as bytes. A stretch can be read without those before it, since no match is resolved.
 *
 * Patches name symbols by their numbers, so a change to what this file produces needs a new version of the patch format.
 */
import {
  BlockCodes,
  bitsAt,
  DISTANCE_EXTRA,
  DISTANCE_FIRST,
  END_OF_BLOCK,
  LENGTH_EXTRA,
  LENGTH_FIRST,
  SPARE_BYTES,
} from './huffman.js'
import { BITS, CODED, DISTANCE, END, HEADER, LENGTH, MOST_SYMBOLS, type SeekableFile } from './symbols.js'

/** A place where a stretch can begin: twice the number of its first bit, plus one if a deflate block begins there. */
export type Mark = number

export interface Stretch {
  /** They are valid until the next stretch is read, and stand for the bytes from `byteAt(mark)` up to `byteAt(next)`. */
  symbols: Uint16Array
  next: Mark
}

/** A larger block, and the rest of its stream, is taken as bytes. */
const [BLOCK_BYTES, BLOCK_SYMBOLS] = [524_288, 1_000_000]
const PLAIN_BYTES = 16_384
const [GZIP, ZIP] = [0x08_8b_1f, 0x04_03_4b_50]
const LONGEST_NAME = 4096

export function byteAt(mark: Mark): number {
  return Math.floor(mark / 16)
}

export class Disassembler {
  readonly #file: SeekableFile
  readonly #codes = new BlockCodes()
  readonly #symbols = new Uint16Array(MOST_SYMBOLS)
  readonly #window = new Uint8Array(2 * BLOCK_BYTES + SPARE_BYTES)
  readonly #view = new DataView(this.#window.buffer)
  /** The window holds `#filled` bytes of the file from `#offset` on. `#bit` and `#end` count from there. */
  #offset = 0
  #filled = 0
  #bit = 0
  #end = 0
  #count = 0

  constructor(file: SeekableFile) {
    this.#file = file
  }

  /** Reads up to the first possible end behind `least` symbols, which must not be more than 400,000. */
  read(mark: Mark, least: number): Stretch {
    let isDeflate = mark % 2 === 1
    this.#count = 0
    this.#seek(byteAt(mark) * 8)
    this.#takeBits(Math.floor(mark / 2) % 8)
    while (this.#count < least && this.#bit < this.#end * 8) {
      isDeflate = isDeflate ? this.#block() : this.#plain()
      this.#seek(this.#offset * 8 + this.#bit)
    }
    return {
      symbols: this.#symbols.subarray(0, this.#count),
      next: (this.#offset * 8 + this.#bit) * 2 + Number(isDeflate),
    }
  }

  /** Makes the window hold the largest block that can begin at this bit of the file. */
  #seek(bit: number): void {
    const byte = Math.floor(bit / 8)
    const end = Math.min(byte + BLOCK_BYTES, this.#file.size)
    if (byte < this.#offset || Math.min(end + SPARE_BYTES, this.#file.size) > this.#offset + this.#filled) {
      const kept = byte < this.#offset ? 0 : Math.max(0, this.#offset + this.#filled - byte)
      this.#window.copyWithin(0, this.#filled - kept, this.#filled)
      this.#offset = byte
      this.#filled = Math.min(2 * BLOCK_BYTES, this.#file.size - byte)
      this.#file.read(this.#window.subarray(kept, this.#filled), byte + kept)
      this.#window.fill(0, this.#filled, this.#filled + SPARE_BYTES)
    }
    this.#bit = (bit - this.#offset * 8) | 0
    this.#end = (end - this.#offset) | 0
  }

  /** Takes some bytes. Returns true if a deflate stream begins behind them. */
  #plain(): boolean {
    const window = this.#window
    const end = Math.min((this.#bit >> 3) + PLAIN_BYTES, this.#end)
    for (let at = this.#bit >> 3; at < end; at++) {
      if (window[at] !== (GZIP & 255) && window[at] !== (ZIP & 255)) continue
      const stream = this.#streamBehind(at)
      if (stream < 0) continue
      this.#takeBytes(stream)
      return true
    }
    this.#takeBytes(end)
    return false
  }

  /** Returns where the deflate stream begins if a header lies at this byte, and otherwise -1. */
  #streamBehind(at: number): number {
    const view = this.#view
    const magic = view.getInt32(at, true)
    if (magic === ZIP && view.getUint16(at + 8, true) === 8)
      return at + 30 + view.getUint16(at + 26, true) + view.getUint16(at + 28, true)
    const flags = magic >>> 24
    if ((magic & 0xff_ff_ff) !== GZIP || flags >= 32) return -1
    let end = at + 10 + (flags & 4 ? 2 + view.getUint16(at + 10, true) : 0)
    for (const text of [8, 16]) if (flags & text) end += this.#window.subarray(end, end + LONGEST_NAME).indexOf(0) + 1
    return end + (flags & 2)
  }

  /** Takes one block. Returns true if another one follows. */
  #block(): boolean {
    const [start, count] = [this.#bit, this.#count]
    const first = bitsAt(this.#view, start)
    if ((first & 6) === 0 ? this.#stored() : this.#coded()) {
      if (first & 1) this.#takeBits(-this.#bit & 7)
      return (first & 1) === 0
    }
    // What was read in vain is not searched again, so that the time stays linear.
    const reached = this.#bit >> 3
    this.#bit = start
    this.#count = count
    this.#takeBytes(reached)
    return false
  }

  #stored(): boolean {
    const at = (this.#bit + 10) >> 3
    const length = this.#view.getUint16(at, true)
    if (at + 4 + length > this.#end || length + this.#view.getUint16(at + 2, true) !== 0xff_ff) return false
    this.#takeBytes(at + 4 + length)
    return true
  }

  #coded(): boolean {
    const behind = this.#codes.readHeader(this.#view, this.#bit)
    if (behind < 0 || behind > this.#end * 8) return false
    this.#symbols[this.#count++] = HEADER
    this.#takeBits(behind - this.#bit)
    this.#symbols[this.#count++] = CODED
    return this.#tokens()
  }

  #tokens(): boolean {
    const { literals, distances } = this.#codes
    const [view, symbols] = [this.#view, this.#symbols]
    const lastBit = this.#end * 8 - 1
    const most = this.#count + BLOCK_SYMBOLS
    let bit = this.#bit
    let count = this.#count
    let value = 0
    while (bit <= lastBit && count < most) {
      const bits = bitsAt(view, bit)
      const found = literals.read(bits)
      if (found === 0) break
      value = found >> 4
      bit += found & 15
      if (value < END_OF_BLOCK) {
        symbols[count++] = value
        continue
      }
      if (value === END_OF_BLOCK || value > 285) break
      const extra = LENGTH_EXTRA[value - 257] ?? 0
      const length = (LENGTH_FIRST[value - 257] ?? 0) + ((bits >> (found & 15)) & ((1 << extra) - 1))
      const far = distances.read(bitsAt(view, bit + extra))
      // The longest match has a second spelling, which symbols cannot tell from the usual one.
      if (far === 0 || far >> 4 > 29 || (length === 255 && value !== 285)) break
      bit += extra + (far & 15)
      const farExtra = DISTANCE_EXTRA[far >> 4] ?? 0
      symbols[count++] = LENGTH + length
      symbols[count++] = DISTANCE + (DISTANCE_FIRST[far >> 4] ?? 0) + (bitsAt(view, bit) & ((1 << farExtra) - 1))
      bit += farExtra
    }
    symbols[count] = END
    this.#count = count + 1
    this.#bit = bit
    return value === END_OF_BLOCK && bit <= lastBit + 1
  }

  #takeBits(count: number): void {
    for (let left = count; left > 0; left -= 8) {
      const some = Math.min(left, 8)
      this.#symbols[this.#count++] = BITS + (1 << some) + (bitsAt(this.#view, this.#bit) & ((1 << some) - 1))
      this.#bit += some
    }
  }

  /** Takes the rest of the present byte, and the bytes before `end`. */
  #takeBytes(end: number): void {
    this.#takeBits(-this.#bit & 7)
    const bytes = this.#window.subarray(this.#bit >> 3, Math.min(end, this.#end))
    this.#symbols.set(bytes, this.#count)
    this.#count += bytes.length
    this.#bit += bytes.length * 8
  }
}
