/**
 * The other nodes as transfers see them: which of them may have a blob, their pieces and have-maps. Defines an interface, which a
 * simulation can implement as well, and its implementation over the mesh.
 */

import type { NodeCertificate } from '../../../protocol/contract/trust/certificate.js'
import {
  BUNDLE_OVERHEAD_BYTES,
  type BundleAsk,
  type BundledBlob,
  decodeBundle,
  decodePieceAnswer,
  decodeSwarmNews,
  encodeBundleAsk,
  encodePieceAsk,
  encodeSwarmAsk,
  PIECE_OVERHEAD_BYTES,
  type PieceAnswer,
  type PieceAsk,
  type SwarmAsk,
  type SwarmNews,
} from '../../../protocol/contract/wire/swarm.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { deadlineBy } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { patientClock } from '../../../protocol/runtime/patient-clock.js'
import { Slots } from '../../../protocol/runtime/slots.js'
import { BandwidthLimits } from '../bandwidth-limits.js'
import { FarBytes } from '../far-bytes.js'
import type { ConnectedPeer } from '../mesh.js'
import type { Neighbours } from '../neighbours.js'
import { BundledRequests } from './bundles.js'

export interface Swarm {
  /** This node's peer id. */
  readonly self: string
  /** Directly connected peers whose certificate covers the scope's repository, except those that were reported silent recently. */
  entitled(scope: string): string[]
  /** True if the peer is one of those. */
  isEntitled(peer: string, scope: string): boolean
  /** Entitled peers that are connected through a relay, which are asked only for what no other peer has. */
  relayed(scope: string): string[]
  /** True if the peer is at this node's site. */
  near(peer: string): boolean
  /** True if the peer is at another site and is no hub of this node's region. It is used only if the primary fails. */
  isDetour(peer: string): boolean
  /** True for a hub or a node without a region. Also valid for this node itself. */
  isTopLevel(peer: string): boolean
  /** Returns a piece, unverified. `bytes` is its expected length. */
  piece(peer: string, ask: PieceAsk, bytes: number, signal: AbortSignal, receiving?: Receiving): Promise<PieceAnswer>
  /** Returns a whole small blob, unverified. */
  small(peer: string, ask: SwarmAsk, bytes: number, signal: AbortSignal): Promise<Uint8Array>
  /** Asks the peer to keep a blob that it has fetched for a guess. Nobody waits for its answer. */
  claim(peer: string, ask: SwarmAsk): void
  /** True if the peer says that it is still working on requests of this node. */
  isWorking(peer: string): Promise<boolean>
  /** Yields what the peer has, and then every piece that it gets, until the consumer stops. */
  follow(peer: string, ask: SwarmAsk, signal: AbortSignal): AsyncIterable<SwarmNews>
  /** Reports that the peer did not answer in time. It is not used for half a minute, or until it reconnects. */
  reportSilent(peer: string): void
  /** Reports wrong bytes; the peer is banned. */
  reportWrongPiece(peer: string): void
  /** Reports each new peer of this node's site. The returned function removes the listener. */
  onNear(listener: (peer: string) => void): () => void
  /** The returned function removes the listener. */
  onLeave(listener: (peer: string) => void): () => void
}

export interface Receiving {
  /** Called as bytes arrive. */
  progress?: () => void
  /** Returns a buffer of the expected length for them. Called when the first bytes arrive. */
  memory?: () => Uint8Array
}

/** The piece requests to one peer, over all transfers. They share a connection, so the bytes of one are progress for all. */
interface PeerQueue {
  slots: Slots
  waiting: Set<() => void>
}

/** Concurrent piece requests to one peer, over all transfers. Further ones wait here. */
const ASKS_PER_PEER = 16
/** Fewer bytes do not count as progress: a peer that trickles is as bad as a silent one. */
const PROGRESS_BYTES = 32_768
/** The home may need this long to get a piece itself. */
const PIECE_IDLE_MS = 60_000
const [NEAR_INQUIRY_MS, FAR_INQUIRY_MS] = [1000, 8000]
const SILENT_MS = 30_000
const FOLLOW_LIMIT_BYTES = 268_435_456

export class MeshSwarm implements Swarm {
  readonly fromAfar: FarBytes
  readonly #mesh: Neighbours
  readonly #covers: (certificate: NodeCertificate, scope: string) => boolean
  readonly #clock: TimerClock
  readonly #limits: BandwidthLimits
  readonly #queues = new Map<string, PeerQueue>()
  readonly #silentUntilMs = new Map<string, number>()
  readonly #bundles: BundledRequests
  readonly #inquiries = new Map<string, Promise<boolean>>()
  #received = 0

  /** `covers`: true if the certificate's owner may hold the content of the scope. */
  constructor(
    mesh: Neighbours,
    covers: (certificate: NodeCertificate, scope: string) => boolean,
    clock: TimerClock,
    limits = new BandwidthLimits({}, () => clock.now()),
  ) {
    this.fromAfar = new FarBytes(mesh)
    this.#limits = limits
    this.#mesh = mesh
    this.#covers = covers
    this.#clock = clock
    this.#bundles = new BundledRequests((...bundle) => this.#bundle(...bundle), clock)
    mesh.onLeave(({ peer }) => {
      this.#silentUntilMs.delete(peer)
      limits.forget(peer)
    })
  }

  get self(): string {
    return this.#mesh.self
  }

  /** Bytes received in responses to `piece` since the start, useful or not. */
  get received(): number {
    return this.#received
  }

  entitled(scope: string): string[] {
    return this.#awake(scope).filter((peer) => !this.#mesh.isRelayed(peer))
  }

  relayed(scope: string): string[] {
    return this.#awake(scope).filter((peer) => this.#mesh.isRelayed(peer))
  }

  isEntitled(peer: string, scope: string): boolean {
    const member = this.#mesh.member(peer)
    return member !== undefined && !this.#mesh.isRelayed(peer) && this.#isAwake(member, scope)
  }

  #awake(scope: string): string[] {
    return this.#mesh
      .members()
      .filter((member) => this.#isAwake(member, scope))
      .map(({ peer }) => peer)
  }

  #isAwake({ peer, certificate }: ConnectedPeer, scope: string): boolean {
    return (this.#silentUntilMs.get(peer) ?? 0) <= this.#clock.now() && this.#covers(certificate, scope)
  }

  near(peer: string): boolean {
    return this.#mesh.near(peer)
  }

  isDetour(peer: string): boolean {
    return this.#mesh.isDetour(peer)
  }

  isTopLevel(peer: string): boolean {
    return this.#mesh.isTopLevel(peer)
  }

  async piece(
    peer: string,
    ask: PieceAsk,
    bytes: number,
    signal: AbortSignal,
    { progress = () => undefined, memory = () => Buffer.allocUnsafeSlow(bytes) }: Receiving = {},
  ): Promise<PieceAnswer> {
    const queue = this.#queues.get(peer) ?? {
      slots: new Slots(ASKS_PER_PEER, Number.POSITIVE_INFINITY),
      waiting: new Set(),
    }
    const { slots, waiting } = queue
    this.#queues.set(peer, queue)
    waiting.add(progress)
    await slots.enter(signal).catch((error: unknown) => {
      waiting.delete(progress)
      throw error
    })
    try {
      await this.#limits.download(peer, bytes, signal, progress)
      const limit = bytes + PIECE_OVERHEAD_BYTES
      const parts: Uint8Array[] = []
      let unseen = 0
      for await (const part of this.#mesh.request(peer, 'piece', encodePieceAsk(ask), {
        signal,
        limit,
        idleMs: PIECE_IDLE_MS,
        memory,
        bulk: true,
        isRepeatable: true,
      })) {
        parts.push(part)
        this.#count(peer, part.length)
        unseen += part.length
        if (unseen < PROGRESS_BYTES) continue
        unseen = 0
        for (const notify of waiting) notify()
      }
      return decodePieceAnswer(parts)
    } finally {
      waiting.delete(progress)
      slots.leave()
      if (slots.idle) this.#queues.delete(peer)
    }
  }

  small(peer: string, ask: SwarmAsk, bytes: number, signal: AbortSignal): Promise<Uint8Array> {
    return this.#bundles.get(peer, ask, bytes, signal)
  }

  async *#bundle(
    peer: string,
    ask: BundleAsk,
    bytes: number,
    signal: AbortSignal,
  ): AsyncGenerator<BundledBlob, void, undefined> {
    await this.#limits.download(peer, bytes, signal)
    const limit = bytes + BUNDLE_OVERHEAD_BYTES
    const options = { signal, limit, idleMs: PIECE_IDLE_MS, bulk: true, isRepeatable: true }
    for await (const blob of decodeBundle(this.#mesh.request(peer, 'bundle', encodeBundleAsk(ask), options))) {
      this.#count(peer, blob.bytes.length)
      yield blob
    }
  }

  #count(peer: string, bytes: number): void {
    this.#received += bytes
    this.fromAfar.add(peer, bytes)
  }

  claim(peer: string, ask: SwarmAsk): void {
    const options = { signal: deadlineBy(patientClock.after, FAR_INQUIRY_MS), limit: 1 }
    // A peer that is too old for this request has kept the blob anyway. After other failures, the blob may cross the line again.
    collect(this.#mesh.request(peer, 'claim', encodeSwarmAsk(ask), options), 1).catch(() => undefined)
  }

  isWorking(peer: string): Promise<boolean> {
    const asking = this.#inquiries.get(peer) ?? this.#inquire(peer).finally(() => this.#inquiries.delete(peer))
    this.#inquiries.set(peer, asking)
    return asking
  }

  async #inquire(peer: string): Promise<boolean> {
    const signal = deadlineBy(patientClock.after, this.near(peer) ? NEAR_INQUIRY_MS : FAR_INQUIRY_MS)
    // On the bulk channel, the answer comes after the blobs that the peer has sent already.
    const options = { signal, limit: 1, bulk: true, isRepeatable: true }
    try {
      return (await collect(this.#mesh.request(peer, 'working', Buffer.of(), options), 1))[0] === 1
    } catch {
      // The peer is silent, or too old for this request.
      return false
    }
  }

  async *follow(peer: string, ask: SwarmAsk, signal: AbortSignal): AsyncGenerator<SwarmNews, void, undefined> {
    const options = { signal, limit: FOLLOW_LIMIT_BYTES, idleMs: Number.POSITIVE_INFINITY }
    for await (const part of this.#mesh.request(peer, 'swarm', encodeSwarmAsk(ask), options))
      yield decodeSwarmNews(part)
  }

  reportSilent(peer: string): void {
    if (this.#mesh.member(peer)) this.#silentUntilMs.set(peer, this.#clock.now() + SILENT_MS)
  }

  reportWrongPiece(peer: string): void {
    this.#mesh.blame(peer, 'wrong_piece')
  }

  onNear(listener: (peer: string) => void): () => void {
    return this.#mesh.onNear(listener)
  }

  onLeave(listener: (peer: string) => void): () => void {
    return this.#mesh.onLeave(({ peer }) => listener(peer))
  }
}

/** True if the peer's response violates the protocol, which no honest peer does. */
export function isRubbish(error: unknown): boolean {
  return error instanceof RegistryError && (error.code === 'answer_too_long' || error.code === 'malformed_message')
}

/** True if the peer refused to provide the blob. A request that has timed out was not refused. */
export function isRefusal(error: unknown): boolean {
  const kinds = ['missing', 'forbidden', 'unavailable', 'too_large']
  return error instanceof RegistryError && !isGone(error) && error.code !== 'peer_silent' && kinds.includes(error.kind)
}

/** True if the peer disconnected, rather than refused. */
export function isGone(error: unknown): boolean {
  return error instanceof RegistryError && error.code === 'peer_gone'
}
