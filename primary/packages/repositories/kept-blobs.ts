/**
 * The blobs that are needed although no current record of a file names them: the lists of advisories, the files that held versions need,
 * and those that only snapshots keep. Code that goes through the blobs of all records goes through these afterwards.
 */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/errors.js'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import type { Metadata } from '../../../protocol/ports.js'
import { FLEET } from '../../../protocol/records/changes.js'
import type { Digest, StoredBlob } from '../../../protocol/records/files.js'
import { blobsOfReviews } from '../admission/review-blobs.js'

export interface KeptBlob {
  stored: StoredBlob
  scope: string
  /** The path of a file, the name of a listing, or what else the blob is. */
  name: string
  /** The package of a file; undefined: the blob is no file. */
  package?: string
}

export interface KeptBlobsOptions {
  onUnreadable: (snapshot: string) => void
  /** Whether a blob of a snapshot is wanted even if another record names it, too. Default: none is. */
  isWanted?: (digest: Digest) => boolean
}

type KeepingMetadata = Pick<Metadata, 'snapshots' | 'repositories' | 'accessAll'>

const BATCH = 1000

/** The lists of advisories, and the rows of snapshots. Whoever restores blobs begins with these, since `keptBlobs` reads the rows. */
export function firstBlobs(metadata: KeepingMetadata): KeptBlob[] {
  const lists = metadata
    .accessAll('advisorySource')
    .flatMap(({ id, list }) => (list ? { stored: list.blob, scope: FLEET, name: `advisories/${id}` } : []))
  const rows = metadata.snapshots
    .all()
    .map(({ record: { scope, snapshot } }) => ({ stored: snapshot.rows, scope, name: '(the whole snapshot)' }))
  return [...lists, ...rows]
}

/** All others than `firstBlobs`. A blob may come several times. */
export async function* keptBlobs(
  database: Pick<pg.Pool, 'query'>,
  metadata: KeepingMetadata,
  { onUnreadable, isWanted = () => false }: KeptBlobsOptions,
): AsyncGenerator<KeptBlob, void, undefined> {
  const scopes = metadata.repositories().map(({ scope }) => scope)
  for await (const { stored, scope } of blobsOfReviews(database, scopes))
    yield { stored, scope, name: stored.path, package: '' }
  const seen = new Set<Digest>()
  for (const frozen of metadata.snapshots.all()) {
    const { scope, key } = frozen.record
    const contents = async function* (): AsyncGenerator<KeptBlob, void, undefined> {
      for await (const { value } of frozen.scan('file', {}))
        yield { stored: value, scope, name: value.path, package: value.package }
      for await (const { key: row, value } of frozen.scan('listing', {}))
        yield { stored: value.blob, scope, name: row.name }
    }
    for await (const batch of inBatches(contents(), () => onUnreadable(key))) {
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
