/** Tracks work in progress, so that `close` can wait for it and nothing starts afterwards. */
import { RegistryError } from '../../runtime/errors.js'

export class RunningWork {
  readonly #work = new Set<Promise<unknown>>()
  #closed = false

  /** Throws `unavailable` after `close`. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed) throw new RegistryError('unavailable', 'The store of blobs is closing')
    const running = work()
    this.#work.add(running)
    try {
      return await running
    } finally {
      this.#work.delete(running)
    }
  }

  async close(): Promise<void> {
    this.#closed = true
    await Promise.allSettled(this.#work)
  }
}
