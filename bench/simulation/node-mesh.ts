/** The mesh of one simulated node: its connections, and requests over them. Certificates and gossip are omitted. */

import { type Offence, Reputation } from '../../node/mesh/connections/reputation.js'
import type { PeerRequestOptions } from '../../node/mesh/connections/request-client.js'
import type { ConnectedPeer, PeerRequestHandler } from '../../node/mesh/mesh.js'
import type { Neighbours } from '../../node/mesh/neighbours.js'
import { MAX_PART_BYTES } from '../../protocol/contract/wire/peer.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Flow, type Network, type SimulatedHost } from './network.js'

/** Larger parts are bulk data. */
const CONTROL_BYTES = 16_384
const FRAME_BYTES = 9
const IDLE_MS = 30_000

interface PeerLink {
  other: NodeMesh
  out: Flow
  /** Functions that end pending requests in either direction. */
  asked: Set<() => void>
}

export class NodeMesh implements Neighbours {
  readonly self: string
  readonly host: SimulatedHost
  readonly reputation: Reputation
  readonly #network: Network
  readonly #links = new Map<string, PeerLink>()
  readonly #members = new Map<string, ConnectedPeer>()
  readonly #handlers = new Map<string, PeerRequestHandler>()
  readonly #joined = new Set<(peer: string) => void>()
  readonly #left = new Set<(member: ConnectedPeer) => void>()
  readonly #member: ConnectedPeer

  constructor(network: Network, host: SimulatedHost) {
    this.self = host.name
    this.host = host
    this.#network = network
    this.reputation = new Reputation(network.timeline.now)
    const claims = { fleet: 'simulated', sub: host.name, name: host.name, peer: host.name }
    this.#member = { peer: host.name, certificate: { ...claims, repositories: ['*'], iat: 0, exp: 2 ** 40 } }
  }

  get connected(): ReadonlySet<string> {
    return new Set(this.#members.keys())
  }

  get size(): number {
    return this.#members.size
  }

  members(): ConnectedPeer[] {
    return [...this.#members.values()]
  }

  member(peer: string): ConnectedPeer | undefined {
    return this.#members.get(peer)
  }

  /** The location of a peer is known only while it is connected, as in the real mesh. */
  near(peer: string): boolean {
    const { site } = this.host.location
    return site === undefined || (this.#links.get(peer)?.other.host.location.site ?? site) === site
  }

  isDetour(peer: string): boolean {
    const { hub, region } = this.#links.get(peer)?.other.host.location ?? {}
    return !this.near(peer) && !(hub && region === this.host.location.region)
  }

  isTopLevel(peer: string): boolean {
    const { hub, region } = (peer === this.self ? this : this.#links.get(peer)?.other)?.host.location ?? {}
    return hub || region === undefined
  }

  isRelayed(): boolean {
    return false
  }

  handle(name: string, handler: PeerRequestHandler): void {
    this.#handlers.set(name, handler)
  }

  handler(name: string): PeerRequestHandler {
    const handler = this.#handlers.get(name)
    if (!handler) throw new RegistryError('unsupported', `Nothing handles ${name}`)
    return handler
  }

  onJoin(listener: (peer: string) => void): () => void {
    this.#joined.add(listener)
    return () => this.#joined.delete(listener)
  }

  onNear(listener: (peer: string) => void): () => void {
    return this.onJoin((peer) => {
      if (this.near(peer)) listener(peer)
    })
  }

  onLeave(listener: (member: ConnectedPeer) => void): () => void {
    this.#left.add(listener)
    return () => this.#left.delete(listener)
  }

  blame(peer: string, offence: Offence): void {
    if (this.reputation.blame(peer, offence)) this.disconnect(peer)
  }

  connect(other: NodeMesh): void {
    if (this.#links.has(other.self)) return
    this.#link(other)
    other.#link(this)
    for (const listener of this.#joined) listener(other.self)
    for (const listener of other.#joined) listener(this.self)
  }

  disconnect(peer: string): void {
    const link = this.#links.get(peer)
    if (!link) return
    this.#unlink(link.other)
    link.other.#unlink(this)
  }

  disconnectAll(): void {
    for (const peer of [...this.#links.keys()]) this.disconnect(peer)
  }

  async *request(
    peer: string,
    name: string,
    payload: Uint8Array,
    options: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    options.signal.throwIfAborted()
    const link = this.#links.get(peer)
    if (!link) throw gone()
    const { other } = link
    const stop = new AbortController()
    const answer = new PendingResponse(this.#network)
    options.signal.addEventListener('abort', answer.wake)
    const end = (): void => {
      answer.fail(gone())
      stop.abort(gone())
    }
    link.asked.add(end)
    const length = FRAME_BYTES + 1 + name.length + payload.length
    const asked = Buffer.from(payload)
    this.#network.message(this.host, other.host, length, () => {
      if (!stop.signal.aborted) void other.#answer(this, name, asked, stop.signal, answer)
    })
    try {
      for (;;) {
        const part = await answer.take(options.signal, options.idleMs ?? IDLE_MS)
        if (!part) return
        yield part
      }
    } finally {
      options.signal.removeEventListener('abort', answer.wake)
      link.asked.delete(end)
      if (!answer.ended && !stop.signal.aborted)
        this.#network.message(this.host, other.host, FRAME_BYTES, () => stop.abort(cancelled()))
    }
  }

  #link(other: NodeMesh): void {
    this.#links.set(other.self, { other, out: new Flow(this.host, other.host), asked: new Set() })
    this.#members.set(other.self, other.#member)
  }

  #unlink(other: NodeMesh): void {
    const link = this.#links.get(other.self)
    if (!link) return
    this.#links.delete(other.self)
    this.#members.delete(other.self)
    this.#network.close(link.out)
    for (const end of [...link.asked]) end()
    for (const listener of [...this.#left]) listener(other.#member)
  }

  /** Never rejects. */
  async #answer(
    from: NodeMesh,
    name: string,
    payload: Buffer,
    signal: AbortSignal,
    answer: PendingResponse,
  ): Promise<void> {
    // A short message must not overtake a long one of the same response.
    const inOrder: (() => void)[] = []
    const next = (): void => inOrder.shift()?.()
    const say = (bytes: number, arrived: () => void): void => {
      if (signal.aborted) return
      inOrder.push(arrived)
      this.#network.message(this.host, from.host, FRAME_BYTES + bytes, next)
    }
    try {
      let parts = 0
      for await (const chunk of this.handler(name)(from.#member, payload, signal)) {
        for (let at = 0; at < chunk.length; at += MAX_PART_BYTES) {
          const part = chunk.subarray(at, at + MAX_PART_BYTES)
          const arrived = (): void => answer.push(part)
          parts++
          const flow = this.#links.get(from.self)?.out
          if (part.length <= CONTROL_BYTES || !flow) say(part.length, arrived)
          else await this.#network.send(flow, part.length, arrived)
          signal.throwIfAborted()
        }
      }
      say(0, () => answer.end(parts))
    } catch (error) {
      const refusal =
        error instanceof RegistryError ? error : new RegistryError('unavailable', 'The peer failed to answer')
      say(refusal.message.length + 64, () => answer.fail(refusal))
    }
  }
}

/** The parts of a response that have arrived and not been consumed yet. */
class PendingResponse {
  readonly #network: Network
  readonly #parts: Uint8Array[] = []
  #waiter: (() => void) | undefined
  #pushed = 0
  #whole: number | undefined
  #error: RegistryError | undefined

  constructor(network: Network) {
    this.#network = network
  }

  readonly wake = (): void => this.#waiter?.()

  get ended(): boolean {
    return this.#error !== undefined || this.#pushed === this.#whole
  }

  push(part: Uint8Array): void {
    this.#parts.push(part)
    this.#pushed++
    this.wake()
  }

  end(parts: number): void {
    this.#whole = parts
    this.wake()
  }

  fail(error: RegistryError): void {
    this.#error ??= error
    this.wake()
  }

  /** Returns undefined at the end of the response. */
  async take(signal: AbortSignal, idleMs: number): Promise<Uint8Array | undefined> {
    let silent = false
    const cancel = Number.isFinite(idleMs)
      ? this.#network.timeline.after(idleMs, () => {
          silent = true
          this.wake()
        })
      : undefined
    try {
      for (;;) {
        const part = this.#parts.shift()
        if (part) return part
        if (this.#error) throw this.#error
        if (this.#pushed === this.#whole) return undefined
        signal.throwIfAborted()
        if (silent) throw new RegistryError('unavailable', 'The peer fell silent', { code: 'peer_silent' })
        await new Promise<void>((resolve) => {
          this.#waiter = resolve
        })
        this.#waiter = undefined
      }
    } finally {
      cancel?.()
    }
  }
}

function gone(): RegistryError {
  return new RegistryError('unavailable', 'The peer went away', { code: 'peer_gone' })
}

function cancelled(): RegistryError {
  return new RegistryError('unavailable', 'The asker wants no more', { code: 'cancelled' })
}
