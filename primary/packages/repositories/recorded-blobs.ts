/** The blobs that the records of visible files name, in the order of their digests, so that a reader can continue after any of them. */
import type pg from 'pg'
import type { PlacedBlob } from '../../../protocol/blobs/scrub.js'
import type { Digest, StoredBlob } from '../../../protocol/records/files.js'

const PAGE = 1000

/** `onDone`: called when the reader asks for the next blob, so it is done with this one. */
export async function* recordedBlobs(
  pool: Pick<pg.Pool, 'query'>,
  after: string,
  onDone: (digest: Digest) => void,
): AsyncGenerator<PlacedBlob, void, undefined> {
  for (let last = after; ; ) {
    const { rows } = await pool.query<{ digest: Digest; scope: string; value: string }>({
      name: 'recorded_blobs',
      text: `select distinct on (digest) digest, scope, value from record
             where kind = 'file' and until is null and digest > $1 and value::json ->> 'removedAt' is null
             order by digest, scope limit ${PAGE}`,
      values: [last],
    })
    for (const { digest, scope, value } of rows) {
      yield { stored: JSON.parse(value) as StoredBlob, scope }
      onDone(digest)
      last = digest
    }
    if (rows.length < PAGE) return
  }
}
