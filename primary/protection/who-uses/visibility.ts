/**
 * Describes what the caller may see, and reads only the dependency rows that are visible to it. The work grows with the limit, not with the
 * table.
 */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type DependencyRow, type Occurrence, readDependencies, type StoredDetails } from './dependency-table.js'
import type { SavedLockFile } from './lock-files.js'

export interface UseVisibility {
  /** Local and remote repositories, in the order of the answer. `isWhole`: everything in it may be seen. */
  repositories: readonly { record: RepositoryRecord; isWhole: boolean }[]
  seesFile(record: RepositoryRecord, path: string): boolean
  seesLockFile(file: SavedLockFile): boolean
}

/** Rows that are looked at beyond the limit, because some of them may be hidden or may not match. */
const MOST_ROWS = 50_000
const GROWTH = 8

type RankedRepositories = ReadonlyMap<string, UseVisibility['repositories'][number] & { rank: number }>

/** One answer reads rows dozens of times, and there may be thousands of repositories. */
const ranked = new WeakMap<UseVisibility['repositories'], RankedRepositories>()

function byScope(repositories: UseVisibility['repositories']): RankedRepositories {
  const found =
    ranked.get(repositories) ??
    new Map(repositories.map(({ record, isWhole }, rank) => [record.scope, { record, isWhole, rank }]))
  ranked.set(repositories, found)
  return found
}

/** Whether the caller may see a file of a repository, or without `path` the whole repository. */
export type RowAccess = (scope: string, path?: string) => boolean

export function accessIn({ repositories, seesFile }: UseVisibility): RowAccess {
  const seen = byScope(repositories)
  return (scope, path) => {
    const one = seen.get(scope)
    return one !== undefined && (one.isWhole || (path !== undefined && seesFile(one.record, path)))
  }
}

/** A row may follow from files of other repositories than that of its version. It tells nobody about files that they may not see. */
export function holdsFor({ namedBy, onlyIfSeen = [], unlessSeen }: StoredDetails, access: RowAccess): boolean {
  const seesAll = (scopes: readonly string[]) => scopes.every((scope) => access(scope))
  return (
    (!namedBy || access(namedBy.scope, namedBy.path)) && seesAll(onlyIfSeen) && !(unlessSeen && seesAll(unlessSeen))
  )
}

/** `take` returns undefined for a row that does not match. It may be called more than once for a row. */
export async function readVisibleRows<T>(
  pool: Pick<pg.Pool, 'query'>,
  visibility: UseVisibility,
  occurrences: readonly Occurrence[],
  limit: number,
  take: (row: DependencyRow, repository: RepositoryRecord) => T | undefined,
): Promise<{ found: T[]; hasMore: boolean }> {
  const seen = byScope(visibility.repositories)
  const rankOf = ({ scope }: Occurrence) => seen.get(scope)?.rank ?? 0
  const wanted = occurrences.filter(({ scope }) => seen.has(scope)).sort((a, b) => rankOf(a) - rankOf(b))
  const access = accessIn(visibility)
  const last = limit + 1 + MOST_ROWS
  for (let most = limit + 1; ; most = Math.min(most * GROWTH, last)) {
    const rows = await readDependencies(pool, wanted, most)
    const found = rows.flatMap((row) => {
      const { record, isWhole } = seen.get(row.scope) ?? {}
      if (!holdsFor(row.details, access)) return []
      return (record && (isWhole || visibility.seesFile(record, row.details.path)) && take(row, record)) || []
    })
    if (found.length > limit || rows.length < most || most === last)
      return { found: found.slice(0, limit), hasMore: found.length > limit || rows.length === most }
  }
}

/** Reads a list that was cut at the limit again in halves. Only the rows of a single occurrence can remain cut. */
export async function* visibleBatches<T>(
  pool: Pick<pg.Pool, 'query'>,
  visibility: UseVisibility,
  occurrences: readonly Occurrence[],
  limit: number,
  take: (row: DependencyRow, repository: RepositoryRecord) => T | undefined,
): AsyncGenerator<T[]> {
  const pending = [occurrences]
  for (let next = pending.pop(); next; next = pending.pop()) {
    const { found, hasMore } = await readVisibleRows(pool, visibility, next, limit, take)
    const half = Math.floor(next.length / 2)
    if (hasMore && half > 0) pending.push(next.slice(half), next.slice(0, half))
    else yield found
  }
}
