/**
 * Stores blobs in files (see blobs/layout.ts): the primary's content store, and the storage below a node's cache. A blob is durable when the
 * write returns, and all bytes are checked against the blob's record before they are returned. This class does not track its size and
 * evicts nothing.
 */

import { LEAF_BYTES, leafCount, pieceLevel } from '../../contract/log/merkle.js'
import type { Digest, RecordedFile, StoredBlob } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { closeFile, openFile, readFully, type Sync, syncToDisk } from '../blobs/descriptor.js'
import { PACKED_BYTES } from '../blobs/layout.js'
import type { BlobPiece } from '../blobs/piece.js'
import type { ContentStore, ListedBlob, Upload, WriteOptions } from '../blobs/store.js'
import type { PackDamage } from '../packs/damage.js'
import { BufferedBytes, openBytes, type Reading, readyBytes } from './disk-bytes.js'
import { type BlobDamage, Healing, type Repair } from './healing.js'
import { OpenFiles } from './open-files.js'
import { PartialBlob } from './partial.js'
import { RecentBlobs } from './recent.js'
import { RunningWork } from './running.js'
import { Shelf } from './shelf.js'
import { absent, Trees } from './trees.js'
import { Trust } from './trust.js'
import { unpack } from './unpack.js'
import { Uploads } from './uploads.js'
import { BufferPool, READ_BYTES, storeBody, storeVerified, WRITE_BYTES } from './writing.js'

export interface DiskBlobsOptions {
  /** The X-Cairn-Source of bytes from this store. Default `cache`; the primary uses `primary`. */
  source?: Bytes['source']
  /** Fetches correct bytes when those on disk are damaged. Default: no repair. */
  repair?: Repair
  /** Timeout for one repair request. Default 30 s. */
  repairTimeoutMs?: number
  /** Called for every damage that is found, repaired or not. */
  onDamage?: (damage: BlobDamage) => void
  /** How long a verified blob is read without hashing it again, as long as its file is unchanged. Default 1 h. */
  reverifyMs?: number
  /** Memory for hash trees, 64 bytes per leaf. Default 32 MiB, enough for 32 GiB of blobs. */
  treeBytes?: number
  /** Memory for small blobs that were read recently. Default 16 MiB. */
  recentBytes?: number
  /** Milliseconds since 1970, by the clock that sets the times of files. It also dates packed blobs. */
  now?: () => number
  /** Makes bytes and names durable. Tests replace it to simulate failures. */
  sync?: Sync
  /** With false, every blob gets a file of its own, which releases without packs can read. Default true. */
  usesPacks?: boolean
  /** Receives errors of background work. */
  onFault?: (error: unknown) => void
}

/** Number of files kept open for clients that read parts of them. */
const OPEN_FILES = 64

export class DiskBlobs implements ContentStore {
  readonly #shelf: Shelf
  readonly #recent: RecentBlobs
  readonly #buffers = new BufferPool(WRITE_BYTES)
  readonly #running = new RunningWork()
  readonly #reading: Reading
  readonly #uploads: Uploads

  /** Only one process at a time may use the folder. */
  constructor(folder: string, options: DiskBlobsOptions = {}) {
    const {
      reverifyMs = 3_600_000,
      now = Date.now,
      sync = syncToDisk,
      usesPacks = true,
      onFault = () => undefined,
    } = options
    this.#shelf = new Shelf(folder, { sync, usesPacks, onFault, reverifyMs, now })
    const trust = new Trust({ reverifyMs, now })
    this.#recent = new RecentBlobs(trust, options.recentBytes ?? 16 * 1024 * 1024)
    this.#reading = {
      shelf: this.#shelf,
      trust,
      files: new OpenFiles(this.#shelf.layout, trust, OPEN_FILES),
      trees: new Trees(this.#shelf, options.treeBytes ?? 32 * 1024 * 1024),
      healing: new Healing(this.#shelf, this.#buffers, {
        ...(options.repair && { repair: options.repair }),
        repairTimeoutMs: options.repairTimeoutMs ?? 30_000,
        onDamage: options.onDamage ?? (() => undefined),
      }),
      buffers: new BufferPool(READ_BYTES),
      source: options.source ?? 'cache',
    }
    this.#uploads = new Uploads(this.#shelf, this.#buffers, (work) => this.#running.run(work))
  }

  /** Creates the folders and removes incomplete files that a crash left behind. */
  async start(): Promise<void> {
    await this.#shelf.start()
  }

  /** Waits for writes in progress. Reads in progress can continue to their end. */
  async close(): Promise<void> {
    this.#reading.files.close()
    await this.#running.close()
    this.#uploads.close()
    await this.#shelf.close()
  }

  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    const bytes = await openBytes(this.#reading, file, scope)
    if (bytes.whole) this.#recent.add(file, bytes)
    return bytes
  }

  /** Bytes in memory were verified when they were read. Bytes of a pack or of an open file are verified as usual. */
  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    return this.#recent.get(file) ?? this.#readyInPack(file) ?? readyBytes(this.#reading, file, scope)
  }

  async *check(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    this.#reading.trust.forget(stored.root)
    this.#reading.files.forget(stored.digest)
    const bytes = await openBytes(this.#reading, stored, scope, true)
    yield* bytes.read(undefined, signal)
  }

  async has(digest: Digest): Promise<boolean> {
    return this.#shelf.has(digest)
  }

  async write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    return this.#running.run(() => storeBody(this.#shelf, this.#buffers, body, options))
  }

  /** Stores a blob of at most 256 KiB whose bytes were already checked against its record. */
  async put(digest: Digest, bytes: Uint8Array): Promise<void> {
    await this.#running.run(() => storeVerified(this.#shelf, digest, bytes))
  }

  async begin(id?: string): Promise<Upload> {
    return this.#uploads.begin(id)
  }

  async resume(id: string): Promise<Upload | undefined> {
    return this.#uploads.resume(id)
  }

  async expireUploads(beforeMs: number): Promise<number> {
    return this.#uploads.expire(beforeMs)
  }

  async delete(digest: Digest, writtenBeforeMs?: number): Promise<boolean> {
    const removed = await this.#running.run(() => this.#shelf.remove(digest, writtenBeforeMs))
    if (removed) this.#forget(digest)
    return removed
  }

  async *unverified(digest: Digest, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const descriptor = await openFile(this.#shelf.layout.blob(digest), 'read')
    if (descriptor === undefined) {
      const packed = await this.#shelf.packs.unverified(digest)
      if (!packed) throw absent(digest)
      if (packed.length > 0) yield packed
      return
    }
    const buffer = this.#reading.buffers.take()
    try {
      for (let at = 0; ;) {
        signal?.throwIfAborted()
        const filled = await readFully(descriptor, buffer, at)
        if (filled > 0) yield buffer.subarray(0, filled)
        if (filled < buffer.length) return
        at += filled
      }
    } finally {
      this.#reading.buffers.give(buffer)
      await closeFile(descriptor)
    }
  }

  list(): AsyncIterable<ListedBlob> {
    return this.#shelf.list()
  }

  /** Total size of all blobs and trees. Reads every folder, so callers that need it often should keep their own count. */
  async used(): Promise<number> {
    return this.#shelf.used()
  }

  /** Disk space that packs may go on taking beyond the size of their blobs. */
  get overheadBytes(): number {
    return this.#shelf.packs.usage.overheadBytes
  }

  /** The packs that the start found damaged or missing. */
  get damagedPacks(): readonly PackDamage[] {
    return this.#shelf.packs.damage
  }

  packOf(digest: Digest): string | undefined {
    return this.#shelf.packs.packOf(digest)
  }

  /** Call this once nothing that `damagedPacks` have lost is needed, or all of it was written again. */
  async acceptDamage(): Promise<void> {
    await this.#running.run(() => this.#shelf.packs.acceptDamage())
  }

  /** Gives the space of deleted small blobs back now, instead of some seconds later. */
  async compact(): Promise<void> {
    await this.#shelf.packs.compact()
  }

  /** Gives every packed blob a file of its own, for a release without packs. It may be interrupted and repeated. Close the store next. */
  async unpack(): Promise<void> {
    await unpack(this.#shelf)
  }

  async leaves(stored: StoredBlob): Promise<Uint8Array> {
    return stored.size === 0 ? new Uint8Array(0) : (await this.#reading.trees.get(stored)).leaves
  }

  /** A verified piece for a peer, in its own memory. Throws `invalid` if the leaves are not a piece, `corrupt`, `unavailable`. */
  async piece(
    stored: StoredBlob,
    firstLeaf: number,
    count: number,
    scope = '',
    signal?: AbortSignal,
  ): Promise<BlobPiece> {
    pieceLevel(firstLeaf, count, leafCount(stored.size))
    const start = firstLeaf * LEAF_BYTES
    const end = Math.min(start + count * LEAF_BYTES, stored.size)
    const source = await openBytes(this.#reading, stored, scope)
    const bytes = Buffer.allocUnsafeSlow(end - start)
    let filled = 0
    for await (const chunk of source.read({ start, end }, signal)) {
      bytes.set(chunk, filled)
      filled += chunk.length
    }
    const tree = await this.#reading.trees.get(stored)
    return { bytes, proof: tree.proof(firstLeaf, count) }
  }

  /** Creates a blob that is filled piece by piece. The caller must close it. */
  async partial(stored: StoredBlob): Promise<PartialBlob> {
    return this.#running.run(() => PartialBlob.create(this.#shelf, stored))
  }

  #readyInPack(stored: StoredBlob): Bytes | undefined {
    const whole = stored.size <= PACKED_BYTES ? this.#shelf.packs.readNow(stored) : undefined
    const bytes = whole && new BufferedBytes(whole, this.#reading.source)
    if (bytes) this.#recent.offer(stored, bytes)
    return bytes
  }

  #forget(digest: Digest): void {
    this.#recent.forget(digest)
    this.#reading.files.forget(digest)
  }
}
