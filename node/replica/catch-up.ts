/**
 * Brings the replica to the newest checkpoint that it has heard of: fetches the missing ranges of the log from several sources in parallel
 * and applies them in order. A new node starts from the beginning; an interrupted one continues where it stopped. Ranges that end within a
 * group of changes wait in memory for the rest of the group.
 */
import { type KnownLog, ProvedRange } from '../../protocol/log/range.js'
import { MAX_RANGE } from '../../protocol/wire/range.js'
import type { FetchedRange, RangeFetch } from './range-fetch.js'
import type { Replica } from './replica.js'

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
    for (let piece = pieces.next(); piece && replica.head.number < length; piece = pieces.next())
      for (const { range, note } of await piece) {
        await replica.extend(ProvedRange.join(waiting, range), target.note, note)
        waiting = [...waiting, range].filter(({ end }) => end > replica.head.number)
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

  next(): Promise<FetchedRange[]> | undefined {
    while (this.#underWay.length < AHEAD && this.#start < this.#log.length) {
      const end = Math.min(this.#start + MAX_RANGE, this.#log.length)
      const piece = this.#fetch(this.#log, this.#start, end)
      // Errors are handled when the range's turn comes.
      piece.catch(() => undefined)
      this.#underWay.push(piece)
      this.#start = end
    }
    return this.#underWay.shift()
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay)
  }
}
