/**
 * Decides what a node fetches from the primary beside a slow home. It begins at the blob's end with a short trial, and continues only if
 * the primary is much faster for it, which is not the case if both share one line. With a home that has a tenth of the others' rate, all
 * are done four times as soon.
 */
import type { PieceSource } from './piece-source.js'

/** The home gets this much time alone. It is helped if the rest of the blob would take longer than the second value. */
const [HELP_AFTER_MS, HELP_MS] = [2000, 10_000]
/** The primary must be this many times faster than the home. A home at another site shares its line among the sites that it serves. */
const HELPFUL = { near: 3, far: 10 }
/** The home may fetch the pieces of the trial as well, so they are limited in number and as a share of the blob. */
const TRIAL = { pieces: 4, share: 1 / 24 }
const LEAST_STALL_MS = 3000

/** The longest time without a piece since the first one. It tells of an outage, and does not count against the home. */
export class LongestStall {
  #pieces = 0
  #sinceMs = Number.POSITIVE_INFINITY
  #longestMs = 0

  msAt(nowMs: number, pieces: number): number {
    this.#longestMs = Math.max(this.#longestMs, nowMs - this.#sinceMs)
    if (pieces > this.#pieces) [this.#pieces, this.#sinceMs] = [pieces, nowMs]
    return this.#longestMs < LEAST_STALL_MS ? 0 : this.#longestMs
  }
}

export function isHomeSlow(tookMs: number, { count, size }: { count: number; size: number }): boolean {
  return tookMs > HELP_AFTER_MS && (tookMs / Math.max(count, 1)) * (size - count) > HELP_MS
}

/** True if the primary has been much faster than this time per piece. */
export function isHelpful({ tookMs }: PieceSource, otherMs = 0, isFar = false): boolean {
  return tookMs !== undefined && tookMs * (isFar ? HELPFUL.far : HELPFUL.near) < otherMs
}

/** The last run of at most `most` needed pieces that no peer has, except a home that also sends slowly. It may be empty. */
export function helpingRun(
  primary: PieceSource,
  peers: readonly PieceSource[],
  most: number,
  isNeeded: (piece: number) => boolean,
): { first: number; count: number } {
  const { size } = primary.map
  const limit = primary.delivered > 0 ? most : Math.min(TRIAL.pieces, Math.floor(size * TRIAL.share))
  const fast = peers.filter(({ fetches, tookMs, isFar }) => !(fetches && isHelpful(primary, tookMs, isFar)))
  const isOpen = (piece: number): boolean => isNeeded(piece) && !fast.some(({ map }) => map.has(piece))
  let end = size
  while (end > 0 && !isOpen(end - 1)) end--
  let first = end
  while (first > 0 && end - first < limit && isOpen(first - 1)) first--
  return { first, count: end - first }
}
