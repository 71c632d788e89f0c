/** The blobs of a node together with those published at it, which are read from their own store, since they may not exist anywhere else. */

import type { Digest, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import type { Blobs, Upload, WriteOptions } from '../../protocol/stores/blobs/store.js'
import type { OwnBlobs } from '../disk/disk.js'

export class ReceivedBlobs implements Blobs {
  readonly #received: OwnBlobs
  readonly #others: Pick<Blobs, 'open' | 'ready' | 'has' | 'settled'>
  readonly #here = new Set<Digest>()

  constructor(received: OwnBlobs, others: Pick<Blobs, 'open' | 'ready' | 'has' | 'settled'>) {
    this.#received = received
    this.#others = others
  }

  async start(): Promise<void> {
    for await (const { digest } of this.#received.list()) this.#here.add(digest)
  }

  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    if (!this.#here.has(file.digest)) return this.#others.open(file, scope)
    if (await this.#received.has(file.digest)) return this.#received.open(file, scope)
    this.#here.delete(file.digest)
    return this.#others.open(file, scope)
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    return this.#here.has(file.digest) ? undefined : this.#others.ready?.(file, scope)
  }

  async has(digest: Digest): Promise<boolean> {
    return this.#here.has(digest) || this.#others.has(digest)
  }

  async settled(digest: Digest): Promise<void> {
    await this.#others.settled?.(digest)
  }

  async write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    return this.#remember(await this.#received.write(body, options))
  }

  async begin(id?: string): Promise<Upload> {
    return this.#upload(await this.#received.begin(id))
  }

  async resume(id: string): Promise<Upload | undefined> {
    const upload = await this.#received.resume(id)
    return upload && this.#upload(upload)
  }

  #upload(upload: Upload): Upload {
    return {
      id: upload.id,
      get offset() {
        return upload.offset
      },
      append: (body, options) => upload.append(body, options),
      commit: async (options) => this.#remember(await upload.commit(options)),
      abort: () => upload.abort(),
    }
  }

  #remember(stored: StoredBlob): StoredBlob {
    this.#here.add(stored.digest)
    return stored
  }
}
