/** What a request plan knows about one source: its pieces, the requests in flight there, its speed, and when it is late. */
import { Bitmap } from './bitmap.js'

/**
 * Number of patience intervals without progress after which another peer is asked, the home asks the primary, and the request is given up.
 * If one node in five is hostile, a transfer without second requests takes more than twice as long.
 */
export const [HEDGE, BACKUP, GIVE_UP] = [1, 2, 4]
const STEPS = [HEDGE, BACKUP, GIVE_UP]
const UNKNOWN_PATIENCE_MS = 1500
const LEAST_PATIENCE_MS = 400
export const MOST_PATIENCE_MS = 5000
/** The line to another site is shared with other transfers, and a second request would only lengthen its queue. */
const FAR_PATIENCE_MS = 10_000
/** Giving up a home may cost another copy of the blob. */
const HOME_GIVE_UP_MS = 3000
/** A home's signs of life count for this long, and longer for each piece that has arrived, so that it cannot stall a transfer at will. */
const EXCUSED = { onceMs: 45_000, perPieceMs: 20_000 }
const PATIENCE_FACTOR = 6
/** A response is late after this many times the usual duration. */
const LATE = 4

export class PieceSource {
  readonly name: string
  readonly map: Bitmap
  /** The time of each request in flight, by piece. */
  readonly asked = new Map<number, number>()
  /** The source is at another site. */
  isFar = false
  /** The source fetches pieces that it does not have, as the home does. */
  fetches = false
  /** The source had the whole blob before any other node had a part of it. */
  holdsAll = false
  /** The source fetches pieces from the primary beside the home. */
  helps = false
  /** When bytes last arrived. */
  lastMs = 0
  /** Number of pieces that have arrived. */
  delivered = 0
  /** Smoothed time per piece; undefined until one has arrived. */
  tookMs: number | undefined
  /** Consecutive failures. */
  failures = 0
  #arrivedMs = 0
  #excusedMs = 0
  #firstExcuseMs: number | undefined

  constructor(name: string, pieces: number) {
    this.name = name
    this.map = new Bitmap(pieces)
  }

  /** True if other nodes get pieces from this source to pass them on. */
  get provides(): boolean {
    return this.fetches || this.holdsAll || this.helps
  }

  arrived(askedMs: number, nowMs: number): void {
    this.tookMs = smoothed(this.tookMs, nowMs - Math.max(askedMs, this.#arrivedMs))
    this.#arrivedMs = nowMs
    this.lastMs = nowMs
    this.failures = 0
    this.delivered++
  }

  /** The source says that it is waiting for pieces itself. That is no excuse if it has all the requested ones. */
  excuse(nowMs: number, piecesHere: number): void {
    this.#firstExcuseMs ??= nowMs
    if (nowMs - this.#firstExcuseMs > EXCUSED.onceMs + piecesHere * EXCUSED.perPieceMs) return
    if ([...this.asked.keys()].some((piece) => !this.map.has(piece))) this.#excusedMs = nowMs
  }

  /** How long the request for a piece has been without progress. */
  quietMs(piece: number, nowMs: number): number {
    return nowMs - Math.max(this.asked.get(piece) ?? nowMs, this.lastMs, this.#excusedMs)
  }

  /** Milliseconds until the next step is due for one of the requests. */
  patienceMs(nowMs: number, usualMs: number | undefined): number {
    let least = Number.POSITIVE_INFINITY
    for (const piece of this.asked.keys()) {
      const quietMs = this.quietMs(piece, nowMs)
      const step = STEPS.find((each) => this.lateMs(each, usualMs) >= quietMs)
      if (step) least = Math.min(least, this.lateMs(step, usualMs) - quietMs)
    }
    return least
  }

  /**
   * How long the source may go without progress before this step. A source that has not delivered anything yet is compared with `usualMs`,
   * the response time of the others, and is given up earlier.
   */
  lateMs(step: number, usualMs: number | undefined): number {
    if (this.isFar) return Math.min(step, BACKUP) * between(FAR_PATIENCE_MS, (usualMs ?? 0) * LATE, 2 * FAR_PATIENCE_MS)
    if (this.tookMs !== undefined) {
      const lateMs = step * between(LEAST_PATIENCE_MS, this.tookMs * PATIENCE_FACTOR, MOST_PATIENCE_MS)
      return this.fetches && step === GIVE_UP ? Math.max(lateMs, HOME_GIVE_UP_MS) : lateMs
    }
    if (step > HEDGE || usualMs === undefined) return Math.min(step, BACKUP) * UNKNOWN_PATIENCE_MS
    return between(LEAST_PATIENCE_MS, usualMs * LATE, UNKNOWN_PATIENCE_MS)
  }
}

export function between(least: number, ms: number, most: number): number {
  return Math.min(most, Math.max(least, ms))
}

export function smoothed(known: number | undefined, ms: number): number {
  return known === undefined ? ms : known * 0.8 + ms * 0.2
}
