/**
 * The ledger for names that this node has on lease. For these names this node alone decides, by the same reducer and rules as the primary,
 * and whether or not the primary can be reached, so each name has a single history. Accepted changes wait in Pending until they have been
 * returned to the primary. The node stops at the end of the lease, by signed time, minus the possible drift of its clock, and accepts
 * nothing while its own records may be incomplete. Copies of changes that peers accepted are visible here too, until the log contains them
 * or the lease is over, because this node may not hear of their outcome for a long time.
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import type { LeaseEntry } from '../../protocol/contract/wire/lease.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { failpoint } from '../../protocol/runtime/failpoint.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import {
  overwriteRulesOf,
  refuseIfAbsent,
  refuseIfChanged,
  requiredFiles,
  stepsToLog,
} from '../../protocol/stores/metadata/conditions.js'
import { covers, DRIFT_MS, isVoided, PENDING } from '../../protocol/stores/metadata/lease.js'
import type { Ledger, Proposal } from '../../protocol/stores/metadata/ledger.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { leaseIntervalMs } from './interval.js'
import { changesOf, type Pending, type PendingEntry, type WithheldMark } from './pending.js'
import type { UndeliveredCopies } from './undelivered.js'
import { Withholding } from './withholding.js'

/** Replicates accepted changes to peers before the client gets its reply, where the lease demands that. */
export interface CopyingToPeers {
  /** Resolves when peers have a copy, which is not visible yet. Throws `unavailable` if there are too few of them. */
  before(entry: LeaseEntry, lease: LeaseRecord): Promise<void>
  /** Tells peers that the change was accepted, so that they show it. Throws `unavailable` if too few confirm. */
  after(entry: LeaseEntry, lease: LeaseRecord): Promise<void>
  /** How many peers had everything under the lease when the last change was accepted. */
  copies(lease: string): number
}

export interface LeasingOptions {
  /** The node's id. */
  node: string
  pending: Pending
  /** The replica's state, read through the rows of Pending. */
  state: MetadataState
  /** Time as the replica knows it, in milliseconds since 1970. */
  nowMs: () => number
  /** True if all known changes are applied, the log is trusted, and the time is known. */
  isComplete: () => boolean
  /** True if the node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  copying: CopyingToPeers
  /** A node that keeps no copies of its peers' changes needs none. */
  undelivered?: Pick<UndeliveredCopies, 'noteDelivered' | 'mayDrop' | 'review'>
  onAlarm: (sentence: string) => void
}

const RETRY_SECONDS = 10

export class Leasing implements Ledger {
  readonly #options: LeasingOptions
  /** Serializes every change to Pending; held only briefly. */
  readonly #turn = new SerialQueue()
  /** Serializes commits, which may wait for peers. */
  readonly #committing = new SerialQueue()
  readonly #withholding: Withholding

  constructor(options: LeasingOptions) {
    this.#options = options
    this.#withholding = new Withholding(options)
  }

  /** Makes pending changes visible. */
  async start(): Promise<void> {
    const { state, pending, onAlarm } = this.#options
    await this.settle()
    state.onChange((change) => {
      const concerns = change.lease !== undefined || (change.kind === 'access' && change.subject === 'lease')
      if (concerns && pending.entries.length > 0)
        this.settle().catch(() => onAlarm('What waits for the primary could not be written'))
    })
  }

  /** Waits for running work. */
  async close(): Promise<void> {
    await this.#committing.run(async () => undefined)
    await this.#turn.run(async () => undefined)
  }

  /** True if this node decides about the name. A name of undefined stands in the request body, and may be one of this node's. */
  takes(record: RepositoryRecord, name: string | undefined): boolean {
    return this.#active(record.scope).some((lease) => name === undefined || covers(lease, name))
  }

  /** Like `takes`, but also true while the node accepts nothing because its records are incomplete. */
  hasLease({ scope }: RepositoryRecord, name: string | undefined): boolean {
    const isRunning = (lease: LeaseRecord) => lease.scope === scope && !this.#hasEnded(lease)
    return this.#own().some((lease) => isRunning(lease) && (name === undefined || covers(lease, name)))
  }

  /** How many peers have what was just published under a name. If the name stood in the body, this is the minimum. */
  copies(record: RepositoryRecord, name: string | undefined): number {
    const leases = this.#active(record.scope).filter((lease) => name === undefined || covers(lease, name))
    return leases.length === 0 ? 0 : Math.min(...leases.map(({ id }) => this.#options.copying.copies(id)))
  }

  /**
   * Leases whose time is over and that have no pending entries. The end is stored, so that setting the clock back does not reopen a lease.
   * Nothing is stored while the node is behind or does not know the time: it goes on publishing afterwards.
   */
  async ended(): Promise<LeaseRecord[]> {
    const { pending, isComplete } = this.#options
    if (!isComplete()) return []
    if (pending.isOutdated && pending.entries.length > 0) await this.settle()
    const over = this.#own().filter((lease) => this.#hasEnded(lease))
    if (over.length === 0) return []
    for (const { id } of over) await pending.stop(id)
    // Waits for commits that had begun before.
    await this.#committing.run(async () => undefined)
    return over.filter(({ id }) => !pending.entries.some(({ lease }) => lease === id))
  }

  /** True if the lease's node was removed, and an operator wants the copies that its peers have. */
  isRecovered(lease: string): boolean {
    return this.#options.state.access('lease', lease)?.recovery !== undefined
  }

  /** The time until leases should be looked after again. */
  get intervalMs(): number {
    return leaseIntervalMs(this.#options.state)
  }

  commit(proposal: Proposal): Promise<Position> {
    return this.#committing.run(() => this.#commit(proposal))
  }

  /** Counts only pending files; the primary knows the rest. */
  async usage(...scopes: string[]): Promise<number> {
    const { entries } = this.#options.pending
    const files = entries.filter(({ scope }) => scopes.includes(scope)).flatMap((entry) => entry.files)
    return files.reduce((sum, { size }) => sum + size, 0)
  }

  /** Keeps a copy of a peer's change. `reveal` shows it once the peer has accepted it. */
  copy(entry: PendingEntry & { signed: SignedJson }): Promise<void> {
    const { pending, undelivered } = this.#options
    return this.#turn.run(async () => {
      await pending.add(entry)
      // The peer may have delivered the change while it was being copied.
      if (await pending.isInLog(entry)) undelivered?.noteDelivered(entry)
    })
  }

  reveal(lease: string, number: number): Promise<void> {
    const { pending } = this.#options
    return this.#turn.run(async () => {
      await pending.reveal(lease, number)
      for (const entry of pending.of(lease))
        if (!pending.isVisible(entry) && this.#isVisible(entry)) await this.#makeVisible(entry)
    })
  }

  /** Drops copies of changes that the peer did not accept in the end. */
  forget(lease: string): Promise<void> {
    const { pending } = this.#options
    return this.#turn.run(() =>
      pending.drop({ returned: pending.of(lease).filter((one) => !pending.isAccepted(one)), voided: [] }),
    )
  }

  /** Updates which copies are visible, since that depends on time, and which undelivered ones are still kept. */
  async review(): Promise<void> {
    const { pending, undelivered, isComplete } = this.#options
    if (isComplete()) await undelivered?.review()
    if (pending.entries.some((entry) => pending.isVisible(entry) !== this.#isVisible(entry))) await this.settle()
  }

  /** Withholds an entry that the primary has refused because of its author. This node's own records may know the reason better. */
  async withhold(entry: PendingEntry, reason: string): Promise<void> {
    this.#withholding.noteJudged(entry)
    const known = this.#options.isComplete() ? await this.#withholding.refusal(entry) : undefined
    await this.#withhold([[entry, known ?? { reason }]])
  }

  /**
   * Withholds the entries whose authors have lost the right to make them. `mayRelease`: the records are the primary's current ones, so
   * withheld entries are released if their authors have the right again.
   */
  async judgeAuthors(mayRelease: boolean): Promise<void> {
    const { pending, isComplete } = this.#options
    const withholding = this.#withholding
    if (!isComplete()) return
    const refused: [PendingEntry, WithheldMark][] = []
    // A peer may still return a withheld entry under its old number, until the later ones are in the log.
    const busy = new Set(pending.moving.flatMap(({ lease, signed }) => (signed ? [] : lease)))
    for (const entry of withholding.unjudged) {
      const isWithheld = pending.markOf(entry) !== undefined
      const refusal = await withholding.refusal(entry)
      if (!refusal && isWithheld && (!mayRelease || busy.has(entry.lease))) continue
      if (refusal) refused.push([entry, refusal])
      else if (isWithheld) await this.#committing.run(() => this.#turn.run(() => this.#release(entry)))
      if (!refusal) withholding.noteJudged(entry)
    }
    await this.#withhold(refused)
    for (const [entry] of refused) withholding.noteJudged(entry)
  }

  /** Also withholds the entries that cannot take effect without the refused ones. */
  #withhold(refused: readonly [PendingEntry, WithheldMark][]): Promise<void> {
    const { pending } = this.#options
    return this.#turn.run(async () => {
      for (let next = refused; next.length > 0;) {
        const hidden: PendingEntry[] = []
        for (const [entry, mark] of next) if (await this.#withholding.mark(entry, mark)) hidden.push(entry)
        if (hidden.length === 0) return
        await this.#layAnew(hidden)
        const leases = new Set(hidden.map(({ lease }) => lease))
        const dependent: [PendingEntry, WithheldMark][] = []
        for (const entry of pending.moving.filter((one) => leases.has(one.lease) && pending.isVisible(one))) {
          const mark = await this.#withholding.lacking(entry)
          if (mark) dependent.push([entry, mark])
        }
        next = dependent
      }
    })
  }

  /** The primary takes entries only in the order of their numbers, so one that was overtaken gets a new number. */
  async #release(entry: PendingEntry): Promise<void> {
    const { pending, nowMs } = this.#options
    if (!pending.entries.includes(entry) || (await pending.isInLog(entry))) return
    const newest = Math.max(await pending.newestInLog(entry), pending.of(entry.lease).at(-1)?.number ?? 0)
    const isOvertaken = !entry.signed && newest > entry.number
    const obstacle =
      (await this.#withholding.lacking(entry)) ?? (isOvertaken ? await this.#withholding.superseded(entry) : undefined)
    if (obstacle) {
      await this.#withholding.mark(entry, obstacle)
      return
    }
    const number = isOvertaken
      ? pending.numberAt(Math.max(nowMs(), newest + 1 - PENDING), entry.steps.length)
      : undefined
    await pending.release(entry, number)
    await this.#layAnew([entry])
  }

  async #layAnew(changed: readonly PendingEntry[]): Promise<void> {
    await this.#options.pending.applyVisible((entry) => this.#isVisible(entry))
    await this.#invalidateIndexes(changed)
  }

  /** Removes entries that are in the log or were voided by an operator, and applies the others on top of the current rows. */
  settle(): Promise<void> {
    return this.#turn.run(async () => {
      const { pending, undelivered, onAlarm } = this.#options
      for (const entry of pending.entries) {
        const replacement = this.#replacementFor(entry)
        if (replacement) await pending.move(entry, replacement.id)
      }
      const before = [...pending.entries]
      const returned: PendingEntry[] = []
      for (const entry of before) {
        const isPast = this.#isOver(entry) || (await pending.isInLog(entry))
        if (isPast && (await undelivered?.mayDrop(entry)) !== false) returned.push(entry)
      }
      const voided = before.filter((entry) => !returned.includes(entry) && this.#isVoided(entry))
      await pending.drop({ returned, voided })
      await this.#layAnew(before)
      const own = voided.filter(({ signed }) => !signed)
      if (own.length > 0) onAlarm(`${own.length} publishes that waited for the primary were given up by an operator`)
    })
  }

  /** Copies to peers first, then writes to this node's disk. If too few peers have a copy, the change was never visible here. */
  async #commit(proposal: Proposal): Promise<Position> {
    const { pending, state, copying } = this.#options
    const lease = this.#leaseOf(proposal)
    const entry = await this.#turn.run(() => this.#prepare(proposal, lease))
    await copying.before(entry, lease)
    failpoint('copied')
    await this.#turn.run(async () => {
      // The lease may have ended meanwhile, and the rows below may have changed.
      this.#leaseOf(proposal)
      await pending.add(entry)
      await this.#makeVisible(entry)
    })
    failpoint('taken')
    await copying.after(entry, lease)
    return state.head
  }

  async #makeVisible(entry: PendingEntry): Promise<void> {
    const { pending } = this.#options
    pending.show(entry, await new ChangeBatch(pending.rows).add(changesOf(entry)))
    await this.#invalidateIndexes([entry])
  }

  async #prepare(proposal: Proposal, lease: LeaseRecord): Promise<LeaseEntry> {
    const { pending, state, nowMs } = this.#options
    const { scope, by, token, unchanged } = proposal
    const at = nowMs()
    const batch = new ChangeBatch(pending.rows)
    const steps = await stepsToLog(proposal, batch, pending.rows)
    const entry: LeaseEntry = {
      number: pending.numberAt(at, steps.length),
      lease: lease.id,
      scope,
      at: new Date(at).toISOString(),
      by,
      ...(token ? { token } : {}),
      steps,
      files: await requiredFiles(scope, steps, batch),
    }
    if (unchanged)
      refuseIfChanged(unchanged, (await batch.before(rowKey('package', scope, unchanged.package)))?.last ?? 0)
    await refuseIfAbsent(proposal, batch)
    await batch.add(changesOf(entry), overwriteRulesOf(proposal, state.scope(scope)))
    return entry
  }

  /** Throws `unavailable` if no lease of this node covers all names. */
  #leaseOf({ scope, steps }: Proposal): LeaseRecord {
    const names = steps.map((step) => changedPackage({ ...step, scope, at: '', by: '' }))
    const lease = this.#active(scope).find((one) => names.every((name) => name !== undefined && covers(one, name)))
    if (lease) return lease
    const what = [...new Set(names)].join(', ')
    throw new RegistryError('unavailable', `The primary cannot be reached, and this node has no lease on ${what}`, {
      code: 'cut_off',
      retryAfter: RETRY_SECONDS,
    })
  }

  #active(scope: string): LeaseRecord[] {
    return this.#own().filter((lease) => lease.scope === scope && this.#isActive(lease))
  }

  #own(): LeaseRecord[] {
    const { state, node } = this.#options
    return state.accessAll('lease').filter((lease) => lease.node === node && !lease.closed)
  }

  #isActive(lease: LeaseRecord): boolean {
    const { state, isComplete, pending, holds } = this.#options
    const repository = state.scope(lease.scope)
    if (repository === undefined || !holds(repository) || !isComplete() || pending.hasStopped(lease.id)) return false
    return !this.#hasEnded(lease)
  }

  #hasEnded({ until }: LeaseRecord): boolean {
    return this.#options.nowMs() >= Date.parse(until) - DRIFT_MS
  }

  /** A primary that was restored from a backup may have lost the lease. Then another lease that covers the names takes over. */
  #replacementFor({ lease: id, scope, steps, signed }: PendingEntry): LeaseRecord | undefined {
    if (signed || this.#options.state.access('lease', id)) return undefined
    const names = steps.map((step) => changedPackage({ ...step, scope, at: '', by: '' }) ?? '')
    return this.#own().find((lease) => lease.scope === scope && names.every((name) => covers(lease, name)))
  }

  /** The pending changes of a peer are over when its lease is closed, and nothing is pending there any more. */
  #isOver({ lease, signed }: PendingEntry): boolean {
    return signed !== undefined && this.#options.state.access('lease', lease)?.closed !== undefined
  }

  /**
   * A copy is visible only until the lease ends. After that an operator may have voided the pending changes and given the names to others.
   */
  #isVisible(entry: PendingEntry): boolean {
    const { pending, state, nowMs } = this.#options
    if (pending.markOf(entry)) return false
    if (!entry.signed) return true
    const until = state.access('lease', entry.lease)?.until
    return pending.isAccepted(entry) && until !== undefined && nowMs() < Date.parse(until)
  }

  #isVoided({ lease: id, scope, at, steps }: LeaseEntry): boolean {
    const lease = this.#options.state.access('lease', id)
    if (!lease) return false
    return steps.some((step) => isVoided(lease, changedPackage({ ...step, scope, at, by: '' }) ?? '', at))
  }

  /** Invalidates the indexes of the affected packages. */
  async #invalidateIndexes(entries: readonly LeaseEntry[]): Promise<void> {
    const { pending, state } = this.#options
    for (const { scope, steps } of entries)
      for (const name of new Set(steps.map((step) => changedPackage({ ...step, scope, at: '', by: '' })))) {
        const row = await pending.rows.get(rowKey('package', scope, name ?? ''))
        state.touch(scope, name ?? '', row?.last ?? 0)
      }
  }
}
