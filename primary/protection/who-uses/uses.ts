/** Finds the versions that are asked about, the versions that need or contain one of them, and the lock files that name one. */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { admits, pinnedVersion } from '../../../protocol/rules/requirement.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { type DependencyRelation, type DependencyRow, occurrencesOf } from './dependency-table.js'
import type { SavedLockFile, SavedLockFiles } from './lock-files.js'
import { readVisibleRows, type UseVisibility } from './visibility.js'

export interface FoundUse extends DependencyRow {
  repository: RepositoryRecord
  affected: AffectedPackage
  /** False: the advisory or the requirement cannot be evaluated, or it admits no version that is known to be affected. */
  isCertain: boolean
}

export interface FoundUses {
  /** The affected versions that repositories store. */
  stored: FoundUse[]
  /** The images in which an affected version is installed. */
  images: FoundUse[]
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

/** How many versions each requirement is tried with. */
const MOST_TRIED = 200

export async function findUses(
  { pool, lockFiles }: UseSearchParts,
  { packages, advisories }: UseQuestion,
  visibility: UseVisibility,
  limit: number,
): Promise<FoundUses> {
  const byKey = new Map(packages.map((affected) => [affected.key, affected]))
  const keys = [...byKey.keys()]
  let hasMore = false

  /** `judge`: returns undefined for a row that is not affected, and otherwise whether it certainly is. */
  const read = async (
    kind: DependencyRelation,
    judge: (
      affected: AffectedPackage,
      row: Pick<DependencyRow, 'wanted'> & Partial<DependencyRow>,
    ) => boolean | undefined,
  ): Promise<FoundUse[]> => {
    const matching = (await occurrencesOf(pool, keys, kind)).filter((one) => {
      const affected = byKey.get(one.key)
      return affected !== undefined && judge(affected, one) !== undefined
    })
    const seen = await readVisibleRows(pool, visibility, matching, limit, (row, repository) => {
      const affected = byKey.get(row.key)
      if (!affected || (advisories.length > 0 && row.details.isUnadvised)) return undefined
      const isCertain = judge(affected, row)
      return isCertain === undefined ? undefined : { ...row, repository, affected, isCertain }
    })
    hasMore ||= seen.hasMore
    return seen.found
  }

  const [stored, images, locked] = await Promise.all([
    read('is', isAffected),
    read('contains', isAffected),
    lockFiles.naming(keys),
  ])
  const files = locked.flatMap((entry) => {
    const affected = byKey.get(entry.key)
    const isCertain =
      affected && visibility.seesLockFile(entry) ? isAffected(affected, { wanted: entry.version }) : undefined
    return affected && isCertain !== undefined ? { ...entry, affected, isCertain } : []
  })
  const seen = [...stored, ...images, ...files.map((file) => ({ ...file, wanted: file.version }))]
  const dependents = await read('needs', requirementJudge(seen))
  return {
    stored,
    images,
    dependents,
    lockFiles: files.slice(0, limit),
    hasMore: hasMore || files.length > limit,
  }
}

function isAffected(
  affected: AffectedPackage,
  { wanted, details }: Pick<DependencyRow, 'wanted'> & Partial<DependencyRow>,
) {
  const verdict = affected.verdict(wanted, details?.releases)
  return verdict === 'clear' ? undefined : verdict === 'affected'
}

/** A requirement is tried with the versions that the question names, and with those that were found. */
function requirementJudge(seen: readonly { affected: AffectedPackage; wanted: string; isCertain: boolean }[]) {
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
