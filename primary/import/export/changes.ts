/** Finds what has changed in a repository after a position in the log. Rows are never overwritten, so their log numbers show it. */
import type pg from 'pg'
import type { Tables } from '../../../protocol/contract/records/rows.js'
import { unmarked } from '../../../protocol/stores/metadata/review-mark.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'

type Pool = Pick<pg.Pool, 'query'>

const PAGE = 500

/** The number of the last change that was made at or before a moment. */
export async function numberAt(pool: Pool, moment: string): Promise<number> {
  const { rows } = await pool.query<{ number: string }>(
    'select number from log where at <= $1 order by number desc limit 1',
    [moment],
  )
  return Number(rows[0]?.number ?? 0)
}

/** Whether a file was neither recorded, removed nor restored after the number `since`. */
export async function isFileUnchanged(pool: Pool, scope: string, path: string, since: number): Promise<boolean> {
  const { rows } = await pool.query(
    `select from record where ${IS_FILE_BY_KEY} and scope = $1 and name = $2 and since <= $3`,
    [scope, path, since],
  )
  return rows.length > 0
}

/** Packages in byte order, with their notes. Those without versions are included. */
export async function* changedPackages(
  pool: Pool,
  scope: string,
  since: number,
): AsyncGenerator<Tables['package'], void, undefined> {
  for (let after = '', isEnd = false; !isEnd;) {
    const { rows } = await pool.query<{ name: string; value: string }>(
      `select name, value from record where kind = 'package' and scope = $1 and name > $2 and until is null and since > $3
       order by name limit $4`,
      [scope, after, since, PAGE],
    )
    for (const { value } of rows) yield JSON.parse(value) as Tables['package']
    after = rows.at(-1)?.name ?? after
    isEnd = rows.length < PAGE
  }
}

export interface PackageChanges {
  /** In order of publication, removed ones included. */
  versions: Tables['version'][]
  /** All tags. null: the tag was removed. */
  tags: Record<string, string | null>
}

/** The package as it was at the number `until`, reduced to the versions that have changed after the number `since`. */
export async function changesIn(
  pool: Pool,
  { scope, name }: { scope: string; name: string },
  { since, until }: { since: number; until: number },
): Promise<PackageChanges> {
  const { rows } = await pool.query<{ kind: string; sub: string; value: string; since: string; ended: boolean }>(
    `select kind, sub, value, since, false as ended from record
       where kind in ('version', 'tag') and scope = $1 and name = $2 and until is null and since <= $4 and (kind = 'tag' or since > $3)
     union all
     select kind, sub, value, since, until <= $4 from record
       where kind in ('version', 'tag') and scope = $1 and name = $2 and until is not null and since <= $4
         and case when until > $4 then kind = 'tag' or since > $3 else kind = 'tag' and since <= $3 and until > $3 end
     order by ended desc`,
    [scope, name, since, until],
  )
  const versions = rows
    .filter(({ kind }) => kind === 'version')
    .map(({ value }) => JSON.parse(value) as Tables['version'])
  const tags = rows
    .filter(({ kind }) => kind === 'tag')
    .map(({ sub, value, ended }) => [sub, ended ? null : (JSON.parse(value) as Tables['tag']).version] as const)
  return { versions: versions.map(unmarked).sort((a, b) => a.first - b.first), tags: Object.fromEntries(tags) }
}
