/** Finds the versions that are asked about, the versions that need or contain one of them, and the lock files that name one. */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { admits, pinnedVersion } from '../../../protocol/registry/rules/requirement.js'
import { lastPartOf } from '../inventory/naming.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { type DependencyRelation, type DependencyRow, type Occurrence, occurrencesOf } from './dependency-table.js'
import type { SavedLockFile, SavedLockFiles } from './lock-files.js'
import { readVisibleRows, type UseVisibility, visibleBatches } from './visibility.js'

export interface FoundUse extends DependencyRow {
  repository: RepositoryRecord
  affected: AffectedPackage
  /** False: the advisory or the requirement cannot be evaluated, or it admits no version that is known to be affected. */
  isCertain: boolean
}

export interface FoundUses {
  /** The affected versions that repositories store. */
  stored: FoundUse[]
  /** The images and packages that have an affected version inside. */
  containing: FoundUse[]
  /** The versions that declare a dependency on an affected version. */
  dependents: FoundUse[]
  lockFiles: (SavedLockFile & { affected: AffectedPackage; version: string; isCertain: boolean })[]
  /** A list was cut at the limit. */
  hasMore: boolean
}

export interface UseSearchParts {
  pool: Pick<pg.Pool, 'query'>
  lockFiles: Pick<SavedLockFiles, 'naming'>
}

type SeenVersion = Pick<FoundUse, 'affected' | 'wanted' | 'isCertain'>

/** How many versions each requirement is tried with. */
const MOST_TRIED = 200

/** Returns undefined for a row that is not affected, and otherwise whether it certainly is. */
type RowJudge = (
  affected: AffectedPackage,
  row: Pick<DependencyRow, 'wanted'> & Partial<DependencyRow>,
) => boolean | undefined

export async function findUses(
  { pool, lockFiles }: UseSearchParts,
  question: UseQuestion,
  visibility: UseVisibility,
  limit: number,
): Promise<FoundUses> {
  const [stored, inside, files] = await Promise.all([
    findRows(pool, question, visibility, limit, 'is', isAffected),
    findContaining(pool, question, visibility, limit),
    findLockFiles(lockFiles, question, visibility),
  ])
  const seen = [...stored.found, ...inside.containing, ...files.map((file) => ({ ...file, wanted: file.version }))]
  const dependents = await findRows(pool, question, visibility, limit, 'needs', requirementJudge(seen))
  return {
    stored: stored.found,
    containing: inside.containing,
    dependents: dependents.found,
    lockFiles: files.slice(0, limit),
    hasMore: stored.hasMore || inside.hasMore || dependents.hasMore || files.length > limit,
  }
}

/**
 * Yields the certain uses in batches of at most `limit` rows, and all lock files in one batch. Uses are left out only if a single
 * occurrence has more rows than that.
 */
export async function* certainUses(
  { pool, lockFiles }: UseSearchParts,
  question: UseQuestion,
  visibility: UseVisibility,
  limit: number,
): AsyncGenerator<Partial<FoundUses>> {
  const seen = new Map<string, SeenVersion>()
  const remember = ({ affected, wanted, isCertain }: SeenVersion) =>
    seen.set(`${affected.key}\0${wanted}`, { affected, wanted, isCertain })
  async function* batches(kind: DependencyRelation, judge: RowJudge) {
    const { matching, take } = await rowSearch(pool, question, kind, judge)
    for await (const found of visibleBatches(pool, visibility, matching, limit, take)) {
      const certain = found.filter(({ isCertain }) => isCertain)
      if (kind !== 'needs') certain.forEach(remember)
      if (certain.length > 0) yield certain
    }
  }
  for await (const stored of batches('is', isAffected)) yield { stored }
  for await (const containing of batches('contains', isAffected)) yield { containing }
  const files = (await findLockFiles(lockFiles, question, visibility)).filter(({ isCertain }) => isCertain)
  for (const file of files) remember({ ...file, wanted: file.version })
  if (files.length > 0) yield { lockFiles: files }
  for await (const dependents of batches('needs', requirementJudge([...seen.values()]))) yield { dependents }
}

async function findLockFiles(
  lockFiles: UseSearchParts['lockFiles'],
  { packages }: UseQuestion,
  visibility: UseVisibility,
): Promise<FoundUses['lockFiles']> {
  const byKey = new Map(packages.map((affected) => [affected.key, affected]))
  return (await lockFiles.naming([...byKey.keys()])).flatMap((entry) => {
    const affected = byKey.get(entry.key)
    const isCertain =
      affected && visibility.seesLockFile(entry) ? isAffected(affected, { wanted: entry.version }) : undefined
    return affected && isCertain !== undefined ? { ...entry, affected, isCertain } : []
  })
}

export async function findContaining(
  pool: UseSearchParts['pool'],
  question: UseQuestion,
  visibility: UseVisibility,
  limit: number,
): Promise<Pick<FoundUses, 'containing' | 'hasMore'>> {
  const [named, unnamed] = await Promise.all([
    findRows(pool, question, visibility, limit, 'contains', isAffected),
    findUnnamed(pool, question.packages, visibility, limit),
  ])
  // A file whose name is a guess has a row for each guess.
  const placeOf = ({ scope, package: name, version, details, affected }: FoundUse) =>
    JSON.stringify([scope, name, version, details.place, affected.key])
  const listed = new Set(named.found.map(placeOf))
  const all = [...named.found, ...unnamed.found.filter((use) => !listed.has(placeOf(use)))]
  return { containing: all.slice(0, limit), hasMore: named.hasMore || unnamed.hasMore || all.length > limit }
}

async function findRows(
  pool: UseSearchParts['pool'],
  question: UseQuestion,
  visibility: UseVisibility,
  limit: number,
  kind: DependencyRelation,
  judge: RowJudge,
): Promise<{ found: FoundUse[]; hasMore: boolean }> {
  const { matching, take } = await rowSearch(pool, question, kind, judge)
  return readVisibleRows(pool, visibility, matching, limit, take)
}

/** The occurrences that may be affected, and the function that turns their rows into uses. */
async function rowSearch(
  pool: UseSearchParts['pool'],
  { packages, advisories }: UseQuestion,
  kind: DependencyRelation,
  judge: RowJudge,
) {
  const byKey = new Map(packages.map((affected) => [affected.key, affected]))
  const matching = (await occurrencesOf(pool, [...byKey.keys()], kind)).filter((one) => {
    const affected = byKey.get(one.key)
    return affected !== undefined && judge(affected, one) !== undefined
  })
  const take = (row: DependencyRow, repository: RepositoryRecord): FoundUse | undefined => {
    const affected = byKey.get(row.key)
    if (!affected || (advisories.length > 0 && row.details.isUnadvised)) return undefined
    const isCertain = judge(affected, row)
    return isCertain === undefined ? undefined : { ...row, repository, affected, isCertain }
  }
  return { matching, take }
}

/** A jar without a POM tells only the last part of its name, so it may be any package that ends like it. */
async function findUnnamed(
  pool: UseSearchParts['pool'],
  packages: readonly AffectedPackage[],
  visibility: UseVisibility,
  limit: number,
): Promise<{ found: FoundUse[]; hasMore: boolean }> {
  const byKey = new Map<string, AffectedPackage[]>()
  for (const one of packages.filter(({ name }) => lastPartOf(name) !== name)) {
    const key = packageKey(one.format.name, lastPartOf(one.name))
    byKey.set(key, [...(byKey.get(key) ?? []), one])
  }
  const affectedBy = ({ key, wanted }: Occurrence) => byKey.get(key)?.find((one) => one.verdict(wanted) !== 'clear')
  const matching = (await occurrencesOf(pool, [...byKey.keys()], 'contains')).filter(affectedBy)
  return readVisibleRows(pool, visibility, matching, limit, (row, repository) => {
    const affected = row.details.isUncertain && affectedBy(row)
    return affected ? { ...row, repository, affected, isCertain: false } : undefined
  })
}

function isAffected(
  affected: AffectedPackage,
  { wanted, details }: Pick<DependencyRow, 'wanted'> & Partial<DependencyRow>,
) {
  const verdict = affected.verdict(wanted, details?.releases)
  return verdict === 'clear' ? undefined : verdict === 'affected' && !details?.isUncertain
}

/** A requirement is tried with the versions that the question names, and with those that were found. */
function requirementJudge(seen: readonly SeenVersion[]) {
  const tried = new Map<AffectedPackage, string[]>()
  const answers = new Map<string, boolean | undefined>()
  const judge = (affected: AffectedPackage, requirement: string) => {
    if (affected.extent === 'all') return true
    const found = () => seen.flatMap((one) => (one.affected === affected && one.isCertain ? one.wanted : []))
    const versions = tried.get(affected) ?? [...new Set([...found(), ...affected.named])]
    tried.set(affected, versions)
    const all = versions.slice(0, MOST_TRIED).map((version) => admits(requirement, version, affected.format.grammar))
    if (all.includes(true)) return true
    // A requirement that names one version is judged as that version.
    const pinned = pinnedVersion(requirement, affected.format.grammar)
    if (pinned !== undefined) return isAffected(affected, { wanted: pinned })
    const isExcluded = affected.extent === 'named' && versions.length <= MOST_TRIED && !all.includes(undefined)
    return isExcluded ? undefined : false
  }
  return (affected: AffectedPackage, { wanted }: Pick<DependencyRow, 'wanted'>) => {
    const key = `${affected.key}\0${wanted}`
    if (!answers.has(key)) answers.set(key, judge(affected, wanted))
    return answers.get(key)
  }
}
