/** The blobs that the records of visible files name, in the order of their digests, so that a reader can continue after any of them. */
import type pg from 'pg'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { PlacedBlob } from '../../../protocol/stores/scrub.js'

const PAGE = 1000
const FILES = `record where kind = 'file' and until is null`

export async function* recordedBlobs(
  pool: Pick<pg.Pool, 'query'>,
  after: string,
): AsyncGenerator<PlacedBlob, void, undefined> {
  for (let last = after; ;) {
    // The page is chosen by the index alone. With the condition on the value beside it, Postgres sorts all later files for each page.
    const { rows } = await pool.query<{ digest: Digest; scope: string; value: string | null }>({
      name: 'recorded_blobs',
      text: `select page.digest, file.scope, file.value
             from (select distinct digest from ${FILES} and digest > $1 order by digest limit ${PAGE}) as page
             left join lateral (select scope, value from ${FILES} and digest = page.digest and value::json ->> 'removedAt' is null
                                order by scope limit 1) as file on true
             order by page.digest`,
      values: [last],
    })
    for (const { digest, scope, value } of rows) {
      if (value !== null) yield { stored: JSON.parse(value) as StoredBlob, scope }
      last = digest
    }
    if (rows.length < PAGE) return
  }
}
