/**
 * One blob on its way into this node, shared by all its readers. The plan decides which pieces to request from which source, and
 * piece-requests.ts fetches and verifies them. This class returns bytes in order while others still arrive. source-search.ts finds the
 * sources: the blob's home (the node that fetches it for the site or region), the primary, the other peers, and finally a peer that reaches
 * the primary in this node's place.
 *
 * A download, from beginning to end:
 *
 * 1. A client asks for a file that is not in the cache. ../../cache/blobs.ts starts a transfer, or joins the one that is running.
 * 2. transfer-peers.ts follows the blob's home, which homes.ts computes. ../serving/blob-server.ts there checks the node's rights, starts a
 *    transfer of its own unless it has the blob, and sends updates.
 * 3. The home first asks the next two homes whether they have the blob. In a region, it then follows a hub in the same way. The node that
 *    has nobody to follow reads runs of pieces from the primary, and verifies them against the blob's leaf hashes (primary-source.ts).
 * 4. The updates name other nodes of the site that want the blob, and the node follows up to twelve of them.
 * 5. request-plan.ts decides which piece to request from which source. Only one node of the site, the piece's owner, requests a piece from
 *    the home, and the others get it from that node (piece-owners.ts).
 * 6. Each piece is verified, and can be given to readers and peers while it is still being written to disk (received-pieces.ts).
 * 7. If a source is late, a second one is asked. A slow home is helped by the next one, which fetches from the blob's end (helping.ts).
 *    If the home fails, the next home is chosen; then come the primary and the other peers. Except for the region's hubs, peers at other
 *    sites are used only while the primary fails.
 * 8. Without any source, a transfer that has no piece fails at once. Any other keeps its pieces and searches again every second, for up to
 *    a minute (standstill.ts). While the primary is away, it is probed about as often.
 * 9. If several nodes of a site have turned to the primary, all but the one of the highest rank step down.
 *
 * Behind a thin line, the home of a site may rebuild pieces instead of fetching them (rebuilder.ts).
 * Blobs of one piece, and blobs that the cache cannot keep, skip the transfer (piece-fetcher.ts).
 */
import { setMaxListeners } from 'node:events'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Pulse } from '../../../protocol/runtime/pulse.js'
import type { BlobPiece, verifyPiece } from '../../../protocol/stores/blobs/piece.js'
import { blobUnavailable } from './blob-unavailable.js'
import { isHomeSlow, LongestStall } from './helping.js'
import type { MemoryBudget } from './memory-budget.js'
import { PieceRequests } from './piece-requests.js'
import { type Geometry, geometryOf } from './pieces.js'
import type { ProbedPrimary } from './primary-bytes.js'
import { PrimarySource } from './primary-source.js'
import { type PieceRebuilder, releasedPart } from './rebuilder.js'
import { ReceivedPieces, type VerifiedPiece } from './received-pieces.js'
import { type Demand, PRIMARY, RequestPlan } from './request-plan.js'
import { SourceSearch } from './source-search.js'
import { STANDSTILL_MS, Standstill } from './standstill.js'
import type { IncomingBlob } from './store.js'
import type { Swarm } from './swarm.js'
import { TransferPeers } from './transfer-peers.js'

export interface TransferParts {
  stored: StoredBlob
  scope: string
  /** Name for error messages: a path or the digest. */
  name: string
  /** Destination of the pieces; the transfer closes it. */
  partial: IncomingBlob
  swarm: Swarm
  primary: ProbedPrimary
  budget: MemoryBudget
  clock: TimerClock
  random: () => number
  verify: typeof verifyPiece
  rebuilder?: PieceRebuilder | undefined
  /** How long the transfer continues without readers. Default 5 s. */
  lingerMs?: number
}

export type TransferOutcome = 'complete' | 'failed' | 'stopped'

const LINGER_MS = 5000
/** Maximum number of bytes requested from one peer at a time. */
const UNDER_WAY_BYTES = 2_097_152
/** With this many pieces in flight, updates from peers need no immediate reaction. */
const BUSY = 4
/** Peers are told to go on waiting for this long after the last progress, which bridges a short outage. */
const STALLED_MS = 12_000
/** The primary counts as sending if its last bytes are no older than this. */
const FED_MS = 1000
/** Buffer of a reader. With many readers, these buffers dominate the cost of a cold start. */
const READ_BYTES = 131_072

/** The pieces that are fetched before a reader has named its range: one for each lane of a long line, so that all gather speed at once. */
const FIRST_PIECES = 4

export class Transfer {
  /** Never rejects. */
  readonly done: Promise<TransferOutcome>
  readonly #parts: TransferParts
  readonly #geometry: Geometry
  readonly #plan: RequestPlan
  readonly #arriving: ReceivedPieces
  readonly #primary: PrimarySource
  readonly #peers: TransferPeers
  readonly #standstill: Standstill
  readonly #search: SourceSearch
  readonly #stall = new LongestStall()
  readonly #stop = new AbortController()
  readonly #work = new Set<Promise<void>>()
  readonly #requests: PieceRequests
  readonly #endLeave: () => void
  readonly #begunMs: number
  /** The time that the rebuilder took does not count against the home. */
  #fetchingSinceMs: number
  #settle: (outcome: TransferOutcome) => void = () => undefined
  #first: 'peer' | 'primary' | undefined
  #error: RegistryError | undefined
  #outcome: TransferOutcome | undefined
  #readers = 0
  /** The pieces from this one on are left to the rebuilder. */
  #released = Number.POSITIVE_INFINITY
  #cancelTimer: () => void = () => undefined
  #cancelLinger: (() => void) | undefined
  #pumping = false
  #awaitingRoom = false
  #closed = false

  constructor(parts: TransferParts) {
    const { stored, scope, swarm, primary, clock, random } = parts
    const { signal } = this.#stop
    setMaxListeners(0, signal)
    const geometry = geometryOf(stored.size)
    const depth = Math.max(2, Math.floor(UNDER_WAY_BYTES / geometry.pieceBytes))
    const arriving = new ReceivedPieces(parts.partial, geometry)
    const plan = new RequestPlan({ pieces: geometry.pieces, self: swarm.self, depth, random })
    this.#parts = parts
    this.#begunMs = clock.now()
    this.#fetchingSinceMs = this.#begunMs
    this.#geometry = geometry
    this.#plan = plan
    this.#arriving = arriving
    const learn = (leaves: Uint8Array): void => arriving.learn(leaves)
    this.#primary = new PrimarySource({ stored, scope, geometry, primary, clock, learn, signal })
    const [changed, run] = [() => this.#onUpdate(), (work: Promise<void>) => this.#run(work)]
    const steppedDown = (): void => this.#requests.cancel(PRIMARY)
    this.#peers = new TransferPeers({ ...parts, geometry, plan, primary: this.#primary, changed, steppedDown, run })
    const keep = this.#keep.bind(this)
    this.#requests = new PieceRequests({
      ...parts,
      geometry,
      plan,
      primary: this.#primary,
      peers: this.#peers,
      keep,
      signal,
    })
    this.#standstill = new Standstill({
      clock,
      hasAnswered: (withinMs) => primary.reachable && (primary.quietMs ?? 0) < withinMs,
      retry: () => {
        this.#peers.restart()
        this.#pump()
      },
    })
    this.#search = new SourceSearch({
      plan,
      peers: this.#peers,
      primary: this.#primary,
      standstill: this.#standstill,
      request: () => this.#pump(),
      releasePeers: () => this.changed.beat(),
    })
    this.#endLeave = swarm.onLeave((peer) => {
      if (this.#requests.drop(peer)) this.#pump()
    })
    this.done = new Promise((resolve) => {
      this.#settle = resolve
    })
    this.#scheduleEnd()
    this.#rebuild()
  }

  /** True if the blob can be read from this transfer. */
  get open(): boolean {
    return !this.#closed && this.#outcome !== 'failed' && this.#outcome !== 'stopped'
  }

  /** Beats when a piece has arrived, the transfer has ended, or waiting peers are released. */
  get changed(): Pulse {
    return this.#arriving.changed
  }

  /** Written pieces, in the order in which they arrived. */
  get arrivals(): readonly number[] {
    return this.#arriving.arrivals
  }

  /** True if this node fetches from the primary in addition to the home. */
  get helps(): boolean {
    return this.#plan.helps
  }

  get isFedByPrimary(): boolean {
    return this.#plan.usesPrimary && this.#parts.clock.now() - this.#plan.primaryMs < FED_MS
  }

  /** The source that this node is waiting for, as long as its peers should wait, too. */
  get fetching(): 'primary' | 'peer' | undefined {
    // This node gives up a silent home by itself.
    if (!this.#outcome && this.#peers.hasHome) return 'peer'
    const quietMs = this.#parts.clock.now() - Math.max(this.#begunMs, this.#plan.progressMs)
    if (this.#outcome || quietMs > STALLED_MS) return undefined
    // A node that fetches from the primary may be helped, and one that rebuilds the blob needs no help.
    return this.#isRebuilding ? 'peer' : 'primary'
  }

  get #isRebuilding(): boolean {
    return this.#released < this.#geometry.pieces
  }

  /** True if nobody should wait for pieces that are not here yet. */
  get cutOff(): boolean {
    return this.#peers.cutOff && !this.#primary.reachable
  }

  /** The pieces that are here, as a have-map. */
  map(): { pieceLeaves: number; bitmap: Uint8Array } {
    return { pieceLeaves: this.#geometry.pieceLeaves, bitmap: this.#plan.have.toBytes() }
  }

  /**
   * Yields bytes in order, up to but not including `end`. Each chunk is valid until the next one. Throws `unavailable` if no source has
   * them.
   */
  async *read(start: number, end: number, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const { pieceBytes } = this.#geometry
    const demand = { next: Math.floor(start / pieceBytes), end: Math.ceil(end / pieceBytes) }
    const buffer = Buffer.allocUnsafeSlow(Math.min(READ_BYTES, end - start))
    this.#readers++
    const unwant = this.#want(demand)
    try {
      for (let at = start; at < end;) {
        demand.next = Math.floor(at / pieceBytes)
        await this.#until(demand.next, signal)
        const stop = Math.min(end, at + buffer.length, (demand.next + 1) * pieceBytes)
        const bytes = await this.#arriving.read(at, stop, buffer)
        if (!bytes) throw this.#ended()
        yield bytes
        at = stop
      }
    } finally {
      this.#readers--
      unwant()
      this.#finish()
    }
  }

  /** Returns the source of the first piece. Throws if the transfer failed before that, or stands still: a new reader can retry. */
  async begun(): Promise<'peer' | 'primary'> {
    if (this.#standstill.isActive) throw this.#nobodyHas()
    const demand = { next: 0, end: Math.min(this.#geometry.pieces, FIRST_PIECES) }
    const unwant = this.#want(demand)
    try {
      while (!this.#first) {
        if (this.#outcome) throw this.#ended()
        await this.changed.next()
      }
      return this.#first
    } finally {
      unwant()
    }
  }

  has(firstLeaf: number, count: number): boolean {
    return this.#arriving.hasPiece(firstLeaf, count)
  }

  /** Requests the piece that contains this leaf and waits for it, unless this node is cut off. */
  async arrival(firstLeaf: number, signal: AbortSignal): Promise<void> {
    const next = Math.floor(firstLeaf / this.#geometry.pieceLeaves)
    const demand = { next, end: next + 1 }
    const unwant = this.#want(demand)
    try {
      await this.#until(next, signal, () => this.cutOff)
    } finally {
      unwant()
    }
  }

  /** Fetches the whole blob for peers that follow it, until `stay` resolves. */
  async whole(stay: Promise<void>): Promise<void> {
    const demand = { next: 0, end: this.#geometry.pieces }
    const unwant = this.#want(demand)
    await stay
    unwant()
  }

  /** Returns a piece for a peer, or undefined if it is not here. */
  async piece(firstLeaf: number, count: number): Promise<BlobPiece | undefined> {
    if (!this.open) return undefined
    this.#readers++
    try {
      return await this.#arriving.piece(firstLeaf, count)
    } finally {
      this.#readers--
      this.#finish()
    }
  }

  /** Another node wants the blob, too. */
  meet(peer: string): void {
    if (!this.#outcome) this.#peers.meet(peer)
  }

  /** Ends the transfer whatever has arrived, and waits for all its work. */
  async close(): Promise<void> {
    this.#end('stopped', new RegistryError('unavailable', 'The node is stopping', { retryAfter: 5 }))
    while (this.#work.size > 0) await Promise.all(this.#work)
    await this.#arriving.close()
  }

  // Demand

  /** The returned function ends the demand. */
  #want(whole: Demand): () => void {
    const demand = releasedPart(whole, () => this.#released)
    this.#cancelLinger?.()
    this.#cancelLinger = undefined
    this.#plan.want(demand)
    this.#pump()
    return () => {
      this.#plan.unwant(demand)
      this.#scheduleEnd()
    }
  }

  #scheduleEnd(): void {
    if (this.#plan.wanted || this.#outcome || this.#cancelLinger) return
    const error = new RegistryError('unavailable', 'Nobody waits for these bytes any more', { retryAfter: 1 })
    const { clock, lingerMs = LINGER_MS } = this.#parts
    // Peers that waited for this node return when it reaches the primary again.
    const forMs = this.cutOff && this.#plan.have.count > 0 ? Math.max(lingerMs, STANDSTILL_MS) : lingerMs
    this.#cancelLinger = clock.after(forMs, () => this.#end('stopped', error))
  }

  async #until(piece: number, signal?: AbortSignal, shouldGiveUp = () => false): Promise<void> {
    while (!this.#arriving.has(piece) && !shouldGiveUp()) {
      signal?.throwIfAborted()
      if (this.#outcome) throw this.#ended()
      await this.changed.next(signal ? { signal } : {})
    }
  }

  #ended(): RegistryError {
    const sentence = `The transfer of ${this.#parts.name} ended`
    return this.#error ?? new RegistryError('unavailable', sentence, { retryAfter: 1 })
  }

  // Requests

  #rebuild(): void {
    const release = (end: number): void => {
      this.#released = end
      this.#fetchingSinceMs = this.#parts.clock.now()
      this.#pump()
    }
    const work = this.#parts.rebuilder?.rebuild({
      ...this.#parts,
      signal: this.#stop.signal,
      verifier: () => this.#primary.verifier(),
      keep: (index, piece) => {
        this.#plan.progress(PRIMARY, this.#parts.clock.now())
        return this.#keep(PRIMARY, index, piece)
      },
      release,
    })
    if (!work) return
    this.#released = 0
    this.#run(work.then(() => release(Number.POSITIVE_INFINITY)))
  }

  /** Sends the requests that the plan asks for, and looks for more sources if there are none to send. Called after every change. */
  #pump(): void {
    if (this.#pumping || this.#outcome) return
    this.#pumping = true
    this.#probePrimary()
    this.#peers.releaseStopgaps()
    const nowMs = this.#parts.clock.now()
    if (this.#isRebuilding) this.#fetchingSinceMs = nowMs
    const tookMs = nowMs - this.#fetchingSinceMs - this.#stall.msAt(nowMs, this.#plan.fromPeers)
    this.#plan.hasFarWindow ||= isHomeSlow(tookMs, this.#plan.have)
    const mayHelp = this.#plan.hasFarWindow && this.#primary.helps && this.#peers.mayHelp
    this.#plan.aloneMs = mayHelp ? tookMs / Math.max(this.#plan.fromPeers, 1) : undefined
    for (const late of this.#plan.overdue(nowMs)) {
      this.#search.wasPrimaryLate ||= late.source === PRIMARY
      this.#requests.giveUp(late)
    }
    let full = false
    const room = (): boolean => {
      full = !this.#parts.budget.take(this.#geometry.pieceBytes)
      return !full
    }
    for (const ask of this.#plan.next(nowMs, room)) this.#run(this.#requests.send(ask))
    this.#pumping = false
    if (full) this.#awaitRoom()
    else if (this.#search.isDue && !this.#search.next()) this.#end('failed', this.#nobodyHas())
    this.#watchTime(nowMs)
  }

  /** A transfer that depends on the primary's return must not wait until the node notices it in passing. */
  #probePrimary(): void {
    const { primary, stored, scope } = this.#parts
    if (primary.reachable || !this.#plan.isMissingPieces || this.#plan.have.count === 0) return
    const probe = primary.probe(stored, scope, this.#stop.signal)
    if (probe) this.#run(probe)
  }

  /** Updates from peers are frequent. While enough pieces are in flight, they are taken into account when the next piece arrives. */
  #onUpdate(): void {
    if (this.#plan.underWay < BUSY) this.#pump()
  }

  #awaitRoom(): void {
    if (this.#awaitingRoom) return
    this.#awaitingRoom = true
    const freed = this.#parts.budget.freed.next({ signal: this.#stop.signal })
    this.#run(
      freed.then(() => {
        this.#awaitingRoom = false
      }),
    )
  }

  #nobodyHas(): RegistryError {
    return blobUnavailable(this.#parts.stored, this.#parts.name, this.#primary.reachable)
  }

  #watchTime(nowMs: number): void {
    this.#cancelTimer()
    const patienceMs = this.#plan.patienceMs(nowMs)
    if (patienceMs === undefined || this.#outcome) return
    this.#cancelTimer = this.#parts.clock.after(patienceMs + 1, () => this.#pump())
  }

  /** Runs work after which new requests may be possible. */
  #run(work: Promise<void>): void {
    const tracked = work
      .catch((cause: unknown) =>
        this.#end('failed', new RegistryError('unavailable', 'The transfer failed', { cause })),
      )
      .then(() => {
        this.#work.delete(tracked)
        this.#pump()
        this.#finish()
      })
    this.#work.add(tracked)
  }

  /** A disk error ends the transfer; no peer is to blame. */
  async #keep(source: string, index: number, piece: VerifiedPiece): Promise<void> {
    try {
      this.#first ??= source === PRIMARY ? 'primary' : 'peer'
      if (!(await this.#arriving.keep(index, piece))) return
      if (piece.memory) this.#parts.budget.reuse(piece.memory)
      this.#plan.arrived(source, index, this.#parts.clock.now())
      this.#peers.progressed()
      // A node reaches the primary again, so the search for the home restarts.
      if (this.#standstill.isActive) this.#peers.restart()
      this.#standstill.arrived()
      if (!this.#plan.have.full) return
      await this.#arriving.complete()
      this.#end('complete')
    } catch (cause) {
      const failed = new RegistryError('unavailable', 'The node cannot keep these bytes', { cause })
      this.#end('failed', cause instanceof RegistryError ? cause : failed)
    }
  }

  // End

  #end(outcome: TransferOutcome, error?: RegistryError): void {
    if (this.#outcome) return
    this.#outcome = outcome
    this.#error = error
    this.#cancelTimer()
    this.#cancelLinger?.()
    this.#standstill.close()
    this.#endLeave()
    const reason = error ?? new RegistryError('unavailable', 'The transfer is complete')
    this.#stop.abort(reason)
    this.#requests.close(reason)
    this.#peers.close(reason)
    this.changed.beat()
    this.#settle(outcome)
    this.#finish()
  }

  /** The file is closed when the last reader has finished. */
  #finish(): void {
    if (!this.#outcome || this.#readers > 0 || this.#work.size > 0 || this.#closed) return
    this.#closed = true
    this.#arriving.close().catch(() => undefined)
  }
}
