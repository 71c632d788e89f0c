/** The record of the rules that hold for every repository. */

/** What a minimum age does with versions for which the upstream tells no date (rules/undated.ts). */
export const UNDATED_CHOICES = ['wait', 'allow'] as const
export type UndatedChoice = (typeof UNDATED_CHOICES)[number]

/** Rules of the whole registry (rules/safeguards.ts). */
export interface SafeguardsRecord {
  /** Always 'registry'. */
  id: 'registry'
  minimumAgeDays: number
  /** Entries are `name` or `name@versions`, without comparisons. */
  exceptions: string[]
  /** Applies to the minimum ages of repositories, too. Default: `wait`. */
  undated?: UndatedChoice
  /** ISO 8601. Versions that upstreams published later are refused. */
  frozenAt?: string
  /** For how long it is recorded who downloads. 0: it is not. */
  downloaderDays: number
}
