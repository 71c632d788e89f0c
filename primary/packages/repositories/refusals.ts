/**
 * What the guards stopped lately: the requests that they refused, at the primary and at nodes, which report theirs with heartbeats. Like
 * the counts of downloads, these are statistics, and a crash may lose the last few. A version that a client never asks for, because the
 * index leaves it out, is not counted.
 */

import type pg from 'pg'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { type RefusalCount, RefusalTally } from '../../../protocol/registry/rules/refusal-tally.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeletionClock } from '../../database/log/clock.js'
import { isAmong } from '../../database/postgres/among.js'

export interface StoppedVersion extends Omit<RefusalCount, 'scope'> {
  /** The key of the repository that clients asked. */
  repository: string
  /** ISO 8601. */
  lastAt: string
}

export interface StoppedQuery {
  /** Default: all. */
  rules?: readonly RefusalCount['rule'][] | undefined
  /** The repositories that clients asked. Default: all. */
  scopes?: readonly string[] | undefined
  limit: number
}

const KEPT_DAYS = 30
/** For each rule, so that a flood of refusals by one guard does not hide those of another. */
const KEPT_ROWS = 2000

export class Refusals {
  readonly pending = new RefusalTally()
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #metadata: Pick<Metadata, 'scope'>
  readonly #nowMs: () => number
  readonly #clock: DeletionClock | undefined

  constructor(
    pool: Pick<pg.Pool, 'query'>,
    metadata: Pick<Metadata, 'scope'>,
    nowMs: () => number,
    clock?: DeletionClock,
  ) {
    this.#pool = pool
    this.#metadata = metadata
    this.#nowMs = nowMs
    this.#clock = clock
  }

  /** The versions that were refused within the last 30 days, the newest first. Access is the caller's concern. */
  async lately({ rules, scopes, limit }: StoppedQuery): Promise<StoppedVersion[]> {
    await this.flush()
    const { rows } = await this.#pool.query<RefusalCount & { last_at: Date }>(
      `select scope, rule, package, version, count::float, last_at from refusal
       where ($1::text[] is null or rule = any($1)) and ($4::text[] is null or ${isAmong('scope', '$4')}) and last_at > $2
       order by last_at desc, package, version limit $3`,
      [rules, this.#oldest, limit, scopes],
    )
    return rows.flatMap(({ scope, last_at: lastAt, ...refusal }) => {
      const repository = this.#metadata.scope(scope)?.key
      return repository === undefined ? [] : [{ ...refusal, repository, lastAt: lastAt.toISOString() }]
    })
  }

  /** Writes the counts. Those that could not be written are kept for the next flush. */
  async flush(): Promise<void> {
    const counts = this.pending.take()
    if (counts.length === 0) return
    // Postgres accepts no NUL in a text.
    const column = (field: keyof RefusalCount) => counts.map((one) => String(one[field]).replaceAll('\0', ''))
    try {
      await this.#pool.query(
        `insert into refusal as now (scope, rule, package, version, count, last_at)
         select s, r, p, v, sum(c), $6 from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[]) as t(s, r, p, v, c)
         group by s, r, p, v order by s, r, p, v
         on conflict (scope, rule, package, version) do update set count = now.count + excluded.count, last_at = excluded.last_at`,
        [...(['scope', 'rule', 'package', 'version', 'count'] as const).map(column), new Date(this.#nowMs())],
      )
    } catch (error) {
      for (const one of counts) this.pending.add(one)
      throw error
    }
    await this.#pool.query(
      `delete from refusal where last_at <= $1 or ctid in (
         select ctid from (select ctid, row_number() over (partition by rule order by last_at desc) as place from refusal) as ranked
         where place > $2)`,
      [this.#clock?.mayDelete === false ? null : this.#oldest, KEPT_ROWS],
    )
  }

  get #oldest(): Date {
    return new Date(this.#nowMs() - KEPT_DAYS * DAY_MS)
  }
}
