/**
 * The content store as a worker sees it. Packs have exactly one writer, and only that one can repair a file, so the primary reads and writes
 * the bytes, a piece at a time. It keeps nothing open between two calls, so a lost worker leaves at most an upload behind, which expires.
 */
import type { Digest, HashName, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { ByteRange, Bytes } from '../../../protocol/runtime/bytes.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs, Upload, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import type { Remote } from './channel.js'

/** Requests wait while the primary copies a piece. */
const PIECE_BYTES = 512 * 1024

export type StoreAsks = ReturnType<typeof storeAnswers>

export function storeAnswers(blobs: Blobs) {
  const uploadOf = async (id: string): Promise<Upload> => {
    const upload = await blobs.resume(id)
    if (upload) return upload
    throw new RegistryError('unavailable', 'The upload of a worker is gone')
  }
  return {
    hasBlob: (digest: Digest) => blobs.has(digest),
    readBlob: async (file: RecordedFile | StoredBlob, scope: string, range: ByteRange): Promise<Uint8Array> =>
      collect((await blobs.open(file, scope)).read(range), PIECE_BYTES),
    writeBlob: (bytes: Uint8Array, hashes: readonly HashName[]) =>
      blobs.write(singleChunk(bytes), { hashes, limit: bytes.length }),
    beginBlob: async () => (await blobs.begin()).id,
    appendToBlob: async (id: string, bytes: Uint8Array) =>
      (await uploadOf(id)).append(singleChunk(bytes), { limit: Number.MAX_SAFE_INTEGER }),
    commitBlob: async (id: string, hashes: readonly HashName[]) => (await uploadOf(id)).commit({ hashes }),
  }
}

export class PrimaryBlobs implements Blobs {
  readonly #primary: Remote<StoreAsks>

  constructor(primary: Remote<StoreAsks>) {
    this.#primary = primary
  }

  has(digest: Digest): Promise<boolean> {
    return this.#primary.hasBlob(digest)
  }

  /** The first piece comes at once, which shows that the blob is there. Most blobs have no other. */
  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    const { size } = file
    const piece = (start: number, end: number) => this.#primary.readBlob(file, scope, { start, end })
    const first = await piece(0, Math.min(size, PIECE_BYTES))
    return {
      size,
      source: 'primary',
      async *read({ start, end }: ByteRange = { start: 0, end: size }, signal?: AbortSignal) {
        for (let at = start; at < end;) {
          signal?.throwIfAborted()
          const next = Math.min(end, at - (at % PIECE_BYTES) + PIECE_BYTES)
          yield next <= first.length ? first.subarray(at, next) : await piece(at, next)
          at = next
        }
      },
    }
  }

  async write(body: AsyncIterable<Uint8Array>, { hashes = [], limit, signal }: WriteOptions): Promise<StoredBlob> {
    const primary = this.#primary
    const held: Buffer[] = []
    let [size, sent] = [0, 0]
    let id: string | undefined
    for await (const chunk of body) {
      signal?.throwIfAborted()
      size += chunk.length
      if (size > limit) throw new RegistryError('too_large', `The file is larger than ${limit} bytes`)
      held.push(Buffer.from(chunk))
      if (size - sent < PIECE_BYTES) continue
      id ??= await primary.beginBlob()
      sent = await primary.appendToBlob(id, Buffer.concat(held.splice(0)))
    }
    if (id === undefined) return primary.writeBlob(Buffer.concat(held), hashes)
    if (size > sent) await primary.appendToBlob(id, Buffer.concat(held))
    return primary.commitBlob(id, hashes)
  }

  begin(): Promise<Upload> {
    return Promise.reject(new RegistryError('unsupported', 'A worker takes no uploads'))
  }

  resume(): Promise<Upload | undefined> {
    return this.begin()
  }
}
