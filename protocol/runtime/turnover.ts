/**
 * Limits how fast a cache replaces its contents. When clients ask for more different things than it holds, most entries are evicted before
 * they are used, and cost more than they save. Within the limit, which ordinary traffic never reaches, the cache takes everything.
 */

/** The cache may be filled at once, and then take in as much again within this time. */
const TURNOVER_MS = 60_000

export class Turnover {
  readonly #bytesPerMs: number
  /** The moment up to which the allowance is spent, as `performance.now` counts. */
  #spentUntilMs = Number.NEGATIVE_INFINITY

  constructor(capacityBytes: number) {
    this.#bytesPerMs = capacityBytes / TURNOVER_MS
  }

  get allowsMore(): boolean {
    return this.#spentUntilMs < performance.now()
  }

  /** Call this for each entry that the cache has taken in. */
  spend(bytes: number): void {
    this.#spentUntilMs = Math.max(this.#spentUntilMs, performance.now() - TURNOVER_MS) + bytes / this.#bytesPerMs
  }
}
