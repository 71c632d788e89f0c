/**
 * Finds where chains of dependencies end before their last link: at a stored version whose dependencies are not known, or at a dependency
 * that is not stored. Any package of that format may be needed beyond such an end. The search stops after a few, so its work is bounded.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { admits, isInstalled } from '../../../protocol/registry/rules/requirement.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { UNLESS_SEEN } from './declared.js'
import {
  type DependencyRow,
  type Occurrence,
  occurrencesOf,
  requirementsAfter,
  someStored,
} from './dependency-table.js'
import { accessIn, readVisibleRows, type UseVisibility } from './visibility.js'

type Queries = Pick<pg.Pool, 'query'>

const MOST_NAMED = 5
const PAGE = 500
/** Names and requirements of one format that are looked at. */
const MOST_STEPS = 10_000
/** Stored versions of one package that a requirement is tried with. */
const MOST_TRIED = 1000
/** Most requirements are met by one of a few versions, and then the others need not be read. */
const TRIED_FIRST = 2

/** The stored versions whose own dependencies are not known. */
export async function unknownDependencies(
  pool: Queries,
  formats: readonly Format[],
  visibility: UseVisibility,
): Promise<Gap[]> {
  const access = accessIn(visibility)
  const isClosed = ({ wanted }: Occurrence) =>
    wanted.startsWith(UNLESS_SEEN) &&
    wanted
      .slice(1)
      .split(' ')
      .every((scope) => access(scope))
  const keys = formats.map(({ name }) => packageKey(name, ''))
  const open = (await occurrencesOf(pool, keys, 'ends')).filter((one) => !isClosed(one))
  const { found, hasMore } = await readVisibleRows(pool, visibility, open, MOST_NAMED, ({ details }, { key }) =>
    chainEnd(`Not all dependencies of ${labelOf(details.shown)} in ${key} are known, because ${details.reason}`),
  )
  return hasMore && found.length > 0
    ? [...found, chainEnd('The dependencies of further versions are not known')]
    : found
}

/** `asked`: the keys of the packages that the question is about. Chains that end at them have arrived. */
export async function missingDependencies(
  pool: Queries,
  formats: readonly Format[],
  visibility: UseVisibility,
  asked: ReadonlySet<string>,
): Promise<Gap[]> {
  const used = formats.filter(({ name }) => visibility.repositories.some(({ record }) => record.format === name))
  // If one format has too many, the answer stays open whatever is found, so a few examples are enough.
  for (const format of used) {
    const beyond = await requirementsAfter(pool, packageKey(format.name, ''), undefined, 1, MOST_STEPS)
    if (beyond.length > 0) return missingIn(pool, format, visibility, asked, PAGE)
  }
  const gaps: Gap[] = []
  for (const format of used)
    if (gaps.length < MOST_NAMED) gaps.push(...(await missingIn(pool, format, visibility, asked, MOST_STEPS)))
  return gaps
}

async function missingIn(
  pool: Queries,
  format: Format,
  visibility: UseVisibility,
  asked: ReadonlySet<string>,
  mostSteps: number,
): Promise<Gap[]> {
  const prefix = packageKey(format.name, '')
  const scopes = new Set(visibility.repositories.map(({ record }) => record.scope))
  const gapOf = ({ key, wanted, details: { shown, place } }: DependencyRow, repository: RepositoryRecord) => {
    const needed = `${key.slice(prefix.length)} ${wanted}`.trim()
    const reason = `${labelOf(shown)} in ${repository.key} needs ${needed}, which is not stored here, so the chain ends there`
    return place === 'development' || isInstalled(place, format.grammar) ? chainEnd(reason) : undefined
  }
  const gaps: Gap[] = []
  let after: Occurrence | undefined
  for (let seen = 0; seen < mostSteps; seen += PAGE) {
    const page = await requirementsAfter(pool, prefix, after, PAGE)
    const needs = page.filter(({ kind, key, scope }) => kind === 'needs' && scopes.has(scope) && !asked.has(key))
    const unmet = await unmetAmong(pool, format, visibility, needs)
    const { found, hasMore } = await readVisibleRows(pool, visibility, unmet, MOST_NAMED - gaps.length, gapOf)
    gaps.push(...found)
    if (hasMore) return [...gaps, chainEnd(`Further ${format.name} dependencies may not be stored here`)]
    if (page.length < PAGE) return gaps
    after = page.at(-1)
  }
  return [...gaps, chainEnd(`There are too many ${format.name} dependencies to check that all are stored here`)]
}

/** The requirements that no stored version satisfies which the caller may see. */
async function unmetAmong(
  pool: Queries,
  format: Format,
  visibility: UseVisibility,
  needs: readonly Occurrence[],
): Promise<Occurrence[]> {
  const access = accessIn(visibility)
  const keysOf = (some: readonly Occurrence[]) => [...new Set(some.map(({ key }) => key))]
  const seenWhole = (some: readonly Occurrence[]) => some.filter(({ scope }) => access(scope))
  const open = await unmetBy(seenWhole(await someStored(pool, keysOf(needs), TRIED_FIRST)), needs, format)
  const stored = await occurrencesOf(pool, keysOf(open), 'is')
  const inParts = stored.filter(({ scope }) => !access(scope))
  const { found } = await readVisibleRows(pool, visibility, inParts, MOST_STEPS, (row) => row)
  return unmetBy([...seenWhole(stored), ...found], open, format)
}

async function unmetBy(
  stored: readonly Pick<Occurrence, 'key' | 'wanted'>[],
  needs: readonly Occurrence[],
  { grammar }: Format,
): Promise<Occurrence[]> {
  const versions = new Map<string, string[]>()
  for (const { key, wanted } of stored) {
    const others = versions.get(key) ?? []
    if (others.length < MOST_TRIED) others.push(wanted)
    versions.set(key, others)
  }
  const unmet: Occurrence[] = []
  for (const one of needs) {
    if (pace.isDue) await pace.rest()
    if (!versions.get(one.key)?.some((version) => admits(one.wanted, version, grammar))) unmet.push(one)
  }
  return unmet
}

function chainEnd(reason: string): Gap {
  return { kind: 'chain_ends', reason }
}
