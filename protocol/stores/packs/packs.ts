/**
 * Keeps small blobs in shared files, so that one sync serves all writers who are waiting, and a blob takes little more disk than its bytes.
 *
 * - Whatever changes a pack runs in one queue, one task at a time. Reads run beside it, and verify what they get. A read that fails is
 *   repeated in the queue, where no record moves.
 * - A write is acknowledged after its record is synced. Writing a blob that is there appends it again, which renews its time and replaces
 *   damaged bytes.
 * - A record is destroyed only if its blob is deleted, or after a later record of the blob is synced.
 * - After a crash, a blob may have several records. Any intact one is read, and deleting the blob erases all of them.
 * - A start compares the packs with the inventory, and reports damage (damage.ts).
 */
import { rename } from 'node:fs/promises'
import { setImmediate } from 'node:timers/promises'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { failpoint } from '../../runtime/failpoint.js'
import { SerialQueue } from '../../runtime/turn.js'
import { BlockingReads } from '../blobs/blocking-reads.js'
import { isUnreadable } from '../blobs/descriptor.js'
import type { BlobLayout } from '../blobs/layout.js'
import type { ListedBlob } from '../blobs/store.js'
import { type Durability, PackAppender } from './appending.js'
import { Compaction, stepsToFree } from './compaction.js'
import type { PackDamage } from './damage.js'
import { PackFolder } from './folder.js'
import { blobAt, digestOfBytes, ENTRY_BYTES, HEADER_BYTES, OVERHEAD_BYTES } from './format.js'
import { PackInventory } from './inventory.js'
import { renumberDuplicates } from './numbering.js'
import type { Pack } from './pack.js'
import type { PackedRecord } from './record-index.js'
import { RecordVerifier, type VerifyingOptions } from './verifying.js'

export interface PacksOptions extends VerifyingOptions {
  /** Receives errors of background work. */
  onFault: (error: unknown) => void
}

/** Requests that are carried out together. */
interface Batch<T, R> {
  items: T[]
  bytes: number
  done: Promise<R>
}

interface Deletion {
  digest: Digest
  writtenBeforeMs: number
}

const BATCH_BYTES = 4 * 1024 * 1024
const BATCH_DELETIONS = 256
/** How long after a change the packs are compacted and sealed. */
const UPKEEP_MS = 5_000
/** The least time between two attempts to write a deleted pack again. A scrub asks for each of its blobs. */
const REATTACH_MS = 10_000

export class Packs {
  readonly #folder: PackFolder
  readonly #inventory: PackInventory
  readonly #durability: Durability
  readonly #appender: PackAppender
  readonly #compaction: Compaction
  readonly #verifier: RecordVerifier
  readonly #onFault: (error: unknown) => void
  readonly #now: () => number
  readonly #queue = new SerialQueue()
  readonly #blocking = new BlockingReads()
  readonly #reattaching = new WeakMap<Pack, { atMs: number; done: Promise<void> }>()
  #writes: Batch<[Digest, Uint8Array], void> | undefined
  #deletions: Batch<Deletion, boolean[]> | undefined
  #compacting: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  #damage: PackDamage[] = []
  /** Tells which damaged pack held a blob. */
  #formerPack: ((digest: Digest) => string | undefined) | undefined
  #listings = 0
  #isClosed = false

  constructor(layout: Pick<BlobLayout, 'packs' | 'inventory'>, durability: Durability, options: PacksOptions) {
    this.#folder = new PackFolder(layout.packs)
    this.#inventory = new PackInventory(layout.inventory, durability.syncInventory)
    this.#durability = durability
    this.#appender = new PackAppender(this.#folder, this.#inventory, durability)
    this.#compaction = new Compaction(this.#folder, this.#inventory, this.#appender)
    this.#verifier = new RecordVerifier(options)
    this.#onFault = options.onFault
    this.#now = options.now
  }

  async start(): Promise<void> {
    await this.#inventory.load()
    if (await renumberDuplicates(this.#folder.path, this.#inventory)) await this.#durability.syncNames()
    const { expected } = this.#inventory
    await this.#folder.load({ verifies: true, expected })
    const found = new Map([...this.#folder.packs.values()].map(({ name, problem }) => [name, problem]))
    this.#damage = [...new Set([...expected.keys(), ...found.keys()])].sort().flatMap((pack) => {
      const problem = found.has(pack) ? found.get(pack) : 'missing'
      return problem ? { pack, problem } : []
    })
    if (this.#damage.length > 0)
      this.#formerPack = await this.#inventory.contentsOf(this.#damage.map(({ pack }) => pack))
    // This also syncs the records that a killed process left in the system's memory, before anybody relies on them.
    await this.#sealAll()
    if (this.#folder.packs.size > 0) this.#planUpkeep()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    await this.#queue.run(async () => this.#appender.retire())
    await this.#sealAll()
    this.#folder.close()
  }

  /** What the start has found, until it is accepted. */
  get damage(): readonly PackDamage[] {
    return this.#damage
  }

  /** The name of the pack that holds a blob, or of the damaged one that held it. */
  packOf(digest: Digest): string | undefined {
    return this.#folder.index.find(digest)[0]?.pack.name ?? this.#formerPack?.(digest)
  }

  /** Gives up what damaged packs have lost, and takes them into use again. A file without a readable record is set aside, not deleted. */
  async acceptDamage(): Promise<void> {
    if (this.#damage.length === 0) return
    await this.#queue.run(async () => {
      for (const { pack } of this.#damage) await this.#inventory.release(pack)
      for (const pack of this.#folder.packs.values()) {
        if (pack.problem === 'unreadable' && pack.count === 0) {
          await rename(pack.path, `${pack.path}.damaged`).catch(this.#onFault)
          this.#folder.packs.delete(pack.number)
        }
        pack.problem = undefined
      }
      this.#damage = []
      this.#formerPack = undefined
    })
    await this.#sealAll()
    this.#planUpkeep()
  }

  /** Total size of the blobs, and the disk space that they may go on taking beyond that. */
  get usage(): { blobBytes: number; overheadBytes: number } {
    let [count, liveBytes] = [0, 0]
    for (const pack of this.#folder.packs.values()) {
      count += pack.liveCount
      liveBytes += pack.liveBytes
    }
    const { bytes, toleratedBytes } = this.#compaction.waste
    const overheadBytes = count * OVERHEAD_BYTES + Math.min(bytes, toleratedBytes)
    return { blobBytes: liveBytes - count * HEADER_BYTES, overheadBytes }
  }

  /** The blob is durable when this returns. The bytes must not change until then. */
  write(digest: Digest, bytes: Uint8Array): Promise<void> {
    if (!this.#writes || this.#writes.bytes >= BATCH_BYTES) this.#writes = this.#batch((all) => this.#writeAll(all))
    this.#writes.items.push([digest, bytes])
    this.#writes.bytes += HEADER_BYTES + bytes.length
    return this.#writes.done
  }

  /** Erases the records of a blob that were written before a time; false if there is none. */
  async delete(digest: Digest, writtenBeforeMs: number): Promise<boolean> {
    if (this.#folder.index.find(digest).length === 0) return false
    if (!this.#deletions || this.#deletions.items.length >= BATCH_DELETIONS) {
      this.#deletions = this.#batch((all) => this.#deleteAll(all))
      // Later writes must not overtake the deletion.
      this.#writes = undefined
    }
    const { items, done } = this.#deletions
    const at = items.push({ digest, writtenBeforeMs }) - 1
    return (await done)[at] === true
  }

  async has(digest: Digest): Promise<boolean> {
    for (const { pack, ordinal } of this.#folder.index.find(digest))
      if (this.#blocking.run(() => pack.digestNow(ordinal)) === digest) return true
    return (await this.#look(digest, async (record) => (await holds(record, digest)) || undefined)) === true
  }

  /** The verified bytes of a blob. `isThorough`: they are hashed even if they were recently, and their pack must be in the folder. */
  async read(stored: StoredBlob, isThorough = false): Promise<Uint8Array | 'damaged' | undefined> {
    if (isThorough)
      for (const { pack } of this.#folder.index.find(stored.digest)) if (pack.isDetached) await this.#reattach(pack)
    const bytes = await this.#look(stored.digest, async (record) => {
      const read = await record.pack.bytesOf(record.ordinal)
      return this.#verifier.matches(record, stored, read, isThorough) ? read : undefined
    })
    return bytes ?? ((await this.has(stored.digest)) ? 'damaged' : undefined)
  }

  /** Like `read`, but without waiting. undefined: use `read`. */
  readNow(stored: StoredBlob): Uint8Array | undefined {
    for (const record of this.#folder.index.find(stored.digest)) {
      const bytes = this.#blocking.run(() => record.pack.bytesNow(record.ordinal))
      if (bytes && this.#verifier.matches(record, stored, bytes)) return bytes
    }
    return undefined
  }

  /** The bytes of a blob whose root is not known. They are damaged only if no record has intact ones. */
  async unverified(digest: Digest): Promise<Uint8Array | undefined> {
    const intact = await this.#look(digest, async ({ pack, ordinal }) => {
      const bytes = await pack.bytesOf(ordinal)
      return digestOfBytes(bytes) === digest ? bytes : undefined
    })
    const damaged = async (record: PackedRecord) =>
      (await holds(record, digest)) ? record.pack.bytesOf(record.ordinal) : undefined
    return intact ?? this.#look(digest, damaged)
  }

  /**
   * Records move only to later places, and the list goes on until it has reached the last, so it misses no blob that exists all the while.
   * Compaction in the background waits for it, since a blob that moves is listed twice.
   */
  async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    this.#listings++
    try {
      for (const pack of this.#folder.packs.values())
        for (let ordinal = 0; ordinal < pack.count && pack.liveCount > 0;) {
          const table = await this.#queue.run(async () => (pack.liveCount > 0 ? pack.table() : Buffer.alloc(0)))
          for (; ordinal * ENTRY_BYTES < table.length; ordinal++) if (pack.isLive(ordinal)) yield blobAt(table, ordinal)
        }
    } finally {
      this.#listings--
      if (this.#folder.packs.size > 0) this.#planUpkeep()
    }
  }

  /** Resolves when the packs waste no more space than is tolerated. */
  compact(): Promise<void> {
    this.#compacting ??= this.#compact(() => true).finally(() => {
      this.#compacting = undefined
    })
    return this.#compacting
  }

  /** Hands every blob to `keep`, which must store it durably elsewhere, and removes each pack after that. Nothing else may run meanwhile. */
  async drain(keep: (blobs: readonly ListedBlob[]) => Promise<void>): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    for (const pack of this.#folder.packs.values()) {
      const table = await pack.table()
      const ordinals = Array.from({ length: pack.count }, (_, ordinal) => ordinal)
      await keep(ordinals.filter((ordinal) => pack.isLive(ordinal)).map((ordinal) => blobAt(table, ordinal)))
      failpoint('pack-unpacked')
      await this.#inventory.release(pack.name)
      // Bytes that could not be read may still be of use to somebody.
      if (pack.problem !== 'unreadable') await pack.remove()
      this.#folder.packs.delete(pack.number)
    }
  }

  /** Opens a batch, which takes requests until its turn has come, and at least those of this turn of the event loop. */
  #batch<T, R>(run: (items: T[]) => Promise<R>): Batch<T, R> {
    const items: T[] = []
    const done = this.#queue.run(async () => {
      await setImmediate()
      if (this.#writes?.items === items) this.#writes = undefined
      if (this.#deletions?.items === items) this.#deletions = undefined
      this.#planUpkeep()
      return run(items)
    })
    return { items, bytes: 0, done }
  }

  async #writeAll(writes: readonly [Digest, Uint8Array][]): Promise<void> {
    if (this.#compacting) await this.#keepUp(writes).catch(this.#onFault)
    const writtenAtMs = this.#now()
    const records = [...new Map(writes)].map(([digest, bytes]) => ({ digest, bytes, writtenAtMs }))
    const earlier = records.flatMap(({ digest }) =>
      this.#folder.index.find(digest).map((record) => ({ digest, record })),
    )
    await this.#appender.append(records)
    if (earlier.length === 0) return
    // An earlier record that stays does no harm.
    await Promise.all(earlier.map(({ digest, record }) => ifBefore(record, digest, Number.POSITIVE_INFINITY)))
      .then((replaced) => eraseAll(replaced.flat()))
      .catch(this.#onFault)
  }

  /** While somebody waits for space, a large batch first frees as much as it takes, so that writes cannot outrun compaction. */
  async #keepUp(writes: readonly [Digest, Uint8Array][]): Promise<void> {
    let steps = stepsToFree(writes.reduce((sum, [, bytes]) => sum + bytes.length, 0))
    while (steps-- > 0 && (await this.#compaction.step(true)));
  }

  async #deleteAll(deletions: readonly Deletion[]): Promise<boolean[]> {
    const doomed = await Promise.all(
      deletions.map(async ({ digest, writtenBeforeMs }) => {
        const records = this.#folder.index.find(digest)
        return (await Promise.all(records.map((record) => ifBefore(record, digest, writtenBeforeMs)))).flat()
      }),
    )
    await eraseAll(doomed.flat())
    return doomed.map((records) => records.length > 0)
  }

  /** The open descriptor may be the last copy of the pack, and would be lost with the process. */
  #reattach(pack: Pack): Promise<void> {
    const last = this.#reattaching.get(pack)
    if (last && this.#now() - last.atMs < REATTACH_MS) return last.done
    const done = this.#queue.run(async () => {
      if (pack.isDetached) {
        this.#onFault(new Error(`The pack ${pack.path} was removed or replaced while it was in use`))
        await pack.reattach(this.#durability.syncBytes)
        await this.#durability.syncNames()
      }
      this.#reattaching.delete(pack)
    })
    this.#reattaching.set(pack, { atMs: this.#now(), done })
    return done
  }

  /** Returns the first result for a record that may hold the blob. */
  async #look<T>(digest: Digest, at: (record: PackedRecord) => Promise<T | undefined>): Promise<T | undefined> {
    const attempt = async (records: readonly PackedRecord[]): Promise<T | undefined> => {
      let failure: unknown
      for (const record of records)
        try {
          const result = await at(record)
          if (result !== undefined) return result
        } catch (error) {
          // A later record may have replaced one in a bad sector.
          if (!isUnreadable(error)) throw error
          failure = error
        }
      if (failure) throw failure
      return undefined
    }
    const records = this.#folder.index.find(digest)
    if (records.length === 0) return undefined
    return (await attempt(records)) ?? this.#queue.run(() => attempt(this.#folder.index.find(digest)))
  }

  #planUpkeep(): void {
    if (this.#timer || this.#isClosed) return
    this.#timer = setTimeout(async () => {
      this.#timer = undefined
      await this.#compact(() => this.#listings === 0).catch(this.#onFault)
      if (!this.#isClosed) await this.#sealAll()
    }, UPKEEP_MS).unref()
  }

  /** Each step is a task of its own, so that writes wait for one step at most. */
  async #compact(mayMove: () => boolean): Promise<void> {
    while (await this.#queue.run(async () => !this.#isClosed && this.#compaction.step(mayMove())));
    await this.#queue.run(async () => this.#isClosed || this.#compaction.keepSpare())
  }

  /** Seals packs, and brings the inventory up to date. A pack that cannot be sealed loses nothing: the next start reads its records. */
  async #sealAll(): Promise<void> {
    const isDue = (pack: Pack): boolean =>
      !(pack.isSealed && this.#inventory.knows(pack)) &&
      !pack.problem &&
      pack !== this.#appender.current &&
      this.#folder.packs.has(pack.number)
    const seal = async (pack: Pack): Promise<void> => {
      if (!pack.isSealed) await pack.seal(this.#durability.syncBytes)
      await this.#inventory.note(pack)
    }
    for (const pack of [...this.#folder.packs.values()].filter(isDue))
      await this.#queue.run(async () => isDue(pack) && seal(pack)).catch(this.#onFault)
  }
}

async function holds({ pack, ordinal }: PackedRecord, digest: Digest): Promise<boolean> {
  return (await pack.describe(ordinal))?.digest === digest
}

/** The record, if it belongs to the blob and was written before a time. The table also knows records that were erased before a crash. */
async function ifBefore(record: PackedRecord, digest: Digest, writtenBeforeMs: number): Promise<PackedRecord[]> {
  const blob = (await record.pack.describe(record.ordinal)) ?? (await record.pack.listed(record.ordinal))
  return blob?.digest === digest && blob.writtenAtMs < writtenBeforeMs ? [record] : []
}

async function eraseAll(records: readonly PackedRecord[]): Promise<void> {
  const ordinals = new Map<Pack, Set<number>>()
  for (const { pack, ordinal } of records) ordinals.set(pack, (ordinals.get(pack) ?? new Set<number>()).add(ordinal))
  for (const [pack, some] of ordinals) await pack.erase([...some])
  if (records.length > 0) failpoint('records-erased')
}
