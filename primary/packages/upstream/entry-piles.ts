/** Divides the entries of a huge index among numbered piles on disk, so that each pile can be read alone, whatever the order of the index. */
import type { FileHandle } from 'node:fs/promises'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { pastLimit } from '../../../protocol/runtime/reading/budget.js'

interface EntryPile {
  /** The entries that are not in the file yet, each after its length. */
  open: Buffer
  filled: number
  written: { position: number; length: number }[]
  bytes: number
}

const OPEN_BYTES = 32 * 1024
const MOST_PILE_BYTES = 32 * 1024 * 1024
const PREFIX = 4
const READS_AT_ONCE = 8

export class EntryPiles {
  readonly #file: FileHandle
  readonly #piles = new Map<number, EntryPile>()
  #size = 0

  /** `file` is empty, and open for appending and reading. */
  constructor(file: FileHandle) {
    this.#file = file
  }

  get numbers(): Iterable<number> {
    return this.#piles.keys()
  }

  /** The result must be awaited before the next call, unless it is undefined. Throws `too_large`. */
  add(number: number, entry: Buffer): Promise<void> | undefined {
    const pile = this.#piles.get(number) ?? { open: Buffer.allocUnsafe(OPEN_BYTES), filled: 0, written: [], bytes: 0 }
    this.#piles.set(number, pile)
    pile.bytes += PREFIX + entry.length
    if (pile.bytes > MOST_PILE_BYTES) throw pastLimit('A group of packages', MOST_PILE_BYTES, 'bytes')
    pile.filled = pile.open.writeUInt32LE(entry.length, pile.filled)
    if (pile.filled + entry.length + PREFIX > OPEN_BYTES) return this.#write(pile, entry)
    pile.filled += entry.copy(pile.open, pile.filled)
    return undefined
  }

  /** The bytes of a pile, for `entriesOfPile`. */
  async read(number: number): Promise<Buffer> {
    const { open, filled, written = [], bytes = 0 } = this.#piles.get(number) ?? {}
    const all = Buffer.alloc(bytes)
    let at = 0
    const reads = new ParallelQueue(READS_AT_ONCE)
    await Promise.all(
      written.map(({ position, length }) => {
        const start = at
        at += length
        return reads.run(() => this.#file.read(all, start, length, position))
      }),
    )
    open?.copy(all, at, 0, filled)
    return all
  }

  async #write(pile: EntryPile, entry: Buffer): Promise<void> {
    const length = pile.filled + entry.length
    const { bytesWritten } = await this.#file.writev([pile.open.subarray(0, pile.filled), entry])
    if (bytesWritten < length) throw new Error('The disk has no room for the entries of an index')
    pile.written.push({ position: this.#size, length })
    pile.filled = 0
    this.#size += length
  }
}

export function* entriesOfPile(pile: Buffer): Generator<Buffer, void, undefined> {
  for (let at = 0; at < pile.length;) {
    const start = at + PREFIX
    at = start + pile.readUInt32LE(at)
    yield pile.subarray(start, at)
  }
}
