/** Adds what changed in the files of repositories to the tables of usage, within the caller's transaction. */
import type pg from 'pg'
import { isAmong } from '../../database/postgres/among.js'
import { addHoldings, type BlobGrowth, type BlobHolding, forgetHoldings, visibleFile } from './blob-holders.js'

/** The last change of the next page. If the files up to `last` do not fill a page, it is `last`, as far as the database has the log. */
export async function endOfFilePage(
  db: Pick<pg.Pool, 'query'>,
  after: number,
  last: number,
  rows: number,
): Promise<number> {
  const found = await db.query<{ last: string }>({
    name: 'usage_page',
    text: `select least(number, $2, (
             select since from record where kind = 'file' and since > $1 and since <= $2 order by since offset $3 limit 1
           )) as last from head`,
    values: [after, last, rows - 1],
  })
  return Number(found.rows[0]?.last ?? after)
}

export class FileChanges {
  readonly #client: pg.PoolClient
  readonly #packageOf: (scope: string, name: string) => string
  readonly #day: string

  /** `day`: the current one, in ISO 8601. */
  constructor(client: pg.PoolClient, packageOf: (scope: string, name: string) => string, day: string) {
    this.#client = client
    this.#packageOf = packageOf
    this.#day = day
  }

  /** Takes in the changes after `after`, up to `end`. */
  async apply(scopes: readonly string[], after: number, end: number): Promise<void> {
    const { rows } = await this.#client.query<BlobHolding>({
      name: 'usage_changes',
      text: `select scope, package, digest, size, sum(sign)::float8 as files from (
               select r.scope, now.*, 1 as sign from record r cross join lateral (${visibleFile('r')}) as now
               where r.kind = 'file' and r.since > $1 and r.since <= $2 and ${isAmong('r.scope', '$3')}
               union all
               select r.scope, was.*, -1 from record r cross join lateral (
                 select value, digest from record where kind = 'file' and scope = r.scope and name = r.name and sub = r.sub
                   and since < r.since and until is not null order by since desc limit 1
               ) as before cross join lateral (${visibleFile('before')}) as was
               where r.kind = 'file' and r.since > $1 and r.since <= $2 and ${isAmong('r.scope', '$3')}
             ) as change group by scope, package, digest, size having sum(sign) <> 0`,
      values: [after, end, scopes],
    })
    if (rows.length === 0) return
    await this.#addToPackages(rows)
    await this.#addGrowth(await addHoldings(this.#client, rows, { scopes, after }))
  }

  /** Removes a part of what is known about repositories that were deleted. Returns false if there is nothing. */
  async forgetOthers(scopes: readonly string[], most: number): Promise<boolean> {
    const { rows } = await this.#client.query<{ scope: string }>(
      `select scope from repository_use where not (${isAmong('scope', '$1')}) limit 1`,
      [scopes],
    )
    const [gone] = rows
    if (!gone) return false
    const growth = await forgetHoldings(this.#client, gone.scope, most)
    if (growth) await this.#addGrowth(growth)
    else
      for (const table of ['package_use', 'repository_use', 'repository_use_day'])
        await this.#client.query(`delete from ${table} where scope = $1`, [gone.scope])
    return true
  }

  async #addToPackages(deltas: readonly BlobHolding[]): Promise<void> {
    const packages = new Map<string, { scope: string; name: string; files: number; bytes: number }>()
    const scopes = new Map<string, { files: number; bytes: number }>()
    for (const { scope, package: recorded, size, files } of deltas) {
      const name = this.#packageOf(scope, recorded)
      const key = `${scope}\0${name}`
      const [one, all] = [
        packages.get(key) ?? { scope, name, files: 0, bytes: 0 },
        scopes.get(scope) ?? { files: 0, bytes: 0 },
      ]
      for (const sum of [one, all]) {
        sum.files += files
        sum.bytes += files * size
      }
      packages.set(key, one)
      scopes.set(scope, all)
    }
    const changed = [...packages.values()]
    const names = [changed.map(({ scope }) => scope), changed.map(({ name }) => name)]
    await this.#client.query({
      name: 'usage_packages',
      text: `insert into package_use as now (scope, package, files, bytes)
             select * from unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[])
             on conflict (scope, package) do update set files = now.files + excluded.files, bytes = now.bytes + excluded.bytes`,
      values: [...names, changed.map(({ files }) => files), changed.map(({ bytes }) => bytes)],
    })
    await this.#client.query({
      name: 'usage_packages_gone',
      text: `delete from package_use using unnest($1::text[], $2::text[]) as t(s, p) where scope = s and package = p and files = 0`,
      values: names,
    })
    await this.#client.query({
      name: 'usage_repositories',
      text: `insert into repository_use as now (scope, files, bytes, stored_bytes, own_bytes)
             select s, f, b, 0, 0 from unnest($1::text[], $2::bigint[], $3::bigint[]) as t(s, f, b)
             on conflict (scope) do update set files = now.files + excluded.files, bytes = now.bytes + excluded.bytes`,
      values: [
        [...scopes.keys()],
        [...scopes.values()].map(({ files }) => files),
        [...scopes.values()].map(({ bytes }) => bytes),
      ],
    })
  }

  async #addGrowth(growth: ReadonlyMap<string, BlobGrowth>): Promise<void> {
    const grown = (name: keyof BlobGrowth) => [...growth.values()].map((one) => one[name])
    await this.#client.query({
      name: 'usage_stored',
      text: `with changed as (
               update repository_use as r set stored_bytes = stored_bytes + b, own_bytes = own_bytes + o
               from unnest($1::text[], $2::bigint[], $3::bigint[]) as t(s, b, o) where scope = s returning r.scope, r.stored_bytes)
             insert into repository_use_day (scope, day, stored_bytes) select scope, $4, stored_bytes from changed
             on conflict (scope, day) do update set stored_bytes = excluded.stored_bytes`,
      values: [[...growth.keys()], grown('stored'), grown('own'), this.#day],
    })
  }
}
