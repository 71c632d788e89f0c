/**
 * Followers whose tables follow from the log, and their positions in `log_position`. The tables are rebuilt if the position is missing, as
 * after a restore; if it is of another epoch, in which the same numbers stand for other changes; or if the follower's version has changed.
 */
import type pg from 'pg'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { inTransaction } from '../database/postgres/transaction.js'
import type { Follower, FollowerPlan } from './follower.js'
import type { PageOfChanges } from './log-pages.js'

type Queries = Pick<pg.Pool, 'query'>

/** `Notes`: what the follower stores beside its position, as JSON. */
export interface Projection<Notes> extends Pick<FollowerPlan, 'name' | 'gatherMs'> {
  /** Raise this number to have the tables rebuilt. */
  version: number
  /** Prepares the tables for a rebuild, which begins at position 0. Returns the first notes. */
  reset: (transaction: Queries) => Promise<Notes>
  /** Brings the tables up to date. Returns like `FollowerPlan.run`. */
  update: (progress: ProjectionProgress<Notes>) => Promise<number | undefined>
  /** True while the follower has nothing to keep up to date. It then sends no query. */
  isOff?: (notes: Notes) => boolean
  /** The same update in a worker (projection-task.ts). It takes the runs that nobody waits for, and long ones. */
  inWorker?: ProjectionInWorker<Notes>
}

export interface ProjectionInWorker<Notes> {
  prepare: () => Promise<void>
  /** `notes` is undefined if they have not changed. */
  update: (
    stored: StoredProgress<Notes>,
    follower: Follower,
  ) => Promise<{ waitMs: number | undefined; notes: Notes | undefined }>
}

export interface ProjectionProgress<Notes> {
  /** The stored position, in the current epoch. */
  readonly number: number
  readonly notes: Notes
  /** The pages after the stored position. */
  pages(): AsyncIterable<PageOfChanges>
  /** Stores a position, and new notes if there are any, in one transaction with what `write` writes. */
  save(number: number, more?: { notes?: Notes; write?: (transaction: pg.PoolClient) => Promise<void> }): Promise<void>
}

export interface StoredProgress<Notes> {
  number: number
  notes: Notes
}

interface ProjectionParts {
  pool: pg.Pool
  metadata: Pick<Metadata, 'head'>
}

/** A request that needs no more changes than these takes them in by itself, so that it waits for no worker. */
const FEW_CHANGES = 1000

export function projectionPlan<Notes>(projection: Projection<Notes>, parts: ProjectionParts): FollowerPlan {
  const { name, gatherMs, inWorker } = projection
  let last: { readonly notes: Notes } | undefined
  const isOff = (): boolean => last !== undefined && projection.isOff?.(last.notes) === true
  const run: FollowerPlan['run'] = async (follower, isAwaited) => {
    if (isOff()) return void follower.isAt(undefined)
    // The position is read for each run, since a commit may have succeeded unnoticed, or have been lost in a failover.
    const stored = await resume(projection, parts)
    follower.isAt(stored.number)
    last = stored
    if (!inWorker || isOff() || (isAwaited && follower.lag <= FEW_CHANGES)) {
      const progress = progressOf(follower, stored, parts)
      last = progress
      return projection.update(progress)
    }
    last = undefined
    const { waitMs, notes = stored.notes } = await inWorker.update(stored, follower)
    last = { notes }
    return waitMs
  }
  const prepare = async (): Promise<void> => (last === undefined || isOff() ? undefined : inWorker?.prepare())
  return { name, gatherMs, run, ...(inWorker && { prepare }) }
}

async function resume<Notes>(
  { name, version, reset }: Projection<Notes>,
  { pool, metadata: { head } }: ProjectionParts,
): Promise<StoredProgress<Notes>> {
  const { rows } = await pool.query<{ number: string; notes: Notes }>({
    name: 'log_position',
    text: 'select number, notes from log_position where follower = $1 and version = $2 and epoch = $3 and number <= $4',
    values: [name, version, head.epoch, head.number],
  })
  if (rows[0]) return { number: Number(rows[0].number), notes: rows[0].notes }
  return inTransaction(pool, async (transaction) => {
    const notes = await reset(transaction)
    await transaction.query(
      `insert into log_position (follower, version, epoch, number, notes) values ($1, $2, $3, 0, $4)
       on conflict (follower) do update set version = $2, epoch = $3, number = 0, notes = $4`,
      [name, version, head.epoch, JSON.stringify(notes)],
    )
    return { number: 0, notes }
  })
}

export function progressOf<Notes>(
  follower: Pick<Follower, 'name' | 'isOpen' | 'isAt' | 'pages'>,
  stored: StoredProgress<Notes>,
  { pool, metadata }: ProjectionParts,
): ProjectionProgress<Notes> {
  const move = async (db: Queries, number: number, notes: Notes | undefined) => {
    const { rowCount } = await db.query({
      name: 'log_position_move',
      text: 'update log_position set number = $3, notes = coalesce($4, notes) where follower = $1 and number = $2',
      values: [follower.name, progress.number, number, notes === undefined ? null : JSON.stringify(notes)],
    })
    if (rowCount !== 1) throw new Error(`The stored position of ${follower.name} has changed during its run`)
  }
  const progress: ProjectionProgress<Notes> & StoredProgress<Notes> = {
    ...stored,
    pages: () => follower.pages({ epoch: metadata.head.epoch, number: progress.number }),
    save: async (number, { notes, write } = {}) => {
      if (!follower.isOpen) throw new Error(`The follower ${follower.name} is closed`)
      if (write)
        await inTransaction(pool, (transaction) => move(transaction, number, notes).then(() => write(transaction)))
      else if (number !== progress.number || notes !== undefined) await move(pool, number, notes)
      Object.assign(progress, { number, notes: notes ?? progress.notes })
      follower.isAt(number)
    },
  }
  return progress
}
