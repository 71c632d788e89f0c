/**
 * Answers the requests of tunnels on the port for clients. Anybody may open one, as anybody may connect to the port for nodes. Each leads to
 * a private twin of that port and nowhere else, where its requests have the address of the client that opened it.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { RegistryError } from '../../runtime/errors.js'
import { Pulse } from '../../runtime/pulse.js'
import { clientNetwork } from '../address.js'
import type { HttpHandler } from '../dispatcher.js'
import { relayedEngine } from '../engine/node.js'
import { type Listening, type ServeOptions, serve } from '../engine/server.js'
import type { Reply } from '../reply.js'
import type { HttpRequest } from '../request.js'
import { FairPlaces } from './fair-places.js'
import { ABANDONED_MS, Passage } from './passage.js'
import { CLOSED, parseStep, SEND_AGAIN, TUNNEL_HEADER, TUNNEL_PATH } from './wire.js'

export interface TunnelLimits {
  tunnels: number
  /** Pieces that are being received. They count among the 512 uploads of the port, and must leave room for those of clients. */
  pieces: number
}

const LIMITS: TunnelLimits = { tunnels: 8192, pieces: 384 }
/** Pieces that wait for earlier ones get a place only below this load, since those earlier ones need a place too. */
const WAITING_LOAD = 0.75
const LOOPBACK = '127.0.0.1'
/** Time for nodes to fetch the last replies when the primary stops. */
const LAST_MS = 1_000
const HEADERS = { 'cache-control': 'no-store, no-transform' }
/** The second header makes nginx pass on each byte at once. */
const STREAM_HEADERS = { 'content-type': 'application/octet-stream', 'x-accel-buffering': 'no' }

export function isTunnelRequest({ path }: { path: string }): boolean {
  return path === TUNNEL_PATH
}

export class TunnelEntrance {
  readonly #openPort: () => Promise<Listening>
  readonly #tunnels: FairPlaces
  readonly #pieces: FairPlaces
  readonly #passages = new Map<string, Passage>()
  /** The address of each tunnel's client, by the port that its socket connects from. */
  readonly #clients = new Map<number | undefined, string>()
  readonly #emptied = new Pulse()
  /** The twin is opened for the first tunnel. */
  #port: Promise<Listening> | undefined
  #isClosed = false

  /** `options` and `handle` are those of the port for nodes. */
  constructor(options: ServeOptions, handle: HttpHandler, servePort = serve, limits = LIMITS) {
    const engine = relayedEngine(({ remoteAddress, remotePort }) =>
      remoteAddress === LOOPBACK ? this.#clients.get(remotePort) : undefined,
    )
    const own = { host: LOOPBACK, port: 0, engine, patience: { idleMs: ABANDONED_MS } }
    this.#openPort = () => servePort({ ...options, ...own }, handle)
    this.#tunnels = new FairPlaces(limits.tunnels)
    this.#pieces = new FairPlaces(limits.pieces)
  }

  /** The number of open tunnels. */
  get size(): number {
    return this.#passages.size
  }

  async answer(request: HttpRequest): Promise<Reply> {
    const step = request.method === 'POST' ? parseStep(request.headers.get(TUNNEL_HEADER) ?? '') : undefined
    if (!step) throw new RegistryError('invalid', 'This is the tunnel for nodes, and that is none of its requests')
    if (step.verb === 'open') return this.#open(request)
    const { verb, id, offset } = step
    const passage = this.#passages.get(id)
    if (!passage) return reply(CLOSED, id)
    if (verb === 'send') return reply((await this.#write(passage, offset, request)) ? 204 : SEND_AGAIN, id)
    if (offset === passage.readBytes) return stream(id, passage.read(verb, request.signal))
    passage.close()
    return reply(CLOSED, id)
  }

  /** Lets running requests end first, so the port for clients must still be open. */
  async close(graceMs: number): Promise<void> {
    this.#isClosed = true
    await (await this.#port?.catch(() => undefined))?.close({ graceMs })
    if (this.size > 0) await this.#emptied.next({ timeoutMs: LAST_MS })
    for (const passage of this.#passages.values()) passage.close()
  }

  async #open(request: HttpRequest): Promise<Reply> {
    const { remote, signal } = request
    if (this.#isClosed) throw new RegistryError('unavailable', 'This primary is about to stop', { retryAfter: 1 })
    this.#port ??= this.#openPort().catch((error: unknown) => {
      this.#port = undefined
      throw error
    })
    const { port } = await this.#port
    const free = this.#tunnels.take(clientNetwork(remote), () => passage.close())
    if (!free) throw busy()
    const socket = connect({ host: LOOPBACK, port, noDelay: true })
    const [id, passage] = [randomBytes(16).toString('base64url'), new Passage(socket)]
    this.#passages.set(id, passage)
    socket.once('close', () => {
      free()
      this.#passages.delete(id)
      if (this.size === 0) this.#emptied.beat()
    })
    try {
      await once(socket, 'connect', { signal })
      const { localPort } = socket
      this.#clients.set(localPort, remote)
      socket.once('close', () => this.#clients.delete(localPort))
      if (!(await this.#write(passage, 0, request))) throw busy()
    } catch (error) {
      passage.close()
      throw error
    }
    return stream(id, passage.read('open', signal))
  }

  /** false: the piece must be sent again. One that loses its place is answered at once, although its body may never end. */
  async #write(passage: Passage, offset: number, { body, signal, remote }: HttpRequest): Promise<boolean> {
    if (offset > passage.writtenBytes && this.#pieces.load >= WAITING_LOAD) return false
    const ended = new AbortController()
    const end = () => ended.abort()
    const free = signal.aborted ? undefined : this.#pieces.take(clientNetwork(remote), end)
    if (!free) return false
    signal.addEventListener('abort', end, { once: true })
    try {
      return await Promise.race([
        passage.write(offset, body, ended.signal),
        once(ended.signal, 'abort').then(() => false),
      ])
    } finally {
      free()
    }
  }
}

function reply(status: number, id: string): Reply {
  return { status, headers: { ...HEADERS, [TUNNEL_HEADER]: id } }
}

function stream(id: string, body: AsyncIterable<Uint8Array>): Reply {
  return { status: 200, headers: { ...HEADERS, ...STREAM_HEADERS, [TUNNEL_HEADER]: id }, body }
}

function busy(): RegistryError {
  return new RegistryError('throttled', 'Too many tunnels are open', { retryAfter: 1, code: 'busy' })
}
