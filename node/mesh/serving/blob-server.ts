/**
 * Answers requests from peers for blobs. A peer gets bytes only in scopes that its certificate covers, and only of blobs that this node's
 * own records list in that scope. It can make this node fetch a blob only if this node is the blob's home or stands in for it, and the
 * number of concurrent pieces is limited.
 */

import { leafCount, pieceLevel } from '../../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../../protocol/contract/trust/certificate.js'
import {
  type BundleAsk,
  decodeBundleAsk,
  decodePieceAsk,
  decodeSwarmAsk,
  encodeBundled,
  encodePieceAnswer,
  MAX_BUNDLE_BYTES,
  type PieceAnswer,
  type PieceAsk,
  type SwarmAsk,
} from '../../../protocol/contract/wire/swarm.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { pause, type TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { KeyCounts } from '../../../protocol/runtime/key-counts.js'
import { Slots } from '../../../protocol/runtime/slots.js'
import { bundle } from '../../../protocol/stores/blobs/bundle.js'
import type { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { BandwidthLimits } from '../bandwidth-limits.js'
import type { GuessedBlobs } from '../fetching/guessed-blobs.js'
import { outranks } from '../fetching/homes.js'
import { geometryOf, isSmall } from '../fetching/pieces.js'
import type { Transfer } from '../fetching/transfer.js'
import type { ConnectedPeer } from '../mesh.js'
import type { Neighbours } from '../neighbours.js'
import { Rosters } from './rosters.js'
import { updates } from './updates.js'

/** Returns the blob's record, or undefined if the peer may not have the blob or this node does not know it. */
export type EntitlementCheck = (
  certificate: NodeCertificate,
  scope: string,
  digest: Digest,
) => Promise<StoredBlob | undefined> | StoredBlob | undefined

/** The node's blobs, as far as serving peers needs them. */
export interface LocalBlobs {
  readonly disk: Pick<DiskBlobs, 'piece'>
  /** True if this node reaches the primary. */
  readonly reachable: boolean
  /** True if the blob is in the cache and not being repaired. */
  holds(digest: Digest): boolean
  transfer(digest: Digest): Transfer | undefined
  /** Starts or joins a transfer; undefined if there is no room for the blob. */
  begin(stored: StoredBlob, scope: string): Promise<Transfer | undefined>
  /** Returns a small blob, fetched if necessary. */
  small(stored: StoredBlob, scope: string): Promise<Bytes>
  /** Fetches a blob into memory, unless it is coming into the cache. */
  guess(stored: StoredBlob, scope: string): Promise<unknown>
  readonly guessed: Pick<GuessedBlobs, 'piece' | 'claim'>
}

/** Pieces sent to one peer concurrently, and further requests of that peer that may wait. */
const AT_ONCE = 4
const WAITING = 64
/** The same for all peers together. It limits the pieces in memory. */
const ALL_AT_ONCE = 16
const ALL_WAITING = 1024
/** A slot holds a full bundle, or this many of the smallest ones. */
const SLOT_PARTS = 16
const CLAIM_MS = 1000

export class BlobServer {
  readonly #holdings: LocalBlobs
  readonly #entitled: EntitlementCheck
  readonly #mesh: Neighbours
  readonly #limits: BandwidthLimits
  readonly #clock: TimerClock
  readonly #slots = new Map<string, Slots>()
  /** The number of each peer's requests that wait for a guess. */
  readonly #awaitingGuesses = new KeyCounts<string>()
  readonly #rosters = new Rosters()
  readonly #all = new Slots(ALL_AT_ONCE, ALL_WAITING)
  #served = 0

  constructor(
    mesh: Neighbours,
    holdings: LocalBlobs,
    entitled: EntitlementCheck,
    limits: BandwidthLimits,
    clock: TimerClock,
  ) {
    this.#limits = limits
    this.#clock = clock
    this.#mesh = mesh
    this.#holdings = holdings
    this.#entitled = entitled
    mesh.handle('piece', (from, payload, signal) =>
      this.#piece(from, this.#granted(from, decodePieceAsk(payload)), signal),
    )
    mesh.handle('bundle', (from, payload, signal) =>
      this.#bundle(from, this.#granted(from, decodeBundleAsk(payload)), signal),
    )
    mesh.handle('claim', (from, payload) => this.#claim(from, decodeSwarmAsk(payload)))
    mesh.handle('working', (from) => this.#working(from))
    mesh.handle('swarm', (from, payload, signal) =>
      this.#swarm(from, this.#granted(from, decodeSwarmAsk(payload)), signal),
    )
  }

  /** Bytes of pieces sent to peers since the start. */
  get served(): number {
    return this.#served
  }

  /** Without the primary, this node could only fetch from a third site. Unless it is the asker's hub, the asker does that itself. */
  #granted<T extends Pick<SwarmAsk, 'fetch'>>({ peer }: ConnectedPeer, ask: T): T {
    const mesh = this.#mesh
    const mayFetch =
      this.#holdings.reachable || mesh.near(peer) || (mesh.isTopLevel(mesh.self) && !mesh.isTopLevel(peer))
    return mayFetch ? ask : { ...ask, fetch: false }
  }

  async *#piece(from: ConnectedPeer, ask: PieceAsk, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const stored = await this.#check(from, ask)
    pieceLevel(ask.first, ask.count, leafCount(stored.size))
    if (ask.count > geometryOf(stored.size).pieceLeaves) throw new RegistryError('invalid', 'A piece is not that large')
    const transfer = await this.#available(from, ask, stored, signal)
    const leave = await this.#enter(from, signal)
    try {
      const answer = await this.#read(ask, stored, transfer, signal)
      await this.#send(from, answer.bytes.length, signal)
      yield* encodePieceAnswer(answer)
    } finally {
      leave()
    }
  }

  /** Throws `forbidden` if the peer may not have any of the blobs. */
  async *#bundle(
    from: ConnectedPeer,
    ask: BundleAsk,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { digests, ...manner } = ask
    const { scope } = ask
    const wanted = await Promise.all(digests.map((digest) => this.#entitled(from.certificate, scope, digest)))
    if (!wanted.some((stored) => stored)) throw notEntitled()
    const leave = await this.#enter(from, signal, slotShareOf(wanted))
    try {
      const read = async (stored: StoredBlob): Promise<Uint8Array> => {
        await this.#meetGuess(from, ask, stored, true)
        const piece = { ...manner, digest: stored.digest, first: 0, count: leafCount(stored.size) }
        return (await this.#read(piece, stored, undefined, signal)).bytes
      }
      for await (const blobs of bundle(wanted, read)) {
        const bytes = blobs.reduce((sum, blob) => sum + blob.bytes.length, 0)
        await this.#send(from, bytes, signal)
        yield encodeBundled(blobs)
      }
    } finally {
      leave()
    }
  }

  async *#claim(from: ConnectedPeer, ask: SwarmAsk): AsyncGenerator<Uint8Array, void, undefined> {
    await this.#holdings.guessed.claim(await this.#check(from, ask))
    yield* []
  }

  async *#working({ peer }: ConnectedPeer): AsyncGenerator<Uint8Array, void, undefined> {
    yield Uint8Array.of(Number((this.#slots.has(peer) || this.#awaitingGuesses.has(peer)) && this.#holdings.reachable))
  }

  /** Waits for a slot. The returned function releases it. */
  async #enter({ peer }: ConnectedPeer, signal: AbortSignal, share = 1): Promise<() => void> {
    const slots = this.#slots.get(peer) ?? new Slots(AT_ONCE, WAITING)
    this.#slots.set(peer, slots)
    const leave = (): void => {
      slots.leave(share)
      if (slots.idle) this.#slots.delete(peer)
    }
    await slots.enter(signal, share)
    await this.#all.enter(signal, share).catch((error: unknown) => {
      leave()
      throw error
    })
    return () => {
      this.#all.leave(share)
      leave()
    }
  }

  async #send({ peer }: ConnectedPeer, bytes: number, signal: AbortSignal): Promise<void> {
    await this.#limits.upload(peer, bytes, signal)
    this.#served += bytes
  }

  /** Waits for a piece that has to be fetched, without occupying a slot. */
  async #available(
    from: ConnectedPeer,
    ask: PieceAsk,
    stored: StoredBlob,
    signal: AbortSignal,
  ): Promise<Transfer | undefined> {
    await this.#meetGuess(from, ask, stored, this.#mayMakeFetch(from, ask))
    if (this.#holdings.holds(stored.digest)) return undefined
    const transfer = this.#holdings.transfer(stored.digest)
    if (!ask.fetch || (ask.guess && !transfer) || transfer?.has(ask.first, ask.count)) return transfer
    if (!this.#mayMakeFetch(from, ask) || isSmall(stored.size)) return transfer
    const begun = transfer ?? (await this.#holdings.begin(stored, ask.scope))
    await begun?.arrival(ask.first, signal)
    return begun
  }

  /** A peer's guess becomes one of this node, and a peer's real request claims this node's guess. */
  async #meetGuess(
    { peer }: ConnectedPeer,
    ask: Omit<SwarmAsk, 'digest'>,
    stored: StoredBlob,
    mayFetch: boolean,
  ): Promise<void> {
    if (!ask.fetch || !mayFetch) return
    const guess = ask.guess ? this.#holdings.guess(stored, ask.scope) : this.#holdings.guessed.claim(stored)
    if (guess) await this.#awaitingGuesses.during(peer, () => guess)
  }

  async #read(
    ask: PieceAsk,
    stored: StoredBlob,
    transfer: Transfer | undefined,
    signal: AbortSignal,
  ): Promise<PieceAnswer> {
    const { first, count, scope } = ask
    const here = await transfer?.piece(first, count)
    if (here) return { first, ...here }
    if (this.#holdings.holds(stored.digest))
      return { first, ...(await this.#holdings.disk.piece(stored, first, count, scope, signal)) }
    const guessed = ask.guess && (await this.#holdings.guessed.piece(stored.digest, first, count))
    if (guessed) return { first, ...guessed }
    if (ask.fetch && !ask.guess && isSmall(stored.size) && (!ask.cutOff || this.#holdings.reachable)) {
      const bytes = await collect((await this.#holdings.small(stored, scope)).read(), stored.size)
      return { first, proof: new Uint8Array(0), bytes }
    }
    throw new RegistryError('missing', 'This node does not have the piece')
  }

  async *#swarm(from: ConnectedPeer, ask: SwarmAsk, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const stored = await this.#check(from, ask)
    const fetch = ask.fetch && this.#mayMakeFetch(from, ask)
    const claimed = fetch && this.#holdings.guessed.claim(stored)
    // The peer gets no sign of life meanwhile, so a guess that is far from complete gives way to a transfer.
    if (claimed) await Promise.race([claimed, pause(this.#clock, CLAIM_MS, signal)])
    const transfer = this.#holdings.holds(stored.digest) ? undefined : await this.#following(stored, ask.scope, fetch)
    // Only the nodes of one site exchange pieces, so a node of another site is introduced to nobody.
    const group = this.#mesh.near(from.peer) ? stored.digest : `${stored.digest} ${from.peer}`
    const roster = this.#rosters.join(group, from.peer)
    transfer?.meet(from.peer)
    const listening = Promise.withResolvers<void>()
    const whole = fetch ? transfer?.whole(listening.promise) : undefined
    try {
      yield* updates(from.peer, { roster, transfer, stored, fetch, clock: this.#clock, signal })
    } finally {
      this.#rosters.leave(group, from.peer)
      listening.resolve()
      await whole
    }
  }

  async #following(stored: StoredBlob, scope: string, fetch: boolean): Promise<Transfer> {
    const transfer =
      this.#holdings.transfer(stored.digest) ?? (fetch ? await this.#holdings.begin(stored, scope) : undefined)
    if (transfer && !(fetch && transfer.cutOff)) return transfer
    throw new RegistryError(fetch ? 'unavailable' : 'missing', 'This node does not have the blob')
  }

  async #check(from: ConnectedPeer, { scope, digest }: SwarmAsk): Promise<StoredBlob> {
    const stored = await this.#entitled(from.certificate, scope, digest)
    if (!stored) throw notEntitled()
    if (stored.size === 0) throw new RegistryError('invalid', 'An empty blob has no pieces')
    return stored
  }

  #mayMakeFetch(from: ConnectedPeer, { digest, cutOff }: SwarmAsk): boolean {
    return cutOff ? this.#holdings.reachable : outranks(digest, this.#mesh.self, from.peer, this.#mesh)
  }
}

/** A bundle keeps its slot while its blobs cross the line. If each took a whole one, a few tiny blobs would make all others wait. */
function slotShareOf(wanted: readonly (StoredBlob | undefined)[]): number {
  const bytes = wanted.reduce((sum, stored) => sum + (stored?.size ?? 0), 1)
  return Math.min(1, Math.ceil((bytes / MAX_BUNDLE_BYTES) * SLOT_PARTS) / SLOT_PARTS)
}

function notEntitled(): RegistryError {
  return new RegistryError('forbidden', 'The peer may not have this blob, or it is not known here')
}
