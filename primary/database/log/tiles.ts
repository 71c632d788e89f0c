/**
 * Stores the roots of the log's complete tiles (protocol/contract/log/tree.ts), so that the first proof after a start does not read the whole log. A
 * root is written in the transaction that reads its leaves, so the table agrees with the database's own log, also after a failover.
 */
import type pg from 'pg'
import { countOf } from '../../../protocol/contract/log/merkle.js'
import { LogTree, TILE, tileRoots } from '../../../protocol/contract/log/tree.js'

type Queries = Pick<pg.Pool, 'query'>

/** The follower that fills the table (primary/storage/tile-follower.ts). */
export const TILE_FOLLOWER = 'proofs'

/** The tree computes the roots that are not stored yet by itself. */
export function storedTree(pool: Queries): LogTree {
  return new LogTree(
    (start, end) => readLeaves(pool, start, end),
    (start, end) => readRoots(pool, start, end),
  )
}

export async function storeTiles(transaction: Queries, first: number, count: number): Promise<void> {
  const leaves = await readLeaves(transaction, first * TILE, (first + count) * TILE)
  if (countOf(leaves) < count * TILE) throw new Error('The database lacks the newest entries of the log')
  await transaction.query(
    'insert into log_tile (number, root) select $1::bigint + at - 1, root from unnest($2::bytea[]) with ordinality as t(root, at)',
    [first, tileRoots(leaves, count)],
  )
}

async function readLeaves(db: Queries, start: number, end: number): Promise<Uint8Array> {
  const { rows } = await db.query<{ leaves: Buffer | null }>({
    name: 'log_leaves',
    text: `select string_agg(leaf, '' order by number) as leaves from log where number > $1 and number <= $2`,
    values: [start, end],
  })
  return rows[0]?.leaves ?? new Uint8Array()
}

/** The roots of an earlier epoch do not count, since the same numbers may stand for other entries now. */
async function readRoots(db: Queries, start: number, end: number): Promise<Uint8Array> {
  const { rows } = await db.query<{ roots: Buffer | null }>({
    name: 'log_tiles',
    text: `select string_agg(root, '' order by number) as roots from log_tile where number >= $1 and number < $2
           and exists (select from log_position join head using (epoch) where follower = $3 and log_position.number <= head.number)`,
    values: [start, end, TILE_FOLLOWER],
  })
  return rows[0]?.roots ?? new Uint8Array()
}
