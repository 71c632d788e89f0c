/**
 * Lets a long job give way to requests: `if (pace.isDue) await pace.pause()`. The job works in slices that are about as short as a request,
 * and lets the event loop turn after each. The more requests arrive, the longer it also rests, which leaves the processor, the disk and
 * Postgres to them. A job has nearly all the time of an idle process, and at least a tenth of that of a busy one, so it always ends.
 */
import { setTimeout as delay, setImmediate } from 'node:timers/promises'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const SLICE_MS = 0.5
/** At this rate of requests, a job rests for as long as it has worked. */
const EVEN_PER_SECOND = 50
const MOST_REST_PER_WORK = 9
/** A step that took long has mostly waited, for a bucket or a large file, and is not followed by a longer rest than this. */
const MOST_REST_MS = 50
/** Timers know no shorter time, so shorter rests are saved up. */
const LEAST_REST_MS = 1
/** The rate of requests is measured over this time. */
const WINDOW_MS = 50
const SHARED_AS = 'cairn requests'

/** The requests of this process so far, and the rate of the process that this one works for. All threads share both. */
const requests = (getEnvironmentData(SHARED_AS) as Int32Array | undefined) ?? new Int32Array(new SharedArrayBuffer(8))
const [COUNT, OTHERS_PER_SECOND] = [0, 1]

/** The HTTP server calls this for every request that arrives. */
export function countRequest(): void {
  Atomics.add(requests, COUNT, 1)
}

/** Makes the jobs of this process, and of the threads that it starts from now on, give way to the requests of another process. */
export function giveWayTo(requestsPerSecond: number): void {
  Atomics.store(requests, OTHERS_PER_SECOND, requestsPerSecond)
  setEnvironmentData(SHARED_AS, requests)
}

/** The rate of the requests that this process has answered lately. */
export class RequestRate {
  #window: { beganMs: number; count: number }
  #perSecond = 0

  constructor(nowMs: number) {
    this.#window = { beganMs: nowMs, count: Atomics.load(requests, COUNT) }
  }

  perSecond(nowMs: number): number {
    const { beganMs, count: before } = this.#window
    if (nowMs - beganMs < WINDOW_MS) return this.#perSecond
    const count = Atomics.load(requests, COUNT)
    // The difference is right even after the count has overflowed.
    this.#perSecond = (((count - before) | 0) * 1000) / (nowMs - beganMs)
    this.#window = { beganMs: nowMs, count }
    return this.#perSecond
  }
}

export interface RestingClock {
  nowMs(): number
  /** With 0, it waits only for the next turn of the event loop. */
  rest(ms: number): Promise<void>
}

const REAL_CLOCK: RestingClock = {
  nowMs: () => performance.now(),
  rest: (ms) => (ms > 0 ? delay(ms) : setImmediate()),
}

/** The clock for work that somebody waits for. */
export const WITHOUT_RESTS: RestingClock = { ...REAL_CLOCK, rest: () => setImmediate() }

export class GivingWay {
  readonly #signal: AbortSignal | undefined
  readonly #clock: RestingClock
  readonly #rate: RequestRate
  #sliceBeganMs: number
  #owedMs = 0

  constructor(signal?: AbortSignal, clock = REAL_CLOCK) {
    this.#signal = signal
    this.#clock = clock
    this.#sliceBeganMs = clock.nowMs()
    this.#rate = new RequestRate(this.#sliceBeganMs)
  }

  /** Whether the slice is over, so that the job should call `pause`. */
  get isDue(): boolean {
    return this.#clock.nowMs() - this.#sliceBeganMs >= SLICE_MS
  }

  /** Throws the reason of the signal. */
  async pause(): Promise<void> {
    const nowMs = this.#clock.nowMs()
    const perSecond = this.#rate.perSecond(nowMs) + Atomics.load(requests, OTHERS_PER_SECOND)
    const restPerWork = Math.min(MOST_REST_PER_WORK, perSecond / EVEN_PER_SECOND)
    this.#owedMs = Math.min(MOST_REST_MS, this.#owedMs + (nowMs - this.#sliceBeganMs) * restPerWork)
    const restMs = this.#owedMs < LEAST_REST_MS ? 0 : Math.floor(this.#owedMs)
    await this.#clock.rest(restMs)
    this.#signal?.throwIfAborted()
    this.#sliceBeganMs = this.#clock.nowMs()
    // A rest that took longer than it should shortens the next ones.
    if (restMs > 0) this.#owedMs = Math.max(-MOST_REST_MS, this.#owedMs - (this.#sliceBeganMs - nowMs))
  }
}
