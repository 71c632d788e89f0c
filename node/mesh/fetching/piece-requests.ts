/** The requests of one transfer that are in flight. Every piece is verified before it is kept, and peers that fail are dropped. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { verifyPiece } from '../../../protocol/stores/blobs/piece.js'
import type { MemoryBudget } from './memory-budget.js'
import { type Geometry, spanOf } from './pieces.js'
import type { PrimarySource } from './primary-source.js'
import type { PieceRebuilder } from './rebuilder.js'
import type { VerifiedPiece } from './received-pieces.js'
import { type PieceRequest, PRIMARY, type RequestPlan } from './request-plan.js'
import { isGone, isRefusal, isRubbish, type Swarm } from './swarm.js'
import type { TransferPeers } from './transfer-peers.js'

export interface PieceRequestsParts {
  stored: StoredBlob
  scope: string
  geometry: Geometry
  plan: RequestPlan
  swarm: Swarm
  peers: TransferPeers
  primary: PrimarySource
  budget: MemoryBudget
  clock: TimerClock
  verify: typeof verifyPiece
  rebuilder?: Pick<PieceRebuilder, 'crossedLine'> | undefined
  keep: (source: string, index: number, piece: VerifiedPiece) => Promise<void>
  /** Aborted when the transfer ends. */
  signal: AbortSignal
}

/** A request in flight. */
interface RunningRequest extends PieceRequest {
  stop: AbortController
  askedMs: number
}

/** A home that puts requests off is asked again for this long, unless it does so at once: asking again would then flood it. */
const [PUT_OFF_MS, LEAST_WAITED_MS] = [10_000, 500]

export class PieceRequests {
  readonly #parts: PieceRequestsParts
  readonly #asks = new Set<RunningRequest>()
  /** Since when the home has put off all requests. */
  #putOffMs: number | undefined

  constructor(parts: PieceRequestsParts) {
    this.#parts = parts
  }

  /** The caller has taken the room for one piece from the budget. It is returned when the request is over. */
  async send({ source, first, count }: PieceRequest): Promise<void> {
    const asked = { source, first, count, stop: new AbortController(), askedMs: this.#parts.clock.now() }
    this.#asks.add(asked)
    try {
      await (source === PRIMARY ? this.#askPrimary(asked) : this.#askPeer(asked))
    } finally {
      this.#over(asked)
    }
  }

  giveUp({ source, first }: PieceRequest): void {
    for (const asked of this.#asks) {
      const late = asked.source === source && first >= asked.first && first < asked.first + asked.count
      if (late) asked.stop.abort(new RegistryError('unavailable', 'It took too long'))
    }
    if (source === PRIMARY) return
    this.#parts.swarm.reportSilent(source)
    this.drop(source)
  }

  /** Stops using the peer. False if it was not in use. */
  drop(peer: string): boolean {
    if (!this.#parts.peers.drop(peer)) return false
    this.cancel(peer)
    return true
  }

  cancel(source: string): void {
    const gone = new RegistryError('unavailable', 'The source is not asked any more', { code: 'peer_gone' })
    for (const asked of this.#asks) if (asked.source === source) asked.stop.abort(gone)
  }

  close(reason: unknown): void {
    for (const { stop } of this.#asks) stop.abort(reason)
  }

  #over(asked: RunningRequest): void {
    const { source, first, count } = asked
    this.#asks.delete(asked)
    if (source === PRIMARY) this.#parts.plan.runEnded()
    for (let piece = first; piece < first + count; piece++) this.#parts.plan.ended(source, piece)
    this.#parts.budget.give(this.#parts.geometry.pieceBytes)
  }

  async #askPrimary({ first, count, stop, askedMs }: RunningRequest): Promise<void> {
    let index = first
    try {
      const progress = (): void => this.#parts.plan.progress(PRIMARY, this.#parts.clock.now())
      for await (const piece of this.#parts.primary.run(first, count, stop.signal, progress)) {
        this.#parts.rebuilder?.crossedLine(piece.bytes.length, askedMs)
        await this.#parts.keep(PRIMARY, index, piece)
        this.#parts.plan.ended(PRIMARY, index++)
      }
    } catch {
      // The reason does not matter here: missing pieces are requested elsewhere, and if no source has them the reader gets an error.
      if (!this.#parts.primary.helps) this.#parts.plan.usesPrimary = false
    }
  }

  async #askPeer({ source, first, stop, askedMs }: RunningRequest): Promise<void> {
    let piece: VerifiedPiece | undefined
    try {
      piece = await this.#pieceOf(source, first, stop.signal)
    } catch (error) {
      if (!this.#parts.signal.aborted && !this.#isPutOff(source, askedMs, error)) this.#failed(source, first, error)
      return
    }
    if (this.#parts.peers.isHome(source)) this.#putOffMs = undefined
    if (piece && !this.#parts.swarm.near(source)) this.#parts.rebuilder?.crossedLine(piece.bytes.length, askedMs)
    if (piece) return this.#parts.keep(source, first, piece)
    this.drop(source)
    this.#parts.swarm.reportWrongPiece(source)
  }

  /** Returns undefined if the response does not belong to the blob. */
  async #pieceOf(peer: string, index: number, signal: AbortSignal): Promise<VerifiedPiece | undefined> {
    const { stored, scope, swarm, budget, clock, verify } = this.#parts
    const { start, end, first, count } = spanOf(this.#parts.geometry, index)
    const ask = { digest: stored.digest, scope, first, count, ...this.#parts.peers.requestFlags(peer) }
    let memory: Uint8Array | undefined
    const answer = await swarm.piece(peer, ask, end - start, signal, {
      progress: () => this.#parts.plan.progress(peer, clock.now()),
      memory: () => {
        memory = budget.memory(end - start)
        return memory
      },
    })
    const leaves = answer.first === first ? verify(stored, first, answer) : undefined
    const { bytes, proof } = answer
    // Only a complete piece in the provided buffer can be reused: other memory belongs to someone else, and an incomplete piece may still
    // be written to.
    return leaves && { bytes, proof, leaves, memory: bytes.buffer === memory?.buffer ? memory : undefined }
  }

  /** A home that is briefly behind the log gives no pieces, and soon will again. */
  #isPutOff(peer: string, askedMs: number, error: unknown): boolean {
    const nowMs = this.#parts.clock.now()
    const isThrottled = error instanceof RegistryError && error.kind === 'throttled'
    if (!isThrottled || !this.#parts.peers.isHome(peer) || nowMs - askedMs < LEAST_WAITED_MS) return false
    this.#putOffMs ??= nowMs
    return nowMs - this.#putOffMs < PUT_OFF_MS
  }

  #failed(peer: string, piece: number, error: unknown): void {
    if (isRubbish(error)) this.#parts.swarm.reportWrongPiece(peer)
    else if (this.#parts.peers.isHome(peer) && isRefusal(error)) this.#parts.peers.homeRefused(peer)
    const spent = this.#parts.plan.failed(peer, piece)
    if (spent || isGone(error) || isRubbish(error)) this.drop(peer)
  }
}
