/** A content store in memory, for tests. Uploads survive as long as this object, which takes the place of the disk. */
import { randomBytes } from 'node:crypto'
import type { Digest, HashName, StoredBlob } from '../../protocol/contract/records/files.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Hasher } from '../../protocol/stores/blobs/hashing.js'
import { isUploadId } from '../../protocol/stores/blobs/layout.js'
import type { ContentStore, ListedBlob, Upload, WriteOptions } from '../../protocol/stores/blobs/store.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'
import { absent } from '../../protocol/stores/disk/trees.js'

interface MemoryBlob {
  bytes: Uint8Array
  leaves: Uint8Array
  writtenAtMs: number
}

interface MemoryUpload {
  chunks: Uint8Array[]
  grownAtMs: number
}

export class MemoryBlobs implements ContentStore {
  readonly #blobs = new Map<Digest, MemoryBlob>()
  readonly #uploads = new Map<string, MemoryUpload>()

  async open(file: StoredBlob): Promise<Bytes> {
    return new BufferedBytes(this.#held(file).bytes, 'cache')
  }

  ready({ digest }: StoredBlob): Bytes | undefined {
    const held = this.#blobs.get(digest)
    return held && new BufferedBytes(held.bytes, 'cache')
  }

  async *check(stored: StoredBlob): AsyncGenerator<Uint8Array, void, undefined> {
    yield* new BufferedBytes(this.#held(stored).bytes, 'cache').read()
  }

  async *unverified(digest: Digest): AsyncGenerator<Uint8Array, void, undefined> {
    const held = this.#blobs.get(digest)
    if (!held) throw absent(digest)
    yield* new BufferedBytes(held.bytes, 'cache').read()
  }

  async leaves(stored: StoredBlob): Promise<Uint8Array> {
    return stored.size === 0 ? new Uint8Array(0) : this.#held(stored).leaves
  }

  async has(digest: Digest): Promise<boolean> {
    return this.#blobs.has(digest)
  }

  async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    for (const [digest, { bytes, writtenAtMs }] of [...this.#blobs]) yield { digest, size: bytes.length, writtenAtMs }
  }

  async delete(digest: Digest, writtenBeforeMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const held = this.#blobs.get(digest)
    return held !== undefined && held.writtenAtMs < writtenBeforeMs && this.#blobs.delete(digest)
  }

  async write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    const chunks: Uint8Array[] = []
    for await (const chunk of bounded(body, options.limit, options.signal)) chunks.push(Uint8Array.from(chunk))
    return this.#keep(chunks, options.hashes, options.expected)
  }

  async begin(id = randomBytes(16).toString('hex')): Promise<Upload> {
    if (!isUploadId(id))
      throw new RegistryError('invalid', 'An upload is named by 1 to 64 lowercase hexadecimal digits')
    if (this.#uploads.has(id)) throw new RegistryError('conflict', 'An upload of this name has already begun')
    this.#uploads.set(id, { chunks: [], grownAtMs: Date.now() })
    return this.#upload(id)
  }

  async resume(id: string): Promise<Upload | undefined> {
    return this.#uploads.has(id) ? this.#upload(id) : undefined
  }

  async expireUploads(beforeMs: number): Promise<number> {
    const idle = [...this.#uploads].filter(([, { grownAtMs }]) => grownAtMs < beforeMs)
    for (const [id] of idle) this.#uploads.delete(id)
    return idle.length
  }

  #upload(id: string): Upload {
    const held = (): MemoryUpload => {
      const upload = this.#uploads.get(id)
      if (!upload) throw new RegistryError('missing', 'There is no such upload')
      return upload
    }
    return {
      id,
      get offset() {
        return sizeOf(held().chunks)
      },
      append: async (body: AsyncIterable<Uint8Array>, options: WriteOptions) => {
        const upload = held()
        const before = upload.chunks.length
        try {
          for await (const chunk of bounded(body, options.limit - sizeOf(upload.chunks), options.signal))
            upload.chunks.push(Uint8Array.from(chunk))
        } catch (error) {
          if (error instanceof RegistryError && error.kind === 'too_large') upload.chunks.splice(before)
          throw error
        } finally {
          upload.grownAtMs = Date.now()
        }
        return sizeOf(upload.chunks)
      },
      commit: async (options: { hashes?: readonly HashName[] }) => {
        const stored = this.#keep(held().chunks, options.hashes)
        this.#uploads.delete(id)
        return stored
      },
      abort: async () => {
        this.#uploads.delete(id)
      },
    }
  }

  #held(stored: StoredBlob): MemoryBlob {
    const held = this.#blobs.get(stored.digest)
    if (!held) throw absent(stored.digest)
    return held
  }

  #keep(chunks: Uint8Array[], hashes: readonly HashName[] = [], expected?: StoredBlob): StoredBlob {
    const hasher = new Hasher(hashes, expected)
    for (const chunk of chunks) hasher.update(chunk)
    const { stored, leaves } = hasher.finish()
    this.#blobs.set(stored.digest, { bytes: Buffer.concat(chunks), leaves, writtenAtMs: Date.now() })
    return stored
  }
}

function sizeOf(chunks: Uint8Array[]): number {
  return chunks.reduce((size, chunk) => size + chunk.length, 0)
}
