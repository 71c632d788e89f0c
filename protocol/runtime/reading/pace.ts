/**
 * Shares the main thread between long loops and everybody else: `if (pace.isDue) await pace.rest()`. All loops of a process together get one
 * slice in each turn of the event loop, so that a request waits no longer beside eight of them than beside one. A slice is about as long as
 * the other work of the turn before: a single request hardly notices a loop, and a flood of requests cannot starve it. A plain `await` does
 * not help here, because a promise that is already settled lets no request in.
 */
const [SHORTEST_SLICE_MS, LONGEST_SLICE_MS] = [0.5, 8]

/** A loop over small rows need not pause before this many. Requests with fewer rows thus never queue behind long loops. */
export const FEW_ROWS = 200

class Pace {
  /** When paced work began in this turn of the event loop. */
  #sinceMs: number | undefined
  /** When the first loop had used up the slice of this turn. */
  #restedMs: number | undefined
  #sliceMs = SHORTEST_SLICE_MS
  readonly #resting: (() => void)[] = []

  get isDue(): boolean {
    if (this.#sinceMs !== undefined) return performance.now() - this.#sinceMs > this.#sliceMs
    this.#beginSlice()
    return false
  }

  /** Resolves in a later turn of the event loop. Loops resume one in each turn, in the order of their arrival. */
  rest(): Promise<void> {
    if (this.#sinceMs === undefined) this.#beginSlice()
    this.#restedMs ??= performance.now()
    return new Promise((resume) => this.#resting.push(resume))
  }

  #beginSlice(): void {
    this.#sinceMs = performance.now()
    setImmediate(() => {
      const othersMs = this.#restedMs === undefined ? 0 : performance.now() - this.#restedMs
      this.#sliceMs = Math.min(LONGEST_SLICE_MS, Math.max(SHORTEST_SLICE_MS, othersMs))
      this.#sinceMs = undefined
      this.#restedMs = undefined
      const resume = this.#resting.shift()
      if (!resume) return
      this.#beginSlice()
      resume()
    })
  }
}

export const pace: Pace = new Pace()
