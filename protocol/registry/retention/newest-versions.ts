/** The versions of a package that retention rules keep as its newest ones. */

import type { Grammar } from '../../format/grammar.js'
import type { LabelledVersion } from '../../format/retainable.js'
import { highestFirst, newestOf } from '../catalogue/newest.js'

export interface VersionOrder {
  /** undefined: versions have no order but that of their publication. */
  grammar: Grammar | undefined
  /** When a tag was last moved to each version, in milliseconds since 1970. */
  lastTags: ReadonlyMap<string, number>
  /** When each version last got a file, in milliseconds since 1970. Default: at its publication. */
  lastFiles?: ReadonlyMap<LabelledVersion, number> | undefined
  /** Versions that clients do not install. They may be among the newest, but do not use up the count. Default: none. */
  unusable?: ReadonlySet<LabelledVersion> | undefined
  /** Where clients look for each version; see `Format.places`. Default: all versions are in one place. */
  places?: ReadonlyMap<LabelledVersion, readonly string[]> | undefined
}

/** The builds of one version for several platforms. */
type Builds = readonly LabelledVersion[]

/**
 * Returns the highest versions, those that were published last, those that got a file last, and those that a tag was moved to last: `most` of
 * each, in the package as a whole and in each of its places. The version that pages call the newest is among them, although it may have the
 * tag `latest` without being the highest.
 * Builds of one version for several platforms count once. `versions`: in order of publication.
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

function newestAmong(versions: readonly LabelledVersion[], most: number, order: VersionOrder): LabelledVersion[] {
  const { grammar } = order
  const releases: [LabelledVersion, ...LabelledVersion[]][] = []
  for (const version of grammar ? highestFirst(versions, grammar) : versions.toReversed()) {
    const release = releases.at(-1)
    if (release && grammar?.compare?.(version.label, release[0].label) === 0) release.push(version)
    else releases.push([version])
  }
  const newest = grammar && newestOf(versions, grammar)
  const shown = releases.filter((release) => release.some((version) => version === newest))
  const lists = [releases, ...byPlace(releases, order)].flatMap((some) => rankings(some, order))
  return [...lists, shown].flatMap((list) => list.slice(0, most).flat())
}

/** For each place, the releases with their builds in that place, in the same order. */
function byPlace(releases: readonly Builds[], { places }: VersionOrder): Builds[][] {
  const all = new Map<string, Map<Builds, LabelledVersion[]>>()
  for (const release of releases)
    for (const version of release)
      for (const place of places?.get(version) ?? []) {
        const here = all.get(place) ?? new Map<Builds, LabelledVersion[]>()
        all.set(place, here.set(release, [...(here.get(release) ?? []), version]))
      }
  return [...all.values()].map((here) => [...here.values()])
}

/** The releases by version, and by the times of their publication, their last file and their last tag. `releases`: the highest first. */
function rankings(releases: readonly Builds[], { lastTags, lastFiles }: VersionOrder): (readonly Builds[])[] {
  const last = (timeOf: (version: LabelledVersion) => number | undefined) =>
    releases
      .map((release) => ({ release, ms: Math.max(...release.map((version) => timeOf(version) ?? 0)) }))
      .filter(({ ms }) => ms > 0)
      .sort((a, b) => b.ms - a.ms)
      .map(({ release }) => release)
  return [
    releases,
    last(({ record }) => Date.parse(record.publishedAt)),
    last((version) => lastFiles?.get(version)),
    last(({ record }) => lastTags.get(record.version)),
  ]
}
