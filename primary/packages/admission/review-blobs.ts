/**
 * The blobs that quarantined versions need for their decision, and that no current record of a file may name: the files that a rejection brings
 * back, and the files of an upstream that wait for their approval.
 */

import type pg from 'pg'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { unmarked } from '../../../protocol/stores/metadata/review-mark.js'
import type { BlobKeeper, KeptBlob } from '../../database/feature-state.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { includesFile, storedFiles } from './versions.js'

type Queryable = Pick<pg.Pool, 'query'>

const PAGE = 1000
const IS_HELD = `value like '%"review":{"state":%' and substring(value from '"review":\\{"state":"([a-z]+)"') = 'held'`

export const quarantinedBlobs: BlobKeeper = {
  others: {
    list(database, metadata) {
      const scopes = metadata.repositories().map(({ scope }) => scope)
      return blobsOfReviews(database, scopes)
    },
    keeper: async (database, _, { scopes, removedSince }) => {
      const removed = async () => (removedSince === undefined ? [] : blobsOfRemoved(database, removedSince, scopes))
      // A version may be restored or removed between two queries, so the removed ones are read before and after the others.
      const before = await removed()
      const held = (await keptForReviews(database, scopes)).map(({ stored }) => stored)
      const kept = new Set([...before, ...held, ...(await removed())].map(({ digest }) => digest))
      return (digest) => kept.has(digest)
    },
    forBackup: (database) => keptForReviews(database),
  },
}

/** The files that only the review of a version names. */
export function filesOfReview({ files, review }: VersionRecord): RecordedFile[] {
  if (review?.state !== 'held') return []
  return [...storedFiles(review.before?.files ?? []), ...review.arrived].filter((file) => !includesFile(files, file))
}

/** `scopes`: the repositories to search. Default: all that ever existed. */
async function* blobsOfReviews(
  database: Queryable,
  scopes?: readonly string[],
): AsyncGenerator<KeptBlob, void, undefined> {
  for (let after = ['', '', '']; ;) {
    const { rows } = await database.query<Record<'scope' | 'name' | 'sub' | 'value', string>>(
      // The conditions repeat those of the index `record_review`, so that the query uses it.
      `select scope, name, sub, value from record
       where kind = 'version' and until is null and value not like '%"removedAt":%' and ${IS_HELD}
         and ($4::text[] is null or scope = any($4)) and (scope, name, sub) > ($1, $2, $3) order by scope, name, sub limit ${PAGE}`,
      [...after, scopes ?? null],
    )
    for (const { scope, name, sub, value } of rows) {
      for (const stored of filesIn(value)) yield { stored, scope, name: stored.path, package: '' }
      after = [scope, name, sub]
    }
    if (rows.length < PAGE) return
  }
}

/** The same for versions that were removed while they were held, after a time in ISO 8601. */
async function blobsOfRemoved(database: Queryable, since: string, scopes?: readonly string[]): Promise<RecordedFile[]> {
  const { rows } = await database.query<{ value: string }>({
    // The inner conditions are those of the index `record_removed`, so that the query reads no other version.
    text: `select value from (
             select scope, value from record where kind = 'version' and until is null and value like '%"removedAt":%'
             order by scope, since offset 0
           ) as removed
           where ${IS_HELD} and substring(value from '"removedAt":"([^"]+)"') > $1 and ($2::text[] is null or scope = any($2))`,
    values: [since, scopes ?? null],
    ...LONG_QUERY,
  })
  return rows.flatMap(({ value }) => filesIn(value))
}

function filesIn(row: string): RecordedFile[] {
  return filesOfReview(unmarked(JSON.parse(row) as VersionRecord))
}

async function keptForReviews(database: Queryable, scopes?: readonly string[]): Promise<KeptBlob[]> {
  const blobs: KeptBlob[] = []
  for await (const blob of blobsOfReviews(database, scopes)) blobs.push(blob)
  return blobs
}
