/**
 * The content store of a primary, which can move its bytes to another place while it is used. The old place has everything until the new
 * one does, so a move can be interrupted, repeated or given up at any time:
 *
 * 1. All blobs are copied. Blobs that are written meanwhile are noted, and copied afterwards.
 * 2. From then on, a write is acknowledged only when both places have the bytes.
 * 3. The new place is compared with the records.
 * 4. The database names the new place, and this store uses it.
 */

import type { Digest, HashName, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isUnreadable } from '../../../protocol/stores/blobs/descriptor.js'
import type { ContentStore, ListedBlob, Upload, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import { isWhole } from './whole.js'

export interface MoveOptions {
  /** Called when the new place has all that it will get. It may throw; otherwise it names the new place in the database. */
  onSwitch: () => Promise<void>
  /** Called after each blob. */
  onProgress: (done: MoveProgress) => void
  /** Called for a blob whose bytes are damaged at the old place. It is not copied. */
  onDamaged: (digest: Digest) => void
  signal: AbortSignal
}

export interface MoveProgress {
  /** Blobs that the new place has. */
  files: number
  /** Number of these that had to be copied. */
  copied: number
  bytes: number
}

/** What the primary does about blobs that the store has lost. */
export interface LossHandling {
  /** Tries to write the blob again, and returns whether that succeeded. */
  recover(stored: StoredBlob, scope: string): Promise<boolean>
  onWritten(digest: Digest): void
}

const AT_ONCE = 8

export class MovableStore implements ContentStore {
  #store: ContentStore
  /** Uploads that began there also end there. */
  #previous: ContentStore | undefined
  /** During a move: blobs that were written since it began, and not copied yet. */
  #written: Set<Digest> | undefined
  /** At the end of a move: the place that must have each further blob, too. */
  #next: ContentStore | undefined
  #losses: LossHandling | undefined

  constructor(store: ContentStore, previous: ContentStore | undefined) {
    this.#store = store
    this.#previous = previous
  }

  /** Whether other machines can read the bytes. Only a store on this machine's disk has packs. */
  get isInBucket(): boolean {
    return this.#store.packOf === undefined
  }

  handleLosses(losses: LossHandling): void {
    this.#losses = losses
  }

  async move(to: ContentStore, options: MoveOptions): Promise<MoveProgress> {
    if (this.#written) throw new RegistryError('conflict', 'The files are being moved already')
    const written = new Set<Digest>()
    this.#written = written
    const from = this.#store
    const done: MoveProgress = { files: 0, copied: 0, bytes: 0 }
    try {
      await this.#copyAll(from, to, from.list(), done, options)
      while (written.size > AT_ONCE) await this.#copyAll(from, to, taken(written), done, options)
      this.#next = to
      while (written.size > 0) await this.#copyAll(from, to, taken(written), done, options)
      options.signal.throwIfAborted()
      await options.onSwitch()
      this.#store = to
      this.#previous = from
      return done
    } finally {
      this.#written = undefined
      this.#next = undefined
    }
  }

  async probe(): Promise<void> {
    await this.#store.probe?.()
  }

  open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    return this.#store.open(file, scope).catch(async (error: unknown) => {
      const isLost = (error instanceof RegistryError && error.code === 'blob_missing') || isUnreadable(error)
      if (!isLost || !(await this.#losses?.recover(file, scope))) throw error
      return this.#store.open(file, scope)
    })
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    try {
      return this.#store.ready?.(file, scope)
    } catch (error) {
      if (isUnreadable(error)) return undefined
      throw error
    }
  }

  check(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    return this.#store.check(stored, scope, signal)
  }

  packOf(digest: Digest): string | undefined {
    return this.#store.packOf?.(digest)
  }

  leaves(stored: StoredBlob): Promise<Uint8Array> {
    return this.#store.leaves(stored)
  }

  has(digest: Digest): Promise<boolean> {
    return this.#store.has(digest)
  }

  unverified(digest: Digest, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    return this.#store.unverified(digest, signal)
  }

  list(): AsyncIterable<ListedBlob> {
    return this.#store.list()
  }

  delete(digest: Digest, writtenBeforeMs?: number): Promise<boolean> {
    return this.#store.delete(digest, writtenBeforeMs)
  }

  async write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    const store = this.#store
    return this.#settled(store, await store.write(body, options))
  }

  async begin(id?: string): Promise<Upload> {
    const store = this.#store
    return this.#upload(store, await store.begin(id))
  }

  async resume(id: string): Promise<Upload | undefined> {
    for (const store of [this.#store, this.#previous]) {
      const upload = await store?.resume(id)
      if (store && upload) return this.#upload(store, upload)
    }
    return undefined
  }

  async expireUploads(beforeMs: number): Promise<number> {
    const expired = await this.#store.expireUploads(beforeMs)
    // The old place may not exist any more, and nobody needs what is left there.
    const before = await this.#previous?.expireUploads(beforeMs).catch(() => 0)
    return expired + (before ?? 0)
  }

  #upload(store: ContentStore, upload: Upload): Upload {
    return {
      id: upload.id,
      get offset() {
        return upload.offset
      },
      append: (body, options) => upload.append(body, options),
      commit: async (options: { hashes?: readonly HashName[] }) => this.#settled(store, await upload.commit(options)),
      abort: () => upload.abort(),
    }
  }

  /** A blob is acknowledged only when the place that is used from then on has it. */
  async #settled(store: ContentStore, stored: StoredBlob): Promise<StoredBlob> {
    const next = store === this.#store ? this.#next : this.#store
    if (next) await copy(store, next, stored.digest)
    else this.#written?.add(stored.digest)
    this.#losses?.onWritten(stored.digest)
    return stored
  }

  async #copyAll(
    from: ContentStore,
    to: ContentStore,
    blobs: AsyncIterable<{ digest: Digest; size?: number }>,
    done: MoveProgress,
    { onProgress, onDamaged, signal }: MoveOptions,
  ): Promise<void> {
    const left = blobs[Symbol.asyncIterator]()
    const work = async (): Promise<void> => {
      for (let next = await left.next(); !next.done; next = await left.next()) {
        signal.throwIfAborted()
        const { digest, size = 0 } = next.value
        // What an earlier move left there may have been damaged since.
        if ((await to.has(digest)) && !(await isWhole(to, digest, signal))) await to.delete(digest)
        const outcome = await copy(from, to, digest, signal)
        if (outcome === 'damaged') onDamaged(digest)
        // A blob that was noted while it was written may have been listed, too.
        if (outcome === 'copied' || (outcome === 'held' && next.value.size !== undefined)) done.files++
        if (outcome === 'copied') {
          done.copied++
          done.bytes += size
        }
        onProgress(done)
      }
    }
    try {
      await Promise.all(Array.from({ length: AT_ONCE }, work))
    } finally {
      await left.return?.()
    }
  }
}

async function copy(
  from: ContentStore,
  to: ContentStore,
  digest: Digest,
  signal?: AbortSignal,
): Promise<'held' | 'copied' | 'deleted' | 'damaged'> {
  if (await to.has(digest)) return 'held'
  try {
    const body = from.unverified(digest, signal)
    const stored = await to.write(body, { limit: Number.MAX_SAFE_INTEGER, ...(signal && { signal }) })
    if (stored.digest === digest) return 'copied'
    await to.delete(stored.digest)
    return 'damaged'
  } catch (error) {
    if (error instanceof RegistryError && error.code === 'blob_missing') return 'deleted'
    if (isUnreadable(error)) return 'damaged'
    throw error
  }
}

async function* taken(digests: Set<Digest>): AsyncGenerator<{ digest: Digest }, void, undefined> {
  for (const digest of [...digests]) {
    yield { digest }
    digests.delete(digest)
  }
}
