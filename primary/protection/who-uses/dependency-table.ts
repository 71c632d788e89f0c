/**
 * The table of dependencies. A row says that a stored version is, needs or contains a package, and is found by that package's name. In
 * Postgres the tables keep their first names, `ingredient` and `ingredient_position`.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import {
  type AdvisedFormat,
  type AdvisedVersion,
  canonicalName,
  subjectOf,
} from '../../../protocol/registry/advisories/affects.js'
import { textArray } from '../../database/postgres/binary-array.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'

/**
 * `is`: the version is that package itself. `needs`: it declares a dependency on it. `contains`: its inventory lists it. `includes`: it is an
 * index, and `wanted` is one of its images. `ends`: not all its dependencies are known; `key` then has only the format, and `wanted` the
 * package whose arrival may change that.
 */
export type DependencyRelation = 'is' | 'needs' | 'contains' | 'includes' | 'ends'

/** The version that a row is about. */
export interface DependentVersion {
  /** The version's display name. */
  shown: VersionKey
  /** The path of one of its files, which the gate needs for access checks. */
  path: string
}

export interface DependencyRowDetails extends DependentVersion {
  /** The package under its own name, if `key` is that of its source package. */
  binary?: VersionKey
  /** Advisories know the package by another name. */
  isUnadvised?: true
  /** Releases of a distribution, as in `AdvisorySubject`. */
  releases?: readonly string[] | undefined
  /** The file in an image that names the package, or the kind of a dependency. */
  place?: string
  /** The file does not tell the whole name, so `key` may have only its last part (`PackageNaming`). */
  isUncertain?: true
  /** The name is that of a stored file with the same bytes. Only those who may see that file may see the row. */
  namedBy?: { scope: string; path: string }
  /** The row follows from files of these other repositories, such as a parent POM. It holds only for those who see all of them. */
  onlyIfSeen?: readonly string[]
  /** The row holds only for those who do not see all of these repositories. */
  unlessSeen?: readonly string[]
  /** In a row of the kind `ends`: why the dependencies are not known, as a clause. */
  reason?: string
}

/** The column `details`. It may leave out a display name that is the same as the recorded one. */
export type StoredDetails = Omit<DependencyRowDetails, 'shown'> & Partial<Pick<DependencyRowDetails, 'shown'>>

export interface DependencyRow extends SubjectKey {
  kind: DependencyRelation
  /** `packageKey`. */
  key: string
  /** The version, or the requirement of a dependency. */
  wanted: string
  details: DependencyRowDetails
}

type Queries = Pick<pg.Pool, 'query'>

/** A longer string cannot be a real name, and would not fit into an index. */
const LONGEST = 400

/** The rows for one version of a package: under its own name, and under those by which advisories know it. */
export function namesOf(
  format: AdvisedFormat,
  version: AdvisedVersion,
  details: DependencyRowDetails,
): Pick<DependencyRow, 'key' | 'wanted' | 'details'>[] {
  const { knownAs, releases } = subjectOf(format, version)
  const own = { package: canonicalName(format, version.package), version: version.version }
  const row = (known: VersionKey, more: Partial<DependencyRowDetails>) => ({
    key: packageKey(format.name, known.package),
    wanted: known.version,
    details: { releases, ...details, ...more },
  })
  const isOwn = (known: VersionKey) => known.package === own.package && known.version === own.version
  return [
    ...knownAs.map((known) => row(known, isOwn(known) ? {} : { binary: own })),
    ...(knownAs.some((known) => known.package === own.package) ? [] : [row(own, { isUnadvised: true })]),
  ]
}

/** Publishers choose names and versions, so they may be too long for an index, or contain NUL, which Postgres does not store. */
export function isStorable(text: string): boolean {
  return text.length <= LONGEST && !text.includes('\0')
}

export async function addDependencies(db: Queries, all: readonly DependencyRow[]): Promise<void> {
  const rows = all.filter(({ key, wanted }) => isStorable(key) && isStorable(wanted))
  if (rows.length === 0) return
  await db.query({
    name: 'dependencies_add',
    text: `insert into ingredient (scope, package, version, kind, key, wanted, details)
           select * from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[])`,
    values: [
      ...columnsOf(rows),
      rows.map(({ kind }) => kind),
      rows.map(({ key }) => key),
      rows.map(({ wanted }) => wanted),
      textArray(rows.map((row) => JSON.stringify(storedDetails(row)))),
    ],
  })
}

/** The inventory copies the details of its own rows into its queue, so those stay whole. */
function storedDetails({ kind, package: name, version, details }: DependencyRow): StoredDetails {
  const { shown, ...rest } = details
  return kind !== 'contains' && shown.package === name && shown.version === version ? rest : details
}

function withDetails<Row extends SubjectKey & { details: string }>(
  row: Row,
): Omit<Row, 'details'> & { details: DependencyRowDetails } {
  const { shown = { package: row.package, version: row.version }, ...rest } = JSON.parse(row.details) as StoredDetails
  return { ...row, details: { shown, ...rest } }
}

/** Removes what some versions are and need. The inventory keeps the rows of what they contain. */
export async function forgetVersions(db: Queries, versions: readonly SubjectKey[]): Promise<void> {
  if (versions.length === 0) return
  // One look-up for each version: a join's plan would depend on what the planner believes about the table's size.
  await db.query(
    `delete from ingredient where ctid = any(array(
       select found.ctid from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v) cross join lateral (
         select ctid from ingredient where scope = s and package = p and version = v and kind <> 'contains' offset 0) as found))`,
    columnsOf(versions),
  )
}

export async function forgetScopes(db: Queries, scopes: readonly string[]): Promise<void> {
  await db.query(`delete from ingredient where scope = any($1) and kind <> 'contains'`, [scopes])
}

/** A version or requirement with which a package occurs in a repository. */
export type Occurrence = Pick<DependencyRow, 'key' | 'kind' | 'wanted' | 'scope'>

const PLACE = 'key, kind, wanted, scope'

/** Reads at most `limit` rows, and stops there. They come in the order of the repositories in `wanted`, then by name. */
export async function readDependencies(
  db: Queries,
  wanted: readonly Occurrence[],
  limit: number,
): Promise<DependencyRow[]> {
  if (wanted.length === 0) return []
  const { rows } = await db.query<Omit<DependencyRow, 'details'> & { details: string }>(
    `select * from (
       select found.* from unnest($1::text[], $2::text[], $3::text[], $4::text[]) as t(k, i, w, s) cross join lateral (
         select * from ingredient where key = k and kind = i and wanted = w and scope = s offset 0) as found
       limit $5) as first
     order by array_position($6::text[], scope), package, version`,
    [
      ...(['key', 'kind', 'wanted', 'scope'] as const).map((column) => wanted.map((one) => one[column])),
      limit,
      [...new Set(wanted.map(({ scope }) => scope))],
    ],
  )
  return rows.map(withDetails)
}

/**
 * Jumps through the index from one occurrence to the next. `distinct` would read every row of a package that everything needs. `most`: the
 * limit for each key.
 */
export async function occurrencesOf(
  db: Queries,
  keys: readonly string[],
  kind: DependencyRelation,
  most?: number,
): Promise<Occurrence[]> {
  if (keys.length === 0) return []
  if (kind === 'is' && most === undefined) return storedOccurrences(db, keys)
  const next = (from: string) =>
    `select ${PLACE} from ingredient where (${PLACE}) > (${from}) order by ${PLACE} limit 1`
  const { rows } = await db.query<Occurrence>(
    `with recursive found as (
       select next.*, 1 as step from unnest($1::text[]) as k cross join lateral (${next(`k, $2, '', ''`)}) as next
       where next.key = k and next.kind = $2
       union all
       select next.*, step + 1 from found cross join lateral (${next('found.key, found.kind, found.wanted, found.scope')}) as next
       where next.key = found.key and next.kind = found.kind and step is distinct from $3::int)
     select ${PLACE} from found`,
    [keys, kind, most ?? null],
  )
  return rows
}

/** A stored version has one row or a few, so reading them all is much faster than jumping. The keys take turns, as in `occurrencesOf`. */
async function storedOccurrences(db: Queries, keys: readonly string[]): Promise<Occurrence[]> {
  const { rows } = await db.query<Occurrence>(
    `select ${PLACE} from unnest($1::text[]) with ordinality as t(k, i) cross join lateral (
       select ${PLACE}, row_number() over (order by wanted, scope) as step from ingredient
       where key = k and kind = 'is' group by ${PLACE}) as found
     order by step, i`,
    [keys],
  )
  return rows
}

/** A few stored versions of each key: `count` from either end of the index. */
export async function someStored(db: Queries, keys: readonly string[], count: number): Promise<Occurrence[]> {
  if (keys.length === 0) return []
  const end = (order: string) =>
    `(select ${PLACE} from ingredient where key = k and kind = 'is' order by wanted ${order}, scope ${order} limit $2)`
  const { rows } = await db.query<Occurrence>(
    `select stored.* from unnest($1::text[]) as k cross join lateral (${end('asc')} union all ${end('desc')}) as stored`,
    [keys, count],
  )
  return rows
}

/**
 * Goes through the requirements for the keys that begin with `prefix`, in the order of the index. A key also yields its first occurrence of
 * another kind, so that each step counts towards the limit. `skipped`: the number of steps before the first that is returned.
 */
export async function requirementsAfter(
  db: Queries,
  prefix: string,
  after: Occurrence | undefined,
  limit: number,
  skipped = 0,
): Promise<Occurrence[]> {
  const ifNeeds = (column: string) => `case when found.kind = 'needs' then found.${column} else '' end`
  const { rows } = await db.query<Occurrence>(
    `with recursive found(${PLACE}) as (
       select $1::text collate "C", $2::text, $3::text collate "C", $4::text collate "C"
       union all
       select next.* from found cross join lateral (
         select ${PLACE} from ingredient where (${PLACE}) > (found.key, 'needs', ${ifNeeds('wanted')}, ${ifNeeds('scope')})
         order by ${PLACE} limit 1) as next
       where starts_with(next.key, $5))
     select * from found offset $7 limit $6`,
    [after?.key ?? prefix, after?.kind ?? '', after?.wanted ?? '', after?.scope ?? '', prefix, limit, 1 + skipped],
  )
  return rows
}

/** The packages inside the versions of some repositories. `isWhole` is false if the repositories have more than `limit` such rows. */
export async function containedKeys(
  db: Queries,
  scopes: readonly string[],
  limit: number,
): Promise<{ keys: string[]; isWhole: boolean }> {
  const { rows } = await db.query<{ keys: string[] | null; count: number | null }>(
    `select array_agg(key order by key) as keys, sum(count)::int as count from (
       select key, count(*) from (select key from ingredient where scope = any($1) and kind = 'contains' limit $2) as first group by key
     ) as each_key`,
    [scopes, limit + 1],
  )
  return { keys: rows[0]?.keys ?? [], isWhole: (rows[0]?.count ?? 0) <= limit }
}

/** The versions with a row of the kind `ends` that waits for one of these packages. */
export async function versionsAwaiting(
  db: Queries,
  arrived: readonly { format: string; name: string }[],
): Promise<(SubjectKey & { details: DependencyRowDetails })[]> {
  const names = arrived.filter(({ name }) => isStorable(name))
  if (names.length === 0) return []
  const { rows } = await db.query<SubjectKey & { details: string }>(
    `select distinct on (scope, package, version) found.* from unnest($1::text[], $2::text[]) as t(k, w) cross join lateral (
       select scope, package, version, details from ingredient where key = k and kind = 'ends' and wanted = w offset 0) as found`,
    [names.map(({ format }) => packageKey(format, '')), names.map(({ name }) => name)],
  )
  return rows.map(withDetails)
}
