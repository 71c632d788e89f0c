/**
 * The blobs of a node, from its cache, or else from the mesh and the primary. All readers of a blob share one transfer, and read it while
 * it arrives; each piece is verified first. Clients cannot write blobs here: a node forwards what they publish.
 */

import { createHash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import type { Digest, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { hashed, singleChunk } from '../../protocol/runtime/chunks.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import { isDiskFailure } from '../../protocol/stores/blobs/descriptor.js'
import { verifyPiece } from '../../protocol/stores/blobs/piece.js'
import type { Blobs, Upload, WriteOptions } from '../../protocol/stores/blobs/store.js'
import { BufferedBytes, rangeWithin } from '../../protocol/stores/disk/disk-bytes.js'
import { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import type { FarBytes } from '../mesh/far-bytes.js'
import { blobUnavailable } from '../mesh/fetching/blob-unavailable.js'
import { GuessedBlobs } from '../mesh/fetching/guessed-blobs.js'
import { LimitedPrimary } from '../mesh/fetching/limited-primary.js'
import { MemoryBudget } from '../mesh/fetching/memory-budget.js'
import { type FetchedPiece, PieceFetcher, uncachedBytes } from '../mesh/fetching/piece-fetcher.js'
import { isSmall } from '../mesh/fetching/pieces.js'
import type { PrimaryBytes } from '../mesh/fetching/primary-bytes.js'
import type { PieceRebuilder } from '../mesh/fetching/rebuilder.js'
import { PRIMARY } from '../mesh/fetching/request-plan.js'
import type { Store } from '../mesh/fetching/store.js'
import { MeshSwarm } from '../mesh/fetching/swarm.js'
import { Transfer } from '../mesh/fetching/transfer.js'
import type { Neighbours } from '../mesh/neighbours.js'
import { BlobServer, type EntitlementCheck, type LocalBlobs } from '../mesh/serving/blob-server.js'
import { SmallBlobs } from './small-blobs.js'
import { UpstreamArrivals } from './upstream-arrivals.js'

export interface NodeBlobsOptions {
  cache: Store
  mesh: Neighbours
  primary: PrimaryBytes
  /** The primary as it is asked for guesses. Default: `primary`. */
  guessedPrimary?: PrimaryBytes
  /** Returns the blob's record as this node has it, if the certificate's owner may have the blob in this scope. */
  entitled: EntitlementCheck
  /** True if the certificate's owner may hold the content of the scope. */
  covers: (certificate: NodeCertificate, scope: string) => boolean
  rebuilder?: PieceRebuilder | undefined
  limits?: BandwidthLimits
  clock?: TimerClock
  random?: () => number
  /** Simulations replace this, since many of their nodes verify the same memory. */
  verify?: typeof verifyPiece
  /** How long a transfer continues without readers. Default 5 s. */
  lingerMs?: number
}

/** Memory for incoming pieces, over all transfers. */
const BUDGET_BYTES = 16_777_216
const EMPTY_ROOT = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'

export class NodeBlobs implements Blobs {
  readonly arrivals = new UpstreamArrivals()
  readonly #options: NodeBlobsOptions
  readonly #cache: Store
  readonly #swarm: MeshSwarm
  readonly #serving: BlobServer
  readonly #primary: LimitedPrimary
  readonly #guessed: GuessedBlobs
  readonly #budget: MemoryBudget
  readonly #transfers = new Map<Digest, Transfer>()
  readonly #starting = new Map<Digest, Promise<Transfer | undefined>>()
  readonly #ending = new Set<Promise<void>>()
  readonly #arrivingSmall: SmallBlobs
  readonly #repairing = new Set<Digest>()
  readonly #stop = new AbortController()

  constructor(options: NodeBlobsOptions) {
    setMaxListeners(0, this.#stop.signal)
    this.#options = options
    this.#cache = options.cache
    const { clock = wallClock } = options
    const now = () => clock.now()
    const limits = options.limits ?? new BandwidthLimits({}, now)
    this.#swarm = new MeshSwarm(options.mesh, options.covers, clock, limits)
    this.#primary = new LimitedPrimary(options.primary, limits, clock)
    const primary = new LimitedPrimary(options.guessedPrimary ?? options.primary, limits, clock)
    this.#guessed = new GuessedBlobs({
      fetcherOf: (stored, scope) =>
        new PieceFetcher({ stored, scope, name: stored.digest, swarm: this.#swarm, primary, isGuess: true }),
      keep: (stored, fetched) => this.#keepClaimed(stored, fetched),
      signal: this.#stop.signal,
    })
    this.#budget = new MemoryBudget(BUDGET_BYTES)
    this.#arrivingSmall = new SmallBlobs({
      has: (digest) => this.#cache.has(digest),
      keep: (stored, bytes) => this.#cache.keep(stored, bytes),
    })
    this.#cache.repairWith((...damage) => this.repair(...damage))
    this.#serving = new BlobServer(
      options.mesh,
      this.#holdings(),
      options.entitled,
      limits,
      options.clock ?? patientClock,
    )
  }

  /** Bytes of pieces sent to peers since the start. */
  get served(): number {
    return this.#serving.served
  }

  /** Bytes of pieces received from peers since the start. */
  get received(): number {
    return this.#swarm.received
  }

  /** The part of `received` that came from other sites. */
  get fromAfar(): FarBytes {
    return this.#swarm.fromAfar
  }

  /** Number of blobs that are arriving. */
  get arriving(): number {
    return this.#transfers.size + this.#arrivingSmall.size
  }

  /** Ends all transfers; their readers get `unavailable`. */
  async close(): Promise<void> {
    this.#stop.abort(new RegistryError('unavailable', 'The node is stopping', { retryAfter: 5 }))
    await Promise.allSettled([...this.#starting.values(), this.#arrivingSmall.close()])
    await Promise.all([...this.#transfers.values()].map((transfer) => transfer.close()))
    await Promise.all(this.#ending)
  }

  /** Resolves once the first bytes are available. Throws `unavailable` if no reachable source has them. */
  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    const fetch = () => this.#open(file, scope)
    return ('path' in file && !this.#cache.has(file.digest) && this.arrivals.open(file, scope, fetch)) || fetch()
  }

  async #open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    const name = 'path' in file ? file.path : file.digest
    if (file.size === 0) return emptyBytes(file)
    const cached = await this.#cached(file, scope)
    if (cached) return cached
    this.#stop.signal.throwIfAborted()
    const claimed = this.#guessed.claim(file)
    const fetched = claimed && (await claimed)
    if (fetched) return new BufferedBytes(fetched.bytes, fetched.source)
    if (isSmall(file.size)) return this.#small(file, scope, name, 'client')
    const transfer = await this.#begin(file, scope, name)
    if (!transfer) return this.#pass(file, scope, name)
    try {
      return this.#arriving(file, scope, name, transfer, await transfer.begun())
    } catch (error) {
      // The reader that started the transfer may have used another name for the blob.
      if (error instanceof RegistryError && error.code === 'blob_unavailable')
        throw blobUnavailable(file, name, this.#primary.reachable, error)
      if (!isDiskFailure(error)) throw error
      return this.#pass(file, scope, name)
    }
  }

  /** Brings a blob into memory, where it waits for a client (mesh/fetching/guessed-blobs.ts). */
  async guess(stored: StoredBlob, scope: string): Promise<Bytes> {
    const fetched = await this.#guess(stored, scope)
    if (!fetched) throw blobUnavailable(stored, stored.digest, this.#primary.reachable)
    return new BufferedBytes(fetched.bytes, fetched.source)
  }

  /** undefined: the guess has failed, or the blob is coming into the cache anyway. */
  async #guess(stored: StoredBlob, scope: string): Promise<FetchedPiece | undefined> {
    await this.#arrivingSmall.settled(stored.digest)
    const isComing = this.#transfers.has(stored.digest) || this.#cache.has(stored.digest)
    return isComing ? undefined : this.#guessed.fetch(stored, scope)
  }

  async #keepClaimed(stored: StoredBlob, fetched: FetchedPiece): Promise<void> {
    if (isSmall(stored.size)) await this.#arrivingSmall.get(stored, 'peer', async () => fetched)
    else if (!this.#cache.has(stored.digest)) await this.#cache.take(singleChunk(fetched.bytes), { size: stored.size })
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    return this.#cache.ready?.(file, scope)
  }

  async has(digest: Digest): Promise<boolean> {
    return this.#cache.has(digest)
  }

  /**
   * Stores a body whose record is about to arrive, so that it need not be fetched again, and returns its digest. The body is not kept if
   * there is no room or the disk accepts no writes.
   */
  async take(
    body: AsyncIterable<Uint8Array>,
    size: number | undefined,
    onWriting?: WriteOptions['onWriting'],
  ): Promise<Digest> {
    const hash = createHash('sha256')
    await this.#cache.take(hashed(body, hash), { size, onWriting, mayGrow: true })
    return hash.digest('hex') as Digest
  }

  /** Counts bytes that the primary passes on from an upstream against the bandwidth limits. */
  async throttle(bytes: number): Promise<void> {
    await this.#options.limits?.download(PRIMARY, bytes, this.#stop.signal)
  }

  async settled(digest: Digest): Promise<void> {
    await this.#arrivingSmall.settled(digest)
    await this.#transfers.get(digest)?.done
  }

  /** Returns correct bytes in place of damaged ones in the cache, from peers or the primary. */
  async repair(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    this.#repairing.add(stored.digest)
    try {
      const parts: Uint8Array[] = []
      for await (const { bytes } of this.#fetching(stored, scope, stored.digest).read(start, end, signal))
        parts.push(bytes)
      return Buffer.concat(parts)
    } catch {
      // No source has them, so the reader is told that its bytes are damaged.
      return undefined
    } finally {
      this.#repairing.delete(stored.digest)
    }
  }

  write(): Promise<StoredBlob> {
    return Promise.reject(readOnly())
  }

  begin(): Promise<Upload> {
    return Promise.reject(readOnly())
  }

  resume(): Promise<Upload | undefined> {
    return Promise.reject(readOnly())
  }

  /** A blob that was damaged beyond repair has left the cache and is fetched again. */
  async #cached(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes | undefined> {
    try {
      return await this.#cache.open(file, scope)
    } catch (error) {
      if (error instanceof RegistryError && (error.kind === 'corrupt' || error.kind === 'unavailable')) return undefined
      throw error
    }
  }

  /**
   * Reads a blob while it arrives. Once it is complete, further reads of the same Bytes come from the cache. If the disk accepts no more,
   * the reader continues with bytes that are not kept.
   */
  #arriving(
    file: RecordedFile | StoredBlob,
    scope: string,
    name: string,
    transfer: Transfer,
    source: 'peer' | 'primary',
  ): Bytes {
    const reopen = async (): Promise<Bytes> => (await this.#cached(file, scope)) ?? this.open(file, scope)
    const gone = (): boolean => this.#transfers.get(file.digest) !== transfer || !transfer.open
    const pass = (): Promise<Bytes> => this.#pass(file, scope, name)
    return {
      size: file.size,
      source,
      read: async function* (range, signal) {
        const { start, end } = rangeWithin(file.size, range)
        if (gone()) return yield* (await reopen()).read({ start, end }, signal)
        let at = start
        try {
          for await (const chunk of transfer.read(start, end, signal)) {
            yield chunk
            at += chunk.length
          }
        } catch (error) {
          if (!isDiskFailure(error)) throw error
          yield* (await pass()).read({ start: at, end }, signal)
        }
      },
    }
  }

  async #pass(file: RecordedFile | StoredBlob, scope: string, name: string): Promise<Bytes> {
    const fetching = this.#fetching(file, scope, name)
    const { source } = await fetching.piece(0, this.#stop.signal)
    return uncachedBytes(fetching, file.size, source)
  }

  #fetching(stored: StoredBlob, scope: string, name: string): PieceFetcher {
    return new PieceFetcher({ stored, scope, name, swarm: this.#swarm, primary: this.#primary })
  }

  async #small(file: RecordedFile | StoredBlob, scope: string, name: string, of: 'client' | 'peer'): Promise<Bytes> {
    const fetching = this.#fetching(file, scope, name)
    if (of === 'peer' && fetching.isPointless) throw blobUnavailable(file, name, false)
    const fetch = (): Promise<FetchedPiece> => fetching.piece(0, this.#stop.signal, of === 'client')
    const fetched = await this.#arrivingSmall.get(file, of, fetch)
    return fetched ? new BufferedBytes(fetched.bytes, fetched.source) : this.open(file, scope)
  }

  // Transfers

  /** Returns undefined if the cache has no room for the blob, or its disk accepts no writes. */
  #begin(stored: StoredBlob, scope: string, name: string): Promise<Transfer | undefined> {
    const running = this.#transfers.get(stored.digest)
    if (running) return Promise.resolve(running)
    const starting =
      this.#starting.get(stored.digest) ??
      this.#start(stored, scope, name).finally(() => this.#starting.delete(stored.digest))
    this.#starting.set(stored.digest, starting)
    return starting
  }

  async #start(stored: StoredBlob, scope: string, name: string): Promise<Transfer | undefined> {
    const room = this.#cache.reserve(stored.size)
    if (!room) return undefined
    const partial = await this.#cache.partial(stored).catch((error: unknown) => {
      room.release()
      if (!isDiskFailure(error)) throw error
    })
    if (!partial) return undefined
    const { clock = patientClock, random = Math.random, verify = verifyPiece, lingerMs } = this.#options
    const parts = {
      stored,
      scope,
      name,
      partial,
      swarm: this.#swarm,
      primary: this.#primary,
      budget: this.#budget,
      rebuilder: this.#options.rebuilder,
      clock,
      random,
      verify,
    }
    const transfer = new Transfer({ ...parts, ...(lingerMs === undefined ? {} : { lingerMs }) })
    this.#transfers.set(stored.digest, transfer)
    const ending = transfer.done.then((outcome) => {
      if (outcome === 'complete') room.keep(stored)
      else room.release()
      this.#transfers.delete(stored.digest)
      this.#ending.delete(ending)
    })
    this.#ending.add(ending)
    return transfer
  }

  #holdings(): LocalBlobs {
    const primary = this.#primary
    return {
      disk: this.#cache.disk,
      get reachable() {
        return primary.reachable
      },
      holds: (digest) => this.#cache.has(digest) && !this.#repairing.has(digest),
      transfer: (digest) => this.#transfers.get(digest),
      begin: (stored, scope) => this.#begin(stored, scope, stored.digest),
      small: (stored, scope) => this.#small(stored, scope, stored.digest, 'peer'),
      guess: (stored, scope) => this.#guess(stored, scope),
      guessed: this.#guessed,
    }
  }
}

function emptyBytes(file: StoredBlob): Bytes {
  if (file.root !== EMPTY_ROOT) throw new RegistryError('corrupt', `The record of ${file.digest} contradicts itself`)
  return new BufferedBytes(new Uint8Array(0), 'cache')
}

function readOnly(): RegistryError {
  return new RegistryError('unsupported', 'A node keeps no bytes of its own: writes go to the primary')
}
