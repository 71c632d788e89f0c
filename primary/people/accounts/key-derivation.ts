/**
 * Derives keys with scrypt and checks imported hashes, one at a time, in a separate thread (scrypt-worker.ts) that starts on first
 * use. The queue is short, since each key takes 80 ms; when it is full, clients are told to retry later.
 */
import type { ScryptOptions } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface ScryptRequest {
  password: string
  salt: Uint8Array
  /** Length of the key. */
  bytes: number
  options: ScryptOptions
}

/** The key is one byte: 1 if the password matches the hash of another registry (foreign/hash.ts). */
interface ForeignRequest {
  password: string
  foreign: string
}

export type KeyRequest = { id: number } & (ScryptRequest | ForeignRequest)

export type KeyResult = { id: number; key: Uint8Array } | { id: number; failure: string }

interface Waiting {
  resolve: (key: Buffer) => void
  reject: (error: unknown) => void
}

const MAX_WAITING = 64
/** Roughly the time that a full queue needs. */
const RETRY_SECONDS = 5

export class KeyDerivation {
  readonly #waiting = new Map<number, Waiting>()
  #worker: Worker | undefined
  #id = 0

  /** Throws `throttled` when the queue is full. Callers use it before they do any other work. */
  refuseWhenFull(): void {
    if (this.#waiting.size <= MAX_WAITING) return
    // Spreads the retries over time.
    const retryAfter = RETRY_SECONDS + Math.floor(Math.random() * RETRY_SECONDS)
    throw new RegistryError('throttled', 'Too many passwords are being checked at the moment', { retryAfter })
  }

  /** Throws `throttled`. */
  async key(request: ScryptRequest | ForeignRequest): Promise<Buffer> {
    this.refuseWhenFull()
    const worker = this.#running()
    const id = ++this.#id
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject })
      // Pending work keeps the process alive; an idle thread does not.
      worker.ref()
      worker.postMessage({ ...request, id })
    })
  }

  #running(): Worker {
    if (this.#worker) return this.#worker
    const worker = new Worker(new URL('./scrypt-worker.js', import.meta.url))
    worker.unref()
    worker.on('message', (derived: KeyResult) => this.#take(worker, derived))
    worker.on('error', (error) => this.#lose(worker, error))
    worker.on('exit', () => this.#lose(worker, new Error('the thread for passwords ended')))
    this.#worker = worker
    return worker
  }

  #take(worker: Worker, derived: KeyResult): void {
    const waiting = this.#waiting.get(derived.id)
    this.#waiting.delete(derived.id)
    if (this.#waiting.size === 0) worker.unref()
    if ('key' in derived) waiting?.resolve(Buffer.from(derived.key))
    else waiting?.reject(new Error(derived.failure))
  }

  /** Discards a failed thread. The next request starts a new one. */
  #lose(worker: Worker, error: unknown): void {
    if (this.#worker !== worker) return
    this.#worker = undefined
    for (const waiting of this.#waiting.values()) waiting.reject(error)
    this.#waiting.clear()
  }
}
