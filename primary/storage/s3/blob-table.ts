/** The rows that say where the blobs of a bucket are (migrations/0018_bucket.sql). */
import type pg from 'pg'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { ListedBlob } from '../../../protocol/stores/blobs/store.js'
import type { PlacedBlob } from './keys.js'

interface BlobRow {
  digest: Digest
  object: string
  size: string
  parts: string[] | null
}

const PAGE = 1000

export class BlobTable {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #bucket: string

  constructor(pool: Pick<pg.Pool, 'query'>, bucket: string) {
    this.#pool = pool
    this.#bucket = bucket
  }

  async find(digest: Digest): Promise<PlacedBlob | undefined> {
    const { rows } = await this.#pool.query<BlobRow>({
      name: 'bucket_blob',
      text: 'select digest, object, size, parts from bucket_blob where bucket = $1 and digest = $2',
      values: [this.#bucket, digest],
    })
    return rows[0] && blobOf(rows[0])
  }

  /** Renews the time of a blob, so that it is not deleted as garbage. undefined: there is none. */
  async touch(digest: Digest, nowMs: number): Promise<PlacedBlob | undefined> {
    const { rows } = await this.#pool.query<BlobRow>({
      name: 'bucket_blob_touch',
      text: `update bucket_blob set written_ms = greatest(written_ms, $3) where bucket = $1 and digest = $2
             returning digest, object, size, parts`,
      values: [this.#bucket, digest, nowMs],
    })
    return rows[0] && blobOf(rows[0])
  }

  /**
   * Returns the blob that is recorded afterwards: another process may have recorded the same bytes first. An upload whose objects became
   * the blob ends at the same moment, so that they are not removed with it. `damaged`: a recorded object that the new one replaces.
   */
  async add({ digest, object, size, parts }: PlacedBlob, writtenMs: number, damaged?: string): Promise<PlacedBlob> {
    const { rows } = await this.#pool.query<BlobRow>({
      name: 'bucket_blob_add',
      text: `with ended as (delete from bucket_upload where bucket = $1 and object = $3)
             insert into bucket_blob (bucket, digest, object, size, parts, written_ms) values ($1, $2, $3, $4, $5, $6)
             on conflict (bucket, digest) do update set written_ms = greatest(bucket_blob.written_ms, excluded.written_ms),
               object = case bucket_blob.object when $7 then excluded.object else bucket_blob.object end,
               size = case bucket_blob.object when $7 then excluded.size else bucket_blob.size end,
               parts = case bucket_blob.object when $7 then excluded.parts else bucket_blob.parts end
             returning digest, object, size, parts`,
      values: [this.#bucket, digest, object, size, parts, writtenMs, damaged ?? null],
    })
    return blobOf(rows[0] as BlobRow)
  }

  /** Returns the deleted blob. undefined: there is none, or it was written at or after `writtenBeforeMs`. */
  async delete(
    { digest, object }: { digest: Digest; object?: string },
    writtenBeforeMs = Number.MAX_SAFE_INTEGER,
  ): Promise<PlacedBlob | undefined> {
    const { rows } = await this.#pool.query<BlobRow>({
      name: 'bucket_blob_delete',
      text: `delete from bucket_blob where bucket = $1 and digest = $2 and written_ms < $3::float8
             and object = coalesce($4, object) returning digest, object, size, parts`,
      values: [this.#bucket, digest, writtenBeforeMs, object ?? null],
    })
    return rows[0] && blobOf(rows[0])
  }

  async clear(): Promise<void> {
    await this.#pool.query('delete from bucket_blob where bucket = $1', [this.#bucket])
  }

  /** In the order of digests. */
  async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    for (let after = ''; ;) {
      const { rows } = await this.#pool.query<{ digest: Digest; size: string; written_ms: string }>({
        name: 'bucket_blob_list',
        text: `select digest, size, written_ms from bucket_blob where bucket = $1 and digest > $2
               order by digest limit ${PAGE}`,
        values: [this.#bucket, after],
      })
      for (const { digest, size, written_ms } of rows)
        yield { digest, size: Number(size), writtenAtMs: Number(written_ms) }
      const last = rows.at(-1)
      if (!last || rows.length < PAGE) return
      after = last.digest
    }
  }

  /** Returns those of the objects that belong to a blob or an upload. */
  async known(objects: readonly string[]): Promise<Set<string>> {
    const { rows } = await this.#pool.query<{ object: string }>({
      name: 'bucket_objects',
      text: `select object from bucket_blob where bucket = $1 and object = any($2)
             union select object from bucket_upload where bucket = $1 and object = any($2)`,
      values: [this.#bucket, objects],
    })
    return new Set(rows.map(({ object }) => object))
  }
}

function blobOf({ digest, object, size, parts }: BlobRow): PlacedBlob {
  return { digest, object, size: Number(size), parts: parts?.map(Number) ?? null }
}
