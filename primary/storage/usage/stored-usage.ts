/**
 * Follows the log with tables that say what repositories and packages occupy: also how much of that is stored once for several files, and
 * what belongs to one repository alone. The work follows the changes, not the size of a repository. The tables can be made anew at any time.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { DownloadCount } from '../../../protocol/process/observe/tally.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import type { ProjectionProgress } from '../../events/projection.js'
import { visibleFile } from './blob-holders.js'
import { endOfFilePage, FileChanges } from './file-changes.js'

export interface StoredUsageParts {
  pool: pg.Pool
  logReader: Pick<LogReader, 'project'>
  metadata: Pick<Metadata, 'head' | 'repositories'>
  /** The package that people know, for formats that record its contents under several names. */
  packageOf: (scope: string, name: string) => string
  nowMs: () => number
}

interface UsageNotes {
  /** False until a rebuild has added the downloads that were counted before it. */
  hasDownloads: boolean
}

interface UsedPackage {
  scope: string
  package: string
  at: Date
  downloads: string
}

/** File rows that are read together. */
const PAGE = 5000
const PATIENCE_MS = 3_000
const GATHER_MS = 10_000

export class StoredUsage {
  readonly #parts: StoredUsageParts
  readonly #follower: Follower
  #hasCaughtUp = false

  constructor(parts: StoredUsageParts) {
    this.#parts = parts
    this.#follower = parts.logReader.project<UsageNotes>({
      name: 'usage',
      version: 1,
      gatherMs: GATHER_MS,
      reset: async (transaction) => {
        await transaction.query('truncate shared_blob, package_use, repository_use')
        return { hasDownloads: false }
      },
      update: (progress) => this.#update(progress),
    })
  }

  /** Takes in all changes up to now. Costs nothing if there are none. */
  catchUp(): Promise<void> {
    return this.#follower.catchUp()
  }

  /** Like `catchUp`, for requests that cannot wait until all records of a large registry were read for the first time. */
  async recount(): Promise<void> {
    const done = this.catchUp()
    if (this.#hasCaughtUp) await done
    else await Promise.race([done, delay(PATIENCE_MS, undefined, { ref: false })])
  }

  /**
   * Bytes that are counted more than once in the files of all given repositories. They are as new as the last `recount`.
   */
  async repeatedBytes(scopes: readonly string[]): Promise<number> {
    const { rows } = await this.#parts.pool.query<{ bytes: string }>({
      name: 'repeated_bytes',
      text: 'select coalesce(sum(bytes - stored_bytes), 0) as bytes from repository_use where scope = any($1)',
      values: [scopes],
    })
    return Number(rows[0]?.bytes ?? 0)
  }

  /** How many bytes of these new files take no space, because the repository has the same bytes already. */
  async heldBytes(scope: string, files: readonly Pick<StoredBlob, 'digest' | 'size'>[]): Promise<number> {
    const { rows } = await this.#parts.pool.query<{ digest: string }>({
      name: 'held_bytes',
      text: `select held.digest from unnest($2::text[]) as t(d) cross join lateral (
               select shown.digest from (select scope, digest, value from record where kind = 'file' and until is null and digest = d offset 0) as file
               cross join lateral (${visibleFile('file')}) as shown where file.scope = $1 limit 1) as held`,
      values: [scope, files.map(({ digest }) => digest)],
    })
    const held = new Set(rows.map(({ digest }) => digest))
    let bytes = 0
    for (const { digest, size } of files) {
      if (held.has(digest)) bytes += size
      held.add(digest)
    }
    return bytes
  }

  /** Counts downloads for the packages that these files belong to, and notes the time. */
  async noteUses(files: readonly DownloadCount[]): Promise<void> {
    if (files.length === 0) return
    await this.catchUp()
    const { rows } = await this.#parts.pool.query<UsedPackage>({
      name: 'used_packages',
      text: `select s as scope, value::json ->> 'package' as package, $4::timestamptz as at, sum(c) as downloads
             from unnest($1::text[], $2::text[], $3::bigint[]) as t(s, p, c) cross join lateral (
               select value from record where ${IS_FILE_BY_KEY} and scope = s and name = p limit 1) as file
             group by 1, 2`,
      values: [
        files.map(({ scope }) => scope),
        files.map(({ path }) => path),
        files.map(({ count }) => count),
        new Date(this.#parts.nowMs()).toISOString(),
      ],
    })
    await this.#writeUses(this.#parts.pool, rows)
  }

  /** What was counted before these tables existed. */
  async #readUses(transaction: pg.PoolClient): Promise<void> {
    const { rows } = await transaction.query<UsedPackage>({
      text: `select d.scope, r.value::json ->> 'package' as package, max(d.last_at) as at, sum(d.count) as downloads
             from download d join record r on r.kind = 'file' and r.scope = d.scope and r.name = d.path and r.sub = '' and r.until is null
             group by 1, 2`,
      ...LONG_QUERY,
    })
    for (let i = 0; i < rows.length; i += PAGE) await this.#writeUses(transaction, rows.slice(i, i + PAGE))
  }

  /** A download of a part, such as the layer of an image, is a use of the package, and no further download of it. */
  async #writeUses(db: Pick<pg.Pool, 'query'>, used: readonly UsedPackage[]): Promise<void> {
    const names = used.map((one) => this.#parts.packageOf(one.scope, one.package))
    const downloads = used.map((one, i) => (one.package === names[i] ? one.downloads : '0'))
    await db.query({
      name: 'package_uses',
      text: `update package_use set used_at = greatest(used_at, a), downloads = downloads + c
             from (select s, p, max(a) as a, sum(c) as c from unnest($1::text[], $2::text[], $3::timestamptz[], $4::bigint[]) as t(s, p, a, c)
               group by s, p) as used
             where scope = s and package = p`,
      values: [used.map(({ scope }) => scope), names, used.map(({ at }) => at), downloads],
    })
  }

  /** The rows of files carry the number of their change, so the log itself is not read. */
  async #update(progress: ProjectionProgress<UsageNotes>): Promise<undefined> {
    const { pool, metadata, packageOf, nowMs } = this.#parts
    const { head } = metadata
    const scopes = metadata.repositories().map(({ scope }) => scope)
    const changesIn = (transaction: pg.PoolClient) =>
      new FileChanges(transaction, packageOf, new Date(nowMs()).toISOString().slice(0, 10))
    for (let isMore = true; isMore && this.#follower.isOpen;)
      isMore = await inTransaction(pool, (transaction) => changesIn(transaction).forgetOthers(scopes, PAGE))
    while (progress.number < head.number) {
      const after = progress.number
      const end = await endOfFilePage(pool, after, head.number, PAGE)
      if (end <= after) return
      await progress.save(end, { write: (transaction) => changesIn(transaction).apply(scopes, after, end) })
    }
    if (!progress.notes.hasDownloads)
      await progress.save(head.number, { notes: { hasDownloads: true }, write: (one) => this.#readUses(one) })
    this.#hasCaughtUp = true
  }
}
