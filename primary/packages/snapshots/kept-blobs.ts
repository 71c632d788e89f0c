/** The blobs that snapshots keep: their rows, and the files that these name, for as long as the snapshot exists. */

import type pg from 'pg'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import {
  type BlobKeeper,
  type KeepingMetadata,
  type KeptBlob,
  type KeptBlobsOptions,
  WHOLE_SNAPSHOT,
} from '../../database/feature-state.js'

const BATCH = 1000

export const snapshotBlobs: BlobKeeper = {
  first: (metadata) =>
    metadata.snapshots
      .all()
      .map(({ record: { scope, snapshot } }) => ({ stored: snapshot.rows, scope, name: WHOLE_SNAPSHOT })),
  others: { list: contentsOfSnapshots, keeper: (_, metadata) => metadata.snapshots.keeper(), forBackup: rowsSince },
}

/** A backup needs only the rows, because it also has the files of records that were replaced later. */
async function rowsSince(database: Pick<pg.Pool, 'query'>, after: number): Promise<KeptBlob[]> {
  const { rows } = await database.query<{ stored: StoredBlob; scope: string }>(
    `select value::json #> '{snapshot,rows}' as stored, value::json ->> 'scope' as scope from record
     where since > $1 and kind = 'repository' and value::json #> '{snapshot,rows}' is not null`,
    [after],
  )
  return rows.map((row) => ({ ...row, name: WHOLE_SNAPSHOT }))
}

async function* contentsOfSnapshots(
  database: Pick<pg.Pool, 'query'>,
  metadata: KeepingMetadata,
  { onUnreadable, isWanted = () => false }: KeptBlobsOptions,
): AsyncGenerator<KeptBlob, void, undefined> {
  const scopes = metadata.repositories().map(({ scope }) => scope)
  const seen = new Set<Digest>()
  for (const frozen of metadata.snapshots.all()) {
    const { scope, key } = frozen.record
    const contents = async function* (): AsyncGenerator<KeptBlob, void, undefined> {
      for await (const { value } of frozen.scan('file', {}))
        yield { stored: value, scope, name: value.path, package: value.package }
      for await (const { key: row, value } of frozen.scan('listing', {}))
        yield { stored: value.blob, scope, name: row.name }
    }
    for await (const batch of inBatches(contents(), () => onUnreadable(`The snapshot ${key}`))) {
      const recorded = await recordedAmong(database, batch, scopes)
      for (const blob of batch) {
        const { digest } = blob.stored
        if ((recorded.has(digest) || seen.has(digest)) && !isWanted(digest)) continue
        seen.add(digest)
        yield blob
      }
    }
  }
}

/** The files of index sets do not count: a repository builds them anew when they are lost, and its snapshot cannot. */
async function recordedAmong(
  database: Pick<pg.Pool, 'query'>,
  blobs: readonly KeptBlob[],
  scopes: readonly string[],
): Promise<Set<Digest>> {
  const { rows } = await database.query<{ digest: Digest; package: string }>(
    `select digest, value::json ->> 'package' as package from record
     where kind = 'file' and until is null and digest = any($1) and scope = any($2) and value::json ->> 'removedAt' is null`,
    [blobs.map(({ stored }) => stored.digest), scopes],
  )
  return new Set(rows.flatMap((row) => (isIndexSet(row.package) ? [] : row.digest)))
}

async function* inBatches<T>(blobs: AsyncIterable<T>, onUnreadable: () => void): AsyncGenerator<T[], void, undefined> {
  let batch: T[] = []
  try {
    for await (const blob of blobs) {
      if (batch.push(blob) < BATCH) continue
      yield batch
      batch = []
    }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    onUnreadable()
  }
  yield batch
}
