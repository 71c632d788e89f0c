/** The versions of a package that retention rules keep as its newest ones. */
import { highestFirst, newestOf } from './catalogue/newest.js'
import type { Grammar } from './format/grammar.js'
import type { LabelledVersion } from './retention.js'

export interface VersionOrder {
  /** undefined: versions have no order but that of their publication. */
  grammar: Grammar | undefined
  /** When a tag was last moved to each version, in milliseconds since 1970. */
  lastTags: ReadonlyMap<string, number>
  /** Versions that clients do not install. They may be among the newest, but do not use up the count. Default: none. */
  unusable?: ReadonlySet<LabelledVersion> | undefined
}

/**
 * Returns the highest versions, those that were published last, and those that a tag was moved to last: `most` of each. The version
 * that pages call the newest is among them, although it may have the tag `latest` without being the highest. Builds of one version for
 * several platforms count once. `versions`: in order of publication.
 */
export function newestVersions(
  versions: readonly LabelledVersion[],
  most: number,
  order: VersionOrder,
): Set<LabelledVersion> {
  const usable = versions.filter((version) => !order.unusable?.has(version))
  const candidates = usable.length < versions.length ? [versions, usable] : [versions]
  return new Set(candidates.flatMap((some) => newestAmong(some, most, order)))
}

function newestAmong(
  versions: readonly LabelledVersion[],
  most: number,
  { grammar, lastTags }: VersionOrder,
): LabelledVersion[] {
  const releases: [LabelledVersion, ...LabelledVersion[]][] = []
  for (const version of grammar ? highestFirst(versions, grammar) : versions.toReversed()) {
    const release = releases.at(-1)
    if (release && grammar?.compare?.(version.label, release[0].label) === 0) release.push(version)
    else releases.push([version])
  }
  const last = (timeOf: (version: LabelledVersion) => number | undefined) =>
    releases
      .map((release) => ({ release, ms: Math.max(...release.map((version) => timeOf(version) ?? 0)) }))
      .filter(({ ms }) => ms > 0)
      .sort((a, b) => b.ms - a.ms)
      .map(({ release }) => release)
  const published = last(({ record }) => Date.parse(record.publishedAt))
  const tagged = last(({ record }) => lastTags.get(record.version))
  const newest = grammar && newestOf(versions, grammar)
  const shown = releases.filter((release) => release.some((version) => version === newest))
  return [releases, published, tagged, shown].flatMap((order) => order.slice(0, most).flat())
}
