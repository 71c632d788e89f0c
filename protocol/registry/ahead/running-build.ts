/**
 * Decides what is guessed for one client while it builds. The client's requests are matched with past builds, and what came next there is
 * guessed, a window ahead of the client. Only guesses that the client goes on to ask for widen the window, so guessing that does not pay
 * stops by itself. Requests that no past build explains are followed by what their packages declare (declared-guesses.ts).
 */

import { MOST_PATHS } from '../../contract/wire/builds.js'
import type { Bytes } from '../../runtime/bytes.js'
import type { GuessCredit } from './credit.js'
import { DeclaredGuesses, type DeclaredGuessesParts } from './declared-guesses.js'
import { FEWEST_PATHS, MOST_RECENT } from './past-builds.js'

export interface RunningBuildParts extends Pick<DeclaredGuessesParts, 'guess' | 'credit' | 'nowMs'> {
  recall(recent: readonly string[]): Promise<readonly string[]>
  /** Pays for the first window of guesses from past builds. */
  planCredit: GuessCredit
  /** undefined: the format does not tell what follows a path. */
  next: DeclaredGuessesParts['next'] | undefined
}

/** A past build that the client seems to repeat. */
interface BuildPlan {
  paths: readonly string[]
  places: ReadonlyMap<string, number>
  /** The state of each path, by its place. A request may walk through thousands of them, which would be slow with lookups by path. */
  states: PathState[]
  /** From this place on, every path has been asked for or guessed. */
  coveredFrom: number
}

/** undefined: neither asked for nor guessed. */
type PathState = 'asked' | OpenGuess | undefined

interface OpenGuess {
  atMs: number
  /** Set while the bytes wait for room in the window. */
  lacked?: Bytes | undefined
  /** The size of the bytes once they were requested. */
  bytes: number
}

/** Guesses that may be open at first, and further ones for each hit: many while the client follows a plan closely, otherwise few. */
const [FIRST_WINDOW, CLOSE_GAIN, LOOSE_GAIN] = [32, 4, 0.5]
/** A client follows a plan closely if it has at least this many hits for each miss. */
const CLOSE_HITS = 10
/** Unclaimed bytes for each hit, their ceiling, and the share of the client's own bytes that is allowed on top of that. */
const [BYTES_PER_HIT, WINDOW_BYTES, RECEIVED_SHARE] = [256 * 1024, 4 * 1024 * 1024, 0.25]
/** A build that begins with so many hits and no miss gets that ceiling at once, since its first files may be its largest. */
const EXACT_HITS = 3
/** Such a build gets more bytes for each file that it needed before there was room for it, as when it asks in another order, up to a limit. */
const [BYTES_PER_LATE_FILE, MOST_LATE_FILES] = [2 * 1024 * 1024, 4]
/** A larger file takes so long to cross that its round trip does not count. */
export const LARGEST_GUESS = 8 * 1024 * 1024
/** Guesses that are under way. They leave half of a lane to real requests. */
const AT_ONCE = 48
/** A confirmation may last only five seconds, so the nearest guesses are renewed this often. */
const RENEW_MS = 2_500
const MOST_PLANS = 4
/** While questions to the memory find nothing, they become rarer, down to one for this many misses. */
const RAREST_RECALL = 32

export class RunningBuild {
  readonly #parts: RunningBuildParts
  /** The client's requests in their order, and whether each has succeeded. */
  readonly #asked = new Map<string, boolean>()
  /** The plan with the latest hit comes first. */
  #plans: BuildPlan[] = []
  /** The place of that hit. */
  #place = 0
  /** Guesses that the client has not asked for yet. */
  readonly #open = new Map<string, OpenGuess>()
  /** This holds the open guesses whose bytes wait for room in the window, so that a walk knows whether it will meet any. */
  readonly #lacking = new Set<OpenGuess>()
  #hits = 0
  /** The part of the first window that is paid for. */
  #granted = 0
  #running = 0
  #unclaimedBytes = 0
  #receivedBytes = 0
  #lateFiles = 0
  #recent: string[] = []
  /** The question to the memory that is under way. */
  #recalling: Promise<void> | undefined
  readonly #declared: DeclaredGuesses | undefined
  /** Misses that must pass before the next question to the memory, and after a further one in vain. */
  #missesToPass = 0
  #backoff = 0
  /** The number of successful requests when news were last taken. */
  #told = 0
  #isOver = false

  constructor(parts: RunningBuildParts) {
    const { next } = parts
    this.#parts = parts
    this.#declared = next && new DeclaredGuesses({ ...parts, next, isAsked: (path) => this.#asked.has(path) })
  }

  get isFull(): boolean {
    return this.#asked.size >= MOST_PATHS
  }

  /** Call this when a request arrives. Returns false if the client has asked for the path before. */
  begin(path: string): boolean {
    if (this.#asked.has(path)) return false
    this.#asked.set(path, false)
    this.#noteInPlans(path, 'asked')
    this.#recent = [...this.#recent.slice(1 - MOST_RECENT), path]
    this.#claim(path)
    const plan = this.#plans.find(({ places }) => places.has(path))
    if (plan) {
      this.#hits++
      this.#follow(plan, plan.places.get(path) ?? 0)
    } else if (this.#missesToPass-- <= 0) this.#recalling ??= this.#recall()
    this.#declared?.claim(path)
    return true
  }

  /** `bytes`: the size of the reply, if it is a file. */
  succeeded(path: string, bytes = 0): void {
    if (this.#asked.get(path)) return
    this.#asked.set(path, true)
    this.#receivedBytes += bytes
    this.#advance()
    this.#declared?.received(bytes)
    const follow = () => this.#plans.some(({ places }) => places.has(path)) || this.#declared?.follow(path)
    if (this.#recalling) void this.#recalling.then(follow)
    else follow()
  }

  has(path: string): boolean {
    return this.#asked.has(path)
  }

  /** The successful requests so far, unless the memory knows them already or was told of them. */
  takeNews(): readonly string[] | undefined {
    const paths = [...this.#asked].flatMap(([path, hasSucceeded]) => (hasSucceeded ? [path] : []))
    if (paths.length < FEWEST_PATHS || paths.length === this.#told) return undefined
    this.#told = paths.length
    return this.#plans.some(({ places }) => paths.every((path) => places.has(path))) ? undefined : paths
  }

  /** Stops guessing. */
  end(): void {
    this.#isOver = true
    this.#declared?.end()
  }

  #claim(path: string): void {
    const open = this.#open.get(path)
    if (!open) return
    this.#open.delete(path)
    if (this.#lacking.delete(open) && this.#lateFiles < MOST_LATE_FILES) this.#lateFiles++
    this.#parts.planCredit.earn()
    this.#unclaimedBytes -= open.bytes
  }

  async #recall(): Promise<void> {
    const recent = this.#recent
    const paths = await this.#parts.recall(recent).catch(() => [])
    this.#recalling = undefined
    if (paths.length === 0) {
      this.#missesToPass = this.#backoff
      this.#backoff = Math.min(RAREST_RECALL, 2 * this.#backoff + 1)
      return
    }
    const states = paths.map((path): PathState => (this.#asked.has(path) ? 'asked' : this.#open.get(path)))
    const places = new Map(paths.map((path, place) => [path, place]))
    const plan = { paths, places, states, coveredFrom: states.lastIndexOf(undefined) + 1 }
    const plans = [plan, ...this.#plans.slice(0, MOST_PLANS - 1)]
    this.#plans = plans
    this.#hits = [...this.#asked.keys()].filter((path) => plans.some(({ places }) => places.has(path))).length
    this.#missesToPass = this.#backoff
    this.#follow(plan, plan.places.get(recent.at(-1) ?? '') ?? 0)
  }

  #follow(plan: BuildPlan, place: number): void {
    if (plan !== this.#plans[0]) this.#plans = [plan, ...this.#plans.filter((other) => other !== plan)]
    this.#place = place
    this.#advance()
  }

  #noteInPlans(path: string, state: PathState): void {
    for (const plan of this.#plans) {
      const place = plan.places.get(path)
      if (place !== undefined) plan.states[place] = state
      while (plan.coveredFrom > 0 && plan.states[plan.coveredFrom - 1]) plan.coveredFrom--
    }
  }

  #advance(): void {
    if (this.#isOver) return
    const { paths = [], states = [], coveredFrom = 0 } = this.#plans[0] ?? {}
    const isClose = this.#hits >= CLOSE_HITS * (this.#asked.size - this.#hits)
    // Without credit, a single hit causes no guess.
    const hits = this.#payFor(Math.min(FIRST_WINDOW, paths.length - 1)) ? this.#hits : this.#hits - 1
    const window = this.#granted + hits * (isClose ? CLOSE_GAIN : LOOSE_GAIN)
    const dueMs = this.#parts.nowMs() - RENEW_MS
    let ahead = 0
    // Clients that ask in parallel do not keep their order exactly, so the window begins a little before the latest hit.
    for (let place = Math.max(0, this.#place - MOST_RECENT); place < paths.length; place++) {
      if (this.#running >= AT_ONCE || ahead >= window) return
      const mayGuess = place < coveredFrom && this.#open.size < window
      // Only the first window is renewed. Beyond it, the walk can only make a guess or fetch bytes.
      if (ahead >= FIRST_WINDOW && !mayGuess && this.#lacking.size === 0) return
      const open = states[place]
      if (open === 'asked') continue
      ahead++
      if (open?.lacked) this.#fetchIfRoom(open, open.lacked)
      else if (open ? ahead <= FIRST_WINDOW && open.bytes === 0 && open.atMs <= dueMs : mayGuess)
        this.#guess(paths[place] ?? '', open ?? { atMs: 0, bytes: 0 })
    }
  }

  /** Widens the first window as far as the credit allows. Returns whether it has this size. */
  #payFor(window: number): boolean {
    const { planCredit } = this.#parts
    for (; this.#granted < window && planCredit.isLeft; this.#granted++) planCredit.spend()
    return this.#granted >= window
  }

  #guess(path: string, open: OpenGuess): void {
    open.atMs = this.#parts.nowMs()
    this.#open.set(path, open)
    this.#noteInPlans(path, open)
    this.#run(async () => {
      const bytes = await this.#parts.guess(path)
      if (!bytes || bytes.source === 'cache' || bytes.size > LARGEST_GUESS || !this.#open.has(path)) return
      open.lacked = bytes
      this.#lacking.add(open)
    })
  }

  #fetchIfRoom(open: OpenGuess, lacked: Bytes): void {
    const isExact = this.#hits >= EXACT_HITS && this.#hits === this.#asked.size
    const earned = isExact
      ? WINDOW_BYTES + this.#lateFiles * BYTES_PER_LATE_FILE
      : Math.min(WINDOW_BYTES, this.#hits * BYTES_PER_HIT)
    const window = earned + this.#receivedBytes * RECEIVED_SHARE
    // A client that has filled the window with its hits may exceed it by one file.
    if (this.#unclaimedBytes + (window < WINDOW_BYTES ? lacked.size : 0) > window) return
    open.lacked = undefined
    this.#lacking.delete(open)
    open.bytes = lacked.size
    this.#unclaimedBytes += lacked.size
    this.#run(async () => {
      for await (const _ of lacked.read());
    })
  }

  /** A guess that fails has no consequences: the client's own request meets the same problem, and reports it. */
  #run(work: () => Promise<void>): void {
    this.#running++
    const next = () => {
      this.#running--
      this.#advance()
    }
    work().then(next, next)
  }
}
