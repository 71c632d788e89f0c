/**
 * An HTTP port: an engine that reads requests and writes replies, a dispatcher that calls the handler, and automatic certificate renewal.
 */
import { randomBytes } from 'node:crypto'
import { countRequest } from '../../runtime/giving-way.js'
import { addressList } from '../address.js'
import { type AccessLogEntry, Dispatcher, type HotHandler, type HttpHandler } from '../dispatcher.js'
import type { Engine } from '../engine.js'
import type { Patience } from '../exchange.js'
import { faultOf, IncomingRequest, type RequestContext } from '../incoming.js'
import { origins } from '../origin.js'
import type { Reply } from '../reply.js'
import type { HttpRequest } from '../request.js'
import { type TlsFiles, TlsRenewal } from '../tls-files.js'
import { nodeEngine } from './node.js'

export interface ServeOptions {
  host: string
  /** 0: any free port. */
  port: number
  /** Default: Node's own HTTP modules. */
  engine?: Engine
  /** Reloaded when the files change, unless `port` is 0. New connections get the new certificate; open ones continue with the old one. */
  tls?: TlsFiles | undefined
  /** Called when the new files cannot be used. The old certificate stays in use. */
  onTlsFault?: (error: unknown) => void
  /** Interval between two checks of the files. */
  tlsLookMs?: number
  publicUrls: readonly string[]
  /** Addresses and CIDR ranges whose X-Forwarded-* and Forwarded headers are trusted. */
  trustedProxies: readonly string[]
  /** Maximum number of requests with a body that are handled at the same time; others get 503. Default 512. */
  maxBodies?: number
  patience?: Partial<Patience>
  /** Called once for each request, when its reply has been sent. Must not throw. */
  log?: (entry: AccessLogEntry) => void
  /** Called before the handler. */
  hot?: HotHandler
  /** Creates the reply for an error that a handler threw. Default: problem+json. */
  failed?: (error: unknown, request: HttpRequest) => Reply
}

export interface Listening {
  readonly port: number
  /** URL on this machine, without a trailing slash. */
  readonly url: string
  /** Number of requests that are being handled. */
  readonly running: number
  /** From now on every reply ends its connection, and `first` may answer a request before the handler does. */
  drain(first: (request: HttpRequest) => Reply | undefined): void
  /** Stops accepting requests, waits for running ones for at most `graceMs` (default 10,000), then cuts them off. */
  close(options?: { graceMs?: number }): Promise<void>
}

/** Maximum size of the request line and all headers together, in bytes. */
const MAX_HEADER_BYTES = 16_384
const PATIENCE: Patience = { idleMs: 30_000, lingerMs: 5_000, lingerBytes: 64 * 1024 * 1024 }

/** Throws `unavailable` when the port cannot be opened, `invalid` for invalid options. */
export async function serve(options: ServeOptions, handle: HttpHandler): Promise<Listening> {
  const { host, tls } = options
  const engine = options.engine ?? nodeEngine
  let answer = handle
  let isClosed = false
  const dispatcher = new Dispatcher((request) => answer(request), {
    patience: { ...PATIENCE, ...options.patience },
    maxBodies: options.maxBodies ?? 512,
    log: options.log,
    failed: options.failed,
    hot: options.hot,
  })
  const scheme = tls === undefined ? 'http' : 'https'
  const around = { trusted: addressList(options.trustedProxies), nextId: ids() }
  // Replaced once the port is known.
  let surroundings: RequestContext = { ...around, origins: origins({ ...options, scheme }) }
  // A port that the system chose cannot be opened again while it has connections.
  const renewal = await (tls && options.port !== 0 ? TlsRenewal.of(tls) : undefined)
  const open = await engine.listen({ host, port: options.port, tls, maxHeaderBytes: MAX_HEADER_BYTES }, (out, head) => {
    countRequest()
    dispatcher.accept(out, new IncomingRequest(head, out, surroundings), head.fault ?? faultOf(head))
  })
  const { port } = open
  surroundings = { ...around, origins: origins({ ...options, scheme, port }) }
  const renew = async () => {
    if (!dispatcher.closing) await open.renew()
  }
  const watching = renewal?.watch(renew, options.onTlsFault ?? (() => undefined), options.tlsLookMs)
  return {
    port,
    url: origins({ publicUrls: [], scheme, host, port })(''),
    get running() {
      return dispatcher.running
    },
    drain(first) {
      dispatcher.closing = true
      answer = (request) => first(request) ?? handle(request)
    },
    async close({ graceMs = 10_000 } = {}) {
      if (isClosed) return
      isClosed = true
      dispatcher.closing = true
      // A running renewal opens the port again, so wait for it first.
      await watching?.close()
      open.stop()
      await dispatcher.close(graceMs, () => open.sever())
    },
  }
}

/** A random prefix for the process, and a counter: unique enough to find a log line, and nearly free. */
function ids(): () => string {
  const prefix = randomBytes(5).toString('hex')
  let count = 0
  return () => `${prefix}-${(count++).toString(36)}`
}
