/** Looks up advisories and affected versions for REST and for other features. It checks no rights: callers must ask the gate. */

import { type Advisory, packageKey } from '../../../protocol/contract/records/advisory.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Metrics } from '../../../protocol/process/observe/metrics.js'
import type { AdvisoryFinding } from '../../../protocol/registry/advisories/advisor.js'
import {
  type AdvisedVersion,
  type AdvisoryVerdict,
  subjectOf,
  verdictOn,
} from '../../../protocol/registry/advisories/affects.js'
import { observeAdvisories } from '../../../protocol/registry/advisories/gauges.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { AdvisoryMatcher, AffectedListener } from './matcher.js'
import type { AdvisorySources } from './sources.js'
import type { SourceUpdates } from './updates.js'

export interface AdvisoriesParts {
  metadata: Pick<Metadata, 'scope' | 'accessAll'>
  formats: readonly Format[]
  known: KnownAdvisories
  matcher: AdvisoryMatcher
  sources: AdvisorySources
  updates: SourceUpdates
}

/** A stored version under its display name, with the advisories that affect it or may affect it. */
export interface AffectedVersion extends VersionKey {
  repository: RepositoryRecord
  /** One of its files. */
  path: string
  findings: AdvisoryFinding[]
  /** The versions that fix one of these advisories. */
  fixes(advisory: Advisory): string[]
}

export class Advisories {
  readonly known: KnownAdvisories
  readonly sources: AdvisorySources
  readonly updates: SourceUpdates
  readonly #parts: AdvisoriesParts

  constructor(parts: AdvisoriesParts) {
    this.known = parts.known
    this.sources = parts.sources
    this.updates = parts.updates
    this.#parts = parts
  }

  /** The advisories with this id or alias, the one with this id first. `affected` has their packages. Withdrawn ones are included. */
  withId(id: string): Advisory[] {
    return this.known.lists.withId(id)
  }

  /** For searches: also the advisories that only refer to the id, such as the errata that fix a CVE. Case is ignored. */
  withAnyId(id: string): Advisory[] {
    return this.known.lists.withAnyId(id)
  }

  /** Evaluates the advisory for a version, which need not be stored here. The blocking policy is ignored. */
  verdict(advisory: Advisory, format: string, version: AdvisedVersion): AdvisoryVerdict {
    const found = this.#parts.formats.find(({ name }) => name === format)
    return found ? verdictOn(advisory, found, subjectOf(found, version)) : 'clear'
  }

  /** The advisories of one version in a local or remote repository, the most severe one first. */
  of(repository: RepositoryRecord, version: AdvisedVersion): AdvisoryFinding[] {
    return this.known.advisor(repository)?.findings(version) ?? []
  }

  /** Says which lists the primary lacks; undefined: none. */
  get problem(): string | undefined {
    const { failing } = this.known.lists
    return failing.length === 0
      ? undefined
      : `The advisories of ${failing.join(', ')} cannot be read, so the primary does not block by them`
  }

  /** Adds the metrics that only the primary has. */
  observe(metrics: Metrics): void {
    observeAdvisories(metrics, this.#parts.metadata, this.known.lists)
    metrics.gauge(
      'cairn_advisory_sources_failing',
      'Sources of advisories whose last update had a problem.',
      async () => {
        const checks = await this.updates.checks()
        return [...checks.values()].filter(({ problem }) => problem !== null).length
      },
    )
    metrics.gauge('cairn_versions_malicious', 'Versions stored here that a malware advisory affects.', () =>
      this.known.lists.digests().length === 0 ? 0 : this.#parts.matcher.table.countMalicious(),
    )
  }

  /** Resolves when the table of stored versions has the findings of all versions and lists so far. */
  catchUp(): Promise<void> {
    return this.#parts.matcher.catchUp()
  }

  /** The number of advisories without a severity that affect versions in these repositories. */
  async countUnrated(repositories: readonly RepositoryRecord[]): Promise<number> {
    await this.catchUp()
    return this.#parts.matcher.table.countUnrated(repositories.map(({ scope }) => scope))
  }

  /** The listener is called after an import, and after a publish or a download from an upstream. The log has the same as events. */
  onAffected(listener: AffectedListener): () => void {
    return this.#parts.matcher.onAffected(listener)
  }

  /**
   * Yields the affected versions in local and remote repositories. `advisories` restricts both the versions and their findings to these
   * advisories.
   */
  async *affected(
    repositories: readonly RepositoryRecord[],
    advisories?: readonly Advisory[],
  ): AsyncIterable<AffectedVersion> {
    const { matcher, metadata } = this.#parts
    const scopes = repositories.filter((record) => this.known.advisor(record)).map(({ scope }) => scope)
    if (scopes.length === 0) return
    const packages = advisories?.flatMap(({ affected }) => affected.map(({ format, name }) => packageKey(format, name)))
    const isWanted = ({ advisory }: AdvisoryFinding) => advisories?.some(({ id }) => id === advisory.id) ?? true
    // Several records may stand for one version, such as its revisions.
    const seen = new Set<string>()
    await matcher.catchUp()
    for await (const page of matcher.table.pages({ scopes, packages, isAffected: true }))
      for (const { scope, subject } of page) {
        const repository = metadata.scope(scope)
        const advisor = repository && this.known.advisor(repository)
        const key = `${scope}\0${keyText(subject.shown)}`
        if (!repository || !advisor || seen.has(key)) continue
        seen.add(key)
        const findings = advisor.findingsOn(subject.shown.package, subject).filter(isWanted)
        const fixes = (advisory: Advisory) => advisor.fixes(advisory, subject)
        if (findings.length > 0) yield { repository, ...subject.shown, path: subject.path, findings, fixes }
      }
  }
}
