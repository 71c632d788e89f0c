/**
 * Shares the main thread between long loops and everybody else: `if (pace.isDue) await pace.rest()`. All loops of a process together get one
 * slice in each turn of the event loop, so that a request waits no longer beside eight of them than beside one. A plain `await` does not
 * help here, because a promise that is already settled lets no request in.
 */
const SLICE_MS = 8

class Pace {
  /** When paced work began in this turn of the event loop. */
  #sinceMs: number | undefined
  readonly #resting: (() => void)[] = []

  get isDue(): boolean {
    if (this.#sinceMs !== undefined) return performance.now() - this.#sinceMs > SLICE_MS
    this.#beginSlice()
    return false
  }

  /** Resolves in a later turn of the event loop. Loops resume one in each turn, in the order of their arrival. */
  rest(): Promise<void> {
    if (this.#sinceMs === undefined) this.#beginSlice()
    return new Promise((resume) => this.#resting.push(resume))
  }

  #beginSlice(): void {
    this.#sinceMs = performance.now()
    setImmediate(() => {
      this.#sinceMs = undefined
      const resume = this.#resting.shift()
      if (!resume) return
      this.#beginSlice()
      resume()
    })
  }
}

export const pace: Pace = new Pace()
