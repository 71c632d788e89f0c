/**
 * Watches the requests that a registry answers, tells the builds of different clients apart, and guesses for each (running-build.ts). A
 * guess is the request that the client will probably send, answered for the same principal by a second registry that only prepares
 * (remote/guessing.ts). It therefore passes the same gate, routing and rules as the real one, in every format.
 */
import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { isLearnable } from '../../contract/wire/builds.js'
import type { NextRequest, NextRequestSource } from '../../format/next-requests.js'
import { encodePath } from '../../http/path.js'
import { isStream, isWhole, type Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import type { Bytes } from '../../runtime/bytes.js'
import { type TimerClock, wallClock } from '../../runtime/clock.js'
import { GuessCredits } from './credit.js'
import type { BuildMemory } from './past-builds.js'
import { RunningBuild } from './running-build.js'

export interface LookAheadParts {
  memory: BuildMemory
  /** Answers a guess. Throws if it is refused or cannot be made. */
  answer: (principal: Principal, request: HttpRequest) => Promise<Reply>
  /** Tells what a client asks for after a path of a repository. undefined: its format does not know. */
  nextIn: (record: RepositoryRecord) => NextInRepository | undefined
  /** False while this machine cannot reach its origin, or doubts its records. Default: always true. */
  isPossible?: () => boolean
  clock?: TimerClock
}

export type NextInRepository = (
  principal: Principal,
  source: Omit<NextRequestSource, 'repository' | 'grammar'>,
) => Promise<readonly NextRequest[]>

/** A client's request for a path of a repository. */
export interface BuildRequest {
  request: HttpRequest
  principal: Principal
  record: RepositoryRecord
  /** Decoded, with a leading slash. */
  path: string
}

interface WatchedBuild {
  key: string
  build: RunningBuild
  /** The latest request, which guesses are modelled on. */
  latest: BuildRequest
  /** The client has demanded revalidation, so guesses do too. */
  cacheControl: string | undefined
  unanswered: number
  /** The looks since it last asked for something new, or waited for a reply. */
  quietLooks: number
  /** The size of the latest reply. */
  replyBytes: number
  cancel: () => void
}

/**
 * A build is learned as soon as it pauses between two looks, since another office may be about to repeat it. It has ended only after a longer
 * pause, because clients pause to read a large list or to download a large file.
 */
const [LOOK_MS, PAUSED_LOOKS, ENDED_LOOKS] = [1_500, 2, 8]
/** After a large reply, the end waits for one more look for so many bytes, up to a limit. */
const [BYTES_PER_LOOK, MOST_LOOKS] = [512 * 1024, 40]
const MOST_BUILDS = 256
const NOTHING: AsyncIterable<Uint8Array> = { async *[Symbol.asyncIterator]() {} }

export class LookAhead {
  readonly #parts: LookAheadParts
  readonly #clock: TimerClock
  readonly #credits: GuessCredits
  readonly #planCredits: GuessCredits
  readonly #builds = new Map<string, WatchedBuild>()
  readonly #running = new Set<Promise<unknown>>()
  readonly #stop = new AbortController()

  constructor(parts: LookAheadParts) {
    this.#parts = parts
    this.#clock = parts.clock ?? wallClock
    this.#credits = new GuessCredits(() => this.#clock.now())
    this.#planCredits = new GuessCredits(() => this.#clock.now())
  }

  /** While this is false, `repeated` need not be called. */
  get isWatching(): boolean {
    return this.#builds.size > 0
  }

  /** Notes a request that is being answered. */
  watch(asked: BuildRequest, reply: Promise<Reply>): void {
    const path = pathOf(asked)
    const watched = path === undefined ? undefined : (this.#buildOf(asked, path) ?? this.#begin(asked))
    if (path === undefined || !watched) return
    this.#note(watched, asked, path)
    watched.unanswered++
    const end = (sent?: Reply) => {
      watched.unanswered--
      if (!sent || sent.status >= 400) return
      watched.replyBytes = isRanged(asked) ? 0 : (fileIn(sent)?.size ?? 0)
      watched.build.succeeded(path, watched.replyBytes)
    }
    reply.then(end, () => end())
  }

  /** Notes a request that got a repeated reply. It belongs to a build that is running, but does not begin one. */
  repeated(asked: BuildRequest): void {
    const watched = this.#builds.get(keyOf(asked))
    const path = watched && pathOf(asked)
    if (path === undefined || !watched) return
    this.#note(watched, asked, path)
    watched.build.succeeded(path)
  }

  /** Ends all builds, and resolves when they are learned and no guess is under way. */
  async settle(): Promise<void> {
    // The end of a guess may begin the next one.
    while (this.#running.size > 0) await Promise.allSettled(this.#running).then(() => setImmediate())
    for (const key of this.#builds.keys()) this.#end(key)
    await Promise.allSettled(this.#running)
  }

  close(): void {
    this.#stop.abort()
    for (const key of this.#builds.keys()) this.#end(key)
  }

  /** A client that asks for the same path again after a pause has begun anew. */
  #buildOf(asked: BuildRequest, path: string): WatchedBuild | undefined {
    const key = keyOf(asked)
    const watched = this.#builds.get(key)
    if (watched && watched.quietLooks >= PAUSED_LOOKS && watched.build.has(path) && !isRanged(asked)) this.#end(key)
    return this.#builds.get(key)
  }

  #note(watched: WatchedBuild, asked: BuildRequest, path: string): void {
    watched.latest = asked
    watched.cacheControl ??= asked.request.headers.get('cache-control')
    if (watched.build.begin(path)) watched.quietLooks = 0
    if (watched.build.isFull) this.#end(watched.key)
  }

  #begin(asked: BuildRequest): WatchedBuild | undefined {
    const { memory, isPossible = () => true } = this.#parts
    if (this.#builds.size >= MOST_BUILDS || this.#stop.signal.aborted || !isPossible()) return undefined
    const key = keyOf(asked)
    const next = this.#parts.nextIn(asked.record)
    const build = new RunningBuild({
      recall: (recent) => this.#tracked(memory.recall(asked.record.scope, recent)),
      guess: async (path) => (isPossible() ? this.#tracked(this.#guess(watched, path)) : undefined),
      next: next && (async (...step) => (isPossible() ? this.#tracked(this.#next(watched, next, ...step)) : [])),
      credit: this.#credits.of(callerOf(asked)),
      planCredit: this.#planCredits.of(callerOf(asked)),
      nowMs: () => this.#clock.now(),
    })
    const look = () => {
      watched.quietLooks = watched.unanswered > 0 ? 0 : watched.quietLooks + 1
      const endedLooks = Math.min(MOST_LOOKS, ENDED_LOOKS + watched.replyBytes / BYTES_PER_LOOK)
      if (watched.quietLooks >= Math.floor(endedLooks)) return this.#end(key)
      if (watched.quietLooks === PAUSED_LOOKS) this.#learn(watched)
      watched.cancel = this.#clock.after(LOOK_MS, look)
    }
    const cancel = this.#clock.after(LOOK_MS, look)
    const watched: WatchedBuild = {
      key,
      build,
      latest: asked,
      cacheControl: undefined,
      unanswered: 0,
      quietLooks: 0,
      replyBytes: 0,
      cancel,
    }
    this.#builds.set(key, watched)
    return watched
  }

  #end(key: string): void {
    const watched = this.#builds.get(key)
    if (!watched) return
    this.#builds.delete(key)
    watched.cancel()
    watched.build.end()
    this.#learn(watched)
  }

  #learn({ build, latest }: WatchedBuild): void {
    const paths = build.takeNews()
    // A build that is not learned only leaves the next one without guesses.
    if (paths) this.#tracked(this.#parts.memory.learn(latest.record.scope, paths)).catch(() => undefined)
  }

  async #guess(
    { latest: { principal, record }, cacheControl }: WatchedBuild,
    path: string,
  ): Promise<Bytes | undefined> {
    const { signal } = this.#stop
    const reply = await this.#parts.answer(principal, {
      id: 'guess',
      method: 'GET',
      path: `/repository/${encodeURIComponent(record.key)}${path}`,
      query: '',
      headers: new Map(cacheControl === undefined ? [] : [['cache-control', cacheControl]]),
      length: undefined,
      body: NOTHING,
      signal,
      remote: '',
      origin: 'http://guess.invalid',
      prefix: '',
      isUncounted: true,
    })
    const file = fileIn(reply)
    return (
      file && { size: file.size, source: file.source, read: (range) => this.#trackedChunks(file.read(range, signal)) }
    )
  }

  /** Formats have paths as routes do, and builds have them as they are sent. */
  async #next(
    { latest: { principal, request } }: WatchedBuild,
    next: NextInRepository,
    { path, requirement }: NextRequest,
    read: NextRequestSource['read'],
  ): Promise<NextRequest[]> {
    const requests = await next(principal, {
      path: decodeURIComponent(path.slice(1)),
      requirement,
      read: (other) => read(encodePath(`/${other}`)),
      userAgent: request.headers.get('user-agent') ?? '',
      reading: { client: 'guesses', signal: this.#stop.signal },
    })
    return requests
      .filter((one) => !/\p{Surrogate}/u.test(one.path))
      .map((one) => ({ ...one, path: encodePath(`/${one.path}`) }))
      .filter((one) => isLearnable(one.path))
  }

  async *#trackedChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    const ended = new AbortController()
    void this.#tracked(once(ended.signal, 'abort'))
    try {
      yield* chunks
    } finally {
      ended.abort()
    }
  }

  #tracked<T>(work: Promise<T>): Promise<T> {
    const forget = () => this.#running.delete(work)
    this.#running.add(work)
    work.then(forget, forget)
    return work
  }
}

function fileIn({ body }: Reply): Bytes | undefined {
  return body === undefined || isWhole(body) || isStream(body) ? undefined : body
}

/** uv reads what a wheel declares in this way. A range counts as a request for its file, but not as the bytes of that file. */
function isRanged({ request }: BuildRequest): boolean {
  return request.headers.has('range')
}

/** One program of one user on one machine makes one build in a repository. */
function keyOf(asked: BuildRequest): string {
  return `${asked.record.scope} ${callerOf(asked)} ${asked.request.headers.get('user-agent') ?? ''}`
}

function callerOf({ request, principal }: BuildRequest): string {
  return `${request.remote} ${principal.user?.name ?? ''}`
}

/** undefined: the request is not of the kind that is guessed. A query is left out of a guess, since it may hold a secret. */
function pathOf({ request: { method }, path }: BuildRequest): string | undefined {
  if (method !== 'GET') return undefined
  const encoded = encodePath(path)
  return isLearnable(encoded) ? encoded : undefined
}
