/** Bytes and natural numbers in a row. A number takes seven bits in each byte, the lowest first. */
import { damagedPatch } from './symbols.js'

export class ColumnWriter {
  #bytes = new Uint8Array(1024)
  #length = 0

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length)
  }

  byte(value: number): void {
    if (this.#length === this.#bytes.length) {
      const larger = new Uint8Array(this.#length * 4)
      larger.set(this.#bytes)
      this.#bytes = larger
    }
    this.#bytes[this.#length++] = value
  }

  number(value: number): void {
    let rest = value
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.byte((rest & 127) | 128)
    this.byte(rest)
  }

  signed(value: number): void {
    this.number(value < 0 ? -2 * value - 1 : 2 * value)
  }
}

/** Every method throws `corrupt` behind the end. */
export class ColumnReader {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get hasMore(): boolean {
    return this.#at < this.#bytes.length
  }

  byte(): number {
    if (!this.hasMore) throw damagedPatch('a column ends too early')
    return this.#bytes[this.#at++] ?? 0
  }

  number(): number {
    for (let value = 0, weight = 1; weight < 2 ** 49; weight *= 128) {
      const byte = this.byte()
      value += (byte & 127) * weight
      if (byte < 128) return value
    }
    throw damagedPatch('a number is too large')
  }

  signed(): number {
    const value = this.number()
    return value & 1 ? -(value + 1) / 2 : value / 2
  }

  take(length: number): Uint8Array {
    if (length > this.#bytes.length - this.#at) throw damagedPatch('a column ends too early')
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }
}
