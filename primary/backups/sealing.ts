/**
 * Adds blobs to a backup in threads of their own (sealing-thread.ts), since reading, hashing and encrypting a gibibyte takes seconds in which
 * the primary would answer nobody. Threads start when there is work for them.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { Worker } from 'node:worker_threads'
import { type ErrorKind, RegistryError } from '../../protocol/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { DISK } from '../storage/content/place.js'
import type { RecordedBlob } from './contents/backup-contents.js'
import { type LocatedBlob, PackedPlaces } from './packed-places.js'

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
export type SealingOrder = readonly LocatedBlob[] | 'end'
export type SealingAnswer = SealingOutcome[] | { message: string; kind?: ErrorKind; code?: string }

const THREADS = Math.min(4, availableParallelism())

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

  /** A packed blob that could not be read may have been moved by the primary, and is followed for as long as its places change. */
  async #addLocated(blobs: readonly LocatedBlob[]): Promise<SealingOutcome[]> {
    const outcomes = await this.#queue.run(() => this.#ask(this.#idle.pop() ?? this.#start(), blobs))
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
