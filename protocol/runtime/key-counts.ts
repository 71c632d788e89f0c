/** How much is in use under each key. A key is forgotten when its count returns to zero. */

export class KeyCounts<Key> {
  readonly #counts = new Map<Key, number>()

  has(key: Key): boolean {
    return this.#counts.has(key)
  }

  of(key: Key): number {
    return this.#counts.get(key) ?? 0
  }

  keys(): Iterable<Key> {
    return this.#counts.keys()
  }

  hold(key: Key, amount = 1): void {
    const count = this.of(key) + amount
    if (count > 0) this.#counts.set(key, count)
    else this.#counts.delete(key)
  }

  release(key: Key, amount = 1): void {
    this.hold(key, -amount)
  }

  async during<T>(key: Key, work: () => Promise<T>): Promise<T> {
    this.hold(key)
    try {
      return await work()
    } finally {
      this.release(key)
    }
  }
}
