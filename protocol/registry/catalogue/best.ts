/** Keeps the first `most` of any number of values in the given order, in a bounded amount of memory. */
export class Best<T> {
  readonly #most: number
  readonly #compare: (a: T, b: T) => number
  #kept: T[] = []
  #count = 0
  /** Values that come after this one are dropped. */
  #last: T | undefined

  constructor(most: number, compare: (a: T, b: T) => number) {
    this.#most = most
    this.#compare = compare
  }

  add(value: T): void {
    this.#count++
    if (this.#last !== undefined && this.#compare(value, this.#last) >= 0) return
    this.#kept.push(value)
    if (this.#kept.length >= 4 * this.#most + 1000) this.#cut()
  }

  /** Number of values that were added. */
  get count(): number {
    return this.#count
  }

  /** Whether some values were dropped. */
  get isCut(): boolean {
    return this.#count > this.#most
  }

  values(): readonly T[] {
    this.#cut()
    return this.#kept
  }

  #cut(): void {
    this.#kept = this.#kept.sort(this.#compare).slice(0, this.#most)
    if (this.#kept.length === this.#most) this.#last = this.#kept.at(-1)
  }
}
