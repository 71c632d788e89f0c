/**
 * How a new node in a large fleet gets its records. It first takes only the rights, rules and repositories, at the end of the log. From
 * then on it follows the log and answers clients, and reads the rows of repositories at the primary (replica/borrowed-rows.ts). In the background
 * it loads a baseline and the changes after it into a second set of rows, and switches to them in one step. So no request ever sees
 * half-loaded rows, and a node that is restarted meanwhile answers at once and loads again.
 */

import { FAR } from '../../protocol/contract/log/baseline.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { pause, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { BorrowedRows } from '../replica/borrowed-rows.js'
import type { Replica } from '../replica/replica.js'
import type { NodeBaselines, OfferedBaseline } from './baselines.js'
import { loadingPauses } from './loading-pauses.js'
import { repairLog } from './log-repair.js'
import type { RangeFetch } from './range-fetch.js'

export interface RecordLoadingParts {
  replica: Replica
  borrowed: Pick<BorrowedRows, 'begin' | 'forget' | 'isInDemand'>
  baselines: Pick<NodeBaselines, 'shorten' | 'offered'>
  ranges: Pick<RangeFetch, 'fetch'>
  /** False while publishes under a lease wait here, since they need the node's own rows below them. */
  mayBorrow: () => boolean
  /** The node never loads the rows of repositories, because it would be gone before they are of use. */
  onlyBorrows: boolean
  /** Called when the node has got the rows of the fleet, and when it has all rows. Neither comes with the changes behind it. */
  onBorrowing: () => void
  onLoaded: () => void
  onError: (error: unknown) => void
  /** Minimum number of changes by which the node must be behind. */
  far?: number | undefined
}

const RETRY_MS = 5_000
/** How long the node waits for the changes that a baseline already includes. */
const NEWER_MS = 10_000

export class RecordLoading {
  readonly #parts: RecordLoadingParts
  readonly #shortening = new SerialQueue()
  readonly #loading = new SerialQueue()
  readonly #stop = new AbortController()

  constructor(parts: RecordLoadingParts) {
    this.#parts = parts
  }

  /** Loads the rows in the background if the node borrows them. */
  start(): void {
    if (!this.#parts.onlyBorrows) void this.#loading.run(() => this.#loadUntilDone())
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#loading.run(async () => undefined)
  }

  /** Skips most of a long way to the end of the log. A node that has rows of its own keeps serving from them, and takes a baseline. */
  shorten(signal: AbortSignal): Promise<void> {
    const { replica, baselines, mayBorrow, far = FAR } = this.#parts
    const isFar = () => (replica.highest?.number ?? 0) - replica.head.number >= far
    return this.#shortening.run(async () => {
      if (isFar() && mayBorrow() && (replica.head.number === 0 || replica.isBorrowing)) await this.#borrow(signal)
      if (isFar()) await baselines.shorten(signal)
    })
  }

  async #borrow(signal: AbortSignal): Promise<void> {
    const { replica, borrowed, onBorrowing, onError } = this.#parts
    try {
      await borrowed.begin(signal)
    } catch (error) {
      // A primary of an earlier version lends no rows, so the node takes a baseline instead.
      const isTooOld = error instanceof RegistryError && error.kind === 'missing'
      if (!signal.aborted && !isTooOld) onError(error)
    }
    if (!replica.isBorrowing) return
    onBorrowing()
    this.start()
  }

  async #loadUntilDone(): Promise<void> {
    const { replica, borrowed, onLoaded, onError } = this.#parts
    const { signal } = this.#stop
    const giveWay = loadingPauses(() => borrowed.isInDemand, wallClock, signal)
    while (replica.isBorrowing && !signal.aborted)
      try {
        await this.#loadFromAny(giveWay, signal)
        borrowed.forget()
        onLoaded()
      } catch (error) {
        if (!signal.aborted) onError(error)
        await pause(wallClock, RETRY_MS, signal)
      }
  }

  /** Without a baseline, the rows are made from the whole log. */
  async #loadFromAny(giveWay: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { replica, baselines, onError } = this.#parts
    for await (const baseline of baselines.offered(signal, giveWay))
      try {
        return await this.#load(baseline, giveWay, signal)
      } catch (error) {
        signal.throwIfAborted()
        onError(error)
      }
    const start = { epoch: replica.head.epoch, frontier: new Frontier() }
    await this.#load({ start, rows: () => [] }, giveWay, signal)
  }

  async #load({ start, rows }: OfferedBaseline, giveWay: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { replica, ranges } = this.#parts
    signal.throwIfAborted()
    const from = start.frontier.size
    if (start.epoch !== replica.head.epoch || !(await replica.reached({ epoch: start.epoch, number: from }, NEWER_MS)))
      throw new RegistryError('unavailable', 'The baseline is not one of the log that this node has')
    await repairLog({ replica, ranges, bytesPerSecond: Number.POSITIVE_INFINITY, from, giveWay }, signal)
    // Nobody offers the part of a repository that has been deleted since the baseline was made.
    const existing = rows((scope) => replica.state.scope(scope) !== undefined)
    await replica.load(start.frontier, existing, giveWay)
  }
}
