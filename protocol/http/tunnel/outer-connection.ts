/** One ordinary connection to the primary's address for clients, which carries the requests of tunnels one after the other. */
import type { Socket } from 'node:net'
import { Client, type Dispatcher, errors } from 'undici'
import { stepText, TUNNEL_HEADER, TUNNEL_PATH, type TunnelStep } from './wire.js'

/** Something else than a tunnel's entrance has answered: a proxy, a balancer, another server, or a primary that has no tunnels. */
export class NoTunnelError extends Error {
  readonly status: number
  readonly headers: Dispatcher.ResponseData['headers']

  constructor({ statusCode, headers }: Dispatcher.ResponseData) {
    super(`a request of the tunnel was answered with ${statusCode}`)
    this.status = statusCode
    this.headers = headers
  }
}

export interface TunnelReply {
  status: number
  id: string
  body: Dispatcher.ResponseData['body']
}

/** Balancers close idle connections after a minute, and those that have carried no request yet after half of that. */
const KEPT_MS = 25_000
const SILENCE_MS = 30_000

export class OuterConnection {
  readonly #socket: Socket
  readonly #client: Client
  readonly #path: string
  readonly #unused: NodeJS.Timeout

  constructor(url: URL, socket: Socket) {
    this.#socket = socket.on('error', () => undefined).once('close', () => this.close())
    this.#path = url.pathname.replace(/\/$/, '') + TUNNEL_PATH
    this.#unused = setTimeout(() => this.close(), KEPT_MS).unref()
    this.#client = new Client(url.origin, {
      connect: (_, done) => queueMicrotask(() => (this.isOpen ? done(null, socket) : done(brokenOff(), null))),
      headersTimeout: SILENCE_MS,
      bodyTimeout: SILENCE_MS,
      keepAliveTimeout: KEPT_MS,
      keepAliveMaxTimeout: KEPT_MS,
    })
  }

  get isOpen(): boolean {
    return this.#socket.writable
  }

  /** Closes the connection if it throws. */
  async request(step: TunnelStep, body?: Uint8Array): Promise<TunnelReply> {
    clearTimeout(this.#unused)
    const headers = {
      [TUNNEL_HEADER]: stepText(step),
      'content-type': 'application/octet-stream',
      'user-agent': 'cairn',
    }
    try {
      const reply = await this.#client.request({ method: 'POST', path: this.#path, headers, body: body ?? null })
      reply.body.on('error', () => undefined)
      const id = reply.headers[TUNNEL_HEADER]
      if (typeof id !== 'string') throw new NoTunnelError(reply)
      return { status: reply.statusCode, id, body: reply.body }
    } catch (error) {
      this.close()
      throw error instanceof errors.SocketError ? brokenOff() : error
    }
  }

  close(): void {
    clearTimeout(this.#unused)
    this.#socket.destroy()
  }
}

/** It is not undici's own SocketError, after which undici connects again without end. */
export function brokenOff(): Error {
  return Object.assign(new Error('the tunnel broke off'), { code: 'ECONNRESET' })
}
