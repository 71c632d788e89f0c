/**
 * A node's connection to its primary: HTTPS with the key that the join token pins, and every request signed by the node. It knows from past
 * requests whether the primary can be reached. The primary is not in the mesh: writes are HTTP anyway, and a node has to know one key only.
 *
 * What clients wait for travels on warm lanes (lane.ts): one for small answers, and others for the bytes of files, which would delay
 * those. The log, large files and clients' own requests have connections of their own. All go the way that works here (way-finder.ts).
 */

import type { KeyObject } from 'node:crypto'
import type { Socket } from 'node:net'
import { Agent, type buildConnector, type Dispatcher, errors } from 'undici'
import type { Handshake } from '../../protocol/contract/trust/pinned.js'
import { NODE_HEADER, NODE_REVOKED, nodeIdentity, nodeRevokedError } from '../../protocol/contract/wire/identity.js'
import { withheldError } from '../../protocol/contract/wire/withheld.js'
import { decodeHeaderValue, encodeHeaderValue, refuseUnsendable } from '../../protocol/http/outgoing.js'
import { isRead } from '../../protocol/http/request.js'
import { kindOf } from '../../protocol/http/status.js'
import { AUTHOR_REFUSED } from '../../protocol/registry/access/lease-author.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { Lane, type LaneReply } from './lane.js'
import { type LaneDemand, LaneQueue } from './lane-queue.js'
import { pacedConnector } from './paced-connector.js'
import { WayFinder } from './way-finder.js'
import { DIRECT } from './ways.js'

const FIRST_BYTE_MS = 30_000
/** For a client's write, while the primary is reachable. It may have to unpack an archive, ask validators, or move gigabytes to a bucket. */
const WRITE_MS = 600_000
const IDLE_MS = 30_000
const REFRESH_BEFORE_MS = 60_000
/**
 * A primary on uWebSockets.js closes connections that were idle for about 10 s, and a request that is sent at that moment is lost. Heartbeats
 * are 5 s apart, and should not need a new TLS handshake each.
 */
const KEPT_MS = 6_500
/** The same for a primary that says how long it keeps them. */
const LONGEST_KEPT_MS = 30_000
/**
 * From this round trip on, files get several lanes. TCP needs about seven round trips to fill a long line after each pause, and longer
 * after a lost packet. Each connection has a window of its own, so together they get there sooner.
 */
const [FAR_MS, FAR_BYTE_LANES] = [40, 4]
/** Requests that are lost within this time have one cause. */
const SAME_LOSS_MS = 2_000
const OWN_CONNECTIONS = 64
/** Further writes wait at the node. The primary takes 512 uploads of all nodes together at the same time. */
const WRITE_CONNECTIONS = 128
const FLEET_PATHS = '/fleet/v1/'
export const TIME_PATH = `${FLEET_PATHS}time`

export type LaneName = 'answers' | 'bytes'

/** The lanes of the endpoints below /fleet/v1/, whose requests may all be repeated. Heartbeats keep the first one open. */
const LANES = new Map<string, LaneName>([
  ...[
    'heartbeat',
    'listing',
    'packed',
    'dates',
    'silence',
    'indexes',
    'bundle',
    'leaves',
    'base',
    'builds',
    'authenticate',
  ].map((verb) => [verb, 'answers'] as const),
  ['arriving', 'bytes'],
])

export interface LinkIdentity {
  key: KeyObject
  node: string
  fleet: string
  /** Certificate of an ephemeral node, which the primary knows by nothing else. */
  certificate?: () => string
}

export interface LinkOptions {
  /** For instance https://10.0.0.1:9080 */
  url: string
  /** base64url SHA-256 of the primary's SubjectPublicKeyInfo. */
  pin: string
  /** undefined until the node has joined. */
  identity: LinkIdentity | undefined
  now: () => number
  /** How long a request waits for the head of its reply. Default: 30 s. */
  firstByteMs?: number
  /** The link closes it. Default: only direct connections. */
  ways?: WayFinder
}

export interface LinkRequest {
  headers?: Record<string, string>
  body?: string | Uint8Array | AsyncIterable<Uint8Array>
  signal?: AbortSignal
  /** The exchange ends after this long without a byte. */
  idleMs?: number
  /** The request comes from a client, so if it is aborted or remains unanswered, that says nothing about the primary. */
  fromClient?: boolean
  /** Default: the lane of the endpoint, if it has one. */
  lane?: LaneName | undefined
  /** On a long line, a request for the lanes of bytes then waits for its turn (lane-queue.ts). */
  demand?: LaneDemand | undefined
}

export interface LinkReply extends LaneReply {
  /** The reason phrase of the status line. */
  reason?: string
}

export class PrimaryLink {
  readonly ways: WayFinder
  readonly #options: LinkOptions
  #own: Dispatcher
  /** Clients' writes have connections of their own, so that slow uploads keep neither downloads nor the log waiting. */
  #writes: Dispatcher
  /** Earlier pools, whose last exchanges are still running. */
  readonly #retired = new Set<Dispatcher>()
  readonly #answerLane: Lane
  readonly #byteLanes: readonly Lane[]
  readonly #queue = new LaneQueue(() => this.#openLanesFor('bytes'))
  #identity: { text: string; expiresMs: number } | undefined
  /** The primary's clock minus this one, so that a wrong clock here does not break the connection. */
  #skewMs = 0
  #reachable = false
  #since: number
  #answeredMs = Number.NEGATIVE_INFINITY
  #answers = 0
  #lostMs = Number.NEGATIVE_INFINITY
  #isClosed = false
  /** The open connections on which the primary has proved its key. */
  readonly #sockets = new Set<Socket>()
  readonly #handshakes = new Set<Handshake>()
  #bytesOfClosed = 0
  readonly #listeners = new Set<() => void>()
  /** Called when a connection has turned out to be dead, so that those of the log may be dead too. */
  onLoss: () => void = () => undefined

  constructor(options: LinkOptions) {
    this.#options = options
    this.ways = options.ways ?? new WayFinder({ settings: { kind: 'direct' }, known: { tunnels: [], way: DIRECT } })
    this.#since = options.now()
    this.#own = this.#pool(OWN_CONNECTIONS)
    this.#writes = this.#pool(WRITE_CONNECTIONS)
    const lane = () => new Lane(options.url, this.#watched(this.ways.connector(options.pin, { allowH2: true })))
    this.#answerLane = lane()
    this.#byteLanes = Array.from({ length: FAR_BYTE_LANES }, lane)
    for (const one of this.#allLanes) {
      one.onChange = () => this.#queue.advance()
      one.onLost = () => this.#renewIdle(one)
    }
  }

  /** True if the last exchange reached the primary. */
  get reachable(): boolean {
    return this.#reachable
  }

  /** The number of lanes that the bytes of a file can be divided among. */
  get byteLanes(): number {
    return this.#answerLane.roundTripMs >= FAR_MS ? FAR_BYTE_LANES : 1
  }

  /** True while a connection is open on which the primary has proved its key, whether or not it answers. */
  get isConnected(): boolean {
    return this.#sockets.size > 0
  }

  /** True while the answer to a handshake is arriving. Its sender has not proved the primary's key yet. */
  get isHandshakeArriving(): boolean {
    return [...this.#handshakes].some(({ bytesRead }) => bytesRead > 0)
  }

  /** Bytes of all replies so far. */
  get receivedBytes(): number {
    return [...this.#sockets].reduce((sum, { bytesRead }) => sum + bytesRead, this.#bytesOfClosed)
  }

  /** The primary's clock minus this one. Less than ten seconds count as 0. */
  get skewMs(): number {
    return this.#skewMs
  }

  /** Milliseconds since the primary last answered a request. */
  get quietMs(): number {
    return this.#options.now() - this.#answeredMs
  }

  /** Milliseconds since `reachable` last changed. */
  get forMs(): number {
    return this.#options.now() - this.#since
  }

  mark(reachable: boolean): void {
    if (reachable === this.#reachable) return
    this.#reachable = reachable
    this.#since = this.#options.now()
    // After an outage, TCP would leave the old connections waiting for its next retransmission.
    if (!reachable) for (const lane of this.#allLanes) lane.renew()
    for (const listener of this.#listeners) listener()
  }

  /** Calls the listener whenever `reachable` has changed. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /**
   * Returns the reply, whatever its status. Throws `unavailable` if the primary does not answer, and `invalid` if the request cannot be
   * sent. A failure while a body is being sent says nothing about the primary, because the client may have been too slow.
   */
  async request(method: string, path: string, options: LinkRequest = {}): Promise<LinkReply> {
    let sending = false
    const begin = () => {
      sending = true
    }
    const { body } = options
    const noted = isStreamed(body) ? { ...options, body: noting(body, begin) } : options
    try {
      const isWrite = options.fromClient && !isRead({ method })
      const reply = await (isWrite ? this.#sendWrite(method, path, noted) : this.#send(method, path, noted))
      this.mark(true)
      this.#answeredMs = this.#options.now()
      this.#answers++
      return reply
    } catch (cause) {
      if (options.signal?.aborted || cause instanceof RegistryError) throw cause
      if (isUnsendable(cause)) throw new RegistryError('invalid', 'This cannot be asked of the primary', { cause })
      if (sending || (options.fromClient && isMidway(cause)))
        throw new RegistryError('unavailable', 'The request broke off on its way to the primary', {
          cause,
          retryAfter: 1,
          code: 'broken_off',
        })
      this.mark(false)
      throw new RegistryError('unavailable', 'The primary cannot be reached', {
        cause,
        retryAfter: 10,
        code: 'cut_off',
      })
    }
  }

  /** Exchanges JSON. Throws the primary's own message for a status of 400 and above. */
  async json(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<unknown> {
    const reply = await this.request(method, path, {
      headers: { 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      ...(signal ? { signal } : {}),
    })
    const text = await limited(reply.body, 4 * 1024 * 1024)
    if (reply.status >= 400) throw refusal(reply, text)
    return JSON.parse(text)
  }

  /** Sends further requests on new connections. The present ones may have died unnoticed, so they only finish what they have begun. */
  renewConnections(): void {
    this.#renewPools()
    for (const lane of this.#allLanes) lane.renew()
    for (const socket of this.#sockets) this.#forget(socket)
    this.#handshakes.clear()
  }

  /** Opens the lanes, because a build is about to need them. */
  warmUp(): void {
    if (!this.#reachable) return
    for (const lane of [this.#answerLane, ...this.#lanesFor('bytes')]) lane.open()
    this.ways.warmUp()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const lane of this.#allLanes) lane.close()
    await Promise.all([this.#own, this.#writes, ...this.#retired].map((pool) => pool.destroy()))
    this.ways.close()
  }

  #renewPools(): void {
    this.ways.renew()
    for (const pool of [this.#own, this.#writes]) {
      this.#retired.add(pool)
      pool.close(() => this.#retired.delete(pool))
    }
    this.#own = this.#pool(OWN_CONNECTIONS)
    this.#writes = this.#pool(WRITE_CONNECTIONS)
  }

  /** A firewall that has forgotten one connection has probably forgotten the others. A lane that is in use finds that out by itself. */
  #renewIdle(lost: Lane): void {
    if (this.#isClosed || Math.abs(this.#options.now() - this.#lostMs) < SAME_LOSS_MS) return
    this.#lostMs = this.#options.now()
    this.#renewPools()
    for (const lane of this.#allLanes) if (lane !== lost && lane.isOpen && lane.load === 0) lane.renew()
    this.onLoss()
  }

  get #allLanes(): Lane[] {
    return [this.#answerLane, ...this.#byteLanes]
  }

  #lanesFor(name: LaneName): Lane[] {
    return name === 'answers' ? [this.#answerLane] : this.#byteLanes.slice(0, this.byteLanes)
  }

  /** While its own lanes are opening, a request takes the one for answers. */
  #openLanesFor(name: LaneName): Lane[] {
    const own = this.#lanesFor(name).filter(({ isOpen }) => isOpen)
    return own.length > 0 || !this.#answerLane.isOpen ? own : [this.#answerLane]
  }

  #pool(connections: number): Dispatcher {
    const { pin, firstByteMs = FIRST_BYTE_MS } = this.#options
    return new Agent({
      connect: pacedConnector(
        this.#watched(this.ways.connector(pin, { handshakes: this.#handshakes })),
        () => this.#answers,
      ),
      connections,
      pipelining: 1,
      // Otherwise undici opens no second connection before the first one has shown its version of HTTP.
      allowH2: false,
      headersTimeout: firstByteMs,
      bodyTimeout: IDLE_MS,
      keepAliveTimeout: KEPT_MS,
      keepAliveMaxTimeout: LONGEST_KEPT_MS,
    }).compose(refuseUnsendable)
  }

  #forget(socket: Socket): void {
    if (this.#sockets.delete(socket)) this.#bytesOfClosed += socket.bytesRead
  }

  #watched(connect: buildConnector.connector): buildConnector.connector {
    return (options, callback) =>
      connect(options, (...result) => {
        const [, socket] = result
        if (socket) this.#sockets.add(socket)
        socket?.once('close', () => this.#forget(socket))
        callback(...result)
      })
  }

  async #sendWrite(method: string, path: string, options: LinkRequest): Promise<LinkReply> {
    const { firstByteMs = FIRST_BYTE_MS } = this.#options
    const gone = new AbortController()
    const watch = setInterval(() => {
      if (!this.#reachable && this.quietMs >= firstByteMs) gone.abort(new errors.HeadersTimeoutError())
    }, firstByteMs)
    const signal = options.signal ? AbortSignal.any([options.signal, gone.signal]) : gone.signal
    try {
      return await this.#send(method, path, { ...options, signal }, true)
    } finally {
      clearInterval(watch)
    }
  }

  async #send(method: string, path: string, options: LinkRequest, isWrite = false): Promise<LinkReply> {
    const headers: Record<string, string> = { ...(await this.#credentials()) }
    for (const [name, value] of Object.entries(options.headers ?? {})) headers[name] ??= encodeHeaderValue(value)
    const reply =
      (await this.#onLane(method, path, headers, options)) ??
      (await this.#inPool(method, path, headers, options, isWrite))
    const time = Number(reply.headers['x-cairn-time'])
    if (Number.isFinite(time) && time > 0) this.#adjust(time)
    else if (reply.status === 401 && path.startsWith(FLEET_PATHS) && path !== TIME_PATH) void this.#askTime()
    return { ...reply, headers: texts(reply.headers) }
  }

  /** undefined: no lane can take the request now. */
  #onLane(
    method: string,
    path: string,
    headers: Record<string, string>,
    { lane: name = laneOf(path), body, signal, idleMs = IDLE_MS, demand }: LinkRequest,
  ): Promise<LinkReply | undefined> | undefined {
    if (name === undefined || isStreamed(body)) return undefined
    if (this.#reachable) for (const lane of this.#lanesFor(name)) lane.open()
    const { firstByteMs = FIRST_BYTE_MS } = this.#options
    const request = { method, path, headers, body, signal, firstByteMs, idleMs }
    if (demand && name === 'bytes' && this.byteLanes > 1)
      return this.#queue.run(demand, signal, (lane = this.#answerLane, ended) => {
        // On a thin line, a request may have waited for longer than its signature lasts.
        if (this.#identity) headers[NODE_HEADER] = this.#identity.text
        return lane.request({ ...request, expected: { bytes: demand.bytes, ended } })
      })
    // Among equals the first lane wins, so that requests which follow each other keep its window open.
    const [lane] = this.#openLanesFor(name).sort((a, b) => a.load - b.load)
    return lane?.request(request)
  }

  async #inPool(
    method: string,
    path: string,
    headers: Record<string, string>,
    options: LinkRequest,
    isWrite: boolean,
  ): Promise<LinkReply> {
    const reply = await (isWrite ? this.#writes : this.#own).request({
      origin: this.#options.url,
      path,
      method: method as Dispatcher.HttpMethod,
      headers,
      ...(options.body === undefined ? {} : { body: options.body as string }),
      ...(options.signal ? { signal: options.signal } : {}),
      // undici would close the connection, for fear of servers that send a body all the same.
      ...(method === 'HEAD' ? { reset: false } : {}),
      ...(isWrite ? { headersTimeout: WRITE_MS } : {}),
      ...(options.idleMs === undefined ? {} : { bodyTimeout: options.idleMs }),
    })
    return {
      status: reply.statusCode,
      reason: reply.statusText,
      headers: reply.headers,
      body: reply.body as unknown as LinkReply['body'],
    }
  }

  /** The primary refuses requests that were signed with a wrong clock, and its refusal does not tell the time. */
  async #askTime(): Promise<void> {
    await this.#send('GET', TIME_PATH, {})
      .then(({ body }) => body.dump())
      .catch(() => undefined)
  }

  #adjust(primaryMs: number): void {
    const skew = primaryMs - this.#options.now()
    if (Math.abs(skew - this.#skewMs) < 10_000) return
    this.#skewMs = skew
    this.#identity = undefined
  }

  async #credentials(): Promise<Record<string, string>> {
    const { identity, now } = this.#options
    if (!identity) return {}
    const at = now() + this.#skewMs
    if (!this.#identity || this.#identity.expiresMs - at < REFRESH_BEFORE_MS)
      this.#identity = await nodeIdentity(identity.key, identity.node, identity.fleet, at, identity.certificate?.())
    return { [NODE_HEADER]: this.#identity.text }
  }
}

function isStreamed(body: LinkRequest['body']): body is AsyncIterable<Uint8Array> {
  return typeof body === 'object' && !(body instanceof Uint8Array)
}

function laneOf(path: string): LaneName | undefined {
  return path.startsWith(FLEET_PATHS) ? LANES.get(path.slice(FLEET_PATHS.length).split(/[/?]/, 1)[0] ?? '') : undefined
}

function texts(headers: LinkReply['headers']): LinkReply['headers'] {
  const entries = Object.entries(headers)
  return Object.fromEntries(
    entries.map(([name, value]) => [
      name,
      Array.isArray(value) ? value.map(decodeHeaderValue) : value && decodeHeaderValue(value),
    ]),
  )
}

/** True if undici refused the request itself, as it does with CONNECT. */
function isUnsendable(error: unknown): boolean {
  return error instanceof errors.InvalidArgumentError || error instanceof errors.NotSupportedError
}

/** True if the exchange failed after the connection had been established. */
function isMidway(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  return MIDWAY.has(code) || code.startsWith('HPE_')
}

const MIDWAY = new Set(['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET', 'UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_HEADERS_OVERFLOW'])

async function* noting(
  body: AsyncIterable<Uint8Array>,
  begin: () => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  begin()
  yield* body
}

/** Returns the body as text; throws if it is longer than `limit` bytes. */
export async function limited(body: AsyncIterable<Uint8Array>, limit: number): Promise<string> {
  const tooLong = () => new RegistryError('upstream', 'The primary sent more than expected')
  return (await collect(body, limit, tooLong)).toString('utf8')
}

/** Creates an error of the kind that the status stands for, with the primary's own message. */
export function refusal({ status, headers }: Pick<LinkReply, 'status' | 'headers'>, text: string): RegistryError {
  const kind = kindOf(status) ?? (status < 500 ? 'invalid' : 'unavailable')
  const problem = jsonIn(text)
  const said = typeof problem === 'object' && problem !== null && 'detail' in problem ? problem.detail : undefined
  const detail = typeof said === 'string' ? said : `The primary answered ${status}`
  const retryAfter = Number(headers['retry-after'])
  // Other codes, except those of guards, are not taken over, since this node acts on some that it gives its own errors.
  const code = typeof problem === 'object' && problem !== null && 'code' in problem ? problem.code : undefined
  if (code === NODE_REVOKED) return nodeRevokedError()
  if (code === 'gated' || code === AUTHOR_REFUSED) return new RegistryError(kind, detail, { code })
  return withheldError(problem) ?? new RegistryError(kind, detail, Number.isFinite(retryAfter) ? { retryAfter } : {})
}
