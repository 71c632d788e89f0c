/**
 * Two lists for an import: the files that failed or have remarks, and the files that were published here since it began, which are needed
 * for moving back.
 */
import { z } from 'zod'
import { cursorAt, firstPage, placeOf } from '../../protocol/api/page.js'
import type { importReport, publishedSince } from '../../protocol/api/shapes/imports.js'
import { isIndexSet } from '../../protocol/format/index-set.js'
import type { FileRecord } from '../../protocol/records/packages.js'
import { command } from '../../protocol/runtime/shell-command.js'
import type { ImportRecord } from './import-table.js'
import { markInLog } from './imported-records.js'
import { IS_OPEN, type ItemState, type Journal } from './journal.js'
import type { ImportParts } from './parts.js'

export interface ListPage {
  limit: number
  after?: string | undefined
}

const place = z.tuple([z.string().regex(/^[^\0]*$/), z.string().regex(/^[^\0]*$/)])

export async function reportOf(
  { pool }: ImportParts,
  name: string,
  journals: readonly Journal[],
  { limit, after }: ListPage,
): Promise<z.input<typeof importReport>> {
  const sources = new Map(journals.map(({ head }) => [head.id, head.source]))
  const { rows } = await pool.query<Record<'repository' | 'turn' | 'path' | 'reason', string> & { state: ItemState }>(
    `select repository, turn, path, state, reason from import_item
     where repository = any($1) and (repository, turn) > ($2, $3) and ${IS_OPEN} and reason is not null
       and state in ('done', 'failed', 'refused', 'gone', 'kept') order by repository, turn limit $4`,
    [[...sources.keys()], ...(after === undefined ? ['', ''] : placeOf(after, place)), limit + 1],
  )
  const page = firstPage(rows, limit, (last) => cursorAt([last.repository, last.turn]))
  const items = page.items.map(({ repository: id, path, state, reason }) => {
    const repository = sources.get(id) ?? ''
    const outcome = state === 'done' ? 'marked' : state === 'gone' || state === 'kept' ? 'kept' : 'failed'
    const retry = command`cairn import retry -- ${name} ${repository} ${path}`
    return { repository, path, outcome, reason, retry: outcome === 'failed' ? retry : null } as const
  })
  return { items, next: page.next }
}

/** In the order of their publication. Indexes that Cairn makes are left out. */
export async function publishedHere(
  { pool, metadata }: ImportParts,
  { began }: ImportRecord,
  journals: readonly Journal[],
  { limit, after }: ListPage,
): Promise<z.input<typeof publishedSince>> {
  if (!began) return { items: [], next: null, since: null }
  const from = after === undefined ? [began.number + 1, ''] : placeOf(after, z.tuple([z.int(), place.def.items[0]]))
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
  return { items, next: page.next, since: began.at }
}
