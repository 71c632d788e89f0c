/**
 * Returns pending changes to the primary: for each entry first the blobs, then the records, in the order in which they were accepted. A
 * lost reply does no harm, since the primary knows what it has. An entry that it refuses because of its author is withheld
 * (withholding.ts). After any other refusal, the lease stops until an operator intervenes. Copies of a peer's changes are returned if that
 * peer does not do it; they carry its signature, and count once, whichever node returns them.
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { AUTHOR_REFUSED } from '../../protocol/registry/access/lease-author.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { limited, type PrimaryLink, refusal } from '../link/link.js'
import type { Leasing } from './leasing.js'
import type { Pending, PendingEntry } from './pending.js'

export interface PendingReturnerOptions {
  pending: Pending
  leasing: Leasing
  link: Pick<PrimaryLink, 'reachable' | 'request' | 'json'>
  bytes: Pick<Blobs, 'open'>
  reached: (position: Position, timeoutMs: number) => Promise<boolean>
  /** Moves blobs that the fleet has by now into the cache. */
  keep: (bytes: Bytes) => Promise<unknown>
  nowMs: () => number
  onAlarm: (sentence: string) => void
  onError: (error: unknown) => void
  /** True while the node lacks changes of the primary, which may revoke the token of an entry. Default: never. */
  isBehind?: () => boolean
  clock?: TimerClock
}

const SWEEP_MS = 3_600_000
/** If nothing of a peer's lease has been returned for this long although the primary can be reached, the peer is assumed to be down. */
const PEER_MS = 10_000
const APPLIED_MS = 10_000
const REPLY_BYTES = 65_536
/** Longer than any upload takes between its blobs and its records. */
const GRACE_MS = 86_400_000

export class PendingReturner {
  readonly #options: PendingReturnerOptions
  readonly #periodic: Periodic
  readonly #sweeping: Periodic
  readonly #stop = new AbortController()
  /** Why the primary refuses further entries, by lease. */
  readonly #refused = new Map<string, string>()
  /** For each lease of a peer, the next entry to be returned, and since when it has been awaited. */
  readonly #awaited = new Map<string, { number: number; sinceMs: number; isDue: boolean }>()

  constructor(options: PendingReturnerOptions) {
    this.#options = options
    const { pending, onError, clock = wallClock } = options
    this.#periodic = new Periodic(
      () => this.run(),
      () => options.leasing.intervalMs,
      onError,
      clock.after,
    )
    this.#sweeping = new Periodic(() => pending.deleteUnused(clock.now() - GRACE_MS), SWEEP_MS, onError, clock.after)
  }

  start(): void {
    this.#periodic.start()
    this.#sweeping.start()
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#periodic.close()
    await this.#sweeping.close()
  }

  /** The reasons for which entries wait: by lease if the primary takes none of it, and by number for each one that is withheld. */
  get refused(): ReadonlyMap<string, string> {
    const { pending } = this.#options
    const reasons = new Map(this.#refused)
    for (const entry of pending.entries) {
      const mark = pending.markOf(entry)
      if (mark) reasons.set(`${entry.lease} ${entry.number}`, mark.reason)
    }
    return reasons
  }

  async run(): Promise<void> {
    const { pending, leasing, link, isBehind } = this.#options
    await leasing.review()
    const isConnected = link.reachable && !isBehind?.()
    await leasing.judgeAuthors(isConnected).catch(ifRefused)
    if (!isConnected) return this.#awaited.clear()
    const held = new Set<string>()
    let isBack = false
    for (const entry of [...pending.entries]) {
      if (held.has(entry.lease)) continue
      if (await pending.isInLog(entry)) isBack = true
      else if (!(await this.#advance(entry))) held.add(entry.lease)
    }
    // Entries are removed on return, unless the disk refused that.
    if (isBack) await leasing.settle().catch(ifRefused)
    for (const known of [this.#awaited, this.#refused])
      for (const lease of known.keys()) if (pending.of(lease).length === 0) known.delete(lease)
    for (const { id } of await leasing.ended())
      await link.json('POST', `/fleet/v1/leases/${id}/close`, {}, this.#stop.signal)
  }

  /**
   * False if later entries of the lease have to wait. Only the lease's node may let them overtake a withheld one, since it would otherwise
   * take that one for returned. A node that was removed does not come back.
   */
  async #advance(entry: PendingEntry): Promise<boolean> {
    const { pending, leasing } = this.#options
    if (!pending.markOf(entry) && this.#isDue(entry) && (await this.#bring(entry))) return true
    return pending.markOf(entry) !== undefined && (!entry.signed || leasing.isRecovered(entry.lease))
  }

  /**
   * This node's own entries are due at once. A copy is due once the peer has definitely accepted the change and has had time to return it.
   */
  #isDue(entry: PendingEntry): boolean {
    const { pending, nowMs } = this.#options
    if (!entry.signed) return true
    if (!pending.isAccepted(entry)) return false
    const known = this.#awaited.get(entry.lease)
    if (known?.number !== entry.number && !known?.isDue) {
      this.#awaited.set(entry.lease, { number: entry.number, sinceMs: nowMs(), isDue: false })
      return false
    }
    known.isDue ||= nowMs() - known.sinceMs >= PEER_MS
    return known.isDue
  }

  /** True if the entry is in the log. */
  async #bring(entry: PendingEntry): Promise<boolean> {
    const { link, reached, bytes, keep } = this.#options
    try {
      const files = new Map(entry.files.map((file) => [file.digest, file]))
      for (const file of files.values()) await this.#send(file.digest, entry, await bytes.open(file, entry.scope))
      const { lease, scope: _, files: __, signed, ...taken } = entry
      const path = `/fleet/v1/leases/${lease}/${signed ? 'copies' : 'entries'}`
      const position = await link.json('POST', path, signed ?? taken, this.#stop.signal)
      this.#refused.delete(lease)
      if (!(await reached(position as Position, APPLIED_MS))) return false
      for (const file of files.values()) await keep(await bytes.open(file, entry.scope))
      return true
    } catch (error) {
      // A copy whose blobs cannot be found must not hold up this node's own entries.
      const isOfCopy = entry.signed !== undefined && link.reachable
      if (!(error instanceof RegistryError) || (error.kind === 'unavailable' && !isOfCopy)) throw error
      if (error.code === AUTHOR_REFUSED) await this.#options.leasing.withhold(entry, error.message)
      else this.#reportRefusal(entry.lease, error.message)
      return false
    }
  }

  async #send(digest: Digest, { lease }: PendingEntry, bytes: Bytes): Promise<void> {
    const { signal } = this.#stop
    const path = `/fleet/v1/leases/${lease}/blobs/${digest}`
    const reply = await this.#options.link.request('PUT', path, { body: bytes.read(undefined, signal), signal })
    const text = await limited(reply.body, REPLY_BYTES)
    if (reply.status >= 400) throw refusal(reply, text)
  }

  #reportRefusal(lease: string, sentence: string): void {
    if (this.#refused.get(lease) !== sentence)
      this.#options.onAlarm(`What waits under lease ${lease} is not taken by the primary: ${sentence}`)
    this.#refused.set(lease, sentence)
  }
}
