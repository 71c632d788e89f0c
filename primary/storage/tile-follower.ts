/** Follows the log, and stores the root of each tile that it completes (primary/database/log/tiles.ts). */
import { TILE, TILES_AT_ONCE } from '../../protocol/contract/log/tree.js'
import { storeTiles, TILE_FOLLOWER } from '../database/log/tiles.js'
import type { Follower } from '../events/follower.js'
import type { LogReader } from '../events/log-reader.js'

const GATHER_MS = 5000

export function followTiles(logReader: Pick<LogReader, 'project' | 'head'>): Follower {
  return logReader.project({
    name: TILE_FOLLOWER,
    version: 1,
    gatherMs: GATHER_MS,
    reset: async (transaction) => {
      await transaction.query('delete from log_tile')
      return {}
    },
    update: async (progress) => {
      for (const last = logReader.head.number; progress.number < last;) {
        const first = Math.floor(progress.number / TILE)
        const end = Math.min(last, (first + TILES_AT_ONCE) * TILE)
        const count = Math.floor(end / TILE) - first
        await progress.save(end, count === 0 ? {} : { write: (transaction) => storeTiles(transaction, first, count) })
      }
    },
  })
}
