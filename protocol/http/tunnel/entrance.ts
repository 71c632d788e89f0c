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
import { ABANDONED_MS, Passage } from './passage.js'
import { CLOSED, parseStep, SEND_AGAIN, TUNNEL_HEADER, TUNNEL_PATH } from './wire.js'

export interface TunnelLimits {
  tunnels: number
  /** Pieces that are being received. They count among the 512 uploads of the port, and must leave room for those of clients. */
  pieces: number
}

const LIMITS: TunnelLimits = { tunnels: 8192, pieces: 384 }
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
  readonly #limits: TunnelLimits
  readonly #passages = new Map<string, Passage>()
  readonly #byClient = new Map<string, Set<Passage>>()
  /** The address of each tunnel's client, by the port that its socket connects from. */
  readonly #clients = new Map<number | undefined, string>()
  readonly #piecesByClient = new Map<string, number>()
  readonly #emptied = new Pulse()
  /** The twin is opened for the first tunnel. */
  #port: Promise<Listening> | undefined
  #pieces = 0
  #isClosed = false

  /** `options` and `handle` are those of the port for nodes. */
  constructor(options: ServeOptions, handle: HttpHandler, servePort = serve, limits = LIMITS) {
    const engine = relayedEngine(({ remoteAddress, remotePort }) =>
      remoteAddress === LOOPBACK ? this.#clients.get(remotePort) : undefined,
    )
    const own = { host: LOOPBACK, port: 0, engine, patience: { idleMs: ABANDONED_MS } }
    this.#openPort = () => servePort({ ...options, ...own }, handle)
    this.#limits = limits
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
    this.#makeRoomFor(clientNetwork(remote))
    const socket = connect({ host: LOOPBACK, port, noDelay: true })
    const [id, passage] = [randomBytes(16).toString('base64url'), new Passage(socket)]
    socket.once('close', this.#register(id, clientNetwork(remote), passage))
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

  /** Returns the function that removes the tunnel again. */
  #register(id: string, client: string, passage: Passage): () => void {
    const own = (this.#byClient.get(client) ?? new Set()).add(passage)
    this.#byClient.set(client, own)
    this.#passages.set(id, passage)
    return () => {
      this.#passages.delete(id)
      own.delete(passage)
      if (own.size === 0 && this.#byClient.get(client) === own) this.#byClient.delete(client)
      if (this.size === 0) this.#emptied.beat()
    }
  }

  /** At the limit, the client that has the most tunnels loses its newest, so that no single one can lock the others out. */
  #makeRoomFor(client: string): void {
    if (this.size < this.#limits.tunnels) return
    const most = [...this.#byClient.values()].reduce((a, b) => (b.size > a.size ? b : a))
    const newest = [...most].at(-1)
    if (!newest || most.size <= (this.#byClient.get(client)?.size ?? 0) + 1) throw busy()
    most.delete(newest)
    newest.close()
  }

  /**
   * A client gets a place only while it holds fewer than are free, so that slow bodies from one address cannot lock the others out. Pieces
   * that wait for earlier ones leave a quarter of the places alone, since those earlier ones need a place too.
   */
  async #write(passage: Passage, offset: number, { body, signal, remote }: HttpRequest): Promise<boolean> {
    const client = clientNetwork(remote)
    const free = this.#limits.pieces * (offset > passage.writtenBytes ? 0.75 : 1) - this.#pieces
    if ((this.#piecesByClient.get(client) ?? 0) >= free) return false
    this.#countPiece(client, 1)
    try {
      return await passage.write(offset, body, signal)
    } finally {
      this.#countPiece(client, -1)
    }
  }

  #countPiece(client: string, change: 1 | -1): void {
    const own = (this.#piecesByClient.get(client) ?? 0) + change
    this.#pieces += change
    if (own > 0) this.#piecesByClient.set(client, own)
    else this.#piecesByClient.delete(client)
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
