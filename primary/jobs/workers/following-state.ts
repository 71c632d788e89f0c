/**
 * A worker's copy of the records in memory. It follows the log only while a task needs it, and keeps two promises:
 *
 * - It is never older than a row that was looked up. Otherwise retention could judge a cached list of versions, and lock it with the number
 *   of a newer change.
 * - It is never newer than the primary's copy, which would take a follower's position beyond its own head for a sign of a restore.
 */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { RowKey } from '../../../protocol/contract/records/rows.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { changesIn, readLogPage } from '../../database/log/entries.js'
import { PostgresRows } from '../../database/postgres/rows.js'

export interface FollowingState {
  metadata: MetadataState
  /** Takes in the changes up to a position that the primary has reached. */
  reach(head: Position): Promise<void>
}

const PAGE = 500
/** Beyond this many changes, reading the configuration anew is quicker. */
const MOST_REPLAYED = 20_000

/** `untilPrimaryHas` resolves when the primary has taken in the change with that number. */
export async function followState(
  pool: pg.Pool,
  first: Position,
  untilPrimaryHas: (number: number) => Promise<unknown>,
): Promise<FollowingState> {
  const turn = new SerialQueue()
  const rows = new (class extends PostgresRows {
    override async current(keys: RowKey[]): ReturnType<PostgresRows['current']> {
      const read = await super.current(keys)
      if (read.head.number > metadata.head.number) await untilPrimaryHas(read.head.number).then(() => reach(read.head))
      return read
    }
  })(pool)
  const metadata = await MetadataState.open(rows, first)

  function reach(head: Position): Promise<void> {
    return turn.run(async () => {
      if (head.number - metadata.head.number > MOST_REPLAYED) return metadata.replace(rows, head)
      while (metadata.head.number < head.number) {
        const after = metadata.head.number
        const { items } = await readLogPage(pool, after, Math.min(PAGE, head.number - after))
        const number = items.at(-1)?.item.number
        if (number === undefined) throw new RegistryError('unavailable', 'The database lacks the newest changes')
        metadata.note(await changesIn(items), { epoch: head.epoch, number })
      }
    })
  }
  return { metadata, reach }
}
