/**
 * One request and its reply, if it cannot be answered immediately: receives the body and sends the reply at the speed of the slower side
 * and with bounded memory. A reply is either complete and correct, or the connection is cut. Once a handler has returned its reply, the
 * rest of the request's body is discarded.
 */
import { setImmediate } from 'node:timers/promises'
import { RegistryError } from '../runtime/errors.js'
import { negotiate } from './conditional.js'
import { Inbox, type IncomingRequest } from './incoming.js'
import type { Outlet } from './outlet.js'
import { peek } from './peek.js'
import { bytesOf, isSmall, isStream, isWhole, type Reply, restOf, sizeOf, unwrapped } from './reply.js'
import { checkHeaders } from './reply-head.js'
import { ResponseWriter, sentSize } from './writer.js'

export interface Patience {
  /** The connection is closed if no byte moves in the expected direction for this long. */
  idleMs: number
  /** The same while a reply of known length is sent. Default: `idleMs`. */
  downloadIdleMs?: number
  /**
   * How long, and how many bytes, to keep reading a body that nobody needs, so that a client that is busy sending gets to see the reply.
   */
  lingerMs: number
  lingerBytes: number
}

/** Says where the bytes of a file came from. */
export const SOURCE_HEADER = 'x-cairn-source'

export interface ExchangeOutcome {
  status: number
  /** Size of the reply's body. */
  bytes: number
  /** The reply's X-Cairn-Source header. */
  source: string | undefined
  /** The error, if there was one. */
  error: unknown
}

export interface ExchangeContext {
  readonly patience: Patience
  /** The server is shutting down: clients are told not to reuse the connection. */
  readonly closing: boolean
  failed(error: unknown, request: IncomingRequest): Reply
  /** Called when the response has ended or is about to end. */
  ended(exchange: HttpExchange, ending: ExchangeOutcome): void
  /** Called when no more work is done for the request. */
  left(exchange: HttpExchange): void
}

/** Same as in nginx's logs: the connection ended before the reply was complete. */
const CUT = 499
/** Maximum number of bytes of a request's body that may still arrive after the reply if the connection is kept open. */
const KEEP_LIMIT = 1024 * 1024

export class HttpExchange {
  readonly incoming: IncomingRequest
  readonly #out: Outlet
  readonly #context: ExchangeContext
  readonly #writer: ResponseWriter
  readonly #inbox: Inbox | undefined
  #heardAt: number
  #lingers = true
  #lingerTo = Number.POSITIVE_INFINITY
  #stopLingering: (() => void) | undefined
  #status = CUT
  #source: string | undefined
  #ended = false
  #error: unknown
  #finished = Promise.resolve()

  /** Create it before the handler first waits, while `out` is certainly alive. */
  constructor(out: Outlet, incoming: IncomingRequest, context: ExchangeContext) {
    this.#out = out
    this.#context = context
    this.incoming = incoming
    this.#heardAt = incoming.startedAt
    this.#writer = new ResponseWriter(out, incoming)
    if (incoming.hasBody) incoming.remember()
    out.onAborted(() => this.#lose())
    this.#inbox = incoming.hasBody ? this.#receive() : undefined
    incoming.inbox = this.#inbox
  }

  /** Part of the request's body has not arrived yet. */
  get receiving(): boolean {
    return this.#inbox !== undefined && !this.#inbox.complete
  }

  /** Resolves when no more work is done for the request. Never rejects. */
  get finished(): Promise<void> {
    return this.#finished
  }

  /**
   * Sends the reply. `close`: the connection must not be used for another request. Failures before the first byte become an error reply;
   * later failures cut the connection.
   */
  start(ready: Reply | Promise<Reply>, close: boolean): void {
    // After a malformed request, a lenient parser may take leftover bytes for a new request.
    this.#lingers = !close || this.#out.strict
    this.#finished = this.#run(ready, close)
  }

  /** Sends the rest of a body with a known length, after the head and `sent` bytes. */
  resume(reply: Reply, sent: number): void {
    this.#finished = this.#resume(reply, sent)
  }

  /** Call this every few seconds. */
  tick(now: number): void {
    if (!this.#writer.alive) return
    this.incoming.remember()
    const waitsForClient = (this.receiving && this.#inbox?.paused === false) || this.#writer.waiting
    const idleMs = now - Math.max(this.#heardAt, this.#writer.movedAt)
    const { patience } = this.#context
    const limitMs = (this.#writer.isSized ? patience.downloadIdleMs : undefined) ?? patience.idleMs
    if (waitsForClient && idleMs > limitMs) this.#cutIdle(limitMs)
    // Reading a body can leave the engine's own timer running, however long the handler still needs.
    else if (waitsForClient || this.#inbox) this.#out.holdOpen()
  }

  /** Closes the connection at once, because an incomplete reply must not look complete. */
  cut(): void {
    if (this.#writer.alive) {
      this.#writer.stop()
      this.#out.close()
    }
    this.#lose()
  }

  #cutIdle(limitMs: number): void {
    this.#error ??= new RegistryError('invalid', `The client moved no bytes for ${limitMs / 1000} s`)
    this.cut()
  }

  async #run(ready: Reply | Promise<Reply>, close: boolean): Promise<void> {
    try {
      const reply = await this.#prepared(ready)
      this.#source = reply.headers[SOURCE_HEADER]
      // The common case: a small reply in memory to a request without a body.
      if (this.#inbox === undefined && !close && isSmall(reply)) this.#complete(reply, this.#context.closing)
      else await this.#send(reply, close)
    } catch (error) {
      this.#error = error
      this.cut()
    }
    this.#end()
    this.#context.left(this)
  }

  async #resume({ status, headers, body = '' }: Reply, sent: number): Promise<void> {
    this.#source = headers[SOURCE_HEADER]
    try {
      const size = sizeOf(body) ?? 0
      await this.#writer.rest(restOf(body, sent, size, this.incoming.signal), sent, size)
      if (!this.#ended) this.#status = status
    } catch (error) {
      this.#error = error
      this.cut()
    }
    this.#end()
    this.#context.left(this)
  }

  /** Returns the reply in the form in which it is sent. */
  async #prepared(ready: Reply | Promise<Reply>): Promise<Reply> {
    try {
      const whole = ready instanceof Promise ? await ready : ready
      const answer = negotiate(this.incoming, whole)
      const reply = answer instanceof Promise ? await answer : answer
      checkHeaders(reply.headers)
      return unwrapped(reply)
    } catch (error) {
      return this.#failed(error)
    }
  }

  #lose(): void {
    this.#writer.stop()
    this.incoming.detach()
    if (this.#status === CUT) this.incoming.lose()
    this.#stopLingering?.()
    this.#end()
  }

  #end(): void {
    if (this.#ended) return
    this.#ended = true
    this.#context.ended(this, {
      status: this.#status,
      bytes: this.#writer.bytes,
      source: this.#source,
      error: this.#error,
    })
  }

  #receive(): Inbox {
    const inbox = new Inbox(this.#out)
    this.#out.onData((chunk, last) => {
      this.#heardAt = performance.now()
      inbox.push(chunk, last)
      if (last || inbox.received > this.#lingerTo) this.#stopLingering?.()
    })
    return inbox
  }

  #failed(error: unknown): Reply {
    this.#error = error
    return this.#context.failed(error, this.incoming)
  }

  async #send(reply: Reply, close: boolean): Promise<void> {
    const last = await this.#stopReceiving(close)
    const { body } = reply
    if (this.incoming.method === 'HEAD' || body === undefined) return await this.#sendWhole(reply, last)
    if (isWhole(body)) return await this.#sendWhole(reply, last)
    let chunks: AsyncIterable<Uint8Array>
    try {
      chunks = await peek(isStream(body) ? body : body.read(undefined, this.incoming.signal))
    } catch (error) {
      return await this.#sendWhole(this.#failed(error), last)
    }
    await this.#stream(reply, chunks, sizeOf(body), last)
  }

  /** Returns whether the connection ends with the reply. */
  async #stopReceiving(close: boolean): Promise<boolean> {
    const unread = this.receiving
      ? (this.incoming.length ?? Number.POSITIVE_INFINITY) - (this.#inbox?.received ?? 0)
      : 0
    this.#inbox?.discard()
    const { strict } = this.#out
    // Parsers are known to disagree about chunked bodies. Only a strict parser reliably finds the request after one.
    if (!close && !this.#context.closing && unread <= KEEP_LIMIT && (strict || !this.incoming.chunked)) return false
    // A lenient parser also parses pipelined requests from the same TCP segment before it returns to its event loop. If the reply were sent
    // before that, such a request would be executed; while the reply is outstanding, the parser closes the connection instead.
    if (!strict) await setImmediate()
    return true
  }

  async #sendWhole(reply: Reply, close: boolean): Promise<void> {
    if (close && this.receiving && this.#lingers) await this.#sendEarly(reply)
    else if (this.incoming.method === 'HEAD' || isSmall(reply)) this.#complete(reply, close)
    else await this.#stream(reply, bytesOf(reply), sizeOf(reply.body), close)
  }

  #complete(reply: Reply, close: boolean): void {
    if (!this.#writer.alive) return
    this.#status = reply.status
    this.#writer.bytes = sentSize(this.incoming.method, reply)
    this.#end()
    this.#writer.whole(reply, close)
    this.incoming.detach()
  }

  async #stream(
    reply: Reply,
    body: Uint8Array | AsyncIterable<Uint8Array>,
    size: number | undefined,
    close: boolean,
  ): Promise<void> {
    if (this.#writer.alive) this.incoming.remember()
    if (body instanceof Uint8Array) await this.#writer.inMemory(reply, body, close)
    else if (size) await this.#writer.sized(reply, body, size, close)
    else await this.#writer.chunked(reply, body, close)
    if (!this.#ended) this.#status = reply.status
  }

  /** The client is sending more than is worth reading. Closing the connection at once would make it lose the reply. */
  async #sendEarly(reply: Reply): Promise<void> {
    const textual = /^text\/|[/+](?:json|xml)\b/.test(reply.headers['content-type'] ?? '')
    if (this.incoming.method === 'HEAD' || !textual || !isSmall(reply) || reply.body === undefined) {
      await this.#linger()
      return this.#complete(reply, true)
    }
    if (!this.#writer.alive) return
    this.#status = reply.status
    this.#writer.early(reply, bytesOf(reply))
    await this.#linger()
    this.cut()
  }

  async #linger(): Promise<void> {
    if (!this.#writer.alive || !this.receiving) return
    const { lingerMs, lingerBytes } = this.#context.patience
    this.#lingerTo = (this.#inbox?.received ?? 0) + lingerBytes
    let timer: NodeJS.Timeout | undefined
    await new Promise<void>((resolve) => {
      this.#stopLingering = resolve
      timer = setTimeout(resolve, lingerMs)
    })
    clearTimeout(timer)
  }
}
