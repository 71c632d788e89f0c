/** Finds the versions that are asked about, the versions that need or contain one of them, and the lock files that name one. */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { admits } from '../../../protocol/rules/requirement.js'
import type { Suspect, UseQuestion } from './affected-packages.js'
import { type Ingredient, type IngredientKind, occurrencesOf } from './dependency-table.js'
import type { SavedLockFile, SavedLockFiles } from './lock-files.js'
import { readSeen, type UseSight } from './visibility.js'

export interface FoundUse extends Ingredient {
  repository: RepositoryRecord
  suspect: Suspect
  /** False: the advisory or the requirement cannot be evaluated, or it lets in no version that is known to be meant. */
  isCertain: boolean
}

export interface FoundUsers extends Record<IngredientKind, FoundUse[]> {
  lockFiles: (SavedLockFile & { suspect: Suspect; version: string; isCertain: boolean })[]
  /** A list was cut at the limit. */
  hasMore: boolean
}

export interface UserSearchParts {
  pool: Pick<pg.Pool, 'query'>
  lockFiles: Pick<SavedLockFiles, 'naming'>
}

/** Versions that each requirement is tried with. */
const MOST_TRIED = 200

export async function findUsers(
  { pool, lockFiles }: UserSearchParts,
  { suspects, advisories }: UseQuestion,
  sight: UseSight,
  limit: number,
): Promise<FoundUsers> {
  const byKey = new Map(suspects.map((suspect) => [suspect.key, suspect]))
  const keys = [...byKey.keys()]
  let hasMore = false

  /** `judge`: undefined for a row that is not meant, otherwise whether it certainly is. */
  const read = async (
    kind: IngredientKind,
    judge: (suspect: Suspect, row: Pick<Ingredient, 'wanted'> & Partial<Ingredient>) => boolean | undefined,
  ): Promise<FoundUse[]> => {
    const meant = (await occurrencesOf(pool, keys, kind)).filter((one) => {
      const suspect = byKey.get(one.key)
      return suspect !== undefined && judge(suspect, one) !== undefined
    })
    const seen = await readSeen(pool, sight, meant, limit, (row, repository) => {
      const suspect = byKey.get(row.key)
      if (!suspect || (advisories.length > 0 && row.details.isUnadvised)) return undefined
      const isCertain = judge(suspect, row)
      return isCertain === undefined ? undefined : { ...row, repository, suspect, isCertain }
    })
    hasMore ||= seen.hasMore
    return seen.found
  }

  const [held, contained, locked] = await Promise.all([
    read('is', isSuspected),
    read('contains', isSuspected),
    lockFiles.naming(keys),
  ])
  const files = locked.flatMap((entry) => {
    const suspect = byKey.get(entry.key)
    const isCertain = suspect && sight.seesLockFile(entry) ? isSuspected(suspect, { wanted: entry.version }) : undefined
    return suspect && isCertain !== undefined ? { ...entry, suspect, isCertain } : []
  })
  const seen = [...held, ...contained, ...files.map((file) => ({ ...file, wanted: file.version }))]
  const needs = await read('needs', requirementJudge(seen))
  return {
    is: held,
    contains: contained,
    needs,
    lockFiles: files.slice(0, limit),
    hasMore: hasMore || files.length > limit,
  }
}

function isSuspected(suspect: Suspect, { wanted, details }: Pick<Ingredient, 'wanted'> & Partial<Ingredient>) {
  const verdict = suspect.verdict(wanted, details?.releases)
  return verdict === 'clear' ? undefined : verdict === 'affected'
}

/** A requirement is tried with the versions that the question names, and with those that were found. */
function requirementJudge(seen: readonly { suspect: Suspect; wanted: string; isCertain: boolean }[]) {
  const tried = new Map<Suspect, string[]>()
  const answers = new Map<string, boolean | undefined>()
  const judge = (suspect: Suspect, requirement: string) => {
    if (suspect.extent === 'all') return true
    const found = () => seen.flatMap((one) => (one.suspect === suspect && one.isCertain ? one.wanted : []))
    const versions = tried.get(suspect) ?? [...new Set([...found(), ...suspect.named])]
    tried.set(suspect, versions)
    const all = versions.slice(0, MOST_TRIED).map((version) => admits(requirement, version, suspect.format.grammar))
    if (all.includes(true)) return true
    // A requirement that names one version says all by itself.
    const pinned = requirement.replace(/^=+\s*/, '')
    if (/^v?\d[\w.+-]*$/.test(pinned) && isPinned(requirement, pinned, suspect))
      return isSuspected(suspect, { wanted: pinned })
    const isExcluded = suspect.extent === 'named' && versions.length <= MOST_TRIED && !all.includes(undefined)
    return isExcluded ? undefined : false
  }
  return (suspect: Suspect, { wanted }: Pick<Ingredient, 'wanted'>) => {
    const key = `${suspect.key}\0${wanted}`
    if (!answers.has(key)) answers.set(key, judge(suspect, wanted))
    return answers.get(key)
  }
}

/** Where a format has a notation of its own, a version alone may stand for a range, as in Cargo. */
function isPinned(requirement: string, version: string, { format }: Suspect): boolean {
  const { admits: own } = format.grammar ?? {}
  const later = version.replace(/^(\d+\.\d+\.)\d.*$/, '$1999999')
  return !own || (later !== version && own(requirement, later) === false)
}
