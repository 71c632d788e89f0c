/**
 * Adds blobs and rows to a backup in threads of low priority (sealing-thread.ts), which read, hash, compress and encrypt side by side.
 * Threads start when there is work for them.
 */

import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { Worker } from 'node:worker_threads'
import type { BucketCredentials } from '../../protocol/process/settings.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { errorOf, type SentError } from '../jobs/workers/sent-error.js'
import { DISK } from '../storage/content/place.js'
import type { RecordedBlob } from './contents/backup-contents.js'
import type { RowCompression } from './contents/row-compression.js'
import { type LocatedBlob, PackedPlaces } from './packed-places.js'
import { THREAD_LIMITS } from './threads.js'
import type { AddedRows } from './vault.js'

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
  credentials?: BucketCredentials | undefined
  content: StoredContent
  /** Name of the recovery key. */
  key: string
  /** Its public half, base64url. */
  sealing: string
  /** Whether small blobs share files in the backup. */
  usesPacks: boolean
  /** The compression of rows. Default: gzip. */
  compression?: RowCompression
}

/** `stop`: one number, which is not 0 once the thread should give up. */
export type SealingThreadData = SealingSetup & { stop: Int32Array }
/** `end`: makes everything durable, after which the thread ends. */
export type SealingOrder = readonly LocatedBlob[] | { rows: Uint8Array<ArrayBuffer> } | 'end'
export type SealingResult = SealingOutcome[] | AddedRows
export type SealingAnswer = { result: SealingResult } | { failure: SentError }

const THREADS = Math.min(4, availableParallelism())

/** Everything that `work` adds is durable when this returns. No thread outlives it. */
export async function withSealing<T>(
  setup: SealingSetup,
  signal: AbortSignal | undefined,
  work: (threads: Sealing) => Promise<T>,
): Promise<T> {
  const threads = new Sealing(setup)
  const stop = () => threads.stop()
  signal?.addEventListener('abort', stop)
  try {
    const result = await work(threads)
    await threads.end()
    return result
  } catch (error) {
    signal?.throwIfAborted()
    throw error
  } finally {
    signal?.removeEventListener('abort', stop)
    // After a failure, no thread may have unfinished files.
    threads.stop()
    await threads.end().catch(() => undefined)
  }
}

export class Sealing {
  /** Number of calls of `add` that should run at the same time, so that one with large blobs does not keep other threads waiting. */
  readonly atOnce = 2 * THREADS
  readonly #setup: SealingSetup
  readonly #packed: PackedPlaces | undefined
  readonly #queue = new ParallelQueue(THREADS)
  readonly #idle: Worker[] = []
  readonly #stop = new Int32Array(new SharedArrayBuffer(4))

  constructor(setup: SealingSetup) {
    this.#setup = setup
    this.#packed = setup.content.place === DISK ? new PackedPlaces(setup.content.data) : undefined
  }

  /** The blobs are durable after `end`. */
  async add(blobs: readonly RecordedBlob[]): Promise<SealingOutcome[]> {
    return await this.#addLocated((await this.#packed?.locate(blobs)) ?? blobs.map((blob) => ({ ...blob, places: [] })))
  }

  /** Like `Vault.addRows`. The rows are durable after `end`. Their memory moves to the thread, so the caller cannot use it again. */
  addRows(rows: Uint8Array<ArrayBuffer>): Promise<AddedRows> {
    return this.#run({ rows })
  }

  #run<R extends SealingResult>(order: SealingOrder): Promise<R> {
    return this.#queue.run(async () => (await this.#ask(this.#idle.pop() ?? this.#start(), order)) as R)
  }

  /** A packed blob that could not be read may have been moved by the primary, and is followed for as long as its places change. */
  async #addLocated(blobs: readonly LocatedBlob[]): Promise<SealingOutcome[]> {
    const outcomes = await this.#run<SealingOutcome[]>(blobs)
    const failed = blobs.filter(({ places }, at) => places.length > 0 && outcomes[at] !== 'added')
    if (!this.#packed || failed.length === 0) return outcomes
    this.#packed.forget()
    const located = await this.#packed.locate(failed)
    const moved = located.filter(({ places }, at) => !isDeepStrictEqual(places, failed[at]?.places))
    const later = moved.length > 0 ? await this.#addLocated(moved) : []
    const outcomeOf = new Map(moved.map(({ digest }, at) => [digest, later[at]]))
    return blobs.map(({ digest }, at) => outcomeOf.get(digest) ?? outcomes[at] ?? 'absent')
  }

  /** Makes all blobs durable, and ends the threads. Call it when no `add` runs. */
  async end(): Promise<void> {
    const ending = this.#idle.splice(0).map((thread) => this.#ask(thread, 'end'))
    await Promise.allSettled(ending)
    await Promise.all(ending)
  }

  /** Makes calls of `add` that have not ended fail soon. */
  stop(): void {
    Atomics.store(this.#stop, 0, 1)
  }

  #start(): Worker {
    const workerData: SealingThreadData = { ...this.#setup, stop: this.#stop }
    const thread = new Worker(new URL('./sealing-thread.js', import.meta.url), {
      workerData,
      resourceLimits: THREAD_LIMITS,
    })
    // Whoever waits for an answer learns of it, too.
    return thread.on('error', () => undefined)
  }

  async #ask(thread: Worker, order: SealingOrder): Promise<SealingResult> {
    thread.postMessage(order, order !== 'end' && 'rows' in order ? [order.rows.buffer] : [])
    const [answer] = (await once(thread, 'message')) as [SealingAnswer]
    if (order !== 'end') this.#idle.push(thread)
    if ('failure' in answer) throw errorOf(answer.failure)
    return answer.result
  }
}
