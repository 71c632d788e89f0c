/**
 * Which rows a backup reads. Four tables hold nearly everything and only grow: the log, the records that follow from it, checkpoints and
 * the audit trail. An incremental backup reads what they have gained, so its time and size follow the changes, not the registry. All other
 * tables are read whole, in the order of their keys, and cut where their contents say so: chunks without a change are stored already.
 */

import { crc32 } from 'node:zlib'
import pg from 'pg'
import { to as copyTo } from 'pg-copy-streams'
import type { GivingWay } from '../../../protocol/runtime/giving-way.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { TableShape } from '../../database/postgres/contents.js'
import type { VaultManifest } from './manifest.js'

const MIN_CHUNK = 64 * 1024
const MAX_CHUNK = 4 * 1024 * 1024
/** One row in so many ends a chunk. */
const ROWS_PER_CHUNK = 512

/** `hasBlobs`: whether the backup has the files, too. */
export function isBackedUp(
  declared: Pick<DeclaredState, 'derivedTables' | 'placeTables'>,
  table: string,
  hasBlobs: boolean,
): boolean {
  return !declared.derivedTables.includes(table) && !(hasBlobs && declared.placeTables.includes(table))
}

/** Condition for the rows that a growing table has gained since a backup. undefined: the table is always read whole. */
export function gained(
  table: string,
  { number, reached }: Pick<VaultManifest, 'number' | 'reached'>,
): string | undefined {
  if (table === 'log') return `number > ${number}`
  // A row that was replaced has an end that it did not have before.
  if (table === 'record') return `since > ${number} or until > ${number}`
  if (table === 'checkpoint') return `(epoch, number) >= (${reached.checkpoint.epoch}, ${reached.checkpoint.number})`
  return table === 'audit' ? `id > ${reached.audit}` : undefined
}

/** The rows of a table as chunks of whole lines, in the text format of Postgres. */
export async function* rowChunks(
  client: pg.Client,
  { name, columns }: TableShape,
  condition: string | undefined,
  pace: GivingWay,
): AsyncGenerator<Uint8Array<ArrayBuffer>, void, undefined> {
  const { rows: keys } = await client.query<{ name: string }>(
    `select a.attname::text as name from pg_index i join pg_attribute a on a.attrelid = i.indrelid and a.attnum = any(i.indkey)
     where i.indrelid = $1::regclass and i.indisprimary order by array_position(i.indkey::int2[], a.attnum)`,
    [pg.escapeIdentifier(name)],
  )
  const order = keys.map((key) => pg.escapeIdentifier(key.name)).join(', ')
  const query = [
    `select ${columns.map((column) => pg.escapeIdentifier(column)).join(', ')} from ${pg.escapeIdentifier(name)}`,
    ...(condition === undefined ? [] : [`where ${condition}`]),
    ...(order === '' ? [] : [`order by ${order}`]),
  ]
  yield* cutRows(paced(client.query(copyTo(`copy (${query.join(' ')}) to stdout`)), pace))
}

/** Postgres rests with the reader, since it waits while the connection is full. */
async function* paced(parts: AsyncIterable<Uint8Array>, pace: GivingWay): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const part of parts) {
    if (pace.isDue) await pace.pause()
    yield part
  }
}

/**
 * Cuts after lines whose checksum says so, so that a changed row changes only the chunk around it. Each chunk is a copy with memory of its
 * own. No part of `rows` is kept, so the next collection of young garbage frees it.
 */
export async function* cutRows(
  rows: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array<ArrayBuffer>, void, undefined> {
  let room = Buffer.alloc(0)
  /** The bytes in `room`, and the start of the line that has not ended yet. */
  let [size, line] = [0, 0]
  for await (const part of rows) {
    if (size + part.length > room.length) room = Buffer.concat([room], 2 * (size + part.length))
    room.set(part, size)
    const held = room.subarray(0, size + part.length)
    let start = 0
    for (let end = held.indexOf(10, size); end >= 0; end = held.indexOf(10, line)) {
      const next = end + 1
      const length = next - start
      if (length >= MAX_CHUNK || (length >= MIN_CHUNK && crc32(held.subarray(line, next)) % ROWS_PER_CHUNK === 0)) {
        yield new Uint8Array(held.subarray(start, next))
        start = next
      }
      line = next
    }
    if (start > 0) held.copyWithin(0, start)
    size = held.length - start
    line -= start
  }
  if (size > 0) yield new Uint8Array(room.subarray(0, size))
}
