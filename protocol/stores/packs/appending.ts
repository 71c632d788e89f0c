/**
 * Appends records to the newest pack. A pack takes records only from the process that created it, and none after a sync has failed, so
 * nothing is ever appended behind a torn record.
 *
 * An append may rewrite the disk's sector in which the previous record ends, with the same bytes for that record. Like the write-ahead log
 * of Postgres, this relies on a disk that leaves a sector either old or new when the power fails.
 */
import { RegistryError } from '../../runtime/errors.js'
import { failpoint } from '../../runtime/failpoint.js'
import { closeFile, createFile } from '../blobs/descriptor.js'
import type { PackFolder } from './folder.js'
import type { NewRecord } from './format.js'
import type { PackInventory } from './inventory.js'
import type { Pack, SyncBytes } from './pack.js'

/** How the store makes things durable. After a sync has failed, all of these throw. */
export interface Durability {
  syncBytes: SyncBytes
  /** Syncs the names in the folder of the packs. */
  syncNames(): Promise<void>
  /** Syncs the names in the folder of the inventory. */
  syncInventory(): Promise<void>
  refuseAfterFailure(): void
}

/** A pack that has reached either limit takes no more records. */
const PACK_BYTES = 32 * 1024 * 1024
const PACK_RECORDS = 32_768

export class PackAppender {
  readonly #folder: PackFolder
  readonly #durability: Durability
  readonly #inventory: PackInventory
  #current: Pack | undefined

  constructor(folder: PackFolder, inventory: PackInventory, durability: Durability) {
    this.#inventory = inventory
    this.#folder = folder
    this.#durability = durability
  }

  /** The pack that takes the next records, if it exists already. */
  get current(): Pack | undefined {
    return this.#current
  }

  /** The next records go to a new pack. */
  retire(): void {
    this.#current = undefined
  }

  /** The records are durable, and can be found, when this returns. It must be called one at a time. */
  async append(records: readonly NewRecord[]): Promise<void> {
    this.#durability.refuseAfterFailure()
    this.#current ??= await this.#create()
    const pack = this.#current
    const first = pack.count
    try {
      const entries = await pack.append(records, (descriptor) => this.#sync(descriptor))
      this.#folder.index.add(pack, entries, first)
      await this.#inventory.note(pack, entries, first)
    } catch (error) {
      await pack.cut(first).catch(() => this.retire())
      throw error
    }
    if (pack.end >= PACK_BYTES || pack.count >= PACK_RECORDS) this.retire()
  }

  async #sync(descriptor: number): Promise<void> {
    failpoint('pack-written')
    await this.#durability.syncBytes(descriptor).catch((error: unknown) => {
      this.retire()
      throw error
    })
    failpoint('pack-synced')
  }

  async #create(): Promise<Pack> {
    const pack = this.#folder.next()
    const descriptor = await createFile(pack.path)
    if (descriptor === undefined) throw new RegistryError('conflict', 'The name of a new pack was taken')
    await closeFile(descriptor)
    failpoint('pack-created')
    await this.#durability.syncNames()
    this.#folder.packs.set(pack.number, pack)
    await this.#inventory.note(pack)
    return pack
  }
}
