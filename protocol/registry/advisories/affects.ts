/**
 * Decides whether an advisory affects a version, using the version order of its ecosystem. If that cannot be determined, the result is
 * `undecided`, never a guess.
 */

import type { Advisory, AffectedPackage, VersionSpan } from '../../contract/records/advisory.js'
import type { Manifest, VersionKey } from '../../contract/records/packages.js'
import type { AdvisorySupport } from '../../format/advisories.js'
import type { Grammar } from '../../format/grammar.js'
import { matchesAny } from '../../runtime/glob.js'

export type AdvisoryVerdict = 'affected' | 'undecided' | 'clear'

/** undefined: one of the two is not a valid version. */
export type VersionOrder = (a: string, b: string) => number | undefined

/** The parts of a format that advisories need. */
export interface AdvisedFormat {
  readonly name: string
  readonly grammar?: Grammar
  readonly advisories?: AdvisorySupport
}

/** A version as rules see it. Only distributions read its entry. */
export type AdvisedVersion = VersionKey & Partial<Pick<Manifest, 'meta'>>

/** A version as advisories name it. */
export interface AdvisorySubject {
  /** Names in their canonical spelling. */
  knownAs: VersionKey[]
  /** Globs for the releases of a distribution that the version belongs to; undefined: they are not known. */
  releases?: readonly string[] | undefined
}

export function subjectOf(
  format: AdvisedFormat,
  { package: name, version, meta = '' }: AdvisedVersion,
): AdvisorySubject {
  const { distribution } = format.advisories ?? {}
  const names = distribution?.knownAs({ package: name, version, meta }) ?? [{ package: name, version }]
  const knownAs = names.map((one) => ({ package: canonicalName(format, one.package), version: one.version }))
  return { knownAs, releases: distribution?.releasesOf(version, meta) }
}

export function canonicalName({ grammar }: AdvisedFormat, name: string): string {
  return grammar?.name?.(name) ?? name
}

/** The spellings under which a canonical name is stored and looked up. */
export function spellingsOf({ advisories }: AdvisedFormat, name: string): string[] {
  const lower = advisories?.ignoresCase ? name.toLowerCase() : name
  return lower === name ? [name] : [name, lower]
}

export function orderOf({ grammar, advisories }: AdvisedFormat): VersionOrder {
  const compare = grammar?.compare ?? (() => undefined)
  const comparable = advisories?.comparable
  return comparable ? (a, b) => compare(comparable(a), comparable(b)) : compare
}

/** The entries of an advisory that are about the subject's package and release, each with the version to look for. */
export function entriesFor(
  advisory: Advisory,
  format: AdvisedFormat,
  { knownAs, releases }: AdvisorySubject,
): { entry: AffectedPackage; version: string }[] {
  if (advisory.withdrawn !== undefined) return []
  return advisory.affected.flatMap((entry) => {
    const isNamed = (one: VersionKey) => spellingsOf(format, one.package).includes(entry.name)
    const known = entry.format === format.name ? knownAs.find(isNamed) : undefined
    const isOtherRelease = entry.release !== undefined && releases !== undefined && !matchesAny(releases, entry.release)
    return known && !isOtherRelease ? [{ entry, version: known.version }] : []
  })
}

/** Where the version may belong to several releases of a distribution, they must agree. */
export function verdictOn(advisory: Advisory, format: AdvisedFormat, subject: AdvisorySubject): AdvisoryVerdict {
  const order = orderOf(format)
  const byRelease = new Map<string | undefined, AdvisoryVerdict[]>()
  for (const { entry, version } of entriesFor(advisory, format, subject))
    byRelease.set(entry.release, [...(byRelease.get(entry.release) ?? []), verdictOfEntry(entry, version, order)])
  const everywhere = anyOf(byRelease.get(undefined) ?? [])
  byRelease.delete(undefined)
  const [first = 'clear', ...others] = new Set([...byRelease.values()].map(anyOf))
  return anyOf([everywhere, others.length === 0 ? first : 'undecided'])
}

function verdictOfEntry({ spans, versions, isPartial }: AffectedPackage, version: string, order: VersionOrder) {
  if (versions.includes(version) || versions.some((one) => order(one, version) === 0)) return 'affected'
  return anyOf([...spans.map((span) => verdictOfSpan(span, version, order)), isPartial ? 'undecided' : 'clear'])
}

export function verdictOfSpan(span: VersionSpan, version: string, order: VersionOrder): AdvisoryVerdict {
  const end = span.fixed ?? span.limit ?? span.last
  const sinceStart = span.from === undefined ? 0 : order(version, span.from)
  const sinceEnd = end === undefined ? -1 : order(version, end)
  if (sinceStart === undefined || sinceEnd === undefined) return 'undecided'
  return sinceStart >= 0 && (sinceEnd < 0 || (sinceEnd === 0 && span.last !== undefined)) ? 'affected' : 'clear'
}

/** Returns the versions that fix the spans which contain the subject. */
export function fixesFor(advisory: Advisory, format: AdvisedFormat, subject: AdvisorySubject): string[] {
  const order = orderOf(format)
  const fixes = entriesFor(advisory, format, subject).flatMap(({ entry, version }) =>
    entry.spans.flatMap((span) => (verdictOfSpan(span, version, order) === 'affected' ? (span.fixed ?? []) : [])),
  )
  return [...new Set(fixes)]
}

export function isEveryVersion({ spans }: AffectedPackage): boolean {
  return spans.some((span) => Object.keys(span).length === 0)
}

function anyOf(verdicts: readonly AdvisoryVerdict[]): AdvisoryVerdict {
  return verdicts.includes('affected') ? 'affected' : verdicts.includes('undecided') ? 'undecided' : 'clear'
}
