/** The questions for dates that a remote repository has put to its origin. Requests share one question, which is not repeated soon. */
import { RegistryError } from '../../../runtime/errors.js'
import { lru } from '../../../runtime/lru.js'
import { isOutage, RETRY_MS, unlessLate } from '../checks.js'

const REMEMBERED = 20_000
/** A question that brought no date is put again after this time, since a node does not learn whether the upstream has failed. */
const ANSWERED_MS = 60_000
/** After this time, clients are answered by the dates that are recorded, and the question goes on. */
const PATIENCE_MS = 15_000

interface DateQuestion {
  /** Absent once clients no longer wait for the answer. */
  waiting: Promise<void> | undefined
  untilMs: number
}

export class DateQuestions {
  readonly #nowMs: () => number
  readonly #asked = lru<DateQuestion>(REMEMBERED)

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** undefined: there is nothing to wait for. */
  ask(key: string, ask: () => Promise<void>): Promise<void> | undefined {
    const known = this.#asked.get(key)
    if (known && this.#nowMs() < known.untilMs) return known.waiting
    const question: DateQuestion = { waiting: undefined, untilMs: this.#nowMs() + ANSWERED_MS }
    const answer = ask().catch((error: unknown) => {
      question.untilMs = this.#nowMs() + RETRY_MS
      // After a conflict there is a newer listing, which gets a question of its own.
      if (!isOutage(error) && !(error instanceof RegistryError && error.kind === 'conflict')) throw error
    })
    question.waiting = unlessLate(answer, PATIENCE_MS)
      .then(() => undefined)
      .finally(() => {
        question.waiting = undefined
      })
    this.#asked.set(key, question)
    return question.waiting
  }
}
