/**
 * Brings the replica to the newest checkpoint that it has heard of: fetches the missing ranges of the log from several sources in parallel
 * and applies them in order. A new node starts from the beginning; an interrupted one continues where it stopped. Ranges that end within a
 * group of changes wait in memory for the rest of the group.
 */
import { type KnownLog, ProvedRange } from '../../protocol/contract/log/range.js'
import { MAX_RANGE } from '../../protocol/contract/wire/range.js'
import type { Replica } from '../replica/replica.js'
import { type FetchedRange, type RangeFetch, rangeEnd } from './range-fetch.js'

/** Number of ranges that are fetched in advance. */
const AHEAD = 6

/** Resolves true once the replica is there. Throws what `RangeFetch.fetch` and `Replica.extend` throw. */
export async function catchUp(
  replica: Pick<Replica, 'target' | 'head' | 'extend'>,
  ranges: Pick<RangeFetch, 'fetch'>,
  signal: AbortSignal,
): Promise<boolean> {
  const { target } = replica
  // Earlier versions stored the checkpoint without its note.
  if (!target || target.note === '') return false
  const { epoch, number: length, root } = target.checkpoint
  signal.throwIfAborted()
  const stop = new AbortController()
  const end = () => stop.abort(signal.reason)
  signal.addEventListener('abort', end)
  const pieces = new Pieces({ epoch, length, root }, replica.head.number, (log, start, end) =>
    ranges.fetch(log, start, end, stop.signal),
  )
  let waiting: ProvedRange[] = []
  try {
    while (replica.head.number < length) {
      const piece = await pieces.next()
      if (!piece) break
      for (const { range, note } of piece) {
        await replica.extend(ProvedRange.join(waiting, range), target.note, note)
        waiting = [...waiting, range].filter(({ end }) => end > replica.head.number)
      }
    }
  } finally {
    signal.removeEventListener('abort', end)
    stop.abort()
    await pieces.settled()
  }
  return replica.head.number >= length
}

class Pieces {
  readonly #log: KnownLog
  readonly #fetch: (log: KnownLog, start: number, end: number) => Promise<FetchedRange[]>
  readonly #underWay: Promise<FetchedRange[]>[] = []
  #start: number

  constructor(
    log: KnownLog,
    head: number,
    fetch: (log: KnownLog, start: number, end: number) => Promise<FetchedRange[]>,
  ) {
    this.#log = log
    this.#start = Math.floor(head / MAX_RANGE) * MAX_RANGE
    this.#fetch = fetch
  }

  async next(): Promise<FetchedRange[] | undefined> {
    while (this.#underWay.length < AHEAD && this.#start < this.#log.length) {
      this.#underWay.push(this.#begin(this.#start))
      this.#start = rangeEnd(this.#start, this.#log)
    }
    const piece = await this.#underWay.shift()
    const end = piece?.at(-1)?.range.end
    // A range of large entries arrives in several pieces.
    if (end !== undefined && end < rangeEnd(end - 1, this.#log)) this.#underWay.unshift(this.#begin(end))
    return piece
  }

  #begin(start: number): Promise<FetchedRange[]> {
    const piece = this.#fetch(this.#log, start, rangeEnd(start, this.#log))
    // Errors are handled when the range's turn comes.
    piece.catch(() => undefined)
    return piece
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay)
  }
}
