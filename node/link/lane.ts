/**
 * One HTTP/2 connection to the primary that many requests share, so that none of them waits for a handshake or starts with a small window.
 * Nobody waits for a lane: while it is closed or full, or if the primary speaks only HTTP/1.1, the link uses its other connections.
 *
 * A request whose connection is lost before the head of its reply is sent again, so a lane carries only requests that may be repeated.
 */

import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2'
import type { Socket } from 'node:net'
import { type buildConnector, errors } from 'undici'
import { requestEvents } from '../../protocol/process/observe/request-events.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'

export interface LaneRequest {
  method: string
  path: string
  headers: Record<string, string>
  body: string | Uint8Array | undefined
  signal: AbortSignal | undefined
  /** How long the request waits for the head of its reply, and then for each further byte. */
  firstByteMs: number
  idleMs: number
  /** The size of the reply, which the lane then owes, and what is called once the request is over. */
  expected?: { bytes: number; ended: () => void } | undefined
}

export interface LaneReply {
  status: number
  headers: Record<string, string | string[] | undefined>
  body: AsyncIterable<Uint8Array> & { dump(): Promise<void>; text(): Promise<string> }
}

/** Bytes of one reply, and of all replies, that may be on their way. The first fills 160 Mbit/s at a round trip of 200 ms. */
const [STREAM_WINDOW, SESSION_WINDOW] = [4 * 1024 * 1024, 16 * 1024 * 1024]
const SESSION_MEGABYTES = 64
/** The primary's limit. Further requests would wait for a stream. */
const MOST_STREAMS = 100
/** A connection is pinged when a request has brought no byte for this long, and replaced after as long again. */
const SILENT_MS = 2_500
/** Delays before the next attempt to connect, after a failure and after the primary has chosen HTTP/1.1. */
const [RETRY_MS, UNSUPPORTED_MS] = [2_000, 600_000]
const UNREAD_MS = 120_000
const MAX_TEXT_BYTES = 4 * 1024 * 1024

/** The connection has ended before the head of the reply. */
const LOST = Symbol('lost')
type LaneOutcome = LaneReply | typeof LOST | undefined

interface LaneConnection {
  session: ClientHttp2Session
  socket: Socket
  streams: number
  isWatched: boolean
  /** The number of bytes that the connection had brought when it failed to answer a ping. */
  silentAfter?: number
  owedBytes: number
  /** The bytes that have arrived, each fading with its age in round trips, as of `recentMs`. */
  recentBytes: number
  recentMs: number
}

export class Lane {
  readonly #url: URL
  readonly #connector: buildConnector.connector
  readonly #clock: TimerClock
  /** All connections, also those that only finish what they have begun. */
  readonly #connections = new Set<LaneConnection>()
  #current: LaneConnection | undefined
  /** Identifies the handshake that is under way. */
  #opening: object | undefined
  #nextAttemptMs = Number.NEGATIVE_INFINITY
  /** The round trip that was measured when the lane last connected; 0 before that. */
  roundTripMs = 0
  /** Called when the lane has brought bytes, has opened or has closed. */
  onChange: () => void = () => undefined
  /** Called for each request whose connection was lost, before it is sent again. */
  onLost: () => void = () => undefined

  /** `connector` must offer HTTP/2 in its handshake. */
  constructor(url: string, connector: buildConnector.connector, clock: TimerClock = wallClock) {
    this.#url = new URL(url)
    this.#connector = connector
    this.#clock = clock
  }

  get isOpen(): boolean {
    const session = this.#current?.session
    return session !== undefined && !session.closed && !session.destroyed
  }

  /** The number of requests that are under way. */
  get load(): number {
    return this.#current?.streams ?? 0
  }

  /** The expected bytes that have not arrived yet. */
  get owedBytes(): number {
    return this.#current?.owedBytes ?? 0
  }

  /** About as many bytes as have arrived within the last round trip. */
  get recentBytes(): number {
    return this.#current ? this.#recentIn(this.#current) : 0
  }

  /** Connects in the background, unless the lane is open. */
  open(): void {
    if (this.#current || this.#opening || this.#clock.now() < this.#nextAttemptMs) return
    const attempt = {}
    this.#opening = attempt
    const { host, hostname, port } = this.#url
    this.#connector({ host, hostname: hostname.replace(/^\[|\]$/g, ''), port, protocol: 'https:' }, (_, socket) => {
      if (this.#opening !== attempt) return void socket?.destroy()
      this.#opening = undefined
      if (socket && 'alpnProtocol' in socket && socket.alpnProtocol === 'h2') return this.#begin(socket)
      this.#nextAttemptMs = this.#clock.now() + (socket ? UNSUPPORTED_MS : RETRY_MS)
      socket?.destroy()
    })
  }

  /** undefined: the request must be sent another way. */
  async request(request: LaneRequest): Promise<LaneReply | undefined> {
    const reply = await this.#attempt(request)
    if (reply !== LOST) return reply
    this.onLost()
    const again = await this.#attempt({ ...request, expected: undefined })
    return again === LOST ? undefined : again
  }

  async #attempt(request: LaneRequest): Promise<LaneOutcome> {
    const connection = this.#current
    const { body, signal, expected } = request
    let stream: ClientHttp2Stream | undefined
    try {
      signal?.throwIfAborted()
      if (!connection || !this.isOpen || connection.streams >= MOST_STREAMS) return undefined
      stream = this.#send(connection.session, request)
    } finally {
      if (!stream) expected?.ended()
    }
    const abort = () => stream.destroy(signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    connection.streams++
    stream.once('close', () => {
      if (--connection.streams === 0 && connection !== this.#current) connection.session.close()
      signal?.removeEventListener('abort', abort)
    })
    if (body !== undefined) stream.end(body)
    this.#watch(connection)
    return this.#reply(connection, stream, request)
  }

  /** Returns the function that counts the bytes of the reply. */
  #meter(connection: LaneConnection, stream: ClientHttp2Stream, { expected }: LaneRequest): (bytes: number) => void {
    let owed = expected?.bytes ?? 0
    const settle = (bytes: number) => {
      connection.owedBytes -= bytes
      owed -= bytes
    }
    connection.owedBytes += owed
    stream.once('close', () => {
      settle(owed)
      expected?.ended()
    })
    return (bytes) => {
      settle(Math.min(owed, bytes))
      connection.recentBytes = this.#recentIn(connection) + bytes
      connection.recentMs = this.#clock.now()
      this.onChange()
    }
  }

  #recentIn({ recentBytes, recentMs }: LaneConnection): number {
    return recentBytes * Math.exp(-Math.max(0, this.#clock.now() - recentMs) / Math.max(1, this.roundTripMs))
  }

  /** Sends further requests on a new connection. The present one only finishes what it has begun. */
  renew(): void {
    // A session that is closing could not be pinged.
    if (this.#current?.streams === 0) this.#current.session.close()
    this.#current = undefined
    this.#opening = undefined
    this.#nextAttemptMs = Number.NEGATIVE_INFINITY
    queueMicrotask(this.onChange)
  }

  close(): void {
    this.renew()
    this.#nextAttemptMs = Number.POSITIVE_INFINITY
    for (const { session } of this.#connections) session.destroy()
  }

  #send(session: ClientHttp2Session, { method, path, headers, body }: LaneRequest): ClientHttp2Stream {
    const request = { origin: this.#url, method, path, headers: Object.entries(headers).flat() }
    requestEvents.create.publish({ request })
    // Node 20 would write an IPv6 address without its brackets.
    const fields: Record<string, string> = { ':method': method, ':authority': this.#url.host, ':path': path }
    for (let at = 0; at < request.headers.length; at += 2)
      fields[request.headers[at] ?? ''] = request.headers[at + 1] ?? ''
    const stream = session.request(fields, { endStream: body === undefined })
    if (!requestEvents.create.hasSubscribers) return stream
    let error: unknown
    return stream
      .once('response', (head) => requestEvents.headers.publish({ request, response: { statusCode: head[':status'] } }))
      .once('error', (cause) => {
        error = cause
      })
      .once('close', () => (error ? requestEvents.error : requestEvents.trailers).publish({ request, error }))
  }

  #begin(socket: Socket): void {
    const session = connect(this.#url, {
      createConnection: () => socket,
      maxSessionMemory: SESSION_MEGABYTES,
      settings: { initialWindowSize: STREAM_WINDOW, enablePush: false },
    })
    const connection = { session, socket, streams: 0, isWatched: false, owedBytes: 0, recentBytes: 0, recentMs: 0 }
    const forget = () => {
      if (this.#current === connection) this.#current = undefined
      this.onChange()
    }
    // Each stream gets the error of its connection.
    session.on('error', forget).on('goaway', forget)
    session.once('close', () => {
      forget()
      this.#connections.delete(connection)
      socket.destroy()
    })
    session.once('connect', () => {
      if (session.destroyed) return
      session.setLocalWindowSize(SESSION_WINDOW)
      session.ping((error, ms) => {
        if (!error) this.roundTripMs = ms
      })
    })
    this.#connections.add(connection)
    this.#current = connection
    this.#dropSilent()
    this.onChange()
  }

  /** A slow primary answers on no connection. So a silent one counts as dead only when a later handshake has succeeded. */
  #dropSilent(): void {
    for (const { session, socket, silentAfter } of this.#connections)
      if (silentAfter === socket.bytesRead) {
        session.destroy(brokenOff())
        // A session would wait for its last bytes to be sent.
        socket.destroy()
      }
  }

  /** A connection that has died unnoticed, as when a firewall forgets it, would otherwise swallow every request. */
  #watch(connection: LaneConnection): void {
    if (connection.isWatched) return
    connection.isWatched = true
    const { session, socket } = connection
    const { bytesRead } = socket
    const unlessHeard = (then: () => void) =>
      this.#clock.after(SILENT_MS, () => {
        if (session.destroyed || session.closed) return
        if (socket.bytesRead === bytesRead) return then()
        connection.isWatched = false
        if (connection.streams > 0) this.#watch(connection)
      })
    // It is repeated, because a handshake may fail or be cancelled.
    const replace = (): void => {
      connection.silentAfter = bytesRead
      if (this.#current === connection) this.renew()
      // A connection that has replaced this one already is proof enough.
      if (this.isOpen) this.#dropSilent()
      else this.open()
      unlessHeard(replace)
    }
    unlessHeard(() => {
      session.ping(() => undefined)
      unlessHeard(replace)
    })
  }

  #reply(connection: LaneConnection, stream: ClientHttp2Stream, request: LaneRequest): Promise<LaneOutcome> {
    const { firstByteMs, idleMs, signal } = request
    const count = this.#meter(connection, stream, request)
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.after(firstByteMs, () => stream.destroy(new errors.HeadersTimeoutError()))
      const fail = (error: unknown) => {
        cancel()
        const isGivenUp = signal?.aborted || error instanceof errors.HeadersTimeoutError
        if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) resolve(undefined)
        else if (isGivenUp || !connection.session.destroyed) reject(error)
        else resolve(LOST)
      }
      stream.on('error', fail).once('close', () => fail(brokenOff()))
      stream.once('response', ({ ':status': status = 0, ...headers }) => {
        cancel()
        // A reply that nobody reads must not keep its stream for ever.
        const keep = this.#clock.after(UNREAD_MS, () => stream.destroy(new errors.BodyTimeoutError()))
        stream.once('close', keep)
        const chunks = () => {
          keep()
          return this.#chunks(stream, idleMs, count)
        }
        const dump = async () =>
          void (stream.closed ? stream.resume() : stream.resume().close(constants.NGHTTP2_CANCEL))
        const text = async () => (await collect(chunks(), MAX_TEXT_BYTES)).toString('utf8')
        resolve({ status, headers, body: { [Symbol.asyncIterator]: chunks, dump, text } })
      })
    })
  }

  /** Node ends a stream whose connection broke as if it were complete, so its code is checked. */
  async *#chunks(
    stream: ClientHttp2Stream,
    idleMs: number,
    count: (bytes: number) => void,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const wait = () => this.#clock.after(idleMs, () => stream.destroy(new errors.BodyTimeoutError()))
    let cancel = wait()
    try {
      for await (const chunk of stream) {
        cancel()
        count(chunk.length)
        yield chunk
        cancel = wait()
      }
    } finally {
      cancel()
    }
    if (stream.rstCode) throw brokenOff()
  }
}

function brokenOff(): Error {
  return new errors.SocketError('The reply broke off')
}
