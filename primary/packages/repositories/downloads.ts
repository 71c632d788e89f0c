/**
 * Download counts per file and day. They are counted in memory, here and at nodes, which report theirs with heartbeats, and written in
 * batches. A download never waits for them, and a crash may lose the last few seconds. They are statistics, not changes in the log.
 */
import type pg from 'pg'
import { type DownloadCount, type Downloader, DownloadTally } from '../../../protocol/process/observe/tally.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'
import type { Downloaders } from './downloaders.js'

export interface Statistics {
  total: number
  /** ISO 8601. */
  lastAt: string | undefined
  /** Oldest first, days without downloads left out. */
  days: { day: string; count: number }[]
  /** Most downloaded first. */
  top: { path: string; count: number }[]
}

export interface StatisticsQuery {
  path?: string | undefined
  days: number
  /** Only paths that a repository with one of these scopes has. Default: all paths. */
  members?: string[] | undefined
}

/** The sums for packages and repositories, which get the counts of files once these are written. */
export interface DownloadSums {
  catchUp(): Promise<void>
  noteUses(files: readonly DownloadCount[]): Promise<void>
}

const MAX_PENDING = 50_000
const BATCH = 1000
const MAX_PATH_CHARACTERS = 4096
const TOP = 20

export class Downloads {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #nowMs: () => number
  readonly #sums: DownloadSums | undefined
  readonly #downloaders: Downloaders | undefined
  readonly #listeners: ((counts: readonly DownloadCount[]) => void)[] = []
  /** Bounded: beyond the limit, further files are not counted until the next flush. */
  readonly #pending = new DownloadTally(MAX_PENDING)
  readonly #flushes = new SerialQueue()

  constructor(
    pool: Pick<pg.Pool, 'query'>,
    nowMs: () => number = Date.now,
    sums?: DownloadSums,
    downloaders?: Downloaders,
  ) {
    this.#downloaders = downloaders
    this.#pool = pool
    this.#nowMs = nowMs
    this.#sums = sums
  }

  count(scope: string, path: string, count = 1, by?: Downloader): void {
    if (path.length > MAX_PATH_CHARACTERS) return
    this.#pending.add(scope, path, count)
    if (by) this.#downloaders?.count(scope, path, count, by)
  }

  /** Whether so few counts wait that nodes may send theirs faster than usual. */
  get hasRoom(): boolean {
    return this.#pending.size < MAX_PENDING / 4
  }

  /** Calls the listener with each batch of counts that was written. */
  onWritten(listener: (counts: readonly DownloadCount[]) => void): void {
    this.#listeners.push(listener)
  }

  /** Returns when all counts are written, also those of a flush that is under way. Counts that could not be written are kept. */
  flush(): Promise<void> {
    return this.#flushes.run(() => this.#flush())
  }

  async #flush(): Promise<void> {
    const pending = this.#pending.take(this.#pending.size)
    const at = new Date(this.#nowMs()).toISOString()
    for (let i = 0; i < pending.length; i += BATCH) {
      const batch = pending.slice(i, i + BATCH)
      try {
        // Sums that are made for the first time include all counts that are written by then.
        if (i === 0) await this.#sums?.catchUp()
        await this.#write(batch, at)
      } catch (error) {
        for (const { scope, path, count } of pending.slice(i)) this.count(scope, path, count)
        throw error
      }
      for (const listener of this.#listeners) listener(batch)
    }
    if (pending.length > 0) await this.#sums?.noteUses(pending)
    await this.#downloaders?.flush()
  }

  /** Number of downloads of one file. */
  async total(scope: string, path: string): Promise<number> {
    const { rows } = await this.#pool.query<{ sum: string }>(
      'select coalesce(sum(count), 0) as sum from download where scope = $1 and path = $2',
      [scope, path],
    )
    return Number(rows[0]?.sum ?? 0) + this.#pending.of(scope, path)
  }

  /** Downloads of these files in the last days, as far as they are written. */
  async recent(scope: string, paths: readonly string[], days: number): Promise<number> {
    const since = new Date(this.#nowMs() - (days - 1) * 86_400_000).toISOString().slice(0, 10)
    const { rows } = await this.#pool.query<{ sum: string }>(
      'select coalesce(sum(count), 0) as sum from download where scope = $1 and path = any($2) and day >= $3',
      [scope, paths, since],
    )
    return Number(rows[0]?.sum ?? 0)
  }

  /** Statistics of a repository or of one file, up to the moment, since it flushes first. `days` and `top` cover the same days. */
  async statistics(scope: string, { path, days, members }: StatisticsQuery): Promise<Statistics> {
    await this.flush()
    const since = new Date(this.#nowMs() - (days - 1) * 86_400_000).toISOString().slice(0, 10)
    const isInMember = `exists (select from record where ${IS_FILE_BY_KEY} and record.scope = any($3) and name = path offset 0)`
    const asked = `from download where scope = $1 and ${path === undefined ? '$2::text is null' : 'path = $2'}`
    // A path is looked up in every member, so that happens once for all its days and for all three sums.
    const isShown = `path in (select path from (select distinct path ${asked} offset 0) as paths where ${isInMember})`
    const listOf = (query: string) => `(select coalesce(json_agg(listed), '[]') from (${query}) as listed)`
    const recent = 'sum(count) as count from shown where day >= $4 and count > 0'
    const { rows } = await this.#pool.query<Omit<Statistics, 'lastAt'> & { last: Date | null }>(
      `with shown as materialized (
         select path, day, count, last_at ${asked} and ${members ? isShown : '$3::text[] is null'})
       select coalesce(sum(count), 0)::float as total, max(last_at) as last,
         ${listOf(`select to_char(day, 'YYYY-MM-DD') as day, ${recent} group by shown.day order by shown.day`)} as days,
         ${listOf(`select path, ${recent} group by path order by 2 desc, path limit ${TOP}`)} as top
       from shown`,
      [scope, path, members, since],
    )
    const { last, ...sums } = rows[0] ?? { total: 0, last: null, days: [], top: [] }
    return { ...sums, lastAt: last?.toISOString() }
  }

  async #write(batch: DownloadCount[], at: string): Promise<void> {
    await this.#pool.query({
      name: 'download_flush',
      text: `insert into download as now (scope, path, day, count, last_at)
             select s, p, ($4::timestamptz at time zone 'UTC')::date, c, $4::timestamptz from unnest($1::text[], $2::text[], $3::bigint[]) as t(s, p, c)
             on conflict (scope, path, day) do update set count = now.count + excluded.count, last_at = greatest(now.last_at, excluded.last_at)`,
      values: [batch.map((one) => one.scope), batch.map((one) => one.path), batch.map((one) => one.count), at],
    })
  }
}
