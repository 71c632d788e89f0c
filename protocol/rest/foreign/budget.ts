/** Bounds the work and the reply of one request. A request that needs more is refused, so that no result is cut without a word. */

import type { Reply } from '../../http/reply.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import type { Slots } from '../../runtime/slots.js'
import { laidOut } from './layout.js'
import type { StepCounter } from './wildcards.js'

export const SEARCH_LIMITS = {
  files: 500_000,
  results: 100_000,
  replyBytes: 64 * 1024 * 1024,
  ms: 60_000,
  /** The steps of comparison that a request begins with, and the most that it can save up: about a quarter of a second. */
  steps: 50_000_000,
  /** The further steps that each file brings when it is read. They suffice for the longest list of exact names that a query may have. */
  stepsPerFile: 40_000,
  /** The same for a caller without a log-in. They suffice for some dozens of patterns. */
  anonymousStepsPerFile: 4000,
}
export type SearchLimits = typeof SEARCH_LIMITS

/** A request that has done more than this needs one of a few slots, which bounds the memory and the work of all requests together. */
const [FEW_FILES, FEW_STEPS] = [5000, 10_000_000]

export class SearchBudget implements StepCounter {
  readonly #limits: SearchLimits
  readonly #slots: Slots
  readonly #signal: AbortSignal
  readonly #beganMs = performance.now()
  #files = 0
  #steps = 0
  #stepsLeft: number
  #stepsPerFile: number
  #slot: Promise<void> | undefined
  #isClosed = false

  constructor(limits: SearchLimits, slots: Slots, signal: AbortSignal) {
    this.#limits = limits
    this.#slots = slots
    this.#signal = signal
    this.#stepsLeft = limits.steps
    this.#stepsPerFile = limits.anonymousStepsPerFile
  }

  /** Allows more comparisons, once the caller has turned out to have an account. */
  raiseForAccount(): void {
    this.#stepsPerFile = this.#limits.stepsPerFile
  }

  spendSteps(steps: number): void {
    this.#steps += steps
    this.#stepsLeft -= steps
    if (this.#stepsLeft < 0)
      throw tooWide('needs too many comparisons for each file', 'Use fewer and shorter criteria, or split the search')
  }

  /** Counts records that were read, and lets other requests in. Throws `too_large` or `throttled`. */
  async spend(files = 0): Promise<void> {
    this.#files += files
    if (this.#files > this.#limits.files) throw tooWide(`looks at more than ${this.#limits.files} files`)
    this.#stepsLeft = Math.min(this.#limits.steps, this.#stepsLeft + files * this.#stepsPerFile)
    const isLarge = this.#files > FEW_FILES || this.#steps > FEW_STEPS
    if (isLarge && !this.#isClosed) this.#slot ??= this.#slots.enter(this.#signal)
    await this.#slot
    if (pace.isDue) await pace.rest()
    this.#signal.throwIfAborted()
    if (performance.now() - this.#beganMs > this.#limits.ms)
      throw tooWide(`takes more than ${this.#limits.ms / 1000} s`)
  }

  /** Throws `too_large`. */
  checkResults(count: number): void {
    if (count > this.#limits.results) throw tooWide(`has more than ${this.#limits.results} results`)
  }

  /** A JSON object that begins with a long list. It is complete before its first byte is sent, so that a refusal still has a status. */
  async listReply(
    name: string,
    items: AsyncIterable<object>,
    others: (count: number) => object = () => ({}),
  ): Promise<Reply> {
    const chunks = [Buffer.from(`{\n  "${name}" : [`)]
    let [count, bytes] = [0, 0]
    for await (const item of items) {
      const chunk = Buffer.from(`${count++ > 0 ? ',' : ''}${laidOut(item)}`)
      bytes += chunk.length
      this.checkResults(count)
      if (bytes > this.#limits.replyBytes) throw tooWide(`has more than ${this.#limits.replyBytes} bytes of results`)
      chunks.push(chunk)
      if (pace.isDue) await this.spend()
    }
    const rest = laidOut(others(count)).slice(1)
    chunks.push(Buffer.from(rest === '}' ? ']}' : `],${rest}`))
    return { status: 200, headers: { 'content-type': 'application/json' }, body: Buffer.concat(chunks) }
  }

  close(): void {
    this.#isClosed = true
    this.#slot?.then(
      () => this.#slots.leave(),
      () => undefined,
    )
  }
}

const NARROW = 'Name a repository and a narrower folder, or page through GET /api/v1/search/artifacts'

function tooWide(how: string, remedy = NARROW): RegistryError {
  return new RegistryError('too_large', `This search ${how}. ${remedy}`, { code: 'search_too_wide' })
}
