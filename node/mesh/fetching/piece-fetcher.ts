/**
 * Fetches single verified pieces without a transfer: small blobs whole, in one round trip, and blobs that the cache cannot keep, piece by
 * piece. It asks the home first, then the primary, then the other peers of the site and its hubs. Other sites are asked only if the primary
 * fails or falls silent, and a node that does not reach the primary at last asks peers that may reach it.
 */

import { HASH_BYTES, isRoot, rootOf } from '../../../protocol/contract/log/merkle.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { PieceAnswer, PieceAsk } from '../../../protocol/contract/wire/swarm.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { deadlineBy } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { patientClock } from '../../../protocol/runtime/patient-clock.js'
import { type Attempt, staggered } from '../../../protocol/runtime/staggered.js'
import { leavesOf } from '../../../protocol/stores/blobs/hashing.js'
import { verifyPiece } from '../../../protocol/stores/blobs/piece.js'
import { blobUnavailable } from './blob-unavailable.js'
import { homes, homesNearFirst, standIns } from './homes.js'
import type { LimitedPrimary } from './limited-primary.js'
import { type Geometry, geometryOf, type Span, spanOf } from './pieces.js'
import { PRIMARY_SILENT_MS } from './primary-bytes.js'
import { isRubbish, type Swarm } from './swarm.js'

export interface FetchedPiece {
  bytes: Uint8Array
  source: 'peer' | 'primary'
}

export interface PieceFetcherParts {
  stored: StoredBlob
  scope: string
  name: string
  swarm: Swarm
  primary: LimitedPrimary
  /** No client has asked for the blob yet, so its home keeps it only in memory. */
  isGuess?: true
}

const STAGGER_MS = 1500
/** A home that is still working, for instance behind a thin line, gets this many further intervals. */
const EXTENSIONS = 7
const DEADLINE_MS = 60_000
const MOST_ASKED = 64
const AHEAD = 3

/** Fetches the pieces of one blob. `#leaves` holds the leaf hashes of the whole blob, requested once, when the primary is needed. */
export class PieceFetcher {
  readonly #stored: StoredBlob
  readonly #scope: string
  readonly #name: string
  readonly #swarm: Swarm
  readonly #primary: LimitedPrimary
  readonly #geometry: Geometry
  readonly #guess: Pick<PieceAsk, 'guess'> | undefined
  #leaves: Promise<Uint8Array> | undefined

  constructor(parts: PieceFetcherParts) {
    this.#guess = parts.isGuess && { guess: true }
    this.#stored = parts.stored
    this.#scope = parts.scope
    this.#name = parts.name
    this.#swarm = parts.swarm
    this.#primary = parts.primary
    this.#geometry = geometryOf(parts.stored.size)
  }

  /** True if this node is the home but cut off, so that nobody should wait for it. */
  get isPointless(): boolean {
    return !this.#primary.reachable && this.#home === undefined
  }

  get #home(): string | undefined {
    const swarm = this.#swarm
    return homesNearFirst(
      this.#stored.digest,
      swarm.self,
      swarm.entitled(this.#scope),
      swarm,
      this.#primary.reachable,
    )[0]
  }

  /** Throws `unavailable` with a message for the reader. `mayStandIn`: peers may be asked to fetch on behalf of this node. */
  async piece(index: number, signal: AbortSignal, mayStandIn = true): Promise<FetchedPiece> {
    const span = spanOf(this.#geometry, index)
    const [swarm, primary, home] = [this.#swarm, this.#primary, this.#home]
    const rest = swarm.entitled(this.#scope).filter((peer) => peer !== home)
    const anyOf = (peers: string[]): Attempt<FetchedPiece>[] =>
      peers.length > 0 ? [(stop) => this.#fromAnyPeer(peers, span, stop)] : []
    let askedPrimaryMs: number | undefined
    const usual: Attempt<FetchedPiece>[] = []
    if (home !== undefined) usual.push((stop) => this.#fromHome(home, span, stop))
    if (primary.reachable)
      usual.push((stop) => {
        askedPrimaryMs = patientClock.now()
        return this.#fromPrimary(span, stop)
      })
    usual.push(...anyOf(rest.filter((peer) => !swarm.isDetour(peer))))
    const detours = [...anyOf(rest.filter((peer) => swarm.isDetour(peer))), ...anyOf(swarm.relayed(this.#scope))]
    if (mayStandIn && !primary.reachable)
      for (const peer of standIns(this.#stored.digest, rest, swarm))
        detours.push((stop) => this.#fromPeer(peer, span, { fetch: true, cutOff: true }, stop))
    let extensions = EXTENSIONS
    const isHomeWorking = async (): Promise<boolean> => home !== undefined && extensions-- > 0 && swarm.isWorking(home)
    const isPrimaryThere = async (): Promise<boolean> => {
      const waitedMs = askedPrimaryMs === undefined ? 0 : patientClock.now() - askedPrimaryMs
      return primary.reachable && Math.min(primary.quietMs, waitedMs) < PRIMARY_SILENT_MS
    }
    try {
      if (!primary.reachable) return await firstOf([...usual, ...detours], signal, isHomeWorking)
      return await firstOf([(stop) => firstOf(usual, stop, isHomeWorking), ...detours], signal, isPrimaryThere)
    } catch (cause) {
      signal.throwIfAborted()
      throw blobUnavailable(this.#stored, this.#name, this.#primary.reachable, cause)
    }
  }

  /** Tells the home that a client has asked for the blob, which was guessed. */
  claimAtHome(): void {
    const home = this.#home
    if (home !== undefined) this.#swarm.claim(home, { digest: this.#stored.digest, scope: this.#scope, fetch: true })
  }

  /** Yields the whole range in order, fetching a few pieces ahead of the reader. Nothing is kept. */
  async *read(start: number, end: number, signal?: AbortSignal): AsyncGenerator<FetchedPiece, void, undefined> {
    const stop = new AbortController()
    const abort = (): void => stop.abort(signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    const { pieceBytes } = this.#geometry
    const ahead: Promise<FetchedPiece>[] = []
    let next = Math.floor(start / pieceBytes)
    try {
      signal?.throwIfAborted()
      for (let at = start; at < end;) {
        while (ahead.length < AHEAD && next * pieceBytes < end) ahead.push(this.#begun(next++, stop.signal))
        const fetched = await ahead.shift()
        if (!fetched) return
        const offset = Math.floor(at / pieceBytes) * pieceBytes
        const bytes = fetched.bytes.subarray(at - offset, Math.min(fetched.bytes.length, end - offset))
        yield { ...fetched, bytes }
        at += bytes.length
      }
    } finally {
      signal?.removeEventListener('abort', abort)
      stop.abort(new RegistryError('unavailable', 'The reader is gone'))
      await Promise.allSettled(ahead)
    }
  }

  /** Starts a piece. If it fails, the error is thrown when the reader reaches it, not before. */
  #begun(index: number, signal: AbortSignal): Promise<FetchedPiece> {
    const fetched = this.piece(index, deadlineBy(patientClock.after, DEADLINE_MS, signal))
    fetched.catch(() => undefined)
    return fetched
  }

  /** Reports the home as silent if an attempt that started later finished first. */
  async #fromHome(home: string, span: Span, signal: AbortSignal): Promise<FetchedPiece> {
    const askedMs = patientClock.now()
    try {
      return await this.#fromPeer(home, span, { fetch: true, ...this.#guess }, signal)
    } finally {
      if (signal.aborted && patientClock.now() - askedMs >= STAGGER_MS) this.#swarm.reportSilent(home)
    }
  }

  #fromAnyPeer(peers: readonly string[], span: Span, signal: AbortSignal): Promise<FetchedPiece> {
    const some = homes(this.#stored.digest, peers, this.#swarm).slice(0, MOST_ASKED)
    return Promise.any(some.map((peer) => this.#fromPeer(peer, span, { fetch: false }, signal)))
  }

  async #fromPeer(
    peer: string,
    span: Span,
    manner: Pick<PieceAsk, 'fetch' | 'cutOff' | 'guess'>,
    signal: AbortSignal,
  ): Promise<FetchedPiece> {
    const ask = { digest: this.#stored.digest, scope: this.#scope, first: span.first, count: span.count, ...manner }
    const answer = await this.#answer(peer, ask, span, signal).catch((error: unknown) => {
      if (isRubbish(error)) this.#swarm.reportWrongPiece(peer)
      throw error
    })
    if (answer.first === span.first && verifyPiece(this.#stored, span.first, answer))
      return { bytes: answer.bytes, source: 'peer' }
    this.#swarm.reportWrongPiece(peer)
    throw new RegistryError('corrupt', 'A peer sent a piece of something else')
  }

  /** Requests a blob of one piece as a bundle if the peer supports that. */
  async #answer(peer: string, ask: PieceAsk, span: Span, signal: AbortSignal): Promise<PieceAnswer> {
    const bytes = span.end - span.start
    if (bytes < this.#stored.size) return this.#swarm.piece(peer, ask, bytes, signal)
    try {
      return { first: 0, proof: new Uint8Array(0), bytes: await this.#swarm.small(peer, ask, bytes, signal) }
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'unsupported')) throw error
      return this.#swarm.piece(peer, ask, bytes, signal)
    }
  }

  async #fromPrimary({ start, end, first, count }: Span, signal: AbortSignal): Promise<FetchedPiece> {
    const whole = start === 0 && end === this.#stored.size
    const leaves = whole ? undefined : this.#allLeaves(signal)
    leaves?.catch(() => undefined)
    const bytes = await (whole ? this.#whole(signal) : this.#range(start, end, signal))
    const own = leavesOf(bytes)
    const right = leaves
      ? Buffer.compare(own, (await leaves).subarray(first * HASH_BYTES, (first + count) * HASH_BYTES)) === 0
      : isRoot(rootOf(own), this.#stored.root)
    if (!right) throw new RegistryError('corrupt', `The primary sent other bytes than ${this.#stored.digest}`)
    return { bytes, source: 'primary' }
  }

  /** Requests the blob as a bundle if the primary supports that. */
  async #whole(signal: AbortSignal): Promise<Uint8Array> {
    try {
      return await this.#primary.small(this.#stored, this.#scope, signal)
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'unsupported')) throw error
      return this.#range(0, this.#stored.size, signal)
    }
  }

  #range(start: number, end: number, signal: AbortSignal): Promise<Uint8Array> {
    return collected(this.#primary.read(this.#stored, this.#scope, start, end, signal), end - start)
  }

  #allLeaves(signal: AbortSignal): Promise<Uint8Array> {
    this.#leaves ??= this.#askLeaves(signal).catch((error: unknown) => {
      this.#leaves = undefined
      throw error
    })
    return this.#leaves
  }

  async #askLeaves(signal: AbortSignal): Promise<Uint8Array> {
    const leaves = await this.#primary.leaves(this.#stored, this.#scope, signal)
    if (!isRoot(rootOf(leaves), this.#stored.root))
      throw new RegistryError('corrupt', 'The primary sent the leaf hashes of another blob')
    return leaves
  }
}

/** `extend` may grant the first attempt more time before the next one starts. */
function firstOf(
  attempts: readonly Attempt<FetchedPiece>[],
  signal: AbortSignal,
  extend: () => Promise<boolean>,
): Promise<FetchedPiece> {
  // A single attempt needs no timer and no signal of its own, which cost a twentieth of the time of a small blob.
  const [only] = attempts
  if (only && attempts.length === 1) return only(signal)
  return staggered(attempts, { staggerMs: STAGGER_MS, after: patientClock.after, signal, extend })
}

/** Wraps a blob that is not kept as Bytes. */
export function uncachedBytes(fetching: PieceFetcher, size: number, source: Bytes['source']): Bytes {
  return {
    size,
    source,
    read: async function* (range = { start: 0, end: size }, signal) {
      for await (const { bytes } of fetching.read(range.start, range.end, signal)) yield bytes
    },
  }
}

/** Returns exactly `size` bytes in a buffer of their own; throws `upstream` for fewer or more. */
async function collected(body: AsyncIterable<Uint8Array>, size: number): Promise<Uint8Array> {
  const bytes = Buffer.allocUnsafeSlow(size)
  let filled = 0
  for await (const chunk of body) {
    if (filled + chunk.length > size) throw new RegistryError('upstream', 'More bytes came than were asked for')
    bytes.set(chunk, filled)
    filled += chunk.length
  }
  if (filled < size) throw new RegistryError('upstream', 'Fewer bytes came than were asked for')
  return bytes
}
