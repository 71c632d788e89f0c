/**
 * Hashes a body that is being written to a file. A short body is hashed at once. A long one would keep the main thread from answering
 * requests for 2 ms per MiB, so a thread reads it back from the file, close behind the writer and therefore from the system's memory.
 */
import type { HashName, StoredBlob } from '../../contract/records/files.js'
import { type HashedBlob, Hasher } from './hashing.js'
import { type HashingSession, openHashingSession } from './hashing-threads.js'

/** The main thread hashes bodies up to this size. A thread begins again with the first byte. */
export const HASHED_AT_ONCE_BYTES = 2 * 1024 * 1024
/** Bytes in one order to a thread. Files that share a thread take turns. */
const STEP_BYTES = 4 * 1024 * 1024

export class FileHasher {
  readonly #hashes: readonly HashName[]
  readonly #expected: StoredBlob | undefined
  /** undefined once the body is too long. */
  #here: Hasher | undefined
  #session: HashingSession | undefined
  #size = 0
  #written = 0
  #ordered = 0
  #following: Promise<void> | undefined
  /** The order that the thread is working on. */
  #step: Promise<unknown> | undefined
  #isClosed = false

  constructor(hashes: readonly HashName[] = [], expected?: StoredBlob) {
    this.#hashes = hashes
    this.#expected = expected
    this.#here = new Hasher(hashes, expected)
  }

  /** Length of the body so far. */
  get size(): number {
    return this.#size
  }

  has(hashes: readonly HashName[]): boolean {
    return hashes.every((name) => this.#hashes.includes(name))
  }

  update(chunk: Uint8Array): void {
    this.#size += chunk.length
    if (this.#size > HASHED_AT_ONCE_BYTES) this.#here = undefined
    this.#here?.update(chunk)
  }

  /** Counts bytes that are in the file already, and leaves them to a thread. */
  skip(bytes: number): void {
    this.#size += bytes
    this.#here = undefined
  }

  /** Says how many bytes of the body its file holds by now. */
  wrote(path: string, bytes: number): void {
    if (this.#here || this.#isClosed) return
    this.#session ??= openHashingSession({ path, hashes: this.#hashes, expected: this.#expected })
    this.#written = bytes
    if (this.#following || bytes - this.#ordered < STEP_BYTES) return
    this.#following = this.#follow(this.#session)
    // `finish` reports the failure.
    this.#following.catch(() => undefined)
  }

  /** Resolves when the thread is within a step of this position, which must have been written. */
  async reached(position: number): Promise<void> {
    while (this.#following && this.#ordered < position) await this.#step
  }

  /** Call it once, after the whole body was written. Throws `corrupt` if another blob was expected. */
  async finish(): Promise<HashedBlob> {
    if (this.#here) return this.#here.finish()
    await this.#following
    const hashed = this.#written === this.#size && (await this.#session?.hashUpTo(this.#size, true))
    if (!hashed) throw new Error('a body was not written to its end before it was hashed')
    return hashed
  }

  /** Always call this last. */
  close(): void {
    if (!this.#isClosed) this.#session?.close()
    this.#isClosed = true
  }

  async #follow(session: HashingSession): Promise<void> {
    while (!this.#isClosed && this.#written - this.#ordered >= STEP_BYTES) {
      this.#ordered += STEP_BYTES
      this.#step = session.hashUpTo(this.#ordered, false)
      await this.#step
    }
    this.#following = undefined
  }
}
