/**
 * Decides which of the files that all sync policies want together fit into the cache: pinned ones first, and then the newest. The same
 * records give the same plan, so a repeated run fetches nothing again. Files that cannot fit any more are forgotten while they are added.
 */

import type { Digest } from '../../protocol/contract/records/files.js'
import type { SyncShortage } from '../../protocol/contract/wire/sync-policy.js'
import { bytesOnDisk } from '../../protocol/stores/cache/cache.js'
import type { QueuedFetch } from './fetch-queue.js'

export interface PlannedFile {
  digest: Digest
  size: number
  /** How new it is, in milliseconds since 1970. */
  ms: number
  isPinned: boolean
  isHere: boolean
  /** Set if it is missing, and a policy fetches it now. */
  fetch: QueuedFetch | undefined
}

export interface FinishedPlan {
  /** What fits, the most important first. */
  digests: Digest[]
  fetches: QueuedFetch[]
  shortage: SyncShortage | undefined
  /** The time of the newest file for which there was no room left. */
  cutoffMs: number
}

const FIRST_TRIM = 50_000

export class SyncPlan {
  readonly #capacity: number
  readonly #mostFetches: number
  #files = new Map<Digest, PlannedFile>()
  #trimAt = FIRST_TRIM
  #leftOutBytes = 0
  #cutoffMs = Number.NEGATIVE_INFINITY

  /** `capacity`: the bytes that the cache holds at most. `mostFetches`: a later run finds the further ones. */
  constructor(capacity: number, mostFetches: number) {
    this.#capacity = capacity
    this.#mostFetches = mostFetches
  }

  has(digest: Digest): boolean {
    return this.#files.has(digest)
  }

  add(file: PlannedFile): void {
    const same = this.#files.get(file.digest)
    if (same) {
      same.ms = Math.max(same.ms, file.ms)
      same.isPinned ||= file.isPinned
      same.fetch ??= file.fetch
    } else this.#files.set(file.digest, file)
    if (this.#files.size < this.#trimAt) return
    this.#files = new Map(this.#fitting(this.#capacity).map((one) => [one.digest, one]))
    this.#trimAt = Math.max(FIRST_TRIM, 2 * this.#files.size)
  }

  /** `room`: the bytes that the cache has for these files. */
  finish(room: number): FinishedPlan {
    const files = this.#fitting(room)
    const wanted = files.reduce((sum, { size }) => sum + bytesOnDisk(size), this.#leftOutBytes)
    return {
      digests: files.map(({ digest }) => digest),
      fetches: files.flatMap(({ fetch }) => fetch ?? []),
      shortage: this.#leftOutBytes > 0 ? { wanted, room: Math.max(0, room) } : undefined,
      cutoffMs: this.#cutoffMs,
    }
  }

  #fitting(room: number): PlannedFile[] {
    const fitting: PlannedFile[] = []
    let [left, fetches] = [room, 0]
    for (const file of [...this.#files.values()].sort((a, b) => rankOf(b) - rankOf(a) || b.ms - a.ms || 0)) {
      const bytes = bytesOnDisk(file.size)
      // A file that is larger than the whole cache does not keep the older ones out.
      if (bytes <= room) left -= bytes
      if (bytes <= room && left >= 0) {
        if (file.fetch && ++fetches > this.#mostFetches) file.fetch = undefined
        fitting.push(file)
        continue
      }
      this.#leftOutBytes += bytes
      if (bytes <= room) this.#cutoffMs = Math.max(this.#cutoffMs, file.ms)
    }
    return fitting
  }
}

/** A pinned file that is here takes its room in any case. */
function rankOf({ isPinned, isHere }: PlannedFile): number {
  return isPinned ? 1 + Number(isHere) : 0
}
