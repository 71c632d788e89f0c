/** Measures the round trip to the primary, for the doctor and the history. */
import { deadline } from '../../protocol/runtime/deadline.js'
import { type PrimaryLink, TIME_PATH } from './link.js'

/** The quickest request counts, because the others may have waited for a handshake or for a busy process. */
const REQUESTS = 3
const MEASURE_MS = 10_000
/** A node is busiest at its start, so the first measurement is repeated soon. Each further one is valid four times as long. */
const VALID_MS = { first: 10_000, most: 600_000 }

export class RoundTrip {
  /** In milliseconds; undefined if the last measurement has failed. */
  ms: number | undefined
  readonly #link: Pick<PrimaryLink, 'request'>
  readonly #nowMs: () => number
  #dueMs = 0
  #validMs = VALID_MS.first

  constructor(link: Pick<PrimaryLink, 'request'>, nowMs: () => number = () => performance.now()) {
    this.#link = link
    this.#nowMs = nowMs
  }

  async measureIfDue(): Promise<void> {
    if (this.#nowMs() >= this.#dueMs) await this.measure()
  }

  /** Never throws. */
  async measure(): Promise<void> {
    this.#dueMs = this.#nowMs() + this.#validMs
    this.#validMs = Math.min(4 * this.#validMs, VALID_MS.most)
    const signal = deadline(MEASURE_MS)
    const times: number[] = []
    try {
      while (times.length < REQUESTS) {
        const begunMs = this.#nowMs()
        const { body } = await this.#link.request('GET', TIME_PATH, { signal })
        times.push(this.#nowMs() - begunMs)
        await body.dump()
      }
    } catch {
      this.#dueMs = 0
    }
    this.ms = times.length > 0 ? Math.min(...times) : undefined
  }
}
