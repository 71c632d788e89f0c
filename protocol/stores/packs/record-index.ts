/**
 * Finds the records that may hold a blob. It is a hash table in typed arrays, about 20 bytes for each record, and knows only 40 bits of each
 * digest: the caller must check what it finds. Records are never removed; those that are no longer live are skipped, and left out when a
 * table is rebuilt. There are 256 tables, so that rebuilding one takes a fraction of a millisecond.
 */
import { randomInt } from 'node:crypto'
import { mixed } from '../../runtime/hash32.js'
import { ENTRY_BYTES } from './format.js'
import type { Pack } from './pack.js'

export type IndexedPack = Pick<Pack, 'number' | 'isLive'>

export interface PackedRecord<P extends IndexedPack = Pack> {
  pack: P
  ordinal: number
}

/** A slot holds a key, the number of a pack, and an ordinal. Packs are numbered from 1, so 0 marks a free slot. */
const WORDS = 3
const TABLES = 256
const FULL = 0.8
const AFTER_GROWTH = 0.45
const WHEN_EXPECTED = 0.6
const NO_SLOTS = new Uint32Array(0)

export class RecordIndex<P extends IndexedPack = Pack> {
  readonly #packs: ReadonlyMap<number, P>
  readonly #tables: Uint32Array[] = Array.from({ length: TABLES }, () => NO_SLOTS)
  readonly #taken = new Uint32Array(TABLES)
  /** Keeps publishers from choosing blobs that crowd into the same slots. */
  readonly #seed = randomInt(2 ** 32)

  constructor(packs: ReadonlyMap<number, P>) {
    this.#packs = packs
  }

  /** Makes room for so many records in all, which is several times as fast as growing step by step. */
  expect(records: number): void {
    for (let table = 0; table < TABLES; table++) this.#rebuild(table, Math.ceil(records / TABLES / WHEN_EXPECTED))
  }

  /** Adds the live records among `entries`, which begin at an ordinal of the pack. */
  add(pack: P, entries: Buffer, first: number): void {
    const view = new DataView(entries.buffer, entries.byteOffset, entries.length)
    for (let at = 0, ordinal = first; at < entries.length; at += ENTRY_BYTES, ordinal++) {
      if (!pack.isLive(ordinal)) continue
      const table = view.getUint8(at)
      if ((this.#taken[table] ?? 0) + 1 > (this.#slots(table).length / WORDS) * FULL) this.#rebuild(table)
      this.#insert(table, this.#key(view.getUint32(at + 1), view.getUint32(at + 5)), pack.number, ordinal)
    }
  }

  /** `digest`: in lowercase hexadecimal. Only its first 18 digits are used. */
  find(digest: string): PackedRecord<P>[] {
    const found: PackedRecord<P>[] = []
    const slots = this.#slots(hexAt(digest, 0, 2))
    if (slots.length === 0) return found
    const key = this.#key(hexAt(digest, 2, 10), hexAt(digest, 10, 18))
    for (let at = home(key, slots); slots[at + 1] !== 0; at = next(at, slots)) {
      const pack = slots[at] === key ? this.#livePack(slots, at) : undefined
      if (pack) found.push({ pack, ordinal: slots[at + 2] ?? 0 })
    }
    return found
  }

  /** A blob that is written again and again reuses the slots of its erased records. */
  #insert(table: number, key: number, pack: number, ordinal: number): void {
    const slots = this.#slots(table)
    let at = home(key, slots)
    while (slots[at + 1] !== 0 && (slots[at] !== key || this.#livePack(slots, at))) at = next(at, slots)
    if (slots[at + 1] === 0) this.#taken[table] = (this.#taken[table] ?? 0) + 1
    slots[at] = key
    slots[at + 1] = pack
    slots[at + 2] = ordinal
  }

  #rebuild(table: number, leastSlots = 0): void {
    const old = this.#slots(table)
    const live: number[] = []
    for (let at = 0; at < old.length; at += WORDS) if (this.#livePack(old, at)) live.push(at)
    this.#tables[table] = new Uint32Array(WORDS * Math.max(leastSlots, Math.ceil((live.length + 4) / AFTER_GROWTH)))
    this.#taken[table] = 0
    for (const at of live) this.#insert(table, old[at] ?? 0, old[at + 1] ?? 0, old[at + 2] ?? 0)
  }

  #livePack(slots: Uint32Array, at: number): P | undefined {
    const pack = this.#packs.get(slots[at + 1] ?? 0)
    return pack?.isLive(slots[at + 2] ?? 0) ? pack : undefined
  }

  #slots(table: number): Uint32Array {
    return this.#tables[table] ?? NO_SLOTS
  }

  #key(first: number, second: number): number {
    return mixed(mixed(first ^ this.#seed) ^ second)
  }
}

function home(key: number, slots: Uint32Array): number {
  return Math.floor((key / 2 ** 32) * (slots.length / WORDS)) * WORDS
}

function next(at: number, slots: Uint32Array): number {
  return at + WORDS === slots.length ? 0 : at + WORDS
}

/** The number that some lowercase hexadecimal digits of a text spell. */
export function hexAt(text: string, start: number, end: number): number {
  let value = 0
  for (let at = start; at < end; at++) {
    const code = text.charCodeAt(at)
    value = (value << 4) | ((code & 15) + (code > 64 ? 9 : 0))
  }
  return value
}
