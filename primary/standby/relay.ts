/**
 * Passes requests on to the active primary, body and reply streamed. While there is none, requests wait. A request is sent again only if the
 * active primary cannot have seen it, or if it changes nothing.
 */
import { Agent, type Dispatcher } from 'undici'
import { pinned } from '../../protocol/contract/trust/pinned.js'
import type { HttpHandler } from '../../protocol/http/dispatcher.js'
import { decodeHeaderValue, encodeHeaderValue, refuseUnsendable } from '../../protocol/http/outgoing.js'
import { reasonPhrase } from '../../protocol/http/reason.js'
import { endToEnd, onward } from '../../protocol/http/relayed.js'
import type { Reply } from '../../protocol/http/reply.js'
import { type HttpRequest, isRead } from '../../protocol/http/request.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Election } from './election.js'
import { type PortName, STANDBY_HEADER, standbyHeader } from './standby-header.js'

/** How long a request waits for an active primary. */
export const WAIT_MS = 30_000
const RETRY_MS = 100
/** Long, since a large upload or a cold download takes a while. Requests to a primary that was replaced are ended by `#follow`. */
const FIRST_BYTE_MS = 600_000
/** The feeds for nodes send a byte every five seconds. */
const IDLE_MS = 60_000
/** The active primary closes connections that were idle for 10 s. */
const KEPT_MS = 5_000
/** Time for clients to read the rest of the replies of a primary that has handed over. */
const HANDOVER_MS = 5_000
const CONNECTIONS = 256
const REPLACED = new Set([STANDBY_HEADER])

export interface RelayOptions {
  election: Pick<Election, 'active' | 'changed' | 'onChange'>
  secret: string
  /** base64url SHA-256 of the SubjectPublicKeyInfo that all primaries have. */
  pin: string
}

/** The connections to the active primary of one term. */
interface RelayLine {
  term: string
  agent: Agent
  sender: Dispatcher
  /** One for each request whose reply has not begun. */
  unanswered: Set<AbortController>
}

export class StandbyRelay {
  readonly #options: RelayOptions
  readonly #stopListening: () => void
  readonly #stop = new AbortController()
  #line: RelayLine | undefined

  constructor(options: RelayOptions) {
    this.#options = options
    this.#stopListening = options.election.onChange(() => this.#follow())
  }

  /** `here`: answers requests if this process is the active primary. */
  async pass(request: HttpRequest, port: PortName, here: () => HttpHandler | undefined): Promise<Reply> {
    const untilMs = performance.now() + WAIT_MS
    // Another standby sent this request, because this primary is about to become active, or was active a moment ago.
    const isPassedOn = port === 'nodes' && request.headers.has(STANDBY_HEADER)
    for (;;) {
      const handler = here()
      if (handler) return await handler(request)
      const line = isPassedOn ? undefined : this.#follow()
      const reply = line && (await this.#send(line, request, port))
      if (reply) return reply
      if (performance.now() > untilMs || request.signal.aborted || this.#stop.signal.aborted)
        throw new RegistryError('unavailable', 'No primary is active at the moment', {
          retryAfter: 1,
          code: 'no_active_primary',
        })
      await this.#options.election.changed(deadline(RETRY_MS, request.signal, this.#stop.signal))
    }
  }

  async close(): Promise<void> {
    this.#stop.abort()
    this.#stopListening()
    await this.#line?.agent.destroy()
  }

  /** undefined: the request can be sent again. */
  async #send(line: RelayLine, request: HttpRequest, port: PortName): Promise<Reply | undefined> {
    const { secret, election } = this.#options
    const address = election.active?.address
    if (address === undefined) return undefined
    const { target, headers } = onward(request, REPLACED)
    const own = { ...headers, [STANDBY_HEADER]: standbyHeader(secret, port, request) }
    const hasBody = request.length !== 0 && (request.length !== undefined || request.headers.has('transfer-encoding'))
    let isBegun = false
    const body = async function* (): AsyncGenerator<Uint8Array, void, undefined> {
      isBegun = true
      yield* request.body
    }
    const replaced = new AbortController()
    line.unanswered.add(replaced)
    try {
      const reply = await line.sender.request({
        origin: `https://${address}`,
        path: target,
        method: request.method as Dispatcher.HttpMethod,
        headers: Object.fromEntries(Object.entries(own).map(([name, value]) => [name, encodeHeaderValue(value)])),
        signal: AbortSignal.any([request.signal, replaced.signal]),
        ...(hasBody ? { body: body() as unknown as Dispatcher.DispatchOptions['body'] } : {}),
      } as Dispatcher.RequestOptions)
      return replyOf(request, reply)
    } catch (cause) {
      if (request.signal.aborted || cause instanceof RegistryError) throw cause
      // Without its body, a request cannot have changed anything.
      if (!isBegun && (hasBody || isRead(request) || isUnsent(cause))) return undefined
      throw new RegistryError('unavailable', 'The request broke off on its way to the active primary', {
        cause,
        retryAfter: 1,
        code: 'broken_off',
      })
    } finally {
      line.unanswered.delete(replaced)
    }
  }

  /** Returns the connections to the active primary, and retires those to the one before it. */
  #follow(): RelayLine | undefined {
    const { active } = this.#options.election
    if (this.#line && this.#line.term !== active?.term) {
      retire(this.#line)
      this.#line = undefined
    }
    if (!active || this.#stop.signal.aborted) return undefined
    if (!this.#line) {
      const agent = new Agent({
        connect: pinned(this.#options.pin),
        connections: CONNECTIONS,
        pipelining: 1,
        allowH2: false,
        headersTimeout: FIRST_BYTE_MS,
        bodyTimeout: IDLE_MS,
        keepAliveTimeout: KEPT_MS,
      })
      this.#line = { term: active.term, agent, sender: agent.compose(refuseUnsendable), unanswered: new Set() }
    }
    return this.#line
  }
}

/** Requests without a reply end at once, since they may never get one. A reply that has begun may be complete, and wait in buffers. */
function retire({ agent, unanswered }: RelayLine): void {
  for (const request of unanswered) request.abort()
  setTimeout(() => void agent.destroy().catch(() => undefined), HANDOVER_MS).unref()
}

/** The headers are frozen, which tells the HTTP server that the form of the reply, such as its compression, is already chosen. */
function replyOf({ method }: HttpRequest, { statusCode, statusText, headers, body }: Dispatcher.ResponseData): Reply {
  const own = Object.entries(endToEnd(headers)).map(([name, value]) => [name, decodeHeaderValue(value)])
  const reply = {
    status: statusCode,
    reason: reasonPhrase(statusText ?? ''),
    headers: Object.freeze(Object.fromEntries(own)) as Record<string, string>,
  }
  const isBodiless = statusCode === 204 || statusCode === 304
  if (isBodiless || method === 'HEAD') void body.dump().catch(() => undefined)
  if (isBodiless) return reply
  const length = headers['content-length']
  if (length === undefined) return { ...reply, body }
  const size = Number(length)
  return { ...reply, body: size === 0 ? '' : { size, [Symbol.asyncIterator]: () => body[Symbol.asyncIterator]() } }
}

/** Whether the request failed before a connection was established. */
function isUnsent(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  return UNSENT.has(code)
}

const UNSENT = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
])
