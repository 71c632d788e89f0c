/** The blobs that only snapshots keep. Code that goes through the blobs of all records goes through these afterwards. */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/errors.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { Digest, StoredBlob } from '../../../protocol/records.js'

export interface SnapshotBlob {
  stored: StoredBlob & { path?: string }
  scope: string
}

const BATCH = 1000

/** The blob with the rows of a snapshot is read only after the caller is done with it, so the caller can restore it first. */
export async function* blobsOfSnapshots(
  database: Pick<pg.Pool, 'query'>,
  metadata: Pick<Metadata, 'snapshots' | 'repositories'>,
  onUnreadable: (key: string) => void,
): AsyncGenerator<SnapshotBlob, void, undefined> {
  const scopes = metadata.repositories().map(({ scope }) => scope)
  const seen = new Set<Digest>()
  for (const frozen of metadata.snapshots.all()) {
    const { scope, key } = frozen.record
    for await (const batch of inBatches(frozen.blobs(), () => onUnreadable(key))) {
      const { rows } = await database.query<{ digest: Digest }>(
        `select digest from record where kind = 'file' and until is null and digest = any($1) and scope = any($2)
           and value::json ->> 'removedAt' is null`,
        [batch.map(({ digest }) => digest), scopes],
      )
      const recorded = new Set(rows.map(({ digest }) => digest))
      for (const stored of batch) {
        if (recorded.has(stored.digest) || seen.has(stored.digest)) continue
        seen.add(stored.digest)
        yield { stored, scope }
      }
    }
  }
}

/** The first batch has the first blob alone. */
async function* inBatches<T>(blobs: AsyncIterable<T>, onUnreadable: () => void): AsyncGenerator<T[], void, undefined> {
  let [batch, length]: [T[], number] = [[], 1]
  try {
    for await (const blob of blobs) {
      if (batch.push(blob) < length) continue
      yield batch
      ;[batch, length] = [[], BATCH]
    }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    onUnreadable()
  }
  yield batch
}
