/**
 * The damage that the primary knows its stored files to have: packs that the start found wrong, blobs that could not be repaired, and a
 * failed check. The alarm lasts until a check of all files has found that nothing is lost.
 */

import type { Digest } from '../../../protocol/contract/records/files.js'
import type { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { BlobDamage } from '../../../protocol/stores/disk/healing.js'
import type { PackDamage } from '../../../protocol/stores/packs/damage.js'

type AlarmDisk = Pick<DiskBlobs, 'damagedPacks' | 'acceptDamage'>

export const CHECK_REMEDY = 'Run `cairn storage check`, which names the files and repairs them from nodes and backups'
const MOST_LOST = 10_000

export class StoreAlarm {
  /** Whether the last check of all files has found lost ones. */
  hasFailedCheck = false
  readonly #disk: AlarmDisk
  readonly #lost = new Set<Digest>()
  readonly #watchers = new Set<(damage: BlobDamage) => void>()

  constructor(disk: AlarmDisk) {
    this.#disk = disk
  }

  get isRaised(): boolean {
    return this.hasFailedCheck || this.#lost.size > 0 || this.packs.length > 0
  }

  get packs(): readonly PackDamage[] {
    return this.#disk.damagedPacks
  }

  /** The blobs that were found damaged or missing, and could not be repaired. */
  get lost(): ReadonlySet<Digest> {
    return this.#lost
  }

  note(damage: BlobDamage): void {
    if (damage.healed && damage.cause === undefined) this.#lost.delete(damage.digest)
    else if (this.#lost.size < MOST_LOST) this.#lost.add(damage.digest)
    for (const watcher of this.#watchers) watcher(damage)
  }

  /** The blob was written again. */
  forget(digest: Digest): void {
    this.#lost.delete(digest)
  }

  /** Returns the function that ends the watch. */
  watch(watcher: (damage: BlobDamage) => void): () => void {
    this.#watchers.add(watcher)
    return () => this.#watchers.delete(watcher)
  }

  /** Ends the alarm after a check that found no loss. `lostBefore`: the value of `lost` when the check began. */
  async clear(lostBefore: readonly Digest[]): Promise<void> {
    await this.#disk.acceptDamage()
    for (const digest of lostBefore) this.#lost.delete(digest)
  }
}
