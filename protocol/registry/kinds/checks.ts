/**
 * Remembers when an origin was asked about something, and what it answered. Data that is older than its time to live is served only after
 * the origin was asked. A client waits a few seconds for the answer; then it gets the cached data while the request to the origin
 * continues in the background. While the origin has problems, clients that can be served from the cache do not wait at all. The same holds
 * for the origin's last answer that something does not exist (remote/absences.ts).
 *
 * A guess (remote/guessing.ts) asks before a client does. Its answer counts like any other, but its failure is forgotten.
 */
import type { LRUCache } from 'lru-cache'
import { AWAY, type OriginCheck, type UpstreamFreshness } from '../../format/freshness.js'
import { RegistryError } from '../../runtime/errors.js'
import { lru } from '../../runtime/lru.js'
import { notGuessed } from './not-guessed.js'

/** How much is cached. `part`: good enough only if the origin cannot be asked. `final`: it never changes. */
export type StoredState = 'nothing' | 'part' | 'all' | 'final'

export interface OriginInquiry {
  kept: () => Promise<StoredState>
  ask: () => Promise<OriginCheck>
  /** Whether the origin's last answer was that this does not exist. Default: nobody knows. */
  wasAbsent?: () => Promise<boolean>
  /** When the origin last confirmed the cached data, used if this process does not remember an answer. Milliseconds since 1970. */
  confirmedMs?: number
  /** The origin may not answer from its own cache. */
  mustRevalidate?: boolean
  /** For guesses: fetches what no client has asked about yet, without recording it (remote/drafts.ts). */
  draft?: (() => Promise<void>) | undefined
}

export interface OriginChecksOptions {
  nowMs: () => number
  ttlMs: number
  /** How long an answer that something does not exist is cached. */
  absentMs: number
  /** Maximum number of keys to remember. */
  remembered: number
  /** How long a client waits for the origin if it could be served from the cache. */
  patienceMs?: number | undefined
  /** Whether the origin is known to be unreachable. */
  isUnreachable?: (() => boolean) | undefined
  /** Called with the reason when cached data could not be refreshed. */
  onFault?: ((error: unknown, key: string) => void) | undefined
}

interface Check {
  /** Something is cached, so clients need not wait long for the origin. */
  held: boolean
  /** The origin is not asked again before this time, unless a client demands it. */
  untilMs: number
  /** When the origin last answered or failed. */
  askedMs: number
  /** When the origin last confirmed the data. */
  confirmedMs: number | undefined
  /** The data was due for a refresh, but the origin could not be asked. */
  stale: boolean
}

/** A request to the origin that is in progress. */
interface Flight {
  answer: Promise<void>
  /** Resolves with the answer, or when the client has waited long enough. */
  soon?: Promise<void>
  isLate: boolean
}

/** A draft answers nothing, since it is not recorded. */
type GuessOutcome = 'answered' | 'drafted'

const PATIENCE_MS = 3_000
/** After the origin failed: delay before it is asked about the same object again. */
export const RETRY_MS = 10_000
/** After the origin failed: how long clients with cached data do not wait for it. */
const TROUBLE_MS = 30_000
/** Minimum time between two requests about the same object, even if clients demand revalidation. */
export const AGAIN_MS = 5_000
const USE_MS = 1_000

/** A guess asks about data that is due within this time, so that it is still fresh when the client comes. */
export const GUESS_AHEAD_MS = 2_500
/** A guess may wait long for its turn at the upstream, so a client that needs its answer asks by itself after this time. */
const GUESS_PATIENCE_MS = 1_000

/** What a remote repository uses of `OriginChecks`. */
export type UpstreamChecks = Pick<OriginChecks, keyof OriginChecks>

export class OriginChecks {
  readonly #options: OriginChecksOptions
  readonly #checks: LRUCache<string, Check>
  readonly #flights = new Map<string, Flight>()
  readonly #guesses = new Map<string, { answer: Promise<GuessOutcome>; revalidating: boolean }>()
  #troubleUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: OriginChecksOptions) {
    this.#options = options
    this.#checks = lru(options.remembered)
  }

  freshness(key: string): UpstreamFreshness | undefined {
    const check = this.#checks.get(key)
    if (!check) return undefined
    const { confirmedMs, stale } = check
    const age = confirmedMs === undefined ? undefined : Math.max(0, (this.#now - confirmedMs) / 1000)
    return { stale, ...(age === undefined ? {} : { ageSeconds: Math.floor(age) }) }
  }

  /** When the origin last confirmed the recorded data. */
  confirmedMs(key: string): number | undefined {
    return this.#checks.get(key)?.confirmedMs
  }

  /**
   * Makes sure that the cached data is fresh enough. undefined: it is. Otherwise resolves once the cached data is as good as it gets now.
   * Rejects when nothing is cached and the origin cannot be asked. `revalidating`: the client demands revalidation.
   */
  known(key: string, inquiry: () => OriginInquiry, revalidating = false): Promise<void> | undefined {
    const check = this.#checks.get(key)
    if (check && !this.#isDue(check, revalidating)) return undefined
    return check?.held ? this.#soon(key, inquiry()) : this.#first(key, inquiry())
  }

  /** Like `known`, but returns what the origin said. */
  async renew(key: string, inquiry: () => OriginInquiry, revalidating = false): Promise<OriginCheck> {
    await this.known(key, inquiry, revalidating)
    return this.#said(key)
  }

  /** Waits for the origin as long as necessary. */
  ask(key: string, inquiry: OriginInquiry): Promise<void> {
    return this.#flight(key, inquiry).answer
  }

  /** For a client who can do without the answer. It does not wait long, nor while the origin has problems. The request goes on. */
  async unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY> {
    const { patienceMs = PATIENCE_MS } = this.#options
    if (this.#isInTrouble) {
      answer.catch(() => undefined)
      return AWAY
    }
    try {
      const first = await unlessLate(answer, patienceMs)
      if (first === AWAY) this.#trouble()
      return first
    } catch (error) {
      if (!isOutage(error)) throw error
      if (error.kind === 'unavailable') this.#trouble()
      return AWAY
    }
  }

  /** Records an answer that arrived by other means. */
  heard(key: string, { known, stale, ageSeconds }: OriginCheck): void {
    const { ttlMs, absentMs } = this.#options
    const ageMs = (ageSeconds ?? 0) * 1000
    const longest = known ? ttlMs : absentMs
    const untilMs = this.#now + (stale ? RETRY_MS : Math.max(Math.min(AGAIN_MS, longest), longest - ageMs))
    const confirmedMs = known && ageSeconds !== undefined ? this.#now - ageMs : undefined
    this.#checks.set(key, { held: known, untilMs, askedMs: this.#now, confirmedMs, stale })
  }

  /** Marks the cached data as stale, because the origin did not answer or sent wrong bytes. */
  doubt(key: string): void {
    const confirmedMs = this.confirmedMs(key)
    const askedMs = this.#now
    this.#checks.set(key, { held: true, untilMs: askedMs + RETRY_MS, askedMs, confirmedMs, stale: true })
  }

  /** The same checks for guesses, which record nothing but a confirmation. */
  forGuesses(): UpstreamChecks {
    const guesses: UpstreamChecks = {
      freshness: (key) => this.freshness(key),
      confirmedMs: (key) => this.confirmedMs(key),
      known: (key, inquiry, revalidating = false) => this.#guess(key, inquiry, revalidating),
      renew: async (key, inquiry, revalidating = false) => {
        await this.#guess(key, inquiry, revalidating)
        return this.#said(key)
      },
      ask: () => Promise.reject(notGuessed()),
      unlessAway: (answer) => answer,
      heard: () => undefined,
      doubt: () => undefined,
      forGuesses: () => guesses,
    }
    return guesses
  }

  #said(key: string): OriginCheck {
    return { known: this.#checks.get(key)?.held === true, stale: false, ...this.freshness(key) }
  }

  #guess(key: string, inquiry: () => OriginInquiry, revalidating: boolean): Promise<void> | undefined {
    const check = this.#checks.peek(key)
    if (check && !this.#isDue(check, revalidating, GUESS_AHEAD_MS)) return undefined
    const running = this.#guesses.get(key) ?? this.#flights.get(key)
    if (running) return running.answer.then(() => undefined)
    // With a shorter time to live, the answer would be too old when the client comes.
    if (this.#isInTrouble || this.#options.ttlMs < AGAIN_MS) return Promise.reject(notGuessed())
    const answer = this.#askAhead(key, inquiry()).finally(() => this.#guesses.delete(key))
    this.#guesses.set(key, { answer, revalidating })
    return answer.then(() => undefined)
  }

  async #askAhead(key: string, { kept, ask, draft, wasAbsent, mustRevalidate }: OriginInquiry): Promise<GuessOutcome> {
    const state = await kept()
    if (state === 'final') this.#settle(key)
    else if (state === 'all' || (await wasAbsent?.())) {
      const said = await ask()
      if (said.stale || said.known !== (state === 'all')) throw notGuessed()
      this.#answered(key, said, mustRevalidate)
    } else {
      await (draft?.() ?? Promise.reject(notGuessed()))
      return 'drafted'
    }
    return 'answered'
  }

  /** The age of an answer counts towards a demand for revalidation. The request that has made that demand still gets time to use the answer. */
  #answered(key: string, said: OriginCheck, mustRevalidate: boolean | undefined): void {
    this.heard(key, said)
    const check = this.#checks.peek(key)
    const mostMs = mustRevalidate ? AGAIN_MS - USE_MS : AGAIN_MS
    if (check && !said.stale) check.askedMs -= Math.min(mostMs, (said.ageSeconds ?? 0) * 1000)
  }

  get #now(): number {
    return this.#options.nowMs()
  }

  get #isInTrouble(): boolean {
    const leftMs = this.#troubleUntilMs - this.#now
    return (leftMs > 0 && leftMs <= TROUBLE_MS) || this.#options.isUnreachable?.() === true
  }

  #isDue({ untilMs, askedMs }: Check, revalidating: boolean, aheadMs = 0): boolean {
    // If the clock was set back, nobody knows how old the answer is.
    if (this.#now < askedMs - AGAIN_MS && Number.isFinite(untilMs)) return true
    return this.#now + aheadMs >= (revalidating ? Math.min(untilMs, askedMs + AGAIN_MS) : untilMs)
  }

  async #first(key: string, inquiry: OriginInquiry): Promise<void> {
    const kept = await inquiry.kept()
    if (kept === 'final') return this.#settle(key)
    if (kept !== 'all') return (await inquiry.wasAbsent?.()) ? this.#askAgain(key, inquiry) : this.ask(key, inquiry)
    const { confirmedMs } = inquiry
    if (!this.#checks.has(key)) this.#checks.set(key, { held: true, untilMs: 0, askedMs: 0, confirmedMs, stale: false })
    await this.#soon(key, inquiry)
  }

  /** The origin lacked the object when it last answered. That stands if it does not answer now. */
  async #askAgain(key: string, inquiry: OriginInquiry): Promise<void> {
    const before = this.#checks.get(key)
    const isAway = (await this.unlessAway(this.ask(key, inquiry))) === AWAY
    if (isAway && this.#checks.get(key) === before) this.heard(key, { known: false, stale: true })
  }

  /** Marks the data as final, so the origin is never asked about it again. */
  #settle(key: string): void {
    const never = Number.POSITIVE_INFINITY
    this.#checks.set(key, { held: true, untilMs: never, askedMs: never, confirmedMs: undefined, stale: false })
  }

  /** undefined: the origin has problems, so clients with cached data do not wait. */
  #soon(key: string, inquiry: OriginInquiry): Promise<void> | undefined {
    const flight = this.#flight(key, inquiry)
    flight.soon ??= this.#waitBriefly(key, flight)
    return this.#isInTrouble ? undefined : flight.soon
  }

  /** Waits only for a limited time. A failure is recorded in the check, so the client learns that its data is stale. */
  #waitBriefly(key: string, flight: Flight): Promise<void> {
    const { patienceMs = PATIENCE_MS } = this.#options
    return new Promise((resolve) => {
      const giveUp = () => {
        flight.isLate = true
        this.#trouble()
        this.doubt(key)
        resolve()
      }
      const timer = setTimeout(giveUp, patienceMs)
      timer.unref()
      const end = () => {
        clearTimeout(timer)
        resolve()
      }
      flight.answer.then(end, end)
    })
  }

  #flight(key: string, inquiry: OriginInquiry): Flight {
    const running = this.#flights.get(key)
    if (running) return running
    const flight: Flight = { answer: Promise.resolve(), isLate: false }
    this.#flights.set(key, flight)
    flight.answer = this.#ask(key, inquiry, flight).finally(() => this.#flights.delete(key))
    return flight
  }

  async #ask(key: string, { kept, ask, mustRevalidate }: OriginInquiry, flight: Flight): Promise<void> {
    const guess = this.#guesses.get(key)
    const isEnough = guess && (guess.revalidating || !mustRevalidate)
    if (isEnough && (await unlessLate(guess.answer, GUESS_PATIENCE_MS).catch(() => AWAY)) === 'answered') return
    try {
      const said = await ask()
      if (said.known && (await kept()) === 'final') this.#settle(key)
      else this.#answered(key, said, mustRevalidate)
      if (said.stale) this.#trouble()
      else if (!flight.isLate) this.#troubleUntilMs = Number.NEGATIVE_INFINITY
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'unavailable') this.#trouble()
      if ((await kept()) === 'nothing') throw error
      this.doubt(key)
      this.#options.onFault?.(error, key)
    }
  }

  #trouble(): void {
    this.#troubleUntilMs = this.#now + TROUBLE_MS
  }
}

/** Waits for an origin's answer as long as a client who can do without it. The request goes on. */
export function unlessLate<T>(answer: Promise<T>, patienceMs = PATIENCE_MS): Promise<T | typeof AWAY> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<typeof AWAY>((resolve) => {
    timer = setTimeout(resolve, patienceMs, AWAY).unref()
  })
  return Promise.race([answer, late]).finally(() => clearTimeout(timer))
}

/** Whether the origin gave no answer, or none that can be understood, as opposed to a refusal of the object by Cairn's rules. */
export function isOutage(error: unknown): error is RegistryError {
  return error instanceof RegistryError && ['unavailable', 'throttled', 'upstream'].includes(error.kind)
}

/** For `catch`: a file that the upstream does not have gives undefined, and every other error is thrown again. */
export function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.kind !== 'missing') throw error
}

/** For `catch`: an outage gives undefined, and every other error is thrown again. */
export function ignoreOutage(error: unknown): undefined {
  if (!isOutage(error)) throw error
}
