/** An image is the same under every name, and so is its block. A question about images therefore also searches for their copies. */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { digestsOf } from './tagged.js'

const MOST_NAMES = 500

/** The names come from all records, also those of removed images. The search itself leaves out what the caller may not see. */
export async function withImageCopies(
  pool: Pick<pg.Pool, 'query'>,
  question: UseQuestion,
): Promise<{ searched: UseQuestion; gaps: Gap[] }> {
  const copies: AffectedPackage[] = []
  let isCut = false
  for (const affected of question.packages) {
    const digests = digestsOf(affected)
    if (digests.length === 0) continue
    const { rows } = await pool.query<{ name: string }>(
      `select distinct value::json ->> 'package' as name from record
       where kind = 'file' and until is null and digest = any($1) and value::json ->> 'version' = any($2) limit ${MOST_NAMES + 1}`,
      [digests.map((digest) => digest.slice(digest.indexOf(':') + 1)), digests],
    )
    isCut ||= rows.length > MOST_NAMES
    // A tag means another image under another name.
    const same = { ...affected, versions: undefined, named: digests }
    for (const { name } of rows)
      if (name !== affected.name) copies.push({ ...same, name, key: packageKey(affected.format.name, name) })
  }
  const reason = `Copies of the image were searched for under only ${MOST_NAMES} names`
  return {
    searched: { ...question, packages: [...question.packages, ...copies] },
    gaps: isCut ? [{ kind: 'unread', reason }] : [],
  }
}
