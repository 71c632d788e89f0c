/**
 * Changes that this node accepted under its leases and has not returned to the primary yet, and copies of those of its peers. Blobs, then
 * records, are synced before a change is acknowledged:
 *
 *     <folder>/store                 DiskBlobs
 *     <folder>/records  waits\0<number, 16 hex digits>   ->  CRC | Entry as JSON
 *                       voided\0<number, 16 hex digits>  ->  CRC | an entry that an operator voided: never read, but its blobs are kept
 *                       stopped\0<lease>                 ->  '': the lease accepts nothing more, whatever the clock says
 *                       copy\0<lease>\0<number, 16 hex digits>  ->  CRC | Signed as JSON
 *                       shown\0<lease>                   ->  CRC | number up to which the peer has accepted the copied changes
 *
 * Unlike a replica, none of this can be fetched again: if an entry cannot be read, the node does not start and says why.
 */
import { join } from 'node:path'
import { RegistryError } from '../../protocol/errors.js'
import { PENDING } from '../../protocol/leases/lease.js'
import { ChangeBatch } from '../../protocol/metadata/batch.js'
import { Overlay } from '../../protocol/metadata/overlay.js'
import { type Rows, type RowWrite, rowKey } from '../../protocol/metadata/rows.js'
import type { Change } from '../../protocol/records/changes.js'
import type { Digest, ScopedPath } from '../../protocol/records/files.js'
import type { SignedJson } from '../../protocol/trust/signed.js'
import type { LeaseEntry } from '../../protocol/wire/lease.js'
import type { Database, DatabaseOperation, Disk, OwnBlobs } from '../disk/disk.js'
import { machineDisk } from '../disk/machine-disk.js'
import { openAlone } from '../replica/database.js'
import { seal, unseal } from '../replica/level-rows.js'

/** `signed` is set for a copy of a peer's change, and holds the peer's signature. */
export type PendingEntry = LeaseEntry & { signed?: SignedJson }

const STOPPED = 'stopped\0'
const SHOWN = 'shown\0'

export class Pending {
  readonly disk: OwnBlobs
  readonly #db: Database
  #entries: PendingEntry[]
  readonly #stopped: Set<string>
  readonly #shown: Map<string, number>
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
    return new Pending(disk, db, { entries: [...entries, ...(await copiesIn(db))], shown, stopped })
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

  of(lease: string): readonly PendingEntry[] {
    return this.#entries.filter((entry) => entry.lease === lease)
  }

  /** A number that is larger than all before, and never given twice. It grows with time even if the folder was lost. */
  numberAt(nowMs: number, steps: number): number {
    const number = Math.max(this.#last + 1, PENDING + Math.floor(nowMs))
    this.#last = number + steps
    return number
  }

  /** Where pending entries refer to a digest. */
  holders(digest: Digest): ScopedPath[] {
    return this.#entries.flatMap(({ scope, files }) =>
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

  /** True if the replica has applied the change, or a later one of the lease. */
  async isInLog({ scope, lease, number }: Pick<LeaseEntry, 'scope' | 'lease' | 'number'>): Promise<boolean> {
    const row = await (this.#base ?? fail()).get(rowKey('returned', scope, lease))
    return row !== undefined && row.number >= number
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
    const drops = [...gone].map((entry): DatabaseOperation => ({ type: 'del', key: keyOf(entry) }))
    await this.#db.batch([...kept, ...drops], { sync: true })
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
      damaged.push({ type: 'del', key })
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

function keyOf({ lease, number, signed }: PendingEntry): string {
  return signed ? `copy\0${lease}\0${hex(number)}` : `waits\0${hex(number)}`
}

/** The range of keys that begin with a word and NUL. */
function within(head: string): { gt: string; lt: string } {
  return { gt: head, lt: `${head.slice(0, -1)}\u0001` }
}

function put(key: string, json: string): DatabaseOperation {
  return { type: 'put', key, value: seal(key, json) }
}

function hex(number: number): string {
  return number.toString(16).padStart(16, '0')
}

function fail(): never {
  throw new Error('the replica is not open yet')
}
