/** Blobs on a simulated disk: small ones, synced before they are acknowledged. */

import type { OwnBlobs } from '../../node/disk/disk.js'
import type { IncomingBlob, Store } from '../../node/mesh/fetching/store.js'
import type { Digest, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { BlobPiece } from '../../protocol/stores/blobs/piece.js'
import type { ListedBlob } from '../../protocol/stores/blobs/store.js'
import { MemoryBlobs } from '../support/memory-blobs.js'

export class KeptBlobs extends MemoryBlobs implements OwnBlobs {
  async start(): Promise<void> {
    // There is nothing to load.
  }

  async close(): Promise<void> {
    // There is nothing to close.
  }

  /** All blobs have the same age, so that histories can be repeated. */
  override async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    for await (const listed of super.list()) yield { ...listed, writtenAtMs: 0 }
  }

  override async delete(): Promise<boolean> {
    return false
  }

  override async expireUploads(): Promise<number> {
    return 0
  }
}

/** A cache for small blobs without a limit. */
export class KeptCache implements Store {
  readonly #blobs = new KeptBlobs()
  readonly #kept = new Set<Digest>()
  readonly disk = {
    piece: async (stored: StoredBlob): Promise<BlobPiece> => ({
      bytes: await collect((await this.#blobs.open(stored)).read()),
      proof: new Uint8Array(0),
    }),
  }

  repairWith(): void {
    // Only real disks damage their content.
  }

  has(digest: Digest): boolean {
    return this.#kept.has(digest)
  }

  async open(file: RecordedFile | StoredBlob): Promise<Bytes | undefined> {
    return this.has(file.digest) ? this.#blobs.open(file) : undefined
  }

  async take(body: AsyncIterable<Uint8Array>): Promise<void> {
    this.#kept.add((await this.#blobs.write(body, { limit: Number.POSITIVE_INFINITY })).digest)
  }

  reserve(size: number): ReturnType<Store['reserve']> {
    return { size, keep: ({ digest }) => void this.#kept.add(digest), release: () => undefined }
  }

  async keep(stored: StoredBlob, bytes: Uint8Array): Promise<void> {
    await this.#blobs.write(singleChunk(bytes), { limit: stored.size })
    this.#kept.add(stored.digest)
  }

  partial(): Promise<IncomingBlob> {
    return Promise.reject(new RegistryError('unsupported', 'Simulated blobs are small'))
  }
}
