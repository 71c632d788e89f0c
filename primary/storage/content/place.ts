/**
 * The place where the content store keeps its bytes: `disk`, or the URL of a bucket. The database remembers it
 * (migrations/0018_bucket.sql).
 */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { bucketLocation } from '../s3/location.js'

export const DISK = 'disk'

export interface ContentPlace {
  url: string
  /** The place before the last move. */
  previous: string | undefined
}

export function isPlace(text: string): boolean {
  try {
    return placeName(text) !== ''
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}

/** The place without the options that lead to it. Throws `invalid`. */
export function placeName(url: string): string {
  return url === DISK ? DISK : bucketLocation(url).name
}

/** undefined: bytes were never kept elsewhere than on disk. */
export async function readPlace(pool: Pick<pg.Pool, 'query'>): Promise<ContentPlace | undefined> {
  if (!(await isPlaced(pool))) return undefined
  const { rows } = await pool.query<{ url: string; previous: string | null }>('select url, previous from content_place')
  return rows[0] && { url: rows[0].url, previous: rows[0].previous ?? undefined }
}

/** Backups and running primaries of earlier versions do not have the table. */
async function isPlaced(pool: Pick<pg.Pool, 'query'>): Promise<boolean> {
  const { rows } = await pool.query<{ known: boolean }>("select to_regclass('content_place') is not null as known")
  return rows[0]?.known === true
}

export async function writePlace(pool: Pick<pg.Pool, 'query'>, { url, previous }: ContentPlace): Promise<void> {
  await pool.query(
    `insert into content_place (url, previous) values ($1, $2)
     on conflict (is_only) do update set url = excluded.url, previous = excluded.previous`,
    [url, previous ?? null],
  )
}
