/**
 * Guesses for the part of a build that no past build has made, by following what packages declare (format/next-requests.ts). It walks the
 * dependencies breadth first, ahead of the client, and begins anew wherever the client asks for something unexpected. Only guesses that the
 * client goes on to ask for widen its window, so a walk that leads nowhere ends by itself.
 */

import type { NextRequest } from '../../format/next-requests.js'
import type { Bytes } from '../../runtime/bytes.js'
import { notGuessed } from '../kinds/not-guessed.js'
import { LARGEST_FILE_DRAFT } from '../kinds/remote/drafts.js'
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
/** Further unclaimed guesses are allowed for requests that are nearly certain. */
const RESERVE = 128
/** Unexpected requests that are followed, besides one for each hit. */
const FIRST_SURPRISES = 128
/** No package is guessed while more bytes are unclaimed. A share of the bytes that the client has got is allowed on top of that. */
const [WINDOW_BYTES, RECEIVED_SHARE] = [1024 * 1024, 0.25]
/** A package counts as this large until it has arrived. */
const ASSUMED_BYTES = 256 * 1024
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
  /** The requests whose visit has failed. They are visited again once the client has got their paths. */
  readonly #unvisited = new Map<string, NextRequest>()
  /** The path that declares a request. */
  readonly #declaredBy = new WeakMap<NextRequest, string>()
  /** The paths at which the right version was probably chosen: its requirement was known, or the client has asked for what it declares. */
  readonly #rightChoices = new Set<string>()
  readonly #unclaimed = new Map<string, UnclaimedGuess>()
  #hits = 0
  #surprises = 0
  #running = 0
  #unclaimedBytes = 0
  #receivedBytes = 0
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
    }
    const overtaken = this.#waiting.find((one) => one.path === path)
    const parent = overtaken && this.#declaredBy.get(overtaken)
    if (parent !== undefined) this.#rightChoices.add(parent)
    const chosen = this.#expected.has(path) ? [] : (this.#alternatives.get(path) ?? [])
    this.#enqueue(chosen)
    // The client will ask for these next.
    for (const one of chosen) if (!this.#parts.isAsked(one.path)) this.#run(() => this.#read(one))
    this.#advance()
    this.#renew()
  }

  /** Call this when a request has succeeded that no past build explains. */
  follow(path: string): void {
    const unvisited = this.#unvisited.get(path)
    if (unvisited) this.#waiting.push(unvisited)
    else if (!this.#expected.has(path) && this.#surprises < FIRST_SURPRISES + this.#hits) {
      this.#surprises++
      this.#enqueue([{ path }])
    }
    this.#advance()
  }

  /** Call this with the size of each file that the client gets. */
  received(bytes: number): void {
    this.#receivedBytes += bytes
  }

  end(): void {
    this.#isOver = true
  }

  get #window(): number {
    return FIRST_WINDOW + GAIN * this.#hits
  }

  /** Wrong choices of versions may fill the window for good. What the client's own packages need still gets its turn. */
  #windowFor(request: NextRequest): number {
    const parent = this.#declaredBy.get(request) ?? ''
    return this.#window + (this.#rightChoices.has(parent) && this.#parts.isAsked(parent) ? RESERVE : 0)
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
      const at = this.#waiting.findIndex((one) => this.#hasRoomFor(one, this.#windowFor(one), isLeft))
      const [request] = at < 0 ? [] : this.#waiting.splice(at, 1)
      if (!request) return
      this.#run(() => this.#visit(request).catch(() => this.#unvisited.set(request.path, request)))
    }
  }

  #hasRoomFor({ path, isPackage }: NextRequest, window: number, isCreditLeft = this.#parts.credit.isLeft): boolean {
    if (this.#parts.isAsked(path) || this.#expected.get(path)) return true
    const hasBytesLeft = !isPackage || this.#unclaimedBytes < WINDOW_BYTES + RECEIVED_SHARE * this.#receivedBytes
    return this.#unclaimed.size < window && hasBytesLeft && isCreditLeft
  }

  async #visit(request: NextRequest): Promise<void> {
    const bytes = this.#parts.isAsked(request.path) ? undefined : await this.#guess(request)
    // A large file is read only by the client itself.
    if (bytes?.source === 'primary' && bytes.size > LARGEST_FILE_DRAFT) throw notGuessed()
    if (bytes?.source === 'primary') for await (const _ of bytes.read());
    const next = await this.#parts.next(request, (path) => this.#read({ path }))
    for (const one of next) this.#declaredBy.set(one, request.path)
    if (request.requirement !== undefined) this.#rightChoices.add(request.path)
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
  async #read(request: NextRequest): Promise<Bytes> {
    const bytes = !this.#isOver && this.#hasRoomFor(request, this.#window + RESERVE) && (await this.#guess(request))
    if (bytes) return bytes
    throw notGuessed()
  }

  async #guess({ path, isPackage }: NextRequest): Promise<Bytes | undefined> {
    const isNew = !this.#parts.isAsked(path) && !this.#expected.get(path)
    this.#expected.set(path, true)
    if (!isNew) return this.#parts.guess(path)
    const nowMs = this.#parts.nowMs()
    const guess = { firstMs: nowMs, lastMs: nowMs, bytes: 0 }
    const count = (bytes: number) => {
      if (this.#unclaimed.has(path)) this.#unclaimedBytes += bytes - guess.bytes
      guess.bytes = bytes
    }
    this.#unclaimed.set(path, guess)
    this.#parts.credit.spend()
    count(isPackage ? ASSUMED_BYTES : 0)
    let file: Bytes | undefined
    try {
      file = await this.#parts.guess(path)
      return file
    } finally {
      count(file && file.source !== 'cache' && file.size <= LARGEST_FILE_DRAFT ? file.size : 0)
      // Only lists are renewed.
      if (file || isPackage) guess.lastMs = Number.POSITIVE_INFINITY
    }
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
