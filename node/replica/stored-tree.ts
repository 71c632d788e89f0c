/**
 * The tree over a node's log. It keeps the roots of the tiles (protocol/contract/log/tree.ts) that it has computed, so that the first proof after a
 * start does not read the whole log. Roots that are lost, damaged or of another epoch are computed again from the entries.
 *
 *     tiles\0<number of the first tile>  ->  CRC | <epoch> <base64 of the roots of a run of tiles>
 */
import { HASH_BYTES } from '../../protocol/contract/log/merkle.js'
import { LogTree, TILE, TILES_AT_ONCE, tileRoots } from '../../protocol/contract/log/tree.js'
import type { Database } from '../disk/disk.js'
import { seal, unseal } from './level-rows.js'
import { LogStore } from './log-store.js'

export interface TreeSource {
  db: Database
  epoch: number
}

/** The number of entries whose roots are stored together. */
export const STORED_RUN = TILES_AT_ONCE * TILE

/** `source` is asked each time, because a damaged database is replaced, and the epoch moves on. */
export function storedTree(source: () => TreeSource): LogTree {
  return new LogTree(
    (start, end) => new LogStore(source().db).leaves(start, end),
    async (start, end) => {
      const skipped = start % TILES_AT_ONCE
      const runs: Uint8Array[] = []
      for (let first = start - skipped; first + TILES_AT_ONCE <= end; first += TILES_AT_ONCE)
        runs.push(await rootsFrom(first, source()))
      return Buffer.concat(runs).subarray(skipped * HASH_BYTES)
    },
  )
}

async function rootsFrom(first: number, { db, epoch }: TreeSource): Promise<Uint8Array> {
  const key = `tiles\0${first}`
  const [storedIn, stored] = unseal(key, await db.get(key).catch(() => undefined))?.split(' ') ?? []
  if (stored !== undefined && Number(storedIn) === epoch) return Buffer.from(stored, 'base64')
  const leaves = await new LogStore(db).leaves(first * TILE, first * TILE + STORED_RUN)
  const roots = Buffer.concat(tileRoots(leaves, TILES_AT_ONCE))
  // A full disk must not keep the node from giving proofs.
  await db
    .batch([{ type: 'put', key, value: seal(key, `${epoch} ${roots.toString('base64')}`) }])
    .catch(() => undefined)
  return roots
}
