/**
 * The log that a node holds and the rows that result from it, in one LevelDB that is always at a single position. If rows are damaged or
 * lost, all rows are rebuilt from the stored log as the next generation (generation.ts). The log itself is repaired separately
 * (news/log-repair.ts). A generation that borrows has only the rows of the fleet, until a complete one has been loaded beside it (news/loading.ts).
 */
import { join } from 'node:path'
import type { EpochBeginning } from '../../protocol/contract/log/beginning.js'
import type { LogItem } from '../../protocol/contract/log/entry.js'
import { wholeRuns } from '../../protocol/contract/log/groups.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import type { LogTree } from '../../protocol/contract/log/tree.js'
import { type Change, FLEET, type Position } from '../../protocol/contract/records/changes.js'
import type { RecoveryRecord } from '../../protocol/contract/records/recovery.js'
import type { Rows } from '../../protocol/contract/records/rows.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { failpoint } from '../../protocol/runtime/failpoint.js'
import type { SerialQueue } from '../../protocol/runtime/turn.js'
import { type FleetRows, MetadataState } from '../../protocol/stores/metadata/state.js'
import type { Database, DatabaseOperation, Disk } from '../disk/disk.js'
import { isRefusal } from '../disk/disk-refusal.js'
import { isDamage, openDatabase, startOver } from './database.js'
import { type CheckpointVerifier, Generation } from './generation.js'
import { type GivenRows, parsingInto } from './given-rows.js'
import { LevelRows } from './level-rows.js'
import { LogStore, type StoredNote } from './log-store.js'
import { missedMoves } from './missed-moves.js'
import {
  EMPTY,
  positionOf,
  positionOperation,
  type RecordsPosition,
  readRecordsPosition,
  switchOperations,
} from './records-position.js'
import { type Reduced, reduced } from './reduced.js'
import { type ChangeInLog, changesIn, needsReplay, type StoppedRepositories, understood } from './stopped.js'
import { storedTree } from './stored-tree.js'
import { keepTakenBack } from './taken-back.js'

export interface RecordsOptions {
  dir: string
  onAlarm: (sentence: string) => void
  disk?: Disk
  /** Wraps the rows for readers. It is called again whenever the rows were rebuilt. Default: the rows themselves. */
  wrapRows?: (rows: Rows) => Rows
  /** Needed to borrow: the rows of repositories at the primary. */
  borrowed?: RepositoryRows
  /** Serializes all writes to the records. */
  turn: SerialQueue
  trust: TrustedLog
}

/** Rows that can also be found by the digest of a file. */
export type RepositoryRows = Rows & Pick<LevelRows, 'held' | 'holders'>

/** The part of Belief that verifies and learns from the log. */
interface TrustedLog {
  keys: CheckpointVerifier
  learn(changes: readonly { change: Change }[]): Promise<void>
  learnRecovery(record: RecoveryRecord): Promise<void>
}

/** New entries that were proved to follow those that are stored. */
export interface ProvedEntries {
  items: readonly LogItem[]
  /** One leaf hash per item. */
  leaves: readonly Uint8Array[]
  epoch: number
  /** Checkpoints within these entries. */
  notes: readonly StoredNote[]
  /** Durable when the write returns; otherwise durable with the next synced write. */
  sync: boolean
}

/** The position of a baseline in the log. */
export interface BaselineStart {
  epoch: number
  /** The edge of the tree over the entries before it. */
  frontier: Frontier
}

/** One atomic write, and the state after it. */
interface Step extends Pick<Reduced, 'writes' | 'operations'> {
  changes: ChangeInLog[]
  stand: RecordsPosition
  frontier: Frontier
  sync: boolean
}

interface ReplayEnd extends Position {
  /** The note of a checkpoint of this length. */
  note: string
  /** Further operations that must be written together with the new rows. */
  operations: DatabaseOperation[]
}

/** Number of entries in a step, unless it would end within a group. */
const STEP = 128
/** Number of entries that are applied to rows being loaded before new changes have their turn. */
const LOAD_STEP = 256
const NO_ROWS: Rows = {
  get: async () => undefined,
  async *scan() {},
}

export class Records {
  readonly #options: RecordsOptions
  /** The same object for the replica's whole lifetime, since others keep a reference to it. */
  readonly state: MetadataState
  #db: Database
  #log: LogStore
  #rows: LevelRows
  /** The generation that is being written. There is only one at a time. */
  #next: Generation | undefined
  #stand: RecordsPosition
  #frontier: Frontier
  /** The tree over the stored entries. */
  #tree = this.#newTree()
  #rebuilding: Promise<void> | undefined
  #checking: Promise<void> | undefined
  #isRefusalReported = false
  readonly #stop = new AbortController()

  private constructor(
    options: RecordsOptions,
    db: Database,
    stand: RecordsPosition,
    rows: LevelRows,
    state: MetadataState,
  ) {
    this.#options = options
    this.state = state
    this.#db = db
    this.#log = new LogStore(db)
    this.#rows = rows
    this.#stand = stand
    this.#frontier = Frontier.fromJSON(stand.frontier)
  }

  static async open(options: RecordsOptions): Promise<Records> {
    const { dir, onAlarm, disk, wrapRows = (own) => own } = options
    const db = await openDatabase(recordsIn(dir), onAlarm, disk)
    const holder: { records?: Records } = {}
    const found = await readRecordsPosition(db)
    const rows = new LevelRows(db, `g${found?.generation ?? 1}`, () => holder.records?.rebuild())
    const state =
      found && (await MetadataState.open(shownRows(rows, found, options), positionOf(found)).catch(() => undefined))
    const records = new Records(
      options,
      db,
      found ?? EMPTY,
      rows,
      state ?? (await MetadataState.open(wrapRows(NO_ROWS), positionOf(EMPTY))),
    )
    holder.records = records
    if (!state) await records.#rebuild()
    else if (needsReplay(records.#stand)) await records.replay()
    else await records.#noteMissedMoves()
    await records.#learnRecovery()
    return records
  }

  /** Reads every row once in the background, and rebuilds them if any is damaged or lost. */
  start(): void {
    const before = this.#checking
    this.#checking = this.#check().then(() => before)
  }

  /** Resolves when the check that `start` began, and any rebuild that followed, are done. */
  async checked(): Promise<void> {
    await this.#checking
    await this.rebuilt()
  }

  /** Resolves when no rebuild is running. */
  async rebuilt(): Promise<void> {
    await this.#rebuilding
  }

  /** Stops background work. Call `close` after all other users have finished. */
  stop(): void {
    this.#stop.abort()
  }

  async close(): Promise<void> {
    await this.#checking
    await this.#rebuilding
    await this.#db.close()
  }

  get generation(): number {
    return this.#stand.generation
  }

  get head(): Position {
    return this.state.head
  }

  get log(): LogStore {
    return this.#log
  }

  get rows(): RepositoryRows {
    return (this.isBorrowing && this.#options.borrowed) || this.#rows
  }

  get isBorrowing(): boolean {
    return this.#stand.isBorrowing === true
  }

  get tree(): LogTree {
    return this.#tree
  }

  /** Repositories whose changes are not applied until this node is updated. */
  get stopped(): StoppedRepositories {
    return this.#stand.stopped ?? {}
  }

  /** The edge of the tree over the stored entries. */
  get frontier(): Frontier {
    return this.#frontier
  }

  async rootAt(number: number): Promise<Uint8Array | undefined> {
    if (number > this.head.number) return undefined
    return number === this.head.number ? this.#frontier.root() : this.#tree.root(number).catch(() => undefined)
  }

  /** Applies all entries in one step. */
  async apply(proved: ProvedEntries): Promise<void> {
    await this.#commit(await this.#prepare(proved))
  }

  /**
   * Applies entries in small steps and prepares each while the previous one is written. Other work can run in between, and garbage is
   * collected early.
   */
  async applyMany({ items, leaves, notes, sync, epoch }: ProvedEntries): Promise<void> {
    let before: Step | undefined
    let written = Promise.resolve()
    try {
      for (const { start, end } of wholeRuns(items, STEP)) {
        const own = { items: items.slice(start, end), leaves: leaves.slice(start, end), epoch }
        const isLast = end >= items.length
        const step = await this.#prepare({ ...own, notes: isLast ? notes : [], sync: isLast && sync }, before)
        await written
        written = this.#commit(step)
        // Errors are thrown where this promise is awaited next.
        written.catch(() => undefined)
        before = step
      }
    } finally {
      await written
    }
  }

  /** `before`: the step that is still being written. */
  async #prepare({ items, leaves, epoch, notes, sync }: ProvedEntries, before?: Step): Promise<Step> {
    const last = before?.stand ?? this.#stand
    const { changes, unknown } = understood(changesIn(items), last)
    const stored = last.isBorrowing ? changes.filter(({ change }) => change.scope === FLEET) : changes
    const { writes, operations, grown } = await reduced(this.#rows, stored, before?.writes)
    const frontier = (before?.frontier ?? this.#frontier).with(leaves)
    const stand = {
      ...last,
      number: frontier.size,
      epoch,
      frontier: frontier.toJSON(),
      rows: last.rows + grown,
      ...unknown,
    }
    operations.push(...this.#log.operations(items, notes), positionOperation(stand))
    return { changes, writes, operations, stand, frontier, sync }
  }

  async #commit({ changes, operations, stand, frontier, sync }: Step): Promise<void> {
    await this.#options.trust.learn(changes)
    if (stand.epoch > this.#stand.epoch) await this.#leaveEpoch()
    failpoint('before-apply')
    await this.#write(operations, sync)
    failpoint('applied')
    const before = this.stopped
    this.#stand = stand
    this.#frontier = frontier
    this.state.note(changes, positionOf(stand))
    this.#reportStopped(before)
  }

  /**
   * Stores entries that were missing. The position is written again with them, so that the keys of all such batches overlap and LevelDB
   * merges them into small tables. Otherwise each write buffer would stay one large table, and be mapped as a whole (level-database.ts).
   */
  restore(items: readonly LogItem[], notes: readonly StoredNote[]): Promise<void> {
    return this.#write([...this.#log.operations(items, notes), positionOperation(this.#stand)], true)
  }

  #write(operations: DatabaseOperation[], sync: boolean): Promise<void> {
    return this.#watched(this.#db.batch(operations, { sync }))
  }

  /** Starts a rebuild if the write meets damage, and raises an alarm if it is the first in a row that the disk refuses. */
  async #watched(write: Promise<void>): Promise<void> {
    try {
      await write
      this.#isRefusalReported = false
    } catch (error) {
      if (isDamage(error)) this.rebuild()
      if (isRefusal(error) && !this.#isRefusalReported) {
        this.#isRefusalReported = true
        this.#options.onAlarm(`${error.message}: nothing new is taken in until it takes writes again`)
      }
      throw error
    }
  }

  /** Why nothing can be written at the moment, as a sentence. */
  get refusal(): string | undefined {
    return this.#db.refusal
  }

  /** Writes again if the disk allows it. */
  async resume(): Promise<void> {
    if (this.refusal === undefined) return
    await this.#db.resume()
    // A failed disk may have lost data that it had accepted.
    if (this.refusal === undefined) this.start()
  }

  /** Removes everything beyond the beginning of an epoch in one step, and keeps it in a file. */
  async takeBack({ checkpoint, note }: EpochBeginning): Promise<void> {
    const beyond = await this.#log.beyond(checkpoint.number).catch((error: unknown) => this.#startOverIfDamaged(error))
    if (!beyond) return
    await keepTakenBack(this.#options.dir, checkpoint, beyond, this.#options.disk)
    await this.replay({ ...checkpoint, note, operations: beyond.operations })
    // The replay may have ended early, and the caller must not compare the new epoch with the old entries.
    this.#stop.signal.throwIfAborted()
  }

  /** A rebuild that stopped at damage leaves entries beyond the position. The next epoch may have others under their numbers. */
  async #leaveEpoch(): Promise<void> {
    try {
      await this.#watched(this.#log.truncate(this.#stand.number))
    } catch (error) {
      await this.#startOverIfDamaged(error)
      throw error
    }
  }

  #newTree(): LogTree {
    return storedTree(() => ({ db: this.#db, epoch: this.#stand.epoch }))
  }

  /** Rebuilds all rows from the stored log, as the next generation. */
  rebuild(): void {
    if (this.refusal !== undefined) return
    this.#rebuilding ??= this.#rebuild().finally(() => {
      this.#rebuilding = undefined
    })
  }

  async #check(): Promise<void> {
    const stand = this.#stand
    const sound = await this.#rows.sound(this.#stop.signal).catch(() => stand.rows)
    // If changes were applied meanwhile, the number of rows is unknown, and only damaged rows count as damage.
    const lost = sound !== undefined && stand === this.#stand && sound !== stand.rows
    if (sound === undefined || lost) return this.rebuild()
    // If this fails, the rows only take up room.
    await this.#clearEarlier().catch(() => undefined)
  }

  /** The node may have stopped while it deleted the rows of earlier generations. */
  async #clearEarlier(): Promise<void> {
    // A database that replaces this one counts its generations from the beginning.
    const db = this.#db
    for (let generation = this.#stand.generation - 1; generation > 0; generation--)
      await new LevelRows(db, `g${generation}`, () => undefined).clear(this.#stop.signal)
  }

  async #noteMissedMoves(): Promise<void> {
    const { movesNoted = 0, number } = this.#stand
    if (movesNoted >= number) return
    try {
      const writes = await missedMoves(this.#log.intact(0, number), this.#rows, movesNoted)
      await this.#write([...this.#rows.operations(writes), positionOperation(this.#stand)], true)
    } catch (error) {
      // The node can serve without these notes, and a damaged row has started a rebuild.
      this.#options.onAlarm(`The earlier images of tags were not read from the log: ${String(error)}`)
    }
  }

  #reportStopped(before: StoppedRepositories): void {
    for (const [scope, { number, kind }] of Object.entries(this.stopped))
      if (!Object.hasOwn(before, scope))
        this.#options.onAlarm(
          `Change ${number} of ${this.state.scope(scope)?.key ?? scope} is of the kind "${kind}", which this version does not know: nothing new of that repository is applied until this node is updated`,
        )
  }

  async #rebuild(): Promise<void> {
    const { turn, onAlarm } = this.#options
    await turn
      .run(() => this.#replayOrStartOver())
      .catch((error: unknown) =>
        onAlarm(`Records could not be rebuilt: ${error instanceof Error ? error.message : String(error)}`),
      )
  }

  /** Replays the stored log, or starts from nothing if it cannot be read. */
  async #replayOrStartOver(): Promise<void> {
    this.#options.onAlarm('A record was damaged or lost; all records are rebuilt from the log')
    await this.replay().catch((error: unknown) => this.#startOverIfDamaged(error))
  }

  /** Sets the database aside if the error says that it is damaged, and throws any other error. The caller must hold the turn. */
  async #startOverIfDamaged(error: unknown): Promise<undefined> {
    if (!isDamage(error)) throw error
    const { dir, disk, onAlarm } = this.#options
    await this.#db.close()
    this.#db = await startOver(recordsIn(dir), onAlarm, disk)
    this.#log = new LogStore(this.#db)
    this.#next = undefined
    await this.#showRows(new LevelRows(this.#db, `g${EMPTY.generation}`, () => this.rebuild()), EMPTY)
  }

  /**
   * Replays the stored log up to the first damaged entry, or to `end`. The rest is fetched again like any missing tail. The caller must
   * hold the turn.
   */
  async replay(end?: ReplayEnd): Promise<void> {
    const next = await this.#beginGeneration()
    await next.replay(this.#log, this.#options.trust.keys, (operations) => this.#db.batch(operations), end)
    if (this.#stop.signal.aborted) return
    const { rows, stand } = next
    const isThere = stand.number === end?.number
    const noted = isThere ? this.#log.operations([], [end]) : []
    await this.#switchTo(rows, isThere ? { ...stand, epoch: end.epoch } : stand, [...(end?.operations ?? []), ...noted])
  }

  /**
   * Replaces all rows by those of a baseline (log/baseline.ts). They belong to a longer log, whose entries are missing here until they have
   * been mended. `isBorrowing`: the rows are those of the fleet alone. The caller must hold the turn.
   */
  async adopt({ epoch, frontier }: BaselineStart, given: GivenRows, isBorrowing: boolean): Promise<void> {
    const next = await this.#beginGeneration()
    const fleet = isBorrowing ? { repositories: [], access: [] } : undefined
    await next.store(frontier, fleet ? parsingInto(fleet, given) : given, (operations) => this.#db.batch(operations))
    if (epoch > this.#stand.epoch) await this.#leaveEpoch()
    await this.#switchTo(next.rows, { ...next.stand, epoch, ...(isBorrowing && { isBorrowing }) }, [], fleet)
  }

  /**
   * Ends the borrowing: stores the rows of a baseline, applies the stored entries after it, and switches to the result. It takes the turn
   * for one small step at a time, so that the replica follows the log meanwhile. `start`: the edge of the tree at the baseline. `giveWay`
   * is awaited before each step. Throws `unavailable` if an entry is missing, or if other rows were begun in between.
   */
  async load(start: Frontier, given: GivenRows, giveWay: () => Promise<void>): Promise<void> {
    const { turn } = this.#options
    const next = await turn.run(() => this.#beginGeneration())
    const write = (operations: DatabaseOperation[]) => this.#write(operations, false)
    const exists = (scope: string) => scope === FLEET || this.state.scope(scope) !== undefined
    const step = async <T>(work: () => Promise<T>) => {
      await giveWay()
      return turn.run(() => {
        if (this.#next === next && this.isBorrowing) return work()
        throw new RegistryError('unavailable', 'The records were replaced while others were being loaded')
      })
    }
    await next.store(start, given, (operations) => step(() => write(operations)))
    const applyNext = async () => {
      await next.follow(this.#log, Math.min(next.frontier.size + LOAD_STEP, this.head.number), exists, write)
      if (next.frontier.size < this.head.number) return false
      if (Buffer.compare(next.frontier.root(), this.#frontier.root()) !== 0)
        throw new RegistryError('corrupt', 'The baseline belongs to another log')
      await this.#switchTo(next.rows, { ...next.stand, ...this.head })
      return true
    }
    while (!(await step(applyNext)));
  }

  /** The caller must hold the turn. */
  async #beginGeneration(): Promise<Generation> {
    const generation = this.#stand.generation + 1
    const rows = new LevelRows(this.#db, `g${generation}`, () => this.rebuild())
    const next = new Generation(rows, { generation, epoch: this.#stand.epoch }, this.#stop.signal)
    this.#next = next
    await rows.clear(this.#stop.signal)
    return next
  }

  /** Switches atomically to the new rows, then deletes the old ones. */
  async #switchTo(
    rows: LevelRows,
    stand: RecordsPosition,
    operations: readonly DatabaseOperation[] = [],
    fleet?: FleetRows,
  ): Promise<void> {
    await this.#db.batch([...operations, ...switchOperations(stand)], { sync: true })
    const before = this.#rows
    await this.#showRows(rows, stand, fleet)
    await before.clear(this.#stop.signal).catch((error: unknown) => {
      // The next start deletes the rest.
      if (!this.#stop.signal.aborted) throw error
    })
  }

  /** Directs readers to other rows. Their position may be an earlier one, so the tree forgets the roots that it has computed. */
  async #showRows(rows: LevelRows, stand: RecordsPosition, fleet?: FleetRows): Promise<void> {
    this.#rows = rows
    this.#stand = stand
    this.#frontier = Frontier.fromJSON(stand.frontier)
    this.#tree = this.#newTree()
    await this.state.replace(shownRows(rows, stand, this.#options), positionOf(stand), fleet)
    await this.#learnRecovery()
  }

  /** Takes the recovery key from the records, in case its own file was lost or is older. */
  async #learnRecovery(): Promise<void> {
    const recovery = this.state.access('recovery', 'key')
    if (recovery) await this.#options.trust.learnRecovery(recovery)
  }
}

/** The rows for readers. */
function shownRows(stored: Rows, { isBorrowing }: RecordsPosition, { wrapRows, borrowed }: RecordsOptions): Rows {
  const own = wrapRows?.(stored) ?? stored
  if (!isBorrowing) return own
  if (!borrowed) throw new Error('these records need the rows of the primary')
  const of = (scope: string) => (scope === FLEET ? own : borrowed)
  return { get: (key) => of(key.scope).get(key), scan: (table, scope, scan) => of(scope).scan(table, scope, scan) }
}

function recordsIn(dir: string): string {
  return join(dir, 'records')
}
