/** Lists the files that were published here since an import began, which are needed for moving back. */
import { z } from 'zod'
import { type FileRecord, isIndexSet } from '../../protocol/contract/records/packages.js'
import type { publishedSince } from '../../protocol/rest/shapes/imports.js'
import { firstPage } from '../../protocol/rest/shapes/page.js'
import { cursorAt, placeOf } from '../../protocol/runtime/cursor.js'
import type { ImportRecord } from './import-table.js'
import { markInLog } from './imported-records.js'
import type { Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import { cursorText, type ListPage } from './report.js'

/** An export takes no more keys. Without any, it takes all repositories. */
const MOST_KEYS = 1000

/** In the order of their publication. Indexes that Cairn makes are left out. */
export async function publishedHere(
  { pool, metadata }: ImportParts,
  { began }: ImportRecord,
  journals: readonly Journal[],
  { limit, after }: ListPage,
): Promise<z.output<typeof publishedSince>> {
  if (!began) return { items: [], next: null, since: null, export: null }
  const from = after === undefined ? [began.number + 1, ''] : placeOf(after, z.tuple([z.int(), cursorText]))
  const { rows } = await pool.query<Record<'scope' | 'since' | 'name' | 'value', string> & { at: Date }>(
    `select record.scope, since, name, value, at from record join log on log.number = record.since
     where kind = 'file' and record.scope = any($1) and until is null and since >= $2 and (since, name) > ($2, $3)
       and value not like '%"removedAt":%' and coalesce(position($4 in body), 0) = 0 order by since, name limit $5`,
    [journals.map(({ head }) => head.scope), ...from, markInLog(), limit + 1],
  )
  const page = firstPage(rows, limit, (last) => cursorAt([Number(last.since), last.name]))
  const items = page.items.flatMap(({ scope, value, at }) => {
    const { path, package: name, version } = JSON.parse(value) as FileRecord
    const repository = metadata.scope(scope)?.key ?? ''
    return isIndexSet(name) ? [] : [{ repository, path, package: name, version, at: at.toISOString() }]
  })
  const keys = new Set(journals.flatMap(({ head }) => metadata.scope(head.scope)?.key ?? []))
  const words = ['cairn export back --since', began.at, '--without-imported', ...(keys.size > MOST_KEYS ? [] : keys)]
  return { items, next: page.next, since: began.at, export: words.join(' ') }
}
