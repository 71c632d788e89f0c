/**
 * Divides the pieces of a blob between the line and a patch. Those before the frontier are rebuilt, or left to the line. While the patch
 * stalls or does not help, the frontier moves ahead of it ever faster, so that a poor patch costs little time.
 */
import type { TimerClock } from '../../protocol/runtime/clock.js'

/** After this long without a piece, the line gets one. Then it gets ever more, up to twice what it can carry. */
const PATIENCE_MS = 2000
/** A patch needs about this long to show whether it helps. */
const VERDICT_MS = 750

export interface FrontierParts {
  release: (end: number) => void
  /** The time that the line needs for a piece; 0 if that is not known. */
  pieceMs: () => number
  clock: TimerClock
}

export class Frontier {
  readonly #parts: FrontierParts
  #end = 0
  #rebuilt = 0
  #cancel: () => void = () => undefined

  constructor(parts: FrontierParts) {
    this.#parts = parts
    this.#watch(0)
  }

  /** True unless the piece was left to the line. */
  awaits(index: number): boolean {
    return index >= this.#end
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
  }

  close(): void {
    this.#cancel()
  }

  #watch(stalls: number): void {
    const pieceMs = this.#parts.pieceMs()
    const waitMs = PATIENCE_MS + 2 * pieceMs
    this.#cancel()
    this.#cancel = this.#parts.clock.after(waitMs, () => {
      this.#watch(stalls + 1)
      this.advance(this.#end + Math.min(4 ** stalls, Math.ceil((2 * waitMs) / pieceMs)))
    })
  }
}
