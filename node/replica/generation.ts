/**
 * A generation of rows while it is filled beside the one in use: from the stored log, from a baseline, or from a baseline and the entries
 * after it. Readers see none of it until records.ts switches to it, and an interrupted one is simply begun again.
 */

import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import { type LogEntry, leafOf } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { DatabaseOperation } from '../disk/disk.js'
import { isDamage } from './database.js'
import type { GivenRows } from './given-rows.js'
import type { LevelRows } from './level-rows.js'
import type { LogStore, StoredNote } from './log-store.js'
import { EMPTY, type RecordsPosition } from './records-position.js'
import { reduced } from './reduced.js'
import { type ChangeInLog, changesIn, understood } from './stopped.js'

export interface CheckpointVerifier {
  verify(note: string): { checkpoint: Checkpoint }
}

type WriteOperations = (operations: DatabaseOperation[]) => Promise<void>

/** Number of entries that are proved at a time, if there is a checkpoint among them. */
const REPLAY_PAGE = 5000
/** Size of the entries that are applied at a time. */
const REPLAY_BYTES = 1024 * 1024

export class Generation {
  readonly rows: LevelRows
  readonly #stop: AbortSignal
  #stand: RecordsPosition
  #frontier = new Frontier()

  /** `rows` must be empty. */
  constructor(
    rows: LevelRows,
    { generation, epoch }: Pick<RecordsPosition, 'generation' | 'epoch'>,
    stop: AbortSignal,
  ) {
    this.rows = rows
    this.#stop = stop
    this.#stand = { ...EMPTY, generation, epoch }
  }

  /** The edge of the tree over the entries that the rows result from. */
  get frontier(): Frontier {
    return this.#frontier
  }

  get stand(): RecordsPosition {
    return { ...this.#stand, number: this.#frontier.size, frontier: this.#frontier.toJSON() }
  }

  /** Stores the rows of a baseline. `frontier`: the edge of the tree at the baseline. */
  async store(frontier: Frontier, given: GivenRows, write: WriteOperations): Promise<void> {
    let count = 0
    let written = Promise.resolve()
    try {
      for await (const some of given) {
        this.#stop.throwIfAborted()
        const operations = this.rows.given(some)
        // The next rows are read while these are written.
        await written
        written = write(operations)
        written.catch(() => undefined)
        count += some.length
      }
    } finally {
      await written
    }
    this.#stand = { ...this.#stand, rows: count }
    this.#frontier = frontier
  }

  /**
   * Applies the stored log as far as signed checkpoints prove it, or up to `end`. It returns early when the node stops. The entries up to a
   * checkpoint are read twice, to prove and to apply them, since history that an earlier version has fetched has no checkpoints, and may not fit into memory.
   */
  async replay(log: LogStore, keys: CheckpointVerifier, write: WriteOperations, end?: StoredNote): Promise<void> {
    while (!this.#stop.aborted) {
      const next = await this.#nextCheckpoint(log, end)
      if (!next) return
      const frontier = await this.#grownTo(log, next.number)
      if (frontier.size < next.number) return
      const { checkpoint } = keys.verify(next.note)
      if (Buffer.compare(frontier.root(), checkpoint.root) !== 0) return
      await this.#applyStored(log, next.number, write)
      this.#frontier = frontier
      this.#stand = { ...this.#stand, epoch: checkpoint.epoch }
    }
  }

  async #nextCheckpoint(log: LogStore, end: StoredNote | undefined): Promise<StoredNote | undefined> {
    const { size } = this.#frontier
    try {
      const found = await log.checkpoint(size, REPLAY_PAGE)
      const next = end && (!found || found.number > end.number) ? end : found
      return next && next.number > size ? next : undefined
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  /** The edge of the tree at the number `end`, or before the first entry that is missing. */
  async #grownTo(log: LogStore, end: number): Promise<Frontier> {
    const frontier = this.#frontier.with([])
    for await (const { item } of log.items(frontier.size, end)) {
      if (this.#stop.aborted) break
      frontier.append(leafOf(item))
    }
    return frontier
  }

  /** Throws `unavailable` if an entry that was proved a moment ago cannot be read any more. */
  async #applyStored(log: LogStore, end: number, write: WriteOperations): Promise<void> {
    let [at, bytes] = [this.#frontier.size, 0]
    const entries: LogEntry[] = []
    for await (const { item } of log.items(at, end)) {
      at++
      if (!('body' in item)) continue
      entries.push(item)
      bytes += item.body.length
      if (bytes < REPLAY_BYTES) continue
      await this.#apply(changesIn(entries.splice(0)), write)
      bytes = 0
      if (this.#stop.aborted) return
    }
    if (at < end) throw new RegistryError('unavailable', `Entry ${at + 1} of the log was lost while it was replayed`)
    await this.#apply(changesIn(entries), write)
  }

  /**
   * Applies the stored entries up to the number `end`, without proving them. Changes are left out unless their scope `exists`, since a
   * baseline may lack the rows of repositories that have been deleted. Throws `unavailable` if an entry is missing.
   */
  async follow(log: LogStore, end: number, exists: (scope: string) => boolean, write: WriteOperations): Promise<void> {
    const held = await log.held(this.#frontier.size, end)
    const items = held.filter((item) => item !== undefined)
    if (items.length < held.length) throw new RegistryError('unavailable', 'An entry after the baseline is missing')
    const existing = changesIn(items).filter(({ change }) => exists(change.scope))
    await this.#apply(existing, write)
    this.#frontier = this.#frontier.with(items.map(leafOf))
  }

  async #apply(all: readonly ChangeInLog[], write: WriteOperations): Promise<void> {
    const { changes, unknown } = understood(all, this.#stand)
    const { operations, grown } = await reduced(this.rows, changes)
    await write(operations)
    this.#stand = { ...this.#stand, rows: this.#stand.rows + grown, ...unknown }
  }
}
