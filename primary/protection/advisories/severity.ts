/**
 * Determines the severity of an advisory. The database's own label takes precedence, since clients and people know the advisory by it.
 * Without a label, the severity follows from the base score of the advisory's newest CVSS vector.
 */
import cvss from 'ae-cvss-calculator'
import { type Advisory, isAtLeast, type Severity } from '../../../protocol/contract/records/advisory.js'
import { lru } from '../../../protocol/runtime/lru.js'

const WORDS = new Map<string, Severity>([
  ['negligible', 'low'],
  ['unimportant', 'low'],
  ['low', 'low'],
  ['medium', 'moderate'],
  ['moderate', 'moderate'],
  ['important', 'high'],
  ['high', 'high'],
  ['critical', 'critical'],
])
/** With these words, a database says that it has no rating. */
const NO_RATINGS = ['', 'unknown', 'none', 'not yet assigned', 'end-of-life', 'untriaged', 'unspecified', 'n/a']
/** Most advisories share a few hundred vectors. NaN: no valid vector. */
const scores = lru<number>(5000)

/** `ratings`: severity labels and CVSS vectors, in any order. Other strings are ignored. */
export function severityOf(ratings: readonly string[]): Pick<Advisory, 'severity' | 'cvss'> {
  const words = ratings.flatMap((rating) => WORDS.get(wordIn(rating)) ?? [])
  const word = words.find((one) => words.every((other) => isAtLeast(one, other)))
  const [scored] = ratings
    .map((rating) => ({ vector: rating.trim(), score: scoreOf(rating.trim()) }))
    .filter(({ score }) => !Number.isNaN(score))
    .sort((a, b) => versionOf(b.vector) - versionOf(a.vector) || b.score - a.score)
  return scored ? { severity: word ?? rated(scored), cvss: scored } : { severity: word ?? 'unknown' }
}

/** Whether a text that gave an advisory no severity was meant to give one. */
export function isMeantAsRating(text: string): boolean {
  return !NO_RATINGS.includes(wordIn(text))
}

/** Debian marks an urgency that it took from elsewhere with asterisks. */
function wordIn(rating: string): string {
  return rating.replaceAll('*', '').trim().toLowerCase()
}

function rated({ vector, score }: { vector: string; score: number }): Severity {
  // CVSS 2 has no rating "critical".
  if (score >= 9 && versionOf(vector) > 2) return 'critical'
  return score >= 7 ? 'high' : score >= 4 ? 'moderate' : 'low'
}

function versionOf(vector: string): number {
  return Number(/^CVSS:(\d\.\d)\//.exec(vector)?.[1] ?? 2)
}

function scoreOf(vector: string): number {
  const score = scores.get(vector) ?? calculate(vector)
  scores.set(vector, score)
  return score
}

function calculate(vector: string): number {
  const version = versionOf(vector)
  if (!/^[\w:./]{20,250}$/.test(vector)) return Number.NaN
  try {
    if (version === 4) {
      const parsed = new cvss.Cvss4P0(vector)
      const { baseMetricsOnly, overall } = parsed.calculateScores()
      return parsed.isBaseFullyDefined() ? (baseMetricsOnly ?? overall) : Number.NaN
    }
    const Calculator = { 2: cvss.Cvss2, 3: cvss.Cvss3P0, 3.1: cvss.Cvss3P1 }[version]
    return (Calculator && new Calculator(vector).calculateScores().base) ?? Number.NaN
  } catch {
    // The calculator throws for metrics and values that it does not know.
    return Number.NaN
  }
}
