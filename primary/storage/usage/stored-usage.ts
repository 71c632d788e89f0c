/**
 * Follows the log with tables that say what repositories and packages occupy: also how much of that is stored once for several files, and
 * what belongs to one repository alone. The work follows the changes, not the size of a repository. The tables can be made anew at any time.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { DownloadCount } from '../../../protocol/observe/tally.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { Position } from '../../../protocol/records/changes.js'
import type { StoredBlob } from '../../../protocol/records/files.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { FileChanges } from './file-changes.js'

export interface StoredUsageParts {
  pool: Pick<pg.Pool, 'query' | 'connect'>
  metadata: Pick<Metadata, 'head' | 'repositories' | 'configured'>
  /** The package that people know, for formats that record its contents under several names. */
  packageOf: (scope: string, name: string) => string
  nowMs: () => number
}

interface Followed extends Position {
  /** Revision of the configuration. */
  configured: number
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

export class StoredUsage {
  readonly #parts: StoredUsageParts
  /** undefined: not known to this process yet. */
  #followed: Followed | undefined
  #running: Promise<void> | undefined

  constructor(parts: StoredUsageParts) {
    this.#parts = parts
  }

  /** Takes in all changes up to now. Costs nothing if there are none. */
  async catchUp(): Promise<void> {
    const { head, configured } = this.#parts.metadata
    const now = { ...head, configured }
    if (this.#has(now)) return
    // A run that has begun before may have missed the newest changes.
    await this.#running?.catch(() => undefined)
    if (this.#has(now)) return
    this.#running ??= this.#follow().finally(() => {
      this.#running = undefined
    })
    await this.#running
  }

  /** Like `catchUp`, for requests that cannot wait until all records of a large registry were read for the first time. */
  async recount(): Promise<void> {
    const done = this.catchUp()
    if (this.#followed) await done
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
      text: 'select digest from blob_use where scope = $1 and digest = any($2)',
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
               select value from record where kind = 'file' and scope = s and name = p and sub = '' and until is null limit 1) as file
             group by 1, 2`,
      values: [
        files.map(({ scope }) => scope),
        files.map(({ path }) => path),
        files.map(({ count }) => count),
        new Date(this.#parts.nowMs()).toISOString(),
      ],
    })
    await this.#writeUses(rows)
  }

  /** What was counted before these tables existed. */
  async #readUses(): Promise<void> {
    const { rows } = await this.#parts.pool.query<UsedPackage>({
      text: `select d.scope, r.value::json ->> 'package' as package, max(d.last_at) as at, sum(d.count) as downloads
             from download d join record r on r.kind = 'file' and r.scope = d.scope and r.name = d.path and r.sub = '' and r.until is null
             group by 1, 2`,
      ...LONG_QUERY,
    })
    for (let i = 0; i < rows.length; i += PAGE) await this.#writeUses(rows.slice(i, i + PAGE))
  }

  /** A download of a part, such as the layer of an image, is a use of the package, and no further download of it. */
  async #writeUses(used: readonly UsedPackage[]): Promise<void> {
    const names = used.map((one) => this.#parts.packageOf(one.scope, one.package))
    const downloads = used.map((one, i) => (one.package === names[i] ? one.downloads : '0'))
    await this.#parts.pool.query({
      name: 'package_uses',
      text: `update package_use set used_at = greatest(used_at, a), downloads = downloads + c
             from (select s, p, max(a) as a, sum(c) as c from unnest($1::text[], $2::text[], $3::timestamptz[], $4::bigint[]) as t(s, p, a, c)
               group by s, p) as used
             where scope = s and package = p`,
      values: [used.map(({ scope }) => scope), names, used.map(({ at }) => at), downloads],
    })
  }

  #has({ epoch, number, configured }: Followed): boolean {
    const followed = this.#followed
    return followed?.epoch === epoch && followed.number >= number && followed.configured === configured
  }

  async #follow(): Promise<void> {
    const client = await this.#parts.pool.connect()
    let broken: Error | undefined
    let isNew = false
    try {
      const { rows } = await client.query<{ number: string }>('select number from usage_position')
      isNew = rows[0]?.number === '0'
      for (let isDone = false; !isDone; ) {
        await client.query('begin')
        isDone = await this.#step(client)
        await client.query('commit')
      }
    } catch (error) {
      broken = error instanceof Error ? error : new Error(String(error))
      throw error
    } finally {
      // A connection that failed in a transaction does not return to the pool.
      client.release(broken)
    }
    if (isNew) await this.#readUses()
  }

  /** Returns true when nothing is left to do. */
  async #step(client: pg.PoolClient): Promise<boolean> {
    const { configured } = this.#parts.metadata
    const scopes = this.#parts.metadata.repositories().map(({ scope }) => scope)
    const position = await positionIn(client, 'select epoch, number from usage_position for update')
    const head = await positionIn(client, 'select epoch, number from head')
    // After a rescue, the same numbers may stand for other changes.
    if (position.epoch !== head.epoch || position.number > head.number) {
      await client.query('truncate blob_use, package_use, repository_use')
      position.number = 0
    }
    const day = new Date(this.#parts.nowMs()).toISOString().slice(0, 10)
    const changes = new FileChanges(client, this.#parts.packageOf, day)
    if (await changes.forgetOthers(scopes, PAGE)) return false
    const number = await changes.endOfPage(position.number, head.number, PAGE)
    await changes.apply(scopes, position.number, number)
    await client.query('update usage_position set epoch = $1, number = $2', [head.epoch, number])
    // Changes that have arrived meanwhile are left to the next run, which takes many of them in one step.
    if (number === head.number) this.#followed = { ...head, configured }
    return number === head.number
  }
}

async function positionIn(client: pg.PoolClient, query: string): Promise<Position> {
  const { rows } = await client.query<{ epoch: string; number: string }>(query)
  return { epoch: Number(rows[0]?.epoch), number: Number(rows[0]?.number) }
}
