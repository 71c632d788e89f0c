/** The table of what versions consist of. A row is found by the name of the ingredient. */
import type pg from 'pg'
import { packageKey } from '../../protocol/advisories/advisory.js'
import { type AdvisedFormat, type AdvisedVersion, canonicalName, subjectOf } from '../../protocol/advisories/affects.js'
import type { VersionKey } from '../../protocol/records.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'

export type IngredientKind = 'is' | 'needs' | 'contains'

/** The version that has ingredients. */
export interface IngredientOwner {
  /** The version as people know it. */
  shown: VersionKey
  /** One of its files, for the gate. */
  path: string
}

export interface IngredientDetails extends IngredientOwner {
  /** The ingredient under its own name, if `key` is that of its source package. */
  binary?: VersionKey
  /** Advisories know the ingredient by another name. */
  isUnadvised?: true
  /** Releases of a distribution, as in `AdvisorySubject`. */
  releases?: readonly string[] | undefined
  /** The file in an image that names the ingredient, or the kind of a dependency. */
  place?: string
}

export interface Ingredient extends SubjectKey {
  kind: IngredientKind
  /** `packageKey`. */
  key: string
  /** The version, or the requirement of a dependency. */
  wanted: string
  details: IngredientDetails
}

type Queries = Pick<pg.Pool, 'query'>

/** Longer texts are no names, and do not fit into an index. */
const LONGEST = 400

/** The rows for one version of a package: under its own name, and under those by which advisories know it. */
export function namesOf(
  format: AdvisedFormat,
  version: AdvisedVersion,
  details: IngredientDetails,
): Pick<Ingredient, 'key' | 'wanted' | 'details'>[] {
  const { knownAs, releases } = subjectOf(format, version)
  const own = { package: canonicalName(format, version.package), version: version.version }
  const row = (known: VersionKey, more: Partial<IngredientDetails>) => ({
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

/** Publishers choose these texts. Postgres stores no NUL. */
export function isStorable(text: string): boolean {
  return text.length <= LONGEST && !text.includes('\0')
}

export async function addIngredients(db: Queries, all: readonly Ingredient[]): Promise<void> {
  const rows = all.filter(({ key, wanted }) => isStorable(key) && isStorable(wanted))
  if (rows.length === 0) return
  await db.query(
    `insert into ingredient (scope, package, version, kind, key, wanted, details)
     select * from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[])`,
    [
      ...columnsOf(rows),
      rows.map(({ kind }) => kind),
      rows.map(({ key }) => key),
      rows.map(({ wanted }) => wanted),
      rows.map(({ details }) => JSON.stringify(details)),
    ],
  )
}

/** Removes everything that is known about some versions. */
export async function forgetVersions(db: Queries, versions: readonly SubjectKey[]): Promise<void> {
  if (versions.length === 0) return
  // One look-up for each version: a join's plan would depend on what the planner believes about the table's size.
  for (const table of ['ingredient', 'unread_image'])
    await db.query(
      `delete from ${table} where ctid = any(array(
         select found.ctid from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v)
         cross join lateral (select ctid from ${table} where scope = s and package = p and version = v offset 0) as found))`,
      columnsOf(versions),
    )
}

export async function forgetScopes(db: Queries, scopes: readonly string[]): Promise<void> {
  for (const table of ['ingredient_position', 'ingredient', 'unread_image'])
    await db.query(`delete from ${table} where scope = any($1)`, [scopes])
}

export interface IngredientFilter {
  kind: IngredientKind
  /** Pairs of `key` and `wanted`. */
  wanted: readonly { key: string; wanted: string }[]
  /** Rows come in this order of repositories. */
  scopes: readonly string[]
  limit: number
}

export async function readIngredients(db: Queries, filter: IngredientFilter): Promise<Ingredient[]> {
  const { kind, wanted, scopes, limit } = filter
  if (wanted.length === 0 || scopes.length === 0) return []
  const { rows } = await db.query<Omit<Ingredient, 'details'> & { details: string }>(
    `select found.* from unnest($1::text[], $2::text[]) as t(k, w)
     cross join lateral (select * from ingredient where key = k and kind = $3 and wanted = w offset 0) as found
     where scope = any($4) order by array_position($4, scope), package, version limit $5`,
    [wanted.map(({ key }) => key), wanted.map((one) => one.wanted), kind, scopes, limit],
  )
  return rows.map((row) => ({ ...row, details: JSON.parse(row.details) as IngredientDetails }))
}

/** The versions and requirements with which some packages occur. */
export async function wantedOf(
  db: Queries,
  keys: readonly string[],
): Promise<Pick<Ingredient, 'key' | 'kind' | 'wanted'>[]> {
  const { rows } = await db.query<Pick<Ingredient, 'key' | 'kind' | 'wanted'>>(
    'select distinct key, kind, wanted from ingredient where key = any($1)',
    [keys],
  )
  return rows
}
