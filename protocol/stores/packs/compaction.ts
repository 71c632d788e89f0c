/**
 * Gives the space of erased records back. A pack is emptied from its end in small steps: the last live records are appended to the newest
 * pack, and once they are durable there, the old file is cut off before them. A crash leaves at most the records of one step twice.
 *
 * A step needs room only for itself. On a full disk it gets that room from the file `spare`, which holds nothing else.
 */
import { stat, writeFile } from 'node:fs/promises'
import { RegistryError } from '../../runtime/errors.js'
import { failpoint } from '../../runtime/failpoint.js'
import { removeFile } from '../blobs/descriptor.js'
import type { PackAppender } from './appending.js'
import type { PackFolder } from './folder.js'
import { blobAt, digestOfBytes, HEADER_BYTES, type NewRecord } from './format.js'
import type { PackInventory } from './inventory.js'
import type { Pack } from './pack.js'

/** Waste is tolerated up to this share of the live bytes, so that a freed byte costs at most four copied ones. */
const WASTE_SHARE = 1 / 4
const LEAST_WASTE_BYTES = 256 * 1024
/** Each start of the process begins a new pack. Small ones are merged when there are many. */
const SMALL_PACK_BYTES = 1024 * 1024
const MOST_SMALL_PACKS = 16
/** A step moves one record, or as many as fit into this. */
const STEP_BYTES = 256 * 1024
const SPARE_BYTES = 2 * STEP_BYTES

/** The most steps that it takes to free so many bytes. */
export function stepsToFree(bytes: number): number {
  return Math.floor(bytes / WASTE_SHARE / STEP_BYTES)
}

export class Compaction {
  readonly #folder: PackFolder
  readonly #appender: PackAppender
  readonly #inventory: PackInventory
  readonly #spare: string
  /** Packs that could not be read or cut, and are left as they are. */
  readonly #stuck = new WeakSet<Pack>()
  #emptying: Pack | undefined
  #hasSpare = false

  constructor(folder: PackFolder, inventory: PackInventory, appender: PackAppender) {
    this.#inventory = inventory
    this.#folder = folder
    this.#appender = appender
    this.#spare = `${folder.path}/spare`
  }

  /** The waste that there is, and the waste that may stay. */
  get waste(): { bytes: number; toleratedBytes: number } {
    let [bytes, liveBytes] = [0, 0]
    for (const pack of this.#folder.packs.values()) {
      bytes += pack.wastedBytes
      liveBytes += pack.liveBytes
    }
    return { bytes, toleratedBytes: Math.max(LEAST_WASTE_BYTES, liveBytes * WASTE_SHARE) }
  }

  /** Does one step; false if there is nothing to do. Without `mayMove`, it only removes packs that hold nothing. */
  async step(mayMove: boolean): Promise<boolean> {
    const packs = [...this.#folder.packs.values()].filter((pack) => !this.#stuck.has(pack) && !pack.problem)
    const pack = packs.find(({ liveCount }) => liveCount === 0) ?? (mayMove ? this.#choose(packs) : undefined)
    if (!pack) return false
    if (pack === this.#appender.current) this.#appender.retire()
    if (pack.liveCount > 0) await this.#moveLast(pack)
    else {
      await this.#inventory.release(pack.name)
      await this.#orStuck(pack, () => pack.remove())
      this.#folder.packs.delete(pack.number)
    }
    return true
  }

  /** Creates the spare file once there is something to compact. A disk without room for it is tried again later. */
  async keepSpare(): Promise<void> {
    if (this.#hasSpare || this.#folder.packs.size === 0) return
    try {
      const there = await stat(this.#spare).catch(() => undefined)
      if (there?.size !== SPARE_BYTES) await writeFile(this.#spare, Buffer.alloc(SPARE_BYTES, 1), { mode: 0o640 })
      this.#hasSpare = true
    } catch {
      // What was written of the file is still of use.
    }
  }

  #choose(packs: readonly Pack[]): Pack | undefined {
    if (this.#emptying && packs.includes(this.#emptying)) return this.#emptying
    const { bytes, toleratedBytes } = this.waste
    const share = (pack: Pack): number => pack.wastedBytes / pack.end
    const [worst] = bytes > toleratedBytes ? packs.toSorted((a, b) => share(b) - share(a)) : []
    const small = packs.filter(({ end }) => end < SMALL_PACK_BYTES)
    if (worst && worst.wastedBytes > worst.liveBytes * WASTE_SHARE) this.#emptying = worst
    else this.#emptying = small.length > MOST_SMALL_PACKS ? small[0] : undefined
    return this.#emptying
  }

  async #moveLast(pack: Pack): Promise<void> {
    const { first, records } = await this.#orStuck(pack, () => lastRecords(pack))
    if (records.length > 0) await this.#append(records)
    failpoint('records-moved')
    await this.#inventory.release(pack.name)
    await this.#orStuck(pack, () => pack.cut(first))
    failpoint('pack-cut')
  }

  async #append(records: readonly NewRecord[]): Promise<void> {
    try {
      await this.#appender.append(records)
    } catch (error) {
      if (!(error instanceof RegistryError && error.code === 'disk_full')) throw error
      this.#hasSpare = false
      await removeFile(this.#spare)
      await this.#appender.append(records)
    }
  }

  async #orStuck<T>(pack: Pack, work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      if (error instanceof RegistryError && error.code === 'disk_failed') this.#stuck.add(pack)
      throw error
    }
  }
}

/** The live records from the ordinal `first` on. If the pack ends with erased records, there are none, so that these are cut off first. */
async function lastRecords(pack: Pack): Promise<{ first: number; records: NewRecord[] }> {
  await pack.requireWhole()
  let first = pack.count
  while (first > 0 && !pack.isLive(first - 1)) first--
  if (first < pack.count) return { first, records: [] }
  const ordinals: number[] = []
  for (let bytes = 0; first > 0; first--) {
    if (!pack.isLive(first - 1)) continue
    bytes += HEADER_BYTES + pack.sizeOf(first - 1)
    if (bytes > STEP_BYTES && ordinals.length > 0) break
    ordinals.unshift(first - 1)
  }
  const table = await pack.table()
  const read = async (ordinal: number): Promise<NewRecord[]> => {
    const { digest, size, writtenAtMs } = blobAt(table, ordinal)
    const bytes = await pack.bytesOf(ordinal)
    // A damaged record is moved as it is, so that it can still be healed. One that was erased just before a crash has no mark yet.
    const exists = digestOfBytes(bytes) === digest || (await pack.describe(ordinal)) !== undefined
    return exists ? [{ digest, writtenAtMs, bytes: Buffer.concat([bytes], size) }] : []
  }
  return { first, records: (await Promise.all(ordinals.map(read))).flat() }
}
