/**
 * Bulk channels: TLS 1.3 connections for blob bytes beside libp2p, which reaches only a fraction of their speed. Both sides present the key
 * of their peer id, and only current members are accepted, so that libp2p's handshake alone decides who may connect and when a peer must
 * leave. The node that needs bytes opens the connection, on its first request: in Node.js the side that connected spends half as much
 * work on receiving (framed-socket.ts). The connection still serves both directions, for the case that one side cannot be dialled.
 *
 *     channel   JSON {"port","published"?,"dial"?}   a request on the peer protocol: my port, and its number outside my container;
 *                                                    with "dial", the peer connects to me there
 *               → JSON {"port","published"?}         the port of the peer that answers
 */

import { createPublicKey, type KeyObject, type X509Certificate } from 'node:crypto'
import type { AddressInfo } from 'node:net'
import {
  type ConnectionOptions,
  connect,
  createServer,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from 'node:tls'
import { z } from 'zod'
import { peerIdOf } from '../../../protocol/contract/trust/peer-id.js'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { deadlineBy } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { patientClock } from '../../../protocol/runtime/patient-clock.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { BulkChannel, type BulkChannelParts } from './channel.js'
import { FramedSocket } from './framed-socket.js'
import { selfSigned } from './self-signed.js'

export interface BulkChannelsParts extends Pick<BulkChannelParts, 'respond' | 'blame' | 'fault'> {
  key: KeyObject
  host: string
  /** 0: any free port. */
  port: number
  /** The number of that port outside this node's container, if it is another one. */
  publishedPort?: number | undefined
  isMember: (peer: string) => boolean
  /** The peer's IP address, taken from its libp2p connection. */
  hostOf: (peer: string) => string | undefined
  /** Sends one request over libp2p and collects the response. */
  ask: (peer: string, payload: Buffer, signal: AbortSignal) => Promise<Buffer>
  now: () => number
}

const PROTOCOL = 'cairn-bulk/1'
const CONNECTIONS = 256
const PER_PEER = 2
const HANDSHAKE_MS = 5000
const DIAL_MS = 3000
const OPEN_MS = 10_000
/** A request waits no longer than this for a channel; then it goes over libp2p. */
const PATIENCE_MS = 300
const [LEAST_MS, MOST_MS] = [15_000, 600_000]

const portNumber = z.int().min(1).max(65_535)
const request = z.object({ port: portNumber, published: portNumber.optional(), dial: z.boolean().optional() })
type BulkPorts = Omit<z.infer<typeof request>, 'dial'>

interface Failure {
  count: number
  untilMs: number
}

export class BulkChannels {
  readonly #parts: BulkChannelsParts
  readonly #tls: SecureContextOptions
  readonly #open = new Map<string, Set<BulkChannel>>()
  readonly #opening = new Map<string, Promise<void>>()
  readonly #failures = new Map<string, Failure>()
  readonly #stop = new AbortController()
  #server: Server | undefined

  constructor(parts: BulkChannelsParts) {
    this.#parts = parts
    const spki = createPublicKey(parts.key).export({ type: 'spki', format: 'der' })
    this.#tls = {
      key: parts.key.export({ type: 'pkcs8', format: 'pem' }),
      cert: selfSigned(parts.key, spki),
      minVersion: 'TLSv1.3',
      // AES-128 is faster than the 256-bit suites, and libp2p's connections are no stronger.
      ciphers: 'TLS_AES_128_GCM_SHA256',
    }
  }

  async start(): Promise<void> {
    const options = { ...this.#tls, requestCert: true, rejectUnauthorized: false, ALPNProtocols: [PROTOCOL] }
    const server = createServer({ ...options, handshakeTimeout: HANDSHAKE_MS }, (socket) => this.#accept(socket))
    server.maxConnections = CONNECTIONS
    server.on('tlsClientError', (_, socket) => socket.destroy())
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#parts.port, this.#parts.host, resolve)
    })
    this.#server = server
  }

  async close(): Promise<void> {
    this.#stop.abort(new RegistryError('unavailable', 'The node is stopping'))
    await Promise.all([...this.#open.values()].flatMap((set) => [...set].map((channel) => channel.close())))
    await Promise.allSettled(this.#opening.values())
    await new Promise((resolve) => (this.#server ? this.#server.close(resolve) : resolve(undefined)))
  }

  /** Number of open connections. */
  get size(): number {
    return [...this.#open.values()].reduce((sum, set) => sum + set.size, 0)
  }

  /** Returns undefined if the request must go over libp2p for the time being. */
  async to(peer: string, signal: AbortSignal): Promise<BulkChannel | undefined> {
    const open = this.#usable(peer)
    if (open?.dialled) return open
    const opening = this.#opening.get(peer) ?? this.#begin(peer)
    if (open || !opening) return open
    const patience = deadlineBy(patientClock.after, PATIENCE_MS, signal)
    await abortable(opening, patience).catch(() => undefined)
    return this.#usable(peer)
  }

  /** Called when the peer is no longer a member. */
  drop(peer: string): void {
    for (const channel of this.#open.get(peer) ?? []) channel.abort()
    this.#failures.delete(peer)
  }

  /** Answers the `channel` request. */
  async answer(peer: string, payload: Buffer): Promise<Buffer> {
    const asked = request.safeParse(jsonIn(payload))
    if (!asked.success) throw new RegistryError('invalid', 'That is no request for a channel')
    if (asked.data.dial && !this.#usable(peer)) await this.#dialEither(peer, asked.data)
    return Buffer.from(JSON.stringify(this.#ports))
  }

  get #ports(): BulkPorts {
    return { port: (this.#server?.address() as AddressInfo | null)?.port ?? 0, published: this.#parts.publishedPort }
  }

  #usable(peer: string): BulkChannel | undefined {
    const open = [...(this.#open.get(peer) ?? [])].filter((channel) => !channel.closed)
    return open.find(({ dialled }) => dialled) ?? open[0]
  }

  #begin(peer: string): Promise<void> | undefined {
    const failure = this.#failures.get(peer)
    if (this.#stop.signal.aborted || (failure && failure.untilMs > this.#parts.now())) return undefined
    const opening = this.#connect(peer)
      .then(
        () => void this.#failures.delete(peer),
        () => this.#failed(peer),
      )
      .finally(() => this.#opening.delete(peer))
    this.#opening.set(peer, opening)
    return opening
  }

  #failed(peer: string): void {
    const count = (this.#failures.get(peer)?.count ?? 0) + 1
    const waitMs = Math.min(MOST_MS, LEAST_MS * 2 ** Math.min(count - 1, 8))
    if (this.#parts.isMember(peer)) this.#failures.set(peer, { count, untilMs: this.#parts.now() + waitMs })
  }

  async #connect(peer: string): Promise<void> {
    const signal = deadlineBy(patientClock.after, OPEN_MS, this.#stop.signal)
    const ask = async (dial: boolean): Promise<BulkPorts> => {
      const payload = Buffer.from(JSON.stringify({ ...this.#ports, dial }))
      return request.parse(jsonIn(await this.#parts.ask(peer, payload, signal)))
    }
    const ports = await ask(false)
    try {
      await this.#dialEither(peer, ports)
    } catch (error) {
      if (this.#usable(peer)) throw error
      // The peer may be behind a NAT; then it can dial this node.
      await ask(true)
    }
  }

  /** This node does not know whether it is inside the peer's network of containers. */
  async #dialEither(peer: string, { port, published }: BulkPorts): Promise<void> {
    if (published === undefined) return this.#dial(peer, port)
    await this.#dial(peer, published).catch(() => this.#dial(peer, port))
  }

  /** Throws `unavailable` if the connection fails or the other side is not the expected peer. */
  #dial(peer: string, port: number): Promise<void> {
    const host = this.#parts.hostOf(peer)
    if (host === undefined) throw new RegistryError('unavailable', 'The peer is not connected')
    return new Promise((resolve, reject) => {
      const options = { ...this.#tls, rejectUnauthorized: false, ALPNProtocols: [PROTOCOL] }
      // Node takes `onread` here too, but its types lack it.
      const framed = new FramedSocket((onread) => connect({ ...options, host, port, onread } as ConnectionOptions))
      const { socket } = framed
      const fail = (cause?: unknown): void => {
        cancelTimer()
        socket.destroy()
        reject(new RegistryError('unavailable', 'The peer takes no bulk connection', { cause }))
      }
      const cancelTimer = patientClock.after(DIAL_MS, fail)
      socket.once('error', fail)
      socket.once('close', fail)
      socket.once('secureConnect', () => {
        if (peerIdOfSocket(socket) !== peer || !this.#parts.isMember(peer) || this.#stop.signal.aborted) return fail()
        cancelTimer()
        socket.off('error', fail)
        socket.off('close', fail)
        this.#add(peer, framed, true)
        resolve()
      })
    })
  }

  #accept(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy())
    const peer = peerIdOfSocket(socket)
    if (peer === undefined || !this.#parts.isMember(peer) || this.#stop.signal.aborted) socket.destroy()
    else this.#add(peer, new FramedSocket(() => socket), false)
  }

  #add(peer: string, socket: FramedSocket, dialled: boolean): void {
    const { respond, blame, fault } = this.#parts
    const channels = this.#open.get(peer) ?? new Set()
    this.#open.set(peer, channels)
    const channel = new BulkChannel({
      peer,
      socket,
      dialled,
      respond,
      blame,
      fault,
      closed: () => {
        channels.delete(channel)
        if (channels.size === 0 && this.#open.get(peer) === channels) this.#open.delete(peer)
      },
    })
    channels.add(channel)
    for (const old of channels) if (channels.size > PER_PEER && old !== channel) old.abort()
  }
}

/** The peer id of the key that the other side has proved to hold. */
function peerIdOfSocket(socket: TLSSocket): string | undefined {
  const certificate: X509Certificate | undefined = socket.getPeerX509Certificate()
  if (socket.alpnProtocol !== PROTOCOL || certificate?.publicKey.asymmetricKeyType !== 'ed25519') return undefined
  return peerIdOf(rawPublicKey(certificate.publicKey))
}
