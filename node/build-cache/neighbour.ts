/**
 * Asks one node of the site about entries of build caches. Questions that arise while one request is under way share the next, so a build
 * with thousands of misses a second stays within the peer's rate limit. A neighbour that does not answer in time is not waited for again
 * until it has answered.
 */

import { z } from 'zod'
import {
  type EntryHead,
  type EntryPlace,
  type EntryQuestion,
  entryHeadSchema,
  LONGEST_HEAD,
  MOST_NAMED,
} from '../../protocol/contract/wire/cache-entries.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { Mesh } from '../mesh/mesh.js'
import { RateLimiter } from '../mesh/rate-limiter.js'

export const [FIND_REQUEST, FETCH_REQUEST] = ['cache-find', 'cache-fetch']

const foundSchema = z.object({
  /** For each place of the question. */
  heads: z.array(entryHeadSchema.nullable()).max(MOST_NAMED),
  /** Whether the node fetches the cache's protected entries from the primary. */
  follows: z.boolean(),
})
export type FoundEntries = z.output<typeof foundSchema>

interface WaitingQuestion extends EntryQuestion {
  answer(heads: (EntryHead | null)[]): void
}

/** Half of what the peer tolerates (mesh/connections/reputation.ts). */
const REQUESTS_PER_SECOND = 1500
const ANSWER_MS = 2_000
const FETCH_IDLE_MS = 4_000
const MOST_ANSWER_BYTES = MOST_NAMED * (LONGEST_HEAD + 100)

export class Neighbour {
  readonly peer: string
  /** The caches that it follows, as of its last answer about each. */
  readonly follows = new Set<string>()
  readonly #mesh: Pick<Mesh, 'request'>
  readonly #ending: AbortSignal
  readonly #requests = new RateLimiter({ general: REQUESTS_PER_SECOND, windows: [] }, () => performance.now())
  #waiting: WaitingQuestion[] = []
  #isAsking = false
  #isLate = false
  /** It has an earlier version. It gets a new object here when it connects again. */
  #knowsNoCaches = false

  constructor(peer: string, mesh: Pick<Mesh, 'request'>, ending: AbortSignal) {
    this.peer = peer
    this.#mesh = mesh
    this.#ending = ending
  }

  /** The heads for the places, null where the neighbour has none. It is empty if there is no answer. Never throws. */
  find(question: EntryQuestion): Promise<(EntryHead | null)[]> {
    if (this.#isLate || this.#knowsNoCaches) return Promise.resolve([])
    return new Promise((answer) => {
      this.#waiting.push({ ...question, answer })
      if (!this.#isAsking) void this.#askAll()
    })
  }

  /** A stream with the entry, or an empty one. */
  async *fetch({ cache, space, name, size }: EntryHead): AsyncGenerator<Uint8Array, void> {
    const signal = this.#ending
    await this.#requests.take(1, signal)
    const payload = Buffer.from(JSON.stringify({ cache, places: [{ space, name }] } satisfies EntryQuestion))
    const limit = size + MOST_ANSWER_BYTES
    yield* this.#mesh.request(this.peer, FETCH_REQUEST, payload, {
      signal,
      limit,
      idleMs: FETCH_IDLE_MS,
      bulk: true,
      isRepeatable: true,
    })
  }

  async #askAll(): Promise<void> {
    this.#isAsking = true
    while (this.#waiting.length > 0) {
      await this.#requests.take(1, this.#ending).catch(() => undefined)
      const batch = this.#nextBatch()
      const cancel = patientClock.after(ANSWER_MS, () => {
        this.#isLate = true
        for (const { answer } of [...batch, ...this.#waiting.splice(0)]) answer([])
      })
      const heads = await this.#ask(batch)
      cancel()
      this.#isLate = false
      for (const { places, answer } of batch) answer(heads.splice(0, places.length))
    }
    this.#isAsking = false
  }

  /** The oldest question, with those about the same cache that fit beside it. */
  #nextBatch(): WaitingQuestion[] {
    const [batch, rest]: [WaitingQuestion[], WaitingQuestion[]] = [[], []]
    let room = MOST_NAMED
    for (const question of this.#waiting) {
      const fits = question.cache === this.#waiting[0]?.cache && question.places.length <= room
      if (fits) room -= question.places.length
      ;(fits ? batch : rest).push(question)
    }
    this.#waiting = rest
    return batch
  }

  async #ask(batch: readonly WaitingQuestion[]): Promise<(EntryHead | null)[]> {
    const cache = batch[0]?.cache ?? ''
    const places = batch.flatMap((one) => one.places.map(({ space, name }): EntryPlace => ({ space, name })))
    const question: EntryQuestion = { cache, places, isUse: batch.some(({ isUse }) => isUse) }
    try {
      const options = { signal: this.#ending, limit: MOST_ANSWER_BYTES, bulk: true, isRepeatable: true }
      const answer = this.#mesh.request(this.peer, FIND_REQUEST, Buffer.from(JSON.stringify(question)), options)
      const { heads, follows } = foundSchema.parse(jsonIn(await collect(answer)))
      if (follows) this.follows.add(cache)
      else this.follows.delete(cache)
      return places.map(({ space, name }, at) => {
        const head = heads[at]
        return head?.cache === cache && head.space === space && head.name === name ? head : null
      })
    } catch (error) {
      this.#knowsNoCaches = error instanceof RegistryError && error.kind === 'unsupported'
      this.follows.delete(cache)
      return []
    }
  }
}
