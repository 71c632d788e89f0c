/**
 * A generation of rows while it is filled beside the one in use: from the stored log, from a baseline, or from a baseline and the entries
 * after it. Readers see none of it until records.ts switches to it, and an interrupted one is simply begun again.
 */

import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import { leafOf } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { DatabaseOperation } from '../disk/disk.js'
import type { LevelRows } from './level-rows.js'
import type { LogStore, StoredNote } from './log-store.js'
import { EMPTY, type RecordsPosition } from './records-position.js'
import { reduced } from './reduced.js'
import type { GivenRows } from './rows-in-memory.js'
import { type ChangeInLog, changesIn, understood } from './stopped.js'

export interface CheckpointVerifier {
  verify(note: string): { checkpoint: Checkpoint }
}

type WriteOperations = (operations: DatabaseOperation[]) => Promise<void>

const REPLAY_PAGE = 5000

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

  /** Applies the stored log as far as signed checkpoints prove it, or up to `end`. It returns early when the node stops. */
  async replay(log: LogStore, keys: CheckpointVerifier, write: WriteOperations, end?: StoredNote): Promise<void> {
    while (!this.#stop.aborted) {
      const tail = await log.tail(this.#frontier.size, REPLAY_PAGE, end)
      if (!tail) return
      const { checkpoint } = keys.verify(tail.note)
      const frontier = this.#frontier.with(tail.items.map(leafOf))
      if (Buffer.compare(frontier.root(), checkpoint.root) !== 0) return
      await this.#apply(changesIn(tail.items), frontier, write)
      this.#stand = { ...this.#stand, epoch: checkpoint.epoch }
    }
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
    await this.#apply(existing, this.#frontier.with(items.map(leafOf)), write)
  }

  async #apply(all: readonly ChangeInLog[], frontier: Frontier, write: WriteOperations): Promise<void> {
    const { changes, unknown } = understood(all, this.#stand)
    const { operations, grown } = await reduced(this.rows, changes)
    await write(operations)
    this.#stand = { ...this.#stand, rows: this.#stand.rows + grown, ...unknown }
    this.#frontier = frontier
  }
}
