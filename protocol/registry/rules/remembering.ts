/** A source of reasons that works out its answers about a name once, for as long as its digest stays the same. */

import type { ReasonSource, VersionJudge } from '../../format/reason.js'
import { Memo } from '../../runtime/memo.js'

interface NameAnswers {
  digest: string
  isReserved?: boolean
  /** By the age that was asked about. Requests ask about 0 and about infinity, and other ages are not remembered. */
  judges: Map<number, VersionJudge | undefined>
}

/** In bytes, with the map and a judge. */
const ANSWERS_BYTES = 400

export class RememberedReasons implements ReasonSource {
  readonly #source: ReasonSource
  readonly #known = new Memo<NameAnswers>(ANSWERS_BYTES)

  constructor(source: ReasonSource) {
    this.#source = source
  }

  get digest(): string {
    return this.#source.digest
  }

  about(name: string, ageMs = 0): VersionJudge | undefined {
    if (ageMs !== 0 && ageMs !== Number.POSITIVE_INFINITY) return this.#source.about(name, ageMs)
    const { judges } = this.#answersFor(name)
    if (!judges.has(ageMs)) judges.set(ageMs, this.#source.about(name, ageMs))
    return judges.get(ageMs)
  }

  reserves(name: string): boolean {
    const answers = this.#answersFor(name)
    answers.isReserved ??= this.#source.reserves?.(name) === true
    return answers.isReserved
  }

  #answersFor(name: string): NameAnswers {
    const { digest } = this
    const found = this.#known.get(name)
    if (found?.digest === digest) return found
    const answers = { digest, judges: new Map() }
    this.#known.set(name, answers)
    return answers
  }
}
