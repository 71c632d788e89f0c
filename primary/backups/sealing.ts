/**
 * Adds blobs to a backup in threads of their own (sealing-thread.ts), since reading, hashing and encrypting a gibibyte takes seconds in which
 * the primary would answer nobody. Threads start when there is work for them.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { type ErrorKind, RegistryError } from '../../protocol/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import type { RecordedBlob } from './contents/backup-contents.js'

/** What became of a blob; `absent`: the content store lacks it. */
export type SealingOutcome = 'added' | 'absent' | 'damaged'

/** Where the files of packages are. */
export interface StoredContent {
  /** `disk`, or the URL of a bucket. */
  place: string
  /** Folder of the primary. */
  data: string
  allow: readonly string[]
  /** URL of the database, which says where blobs lie in a bucket. */
  database: string
}

export interface SealingSetup {
  /** Place of the backups, and hosts that it may have. */
  place: string
  allow: readonly string[]
  content: StoredContent
  /** Name of the recovery key. */
  key: string
  /** Its public half, base64url. */
  sealing: string
}

/** `stop`: one number, which is not 0 once the thread should give up. */
export type SealingThreadData = SealingSetup & { stop: Int32Array }
/** `end`: makes everything durable, after which the thread ends. */
export type SealingOrder = readonly RecordedBlob[] | 'end'
export type SealingAnswer = SealingOutcome[] | { message: string; kind?: ErrorKind; code?: string }

const THREADS = Math.min(4, availableParallelism())

export class Sealing {
  /** Number of calls of `add` that should run at the same time, so that one with large blobs does not keep other threads waiting. */
  readonly atOnce = 2 * THREADS
  readonly #setup: SealingSetup
  readonly #queue = new ParallelQueue(THREADS)
  readonly #idle: Worker[] = []
  readonly #stop = new Int32Array(new SharedArrayBuffer(4))

  constructor(setup: SealingSetup) {
    this.#setup = setup
  }

  /** The blobs are durable after `end`. */
  async add(blobs: readonly RecordedBlob[]): Promise<SealingOutcome[]> {
    return await this.#queue.run(() => this.#ask(this.#idle.pop() ?? this.#start(), blobs))
  }

  /** Makes all blobs durable, and ends the threads. Call it when no `add` runs. */
  async end(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map((thread) => this.#ask(thread, 'end')))
  }

  /** Makes calls of `add` that have not ended fail soon. */
  stop(): void {
    Atomics.store(this.#stop, 0, 1)
  }

  #start(): Worker {
    const workerData: SealingThreadData = { ...this.#setup, stop: this.#stop }
    const thread = new Worker(new URL('./sealing-thread.js', import.meta.url), { workerData })
    // Whoever waits for an answer learns of it, too.
    return thread.on('error', () => undefined)
  }

  async #ask(thread: Worker, order: SealingOrder): Promise<SealingOutcome[]> {
    thread.postMessage(order)
    const [answer] = (await once(thread, 'message')) as [SealingAnswer]
    if (order !== 'end') this.#idle.push(thread)
    if (Array.isArray(answer)) return answer
    const { message, kind, code } = answer
    throw kind ? new RegistryError(kind, message, code === undefined ? {} : { code }) : new Error(message)
  }
}
