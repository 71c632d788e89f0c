/**
 * Decides which of two primaries of one registry may delete from a bucket. A primary that was restored beside its original has the same
 * bucket, but another database, so each would take the other's new files for garbage.
 *
 * The bucket notes which database has used it, and when. That database keeps the right to delete until it has been silent for a day.
 * Several primaries, a failover and a restore in place keep their database, and so never wait.
 */
import type pg from 'pg'
import { z } from 'zod'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { S3Bucket } from './bucket.js'
import { OWNER, USER } from './keys.js'

export interface SoleUseParts {
  bucket: Pick<S3Bucket, 'name' | 'text' | 'put'>
  pool: Pick<pg.Pool, 'query'>
  /** Id of the registry. */
  fleet: string
  nowMs: () => number
}

/** How often a running primary must call `renew`. */
export const RENEW_USE_MS = 3_600_000
const SILENT_MS = 86_400_000
/** How long deletions rely on one renewal. */
const CERTAIN_MS = 600_000
const NOTE = z.object({ database: z.string(), at: z.iso.datetime() })

export class SoleUse {
  readonly #parts: SoleUseParts
  #renewedAtMs = Number.NEGATIVE_INFINITY
  #renewing: Promise<string | undefined> | undefined

  constructor(parts: SoleUseParts) {
    this.#parts = parts
  }

  /** Must be awaited before anything is deleted for lack of a record. Throws `conflict`. */
  async demand(): Promise<void> {
    if (Math.abs(this.#parts.nowMs() - this.#renewedAtMs) < CERTAIN_MS) return
    const obstacle = await this.renew()
    if (obstacle !== undefined) throw new RegistryError('conflict', obstacle)
  }

  /** Notes that this database uses the bucket. If it may not delete there, returns a sentence that says why. */
  renew(): Promise<string | undefined> {
    this.#renewing ??= this.#renew().finally(() => {
      this.#renewing = undefined
    })
    return this.#renewing
  }

  /** Whether the bucket belongs to nobody yet, or was last used by this database. */
  async isUnshared(): Promise<boolean> {
    if ((await this.#parts.bucket.text(OWNER)) === undefined) return true
    return (await this.#read())?.database === (await databaseId(this.#parts.pool))
  }

  async #renew(): Promise<string | undefined> {
    const { bucket, pool, fleet, nowMs } = this.#parts
    // The prefix that the files were moved away from may have been given to another registry.
    if ((await bucket.text(OWNER)) !== fleet)
      return `Nothing is deleted from ${bucket.name}, because it is not marked as this registry's`
    const [last, database, atMs] = [await this.#read(), await databaseId(pool), nowMs()]
    if (last && last.database !== database && Math.abs(atMs - Date.parse(last.at)) < SILENT_MS)
      return `A primary with another database used ${bucket.name} at ${last.at}, and may need files that this one does not know. Nothing is deleted there until that primary has been stopped for a day`
    await bucket.put(USER, Buffer.from(JSON.stringify({ database, at: new Date(atMs).toISOString() })))
    this.#renewedAtMs = atMs
    return undefined
  }

  async #read(): Promise<z.infer<typeof NOTE> | undefined> {
    const text = await this.#parts.bucket.text(USER)
    try {
      return NOTE.parse(JSON.parse(text ?? ''))
    } catch {
      return undefined
    }
  }
}

/** No backup has this id, and a standby of Postgres shares it. A service may withhold the id of its cluster. */
async function databaseId(pool: Pick<pg.Pool, 'query'>): Promise<string> {
  const { rows } = await pool.query<{ id: string; knowsCluster: boolean }>(
    `select oid::text as id, has_function_privilege('pg_control_system()', 'execute') as "knowsCluster"
     from pg_database where datname = current_database()`,
  )
  const cluster = rows[0]?.knowsCluster
    ? await pool.query<{ id: string }>('select system_identifier::text as id from pg_control_system()')
    : undefined
  return `${cluster?.rows[0]?.id ?? ''}/${rows[0]?.id}`
}
