/** One follower of the log (log-reader.ts): when it runs, and how far it is. It never runs twice at a time. */
import type { Position } from '../../protocol/contract/records/changes.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { LogPages, PageOfChanges } from './log-pages.js'
import { RECOVERY_MS, WorkLoop } from './work-loop.js'

export interface FollowerPlan {
  /** The label of its metric, which anybody may see. */
  name: string
  /** The changes of this time are taken in together. */
  gatherMs: number
  /**
   * Takes in the pages after the stored position. Returns after how many milliseconds it is due again; undefined: after a change.
   * `isAwaited`: somebody has asked for this run, and waits for it.
   */
  run: (follower: Follower, isAwaited: boolean) => Promise<number | undefined>
  /** Comes before each run that nobody waits for, and holds up no other. Such a follower does not run if it has nothing to take in. */
  prepare?: () => Promise<void>
  onError?: (error: unknown) => void
}

interface FollowerParts {
  pages: LogPages
  onError: (error: unknown) => void
  onClose: () => void
}

export class Follower {
  readonly #plan: FollowerPlan
  readonly #parts: FollowerParts
  readonly #loop: WorkLoop
  readonly #turn = new SerialQueue()
  readonly #stop = new AbortController()
  #timer: NodeJS.Timeout | undefined
  /** The last change that the follower has taken in. undefined: it has not run yet, or is switched off. */
  #number: number | undefined
  /** The end of the log when the last run began, if that run left nothing to do. */
  #completeAt: number | undefined

  constructor(plan: FollowerPlan, parts: FollowerParts) {
    this.#plan = plan
    this.#parts = parts
    this.#loop = new WorkLoop(
      () => this.#runInBackground(),
      (error) => this.isOpen && parts.onError(error),
    )
  }

  get name(): string {
    return this.#plan.name
  }

  /** The number of changes that the follower has not taken in yet. */
  get lag(): number {
    return Math.max(0, this.#parts.pages.head.number - (this.#number ?? Number.POSITIVE_INFINITY))
  }

  /** Long work stops when this is false. */
  get isOpen(): boolean {
    return !this.#stop.signal.aborted
  }

  /** Aborted when the follower is closed. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  /** Notes how far the follower is, if `pages` cannot know. undefined: it is switched off, and so is not behind. */
  isAt(number: number | undefined): void {
    this.#number = number
  }

  /** See `LogPages.from`. Throws when the follower is closed. */
  pages(stored: Position): AsyncIterable<PageOfChanges> {
    return this.#parts.pages.from(stored, this)
  }

  runNow(): void {
    this.#loop.wake()
  }

  runSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.runNow()
    }, this.#plan.gatherMs).unref()
  }

  /** Takes in all changes up to now, and rejects if that fails. Costs nothing if there are none. */
  async catchUp(): Promise<void> {
    const { number } = this.#parts.pages.head
    if (this.#lacks(number)) await this.inTurn(async (run) => this.#lacks(number) && (await run()))
  }

  /** Runs `work` while the follower does nothing else. `work` may call `run` to take in all changes up to that moment. */
  inTurn<T>(work: (run: () => Promise<unknown>) => Promise<T>): Promise<T> {
    return this.#turn.run(() => work(() => this.#runOnDemand()))
  }

  async close(): Promise<void> {
    this.#stop.abort()
    clearTimeout(this.#timer)
    this.#parts.onClose()
    await this.#loop.close()
    await this.#turn.run(async () => undefined)
  }

  #lacks(number: number): boolean {
    return this.#completeAt === undefined || this.#completeAt < number
  }

  async #runInBackground(): Promise<number | undefined> {
    const { prepare } = this.#plan
    if (prepare && !this.#lacks(this.#parts.pages.head.number)) return undefined
    await prepare?.()
    return this.#turn.run(() => this.#run(false))
  }

  /** The loop takes over what this run leaves undone. */
  async #runOnDemand(): Promise<void> {
    await this.#run(true).finally(() => this.#completeAt === undefined && this.runSoon())
  }

  async #run(isAwaited: boolean): Promise<number | undefined> {
    this.#stop.signal.throwIfAborted()
    const { number } = this.#parts.pages.head
    this.#completeAt = undefined
    const waitMs = await this.#plan.run(this, isAwaited).catch((error: unknown) => {
      // A follower that cannot even read its position must not seem to be up to date.
      this.#number ??= 0
      throw error
    })
    if (waitMs !== undefined) return waitMs
    // After a failover, the database lacks the newest changes until they are written back.
    if ((this.#number ?? number) < number) return RECOVERY_MS
    this.#completeAt = number
    return undefined
  }
}
