/** What advisories say about the packages behind a repository, for the audit routes of a format (`RouteCall.audit`). */
import type { Advisory, AffectedPackage } from '../contract/records/advisory.js'
import type { Gap } from './outcome.js'

export interface AuditFinding {
  advisory: Advisory
  /** What the advisory says about the package. */
  entries: AffectedPackage[]
  fixes: string[]
}

export interface RepositoryAudit {
  /** Why an empty report would mean nothing; undefined: a source covers the vulnerabilities of the ecosystem. */
  readonly gap: Gap | undefined
  /** An archive of the ecosystem is known, so an upstream that cannot be asked need not fail the audit. */
  readonly isComplete: boolean
  /** A source would cover the ecosystem, but its list is stale, or cannot be read on this machine. */
  readonly isImpaired: boolean
  /** Changes whenever an answer may have changed, except when the organisation's own packages are added or removed. */
  readonly stamp: string
  /** ISO 8601: when the newest list came. */
  readonly changedAt: string
  /** The advisories that affect a version, and those that cannot be evaluated for it, whose summaries say so. Exceptions from blocks do not hide them. */
  findings(name: string, version: string): Promise<AuditFinding[]>
  /** The advisories about any version of a package. */
  about(name: string): Promise<Pick<AuditFinding, 'advisory' | 'entries'>[]>
  /** The names of all packages that may have advisories. */
  names(): Promise<ReadonlySet<string>>
  /** The advisory with this id or alias, with the packages of this format only. */
  withId(id: string): Advisory | undefined
}
