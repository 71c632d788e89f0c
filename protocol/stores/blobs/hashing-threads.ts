/** The threads that hash large uploads (hashing-worker.ts). A thread starts when it is needed, and ends when it has had no file for a while. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { HashName, StoredBlob } from '../../contract/records/files.js'
import { type ErrorKind, RegistryError } from '../../runtime/errors.js'
import type { HashedBlob } from './hashing.js'

export interface FileToHash {
  path: string
  hashes: readonly HashName[]
  expected?: StoredBlob | undefined
}

/** Asks for the bytes of a file before `upTo` to be hashed. A thread that does not know the `id` begins with the first byte. */
export interface HashingOrder extends FileToHash {
  id: number
  upTo: number
  isLast: boolean
}

export interface HashingAnswer {
  /** The answer to the last order. */
  hashed?: HashedBlob
  failure?: { kind: ErrorKind; message: string; code: string | undefined }
}

/** The place of one file in a thread. */
export interface HashingSession {
  hashUpTo(upTo: number, isLast: boolean): Promise<HashedBlob | undefined>
  close(): void
}

const THREADS = Math.min(4, availableParallelism())
const IDLE_MS = 10_000

class HashingThread {
  /** Number of open sessions. */
  files = 0
  #worker: Worker | undefined
  /** The worker answers in the order of the orders. */
  #waiting: { resolve(answer: HashingAnswer): void; reject(error: unknown): void }[] = []
  #idle: NodeJS.Timeout | undefined

  ask(order: HashingOrder): Promise<HashingAnswer> {
    clearTimeout(this.#idle)
    this.#worker ??= this.#start()
    this.#worker.ref()
    this.#worker.postMessage(order)
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }))
  }

  forget(id: number): void {
    this.#worker?.postMessage({ forget: id })
    if (--this.files > 0) return
    clearTimeout(this.#idle)
    this.#idle = setTimeout(() => this.#end(new Error('the thread for hashing was ended')), IDLE_MS).unref()
  }

  #start(): Worker {
    const worker = new Worker(new URL('./hashing-worker.js', import.meta.url))
    worker.on('message', (answer: HashingAnswer) => {
      if (this.#worker !== worker) return
      this.#waiting.shift()?.resolve(answer)
      if (this.#waiting.length === 0) worker.unref()
    })
    return worker.on('error', (error) => this.#worker === worker && this.#end(error))
  }

  #end(reason: unknown): void {
    void this.#worker?.terminate()
    this.#worker = undefined
    for (const { reject } of this.#waiting.splice(0)) reject(reason)
  }
}

const threads = Array.from({ length: THREADS }, () => new HashingThread())
let lastId = 0

/** Gives a file to the thread that has the fewest. The caller must close the session. */
export function openHashingSession(file: FileToHash): HashingSession {
  const thread = threads.reduce((best, other) => (other.files < best.files ? other : best))
  const id = ++lastId
  thread.files++
  return {
    async hashUpTo(upTo, isLast) {
      const { hashed, failure } = await thread.ask({ ...file, id, upTo, isLast })
      if (failure) throw new RegistryError(failure.kind, failure.message, failure.code ? { code: failure.code } : {})
      return hashed
    },
    close: () => thread.forget(id),
  }
}
