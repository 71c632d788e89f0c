/** The record of the rules that hold for every repository. */

/** Rules of the whole registry (rules/safeguards.ts). */
export interface SafeguardsRecord {
  /** Always 'registry'. */
  id: 'registry'
  minimumAgeDays: number
  /** Entries are `name` or `name@versions`, without comparisons. */
  exceptions: string[]
  /** ISO 8601. Versions that upstreams published later are refused. */
  frozenAt?: string
  /** For how long it is recorded who downloads. 0: it is not. */
  downloaderDays: number
}
