/** The versions that retention rules removed, with the rules that chose them. */
import type pg from 'pg'
import { lastLossMs } from '../../database/log/last-loss.js'

export interface Removal {
  id: string
  /** Id of the job that removed the version. */
  job: string
  package: string
  version: string
  /** The version as users write it, such as a tag where `version` is a digest. */
  label: string
  /** One of its files, by which the version is restored. */
  path: string
  /** Name of the rule. */
  rule: string
  /** Bytes that are freed when the time for restoring the version is over. */
  bytes: number
  /** ISO 8601. */
  at: string
}

export interface RemovalFilter {
  job?: string | undefined
  package?: string | undefined
  /** Id of the last removal of the previous page. */
  after?: string | undefined
  limit: number
}

interface RemovalRow extends Omit<Removal, 'at' | 'bytes'> {
  bytes: string
  at: Date
}

export class Removals {
  readonly #db: Pick<pg.Pool, 'query'>

  constructor(db: Pick<pg.Pool, 'query'>) {
    this.#db = db
  }

  /** Notes removals, and returns their ids. */
  async add(scope: string, removals: readonly Omit<Removal, 'id'>[]): Promise<string[]> {
    const column = <K extends keyof Omit<Removal, 'id'>>(name: K) => removals.map((removal) => removal[name])
    const { rows } = await this.#db.query<{ id: string }>(
      `insert into retention_removal (scope, job, package, version, label, path, rule, bytes, at)
       select $1, * from unnest($2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::bigint[], $9::timestamptz[])
       returning id`,
      [
        scope,
        ...(['job', 'package', 'version', 'label', 'path', 'rule', 'bytes', 'at'] as const).map((name) => column(name)),
      ],
    )
    return rows.map(({ id }) => id)
  }

  /** Forgets removals that did not take place. */
  async drop(ids: readonly string[]): Promise<void> {
    await this.#db.query('delete from retention_removal where id = any($1::bigint[])', [ids])
  }

  /**
   * A job that is killed between its notes and the change leaves notes about versions that are still there, which would count as restored.
   * Only one job runs at a time and each calls this first, so only the last notes can be such.
   */
  async dropUnfulfilled(): Promise<void> {
    const { rows } = await this.#db.query<{ id: string }>(
      `select id from retention_removal as noted
       where (scope, package, job, at) = (select scope, package, job, at from retention_removal order by id desc limit 1)
         and exists (select from job where job.id::text = noted.job and state <> 'done')
         and exists (select from record join log on number = since
           where kind = 'version' and record.scope = noted.scope and name = noted.package and sub = noted.version
             and until is null and value not like '%"removedAt":%' and log.at <= noted.at)`,
    )
    if (rows.length > 0) await this.drop(rows.map(({ id }) => id))
  }

  /** What earlier runs of a job have removed before they were interrupted. */
  async totalOf(job: string): Promise<{ removed: number; willFreeBytes: number }> {
    const { rows } = await this.#db.query<{ removed: number; willFreeBytes: number }>(
      `select count(*)::int as removed, coalesce(sum(bytes), 0)::float as "willFreeBytes" from retention_removal where job = $1`,
      [job],
    )
    return rows[0] ?? { removed: 0, willFreeBytes: 0 }
  }

  /** Newest first. */
  async list(scope: string, { job, package: name, after, limit }: RemovalFilter): Promise<Removal[]> {
    const { rows } = await this.#db.query<RemovalRow>(
      `select id, job, package, version, label, path, rule, bytes, at from retention_removal
       where scope = $1 and ($2::text is null or job = $2) and ($3::text is null or package = $3)
         and ($4::bigint is null or id < $4) order by id desc limit $5`,
      [scope, job ?? null, name ?? null, after ?? null, limit],
    )
    return rows.map((row) => ({ ...row, bytes: Number(row.bytes), at: row.at.toISOString() }))
  }

  /**
   * When each version of a package was last removed, in milliseconds since 1970. A rescue or restore loses rows of the table, so every
   * removal in the log before that moment counts, whoever made it.
   */
  async of(scope: string, name: string): Promise<Map<string, number>> {
    const { rows } = await this.#db.query<{ version: string; at: Date }>({
      name: 'removals_of',
      text: `select version, max(at) as at from (
               select version, at from retention_removal where scope = $1 and package = $2
               union all select sub, log.at from record join log on number = since
               where kind = 'version' and record.scope = $1 and name = $2 and until is not null
                 and value like '%"removedAt":%' and log.at < $3) as removed group by version`,
      values: [scope, name, new Date((await lastLossMs(this.#db)) ?? 0).toISOString()],
    })
    return new Map(rows.map(({ version, at }) => [version, at.getTime()]))
  }
}
