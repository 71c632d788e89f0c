/**
 * Applies advisories to the versions in one local or remote repository, under the registry's policy and exceptions. As a source of reasons,
 * it refuses malware, and versions with an advisory of at least the severity that an administrator chose. Settings for a repository also
 * apply to its snapshots.
 */

import {
  type AdvisoryExceptionRecord,
  type AdvisoryPolicyRecord,
  DEFAULT_POLICY,
} from '../../contract/records/advisories.js'
import { type Advisory, bySeverity, idKey, isAtLeast } from '../../contract/records/advisory.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import {
  type JudgedVersion,
  labelOf,
  type ReasonSource,
  type VersionJudge,
  type VersionRefusal,
} from '../../format/reason.js'
import { matches } from '../../runtime/glob.js'
import { sha256 } from '../../runtime/sha256.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { hasHadScope } from '../../stores/metadata/restored-repository.js'
import {
  type AdvisedFormat,
  type AdvisedVersion,
  type AdvisorySubject,
  canonicalName,
  entriesFor,
  fixesFor,
  isEveryVersion,
  spellingsOf,
  subjectOf,
  verdictOn,
} from './affects.js'
import { type AdvisoryCoverage, coverageOf } from './coverage.js'
import type { AdvisoryLists } from './lists.js'

export interface AdvisorParts {
  lists: AdvisoryLists
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'configured' | 'repository'>
  nowMs: () => number
  /** Default: that of the registry. */
  policy?: AdvisoryPolicyRecord
}

/** An advisory that affects a version, or may. */
export interface AdvisoryFinding {
  advisory: Advisory
  /** False: the advisory or the version cannot be evaluated, or releases of a distribution differ. Such a finding never blocks. */
  isCertain: boolean
  blocks: boolean
  /** Why the advisory does not block the version although it is severe enough. */
  exception?: AdvisoryExceptionRecord | undefined
}

/** The configuration as it applies to the repository at the moment. */
interface AdvisorState {
  configured: number
  revision: number
  /** When the first of the exceptions ends. */
  untilMs: number
  policy: AdvisoryPolicyRecord
  exceptions: AdvisoryExceptionRecord[]
  digest: string
}

export class Advisor implements ReasonSource {
  readonly format: AdvisedFormat
  readonly #record: RepositoryRecord
  readonly #parts: AdvisorParts
  #known: AdvisorState | undefined

  constructor(record: RepositoryRecord, format: AdvisedFormat, parts: AdvisorParts) {
    this.format = format
    this.#record = record
    this.#parts = parts
  }

  get digest(): string {
    return this.#state.digest
  }

  about(name: string): VersionJudge | undefined {
    // Only the entry of a distribution's package tells which source package it is built from.
    if (this.format.advisories?.distribution) return this.#judge
    const [worst] = this.#naming(canonicalName(this.format, name))
    return worst && isAtLeast(worst.severity, this.#state.policy.blockFrom) ? this.#judge : undefined
  }

  /** Whether an administrator has declared packages of this name to be the organisation's own. */
  isOwnName(name: string): boolean {
    return this.#state.policy.ownNames.some((glob) => this.#names(glob, name))
  }

  /** The advisories about any version of a package. */
  advisories(name: string): Advisory[] {
    const subject = subjectOf(this.format, { package: name, version: '' })
    const all = this.#naming(canonicalName(this.format, name))
    return all.filter((advisory) => !(this.isOwnName(name) && this.#mayBeNamesake(advisory, subject)))
  }

  /** The most severe one first. */
  findings(version: AdvisedVersion): AdvisoryFinding[] {
    return this.findingsOn(version.package, subjectOf(this.format, version))
  }

  /** Like `findings`, for a version whose entry has been read before. `least`: less severe advisories are left out. */
  findingsOn(name: string, known: AdvisorySubject, least: Advisory['severity'] = 'unknown'): AdvisoryFinding[] {
    const { policy } = this.#state
    const subject = this.#placed(known)
    const named = subject.knownAs.flatMap((one) => this.#naming(one.package))
    const advisories = new Map(named.map((advisory) => [advisory.id, advisory]))
    return [...advisories.values()].sort(bySeverity).flatMap((advisory) => {
      const verdict = isAtLeast(advisory.severity, least) ? verdictOn(advisory, this.format, subject) : 'clear'
      if (verdict === 'clear' || (this.isOwnName(name) && this.#mayBeNamesake(advisory, subject))) return []
      const isCertain = verdict === 'affected'
      const isSevere = isCertain && isAtLeast(advisory.severity, policy.blockFrom)
      const exception = isSevere ? this.exceptionFor(advisory, name) : undefined
      return { advisory, isCertain, blocks: isSevere && !exception, exception }
    })
  }

  /** undefined: the version is no known malware, or has an exception. */
  malwareRefusal(version: AdvisedVersion): VersionRefusal | undefined {
    return this.#refusalFrom('malware', version)
  }

  /** The exception that is in force for an advisory in this package, whatever its severity. */
  exceptionFor(advisory: Advisory, name: string): AdvisoryExceptionRecord | undefined {
    return this.#state.exceptions.find((one) => this.#excepts(one, advisory, name))
  }

  /** Whether it means anything that `findingsOn` finds nothing. It knows the releases that an administrator has named for the repository. */
  coverage(subject: AdvisorySubject, least?: Advisory['severity']): AdvisoryCoverage {
    return coverageOf(this.#parts, this.format, { least, releases: this.#placed(subject).releases })
  }

  /** Returns the versions that fix the advisory's ranges which contain this version. */
  fixes(advisory: Advisory, subject: AdvisorySubject): string[] {
    return fixesFor(advisory, this.format, this.#placed(subject))
  }

  /** The advisories that name a package in any of its spellings, the most severe one first. */
  #naming(name: string): readonly Advisory[] {
    const { lists } = this.#parts
    const exact = lists.about(this.format.name, name)
    const [, lower] = spellingsOf(this.format, name)
    if (lower === undefined) return exact
    const others = lists.about(this.format.name, lower).filter(({ id }) => !exact.some((one) => one.id === id))
    return [...exact, ...others].sort(bySeverity)
  }

  // Resolvers read the descriptions of versions that they then discard, and a vulnerability is in the code.
  readonly #judge = (version: JudgedVersion): VersionRefusal | undefined =>
    this.#refusalFrom(version.isDescription ? 'malware' : this.#state.policy.blockFrom, version)

  #refusalFrom(least: Advisory['severity'], version: AdvisedVersion): VersionRefusal | undefined {
    const subject = subjectOf(this.format, version)
    const found = this.findingsOn(version.package, subject, least).find(({ blocks }) => blocks)
    return found && this.#refusal(version, found.advisory, subject)
  }

  #refusal(version: AdvisedVersion, advisory: Advisory, subject: AdvisorySubject): VersionRefusal {
    const { id, severity, summary } = advisory
    const said = summary === '' ? '' : `: ${summary.replace(/\.$/, '')}`
    if (severity === 'malware') {
      const hint = this.#mayBeNamesake(advisory, subject) ? OWN_NAME_HINT : ''
      return { rule: 'malware', reason: `${labelOf(version)} is blocked as malware (${id})${said}${hint}` }
    }
    const fixes = this.fixes(advisory, subject)
    const fix = fixes.length === 0 ? '' : `. It is fixed in ${fixes.join(', ')}`
    return {
      rule: 'vulnerable',
      reason: `${labelOf(version)} is blocked for a vulnerability of ${severity} severity (${id})${said}${fix}`,
    }
  }

  /** If somebody publishes malware under the name of a company's private package, that name gets an advisory about all its versions. */
  #mayBeNamesake(advisory: Advisory, subject: AdvisorySubject): boolean {
    if (this.#record.type !== 'local' || advisory.severity !== 'malware') return false
    return entriesFor(advisory, this.format, subject).some(({ entry }) => isEveryVersion(entry))
  }

  #excepts({ advisories, package: glob }: AdvisoryExceptionRecord, { id, aliases }: Advisory, name: string): boolean {
    const ids = [id, ...aliases].map(idKey)
    return advisories.some((one) => ids.includes(idKey(one))) && (glob === undefined || this.#names(glob, name))
  }

  #names(glob: string, name: string): boolean {
    return matches(canonicalName(this.format, glob), canonicalName(this.format, name))
  }

  /** The distribution releases that an administrator has named take precedence over those that the version names. */
  #placed(subject: AdvisorySubject): AdvisorySubject {
    const { releases } = this.#state.policy
    const { key, snapshot } = this.#record
    const named = Object.hasOwn(releases, key) ? key : (snapshot?.source.key ?? key)
    return Object.hasOwn(releases, named) ? { ...subject, releases: releases[named] } : subject
  }

  /** Whether the exception is for all repositories, for this one, or for the source of this snapshot. */
  #isHere({ repository, scope }: AdvisoryExceptionRecord): boolean {
    if (repository === undefined) return true
    const { key, snapshot } = this.#record
    if (repository === key) return scope === undefined || hasHadScope(this.#record, scope)
    if (repository !== snapshot?.source.key) return false
    if (snapshot.source.isDeleted) return scope === snapshot.source.scope
    const source = this.#parts.metadata.repository(repository)
    return scope === undefined || (source !== undefined && hasHadScope(source, scope))
  }

  get #state(): AdvisorState {
    const { metadata, lists, nowMs } = this.#parts
    const known = this.#known
    const isCurrent = known?.configured === metadata.configured && known.revision === lists.revision
    if (isCurrent && (known.exceptions.length === 0 || nowMs() < known.untilMs)) return known
    const policy = this.#parts.policy ?? metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    const exceptions = metadata
      .accessAll('advisoryException')
      .filter((exception) => this.#isHere(exception) && Date.parse(exception.until) > nowMs())
    // A list that names no package of this format can still withdraw or correct an advisory about one.
    const basis = [lists.digests(), policy, exceptions.map(({ id }) => id).sort()]
    this.#known = {
      configured: metadata.configured,
      revision: lists.revision,
      untilMs: Math.min(...exceptions.map(({ until }) => Date.parse(until))),
      policy,
      exceptions,
      digest: sha256(JSON.stringify(basis)).slice(0, 12),
    }
    return this.#known
  }
}

const OWN_NAME_HINT = '. If your own package only has the same name, an administrator can add it to the own names'
