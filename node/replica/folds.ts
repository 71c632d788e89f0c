/**
 * Folds keep the log of a node that may hold only some repositories from growing with all the others. Such a node gets one hash for each
 * entry that it may not see. A fold replaces these hashes in one old tile (protocol/contract/log/tree.ts) by the roots of the largest subtrees
 * that they fill, which is at most eight for each entry that the node may see. That is enough to prove its own entries, and to replay them
 * against a signed checkpoint.
 *
 *     fold\0<position of the tile, 16 hex digits>  ->  u32 CRC-32 of key and rest | for each subtree: u8 offset | u8 level | 32 bytes root
 *
 * A fold only fills gaps between stored entries (log-store.ts). Earlier versions ignore it, and fetch the hashes again.
 */
import { crc32 } from 'node:zlib'
import { HASH_BYTES } from '../../protocol/contract/log/merkle.js'
import type { Subtree } from '../../protocol/contract/log/sparse-tree.js'
import { TILE } from '../../protocol/contract/log/tree.js'
import type { Database, DatabaseOperation } from '../disk/disk.js'

const CRC_BYTES = 4
const SUBTREE_BYTES = 2 + HASH_BYTES

/** The position of the tile that has this position. */
export function tileOf(position: number): number {
  return position - (position % TILE)
}

/** Stores the fold of a tile, or deletes it if there are no subtrees. */
export function foldOperation(tile: number, subtrees: readonly Subtree[]): DatabaseOperation {
  const key = foldKey(tile)
  if (subtrees.length === 0) return { type: 'del', key }
  const parts = subtrees.flatMap(({ start, count, root }) => [Uint8Array.of(start - tile, Math.log2(count)), root])
  const value = Buffer.concat([Buffer.alloc(CRC_BYTES), ...parts])
  value.writeUInt32BE(crc32(value.subarray(CRC_BYTES), crc32(key)))
  return { type: 'put', key, value }
}

/** Returns no subtrees if the tile is not folded, or its fold is damaged. */
export async function readFold(db: Database, tile: number): Promise<Subtree[]> {
  const key = foldKey(tile)
  const value = Buffer.from((await db.getBytes(key)) ?? [])
  if (value.length < CRC_BYTES || value.readUInt32BE() !== crc32(value.subarray(CRC_BYTES), crc32(key))) return []
  const subtrees: Subtree[] = []
  for (let at = CRC_BYTES; at < value.length; at += SUBTREE_BYTES) {
    const root = value.subarray(at + 2, at + SUBTREE_BYTES)
    subtrees.push({ start: tile + value.readUInt8(at), count: 2 ** value.readUInt8(at + 1), root })
  }
  return subtrees
}

/** The operations that remove all subtrees which end beyond a length of the log. */
export async function unfoldBeyond(db: Database, length: number): Promise<DatabaseOperation[]> {
  const tile = tileOf(length)
  const kept = (await readFold(db, tile)).filter(({ start, count }) => start + count <= length)
  const operations = [foldOperation(tile, kept)]
  for await (const key of db.keys({ gt: foldKey(tile), lt: 'fold\u0001' })) operations.push({ type: 'del', key })
  return operations
}

function foldKey(tile: number): string {
  return `fold\0${tile.toString(16).padStart(16, '0')}`
}
