/** Records the users who downloaded each file, by day. Nothing is kept for longer than the registry's safeguards say, and by default nothing at all. */

import type pg from 'pg'
import { type DownloadCount, type Downloader, DownloadTally } from '../../../protocol/process/observe/tally.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeletionClock } from '../../database/log/clock.js'

export interface DownloadersParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'access'>
  nowMs: () => number
  clock?: DeletionClock
}

const MAX_PENDING = 100_000
/** Requests wait for a flush, and a shorter period can make millions of rows too old at once. */
const DELETED_AT_ONCE = 50_000

export class Downloaders {
  readonly #parts: DownloadersParts
  readonly #pending = new DownloadTally(MAX_PENDING)
  readonly #listeners: ((counts: readonly DownloadCount[]) => void)[] = []
  /** The first day that was kept when old rows were last deleted. */
  #keptFrom: string | undefined

  constructor(parts: DownloadersParts) {
    this.#parts = parts
  }

  get days(): number {
    return this.#parts.metadata.access('safeguards', 'registry')?.downloaderDays ?? 0
  }

  count(scope: string, path: string, count: number, by: Downloader): void {
    const { days } = this
    const nowMs = this.#parts.nowMs()
    const atMs = Math.min(by.atMs ?? nowMs, nowMs)
    // A node may have been cut off for longer than records are kept.
    if (count > 0 && atMs > nowMs - days * DAY_MS) this.#pending.add(scope, path, count, { ...by, atMs })
  }

  /** Calls the listener with each batch of downloads that was written. */
  onWritten(listener: (counts: readonly DownloadCount[]) => void): void {
    this.#listeners.push(listener)
  }

  /** Writes what was counted, and deletes some of what is too old. */
  async flush(): Promise<void> {
    const { pool, metadata, nowMs, clock } = this.#parts
    if (!metadata.access('safeguards', 'registry')) return
    const counts = this.#pending.take(MAX_PENDING).filter(({ by }) => by !== undefined)
    if (counts.length > 0 && this.days > 0) await this.#write(counts)
    if (this.days > 0 && clock?.mayDelete === false) return
    const from = this.days === 0 ? 'infinity' : new Date(nowMs() - this.days * DAY_MS).toISOString().slice(0, 10)
    if (from === this.#keptFrom) return
    const { rowCount } = await pool.query(
      'delete from downloader where ctid = any(array(select ctid from downloader where day < $1 order by day limit $2))',
      [from, DELETED_AT_ONCE],
    )
    if (rowCount !== DELETED_AT_ONCE) this.#keptFrom = from
  }

  async #write(counts: readonly DownloadCount[]): Promise<void> {
    await this.#parts.pool.query(
      `insert into downloader as now (scope, path, day, user_name, address, count, last_at)
       select s, p, (at at time zone 'UTC')::date, u, a, c, at
       from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[], $6::float[]) as t(s, p, u, a, c, ms), to_timestamp(ms / 1000) as at
       on conflict (scope, path, day, user_name, address)
       do update set count = now.count + excluded.count, last_at = greatest(now.last_at, excluded.last_at)`,
      [
        counts.map(({ scope }) => scope),
        counts.map(({ path }) => path),
        counts.map(({ by }) => by?.user),
        counts.map(({ by }) => by?.address),
        counts.map(({ count }) => count),
        counts.map(({ by }) => by?.atMs),
      ],
    )
    for (const listener of this.#listeners) listener(counts)
  }
}
