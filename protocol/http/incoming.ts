/**
 * The request as handlers see it. Values that are expensive and rarely needed (signal, addresses, a generated id) are computed on first
 * use.
 */
import { performance } from 'node:perf_hooks'
import { RegistryError } from '../runtime/errors.js'
import type { AddressList } from './address.js'
import type { RequestFault, RequestHead } from './engine.js'
import { type Forwarded, forwarded, forwardedClient } from './forwarded.js'
import type { Origins } from './origin.js'
import type { Outlet } from './outlet.js'
import type { HttpRequest } from './request.js'

/** The server's part in every request. */
export interface RequestContext {
  trusted: AddressList
  origins: Origins
  nextId(): string
}

export class IncomingRequest implements HttpRequest {
  readonly method: string
  readonly path: string
  readonly query: string
  readonly headers: ReadonlyMap<string, string>
  readonly length: number | undefined
  readonly chunked: boolean
  readonly startedAt = performance.now()
  /** Set by the exchange that receives the body. */
  inbox: Inbox | undefined
  readonly #around: RequestContext
  #out: Outlet | undefined
  #id: string | undefined
  #peer: string | undefined
  #forwarded: Forwarded | undefined
  #controller: AbortController | undefined
  #lost: RegistryError | undefined

  constructor({ method, path, query, headers }: RequestHead, out: Outlet, around: RequestContext) {
    this.method = method
    this.path = path
    this.query = query
    this.headers = headers
    const length = headers.get('content-length')
    this.length = length === undefined ? undefined : Number(length)
    this.chunked = headers.has('transfer-encoding')
    this.#out = out
    this.#around = around
  }

  get hasBody(): boolean {
    return this.chunked || (this.length ?? 0) > 0
  }

  get id(): string {
    if (this.#id === undefined) {
      const given = this.headers.get('x-request-id')
      this.#id = given !== undefined && REQUEST_ID.test(given) ? given : this.#around.nextId()
    }
    return this.#id
  }

  /** Whether the client chose the id. */
  get traced(): boolean {
    return this.id === this.headers.get('x-request-id')
  }

  get body(): AsyncIterable<Uint8Array> {
    return this.inbox ?? NOTHING
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#lost !== undefined) this.#controller.abort(this.#lost)
    return this.#controller.signal
  }

  get remote(): string {
    const { trusted } = this.#around
    return trusted.empty ? this.#address : forwardedClient(this.#address, this.headers, trusted)
  }

  get origin(): string {
    const { origins, trusted } = this.#around
    return origins(this.headers.get('host') ?? '', trusted.empty ? undefined : this.#seen)
  }

  get host(): string | undefined {
    const proxied = this.#around.trusted.empty ? undefined : this.#seen.host
    return proxied !== undefined && isAuthority(proxied) ? proxied : this.headers.get('host')
  }

  get prefix(): string {
    const { origins, trusted } = this.#around
    return origins.prefix(this.headers.get('host') ?? '', trusted.empty ? undefined : this.#seen)
  }

  /** Reads the peer's address, which is only available while the connection is open, for later use. */
  remember(): void {
    this.#peer = this.#address
  }

  /** Call this when the response has ended or the client has disconnected: the connection can no longer be used. */
  detach(): void {
    this.#out = undefined
  }

  /** Call this when the client has disconnected. */
  lose(): void {
    this.#lost = new RegistryError('invalid', 'The client went away', { code: 'client_gone' })
    this.#controller?.abort(this.#lost)
    this.inbox?.fail(this.#lost)
  }

  get #address(): string {
    this.#peer ??= this.#out?.address ?? ''
    return this.#peer
  }

  get #seen(): Forwarded {
    this.#forwarded ??= forwarded(this.#address, this.headers, this.#around.trusted)
    return this.#forwarded
  }
}

const REQUEST_ID = /^[A-Za-z0-9._:-]{1,128}$/

interface Valve {
  pause(): void
  resume(): void
}

/** In bytes. One more read of the socket can be added to this (512 KiB at most). */
const QUEUE_LIMIT = 256 * 1024

/**
 * The body of a request, on its way from the socket to one reader. It buffers little more than 256 KiB; then the socket is paused until
 * the reader has caught up. It can be iterated once, and fails if the client disconnects.
 */
export class Inbox implements AsyncIterable<Uint8Array> {
  readonly #valve: Valve
  #queue: Uint8Array[] = []
  #queued = 0
  #paused = false
  #taken = false
  #discarding = false
  #failure: unknown
  #wake: (() => void) | undefined
  #settle: (() => void) | undefined
  /** Number of bytes received, whether they were read or not. */
  received = 0
  /** The whole body has arrived. */
  complete = false

  constructor(valve: Valve) {
    this.#valve = valve
  }

  get paused(): boolean {
    return this.#paused
  }

  push(chunk: Uint8Array, last: boolean): void {
    this.received += chunk.byteLength
    this.complete ||= last
    if (!this.#discarding && chunk.byteLength > 0) {
      this.#queue.push(chunk)
      this.#queued += chunk.byteLength
      if (this.#queued >= QUEUE_LIMIT && !last && !this.#paused) {
        this.#paused = true
        this.#valve.pause()
      }
    }
    // The end can arrive during a pause. A connection that stayed paused would never read its next request.
    if (last) this.#open()
    this.#wake?.()
    if (last) this.#settle?.()
  }

  /** A body that has arrived completely can still be read. */
  fail(error: unknown): void {
    if (this.complete) return
    this.#failure ??= error
    this.#queue = []
    this.#wake?.()
    this.#settle?.()
  }

  /** Discards the rest of the body as it arrives. */
  discard(): void {
    this.#discarding = true
    this.#queue = []
    this.#queued = 0
    this.#open()
  }

  /** Resolves when no more bytes will arrive. */
  async settled(): Promise<void> {
    if (this.complete || this.#failure !== undefined) return
    await new Promise<void>((resolve) => {
      this.#settle = resolve
    })
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    if (this.#taken) throw new TypeError('A request body can be read only once')
    this.#taken = true
    try {
      for (;;) {
        const chunk = this.#queue.shift()
        if (chunk !== undefined) {
          this.#queued -= chunk.byteLength
          if (this.#queued <= QUEUE_LIMIT / 2) this.#open()
          yield chunk
        } else if (this.#failure !== undefined) throw this.#failure
        else if (this.complete || this.#discarding) return
        else await this.#more()
      }
    } finally {
      this.discard()
    }
  }

  #open(): void {
    if (!this.#paused) return
    this.#paused = false
    if (this.#failure === undefined) this.#valve.resume()
  }

  async #more(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wake = resolve
    })
    this.#wake = undefined
  }
}

/** The body of a request that has none. */
const NOTHING: AsyncIterable<Uint8Array> = {
  async *[Symbol.asyncIterator]() {},
}

/** Headers that make a request ambiguous if they occur twice, even with equal values. */
export const SINGLE: ReadonlySet<string> = new Set(['authorization', 'content-length', 'host', 'transfer-encoding'])

/**
 * Refuses requests whose framing two parsers could interpret differently (RFC 9112, sections 3.2, 6.3 and 11.2). Such requests can smuggle
 * one request inside another. uWebSockets.js accepts several of them.
 */
export function faultOf({ version, method, headers }: RequestHead): RequestFault | undefined {
  if (!METHODS.has(method) && !TOKEN.test(method)) return bad('The method is not a token of capital letters')
  const host = headers.get('host')
  if (host === undefined ? version !== '1.0' : !isAuthority(host))
    return bad('The Host header is missing or not a host')
  const coding = headers.get('transfer-encoding')
  const length = headers.get('content-length')
  if (coding !== undefined)
    return version === '1.0' ? bad('HTTP/1.0 has no Transfer-Encoding') : codingFault(coding, length)
  if (length !== undefined && !LENGTH.test(length)) return bad('The Content-Length is not a number of bytes')
  const expect = headers.get('expect')
  if (expect !== undefined && expect.toLowerCase() !== '100-continue')
    return { status: 417, detail: 'Unknown expectation' }
  return undefined
}

const METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'PATCH', 'DELETE', 'OPTIONS'])
/** Methods are case-sensitive (RFC 9110, 9.1), and all registered ones have this form. */
const TOKEN = /^[A-Z][A-Z-]{0,31}$/
/** A name or address with an optional port. Contains nothing that could become markup or another part of a URL. */
const AUTHORITY = /^(?:[A-Za-z0-9_.~-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])(?::\d{1,5})?$/
/** Remembers the last valid host, because nearly all requests of a process name the same one. */
function isAuthority(host: string): boolean {
  if (host === lastHost) return true
  if (!AUTHORITY.test(host)) return false
  lastHost = host
  return true
}

let lastHost: string | undefined
/** Numbers of fifteen digits are exact in a double. A petabyte is more than anyone sends. */
const LENGTH = /^\d{1,15}$/

function codingFault(coding: string, length: string | undefined): RequestFault | undefined {
  if (length !== undefined) return bad('There are both a Transfer-Encoding and a Content-Length')
  if (coding.toLowerCase() === 'chunked') return undefined
  return { status: 501, detail: 'The only transfer coding understood here is chunked' }
}

function bad(detail: string): RequestFault {
  return { status: 400, detail }
}
