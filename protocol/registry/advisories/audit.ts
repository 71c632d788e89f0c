/**
 * Answers the audit routes of a format about the packages behind a repository. Any name can be asked about, whether it is stored here or
 * not.
 */

import type { Advisory, AffectedPackage } from '../../contract/records/advisory.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { AuditFinding, RepositoryAudit } from '../../format/audit.js'
import type { Gap } from '../../format/outcome.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Advisor } from './advisor.js'
import { canonicalName, orderOf, subjectOf } from './affects.js'
import type { KnownAdvisories } from './known.js'

export interface AuditParts {
  known: KnownAdvisories
  metadata: Pick<Metadata, 'package' | 'accessAll'>
  /** The local and remote repositories behind the repository. */
  members: readonly RepositoryRecord[]
  /** Whether the client may read a package in one of them. */
  mayRead: (member: RepositoryRecord, name: string) => boolean
}

const UNDECIDED = 'May apply, since it cannot be evaluated for this version'

export class AdvisoryAudit implements RepositoryAudit {
  readonly gap: Gap | undefined
  readonly isComplete: boolean
  readonly isImpaired: boolean
  readonly #advisor: Advisor
  readonly #parts: AuditParts

  private constructor(advisor: Advisor, parts: AuditParts) {
    this.#advisor = advisor
    this.#parts = parts
    const coverage = parts.known.coverage(advisor.format.name)
    this.gap = coverage.gap
    this.isComplete = !coverage.gap
    this.isImpaired = coverage.gap !== undefined && coverage.isFault
  }

  /** undefined: no advisory names a package of the format. */
  static of(record: RepositoryRecord, parts: AuditParts): RepositoryAudit | undefined {
    const advisor = parts.known.advisor(record)
    return advisor && new AdvisoryAudit(advisor, parts)
  }

  get stamp(): string {
    return this.isComplete ? this.#advisor.digest : `${this.#advisor.digest}-partial`
  }

  get changedAt(): string {
    const times = this.#parts.metadata.accessAll('advisorySource').map(({ list }) => list?.at ?? '')
    return times.sort().at(-1) ?? ''
  }

  async findings(name: string, version: string): Promise<AuditFinding[]> {
    const advisor = await this.#advisorOf(name)
    const subject = subjectOf(advisor.format, { package: name, version })
    // Clients also ask about addresses and branches, for which no advisory can be evaluated.
    const isVersion = orderOf(advisor.format)(version, version) === 0
    return advisor.findingsOn(name, subject).flatMap(({ advisory, isCertain }) => {
      const [entries, fixes] = [this.#entries(advisory, name), advisor.fixes(advisory, subject)]
      if (isCertain) return { advisory, entries, fixes }
      const summary = `${UNDECIDED}: ${advisory.summary || advisory.id}`
      // npm compares the version with the entries once more, and drops what it cannot parse.
      const exact = entries.slice(0, 1).map((entry) => ({ ...entry, spans: [], versions: [version] }))
      return isVersion ? { advisory: { ...advisory, summary }, entries: exact, fixes } : []
    })
  }

  async about(name: string): Promise<Pick<AuditFinding, 'advisory' | 'entries'>[]> {
    const advisor = await this.#advisorOf(name)
    return advisor.advisories(name).map((advisory) => ({ advisory, entries: this.#entries(advisory, name) }))
  }

  names(): Promise<ReadonlySet<string>> {
    return this.#parts.known.lists.names(this.#advisor.format.name)
  }

  withId(id: string): Advisory | undefined {
    const isOwn = ({ format }: AffectedPackage) => format === this.#advisor.format.name
    const found = this.#parts.known.lists.withId(id).find(({ affected }) => affected.some(isOwn))
    return found && { ...found, affected: found.affected.filter(isOwn) }
  }

  #entries({ affected }: Advisory, name: string): AffectedPackage[] {
    const { format } = this.#advisor
    return affected.filter((entry) => entry.format === format.name && entry.name === canonicalName(format, name))
  }

  /** A package with one of the organisation's own names counts as its own only if a local repository has it. */
  async #advisorOf(name: string): Promise<Advisor> {
    const { known, metadata, members, mayRead } = this.#parts
    const advisor = this.#advisor
    if (!advisor.isOwnName(name)) return advisor
    for (const member of members)
      if (
        member.type === 'local' &&
        mayRead(member, name) &&
        (await metadata.package(member.scope, canonicalName(advisor.format, name)))
      )
        return known.advisor(member) ?? advisor
    return advisor
  }
}
