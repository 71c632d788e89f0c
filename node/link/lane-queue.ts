/**
 * Divides requests for known numbers of bytes among the lanes of a long line. TCP may give one lane a tenth of the speed of another, and a
 * request cannot change its lane. So a request waits here until a lane has room, and each lane takes only what it can bring within about two
 * round trips. Every owner has one request under way at any time, and the rest of the line is shared evenly among the owners.
 */
import { KeyCounts } from '../../protocol/runtime/key-counts.js'
import type { Lane } from './lane.js'

export interface LaneDemand {
  bytes: number
  /** Requests of one owner keep their order. */
  owner: string
}

export type QueuedLane = Pick<Lane, 'owedBytes' | 'recentBytes'>

interface WaitingRequest<L> extends LaneDemand {
  begin(lane: L | undefined): void
}

/** What a lane may owe, in round trips of its present speed, and at least. */
const [OWED_ROUND_TRIPS, LEAST_OWED_BYTES] = [2, 64 * 1024]
/** TCP's first window. A request of this size does not wait. */
const FIRST_WINDOW_BYTES = 14_600

export class LaneQueue<L extends QueuedLane> {
  readonly #lanes: () => readonly L[]
  readonly #waiting: WaitingRequest<L>[] = []
  /** The bytes of each owner's requests that are under way. */
  readonly #underWay = new KeyCounts<string>()
  #isAdvancing = false

  /** `lanes` returns the open lanes. */
  constructor(lanes: () => readonly L[]) {
    this.#lanes = lanes
  }

  /**
   * Calls `send` when it is the request's turn, without a lane if none is open. `send` must add the bytes to what the lane owes before it
   * returns, and call `ended` when the request is over.
   */
  run<T>(
    demand: LaneDemand,
    signal: AbortSignal | undefined,
    send: (lane: L | undefined, ended: () => void) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const leave = () => {
        this.#waiting.splice(this.#waiting.indexOf(request), 1)
        reject(signal?.reason)
      }
      const request: WaitingRequest<L> = {
        ...demand,
        begin: (lane) => {
          signal?.removeEventListener('abort', leave)
          send(lane, this.#count(demand)).then(resolve, reject)
        },
      }
      signal?.addEventListener('abort', leave, { once: true })
      this.#waiting.push(request)
      this.advance()
    })
  }

  /** Call this when a lane has brought bytes, has opened or has closed. */
  advance(): void {
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    while (this.#waiting.length > 0 && this.#beginNext());
    this.#isAdvancing = false
  }

  #beginNext(): boolean {
    const lanes = this.#lanes()
    const free = lanes.filter(
      (lane) => lane.owedBytes <= Math.max(LEAST_OWED_BYTES, OWED_ROUND_TRIPS * lane.recentBytes),
    )
    const claimOf = ({ bytes, owner }: LaneDemand) => (bytes <= FIRST_WINDOW_BYTES ? 0 : this.#underWay.of(owner))
    const next = leastBy(this.#waiting, claimOf)
    if (!next || (claimOf(next) > 0 && free.length === 0 && lanes.length > 0)) return false
    this.#waiting.splice(this.#waiting.indexOf(next), 1)
    // Among equals the first lane wins, so that requests which follow each other keep its window open.
    const roundTripsOn = (lane: L) => (lane.owedBytes + next.bytes) / Math.max(FIRST_WINDOW_BYTES, lane.recentBytes)
    next.begin(leastBy(free.length > 0 ? free : lanes, roundTripsOn))
    return true
  }

  /** Returns the function that ends the request. */
  #count({ bytes, owner }: LaneDemand): () => void {
    this.#underWay.hold(owner, bytes)
    return () => {
      this.#underWay.release(owner, bytes)
      this.advance()
    }
  }
}

/** Returns the first item with the least value. */
function leastBy<T>(items: readonly T[], measure: (item: T) => number): T | undefined {
  let [best, least]: [T | undefined, number] = [undefined, Number.POSITIVE_INFINITY]
  for (const item of items) {
    const value = measure(item)
    if (value < least) [best, least] = [item, value]
  }
  return best
}
