/** The position of the database, updated with every write. */
import { Frontier } from '../../protocol/contract/log/merkle.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { Database, DatabaseOperation } from '../disk/disk.js'
import { isDamage } from './database.js'
import { seal, unseal } from './level-rows.js'
import type { UnknownChanges } from './stopped.js'

export interface RecordsPosition extends UnknownChanges {
  /** Generation of the rows. */
  generation: number
  number: number
  epoch: number
  /** The edge of the log's tree, as JSON. */
  frontier: unknown
  /** Number of rows in the generation, so that a lost one is noticed. */
  rows: number
  /** The rows have the former tags of all changes up to this one. Earlier versions of Cairn do not advance it (missed-moves.ts). */
  movesNoted?: number
  /** Only the rows of the fleet are stored. Those of repositories are read at the primary (borrowed-rows.ts). */
  isBorrowing?: true
}

const KEY = 'stand'
/** Earlier versions would take the rows of the fleet for all rows. Under this key they find no position, and fetch the records anew. */
const BORROWING_KEY = 'stand-borrowing'
export const EMPTY: RecordsPosition = { generation: 1, number: 0, epoch: 1, frontier: new Frontier().toJSON(), rows: 0 }

export function positionOf({ epoch, number }: RecordsPosition): Position {
  return { epoch, number }
}

/** Returns undefined if the position is lost. The rows are then unusable. */
export async function readRecordsPosition(db: Database): Promise<RecordsPosition | undefined> {
  try {
    const text = await db.get(KEY)
    const known = text === undefined ? unseal(BORROWING_KEY, await db.get(BORROWING_KEY)) : unseal(KEY, text)
    if (known !== undefined) return JSON.parse(known) as RecordsPosition
    for await (const _ of db.keys({ limit: 1 })) return undefined
    return EMPTY
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

export function positionOperation(stand: RecordsPosition): DatabaseOperation {
  const key = stand.isBorrowing ? BORROWING_KEY : KEY
  return { type: 'put', key, value: seal(key, JSON.stringify({ ...stand, movesNoted: stand.number })) }
}

/** For a new generation of rows, whose position may have another key than that of the last one. */
export function switchOperations(stand: RecordsPosition): DatabaseOperation[] {
  return [{ type: 'del', key: stand.isBorrowing ? KEY : BORROWING_KEY }, positionOperation(stand)]
}
