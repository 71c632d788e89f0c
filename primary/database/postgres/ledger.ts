/**
 * The ledger in Postgres.
 *
 * Proposals that arrive together form a batch. The rows that they need are in memory (recent-rows.ts), or one query reads them with the head
 * of the log. reduce.ts decides, and one statement appends, provided that the head has not moved; otherwise the batch is judged again. So
 * there are no locks while this process works, and several processes can write. A refused proposal does not affect the others, and nothing
 * is acknowledged before the commit. A group of proposals is a batch of its own, which one refusal ends.
 *
 * If the reply to a commit is lost, the commit may have happened. The ledger then asks until the database answers, so that this process
 * knows what it wrote, a revocation for instance.
 *
 * A database may lack committed changes, because a standby took over or a backup was restored. It gets them back, or takes no writes: a
 * number in the log is never used twice.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as delay, setImmediate } from 'node:timers/promises'
import type pg from 'pg'
import { decodeChange, encodeChange, type LogEntry, leafOf, SALT_BYTES } from '../../../protocol/contract/log/entry.js'
import { type Change, FLEET, type Position, type Step } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { type RowKey, type RowWrite, rowKey, type Table, type Tables } from '../../../protocol/contract/records/rows.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import { addedBytes, addedFiles, ChangeBatch } from '../../../protocol/stores/metadata/batch.js'
import {
  checkQuota,
  conditionKeys,
  overwriteRulesOf,
  quotasOf,
  refuseIfAbsent,
  refuseIfChanged,
  refuseIfLeased,
  stepsToLog,
} from '../../../protocol/stores/metadata/conditions.js'
import { changeOf, type GroupLedger, type Ledger, type Proposal } from '../../../protocol/stores/metadata/ledger.js'
import { requiredRows } from '../../../protocol/stores/metadata/reduce.js'
import { refuseIfSealed } from '../../../protocol/stores/metadata/sealed-stage.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { refuseSnapshot } from '../../../protocol/stores/snapshots/snapshot.js'
import { readWholeGroups } from '../log/entries.js'
import { isBefore } from '../log/tail.js'
import { append, BatchUsage } from './append.js'
import { unavailable } from './pool.js'
import { RecentRows } from './recent-rows.js'
import { PostgresRows } from './rows.js'

const MAX_BATCH = 64
/** A batch is hashed and sent without a pause, so it ends with the proposal that brings its entries to this size. */
const BATCH_CHARACTERS = 1024 * 1024
/** A commit costs as much as several proposals in it, so a batch that is smaller than this waits a moment for the writers that are active. */
const WORTHWHILE_BATCH = 8
const GATHER_MS = 4
const MAX_WAITING = 10_000
const RETRY_MS = 250
/** Deadline for a batch, since a database machine that has died closes no connections. */
const ANSWER_MS = 15_000
const BEHIND_RETRY_S = 60
const LOG_PAGE = 1000

interface QueuedProposal {
  /** One, unless they are a group. */
  proposals: readonly Proposal[]
  /** `trial`: a group that is judged and not written. */
  kind: 'single' | 'group' | 'trial'
  resolve(position: Position): void
  reject(error: unknown): void
}

interface BatchOutcome {
  accepted: Accepted[]
  refused: { waiting: QueuedProposal; error: unknown }[]
  entries: Committed[]
}

interface Accepted {
  waiting: QueuedProposal
  changes: NumberedChange[]
}

interface NumberedChange {
  change: Change
  number: number
}

export interface Committed extends LogEntry {
  change: Change
  leaf: Uint8Array
}

/** The end of the signed log, as this machine keeps it on its own disk (log/tail.ts). */
export interface LocalLog {
  /** Position of the last signed change. */
  end: () => Position | undefined
  /** Writes changes that the database lacks back to it, as far as they are kept. True if there were any. */
  restore: () => Promise<boolean>
}

/** Knows which files have the same bytes. Without it, each file counts towards quotas by itself. */
export interface RepeatedBytes {
  recount(): Promise<void>
  repeatedBytes(scopes: readonly string[]): Promise<number>
  heldBytes(scope: string, files: readonly Pick<StoredBlob, 'digest' | 'size'>[]): Promise<number>
}

export class PostgresLedger implements Ledger, GroupLedger {
  readonly #pool: pg.Pool
  readonly #state: MetadataState
  readonly #now: () => string
  readonly #listeners = new Set<(entries: Committed[]) => void>()
  readonly #queue: QueuedProposal[] = []
  #running: Promise<void> | undefined
  /** A transaction failed, and may have been committed before that. */
  #inDoubt = false
  /** The size of a batch that is worth waiting for: the proposals of the last batch, and those that arrived while it was written. */
  #expected = 0
  readonly #gathered = new Pulse()
  #isBehind = false
  readonly #kept: LocalLog | undefined
  readonly #stored: RepeatedBytes | undefined
  readonly #recent: RecentRows
  readonly #stop = new AbortController()

  constructor(
    pool: pg.Pool,
    state: MetadataState,
    now: () => string,
    kept?: LocalLog,
    stored?: RepeatedBytes,
    recent = new RecentRows(),
  ) {
    this.#pool = pool
    this.#state = state
    this.#now = now
    this.#kept = kept
    this.#stored = stored
    this.#recent = recent
  }

  /** The database lacks committed changes. No write is accepted until they are back. */
  get isBehind(): boolean {
    return this.#isBehind
  }

  /** Throws the reason if no write can be accepted at the moment. */
  async check(): Promise<void> {
    // `#inDoubt` makes the transaction take a lock, which a read-only server refuses.
    this.#inDoubt = true
    await this.commit({ scope: FLEET, steps: [], by: '' })
  }

  /** Called with every batch after its commit, in order. */
  onCommit(listener: (entries: Committed[]) => void): void {
    this.#listeners.add(listener)
  }

  commit(proposal: Proposal): Promise<Position> {
    return this.#enqueue([proposal], 'single')
  }

  commitGroup(proposals: readonly Proposal[]): Promise<Position> {
    return this.#enqueue(proposals, 'group')
  }

  async tryGroup(proposals: readonly Proposal[]): Promise<void> {
    await this.#enqueue(proposals, 'trial')
  }

  #enqueue(proposals: readonly Proposal[], kind: QueuedProposal['kind']): Promise<Position> {
    if (this.#queue.length >= MAX_WAITING)
      throw new RegistryError('unavailable', 'Too many writes are waiting', { retryAfter: 1 })
    return new Promise((resolve, reject) => {
      this.#queue.push({ proposals, kind, resolve, reject })
      if (this.#queue.length === this.#expected) this.#gathered.beat()
      this.#running ??= this.#drain()
    })
  }

  async usage(...scopes: string[]): Promise<number> {
    const { rows } = await this.#pool.query<{ bytes: string }>(
      'select coalesce(sum(bytes), 0) as bytes from usage where scope = any($1)',
      [scopes],
    )
    return Number(rows[0]?.bytes ?? 0) - ((await this.#stored?.repeatedBytes(scopes)) ?? 0)
  }

  async recount(): Promise<void> {
    await this.#stored?.recount()
  }

  /** Waits for batches that are being written. */
  async close(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #drain(): Promise<void> {
    while (this.#queue.length > 0 || (this.#inDoubt && !this.#stop.signal.aborted)) {
      await this.#gather()
      const taken = this.#take()
      try {
        await this.#write(taken)
        this.#inDoubt = false
      } catch (error) {
        this.#inDoubt = true
        this.#recent.clear(this.#state.head.number)
        for (const { reject } of taken) reject(error instanceof RegistryError ? error : unavailable(error))
        if (taken.length === 0) await delay(RETRY_MS, undefined, { signal: this.#stop.signal }).catch(() => undefined)
      }
    }
    // In the same turn of the event loop as the last look at the queue, so that no proposal is missed.
    this.#running = undefined
  }

  /** Lets more proposals join the next batch. A lone writer waits for one turn of the event loop only, and so does a long queue. */
  async #gather(): Promise<void> {
    if (this.#queue.length < this.#expected) await this.#gathered.next({ timeoutMs: GATHER_MS })
    await setImmediate()
  }

  /** A proposal that changes a repository, a lease, a stage or a key ends its batch, since later proposals are judged by the result. */
  #take(): QueuedProposal[] {
    const last = this.#queue.findIndex(
      ({ proposals: [first], kind }) => kind !== 'single' || first?.steps.some(configures),
    )
    const most = fitting(this.#queue)
    if (last < 0) return this.#queue.splice(0, most)
    const count = this.#queue[last]?.kind === 'single' ? last + 1 : Math.max(1, last)
    return this.#queue.splice(0, Math.min(most, count))
  }

  async #write(taken: QueuedProposal[]): Promise<void> {
    const client = await this.#pool.connect()
    // Closing the connection cancels a query that got no answer.
    const late = setTimeout(() => void client.end(), ANSWER_MS)
    let broken: Error | undefined
    try {
      const { accepted, refused, entries } = await this.#transact(client, taken)
      // This is counted before the writers are answered, since a lone writer's next proposal would look like a second writer.
      this.#expected = Math.min(WORTHWHILE_BATCH, taken.length + this.#queue.length)
      if (entries.length > 0) this.#publish(entries)
      for (const { waiting, changes } of accepted)
        waiting.resolve({ epoch: this.#state.head.epoch, number: changes.at(-1)?.number ?? 0 })
      for (const { waiting, error } of refused) waiting.reject(error)
    } catch (error) {
      broken = error instanceof Error ? error : new Error(String(error))
      throw error
    } finally {
      clearTimeout(late)
      // A connection that failed in a transaction does not return to the pool.
      client.release(broken)
    }
  }

  async #transact(client: pg.PoolClient, taken: QueuedProposal[]): Promise<BatchOutcome> {
    // Waits for an earlier transaction of this process that may still be running.
    if (this.#inDoubt) await client.query('select from head for update')
    const keys = taken.flatMap(({ proposals }) => proposals.flatMap(keysOf))
    const known = this.#inDoubt ? undefined : this.#recent.all(keys)
    if (known) {
      const outcome = await this.#attempt(client, taken, keys, { head: this.#state.head, found: known })
      // Only an append shows that the rows in memory are the current ones.
      if (outcome && outcome.entries.length > 0) return outcome
    }
    for (;;) {
      const outcome = await this.#attempt(client, taken, keys)
      if (outcome) return outcome
    }
  }

  /** undefined: another process has appended in the meantime. `known`: the head and the rows, if they need not be read. */
  async #attempt(
    client: pg.PoolClient,
    taken: QueuedProposal[],
    keys: RowKey[],
    known?: { head: Position; found: Map<string, Tables[Table]> },
  ): Promise<BatchOutcome | undefined> {
    const rows = new PostgresRows(client)
    const { head, found } = known ?? (await rows.current(keys))
    this.#isBehind = this.#lacks(head)
    if (this.#isBehind) {
      if (await this.#kept?.restore()) return undefined
      const error = behind(head)
      return { accepted: [], refused: taken.map((waiting) => ({ waiting, error })), entries: [] }
    }
    await this.#catchUp(client, head.number)
    const batch = new ChangeBatch(rows)
    batch.know(keys, found)
    const accepted: Accepted[] = []
    const refused: { waiting: QueuedProposal; error: unknown }[] = []
    const usage = new BatchUsage(client)
    let number = head.number
    for (const waiting of taken) {
      const at = this.#now()
      const changes: NumberedChange[] = []
      try {
        for (const proposal of waiting.proposals) {
          const own = numbered(proposal, await stepsToLog(proposal, batch, rows), number + changes.length, at)
          batch.accept(await this.#judge(proposal, own, batch, usage))
          for (const one of own) changes.push(one)
        }
        number += changes.length
        if (waiting.kind === 'group') for (const { change } of changes) change.groupEnd = number
        accepted.push({ waiting, changes: waiting.kind === 'trial' ? [] : changes })
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
        refused.push({ waiting, error })
      }
    }
    const entries = seal(accepted.flatMap(({ changes }) => changes))
    if (entries.length === 0) return { accepted, refused, entries }
    failpoint('before-commit')
    const appended = entries.map((entry) => ({ scope: entry.change.scope, at: entry.change.at, ...entry }))
    const isNew = (key: RowKey) => batch.lacks(key)
    if (!(await append(client, head, appended, batch.writes, usage.deltas, isNew))) return undefined
    failpoint('committed')
    this.#recent.wrote(batch.final)
    return { accepted, refused, entries }
  }

  #lacks(head: Position): boolean {
    const signed = this.#kept?.end()
    return isBefore(head, this.#state.head) || (signed !== undefined && isBefore(head, signed))
  }

  async #judge(
    proposal: Proposal,
    changes: NumberedChange[],
    batch: ChangeBatch,
    usage: BatchUsage,
  ): Promise<RowWrite[]> {
    if (proposal.unchanged) {
      const row = await batch.before(rowKey('package', proposal.scope, proposal.unchanged.package))
      refuseIfChanged(proposal.unchanged, row?.last ?? 0)
    }
    await refuseIfAbsent(proposal, batch)
    await refuseIfLeased(proposal, changes, this.#state, batch)
    const repository = this.#state.scope(proposal.scope)
    if (!repository && proposal.scope !== FLEET) throw new RegistryError('missing', 'The repository was deleted')
    // The snapshot of a remote repository records the files that it fetches.
    if (repository && repository.type !== 'remote') refuseSnapshot(repository)
    if (repository) await refuseIfSealed(proposal, repository, this.#state, batch)
    const writes = await batch.add(changes, overwriteRulesOf(proposal, repository))
    const grows = await addedBytes(writes, batch)
    // Changes that a node has acknowledged under a lease are accepted even beyond the quota.
    for (const { quota, scopes, whose } of proposal.returned ? [] : quotasOf(repository, this.#state)) {
      const used = (await usage.of(scopes)) + grows
      const repeated = grows > 0 && used > quota ? await this.#repeatedBytes(scopes, proposal.scope, writes, batch) : 0
      checkQuota(quota, used - repeated, grows, whose)
    }
    usage.add(proposal.scope, grows)
    return writes
  }

  /** Bytes that are stored once and count for several files, those of the new writes included. */
  async #repeatedBytes(scopes: string[], scope: string, writes: RowWrite[], batch: ChangeBatch): Promise<number> {
    if (!this.#stored) return 0
    await this.#stored.recount()
    const held = await this.#stored.heldBytes(scope, await addedFiles(writes, batch))
    return held + (await this.#stored.repeatedBytes(scopes))
  }

  /** Applies entries that other processes have appended. */
  async #catchUp(client: pg.PoolClient, last: number): Promise<void> {
    while (this.#state.head.number < last) {
      const items = await readWholeGroups(client, this.#state.head.number, LOG_PAGE)
      const entries = items.flatMap(({ item, leaf }) =>
        'body' in item ? [{ ...item, leaf, change: decodeChange(item.body) }] : [],
      )
      if (entries.length === 0) throw new Error('the log is shorter than its head says')
      this.#recent.clear(last)
      this.#publish(entries)
    }
  }

  #publish(entries: Committed[]): void {
    this.#state.note(entries, {
      epoch: this.#state.head.epoch,
      number: entries.at(-1)?.number ?? this.#state.head.number,
    })
    for (const listener of this.#listeners) listener(entries)
  }
}

function behind({ number }: Position): RegistryError {
  const sentence = `Nothing can be written: the database ends at change ${number} and lacks later ones, as after a failover or from a backup. Bring back the newer database, or stop the primary and run cairn rescue --restored`
  return new RegistryError('unavailable', sentence, { retryAfter: BEHIND_RETRY_S, code: 'database_behind' })
}

function numbered(proposal: Proposal, steps: readonly Step[], last: number, at: string): NumberedChange[] {
  return steps.map((step, i) => ({ number: last + 1 + i, change: changeOf(step, proposal, at) }))
}

function keysOf(proposal: Proposal): RowKey[] {
  return [...proposal.steps.flatMap((step) => requiredRows(changeOf(step, proposal, ''))), ...conditionKeys(proposal)]
}

function configures(step: Step): boolean {
  return (
    step.kind === 'repository' || (step.kind === 'access' && ['lease', 'stage', 'succession'].includes(step.subject))
  )
}

function seal(changes: NumberedChange[]): Committed[] {
  const salts = randomBytes(changes.length * SALT_BYTES)
  return changes.map(({ change, number }, i) => {
    const entry = { number, salt: salts.subarray(i * SALT_BYTES, (i + 1) * SALT_BYTES), body: encodeChange(change) }
    return { change, leaf: leafOf(entry), ...entry }
  })
}

/** How many of the first proposals fit into one batch. */
function fitting(queue: readonly QueuedProposal[]): number {
  let characters = 0
  for (const [i, { proposals }] of queue.slice(0, MAX_BATCH).entries()) {
    for (const { steps } of proposals)
      for (const step of steps) if (step.kind === 'publish') characters += step.manifest.meta.length
    if (characters >= BATCH_CHARACTERS) return i + 1
  }
  return MAX_BATCH
}
