/** The severities under which stored versions are counted, and what the console and the command call them. */

/** The worst comes first. */
export const COUNTED_SEVERITIES = ['malware', 'critical', 'high', 'moderate', 'low', 'unrated', 'unexamined'] as const
export type CountedSeverity = (typeof COUNTED_SEVERITIES)[number]
export type SeverityCounts = Record<CountedSeverity, number>

export const SEVERITY_TITLES: Readonly<Record<CountedSeverity, string>> = {
  malware: 'Malware',
  critical: 'Critical',
  high: 'High',
  moderate: 'Moderate',
  low: 'Low',
  unrated: 'Not rated',
  unexamined: 'Not examined',
}
