/**
 * Blobs that a node fetches before a client asks for them, one after another, so that clients' own reads come first. Failed fetches are
 * retried with exponential backoff. The queue is bounded; a caller that found it full is notified when there is room again.
 */
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'

export interface QueuedFetch {
  file: RecordedFile
  scope: string
  /** An administrator requested it, so it is fetched at any time of day. */
  isRequested: boolean
  /** It is an upstream's listing of the package that `file.path` names. */
  isListing?: boolean
  /** Set if a sync policy wants it. What a run has found waits for all other blobs. */
  origin?: 'change' | 'run'
}

export interface FetchQueueOptions {
  fetch: (wanted: QueuedFetch) => Promise<void>
  /** Checked before a retry. */
  isStillWanted: (wanted: QueuedFetch) => boolean
  /** Called when there may be room for blobs that the queue did not accept. */
  onRoom: () => void
  /** Called after the last blob of a run was tried. */
  onRunFetched?: () => void
  /** Receives the first error of each round. */
  onError: (error: unknown) => void
  clock: Pick<TimerClock, 'after'>
  /** Default 100,000. */
  limit?: number
}

export const QUEUE_LIMIT = 100_000
const FIRST_WAIT_MS = 1000
const LONGEST_WAIT_MS = 300_000

export class FetchQueue {
  readonly #options: FetchQueueOptions
  #queue: QueuedFetch[] = []
  #ofRun: QueuedFetch[] = []
  #waitingBytes = 0
  readonly #failed = new Map<string, QueuedFetch>()
  /** The blobs that a policy wants, and whose last fetch has failed. They stay here during their retry. */
  readonly #lacking = new Set<QueuedFetch>()
  #isShort = false
  #waitMs = FIRST_WAIT_MS
  #running: Promise<void> | undefined
  #cancelRetry: (() => void) | undefined
  #closed = false

  constructor(options: FetchQueueOptions) {
    this.#options = options
  }

  /** Number of blobs that are still to be fetched. */
  get waiting(): number {
    return this.#queue.length + this.#ofRun.length + this.#failed.size
  }

  /** Number of blobs that a sync policy wants, and that could not be fetched. */
  get failures(): number {
    return this.#lacking.size
  }

  /** Size of the blobs that wait for their turn. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** True while blobs of a run wait for their turn. */
  get hasRun(): boolean {
    return this.#ofRun.length > 0
  }

  /** Forgets the waiting blobs of this origin, including those that have failed. */
  drop(origin: 'change' | 'run'): void {
    const staying = [...this.#queue, ...this.#ofRun].filter((wanted) => wanted.origin !== origin)
    ;[this.#queue, this.#ofRun, this.#waitingBytes] = [[], [], 0]
    for (const wanted of staying) this.#push(wanted)
    for (const [name, wanted] of this.#failed) if (wanted.origin === origin) this.#failed.delete(name)
    for (const wanted of this.#lacking) if (wanted.origin === origin) this.#lacking.delete(wanted)
  }

  /** Resolves when no blob waits for its turn. */
  async idle(): Promise<void> {
    await this.#running
  }

  add(wanted: QueuedFetch): void {
    if (this.#closed || this.#failed.has(nameOf(wanted))) return
    const { limit = QUEUE_LIMIT } = this.#options
    if (this.waiting < limit) this.#push(wanted)
    else this.#isShort = true
    this.#start()
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#cancelRetry?.()
    this.#queue = []
    this.#ofRun = []
    await this.#running
  }

  #push(wanted: QueuedFetch): void {
    const lane = wanted.origin === 'run' ? this.#ofRun : this.#queue
    lane.push(wanted)
    this.#waitingBytes += wanted.file.size
  }

  #shift(): QueuedFetch | undefined {
    const next = this.#queue.shift() ?? this.#ofRun.shift()
    this.#waitingBytes -= next?.file.size ?? 0
    return next
  }

  #start(): void {
    if (this.#queue.length > 0 || this.hasRun) this.#running ??= this.#run()
  }

  async #run(): Promise<void> {
    for (let next = this.#shift(); next; next = this.#shift())
      try {
        await this.#options.fetch(next)
        this.#waitMs = FIRST_WAIT_MS
        this.#lacking.delete(next)
      } catch (error) {
        if (this.#failed.size === 0 && !this.#closed) this.#options.onError(error)
        const earlier = this.#failed.get(nameOf(next))
        if (earlier) this.#lacking.delete(earlier)
        this.#failed.set(nameOf(next), next)
        if (next.origin) this.#lacking.add(next)
      } finally {
        if (next.origin === 'run' && !this.hasRun) this.#options.onRunFetched?.()
      }
    this.#running = undefined
    if (this.#failed.size > 0 || this.#isShort) this.#retryLater()
  }

  #retryLater(): void {
    if (this.#closed || this.#cancelRetry) return
    this.#cancelRetry = this.#options.clock.after(this.#waitMs, () => {
      this.#cancelRetry = undefined
      for (const wanted of this.#failed.values())
        if (this.#options.isStillWanted(wanted)) this.#push(wanted)
        else this.#lacking.delete(wanted)
      this.#failed.clear()
      this.#start()
      if (this.#isShort) this.#options.onRoom()
      this.#isShort = false
    })
    this.#waitMs = Math.min(this.#waitMs * 2, LONGEST_WAIT_MS)
  }
}

function nameOf({ file, scope }: QueuedFetch): string {
  return `${scope} ${file.digest}`
}
