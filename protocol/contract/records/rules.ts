/**
 * Rules that have a record of their own: the blocks and reserved names of the registry and of projects, and every rule that only reports.
 * Guards do not read these records: repositories get copies of the enforced ones (metadata/inherited-rules.ts).
 */
import type { AdvisoryPolicyRecord } from './advisories.js'
import type { BlockRule } from './repositories.js'

export type RuleTerms =
  | { kind: 'block'; block: BlockRule }
  | { kind: 'reserved_name'; name: string }
  | { kind: 'minimum_age'; days: number; exceptions: string[] }
  | { kind: 'advisories'; blockFrom: AdvisoryPolicyRecord['blockFrom'] }

/** A rule without `project` and `scope` belongs to the registry. */
export interface RuleRecord {
  id: string
  terms: RuleTerms
  /** undefined: the rule applies to all formats. */
  format?: string
  project?: string
  /** The scope of the repository that has the rule. Its enforced rules are in its own record. */
  scope?: string
  /** The rule refuses nothing. */
  onlyReports?: true
  /** ISO 8601. */
  createdAt: string
  createdBy: string
}
