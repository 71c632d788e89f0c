/**
 * A node's copy of the log and of the records that result from it. Changes are applied exactly once and in order, and only if the entries
 * lead, leaf by leaf, from the log applied so far to the root of a checkpoint that the primary signed. log-trust.ts decides which
 * checkpoints are trusted; records.ts stores the data. The replica follows an epoch that the operator's recovery key began: entries after
 * the point where it begins are rolled back, and saved to a file if they were applied and can be read.
 */

import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import type { Contradiction } from '../../protocol/contract/log/contradiction.js'
import { type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { wholeLength } from '../../protocol/contract/log/groups.js'
import type { LogKeys } from '../../protocol/contract/log/keys.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import type { ProvedRange } from '../../protocol/contract/log/range.js'
import { realMs } from '../../protocol/contract/log/signed-time.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { Digest, ScopedPath, StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Rows } from '../../protocol/contract/records/rows.js'
import type { PublicHalves } from '../../protocol/contract/recovery/key.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { ProvableLog } from '../../protocol/stores/proofs/prover.js'
import type { RangeLog } from '../../protocol/stores/proofs/ranges.js'
import { stalenessBound } from '../../protocol/stores/snapshots/snapshot.js'
import { isRefusal } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { GivenRows } from './given-rows.js'
import type { SignedCheckpoint } from './highest.js'
import { LateFiles } from './late-files.js'
import type { StoredNote, Tail } from './log-store.js'
import { LogTrust, type LogTrustOptions, type VerifiedNote } from './log-trust.js'
import { type BaselineStart, Records, type RepositoryRows } from './records.js'
import type { StoppedRepositories } from './stopped.js'

/** The result of a batch. `behind`: entries are missing and must be fetched, which is impossible while the disk accepts no writes. */
export type BatchResult = 'applied' | 'known' | 'behind'

export interface ReplicaOptions extends LogTrustOptions {
  /** Wraps the rows for readers. It is called again whenever the rows were rebuilt. Default: the rows themselves. */
  wrapRows?: (rows: Rows) => Rows
  /** Needed to borrow: the rows of repositories at the primary. */
  borrowed?: RepositoryRows
}

export class Replica {
  readonly #trust: LogTrust
  readonly #records: Records
  readonly #files: LateFiles
  readonly #timers: TimerClock
  readonly #turn: SerialQueue
  readonly #waiting = new Set<() => void>()
  readonly #epochListeners = new Set<() => void>()

  private constructor(trust: LogTrust, records: Records, files: LateFiles, turn: SerialQueue, timers: TimerClock) {
    this.#trust = trust
    this.#records = records
    this.#files = files
    this.#turn = turn
    this.#timers = timers
  }

  static async open(options: ReplicaOptions): Promise<Replica> {
    const turn = new SerialQueue()
    const files = new LateFiles(options.disk ?? machineDisk)
    const trust = await LogTrust.open({ ...options, disk: files.disk })
    const records = await Records.open({ ...options, trust, turn })
    const replica = new Replica(trust, records, files, turn, options.timers ?? wallClock)
    await replica.#follow()
    return replica
  }

  /** Reads every row once in the background, and rebuilds them if any is damaged or lost. */
  start(): void {
    this.#trust.knowledge.start()
    this.#records.start()
  }

  /** Resolves when the check that `start` began, and any rebuild that followed, are done. */
  checked(): Promise<void> {
    return this.#records.checked()
  }

  /** Resolves when no rebuild is running. */
  rebuilt(): Promise<void> {
    return this.#records.rebuilt()
  }

  async close(): Promise<void> {
    this.#records.stop()
    await this.#turn.run(async () => this.#trust.knowledge.close())
    await this.#records.close()
  }

  /** The same object for the replica's whole lifetime, since others keep a reference to it. */
  get state(): MetadataState {
    return this.#records.state
  }

  /** Changes when the rows are replaced. */
  get generation(): number {
    return this.#records.generation
  }

  get head(): Position {
    return this.#records.head
  }

  /** The newest checkpoint ever accepted. */
  get highest(): Checkpoint | undefined {
    return this.target?.checkpoint
  }

  /** When that checkpoint was signed. Certificates and replaced keys expire by this time. */
  get logTime(): Date {
    const { highest } = this
    return new Date(highest ? realMs(highest.time, this.state.access('clock', 'correction')) : 0)
  }

  /** The goal of catching up: the newest checkpoint ever accepted, with its note. */
  get target(): SignedCheckpoint | undefined {
    return this.#trust.highest
  }

  /** Two statements of the primary that contradict each other. Since then, nothing that it signs is believed. */
  get contradiction(): Contradiction | undefined {
    return this.#trust.contradiction
  }

  /** Repositories whose changes are not applied until this node is updated. */
  get stopped(): StoppedRepositories {
    return this.#records.stopped
  }

  /** Why nothing new can be stored here, as a sentence. What is stored is still served. */
  get refusal(): string | undefined {
    return this.#records.refusal ?? this.#files.refusal
  }

  /** Tries to write again after the disk refused to. True if it accepts writes. */
  async resume(): Promise<boolean> {
    if (this.refusal === undefined) return true
    await this.#turn.run(() => this.#resume())
    return this.refusal === undefined
  }

  /** False while there are known entries that have not been applied: after a damaged start, or while catching up. */
  get current(): boolean {
    return this.head.number >= (this.highest?.number ?? 0)
  }

  /** True while the records contain changes that a new epoch has taken back. */
  get isUndoing(): boolean {
    const { epoch, number } = this.head
    return (this.#trust.validUpTo(epoch)?.checkpoint.number ?? number) < number
  }

  /** The listener is called as soon as a new epoch is known, before anything is undone. */
  onEpoch(listener: () => void): void {
    this.#epochListeners.add(listener)
  }

  /** True if this node has all records that it ever had. False after it joined, and after it lost some, until they have arrived. */
  get isComplete(): boolean {
    return this.#trust.knowledge.isReached(this.head)
  }

  /** True while the rows of repositories are read at the primary, so that the node cannot serve without it. */
  get isBorrowing(): boolean {
    return this.#records.isBorrowing
  }

  /** False if nobody knows how long this node was off. `nowMs` is then an estimate. */
  get isTimeKnown(): boolean {
    return this.#trust.knowledge.isTimeKnown
  }

  /** The time according to the primary, continued by the monotonic clock. Milliseconds since 1970. */
  get nowMs(): number {
    return this.#trust.knowledge.nowMs
  }

  /** Like `nowMs`, but a step of the wall clock does not count. */
  get earliestNowMs(): number {
    return this.#trust.knowledge.earliestNowMs
  }

  /** Time since the last news of the primary, from any source. Unlimited while changes that this node knows of are not applied. */
  get ageMs(): number {
    return this.#trust.knowledge.ageMs(this.head)
  }

  /** Why a repository is not served for now: this node's knowledge is older than the repository allows. */
  stale(record: RepositoryRecord): string | undefined {
    const maxStalenessSeconds = stalenessBound(record)
    if (maxStalenessSeconds === undefined || this.ageMs <= maxStalenessSeconds * 1000) return undefined
    const { asOf } = this.#trust.knowledge
    return `This node has had no news of the primary since ${asOf}; it serves ${record.key} for at most ${maxStalenessSeconds} seconds without news.`
  }

  /** The operator's recovery key that this node trusts. */
  get recovery(): PublicHalves | undefined {
    return this.#trust.recovery
  }

  /** The keys of the log that are known so far. */
  get keys(): LogKeys {
    return this.#trust.keys
  }

  /** Notes that begin all keys and epochs after the first ones, in order, for peers. */
  get beginnings(): readonly string[] {
    return this.#trust.beginnings
  }

  /**
   * Applies entries up to the checkpoint in `note`. Throws `corrupt` if the primary did not sign it, and applies nothing. `live`: the
   * primary itself reported this as its newest checkpoint. `beginnings`: notes that begin keys and epochs, and came with it.
   */
  receive(items: LogItem[], note: string, live = false, beginnings: readonly string[] = []): Promise<BatchResult> {
    return this.#turn.run(async () => {
      try {
        await this.#resume()
        return await this.#receive(items, note, live, beginnings)
      } catch (error) {
        if (isRefusal(error)) return 'behind'
        throw error
      }
    })
  }

  /**
   * Appends entries that are proved to belong to the log that the primary signed with `note`, as far as they follow those that are stored.
   * A group of changes that goes on after the range is left out.
   * `within`: a checkpoint in the middle, which is kept for peers that ask later. Throws `corrupt` like `receive`.
   */
  extend(range: ProvedRange, note: string, within?: string): Promise<BatchResult> {
    return this.#turn.run(async () => {
      await this.#resume()
      return this.#extend(range, note, within)
    })
  }

  /**
   * Continues from a baseline that is newer than the replica, but not newer than its target; false otherwise. Later entries prove that the
   * baseline belongs to the same log.
   */
  adopt(start: BaselineStart, rows: GivenRows): Promise<boolean> {
    return this.#adopt(start, rows, false)
  }

  /** Like `adopt`, with the rows of the fleet alone. The others are borrowed until `load` has finished. */
  borrow(start: BaselineStart, rows: GivenRows): Promise<boolean> {
    return this.#adopt(start, rows, true)
  }

  /** Replaces borrowed rows by those of a baseline and the entries after it, which must be stored. `start`: the edge of the baseline's tree. */
  load(start: Frontier, rows: GivenRows, giveWay: () => Promise<void>): Promise<void> {
    return this.#records.load(start, rows, giveWay)
  }

  #adopt(start: BaselineStart, rows: GivenRows, isBorrowing: boolean): Promise<boolean> {
    return this.#turn.run(async () => {
      const { epoch = 0, number = 0 } = this.highest ?? {}
      const { size } = start.frontier
      if (this.contradiction || start.epoch !== epoch || size <= this.head.number || size > number) return false
      await this.#records.adopt(start, rows, isBorrowing)
      this.#wake()
      return true
    })
  }

  /**
   * Restores entries that were damaged or lost here. They must be of the epoch that is stored. `within`: as for `extend`. Without
   * checkpoints in the fetched history, a rescue would have to take all of it as one page.
   */
  repair(range: ProvedRange, epoch: number, within?: string): Promise<void> {
    return this.#turn.run(async () => {
      // Entries that were taken back meanwhile are not restored.
      if (epoch !== this.head.epoch || range.end > this.head.number) return
      const inner = this.#trust.readAny(within)
      const rootsAt = ({ checkpoint }: VerifiedNote) =>
        rootsOf(Frontier.of(range.start, range.before), range.leaves, [checkpoint])
      await this.#records.restore(
        range.items,
        inner?.checkpoint.epoch === epoch ? await this.#kept(inner, rootsAt(inner)) : [],
      )
    })
  }

  /** True if the stored log is known to begin with the log of this checkpoint. False also if the hashes for that are not here. */
  async beginsWith({ epoch, number, root }: Checkpoint): Promise<boolean> {
    const own = epoch === this.head.epoch ? await this.#records.rootAt(number) : undefined
    return own !== undefined && Buffer.compare(own, root) === 0
  }

  /** Root of the log that is stored. */
  get root(): Uint8Array {
    return this.#records.frontier.root()
  }

  /**
   * Entries [start, end) of the log, counted from 0, as stored here; undefined for each that is damaged or lost. If they are large, only
   * the first ones are returned.
   */
  entries(start: number, end: number): Promise<(LogItem | undefined)[]> {
    return this.#records.log.held(start, end)
  }

  /** The stored log, for peers that request ranges. */
  get ranges(): RangeLog {
    const records = this.#records
    return {
      get tree() {
        return records.tree
      },
      get epoch() {
        return records.head.epoch
      },
      length: () => records.head.number,
      items: (start, end) => records.log.items(start, end),
      note: (start, end) => records.log.lastNote(start, end),
    }
  }

  /** The stored log, for proofs. */
  get heldLog(): ProvableLog {
    const records = this.#records
    return {
      get tree() {
        return records.tree
      },
      newest: async () => {
        const { number } = records.head
        const note = await records.log.note(number)
        return note === undefined ? undefined : { number, note }
      },
      entry: async (number) => {
        const item = await records.log.entry(number)
        return item && 'body' in item ? item : undefined
      },
    }
  }

  tail(after: number, limit: number): Promise<Tail | undefined> {
    return this.#records.log.tail(after, limit)
  }

  /** Returns a blob as a repository records it, if it does. */
  async held(scope: string, digest: Digest): Promise<StoredBlob | undefined> {
    return (await this.#records.rows.held(scope, digest)) ?? this.state.snapshots.of(scope)?.blob(digest)
  }

  /** The files that have this digest. */
  holders(digest: Digest): Promise<ScopedPath[]> {
    return this.#records.rows.holders(digest)
  }

  /** Resolves true once the position is applied, or false after the timeout. */
  async reached(position: Position, timeoutMs: number): Promise<boolean> {
    const there = () =>
      this.head.epoch > position.epoch || (this.head.epoch === position.epoch && this.head.number >= position.number)
    if (there()) return true
    return new Promise((resolve) => {
      const done = (reached: boolean) => {
        cancel()
        this.#waiting.delete(look)
        resolve(reached)
      }
      const look = () => there() && done(true)
      const cancel = this.#timers.after(timeoutMs, () => done(false))
      this.#waiting.add(look)
    })
  }

  /**
   * Resolves with the record of a path as soon as there is one, with the given digest if any. After the timeout, resolves with whatever
   * record there is.
   */
  async recorded(scope: string, path: string, timeoutMs: number, digest?: Digest): Promise<FileRecord | undefined> {
    const endMs = this.#timers.now() + timeoutMs
    for (;;) {
      const { epoch, number } = this.head
      const file = await this.state.file(scope, path)
      const leftMs = endMs - this.#timers.now()
      if (leftMs <= 0 || (file && (digest === undefined || file.digest === digest))) return file
      await this.reached({ epoch, number: number + 1 }, leftMs)
    }
  }

  /**
   * Replaces entries by what this node may see of them after its access changed, with or without their bodies. Each must have the same leaf
   * hash as before. Call `reinterpret` after the last one.
   */
  exchange(items: LogItem[]): Promise<void> {
    return this.#turn.run(() => this.#records.log.exchange(items.filter((item) => item.number <= this.head.number)))
  }

  /** Rebuilds all rows after entries were exchanged. */
  async reinterpret(): Promise<void> {
    // A rebuild that is already running may have missed them.
    await this.rebuilt()
    await this.#turn.run(() => this.#records.replay())
  }

  /** Retries first what the disk refused before. */
  async #resume(): Promise<void> {
    if (this.refusal !== undefined) {
      await this.#records.resume()
      await this.#files.write()
    }
    // Entries beyond the beginning of an epoch would look like a fork of it.
    if (this.isUndoing) await this.#follow()
  }

  async #receive(items: LogItem[], note: string, live: boolean, beginnings: readonly string[]): Promise<BatchResult> {
    for await (const _ of this.#trust.begin(beginnings, this.#records)) {
      for (const listener of this.#epochListeners) listener()
      await this.#follow()
    }
    const { checkpoint, isPast } = this.#trust.read(note)
    if (isPast) return this.#judgePast(checkpoint)
    const signed = { checkpoint, note }
    await this.#trust.judge(signed, this.#records)
    const { number, epoch } = this.head
    const notes = [{ number: checkpoint.number, note }]
    // If the new epoch begins exactly where this replica is, only the epoch changes.
    if (checkpoint.number === number && checkpoint.epoch > epoch)
      await this.#records.apply({ items: [], leaves: [], epoch: checkpoint.epoch, notes, sync: true })
    if (checkpoint.number <= number) {
      await this.#arrive(signed, live)
      return 'known'
    }
    const fresh = items.filter((item) => item.number > number && item.number <= checkpoint.number)
    if (fresh[0]?.number !== number + 1 || fresh.length !== checkpoint.number - number) {
      await this.#trust.remember(signed)
      return 'behind'
    }
    const leaves = fresh.map(leafOf)
    const roots = rootsOf(this.#records.frontier, leaves, [checkpoint, ...this.#trust.landmarks])
    if (Buffer.compare(roots.get(checkpoint.number) ?? Buffer.of(), checkpoint.root) !== 0) {
      // The sender may have altered the entries, so this is evidence against nobody.
      const sentence = `Changes up to ${checkpoint.number} do not lead to the root that the primary signed`
      throw this.#trust.withAlarm(new RegistryError('corrupt', sentence))
    }
    await this.#trust.requireLandmarks(signed, roots)
    try {
      await this.#records.apply({ items: fresh, leaves, epoch: checkpoint.epoch, notes, sync: true })
    } catch (error) {
      // The node must remember that it is behind.
      if (isRefusal(error)) await this.#trust.remember(signed)
      throw error
    }
    await this.#arrive(signed, live)
    return 'applied'
  }

  /**
   * A replaced key proves nothing new, whether or not the checkpoint is genuine. A thief of the key can neither continue the log nor accuse
   * the primary.
   */
  #judgePast({ number }: Checkpoint): BatchResult {
    if (number <= this.head.number) return 'known'
    if (!this.current) return 'behind'
    throw new RegistryError('corrupt', `A log of ${number} is signed with a key that was replaced`, {
      code: 'log_key_replaced',
    })
  }

  async #extend(range: ProvedRange, note: string, within: string | undefined): Promise<BatchResult> {
    const { checkpoint } = this.#trust.read(note)
    const signed = { checkpoint, note }
    const { log, start, end, before } = range
    if (log.length !== checkpoint.number || Buffer.compare(log.root, checkpoint.root) !== 0)
      throw new RegistryError('corrupt', 'These entries were proved to be of another log')
    await this.#trust.judge(signed, this.#records)
    const { number } = this.head
    if (end <= number) return 'known'
    if (start > number) return 'behind'
    if (!this.#records.frontier.begins(before))
      await this.#trust.accuse(
        signed,
        `The signed log of length ${log.length} does not contain this node's log of length ${number}`,
      )
    const isWhole = end === log.length
    const fresh = range.items.slice(number - start)
    const items = isWhole ? fresh : fresh.slice(0, wholeLength(fresh))
    if (items.length === 0) return 'behind'
    const leaves = range.leaves.slice(number - start, number - start + items.length)
    const inner = this.#trust.readAny(within)
    const roots = rootsOf(this.#records.frontier, leaves, [
      ...this.#trust.landmarks,
      ...(inner ? [inner.checkpoint] : []),
    ])
    const notes = inner?.checkpoint.epoch === checkpoint.epoch ? await this.#kept(inner, roots) : []
    await this.#trust.requireLandmarks(signed, roots)
    if (isWhole) notes.push({ number: end, note })
    await this.#records.applyMany({ items, leaves, epoch: checkpoint.epoch, notes, sync: isWhole })
    if (isWhole) await this.#arrive(signed, false)
    else this.#wake()
    return 'applied'
  }

  /** Returns the checkpoint in the middle, if the log contains it. */
  async #kept(inner: VerifiedNote, roots: ReadonlyMap<number, Uint8Array>): Promise<StoredNote[]> {
    const { checkpoint, note, isPast } = inner
    const root = roots.get(checkpoint.number)
    if (!root) return []
    if (Buffer.compare(root, checkpoint.root) === 0) return [{ number: checkpoint.number, note }]
    if (isPast) return []
    const sentence = `Two different logs of length ${checkpoint.number} are signed: the log was forked`
    return this.#trust.accuse({ checkpoint, note }, sentence)
  }

  /** Moves to the position that the newest beginning requires. This also completes the move after a crash. */
  async #follow(): Promise<void> {
    const { epoch, number } = this.head
    const newest = this.#trust.newestEpoch
    if (!newest) return
    const kept = this.#trust.validUpTo(epoch)
    if (kept && kept.checkpoint.number < number) await this.#records.takeBack(kept)
    await this.#trust.remember(newest)
    this.#wake()
  }

  async #arrive(signed: SignedCheckpoint, live: boolean): Promise<void> {
    await this.#trust.remember(signed)
    this.#trust.knowledge.update(signed.checkpoint, live, this.state.access('clock', 'correction'))
    await this.#trust.knowledge.saveIfDue()
    this.#wake()
  }

  #wake(): void {
    for (const look of [...this.#waiting]) look()
  }
}

/** Roots of the growing log at the given lengths. */
function rootsOf(
  before: Frontier,
  leaves: readonly Uint8Array[],
  lengths: readonly { number: number }[],
): Map<number, Uint8Array> {
  const ahead = lengths.map(({ number }) => number - before.size).filter((count) => count > 0 && count <= leaves.length)
  const roots = new Map<number, Uint8Array>()
  let grown = before
  for (const count of ahead.sort((one, other) => one - other)) {
    grown = grown.with(leaves.slice(grown.size - before.size, count))
    roots.set(grown.size, grown.root())
  }
  return roots
}
