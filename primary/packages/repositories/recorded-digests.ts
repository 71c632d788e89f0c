/** The blobs that current records of files name, in the order of their digests, so that a reader can continue after any of them. */
import type pg from 'pg'
import type { Digest } from '../../../protocol/records/files.js'

const PAGE = 1000

/** `onDone`: called when the reader asks for the next digest, so it is done with this one. */
export async function* recordedDigests(
  pool: Pick<pg.Pool, 'query'>,
  after: string,
  onDone: (digest: Digest) => void,
): AsyncGenerator<{ digest: Digest; size: number; writtenAtMs: number }> {
  for (let last = after; ; ) {
    const { rows } = await pool.query<{ digest: Digest }>({
      name: 'recorded_digests',
      text: `select distinct digest from record where kind = 'file' and until is null and digest > $1 order by digest limit ${PAGE}`,
      values: [last],
    })
    for (const { digest } of rows) {
      yield { digest, size: 0, writtenAtMs: 0 }
      onDone(digest)
      last = digest
    }
    if (rows.length < PAGE) return
  }
}
