/** A simulated primary: the product's registry, rules, leases and proofs over an in-memory ledger whose log is signed as it grows. */
import { generateKeyPairSync } from 'node:crypto'
import { formats } from '../../formats/index.js'
import { LeaseReturns } from '../../primary/fleet/lease-returns.js'
import { Leases } from '../../primary/fleet/leases.js'
import { type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { LogTree } from '../../protocol/contract/log/tree.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import { decodeRangeAsk } from '../../protocol/contract/wire/range.js'
import type { Accounts } from '../../protocol/format/accounts.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import { Registry } from '../../protocol/registry/serving/registry.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import { leavesOf } from '../../protocol/stores/blobs/hashing.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import { RangeAnswerer, type RangeLog } from '../../protocol/stores/proofs/ranges.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'
import { KeptBlobs } from './blobs.js'
import type { Network } from './network.js'
import { Stream } from './stream.js'

export type Committed = MemoryLedger['log']

const GENERIC = formats.filter(({ name }) => name === 'generic')
const RECOVERY = generateKeyPairSync('ed25519')
const BATCH_MS = 20
const IDLE_MS = 15_000

export class SimulatedPrimary {
  readonly log: SignedLog
  ledger: MemoryLedger
  gate!: Gate
  leases!: Leases
  isUp = true
  readonly #network: Network
  readonly #nowMs: () => number
  readonly #blobs = new KeptBlobs()
  readonly #feeds = new Set<Stream>()
  readonly #beginnings: string[] = []
  #notes: { number: number; note: string }[] = []
  #registry!: Registry
  #returning!: LeaseReturns
  #ranges!: RangeAnswerer
  #signing = false

  private constructor(network: Network, nowMs: () => number, ledger: MemoryLedger) {
    this.#network = network
    this.#nowMs = nowMs
    this.ledger = ledger
    this.log = new SignedLog(ledger)
    this.#compose()
  }

  static async start(network: Network, nowMs: () => number): Promise<SimulatedPrimary> {
    const primary = new SimulatedPrimary(network, nowMs, await MemoryLedger.open(() => new Date(nowMs()).toISOString()))
    const idle = () => {
      primary.#sign()
      network.timeline.after(IDLE_MS, idle)
    }
    idle()
    return primary
  }

  static readonly recovery = RECOVERY

  async configure(...steps: Step[]): Promise<void> {
    await this.ledger.commit({ scope: FLEET, steps, by: 'root' })
    this.#schedule()
  }

  async handle(request: HttpRequest): Promise<Reply> {
    const reply = (await this.#registry.handle(request)) ?? { status: 404, headers: {} }
    this.#schedule()
    if (request.method === 'GET') return reply
    const { epoch, number } = this.ledger.state.head
    return { ...reply, headers: { ...reply.headers, 'x-cairn-position': `${epoch}.${number}` } }
  }

  /** Answers requests from nodes below /fleet/v1/. */
  async fleet(node: NodeRecord, request: HttpRequest): Promise<Reply> {
    const [, , , verb = '', argument = ''] = request.path.split('/')
    const query = new URLSearchParams(request.query)
    if (verb === 'log') return { status: 200, headers: {}, body: this.#frames(Number(query.get('after'))) }
    if (verb === 'range') {
      const ask = decodeRangeAsk(await collect(request.body))
      return { status: 200, headers: {}, body: await this.#ranges.answer(ask, (item) => item) }
    }
    if (verb === 'leases') {
      const reply = await this.#returning.handle(node, request.path.split('/').slice(4), request)
      this.#schedule()
      return reply
    }
    const bytes = await collect((await this.#blobs.open(await this.#file(query.get('scope') ?? '', argument))).read())
    return { status: 200, headers: {}, body: verb === 'leaves' ? leavesOf(bytes) : bytes }
  }

  listen(node: string): Stream {
    const stream = new Stream(this.#network, 'primary', node)
    this.#sign()
    this.#feeds.add(stream)
    stream.push(
      Buffer.concat([...this.#begun(), encodeFrame({ type: 'checkpoint', note: this.#notes.at(-1)?.note ?? '' })]),
    )
    return stream
  }

  /** Number of open feeds. */
  get feeds(): number {
    return [...this.#feeds].filter(({ open }) => open).length
  }

  crash(): void {
    this.isUp = false
    for (const feed of this.#feeds) feed.fail('The primary went away')
    this.#feeds.clear()
  }

  /** Creates a backup of everything that was signed. */
  copy(): Committed {
    this.#sign()
    return this.ledger.log.slice()
  }

  /** Starts from an old backup, in an epoch that the recovery key begins. */
  async restore(copy: Committed): Promise<void> {
    const epoch = this.log.epoch + 1
    const ledger = await MemoryLedger.open(() => new Date(this.#nowMs()).toISOString())
    const batch = new ChangeBatch(ledger.rows)
    for (const entry of copy) batch.accept(await batch.add([entry]))
    ledger.rows.write(batch.final)
    ledger.log.push(...copy)
    ledger.state.note(copy, { epoch, number: copy.length })
    this.ledger = ledger
    const time = new Date(this.#nowMs()).toISOString()
    this.#beginnings.push(this.log.begin(copy.length, ledger, RECOVERY.privateKey, time))
    this.#notes = this.#notes.filter(({ number }) => number <= copy.length)
    this.#compose()
    this.#sign()
  }

  async hasBlob(digest: Digest): Promise<boolean> {
    return this.#blobs.has(digest)
  }

  #compose(): void {
    const { ledger } = this
    const { state } = ledger
    const nowMs = this.#nowMs
    this.gate = new Gate(state, { verify: async () => false }, { nowMs })
    const parts = { blobs: this.#blobs, ledger, now: () => new Date(nowMs()).toISOString() }
    this.leases = new Leases({ metadata: state, ledger, grammar: () => undefined, turn: new SerialQueue(), nowMs })
    this.#returning = new LeaseReturns({
      ...parts,
      metadata: state,
      rows: ledger.rows,
      gate: this.gate,
      leases: this.leases,
      maxUploadBytes: 1e9,
      nowMs,
    })
    this.#registry = new Registry({
      metadata: state,
      access: this.gate,
      accounts: () => ({}) as Accounts,
      formats: GENERIC,
      open: (record: RepositoryRecord) =>
        new HostedRepository(record, state, { ...parts, maxUploadBytes: 1e9, restoreMs: 3_600_000 }),
      onError: (error) => {
        throw error
      },
      nowMs,
    })
    this.#ranges = new RangeAnswerer(this.#held())
  }

  #held(): RangeLog {
    const { items, epoch } = this.log
    const leaves = new WeakMap<LogItem, Uint8Array>()
    const leaf = (item: LogItem) => {
      const known = leaves.get(item) ?? leafOf(item)
      leaves.set(item, known)
      return known
    }
    return {
      epoch,
      length: () => items.length,
      async *items(start, end) {
        for (const item of items.slice(start, end)) yield { item }
      },
      tree: new LogTree(async (start, end) => Buffer.concat(items.slice(start, end).map(leaf))),
      note: async (start, end) => this.#notes.findLast(({ number }) => number > start && number <= end)?.note,
    }
  }

  #schedule(): void {
    if (this.#signing) return
    this.#signing = true
    this.#network.timeline.after(BATCH_MS, () => {
      this.#signing = false
      this.#sign()
    })
  }

  #sign(): void {
    if (!this.isUp) return
    const { items, note } = this.log.batch(new Date(this.#nowMs()).toISOString())
    this.#notes = [
      ...this.#notes.filter(({ number }) => number < this.log.items.length),
      { number: this.log.items.length, note },
    ]
    const bytes = framesOf(items, note)
    for (const feed of this.#feeds)
      if (feed.open) feed.push(bytes)
      else this.#feeds.delete(feed)
  }

  #frames(after: number): Uint8Array {
    const { note = '' } = this.#notes.at(-1) ?? {}
    return Buffer.concat([...this.#begun(), framesOf(this.log.items.slice(after), note)])
  }

  #begun(): Uint8Array[] {
    return this.#beginnings.map((note) => encodeFrame({ type: 'beginning', note }))
  }

  async #file(scope: string, digest: string) {
    const files = await this.ledger.state.files(scope, { limit: 1000 })
    const file = files.find((one) => one.digest === digest)
    if (file) return file
    throw new RegistryError('missing', 'There is no such blob')
  }
}

function framesOf(items: readonly LogItem[], note: string): Uint8Array {
  return Buffer.concat([
    ...items.map((item) => encodeFrame({ type: 'item', item })),
    encodeFrame({ type: 'checkpoint', note }),
  ])
}
