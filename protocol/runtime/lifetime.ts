/** Tracks what a running part has started and stops it in reverse order, each item once. Periodic tasks stop with it. */
import { Periodic } from './periodic.js'

type End = () => Promise<unknown>

export class Lifetime {
  readonly #ends: End[] = []
  readonly #workers: (() => Promise<unknown>)[] = []
  readonly #ending = new AbortController()
  readonly #failed: (failure: string, error: unknown) => void

  /** `failed`: called for each failed run of a periodic task. */
  constructor(failed: (failure: string, error: unknown) => void) {
    this.#failed = failed
  }

  /** Runs the start-up code. If it fails, everything that it started is stopped. */
  async begin<T>(begin: () => Promise<T>): Promise<T> {
    try {
      return await begin()
    } catch (error) {
      // Errors while stopping are ignored in favour of the original one.
      await this.close().catch(() => undefined)
      throw error
    }
  }

  /** Aborted when `close` is called. */
  get ending(): AbortSignal {
    return this.#ending.signal
  }

  onClose(end: End): void {
    this.#ends.push(end)
  }

  /** Registers work that follows changes in the background. `idle` resolves when that work has taken in all changes so far. */
  following(idle: () => Promise<unknown>): void {
    this.#workers.push(idle)
  }

  /** Waits for all work that follows changes, in the order in which it was registered. */
  async idle(): Promise<void> {
    for (const idle of this.#workers) await idle()
  }

  /** `failure`: a sentence for the log that says what did not happen if a run fails. */
  regularly(task: () => Promise<unknown>, everyMs: number, failure: string): void {
    const periodic = new Periodic(task, everyMs, (error) => this.#failed(failure, error))
    periodic.start()
    this.onClose(() => periodic.close())
  }

  /** Stops everything even if some items fail, then throws the first error. */
  async close(): Promise<void> {
    this.#ending.abort()
    const failures: unknown[] = []
    for (const end of this.#ends.splice(0).reverse()) await end().catch((error: unknown) => failures.push(error))
    if (failures.length > 0) throw failures[0]
  }
}
