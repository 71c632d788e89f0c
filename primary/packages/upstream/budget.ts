/**
 * Limits the requests to one upstream host: how many run at a time and start in a second. There are none while the host says to wait
 * (Retry-After), or has failed repeatedly (a circuit breaker, which lets one probe through at a time). A quota that is used up (429) pauses
 * the requests that count towards it, and no others. A request that would wait for long is refused with the time to retry after.
 * turns.ts decides which request runs next.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { HostLoad } from './health.js'
import { type TurnRequest, Turns } from './turns.js'

export interface BudgetOptions {
  nowMs: () => number
  random: () => number
  /** Requests at a time. */
  concurrency: number
  /** Requests per second; bursts may have as many at once. undefined: no limit. */
  perSecond?: number | undefined
  /** Length of the queue; further requests are refused. */
  waiting: number
  /** Longest pause of the host, or probe, that a request waits for. */
  patienceMs: number
  /** Longest delay that the rate may cause; a request that would wait longer is refused. */
  paceMs: number
  /** Failures in a row that open the circuit. */
  failures: number
  /** First and longest pause after failures. */
  backoffMs: number
  maxBackoffMs: number
}

export const BUDGET: Omit<BudgetOptions, 'nowMs' | 'random'> = {
  concurrency: 32,
  waiting: 2000,
  patienceMs: 2_000,
  paceMs: 15_000,
  failures: 5,
  backoffMs: 1_000,
  maxBackoffMs: 60_000,
}
const LONGEST_RETRY_AFTER_MS = 3_600_000
/** For this long after guesses were stopped, the host may still count them. */
const BLAMED_MS = 500
/** Most used-up quotas that are remembered; the oldest is forgotten. */
const QUOTAS = 1000

export interface TurnOptions extends TurnRequest {
  /** The quota that the request counts towards. Default: that of the whole host. */
  quota?: string | undefined
  /**
   * For requests that can be done without: refused instead of queued, and never more than half of the turns, since requests that hold a
   * turn may be waiting for one that has none yet.
   */
  spare?: boolean | undefined
}

/** A name for a quota. Upstreams count by account, and each kind of request by itself. The name never leaves this process. */
export function quotaOf(
  kind: 'HEAD' | 'documents' | 'files' | 'questions' | 'tokens',
  { authorization, own }: { authorization: string | undefined; own?: Record<string, string> | undefined },
): string {
  return JSON.stringify([kind, authorization, own])
}

export class HostBudget {
  readonly #options: BudgetOptions
  readonly #turns: Turns
  /** Wake the requests that wait for the result of a probe. */
  readonly #watching = new Set<() => void>()
  #failed = 0
  #pausedUntilMs = 0
  #noGuessesUntilMs = 0
  #guessesStoppedMs = Number.NEGATIVE_INFINITY
  /** Until when each quota is used up. */
  readonly #usedUp = new Map<string, number>()
  /** Earliest time of the next request, by the rate. */
  #dueMs = Number.NEGATIVE_INFINITY

  constructor(options: BudgetOptions) {
    this.#options = options
    this.#turns = new Turns(options.concurrency)
  }

  /** Whether no request is sent at the moment. */
  get paused(): boolean {
    return this.#pausedUntilMs > this.#options.nowMs()
  }

  get #isOpen(): boolean {
    return this.#failed >= this.#options.failures
  }

  get load(): HostLoad {
    const { nowMs, perSecond } = this.#options
    const later = (ms: number) => (ms > nowMs() ? ms : undefined)
    return {
      running: this.#turns.running,
      waiting: this.#turns.waiting,
      failed: this.#failed,
      pausedUntilMs: later(this.#pausedUntilMs),
      quotaUntilMs: later(Math.max(0, ...this.#usedUp.values())),
      perSecond,
    }
  }

  /** Waits for a turn, and returns the function that ends it. Throws `unavailable` with Retry-After. */
  async enter(host: string, { quota, spare = false, ...request }: TurnOptions = {}): Promise<() => void> {
    const { concurrency, waiting } = this.#options
    const { signal } = request
    if (this.#isUnwelcomeGuess(request)) throw this.#later(host)
    await this.#pace(host, request)
    await this.#patience(host, quota, signal)
    // While the circuit is open, a single request probes whether the host is back. The others wait a moment for its result.
    if (this.#isOpen && this.#turns.running > 0 && !spare) {
      await this.#probed(signal)
      if (this.paused) throw this.#later(host)
    }
    const isRefused = spare
      ? this.#isOpen || this.#turns.running >= Math.floor(concurrency / 2)
      : (this.#isOpen && this.#turns.running > 0) || this.#turns.isFull(request, waiting)
    if (isRefused) throw this.#later(host)
    const leave = await this.#turns.take(request)
    if (!this.#isUnwelcomeGuess(request)) return leave
    leave()
    throw this.#later(host)
  }

  /** A guess is no probe of a failing host, since its failure would not count. */
  #isUnwelcomeGuess({ claim }: TurnRequest): boolean {
    return claim?.priority === 'guessed' && (this.#isOpen || this.#options.nowMs() < this.#noGuessesUntilMs)
  }

  succeeded(): void {
    this.#failed = 0
    this.#pausedUntilMs = 0
    for (const wake of this.#watching) wake()
  }

  /** The host did not answer, or answered with a server error. */
  failed(): void {
    const { nowMs, random, failures, backoffMs, maxBackoffMs } = this.#options
    this.#failed++
    if (this.#failed < failures) return
    const longest = Math.min(maxBackoffMs, backoffMs * 2 ** Math.min(16, this.#failed - failures))
    this.#pause(nowMs() + longest * (0.5 + random() / 2))
    for (const wake of this.#watching) wake()
  }

  /** The host has had too many requests, of one quota or of any kind. `retryAfterMs`: the pause that it asked for, if it named one. */
  throttled(retryAfterMs: number | undefined, quota?: string): void {
    const { nowMs, random, backoffMs } = this.#options
    const pause = retryAfterMs ?? backoffMs * (1 + random())
    const untilMs = nowMs() + Math.min(pause, LONGEST_RETRY_AFTER_MS)
    if (quota === undefined) {
      this.#pause(untilMs)
      return
    }
    const latest = Math.max(untilMs, this.#usedUp.get(quota) ?? 0)
    this.#usedUp.delete(quota)
    this.#usedUp.set(quota, latest)
    const [oldest] = this.#usedUp.keys()
    if (this.#usedUp.size > QUOTAS && oldest !== undefined) this.#usedUp.delete(oldest)
  }

  /** Leaves what the host still allows to the requests of clients. */
  pauseGuesses(ms: number): void {
    const untilMs = this.#options.nowMs() + Math.min(ms, LONGEST_RETRY_AFTER_MS)
    this.#noGuessesUntilMs = Math.max(this.#noGuessesUntilMs, untilMs)
  }

  /**
   * The host has throttled a request. Stops the running guesses, and returns whether guesses may have been the cause. If they were so again
   * soon after their last pause, the next one is as long as possible.
   */
  stopGuesses(): boolean {
    const nowMs = this.#options.nowMs()
    const isAgain = nowMs > this.#noGuessesUntilMs && nowMs - this.#guessesStoppedMs < LONGEST_RETRY_AFTER_MS
    if (this.#turns.interruptGuesses() > 0) {
      this.#guessesStoppedMs = nowMs
      if (isAgain) this.pauseGuesses(LONGEST_RETRY_AFTER_MS)
    }
    return nowMs - this.#guessesStoppedMs < BLAMED_MS
  }

  #pause(untilMs: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, untilMs)
  }

  /** A guess takes no place in the future, which would delay real requests. */
  async #pace(host: string, { signal, claim }: TurnRequest): Promise<void> {
    const { nowMs, perSecond, paceMs } = this.#options
    if (perSecond === undefined) return
    const everyMs = 1000 / perSecond
    const dueMs = Math.max(this.#dueMs, nowMs() - 1000 + everyMs)
    const waitMs = dueMs - nowMs()
    if (waitMs > (claim?.priority === 'guessed' ? 0 : paceMs)) throw this.#later(host, waitMs)
    this.#dueMs = dueMs + everyMs
    if (waitMs > 0) await delay(waitMs, undefined, signal ? { signal } : {})
  }

  async #patience(host: string, quota: string | undefined, signal: AbortSignal | undefined): Promise<void> {
    const pause = this.#pauseMs(quota)
    if (pause <= 0) return
    if (pause > this.#options.patienceMs) throw this.#later(host, pause)
    await delay(pause, undefined, signal ? { signal } : {})
    const more = this.#pauseMs(quota)
    if (more > 0) throw this.#later(host, more)
  }

  async #probed(signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = setTimeout(resolve, this.#options.patienceMs)
    this.#watching.add(resolve)
    try {
      await (signal ? abortable(promise, signal) : promise)
    } finally {
      clearTimeout(timer)
      this.#watching.delete(resolve)
    }
  }

  #pauseMs(quota: string | undefined): number {
    const usedUpMs = quota === undefined ? undefined : this.#usedUp.get(quota)
    return Math.max(this.#pausedUntilMs, usedUpMs ?? 0) - this.#options.nowMs()
  }

  #later(host: string, waitMs = this.#pausedUntilMs - this.#options.nowMs()): RegistryError {
    const pause = Math.max(1_000, waitMs)
    return new RegistryError(
      'unavailable',
      `The upstream ${host} is not to be asked now; what is held here is served`,
      {
        retryAfter: Math.ceil(pause / 1000),
        code: 'upstream_paused',
      },
    )
  }
}
