/**
 * A set of texts that keeps only 53 bits of the SHA-256 of each, so that a million texts of any length take 16 MiB. Among a million, a new
 * text is mistaken for a known one with a probability of 1 in 9 billion.
 */
import { createHash } from 'node:crypto'

/** Each table grows by itself, so that no single growth takes long. */
const TABLES = 64

export class Fingerprints {
  /** Open addressing; 0 is a free slot. */
  readonly #tables = new Map<number, { slots: Float64Array; size: number }>()

  has(text: string): boolean {
    const print = fingerprintOf(text)
    const slots = this.#tables.get(print % TABLES)?.slots
    return slots?.[slotOf(slots, print)] === print
  }

  /** Returns whether the text is new. */
  add(text: string): boolean {
    const print = fingerprintOf(text)
    const table = this.#tables.get(print % TABLES) ?? { slots: new Float64Array(8), size: 0 }
    this.#tables.set(print % TABLES, table)
    const { slots } = table
    const slot = slotOf(slots, print)
    if (slots[slot] === print) return false
    slots[slot] = print
    if (++table.size < slots.length * 0.75) return true
    table.slots = new Float64Array(slots.length * 2)
    for (const known of slots) if (known !== 0) table.slots[slotOf(table.slots, known)] = known
    return true
  }
}

function fingerprintOf(text: string): number {
  return Number(createHash('sha256').update(text).digest().readBigUInt64BE() >> 11n) || 1
}

function slotOf(slots: Float64Array, print: number): number {
  let slot = Math.floor(print / TABLES) % slots.length
  while (slots[slot] !== 0 && slots[slot] !== print) slot = (slot + 1) % slots.length
  return slot
}
