/**
 * Divides the pieces of a blob between the line and a patch. Those before the frontier are rebuilt, or left to the line. While the patch
 * stalls or does not help, the frontier moves ahead of it ever faster, so that a poor patch costs little time. A piece that the line takes may
 * cross in the patch as well, so a patch that has begun to arrive is given longer, and one that has not is given up at half of the blob.
 */
import type { TimerClock } from '../../protocol/runtime/clock.js'

/** After this long without a piece, the line gets one. Then it gets ever more, up to twice what it can carry. */
const PATIENCE_MS = 2000
const ARRIVING_PATIENCE_MS = 8000
/** A patch needs about this long to show whether it helps. */
const VERDICT_MS = 750

export interface FrontierParts {
  pieces: number
  release: (end: number) => void
  giveUp: () => void
  /** The time that the line needs for a piece; 0 if that is not known. */
  pieceMs: () => number
  clock: TimerClock
}

export class Frontier {
  readonly #parts: FrontierParts
  #end = 0
  #rebuilt = 0
  #isArriving = false
  #isClosed = false
  #cancel: () => void = () => undefined

  constructor(parts: FrontierParts) {
    this.#parts = parts
    this.#watch(0)
  }

  /** True unless the piece was left to the line. */
  awaits(index: number): boolean {
    return index >= this.#end
  }

  /** Bytes of the patch have crossed the line. */
  arriving(): void {
    if (this.#isArriving) return
    this.#isArriving = true
    this.#watch(0)
  }

  /** The patch has given this piece. */
  rebuilt(index: number): void {
    this.#rebuilt++
    this.advance(index + 1)
    this.#watch(0)
  }

  /** The patch has a gap up to this piece. */
  skipped(end: number): void {
    const gaps = end - this.#rebuilt
    this.advance(end + 2 * Math.max(0, gaps - this.#rebuilt - 1))
    this.#watch(0)
  }

  /** The patch will probably not help, so the line begins at once. */
  doubt(): void {
    this.advance(this.#end + Math.ceil(VERDICT_MS / (this.#parts.pieceMs() || VERDICT_MS)))
  }

  advance(end: number): void {
    if (end <= this.#end) return
    this.#end = end
    this.#parts.release(end)
    if (!this.#isArriving && end > this.#parts.pieces / 2) this.#parts.giveUp()
  }

  close(): void {
    this.#isClosed = true
    this.#cancel()
  }

  #watch(stalls: number): void {
    if (this.#isClosed) return
    const pieceMs = this.#parts.pieceMs()
    const waitMs = (this.#isArriving && stalls === 0 ? ARRIVING_PATIENCE_MS : PATIENCE_MS) + 2 * pieceMs
    this.#cancel()
    this.#cancel = this.#parts.clock.after(waitMs, () => {
      this.#watch(stalls + 1)
      this.advance(this.#end + Math.min(4 ** stalls, Math.ceil((2 * waitMs) / pieceMs)))
    })
  }
}
