/**
 * Guesses for the part of a build that no past build has made, by following what packages declare (format/next-requests.ts). It walks the
 * dependencies breadth first, ahead of the client, and begins anew wherever the client asks for something unexpected. Only guesses that the
 * client goes on to ask for widen its window, so a walk that leads nowhere ends by itself.
 */
import type { Bytes } from '../blobs/store.js'
import type { NextRequest } from '../format/next-requests.js'
import { notGuessed } from '../kinds/not-guessed.js'
import type { GuessCredit } from './credit.js'

/** Paths are as `RunningBuild` has them. */
export interface DeclaredGuessesParts {
  /** Makes a list current, or returns the bytes of a file. */
  guess(path: string): Promise<Bytes | undefined>
  next(request: NextRequest, read: (path: string) => Promise<Bytes>): Promise<readonly NextRequest[]>
  /** Whether the client has asked for the path. */
  isAsked(path: string): boolean
  credit: GuessCredit
  nowMs(): number
}

/** A guess that the client has not asked for yet. */
interface UnclaimedGuess {
  firstMs: number
  lastMs: number
  /** The size of a file that had to be fetched. */
  bytes: number
}

/** Unclaimed guesses that are allowed at first, and further ones for each hit. */
const [FIRST_WINDOW, GAIN] = [64, 0.25]
/** Unexpected requests that are followed, besides one for each hit. */
const FIRST_SURPRISES = 128
/** No guess begins while more bytes are unclaimed. A share of the claimed bytes is allowed on top of that. */
const [WINDOW_BYTES, CLAIMED_SHARE] = [4 * 1024 * 1024, 0.25]
const [AT_ONCE, MOST_SEEN] = [16, 8000]
/** A confirmation may last only five seconds, so guesses are renewed this often, but not for ever. */
const [RENEW_MS, RENEWED_MS] = [2_500, 20_000]

export class DeclaredGuesses {
  readonly #parts: DeclaredGuessesParts
  /** The requests that wait for room in the window, in their order. */
  readonly #waiting: NextRequest[] = []
  /** Each path with each of its requirements that has been in that queue. */
  readonly #seen = new Set<string>()
  /** Each path that has been in the queue, and whether it has been guessed. */
  readonly #expected = new Map<string, boolean>()
  /** The requests of each less likely choice, under each of their paths. */
  readonly #alternatives = new Map<string, readonly NextRequest[]>()
  readonly #unclaimed = new Map<string, UnclaimedGuess>()
  #hits = 0
  #surprises = 0
  #running = 0
  #unclaimedBytes = 0
  #claimedBytes = 0
  #isOver = false

  constructor(parts: DeclaredGuessesParts) {
    this.#parts = parts
  }

  /** Call this when the client asks for a path for the first time. */
  claim(path: string): void {
    const guess = this.#unclaimed.get(path)
    if (guess) {
      this.#unclaimed.delete(path)
      this.#hits++
      this.#parts.credit.earn()
      this.#unclaimedBytes -= guess.bytes
      this.#claimedBytes += guess.bytes
    }
    const chosen = this.#expected.has(path) ? [] : (this.#alternatives.get(path) ?? [])
    this.#enqueue(chosen)
    // The client will ask for these next.
    for (const one of chosen) if (!this.#parts.isAsked(one.path)) this.#run(() => this.#read(one.path))
    this.#advance()
    this.#renew()
  }

  /** Call this when a request has succeeded that no past build explains. */
  follow(path: string): void {
    if (this.#expected.has(path) || this.#surprises >= FIRST_SURPRISES + this.#hits) return
    this.#surprises++
    this.#enqueue([{ path }])
    this.#advance()
  }

  end(): void {
    this.#isOver = true
  }

  get #window(): number {
    return FIRST_WINDOW + GAIN * this.#hits
  }

  #enqueue(requests: readonly NextRequest[]): void {
    for (const request of requests) {
      const key = `${request.path} ${request.requirement}`
      if (this.#seen.has(key) || this.#seen.size >= MOST_SEEN) continue
      this.#seen.add(key)
      if (!this.#expected.has(request.path)) this.#expected.set(request.path, false)
      this.#waiting.push(request)
    }
  }

  #advance(): void {
    while (!this.#isOver && this.#running < AT_ONCE) {
      const { isLeft } = this.#parts.credit
      const at = this.#waiting.findIndex(({ path }) => this.#hasRoomFor(path, this.#window, isLeft))
      const [request] = at < 0 ? [] : this.#waiting.splice(at, 1)
      if (!request) return
      this.#run(() => this.#visit(request))
    }
  }

  #hasRoomFor(path: string, window: number, isCreditLeft = this.#parts.credit.isLeft): boolean {
    if (this.#parts.isAsked(path) || this.#expected.get(path)) return true
    const hasBytesLeft = this.#unclaimedBytes <= WINDOW_BYTES + CLAIMED_SHARE * this.#claimedBytes
    return this.#unclaimed.size < window && hasBytesLeft && isCreditLeft
  }

  async #visit(request: NextRequest): Promise<void> {
    const bytes = this.#parts.isAsked(request.path) ? undefined : await this.#guess(request.path)
    if (bytes?.source === 'primary') for await (const _ of bytes.read());
    const next = await this.#parts.next(request, (path) => this.#read(path))
    for (const choice of new Set(next.map(({ alternative }) => alternative))) {
      const requests = next.filter(({ alternative }) => alternative === choice)
      if (choice === undefined) this.#enqueue(requests)
      else this.#keepAlternative(requests)
    }
  }

  #keepAlternative(requests: readonly NextRequest[]): void {
    for (const { path } of requests)
      if (this.#alternatives.size < MOST_SEEN && !this.#alternatives.has(path)) this.#alternatives.set(path, requests)
  }

  /** A format needs these files to go on, so they may exceed the window. */
  async #read(path: string): Promise<Bytes> {
    const bytes = !this.#isOver && this.#hasRoomFor(path, 2 * this.#window) && (await this.#guess(path))
    if (bytes) return bytes
    throw notGuessed()
  }

  async #guess(path: string): Promise<Bytes | undefined> {
    const nowMs = this.#parts.nowMs()
    const isNew = !this.#parts.isAsked(path) && !this.#expected.get(path)
    const guess = { firstMs: nowMs, lastMs: nowMs, bytes: 0 }
    if (isNew) {
      this.#unclaimed.set(path, guess)
      this.#parts.credit.spend()
    }
    this.#expected.set(path, true)
    const bytes = await this.#parts.guess(path)
    if (bytes) guess.lastMs = Number.POSITIVE_INFINITY
    if (!isNew || !bytes || bytes.source === 'cache') return bytes
    guess.bytes = bytes.size
    if (this.#unclaimed.has(path)) this.#unclaimedBytes += bytes.size
    else this.#claimedBytes += bytes.size
    return bytes
  }

  #renew(): void {
    const nowMs = this.#parts.nowMs()
    for (const [path, guess] of this.#unclaimed) {
      if (this.#isOver || this.#running >= AT_ONCE) return
      if (nowMs - guess.lastMs < RENEW_MS || nowMs - guess.firstMs > RENEWED_MS) continue
      guess.lastMs = Number.POSITIVE_INFINITY
      this.#run(async () => {
        await this.#parts.guess(path)
        guess.lastMs = nowMs
      })
    }
  }

  /** A guess that fails has no consequences: the client's own request meets the same problem, and reports it. */
  #run(work: () => Promise<unknown>): void {
    this.#running++
    const next = () => {
      this.#running--
      this.#advance()
    }
    work().then(next, next)
  }
}
