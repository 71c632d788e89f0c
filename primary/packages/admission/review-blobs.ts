/**
 * The blobs that quarantined versions need for their decision, and that no current record of a file may name: the files that a rejection brings
 * back, and the files of an upstream that wait for their approval.
 */

import type pg from 'pg'
import { unmarked } from '../../../protocol/metadata/review-mark.js'
import type { Digest, RecordedFile } from '../../../protocol/records/files.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import type { BlobKeeper } from '../../database/feature-state.js'
import { includesFile, storedFiles } from './versions.js'

type Queryable = Pick<pg.Pool, 'query'>

const PAGE = 1000

export const quarantinedBlobs: BlobKeeper = {
  others: {
    async *list(database, metadata) {
      const scopes = metadata.repositories().map(({ scope }) => scope)
      for await (const { stored, scope } of blobsOfReviews(database, scopes))
        yield { stored, scope, name: stored.path, package: '' }
    },
    keeper: async (database, _, { scopes, removedSince }) => {
      const kept = await keptForReviews(database, scopes, removedSince)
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

/**
 * `scopes`: the repositories to search. Default: all that ever existed. `removedSince` (ISO 8601): also includes versions that were removed
 * after this time. No index covers those, so the query then reads every version.
 */
async function* blobsOfReviews(
  database: Queryable,
  scopes?: readonly string[],
  removedSince?: string,
): AsyncGenerator<{ stored: RecordedFile; scope: string }, void, undefined> {
  const orRemoved = removedSince === undefined ? '' : `or substring(value from '"removedAt":"([^"]+)"') > $5`
  for (let after = ['', '', '']; ; ) {
    const { rows } = await database.query<Record<'scope' | 'name' | 'sub' | 'value', string>>(
      // The conditions repeat those of the index `record_review`, so that the query uses it.
      `select scope, name, sub, value from record
       where kind = 'version' and until is null and value like '%"review":{"state":%' and (value not like '%"removedAt":%' ${orRemoved})
         and substring(value from '"review":\\{"state":"([a-z]+)"') = 'held' and ($4::text[] is null or scope = any($4))
         and (scope, name, sub) > ($1, $2, $3) order by scope, name, sub limit ${PAGE}`,
      [...after, scopes ?? null, ...(removedSince === undefined ? [] : [removedSince])],
    )
    for (const { scope, name, sub, value } of rows) {
      for (const stored of filesOfReview(unmarked(JSON.parse(value) as VersionRecord))) yield { stored, scope }
      after = [scope, name, sub]
    }
    if (rows.length < PAGE) return
  }
}

/** The sizes of these blobs, by digest. */
async function keptForReviews(
  database: Queryable,
  scopes?: readonly string[],
  removedSince?: string,
): Promise<Map<Digest, number>> {
  const sizes = new Map<Digest, number>()
  for await (const { stored } of blobsOfReviews(database, scopes, removedSince)) sizes.set(stored.digest, stored.size)
  return sizes
}
