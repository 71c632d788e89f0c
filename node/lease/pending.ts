/**
 * Changes that this node accepted under its leases and has not returned to the primary yet, and copies of those of its peers. Blobs, then
 * records, are synced before a change is acknowledged:
 *
 *     <folder>/store                 DiskBlobs
 *     <folder>/records  waits\0<number, 16 hex digits>   ->  CRC | Entry as JSON
 *                       voided\0<number, 16 hex digits>  ->  CRC | an entry that an operator voided: never read, but its blobs are kept
 *                       stopped\0<lease>                 ->  '': the lease accepts nothing more, whatever the clock says
 *                       withheld\0<key of an entry or a copy>  ->  CRC | WithheldMark as JSON
 *                       copy\0<lease>\0<number, 16 hex digits>  ->  CRC | Signed as JSON
 *                       shown\0<lease>                   ->  CRC | number up to which the peer has accepted the copied changes
 *
 * Unlike a replica, none of this can be fetched again: if an entry cannot be read, the node does not start and says why.
 */
import { join } from 'node:path'
import type { Change } from '../../protocol/contract/records/changes.js'
import type { Digest, ScopedPath } from '../../protocol/contract/records/files.js'
import { type Rows, type RowWrite, rowKey, type Tables } from '../../protocol/contract/records/rows.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import type { LeaseEntry } from '../../protocol/contract/wire/lease.js'
import { nameIn } from '../../protocol/registry/access/lease-author.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import { PENDING } from '../../protocol/stores/metadata/lease.js'
import { Overlay } from '../../protocol/stores/metadata/overlay.js'
import type { Database, DatabaseOperation, Disk, OwnBlobs } from '../disk/disk.js'
import { machineDisk } from '../disk/machine-disk.js'
import { openAlone } from '../replica/database.js'
import { seal, unseal } from '../replica/level-rows.js'

/** `signed` is set for a copy of a peer's change, and holds the peer's signature. */
export type PendingEntry = LeaseEntry & { signed?: SignedJson }

/** Why an entry is neither served nor returned (withholding.ts). */
export interface WithheldMark {
  /** A sentence for the operator. */
  reason: string
  isTokenRevoked?: boolean
}

const WITHHELD = 'withheld\0'
/** Far above the distance between provisional numbers, and 99 steps still give a provisional number. */
const [STAMP_STEP, STAMP_STEPS] = [10 ** 13, 99]
const STOPPED = 'stopped\0'
const SHOWN = 'shown\0'

export class Pending {
  readonly disk: OwnBlobs
  readonly #db: Database
  #entries: PendingEntry[]
  readonly #stopped: Set<string>
  readonly #shown: Map<string, number>
  /** The marks of withheld entries, by the key of each entry. */
  readonly #marks: Map<string, WithheldMark>
  readonly #accepted = new Map<string, number>()
  #base: Rows | undefined
  #writes = new Map<string, RowWrite>()
  /** Entries that are applied on top of the replica's rows. */
  #laid = new Set<PendingEntry>()
  readonly rows = new Overlay(
    () => this.#base ?? fail(),
    () => this.#writes,
  )
  #last: number
  #isOld = true

  private constructor(disk: OwnBlobs, db: Database, found: PendingContent) {
    this.disk = disk
    this.#db = db
    this.#entries = found.entries
    this.#stopped = found.stopped
    this.#shown = found.shown
    this.#marks = found.marks
    this.#last = found.entries.reduce((last, { number, steps }) => Math.max(last, number + steps.length), PENDING)
  }

  /** Throws `corrupt` if a pending entry cannot be read. */
  static async open(folder: string, on: Disk = machineDisk): Promise<Pending> {
    const disk = on.blobs(join(folder, 'store'))
    await disk.start()
    const db = await openAlone(join(folder, 'records'), on)
    const entries: PendingEntry[] = []
    for await (const [key, text] of db.iterator(within('waits\0'))) {
      const json = unseal(key, text)
      if (json === undefined)
        throw new RegistryError(
          'corrupt',
          `What waits for the primary in ${folder} is damaged: move it away to go on without`,
        )
      entries.push(JSON.parse(json) as LeaseEntry)
    }
    const shown = new Map<string, number>()
    for await (const [key, text] of db.iterator(within(SHOWN)))
      shown.set(key.slice(SHOWN.length), Number(unseal(key, text) ?? 0))
    const stopped = new Set<string>()
    for await (const key of db.keys(within(STOPPED))) stopped.add(key.slice(STOPPED.length))
    const marks = new Map<string, WithheldMark>()
    for await (const [key, text] of db.iterator(within(WITHHELD)))
      marks.set(key.slice(WITHHELD.length), JSON.parse(unseal(key, text) ?? '{"reason":"Its reason was lost"}'))
    return new Pending(disk, db, { entries: [...entries, ...(await copiesIn(db))], shown, stopped, marks })
  }

  async close(): Promise<void> {
    await this.#db.close()
    await this.disk.close()
  }

  /** Returns the replica's rows with the pending changes on top. */
  over(rows: Rows): Rows {
    this.#base = rows
    this.#isOld = true
    return this.rows
  }

  /** The replica's rows without the pending changes. */
  get logged(): Pick<Rows, 'get'> {
    return this.#base ?? fail()
  }

  /** True if the replica's rows were replaced since the pending changes were applied to them; `lay` applies them again. */
  get isOutdated(): boolean {
    return this.#isOld
  }

  /** All entries in the order in which they were accepted. The copies of each lease are an unbroken sequence. */
  get entries(): readonly PendingEntry[] {
    return this.#entries
  }

  /** Number of this node's publishes that wait for the primary. */
  get waiting(): number {
    return this.#entries.filter(({ signed }) => !signed).length
  }

  /** Number of peers' publishes that wait for the primary and are also kept here. */
  get copied(): number {
    return this.#entries.filter((entry) => entry.signed && this.isAccepted(entry)).length
  }

  /** Maps each lease to the number of the newest change that this node has accepted since it started, even if the primary has it by now. */
  get accepted(): ReadonlyMap<string, number> {
    return this.#accepted
  }

  /** The entries that are not withheld. */
  get moving(): readonly PendingEntry[] {
    return this.#marks.size === 0 ? this.#entries : this.#entries.filter((entry) => !this.markOf(entry))
  }

  /** The entries of a lease, without this node's own that are withheld. */
  of(lease: string): readonly PendingEntry[] {
    return this.#entries.filter((entry) => entry.lease === lease && (entry.signed || !this.markOf(entry)))
  }

  /** undefined: the entry is not withheld. */
  markOf(entry: PendingEntry): WithheldMark | undefined {
    return this.#marks.size === 0 ? undefined : this.#marks.get(keyOf(entry))
  }

  /** The entry stays visible until `applyVisible` leaves it out. */
  async withhold(entry: PendingEntry, mark: WithheldMark): Promise<void> {
    await this.#db.batch([put(WITHHELD + keyOf(entry), JSON.stringify(mark))], { sync: true })
    this.#marks.set(keyOf(entry), mark)
  }

  /** Ends the withholding. With a new number, one of this node's own entries moves to the end. */
  async release(entry: PendingEntry, number = entry.number): Promise<void> {
    const moved = number === entry.number ? undefined : { ...entry, number }
    const moving = moved ? [del(keyOf(entry)), put(keyOf(moved), JSON.stringify(moved))] : []
    await this.#db.batch([del(WITHHELD + keyOf(entry)), ...moving], { sync: true })
    this.#marks.delete(keyOf(entry))
    if (moved) this.#entries = [...this.#entries.filter((one) => one !== entry), moved]
  }

  /** A number that is larger than all before, and never given twice. It grows with time even if the folder was lost. */
  numberAt(nowMs: number, steps: number): number {
    const number = Math.max(this.#last + 1, PENDING + Math.floor(nowMs))
    this.#last = number + steps
    return number
  }

  /** Where pending entries refer to a digest. */
  holders(digest: Digest): ScopedPath[] {
    return this.moving.flatMap(({ scope, files }) =>
      files.flatMap((file) => (file.digest === digest ? [{ scope, path: file.path }] : [])),
    )
  }

  /** Durable when it returns, but not visible yet: a peer may still abandon the change. */
  async add(entry: PendingEntry): Promise<void> {
    await this.#db.batch([put(keyOf(entry), JSON.stringify(entry.signed ?? entry))], { sync: true })
    this.#entries.push(entry)
    if (!entry.signed) this.#accepted.set(entry.lease, entry.number)
  }

  /** Makes an entry visible. `writes` are its effects on the current rows. */
  show(entry: PendingEntry, writes: readonly RowWrite[]): void {
    this.#laid.add(entry)
    for (const write of writes) this.#writes.set(write.key.text, write)
  }

  /** Assigns an entry to another lease, because the log no longer contains the original one. */
  async move(entry: PendingEntry, lease: string): Promise<void> {
    const moved = { ...entry, lease }
    await this.#db.batch([put(keyOf(moved), JSON.stringify(moved))], { sync: true })
    this.#entries = this.#entries.map((one) => (one === entry ? moved : one))
  }

  /** The peer has accepted its copied changes up to a number. */
  async reveal(lease: string, number: number): Promise<void> {
    if (number <= (this.#shown.get(lease) ?? 0)) return
    await this.#db.batch([put(SHOWN + lease, String(number))], { sync: true })
    this.#shown.set(lease, number)
  }

  /** True if the lease's node has definitely accepted the change. */
  isAccepted({ signed, lease, number }: PendingEntry): boolean {
    return signed === undefined || number <= (this.#shown.get(lease) ?? 0)
  }

  isVisible(entry: PendingEntry): boolean {
    return this.#laid.has(entry)
  }

  /** True if the replica has applied the change, or a later one of the lease. Later ones overtake this node's own withheld entries. */
  async isInLog(entry: Pick<PendingEntry, 'scope' | 'lease' | 'number' | 'signed'>): Promise<boolean> {
    const newest = await this.newestInLog(entry)
    const mayBeOvertaken = !entry.signed && this.#marks.has(keyOf(entry))
    return mayBeOvertaken ? newest === entry.number : newest >= entry.number
  }

  /** The number of the last entry of a lease that the replica has applied, or 0. */
  async newestInLog({ scope, lease }: Pick<LeaseEntry, 'scope' | 'lease'>): Promise<number> {
    return (await this.logged.get(rowKey('returned', scope, lease)))?.number ?? 0
  }

  /** Removes entries that are in the log, and those that an operator voided. */
  async drop({
    returned,
    voided,
  }: {
    returned: readonly PendingEntry[]
    voided: readonly PendingEntry[]
  }): Promise<void> {
    const gone = new Set([...returned, ...voided])
    if (gone.size === 0) return
    const kept = voided.flatMap((entry) =>
      entry.signed ? [] : [put(`voided\0${hex(entry.number)}`, JSON.stringify(entry))],
    )
    const keys = [...gone].map(keyOf)
    const marks = keys.filter((key) => this.#marks.has(key)).map((key) => WITHHELD + key)
    await this.#db.batch([...kept, ...[...keys, ...marks].map(del)], { sync: true })
    for (const key of keys) this.#marks.delete(key)
    this.#entries = this.#entries.filter((entry) => !gone.has(entry))
  }

  /** Applies the visible entries on top of the replica's current rows. */
  async applyVisible(isSeen: (entry: PendingEntry) => boolean): Promise<void> {
    const seen = this.#entries.filter(isSeen)
    const batch = new ChangeBatch(this.#base ?? fail())
    this.#isOld = false
    for (const entry of seen) batch.accept(await batch.add(changesOf(entry)))
    this.#writes = new Map(batch.final.map((write) => [write.key.text, write]))
    this.#laid = new Set(seen)
    this.#restamp()
  }

  /** A package's stamp is the number of its last change, and replies that were cached under it may include an entry that is withheld now. */
  #restamp(): void {
    const withheld = new Map<string, number>()
    for (const { scope, steps } of this.#entries.filter((entry) => this.markOf(entry)))
      for (const { text } of steps.map((step) => rowKey('package', scope, nameIn(step))))
        withheld.set(text, (withheld.get(text) ?? 0) + 1)
    for (const [text, count] of withheld) {
      const write = this.#writes.get(text)
      const row = write?.value as Tables['package'] | undefined
      const offset = (1 + (count % STAMP_STEPS)) * STAMP_STEP
      if (write && row) this.#writes.set(text, { ...write, value: { ...row, last: row.last + offset } })
    }
  }

  hasStopped(lease: string): boolean {
    return this.#stopped.has(lease)
  }

  async stop(lease: string): Promise<void> {
    if (this.#stopped.has(lease)) return
    await this.#db.batch([{ type: 'put', key: STOPPED + lease, value: '' }], { sync: true })
    this.#stopped.add(lease)
  }

  /** Deletes blobs that no pending or voided entry refers to and that are older than `sinceMs`. Returns how many were deleted. */
  async deleteUnused(sinceMs: number): Promise<number> {
    const wanted = new Set<Digest>(this.#entries.flatMap(({ files }) => files.map(({ digest }) => digest)))
    for await (const [key, text] of this.#db.iterator(within('voided\0')))
      for (const { digest } of (JSON.parse(unseal(key, text) ?? '{"files":[]}') as LeaseEntry).files) wanted.add(digest)
    await this.disk.expireUploads(sinceMs)
    let gone = 0
    for await (const { digest } of this.disk.list())
      if (!wanted.has(digest) && (await this.disk.delete(digest, sinceMs))) gone++
    return gone
  }
}

interface PendingContent {
  entries: PendingEntry[]
  stopped: Set<string>
  shown: Map<string, number>
  marks: Map<string, WithheldMark>
}

/** For each lease, returns the copies before the first damaged one. The others are copied again. */
async function copiesIn(db: Database): Promise<PendingEntry[]> {
  const copies: PendingEntry[] = []
  const damaged: DatabaseOperation[] = []
  const broken = new Set<string>()
  for await (const [key, text] of db.iterator(within('copy\0'))) {
    const lease = key.split('\0')[1] ?? ''
    const json = unseal(key, text)
    if (json === undefined) broken.add(lease)
    if (json === undefined || broken.has(lease)) {
      damaged.push(del(key))
      continue
    }
    const signed = JSON.parse(json) as SignedJson
    copies.push({ ...(JSON.parse(signed.text) as LeaseEntry), signed })
  }
  if (damaged.length > 0) await db.batch(damaged, { sync: true })
  return copies
}

/** The changes as a replica would apply them. */
export function changesOf({ number, lease, scope, at, by, steps }: LeaseEntry): { change: Change; number: number }[] {
  return steps.map((step, i) => ({
    number: number + i,
    change: { ...step, scope, at, by, lease: { id: lease, number } },
  }))
}

function keyOf({ lease, number, signed }: Pick<PendingEntry, 'lease' | 'number' | 'signed'>): string {
  return signed ? `copy\0${lease}\0${hex(number)}` : `waits\0${hex(number)}`
}

/** The range of keys that begin with a word and NUL. */
function within(head: string): { gt: string; lt: string } {
  return { gt: head, lt: `${head.slice(0, -1)}\u0001` }
}

function put(key: string, json: string): DatabaseOperation {
  return { type: 'put', key, value: seal(key, json) }
}

function del(key: string): DatabaseOperation {
  return { type: 'del', key }
}

function hex(number: number): string {
  return number.toString(16).padStart(16, '0')
}

function fail(): never {
  throw new Error('the replica is not open yet')
}
