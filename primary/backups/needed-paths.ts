/**
 * The paths that backups need, in a hash table of 16 to 32 bytes for each. It knows 52 bits of a path's digest, so it never misses a path
 * that was added, and very rarely takes another for needed.
 */
import { randomInt } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { mixed } from '../../protocol/runtime/hash32.js'

const FREE = 0

export class NeededPaths {
  #slots = new Float64Array(1024)
  #size = 0
  /** Keeps publishers from choosing blobs that crowd into the same slots. */
  readonly #seed = randomInt(2 ** 32)

  add(path: string): void {
    this.#insert(markOf(path))
    if (this.#size * 2 <= this.#slots.length) return
    const marks = this.#slots
    this.#slots = new Float64Array(marks.length * 2)
    this.#size = 0
    for (const mark of marks) if (mark !== FREE) this.#insert(mark)
  }

  has(path: string): boolean {
    return this.#slots[this.#slotOf(markOf(path))] !== FREE
  }

  #insert(mark: number): void {
    const slot = this.#slotOf(mark)
    if (this.#slots[slot] === FREE) this.#size++
    this.#slots[slot] = mark
  }

  /** The slot that has the mark, or the free one in which it belongs. */
  #slotOf(mark: number): number {
    const mask = this.#slots.length - 1
    let slot = mixed(mixed(mark ^ this.#seed) ^ (mark / 2 ** 32)) & mask
    while (this.#slots[slot] !== FREE && this.#slots[slot] !== mark) slot = (slot + 1) & mask
    return slot
  }
}

/** A path ends with a digest. Its folders tell the recovery key and the kind of file. */
function markOf(path: string): number {
  return 1 + crc32(path.slice(0, -64)) + Number.parseInt(path.slice(-13), 16)
}
