/**
 * The HTTP client for upstreams: GET, HEAD, and queries by POST. It connects only where the guard allows, and checks each redirect anew.
 * Credentials go to the host that they were given for and to no other. Every wait has a limit, every host a budget. Bodies are passed on as
 * they come: callers decode and verify them.
 *
 * Only the primary asks upstreams, so that each file is requested once for the whole fleet, and each host has one budget.
 * Several upstreams may share a host. Server errors and replies that never begin pause only the upstream that was asked. A host that cannot
 * be reached, or asks for a pause, is spared as a whole.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { interruption } from '../../../protocol/stores/blobs/resumed.js'
import { Egress, type EgressOptions } from '../../network/egress.js'
import { retryAfterMs } from '../../network/retry-after.js'
import { BUDGET, type BudgetOptions, HostBudget } from './budget.js'
import { HostNotes, type HostStatus, type HostTraffic } from './health.js'
import type { TurnClaim } from './turns.js'

export interface UpstreamClientOptions extends Omit<EgressOptions, 'connectMs' | 'connections'> {
  nowMs?: () => number
  random?: () => number
  connectMs?: number
  /** Longest wait for the head of a reply. */
  firstByteMs?: number
  /** Longest wait between two chunks of a body. */
  idleMs?: number
  budget?: Partial<BudgetOptions>
}

export interface UpstreamGetOptions {
  /** Default GET. A PUT has no body, and serves only to learn whether it is refused. Its redirects are not followed. */
  method?: 'HEAD' | 'PUT' | undefined
  /** The quota that the request counts towards (budget.ts). */
  quota?: string
  /** The configured address of the upstream or mirror that the request is for. Default: it is for the host as a whole. */
  upstream?: string | undefined
  headers?: Record<string, string>
  /** An Authorization value, for the URL's own origin only. */
  authorization?: string | undefined
  /** Further headers for the URL's own origin only. */
  own?: Record<string, string> | undefined
  /** The reply may not be needed after all: sent only while the host's budget has room, else `unavailable`. */
  spare?: boolean
  /** Default: a client waits for the reply. With a lower priority, the request or its body may fail with an `interruption`. */
  claim?: TurnClaim | undefined
  /** Sent by POST. Only for queries that change nothing, since they are retried like a GET. */
  body?: Uint8Array | undefined
  /** The same as in `UpstreamQuestion`. */
  repeatsPost?: boolean | undefined
  signal?: AbortSignal
}

export interface UpstreamReply {
  status: number
  /** Names in lowercase; the values of a repeated header are joined. */
  headers: ReadonlyMap<string, string>
  /** The URL after all redirects. */
  url: URL
  /** The targets of these redirects, in their order. */
  redirects?: readonly URL[]
  /** Must be read to its end, or the iteration ended early: either frees the connection. */
  body: AsyncIterable<Uint8Array>
  /** Drops the body and frees the connection. */
  cancel(): void
}

interface KnownHost {
  budget: HostBudget
  /** The circuit breakers of the upstreams on this host, by their addresses. They set no other limits. */
  circuits: Map<string, HostBudget>
  notes: HostNotes
  hasLastFailed: boolean
}

const MAX_REDIRECTS = 5
const ATTEMPTS = 3
const RETRY_MS = 200
/** A host gets no guesses for this long after it has throttled, refused a guess's credentials, or announced fewer remaining requests. */
const [GUESS_PAUSE_MS, FEW_REMAINING] = [300_000, 1000]
const REDIRECTS = new Set([301, 302, 303, 307, 308])
/** The other redirects turn a POST into a GET (RFC 9110 section 15.4), which would lose the query. */
const REDIRECTS_OF_POST = new Set([307, 308])
/** Statuses that are worth another try at once. */
const PASSING = new Set([500, 502, 504])
const HOSTS_REMEMBERED = 1000
/** A body that arrives more slowly during `idleMs` of waiting is given up, however fast it has begun. */
const MIN_BYTES_PER_SECOND = 512

export class UpstreamClient {
  readonly #options: UpstreamClientOptions
  readonly #egress: Egress
  readonly #hosts = new Map<string, KnownHost>()
  readonly #nowMs: () => number
  readonly #random: () => number
  readonly #firstByteMs: number
  readonly #idleMs: number
  /** Requests that have not ended. Each is stopped by itself: Node 20 never forgets a signal that was combined with a long-lived one. */
  readonly #running = new Set<AbortController>()
  #stopped: RegistryError | undefined

  constructor(options: UpstreamClientOptions) {
    this.#options = options
    this.#nowMs = options.nowMs ?? Date.now
    this.#random = options.random ?? Math.random
    this.#firstByteMs = options.firstByteMs ?? 20_000
    this.#idleMs = options.idleMs ?? 30_000
    const connections = (options.budget?.concurrency ?? BUDGET.concurrency) * 2
    this.#egress = new Egress({ ...options, connectMs: options.connectMs ?? 10_000, connections })
  }

  /** Follows redirects. Throws `unavailable` or `upstream` for 429 and 5xx; every other status is the caller's to judge. */
  async get(address: URL, options: UpstreamGetOptions = {}): Promise<UpstreamReply> {
    const redirects: URL[] = []
    while (redirects.length <= MAX_REDIRECTS) {
      const url = redirects.at(-1) ?? address
      const reply = await this.#withRetries(url, address, options)
      const { 'if-modified-since': since, ...headers } = options.headers ?? {}
      if (since !== undefined && isUnfounded(reply, since)) {
        reply.cancel()
        return this.get(address, { ...options, headers })
      }
      if (!REDIRECTS.has(reply.status) || options.method === 'PUT') return { ...reply, redirects }
      reply.cancel()
      if (options.body && !options.repeatsPost && !REDIRECTS_OF_POST.has(reply.status))
        throw new RegistryError('upstream', `The upstream ${url.host} redirects a question that was posted`)
      redirects.push(redirected(url, reply.headers.get('location')))
    }
    throw new RegistryError('upstream', `The upstream ${address.host} redirects without end`)
  }

  /** The state of an upstream, by its configured address. undefined: its host was not asked since this process started. */
  status({ origin, href }: URL): HostStatus | undefined {
    const host = this.#hosts.get(origin)
    if (!host) return undefined
    const [load, own] = [host.budget.load, host.circuits.get(href)?.load]
    const failed = load.failed + (own?.failed ?? 0)
    const pausedUntilMs = Math.max(load.pausedUntilMs ?? 0, own?.pausedUntilMs ?? 0) || undefined
    return { answeredAt: host.notes.answeredAt, problem: host.notes.problem, ...load, failed, pausedUntilMs }
  }

  hosts(): HostTraffic[] {
    return [...this.#hosts].map(([origin, { notes, budget, circuits, hasLastFailed }]) => {
      const isFailing = hasLastFailed || [budget, ...circuits.values()].some(({ paused }) => paused)
      return { ...notes.counts, origin, waiting: budget.load.waiting, isFailing }
    })
  }

  async close(): Promise<void> {
    this.#stopped = new RegistryError('unavailable', 'The primary is stopping', { retryAfter: 5 })
    for (const request of this.#running) request.abort(this.#stopped)
    await this.#egress.close()
  }

  async #withRetries(url: URL, first: URL, options: UpstreamGetOptions): Promise<UpstreamReply> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#once(url, first, options)
      } catch (error) {
        const host = this.#host(url)
        const isPaused = host.budget.paused || this.#circuit(host, options).paused
        if (attempt === ATTEMPTS || !isPassing(error) || isPaused || isGuess(options)) throw error
        const { signal } = options
        await delay(RETRY_MS * attempt * (0.5 + this.#random()), undefined, signal && { signal })
      }
    }
  }

  async #once(url: URL, first: URL, options: UpstreamGetOptions): Promise<UpstreamReply> {
    if (this.#stopped) throw this.#stopped
    const host = this.#host(url)
    const { method = 'GET', quota, spare, claim } = options
    const request = new AbortController()
    const signal = options.signal ? AbortSignal.any([options.signal, request.signal]) : request.signal
    const turns: (() => void)[] = []
    const leave = () => {
      this.#running.delete(request)
      for (const end of turns) end()
    }
    this.#running.add(request)
    try {
      const interrupt = () => {
        request.abort(interruption())
        leave()
      }
      turns.push(await this.#circuit(host, options).enter(url.host, { signal, quota, spare }))
      turns.push(await host.budget.enter(url.host, { signal, quota, spare, claim, interrupt }))
      const sentMs = this.#nowMs()
      const reply = await this.#egress.to(url).request({
        origin: url.origin,
        path: url.pathname + url.search,
        method: options.body ? 'POST' : method,
        ...(options.body && { body: options.body }),
        headers: {
          'user-agent': 'cairn',
          accept: '*/*',
          ...options.headers,
          ...(url.origin === first.origin ? ownHeaders(options) : {}),
        },
        headersTimeout: this.#firstByteMs,
        bodyTimeout: this.#idleMs,
        signal,
      })
      const headers = flat(reply.headers)
      // Aborting makes the body fail, and an unread body would raise that as an uncaught error.
      reply.body.on('error', () => undefined)
      const cancel = () => {
        request.abort()
        leave()
      }
      const trouble = this.#trouble({ status: reply.statusCode, headers, url }, host, options)
      if (trouble) {
        cancel()
        throw trouble
      }
      if (claim) claim.isAnswered = true
      host.notes.counts.waitedMs += this.#nowMs() - sentMs
      return { status: reply.statusCode, headers, url, cancel, body: this.#reading(reply.body, url, leave, cancel) }
    } catch (error) {
      leave()
      throw this.#explained(error, url, host, options)
    }
  }

  #trouble(
    { status, headers, url }: Pick<UpstreamReply, 'status' | 'headers' | 'url'>,
    host: KnownHost,
    options: UpstreamGetOptions,
  ): RegistryError | undefined {
    const { budget, notes } = host
    const wait = retryAfterMs(headers.get('retry-after'), this.#nowMs())
    // GitHub answers 403 when a quota is used up.
    const isUsedUp = status === 429 || (status === 403 && headers.get('x-ratelimit-remaining') === '0')
    const isThrottled = isUsedUp || (status === 503 && wait !== undefined)
    const isRefused = isGuess(options) && status === 401 && (options.authorization ?? options.own) !== undefined
    const isDueToGuesses = isThrottled && budget.stopGuesses()
    if (isThrottled || isRefused || hasLittleLeft(headers)) budget.pauseGuesses(Math.max(wait ?? 0, GUESS_PAUSE_MS))
    if ((isThrottled || status >= 500) && isGuess(options)) return notGuessed()
    if (isDueToGuesses)
      return new RegistryError('unavailable', `The upstream ${url.host} has too many requests`, {
        retryAfter: 1,
        code: 'upstream_passing',
      })
    if (isThrottled) {
      budget.throttled(wait, isUsedUp ? options.quota : undefined)
      notes.failed(`It answered ${status}: too many requests`)
      return new RegistryError('unavailable', `The upstream ${url.host} asks to be left alone for a while`, {
        retryAfter: Math.max(1, Math.ceil((wait ?? 1000) / 1000)),
        code: 'upstream_throttled',
      })
    }
    // 501 says that the server never does this, not that it is in trouble.
    host.hasLastFailed = status >= 500 && status !== 501
    if (!host.hasLastFailed) {
      budget.succeeded()
      this.#circuit(host, options).succeeded()
      notes.answered()
      return undefined
    }
    this.#circuit(host, options).failed()
    notes.failed(`It answered ${status}`)
    return new RegistryError('unavailable', `The upstream ${url.host} answered ${status}`, {
      retryAfter: 5,
      code: PASSING.has(status) ? 'upstream_passing' : 'upstream_failed',
    })
  }

  async *#reading(
    body: AsyncIterable<Uint8Array>,
    url: URL,
    leave: () => void,
    cancel: () => void,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let askedMs = this.#nowMs()
    const { counts } = this.#host(url).notes
    let [bytes, waitedMs] = [0, 0]
    let isWhole = false
    try {
      for await (const chunk of body) {
        bytes += chunk.length
        counts.bytes += chunk.length
        waitedMs += this.#nowMs() - askedMs
        yield chunk
        askedMs = this.#nowMs()
        if (waitedMs <= this.#idleMs) continue
        if ((bytes * 1000) / waitedMs < MIN_BYTES_PER_SECOND) throw tooSlow(url)
        bytes = 0
        waitedMs = 0
      }
      isWhole = true
    } catch (cause) {
      if (cause instanceof RegistryError) throw cause
      throw brokeOff(url, cause)
    } finally {
      if (isWhole) leave()
      else cancel()
    }
  }

  /** Errors of the guard, the caller and the budget are passed on; any other means that the host cannot be reached. */
  #explained(error: unknown, url: URL, host: KnownHost, options: UpstreamGetOptions): unknown {
    if (options.signal?.aborted) return options.signal.reason
    if (this.#stopped) return this.#stopped
    const own = ownError(error)
    if (own || isGuess(options)) return own ?? notGuessed(error)
    const kind = error instanceof Error ? error.name + ('code' in error ? String(error.code) : '') : ''
    const hung = kind.includes('Timeout')
    const blamed = kind.includes('HeadersTimeout') ? this.#circuit(host, options) : host.budget
    blamed.failed()
    host.hasLastFailed = true
    const refusal = proxyStatusOf(error)
    const fault = hung ? 'does not answer' : `cannot be reached${refusal ? `: the proxy answers ${refusal}` : ''}`
    host.notes.failed(`It ${fault}`, error)
    return new RegistryError('unavailable', `The upstream ${url.host} ${fault}`, {
      cause: error,
      retryAfter: 5,
      code: hung ? 'upstream_hangs' : 'upstream_passing',
    })
  }

  #host({ origin }: URL): KnownHost {
    const known = this.#hosts.get(origin)
    if (known) return known
    if (this.#hosts.size >= HOSTS_REMEMBERED) this.#hosts.clear()
    const notes = new HostNotes(this.#nowMs)
    const host: KnownHost = { budget: this.#newBudget(), circuits: new Map(), notes, hasLastFailed: false }
    this.#hosts.set(origin, host)
    return host
  }

  #circuit({ circuits }: KnownHost, { upstream }: UpstreamGetOptions): HostBudget {
    const key = upstream === undefined ? '' : new URL(upstream).href
    const circuit =
      circuits.get(key) ?? this.#newBudget({ concurrency: Number.POSITIVE_INFINITY, perSecond: undefined })
    circuits.set(key, circuit)
    return circuit
  }

  #newBudget(limits: Partial<BudgetOptions> = {}): HostBudget {
    return new HostBudget({ ...BUDGET, ...this.#options.budget, ...limits, nowMs: this.#nowMs, random: this.#random })
  }
}

function redirected(from: URL, location: string | undefined): URL {
  const to = location !== undefined && URL.canParse(location, from.href) ? new URL(location, from) : undefined
  if (!to || !/^https?:$/.test(to.protocol) || to.username !== '' || to.password !== '')
    throw new RegistryError('upstream', `The upstream ${from.host} redirects to nowhere`)
  if (from.protocol === 'https:' && to.protocol === 'http:')
    throw new RegistryError('upstream', `The upstream ${from.host} redirects from https to http`)
  return to
}

/**
 * Many servers answer 304 for every file that is not newer than the date in the request. That proves nothing once the server's clock or
 * the file's date has gone back before it, as when a wrong clock is set or a release is rolled back.
 */
function isUnfounded({ status, headers }: UpstreamReply, since: string): boolean {
  const isEarlier = (name: string) => Date.parse(headers.get(name) ?? '') < Date.parse(since)
  return status === 304 && (isEarlier('date') || isEarlier('last-modified'))
}

/** The HTTP library tells the status with which a proxy has refused a request only in its message. */
function proxyStatusOf(error: unknown): string | undefined {
  return error instanceof Error ? /^Proxy [A-Za-z ]{1,40}\((\d{3})\)/.exec(error.message)?.[1] : undefined
}

function ownHeaders({ authorization, own }: UpstreamGetOptions): Record<string, string> {
  return { ...own, ...(authorization === undefined ? {} : { authorization }) }
}

function flat(headers: Record<string, string | string[] | undefined>): ReadonlyMap<string, string> {
  const out = new Map<string, string>()
  for (const [name, value] of Object.entries(headers))
    if (value !== undefined) out.set(name.toLowerCase(), Array.isArray(value) ? value.join(', ') : value)
  return out
}

/** Finds a RegistryError that the HTTP library has wrapped. */
function ownError(error: unknown): RegistryError | undefined {
  if (error instanceof RegistryError) return error
  if (error instanceof AggregateError) return error.errors.map(ownError).find((one) => one !== undefined)
  return error instanceof Error && error.cause !== undefined ? ownError(error.cause) : undefined
}

/** The failure of a guess is not held against the upstream. */
function isGuess({ claim }: UpstreamGetOptions): boolean {
  return claim?.priority === 'guessed'
}

function hasLittleLeft(headers: UpstreamReply['headers']): boolean {
  const remaining = headers.get('ratelimit-remaining') ?? headers.get('x-ratelimit-remaining') ?? ''
  return Number.parseInt(remaining, 10) < FEW_REMAINING
}

function isPassing(error: unknown): boolean {
  return error instanceof RegistryError && error.code === 'upstream_passing'
}

export function brokeOff(url: URL, cause?: unknown): RegistryError {
  return new RegistryError('upstream', `The upstream ${url.host} broke off`, { cause, code: 'upstream_broke_off' })
}

export function tooSlow(url: URL): RegistryError {
  return new RegistryError('upstream', `The upstream ${url.host} sends too slowly`, { code: 'upstream_slow' })
}
