/**
 * Keeps the writers of one package from racing each other again and again. Writers run side by side until one of them loses its optimistic
 * lock. The losers then take turns, and new writers wait until the line is empty, so that they cannot overtake it for ever. A package without
 * losers costs nothing. The line only saves work: the ledger's lock keeps the records right.
 */
import { Pulse } from '../../runtime/pulse.js'

/** A turn that takes longer, for example because a validator is slow, does not keep the next writer waiting. */
const TURN_MS = 1000

export class WritersLines {
  /** The end of the last turn in each line. Never rejects. */
  readonly #last = new Map<string, Promise<void>>()

  /** Runs a writer's first attempt, as soon as no line exists for the key. */
  async first<T>(key: string, attempt: () => Promise<T>): Promise<T> {
    while (this.#last.has(key)) await this.#last.get(key)
    return attempt()
  }

  /** Runs a further attempt, after those that are in the line already. */
  async again<T>(key: string, attempt: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key)
    const done = new Pulse()
    const turn: Promise<void> = Promise.resolve(before)
      .then(() => done.next({ timeoutMs: TURN_MS }))
      .then(() => {
        if (this.#last.get(key) === turn) this.#last.delete(key)
      })
    this.#last.set(key, turn)
    await before
    try {
      return await attempt()
    } finally {
      done.beat()
    }
  }
}
