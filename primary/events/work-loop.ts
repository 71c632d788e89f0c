/** A loop for background work, and the backoff for receivers that fail. */

const FIRST_RETRY_MS = 5_000
export const LONGEST_RETRY_MS = 3_600_000
/** After a failure of the database. */
export const RECOVERY_MS = 10_000

/** The wait after a failure. It doubles with each earlier attempt. `askedMs`: the wait that the receiver asked for. */
export function retryMs(attempts: number, askedMs = 0): number {
  return Math.min(LONGEST_RETRY_MS, Math.max(askedMs, FIRST_RETRY_MS * 2 ** Math.min(attempts, 20)))
}

/** Runs its work when it is woken and when the work is due again, never twice at a time. A wake during a run causes another run. */
export class WorkLoop {
  readonly #work: () => Promise<number | undefined>
  readonly #onError: (error: unknown) => void
  #timer: NodeJS.Timeout | undefined
  #running: Promise<void> | undefined
  #mustLookAgain = false
  #isOpen = true

  /** `work` returns after how many milliseconds it is due again; undefined: after the next wake. Work that throws is retried. */
  constructor(work: () => Promise<number | undefined>, onError: (error: unknown) => void) {
    this.#work = work
    this.#onError = onError
  }

  /** Long work stops when this is false. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  wake(): void {
    if (!this.#isOpen) return
    this.#mustLookAgain = true
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined
      if (this.#mustLookAgain) this.wake()
    })
  }

  /** Resolves when the loop does not run, and has no wake to answer. */
  async idle(): Promise<void> {
    while (this.#running) await this.#running
  }

  async close(): Promise<void> {
    this.#isOpen = false
    clearTimeout(this.#timer)
    await this.#running
  }

  async #run(): Promise<void> {
    let waitMs: number | undefined
    while (this.#mustLookAgain && this.#isOpen) {
      this.#mustLookAgain = false
      try {
        waitMs = await this.#work()
      } catch (error) {
        this.#onError(error)
        waitMs = RECOVERY_MS
      }
    }
    clearTimeout(this.#timer)
    if (waitMs !== undefined && this.#isOpen) this.#timer = setTimeout(() => this.wake(), waitMs).unref()
  }
}
