/**
 * The engine on Node's own HTTP modules. It runs wherever Node does, parses strictly, and supports HTTP/1.0 and, over TLS, HTTP/2. With
 * those modules a small reply takes nearly three times as long as with uWebSockets.js, so connections that only download do without them
 * (plain-connection.ts).
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, IncomingMessage, type ServerOptions, ServerResponse } from 'node:http'
import {
  createSecureServer,
  type Http2SecureServer,
  Http2ServerRequest,
  type Http2ServerResponse,
  type ServerHttp2Session,
} from 'node:http2'
import type { Server, Socket } from 'node:net'
import { RegistryError } from '../../runtime/errors.js'
import { normalizeAddress } from '../address.js'
import type { Accept, Engine, ListenOptions, OpenPort, RequestFault, RequestHead } from '../engine.js'
import { listenFailure } from '../listen-failure.js'
import { decodeHeaderValue } from '../outgoing.js'
import type { TlsFiles } from '../tls-files.js'
import { HeaderFields } from './fields.js'
import { inheritedSockets } from './inherited.js'
import { faultOfError, Http1Outlet, Http2Outlet } from './node-outlet.js'
import { PlainConnection, type PlainOptions } from './plain-connection.js'

export const nodeEngine: Engine = { name: 'node', listen }

/** Returns the address of the client for which a connection was made. undefined: the connection is closed. */
type ClientOf = (socket: Socket) => string | undefined

/** For a TLS port to which this process itself connects on behalf of its clients. */
export function relayedEngine(clientOf: ClientOf): Engine {
  return { name: 'node', listen: (options, accept) => listen(options, accept, clientOf) }
}

/** Load balancers keep unused connections for up to ten minutes, and a request fails if the server closes its connection first. */
const IDLE_MS = 620_000
/** Timeout for the head of a request, and for the first request on a new connection. */
const HEAD_MS = 90_000
/** Heads up to this size are read completely and get a precise error; the parser itself rejects longer ones. */
const PARSER_LIMIT = 64 * 1024
/** Flow-control windows of one HTTP/2 upload and of a whole connection. The defaults of 64 KiB slow distant clients down. */
const STREAM_WINDOW = 1024 * 1024
const SESSION_WINDOW = 4 * STREAM_WINDOW
/** Each of a connection's 100 replies may have a slice waiting. Beyond this much memory, Node refuses new requests. */
const SESSION_MEGABYTES = 64

const OPTIONS = {
  maxHeaderSize: PARSER_LIMIT,
  keepAliveTimeout: IDLE_MS,
  headersTimeout: HEAD_MS,
  // An upload may take hours. Exchanges have their own idle timeout.
  requestTimeout: 0,
  // incoming.ts checks this header, because HTTP/1.0 does not require it.
  requireHostHeader: false,
  // Overrides NODE_OPTIONS.
  insecureHTTPParser: false,
  keepAlive: true,
  noDelay: true,
} satisfies ServerOptions

async function listen(
  { host, port, tls, maxHeaderBytes }: ListenOptions,
  accept: Accept,
  clientOf?: ClientOf,
): Promise<OpenPort> {
  const server = tls === undefined ? createServer(OPTIONS) : await secureServer(tls)
  const plain = plainConnections(server, tls ? 'secureConnection' : 'connection', { accept, maxHeaderBytes })
  if (clientOf)
    server.prependListener('secureConnection', (socket: Socket) => {
      const value = clientOf(socket)
      Object.defineProperty(socket, 'remoteAddress', { value })
      // The other listeners need a socket that is still open. No request is read before the next tick.
      if (value === undefined) process.nextTick(() => socket.destroy())
    })
  const sockets = new Set<Socket>()
  const turns = new WeakMap<Socket, RequestQueue>()
  const turnsOf = (socket: Socket) => {
    let queue = turns.get(socket)
    if (!queue) {
      queue = new RequestQueue(socket, accept)
      turns.set(socket, queue)
    }
    return queue
  }
  const receive = (request: IncomingMessage | Http2ServerRequest, response: ServerResponse | Http2ServerResponse) => {
    const head = requestHead(request, maxHeaderBytes)
    if (response instanceof ServerResponse) turnsOf(response.req.socket).take(response.req, response, head)
    else if (request instanceof Http2ServerRequest) {
      const address = normalizeAddress(request.socket.remoteAddress ?? '') ?? ''
      const expectsContinue = head.headers.get('expect')?.toLowerCase() === '100-continue'
      accept(new Http2Outlet(request.stream, address, expectsContinue), head)
    }
  }
  // With a listener for each event, Node answers none of these requests on its own.
  for (const event of ['request', 'checkContinue', 'checkExpectation']) server.on(event, receive)
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on('clientError', (error: Error, socket: Socket) => {
    const fault = socket.writable && socket.bytesRead > 0 ? faultOfError(error) : undefined
    if (fault === undefined) socket.destroy()
    else turnsOf(socket).refuse(fault)
  })
  server.on('connect', (_request: IncomingMessage, socket: Socket) =>
    turnsOf(socket).refuse({ status: 501, detail: 'This is not a proxy' }),
  )
  const sessions = new Set<ServerHttp2Session>()
  server.on('session', (session: ServerHttp2Session) => {
    sessions.add(session)
    session.once('close', () => sessions.delete(session))
    session.on('error', () => undefined)
    prepareSession(session)
  })
  await opened(server, host, port)
  return {
    port: portOf(server),
    async renew() {
      if (tls !== undefined && 'setSecureContext' in server) await useCertificate(server, tls)
    },
    stop() {
      server.close()
      // Requests that are being answered continue.
      for (const session of sessions) session.close()
      for (const connection of plain) connection.closeIfIdle()
    },
    sever() {
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** Takes the place of the server's own listener for new connections, which is called later or never. Returns the open ones. */
function plainConnections(
  server: Server,
  event: 'connection' | 'secureConnection',
  parts: Pick<PlainOptions, 'accept' | 'maxHeaderBytes'>,
): ReadonlySet<PlainConnection> {
  const listeners = server.listeners(event)
  const parse = (socket: Socket) => {
    for (const listener of listeners) listener.call(server, socket)
  }
  const options = { ...parts, parse, firstMs: HEAD_MS, idleMs: IDLE_MS }
  const open = new Set<PlainConnection>()
  server.removeAllListeners(event).on(event, (socket: Socket) => {
    if ('alpnProtocol' in socket && socket.alpnProtocol === 'h2') return parse(socket)
    const connection = new PlainConnection(socket, options)
    open.add(connection)
    socket.once('close', () => open.delete(connection))
  })
  return open
}

/** HTTP/2 for clients that offer it (ALPN), HTTP/1.1 for all others. */
async function secureServer(files: TlsFiles): Promise<Http2SecureServer> {
  const settings = { initialWindowSize: STREAM_WINDOW, maxConcurrentStreams: 100, maxHeaderListSize: PARSER_LIMIT }
  const server = createSecureServer({ ...OPTIONS, allowHTTP1: true, settings, maxSessionMemory: SESSION_MEGABYTES })
  await useCertificate(server, files)
  // Node passes these options to its HTTP/1 part only as properties.
  Object.assign(server, OPTIONS)
  return server
}

function prepareSession(session: ServerHttp2Session): void {
  session.setLocalWindowSize(SESSION_WINDOW)
  let streams = 0
  session.on('stream', (stream) => {
    streams++
    stream.once('close', () => streams--)
  })
  session.setTimeout(IDLE_MS, () => {
    if (streams === 0) session.close()
  })
}

async function useCertificate(server: Http2SecureServer, { keyFile, certFile }: TlsFiles): Promise<void> {
  try {
    const [key, cert] = await Promise.all([readFile(keyFile), readFile(certFile)])
    server.setSecureContext({ key, cert })
  } catch (cause) {
    throw new RegistryError('invalid', `The TLS key or certificate cannot be used: ${keyFile}, ${certFile}`, { cause })
  }
}

async function opened(server: Server, host: string, port: number): Promise<void> {
  const inherited = inheritedSockets().find((socket) => socket.port === port)
  // systemd's socket takes both families, but the setting asks for IPv4 alone.
  if (inherited?.host === '::' && host === '0.0.0.0')
    server.on('connection', (socket: Socket) => socket.remoteAddress?.startsWith('::ffff:') || socket.destroy())
  try {
    server.listen(inherited ? { fd: inherited.fd } : { host, port, exclusive: true })
    await once(server, 'listening')
  } catch {
    throw await listenFailure(host, port)
  }
}

function portOf(server: Server): number {
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** The head of a request as Node's HTTP modules parsed it. */
function requestHead(request: IncomingMessage | Http2ServerRequest, maxHeaderBytes: number): RequestHead {
  const { rawHeaders, method = '', url = '' } = request
  const fields = new HeaderFields()
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? ''
    // HTTP/2 represents the parts of the request line as headers with a colon in front.
    if (!name.startsWith(':')) fields.add(name.toLowerCase(), decodeHeaderValue(rawHeaders[i + 1] ?? ''))
  }
  const { headers } = fields
  const target = parseTarget(url)
  const authority = 'authority' in request ? request.authority : target?.authority
  // The authority in the request target takes precedence over the Host header (RFC 9112, 3.2.2).
  if (authority) headers.set('host', authority)
  if ('stream' in request && !request.stream.endAfterHeaders && !headers.has('content-length'))
    headers.set('transfer-encoding', 'chunked')
  const version = 'stream' in request ? '2' : HTTP1_VERSIONS.find((known) => known === request.httpVersion)
  return {
    version: version ?? '1.1',
    method,
    path: target?.path ?? '',
    query: target?.query ?? '',
    headers,
    fault:
      fields.fault(url.length, maxHeaderBytes) ??
      (target ? undefined : BAD_TARGET) ??
      (version ? undefined : BAD_VERSION),
  }
}

const HTTP1_VERSIONS = ['1.0', '1.1'] as const
const BAD_TARGET: RequestFault = { status: 400, detail: 'The request target is neither a path nor an http URL' }
const BAD_VERSION: RequestFault = { status: 505, detail: 'This version of HTTP is not offered' }

interface Target {
  authority: string | undefined
  path: string
  query: string
}

/** Accepts a path with its query, an absolute URL as sent to proxies, or '*'. */
function parseTarget(url: string): Target | undefined {
  const [, authority, path = '', query = ''] = TARGET.exec(url) ?? [undefined]
  if (path === '' && authority === undefined) return undefined
  return { authority, path: path || '/', query }
}

const TARGET = /^(?:https?:\/\/([^/?#]+)(?=[/?]|$))?(\/[^?]*|\*$|)(?:\?(.*))?$/is

/** Maximum number of waiting requests. The connection of a client that sends more is closed. */
const MOST_WAITING = 256
/** How long a client may continue to send after it was refused. Closing at once would lose the refusal. */
const LINGER_MS = 5_000

/**
 * Answers the requests of one HTTP/1 connection one after the other. If a client sends several requests without waiting for replies, Node
 * delivers all of them at once, but a GET after a PUT must see the effect of the PUT (RFC 9112, 9.3.2).
 */
class RequestQueue {
  readonly #socket: Socket
  readonly #accept: Accept
  readonly #address: string
  readonly #waiting: (() => void)[] = []
  #current: { request: IncomingMessage; response: ServerResponse; outlet: Http1Outlet } | undefined
  #refused = false

  constructor(socket: Socket, accept: Accept) {
    this.#socket = socket
    this.#accept = accept
    this.#address = normalizeAddress(socket.remoteAddress ?? '') ?? ''
  }

  take(request: IncomingMessage, response: ServerResponse, head: RequestHead): void {
    if (this.#current === undefined) this.#start(request, response, head)
    else if (this.#waiting.length >= MOST_WAITING) this.#socket.destroy()
    else {
      this.#waiting.push(() => this.#start(request, response, head))
      this.#socket.pause()
    }
  }

  /** Refuses the request that could not be parsed, and everything after it. Earlier requests are answered first. */
  refuse(fault: RequestFault): void {
    if (this.#refused) return
    this.#refused = true
    const current = this.#current
    if (current === undefined) this.#sendRefusal(fault)
    else if (current.request.complete) this.#waiting.push(() => this.#sendRefusal(fault))
    else if (current.response.headersSent) this.#socket.destroy()
    else {
      // The body of the current request is what could not be parsed.
      current.outlet.abandon()
      current.response.detachSocket(this.#socket)
      this.#sendRefusal(fault)
    }
  }

  #start(request: IncomingMessage, response: ServerResponse, head: RequestHead): void {
    const expectsContinue = head.version === '1.1' && head.headers.get('expect')?.toLowerCase() === '100-continue'
    const outlet = new Http1Outlet(request, response, this.#address, expectsContinue)
    this.#current = { request, response, outlet }
    response.on('close', this.#next)
    this.#accept(outlet, head)
  }

  readonly #next = (): void => {
    this.#current?.outlet.abandon()
    this.#current = undefined
    // If a reply closed the connection, it was the last one.
    const start = this.#socket.writable ? this.#waiting.shift() : undefined
    if (this.#waiting.length === 0 && this.#socket.isPaused()) this.#socket.resume()
    start?.()
  }

  /** The refusal takes the same path as every reply, so that it gets a request id and is logged and counted. */
  #sendRefusal(fault: RequestFault): void {
    const socket = this.#socket
    const request = new IncomingMessage(socket)
    request.httpVersionMajor = 1
    request.httpVersionMinor = 1
    const response = new ServerResponse(request)
    response.assignSocket(socket)
    response.once('finish', () => {
      response.detachSocket(socket)
      socket.end()
      const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref()
      socket.once('close', () => clearTimeout(timer))
    })
    const head: RequestHead = { version: '1.1', method: 'UNKNOWN', path: '', query: '', headers: new Map(), fault }
    const outlet = new Http1Outlet(request, response, this.#address, false)
    response.once('close', () => outlet.abandon())
    this.#accept(outlet, head)
  }
}
