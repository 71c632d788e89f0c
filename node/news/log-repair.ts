/**
 * Checks the stored log at a limited rate for entries that the disk damaged or lost, and fetches only those. A range with missing entries
 * is requested without the entries that are intact, and proved as a whole. Rows are checked and rebuilt separately (replica/level-rows.ts). Without
 * this check, a peer that asks for such an entry would be the first to notice.
 */
import { setTimeout } from 'node:timers/promises'
import { bytesOf } from '../../protocol/contract/log/entry.js'
import type { KnownLog } from '../../protocol/contract/log/range.js'
import { MAX_RANGE } from '../../protocol/contract/wire/range.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Replica } from '../replica/replica.js'
import { STORED_RUN } from '../replica/stored-tree.js'
import { type RangeFetch, rangeEnd } from './range-fetch.js'

export interface LogRepairOptions {
  replica: Pick<Replica, 'head' | 'root' | 'entries' | 'repair' | 'isBorrowing' | 'heldLog'>
  ranges: Pick<RangeFetch, 'fetch'>
  bytesPerSecond: number
  /** Number of entries at the beginning of the log that need not be checked. Default 0. */
  from?: number
  /** Awaited after each range. */
  giveWay?: () => Promise<void>
}

/** Returns the number of restored entries. Throws what `RangeFetch.fetch` throws. */
export async function repairLog(
  { replica, ranges, bytesPerSecond, from = 0, giveWay }: LogRepairOptions,
  signal: AbortSignal,
): Promise<number> {
  const { epoch, number: length } = replica.head
  const log: KnownLog = { epoch, length, root: replica.root }
  const begunMs = performance.now()
  let [repaired, read] = [0, 0]
  for (let start = from - (from % MAX_RANGE); start < length;) {
    signal.throwIfAborted()
    const end = rangeEnd(start, log)
    const held = await replica.entries(start, end)
    const fetched = held.includes(undefined) ? await ranges.fetch(log, start, end, signal) : []
    for (const { range, note } of fetched) await replica.repair(range, epoch, note)
    // Large entries are read and fetched a few at a time.
    const checked = held.slice(0, (fetched.at(-1)?.range.end ?? end) - start)
    for (const item of checked)
      if (item) read += bytesOf(item)
      else repaired++
    start += checked.length
    const aheadMs = (read / bytesPerSecond) * 1000 - (performance.now() - begunMs)
    await setTimeout(Math.max(0, aheadMs), undefined, { signal })
    await giveWay?.()
  }
  return repaired
}

const EVERY_MS = 86_400_000
const FIRST_MS = 30_000

/** Checks the log soon after the start, and then once a day. Afterwards it prepares the tree, so that no proof waits for that. */
export class LogRepairer {
  readonly #options: LogRepairOptions & { onError: (error: unknown) => void }
  readonly #turn = new SerialQueue()
  readonly #stop = new AbortController()
  readonly #periodic: Periodic
  /** Number of entries restored since the start. */
  repaired = 0

  constructor(options: LogRepairOptions & { onError: (error: unknown) => void }) {
    this.#options = options
    // A node that borrows its rows loads those first, and calls `fill` afterwards.
    const check = async () => (options.replica.isBorrowing ? undefined : this.#check(options.bytesPerSecond))
    this.#periodic = new Periodic(check, EVERY_MS, options.onError)
  }

  start(): void {
    this.#periodic.start(FIRST_MS)
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#periodic.close()
    await this.#turn.run(async () => undefined)
  }

  /** Starts at once, and pauses only for requests, because many entries are known to be missing. */
  fill(): void {
    this.#check(Number.POSITIVE_INFINITY).catch(this.#options.onError)
  }

  #check(bytesPerSecond: number): Promise<void> {
    return this.#turn.run(async () => {
      const way = new GivingWay(this.#stop.signal)
      const giveWay = async () => (way.isDue ? way.pause() : undefined)
      try {
        this.repaired += await repairLog({ ...this.#options, bytesPerSecond, giveWay }, this.#stop.signal)
        const { replica } = this.#options
        for (let length = STORED_RUN; length <= replica.head.number; length += STORED_RUN) {
          await replica.heldLog.tree.prepare(length)
          await way.pause()
        }
      } catch (error) {
        if (!this.#stop.signal.aborted) throw error
      }
    })
  }
}
