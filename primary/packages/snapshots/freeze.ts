/** Writes the rows of a repository into the blob of a snapshot (protocol/stores/snapshots/frozen-rows.ts), without holding them in memory. */

import type pg from 'pg'
import type { PagedBlob, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Table, Tables } from '../../../protocol/contract/records/rows.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import { DIGEST_DIGITS, frozenKey } from '../../../protocol/stores/snapshots/frozen-rows.js'
import { type PagedEntry, writePages } from '../../../protocol/stores/snapshots/pages.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

type Client = Pick<pg.PoolClient, 'query'>

interface RowText {
  name: string
  sub: string
  value: string
}

const BATCH = 500
/** In the order of their names. */
const TABLES = ['file', 'listing', 'package', 'tag', 'version'] as const
/** Only a tombstone has this text, since quotes in its strings are escaped. */
const REMOVED = '"removedAt":"'
const CURRENT = `from record where scope = $1 and until is null and (kind <> 'file' or strpos(value, '${REMOVED}') = 0)`

/** `client`: in a transaction that sees one state of the database. */
export function freeze(client: Client, blobs: Pick<Blobs, 'write'>, source: RepositoryRecord): Promise<PagedBlob> {
  return writePages(blobs, entriesOf(client, source))
}

async function* entriesOf(client: Client, source: RepositoryRecord): AsyncGenerator<PagedEntry[], void, undefined> {
  const digests = `select left(coalesce(digest, listing_digest), ${DIGEST_DIGITS}) as name, name as sub, '' as value
                   ${CURRENT} and kind in ('file', 'listing') order by 1, 2`
  for await (const rows of batchesOf(client, digests, source.scope))
    yield rows.map(({ name, sub }) => [frozenKey('blob', name, sub), ''])
  for (const table of TABLES) {
    const text = `select name, sub, value ${CURRENT} and kind = '${table}' order by name, sub`
    for await (const rows of batchesOf(client, text, source.scope))
      yield rows.map(({ name, sub, value }) => [frozenKey(table, name, sub), frozenValue(table, value, source)])
  }
}

function frozenValue(table: Table, value: string, { type }: RepositoryRecord): string {
  if (table === 'file') {
    // The log number is dropped, because it leads to the file's proof, which names the source repository.
    const { number: _, ...file } = JSON.parse(value) as Tables['file']
    return JSON.stringify(type === 'local' ? { package: file.package, version: file.version } : file)
  }
  // A removed version stays, because it hides the tags that still name it.
  if (table === 'version' && value.includes(REMOVED))
    return JSON.stringify({ ...(JSON.parse(value) as Tables['version']), files: [], meta: '' })
  return value
}

async function* batchesOf(client: Client, text: string, scope: string): AsyncGenerator<RowText[], void, undefined> {
  await client.query(`declare frozen no scroll cursor for ${text}`, [scope])
  for (let isLast = false; !isLast;) {
    const { rows } = await client.query<RowText>({ text: `fetch ${BATCH} from frozen`, ...LONG_QUERY })
    isLast = rows.length < BATCH
    yield rows
  }
  await client.query('close frozen')
}
