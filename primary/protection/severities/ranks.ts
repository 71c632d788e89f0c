/** The numbers by which the tables of this folder store severities. A higher rank is worse. */
import { SEVERITIES, type Severity } from '../../../protocol/contract/records/advisory.js'
import {
  COUNTED_SEVERITIES,
  type CountedSeverity,
  type SeverityCounts,
} from '../../../protocol/rest/shapes/severity-words.js'

export const UNEXAMINED = 0

export function rankOfAdvisory(severity: Severity): number {
  return 1 + SEVERITIES.indexOf(severity)
}

export function rankOf(severity: CountedSeverity): number {
  return COUNTED_SEVERITIES.length - 1 - COUNTED_SEVERITIES.indexOf(severity)
}

/** `byRank`: the number of versions of each rank. */
export function countsOf(byRank: readonly number[]): SeverityCounts {
  const [unexamined = 0, unrated = 0, low = 0, moderate = 0, high = 0, critical = 0, malware = 0] = byRank
  return { malware, critical, high, moderate, low, unrated, unexamined }
}
