/** The mesh of one simulated node: its connections, requests over them, and gossip. The reputation of peers is the product's own code. */

import type { GossipHandler } from '../../node/mesh/connections/gossip.js'
import { type Offence, Reputation } from '../../node/mesh/connections/reputation.js'
import type { PeerRequestOptions } from '../../node/mesh/connections/request-client.js'
import type { ConnectedPeer, PeerRequestHandler, PeerStatus } from '../../node/mesh/mesh.js'
import type { Neighbours } from '../../node/mesh/neighbours.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Process } from './disk.js'
import type { Network } from './network.js'

const IDLE_MS = 30_000
/** How long gossipsub remembers a message. */
const SEEN_MS = 120_000

export class SimulatedMesh implements Neighbours {
  readonly self: string
  /** Offences of other nodes that this node noticed. */
  readonly offences: { peer: string; offence: Offence }[] = []
  readonly #network: Network
  readonly #all: () => readonly SimulatedMesh[]
  readonly #handlers = new Map<string, PeerRequestHandler>()
  /** When a message was seen, by its last bytes, which are a signature. */
  readonly #seen = new Map<string, number>()
  #standing: Reputation
  #process: Process = { alive: false }
  #hear: GossipHandler = () => 'ignore'

  constructor(self: string, network: Network, all: () => readonly SimulatedMesh[]) {
    this.self = self
    this.#network = network
    this.#all = all
    this.#standing = new Reputation(network.timeline.now)
  }

  /** Prepares the mesh for a new process. */
  boot(process: Process): this {
    this.#process = process
    this.#handlers.clear()
    this.#seen.clear()
    this.#standing = new Reputation(this.#network.timeline.now)
    return this
  }

  get alive(): boolean {
    return this.#process.alive
  }

  siteOf(): undefined {
    return undefined
  }

  isDetour(): boolean {
    return false
  }

  isTopLevel(): boolean {
    return true
  }

  hubs(): string[] {
    return []
  }

  members(): ConnectedPeer[] {
    return this.#connected().map((mesh) => mesh.#member)
  }

  member(peer: string): ConnectedPeer | undefined {
    return this.members().find((member) => member.peer === peer)
  }

  peers(): PeerStatus[] {
    return this.#connected().map(({ self }) => ({
      peer: self,
      node: self,
      name: self,
      repositories: ['*'],
      rttMs: 1,
    }))
  }

  isRelayed(): boolean {
    return false
  }

  near(): boolean {
    return true
  }

  blame(peer: string, offence: Offence): void {
    if (!this.#process.alive) return
    this.offences.push({ peer, offence })
    this.#standing.blame(peer, offence)
  }

  onNear(): () => void {
    return () => undefined
  }

  onLeave(): () => void {
    return () => undefined
  }

  handle(name: string, handler: PeerRequestHandler): void {
    this.#handlers.set(name, handler)
  }

  onGossip(handler: GossipHandler): void {
    this.#hear = handler
  }

  async publish(bytes: Uint8Array): Promise<void> {
    if (!this.#isNew(bytes)) return
    for (const other of this.#connected())
      this.#network.scatter(this.self, other.self, () => void other.#receive(bytes, this.self))
  }

  async *request(
    peer: string,
    name: string,
    payload: Uint8Array,
    { signal, idleMs = IDLE_MS }: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    signal.throwIfAborted()
    const other = this.#connected().find(({ self }) => self === peer)
    if (!other) throw new RegistryError('unavailable', 'The peer went away', { code: 'peer_gone' })
    const ends = { from: this.self, to: peer, silentMs: Math.min(idleMs, IDLE_MS), signal }
    yield* await this.#network.exchange(ends, () => other.#answer(this.#member, name, payload, signal))
  }

  get #member(): ConnectedPeer {
    const { self } = this
    const claims = { fleet: 'testfleet', sub: self, name: self, peer: self, repositories: ['*'] }
    return { peer: self, certificate: { ...claims, iat: 0, exp: 2 ** 40 } }
  }

  /** Either side may have banned the other. */
  #connected(): SimulatedMesh[] {
    if (!this.alive) return []
    return this.#all().filter(
      (other) =>
        other !== this &&
        other.alive &&
        !this.#standing.isBanned(other.self) &&
        !other.#standing.isBanned(this.self) &&
        !this.#network.parts(this.self, other.self),
    )
  }

  async #answer(from: ConnectedPeer, name: string, payload: Uint8Array, signal: AbortSignal): Promise<Uint8Array[]> {
    const handler = this.alive ? this.#handlers.get(name) : undefined
    if (!handler) throw new RegistryError('unavailable', 'The peer went away', { code: 'peer_gone' })
    const parts: Uint8Array[] = []
    for await (const part of handler(from, Buffer.from(payload), signal)) parts.push(Buffer.from(part))
    return parts
  }

  async #receive(bytes: Uint8Array, from: string): Promise<void> {
    if (!this.alive || !this.#isNew(bytes)) return
    if ((await this.#hear(bytes, from)) === 'reject') this.blame(from, 'invalid_gossip')
  }

  #isNew(bytes: Uint8Array): boolean {
    const end = Buffer.from(bytes.slice(-64)).toString('latin1')
    const nowMs = this.#network.timeline.now()
    const seenMs = this.#seen.get(end) ?? Number.NEGATIVE_INFINITY
    this.#seen.set(end, nowMs)
    return nowMs - seenMs > SEEN_MS
  }
}
