/** A source of reasons that works out its answers about a name once, for as long as its digest stays the same. */
import { lru } from '../runtime/lru.js'
import type { ReasonSource, VersionJudge } from './reason.js'

interface NameAnswers {
  digest: string
  isReserved?: boolean
  /** By the age that was asked about. Requests ask about 0 and about infinity, and other ages are not remembered. */
  judges: Map<number, VersionJudge | undefined>
}

const REMEMBERED = 20_000

export function remembering(source: ReasonSource): ReasonSource {
  const known = lru<NameAnswers>(REMEMBERED)
  const answersFor = (name: string): NameAnswers => {
    const [found, { digest }] = [known.get(name), source]
    if (found?.digest === digest) return found
    const answers = { digest, judges: new Map() }
    known.set(name, answers)
    return answers
  }
  return {
    get digest() {
      return source.digest
    },
    about: (name, ageMs = 0) => {
      if (ageMs !== 0 && ageMs !== Number.POSITIVE_INFINITY) return source.about(name, ageMs)
      const { judges } = answersFor(name)
      if (!judges.has(ageMs)) judges.set(ageMs, source.about(name, ageMs))
      return judges.get(ageMs)
    },
    reserves: (name) => {
      const answers = answersFor(name)
      answers.isReserved ??= source.reserves?.(name) === true
      return answers.isReserved
    },
  }
}
