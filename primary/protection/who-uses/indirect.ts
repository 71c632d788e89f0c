/**
 * Finds the transitive dependents of a version. Each version is listed once, with a shortest path. A path leads only through versions that
 * are stored here and that the caller may see.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import { admits } from '../../../protocol/registry/rules/requirement.js'
import { occurrencesOf } from './dependency-table.js'
import type { FoundUse } from './uses.js'
import { readVisibleRows, type UseVisibility } from './visibility.js'

export interface IndirectUse extends FoundUse {
  /** The chain of dependencies from this version down to a direct dependent. */
  through: FoundUse[]
}

/** The longest path. */
const MOST_LEVELS = 10
/** Versions of one dependent that each requirement is tried with. */
const MOST_TRIED = 200

export async function findIndirect(
  pool: Pick<pg.Pool, 'query'>,
  direct: readonly FoundUse[],
  visibility: UseVisibility,
  limit: number,
): Promise<{ found: IndirectUse[]; hasMore: boolean }> {
  const known = new Set(direct.filter(isPassedOn).map(placeOf))
  const found: IndirectUse[] = []
  let level = direct.map((use): IndirectUse => ({ ...use, through: [] }))
  let hasMore = false
  for (let depth = 0; level.length > 0; depth++) {
    const below = byKey(level.filter(isPassedOn))
    const occurring = await occurrencesOf(pool, [...below.keys()], 'needs')
    const needed = neededAmong(below)
    const read = await readVisibleRows(
      pool,
      visibility,
      occurring.filter(needed),
      limit - found.length,
      (row, repository) => {
        const next = needed(row)
        if (!next || known.has(placeOf(row))) return undefined
        const { affected, isCertain, through } = next.use
        return { ...row, repository, affected, isCertain: isCertain && next.isCertain, through: [next.use, ...through] }
      },
    )
    if (depth === MOST_LEVELS) return { found, hasMore: hasMore || read.found.length > 0 }
    hasMore ||= read.hasMore
    level = withoutRepeats(read.found)
    for (const use of level.filter(isPassedOn)) known.add(placeOf(use))
    found.push(...level)
  }
  return { found: withoutRepeats(found), hasMore }
}

/** A development dependency is not installed together with its dependent. */
function isPassedOn({ details }: FoundUse): boolean {
  return details.place !== 'development'
}

function placeOf({ scope, package: name, version }: Pick<FoundUse, 'scope' | 'package' | 'version'>): string {
  return `${scope}\0${name}\0${version}`
}

/** Keeps the most telling path to each version: first one that is installed transitively, then one that is certain, then the first one. */
function withoutRepeats(uses: readonly IndirectUse[]): IndirectUse[] {
  const weight = (use: IndirectUse) => 2 * Number(isPassedOn(use)) + Number(use.isCertain)
  const best = new Map<string, IndirectUse>()
  for (const use of uses) {
    const before = best.get(placeOf(use))
    if (!before || weight(use) > weight(before)) best.set(placeOf(use), use)
  }
  return [...best.values()]
}

/** The certain ones come first. */
function byKey(uses: readonly IndirectUse[]): Map<string, IndirectUse[]> {
  const all = new Map<string, IndirectUse[]>()
  for (const use of uses.toSorted((a, b) => Number(b.isCertain) - Number(a.isCertain))) {
    const { format } = use.affected
    const key = packageKey(format.name, canonicalName(format, use.details.shown.package))
    const versions = all.get(key) ?? []
    versions.push(use)
    all.set(key, versions)
  }
  return all
}

/** Finds a version that certainly matches the requirement, or else one that may match it. */
function neededAmong(below: ReadonlyMap<string, readonly IndirectUse[]>) {
  const answers = new Map<string, { use: IndirectUse; isCertain: boolean } | undefined>()
  const find = (key: string, requirement: string) => {
    const versions = below.get(key) ?? []
    let doubtful = versions[MOST_TRIED]
    for (const use of versions.slice(0, MOST_TRIED)) {
      const isAdmitted = admits(requirement, use.details.shown.version, use.affected.format.grammar)
      if (isAdmitted) return { use, isCertain: true }
      if (isAdmitted === undefined) doubtful ??= use
    }
    return doubtful && { use: doubtful, isCertain: false }
  }
  return ({ key, wanted }: Pick<FoundUse, 'key' | 'wanted'>) => {
    const asked = `${key}\0${wanted}`
    if (!answers.has(asked)) answers.set(asked, find(key, wanted))
    return answers.get(asked)
  }
}
