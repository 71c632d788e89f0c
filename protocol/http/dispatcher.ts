/**
 * Receives requests, calls the handler and sends the replies. A small reply that is available at once is sent directly; everything else
 * becomes an HttpExchange. Keeps track of running exchanges, their limits and their timeouts.
 */
import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'
import { RegistryError } from '../runtime/errors.js'
import { conditional, negotiate } from './conditional.js'
import type { RequestFault } from './engine.js'
import { type ExchangeContext, type ExchangeOutcome, HttpExchange, type Patience, SOURCE_HEADER } from './exchange.js'
import type { IncomingRequest } from './incoming.js'
import type { Outlet } from './outlet.js'
import { isSmall, nextOf, type Reply, SMALL_BYTES, sizeOf } from './reply.js'
import { checkHeaders, ReplyHead } from './reply-head.js'
import type { HttpRequest } from './request.js'
import { problem, refusal } from './status.js'
import { sendWhole, sentSize } from './writer.js'

export type HttpHandler = (request: HttpRequest) => Reply | Promise<Reply>

/**
 * Returns a reply with frozen headers in the right encoding, if one is available at once. undefined: the handler is called. The body may lie
 * in `scratch`, which is used again for the next request. Fresh buffers for thousands of replies a second would keep the collector busy.
 */
export type HotHandler = (request: HttpRequest, scratch?: Buffer) => Reply | undefined

export interface AccessLogEntry {
  /** The object that the handler got. */
  readonly request: HttpRequest
  readonly id: string
  /** Whether the client chose the id, so that it can find the request in the log. */
  readonly traced: boolean
  readonly method: string
  /** Without the query, which may contain secrets. Truncated to 512 characters. */
  readonly path: string
  /** 499: the connection ended before the reply was complete. */
  readonly status: number
  /** From the end of the request's head to the end of the reply. */
  readonly ms: number
  /** Size of the reply's body. */
  readonly bytes: number
  /** The reply's X-Cairn-Source header. */
  readonly source: string | undefined
  /** Determining the address costs more than the rest of a small reply, so read it only when needed, and only inside the callback. */
  readonly remote: string
  /** Set for status 500 and above, and for replies that were cut off. */
  readonly error: unknown
}

export interface DispatchOptions {
  patience: Patience
  /** Maximum number of requests with a body that are handled at the same time. */
  maxBodies: number
  log: ((entry: AccessLogEntry) => void) | undefined
  failed: ((error: unknown, request: HttpRequest) => Reply) | undefined
  hot?: HotHandler | undefined
}

/** Interval between checks for idle clients. Shorter than the 10 s after which uWebSockets.js closes connections on its own. */
const TICK_MS = 2_000
/** Largest body that is sent without an exchange. Larger ones would delay other requests. */
const AT_ONCE_BYTES = 1024 * 1024
/** Maximum size of a chunk read from a file. */
const MEMORY_BYTES = 256 * 1024
/** Extra time for handlers that ignore their abort signal after their connections were closed. */
const LAST_MS = 1_000

export class Dispatcher implements ExchangeContext {
  readonly patience: Patience
  closing = false
  readonly #handle: HttpHandler
  readonly #options: DispatchOptions
  readonly #running = new Set<HttpExchange>()
  readonly #ticker: NodeJS.Timeout
  /** Buffer for a chunk of a file. The chunk is sent before the next request is processed. */
  readonly #memory = Buffer.allocUnsafeSlow(MEMORY_BYTES)
  /** Every body that fits in here is small, and so is sent at once. */
  readonly #scratch = this.#memory.subarray(0, SMALL_BYTES)
  #bodies = 0

  constructor(handle: HttpHandler, options: DispatchOptions) {
    this.#handle = handle
    this.#options = options
    this.patience = options.patience
    this.#ticker = setInterval(() => this.#tick(), Math.min(TICK_MS, options.patience.idleMs / 2)).unref()
  }

  get running(): number {
    return this.#running.size
  }

  accept(out: Outlet, incoming: IncomingRequest, fault: RequestFault | undefined): void {
    if (fault !== undefined || incoming.hasBody) {
      this.#acceptBody(out, incoming, fault)
      return
    }
    const hot = this.#hot(incoming, out.copiesAtOnce ? this.#scratch : undefined)
    if (hot && this.#sendNow(out, incoming, hot)) return
    const reply = hot ?? this.#now(incoming)
    if (reply instanceof Promise || !isSmall(reply)) this.#run(new HttpExchange(out, incoming, this), reply, false)
    else this.#reply(out, incoming, reply)
  }

  failed(error: unknown, request: HttpRequest): Reply {
    return this.#options.failed?.(error, request) ?? problem(error, request)
  }

  ended(exchange: HttpExchange, ending: ExchangeOutcome): void {
    this.#log(exchange.incoming, ending)
  }

  left(exchange: HttpExchange): void {
    this.#running.delete(exchange)
  }

  /** Waits for running exchanges, then cuts them off. `sever` closes all connections, including idle ones. */
  async close(graceMs: number, sever: () => void): Promise<void> {
    this.closing = true
    await this.#settle(graceMs)
    sever()
    for (const exchange of this.#running) exchange.cut()
    await this.#settle(LAST_MS)
    clearInterval(this.#ticker)
  }

  /** The body can start to arrive as soon as this returns, so its inbox must exist before the handler runs. */
  #acceptBody(out: Outlet, incoming: IncomingRequest, fault: RequestFault | undefined): void {
    const exchange = new HttpExchange(out, incoming, this)
    if (fault !== undefined) this.#run(exchange, refused(fault, incoming), true)
    else if (this.#bodies >= this.#options.maxBodies) this.#run(exchange, busy(), false)
    else this.#run(exchange, this.#called(incoming), false)
  }

  async #called(incoming: IncomingRequest): Promise<Reply> {
    this.#bodies++
    try {
      return await this.#handle(incoming)
    } finally {
      this.#bodies--
    }
  }

  /** The reply that is available without calling the handler, checked and negotiated. */
  #hot(incoming: IncomingRequest, scratch: Buffer | undefined): Reply | undefined {
    try {
      const hot = this.#options.hot?.(incoming, scratch)
      if (!hot) return undefined
      const reply = conditional(incoming, hot)
      checkHeaders(reply.headers)
      return reply
    } catch {
      // The handler will run into the same error and deal with it.
      return undefined
    }
  }

  /** Calls the handler. If its reply is available at once, checks and negotiates it; otherwise the exchange does that. */
  #now(incoming: IncomingRequest): Reply | Promise<Reply> {
    try {
      const reply = this.#handle(incoming)
      if (reply instanceof Promise || !isSmall(reply)) return reply
      const answer = negotiate(incoming, reply)
      // The exchange negotiates again, which has no effect.
      if (!(answer instanceof Promise)) checkHeaders(answer.headers)
      return answer
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /** Returns false if nothing was sent. */
  #sendNow(out: Outlet, incoming: IncomingRequest, reply: Reply): boolean {
    if (!isSmall(reply)) return this.#sendAtOnce(out, incoming, reply)
    this.#reply(out, incoming, reply)
    return true
  }

  #reply(out: Outlet, incoming: IncomingRequest, reply: Reply): void {
    this.#log(incoming, {
      status: reply.status,
      bytes: sentSize(incoming.method, reply),
      source: reply.headers[SOURCE_HEADER],
      error: undefined,
    })
    sendWhole(out, incoming, reply, this.closing)
    incoming.detach()
  }

  /**
   * Sends a larger body whose bytes are available without waiting. Most clients accept all of it at once; for the others, an exchange
   * sends the rest. Returns false if nothing was sent.
   */
  #sendAtOnce(out: Outlet, incoming: IncomingRequest, reply: Reply): boolean {
    const size = sizeOf(reply.body) ?? 0
    if (!out.tryWrite || incoming.method !== 'GET' || size === 0 || size > AT_ONCE_BYTES || this.closing) return false
    let chunk = this.#next(reply, 0, size)
    if (!chunk) return false
    incoming.remember()
    out.begin(new ReplyHead(reply, incoming.id), size, false)
    let sent = 0
    while (chunk) {
      const taken = out.tryWrite(chunk)
      sent += taken
      chunk = taken === chunk.length && sent < size ? this.#next(reply, sent, size) : undefined
    }
    if (sent === size) {
      this.#log(incoming, { status: reply.status, bytes: sent, source: reply.headers[SOURCE_HEADER], error: undefined })
      incoming.detach()
    } else {
      const exchange = new HttpExchange(out, incoming, this)
      this.#running.add(exchange)
      exchange.resume(reply, sent)
    }
    return true
  }

  #next({ body = '' }: Reply, sent: number, size: number): Uint8Array | undefined {
    try {
      return nextOf(body, sent, size, this.#memory)
    } catch {
      // The exchange will run into the same error and deal with it.
      return undefined
    }
  }

  #run(exchange: HttpExchange, ready: Reply | Promise<Reply>, close: boolean): void {
    this.#running.add(exchange)
    exchange.start(ready, close)
  }

  #tick(): void {
    const now = performance.now()
    for (const exchange of this.#running) exchange.tick(now)
  }

  async #settle(withinMs: number): Promise<void> {
    const timeout = new AbortController()
    const expired = setTimeout(withinMs, undefined, { signal: timeout.signal }).catch(() => undefined)
    while (this.#running.size > 0) {
      const all = Promise.all([...this.#running].map((exchange) => exchange.finished)).then(() => 'settled' as const)
      if ((await Promise.race([all, expired])) !== 'settled') break
    }
    timeout.abort()
  }

  /** Logs before the response ends, if possible, because a closed connection no longer has an address. */
  #log(incoming: IncomingRequest, { status, bytes, source, error }: ExchangeOutcome): void {
    if (this.#options.log === undefined) return
    const telling = status >= 500 || status === 499 ? error : undefined
    this.#options.log(new TimedEntry(incoming, status, bytes, source, telling))
  }
}

/** Created for every request, so it is a class: accessors in an object literal would cost more than the whole reply. */
class TimedEntry implements AccessLogEntry {
  readonly status: number
  readonly bytes: number
  readonly source: string | undefined
  readonly error: unknown
  readonly ms: number
  readonly #incoming: IncomingRequest

  constructor(incoming: IncomingRequest, status: number, bytes: number, source: string | undefined, error: unknown) {
    this.status = status
    this.bytes = bytes
    this.source = source
    this.error = error
    this.ms = performance.now() - incoming.startedAt
    this.#incoming = incoming
  }

  get request(): HttpRequest {
    return this.#incoming
  }

  get id(): string {
    return this.#incoming.id
  }

  get traced(): boolean {
    return this.#incoming.traced
  }

  get method(): string {
    return this.#incoming.method
  }

  get path(): string {
    return this.#incoming.path.slice(0, 512)
  }

  get remote(): string {
    return this.#incoming.remote
  }
}

function refused({ status, detail }: RequestFault, incoming: IncomingRequest): Reply {
  return refusal(status, detail, 'bad_request', incoming)
}

function busy(): Promise<Reply> {
  return Promise.reject(new RegistryError('unavailable', 'Too many uploads at once', { retryAfter: 1, code: 'busy' }))
}
