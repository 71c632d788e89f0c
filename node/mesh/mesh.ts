/**
 * The mesh: libp2p connections between the nodes of one fleet. Only peers with a valid certificate are ever connected (secured.ts). The
 * mesh offers gossip on one topic, and named requests over one stream per peer and direction. It knows nothing of blobs or the log: other
 * modules register handlers and send requests by name.
 */

import type { Connection, PeerId, PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import {
  isExpired,
  type Keyring,
  type NodeCertificate,
  verifyCertificate,
} from '../../protocol/contract/trust/certificate.js'
import { EXCHANGE } from '../../protocol/contract/wire/peer.js'
import type { FailedDial } from '../../protocol/process/doctor/dial-failures.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { wallClock } from '../../protocol/runtime/clock.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import { BulkChannels, type BulkChannelsParts } from './connections/channels.js'
import { Dialer, type PeerAddresses } from './connections/dialer.js'
import { DirectDials } from './connections/direct-dials.js'
import {
  type GossipHandler,
  gossipOptions,
  limitGossip,
  logTopic,
  MAX_GOSSIP_BYTES,
  validator,
} from './connections/gossip.js'
import { DIAL_MS, dialTargets, type MeshNode, newMeshNode, peerStoreSweep } from './connections/libp2p.js'
import { type NodeLocation, PeerLocations } from './connections/locations.js'
import { tcpAddressOf } from './connections/multiaddrs.js'
import { discoverByMulticast } from './connections/multicast.js'
import { pingConnections } from './connections/ping.js'
import { directAddresses, relayedAddresses, relayForPeers } from './connections/relay.js'
import { paceRelay, type RelayLimits } from './connections/relay-pace.js'
import { type Offence, type RateLimitedAction, Reputation } from './connections/reputation.js'
import type { PeerRequestOptions } from './connections/request-client.js'
import { RequestStreams } from './connections/request-streams.js'
import { privateKeyOf } from './key.js'

/** A connected peer, with the newest certificate that it presented. */
export interface ConnectedPeer {
  peer: string
  certificate: NodeCertificate
}

export interface PeerStatus {
  peer: string
  node: string
  name: string
  repositories: string[]
  /** undefined until it was measured. */
  rttMs: number | undefined
}

/**
 * Answers a request. `from` is an authenticated member; the handler checks what it may do. The handler gives up ownership of the chunks
 * that it yields (RequestResponder in request-server.ts).
 */
export type PeerRequestHandler = (
  from: ConnectedPeer,
  payload: Buffer,
  signal: AbortSignal,
) => AsyncIterable<Uint8Array>

export interface MeshOptions extends NodeLocation {
  /** 32 raw bytes. */
  seed: Uint8Array
  keyring: Keyring
  /** This node's own certificate, current at every call. */
  certificate: () => string
  /** The newest signed log time that this node has seen. */
  logTime: () => Date
  /** True if the fleet's records revoke this certificate. */
  revoked: (certificate: NodeCertificate) => boolean
  /** Multiaddrs to listen on. Default: a free TCP port on every IPv4 address. */
  listen?: string[]
  /** Multiaddrs to announce to others instead of those that the node listens on. */
  announce?: string[]
  /** Address for bulk channels. If undefined, libp2p carries everything. */
  bulk?: Pick<BulkChannelsParts, 'host' | 'port' | 'publishedPort'>
  /** Discover peers on the local network by multicast. */
  mdns?: boolean
  /** The node dials no further peers at this many connections, and accepts twice as many. Default 64; 1,024 for a hub. */
  connections?: number
  /** Limits what this node passes on as a relay. Default: nothing does. */
  limits?: RelayLimits
  now?: () => number
  random?: () => number
  /** Receives errors of this program and of peers, for the log. */
  onFault?: (sentence: string, error: unknown) => void
  /** Called when a peer did something that no honest peer does. `refused`: it is banned for an hour. */
  onOffence?: (peer: string, certificate: NodeCertificate | undefined, offence: Offence, refused: boolean) => void
}

const CONNECTIONS = 64
/** A hub is connected to its whole region. */
const HUB_CONNECTIONS = 1024
const MAX_CHANNEL_BYTES = 1024
const REVIEW_MS = 15_000
const RENEW_MS = 10_000
/** Twice the largest number of connections. */
const CERTIFICATES = 4096

export class Mesh {
  readonly reputation: Reputation
  readonly #options: MeshOptions
  readonly #topic: string
  readonly #handlers = new Map<string, PeerRequestHandler>()
  readonly #members = new Map<string, ConnectedPeer>()
  /**
   * Certificates that passed the handshake, including those of connections that are not open yet, and of past connections as long as there
   * is room.
   */
  readonly #certificates = lru<NodeCertificate>(CERTIFICATES)
  /** Peer ids as libp2p objects: parsing them from text is expensive. */
  readonly #ids = new Map<string, PeerId>()
  #relayed: ReadonlySet<string> = new Set()
  readonly #requests: RequestStreams
  readonly #locations: PeerLocations
  readonly #joinListeners = new Set<(member: ConnectedPeer) => void>()
  readonly #nearListeners = new Set<(peer: string) => void>()
  readonly #leaveListeners = new Set<(member: ConnectedPeer) => void>()
  readonly #direct = new DirectDials((peer, address, signal) =>
    this.#running().dial(dialTargets(peer, [address]), { signal }),
  )
  readonly #stop = new AbortController()
  #isDiallingRelayed = false
  #endMulticast: (() => Promise<void>) | undefined
  #gossipHandler: GossipHandler = () => 'ignore'
  #node: MeshNode | undefined
  #channels: BulkChannels | undefined
  #dialer: Dialer | undefined
  #sweepPeerStore: (() => Promise<void>) | undefined
  #self: string | undefined
  #review: NodeJS.Timeout | undefined

  constructor(options: MeshOptions) {
    this.#options = options
    this.#topic = logTopic(options.keyring.fleet)
    this.reputation = new Reputation(options.now ?? Date.now)
    this.#requests = new RequestStreams({
      connections: (peer) => (this.#members.has(peer) ? this.#connections(peer) : []),
      respond: (peer, name, payload, signal) => this.#respond(peer, name, payload, signal),
      blame: (peer, offence) => this.blame(peer, offence),
      fault: (error) => options.onFault?.('A request of a peer could not be answered', error),
    })
    const { site, region, hub } = options
    this.#locations = new PeerLocations({
      own: { site, region, hub },
      rttMs: (peer) => (this.#connections(peer).some(isLoopback) ? 0 : this.#rttMs(peer)),
      ask: (peer, asking) => this.#requests.request(peer, 'about', Buffer.of(), asking),
      onNear: (peer) => {
        for (const listener of this.#nearListeners) listener(peer)
      },
      clock: wallClock,
    })
    this.handle('certificate', (from, payload) => this.#renewed(from, payload))
    this.handle('about', () => this.#locations.tell())
    this.handle('channel', (from, payload) => this.#channel(from, payload))
  }

  /** This node's peer id as text. Throws before `start`. */
  get self(): string {
    if (this.#self === undefined) throw new RegistryError('unavailable', 'The mesh was not started')
    return this.#self
  }

  /** Addresses at which other nodes can dial this one. */
  get addresses(): string[] {
    return directAddresses(this.#running().getMultiaddrs())
  }

  async start(): Promise<void> {
    const node = await this.#newNode()
    this.#node = node
    this.#self = node.peerId.toString()
    this.#dialer = this.#newDialer(node)
    this.#sweepPeerStore = peerStoreSweep(node, this.#members)
    this.#relayed = relayForPeers(node, (peer) => {
      this.#requests.forget(peer)
      this.#locations.report(peer)
    })
    if (this.#options.limits) paceRelay(node.services.relay, this.#options.limits)
    pingConnections(
      node,
      (peer) => this.#locations.review(peer),
      (peer) => this.#locations.mayBeNearer(peer),
    )
    node.addEventListener('peer:connect', ({ detail }) => this.#connected(detail))
    node.addEventListener('peer:disconnect', ({ detail }) => this.#disconnected(detail))
    node.addEventListener('peer:discovery', ({ detail }) => this.introduce([addressesOf(detail)]))
    const validated = validator({
      handler: (bytes, peer) => this.#gossipHandler(bytes, peer),
      blame: (peer) => this.blame(peer, 'invalid_gossip'),
      onFault: this.#options.onFault,
    })
    node.services.gossip.topicValidators.set(this.#topic, validated)
    limitGossip(node.services.gossip, (peer, messages) => this.#allows(peer, 'gossip', messages))
    await node.handle(EXCHANGE, (stream, connection) => this.#requests.answer(stream, connection), {
      maxInboundStreams: 2,
      maxOutboundStreams: 2,
    })
    this.#channels = this.#newChannels()
    await this.#channels?.start()
    await node.start()
    node.services.gossip.subscribe(this.#topic)
    if (this.#options.mdns)
      this.#endMulticast = discoverByMulticast({
        fleet: this.#options.keyring.fleet,
        addresses: () => this.addresses,
        onFound: (found) => this.#members.has(found.peer) || this.#dialer?.found(found),
      })
    this.#review = setInterval(() => this.review(), REVIEW_MS)
    this.#review.unref()
  }

  async close(): Promise<void> {
    clearInterval(this.#review)
    this.#stop.abort()
    await this.#endMulticast?.()
    await this.#dialer?.close()
    await this.#channels?.close()
    await this.#requests.close()
    await this.#node?.stop()
    this.#locations.close()
    this.#node = undefined
  }

  /** Adds peers to connect to. `areAll`: the list is complete, so other peers that do not answer are forgotten. */
  introduce(list: readonly PeerAddresses[], areAll = false): void {
    if (areAll) this.#dialer?.forgetOthers(list)
    this.#dialer?.introduce(list)
  }

  /** Dials the missing peers soon, however often that has failed. Call it when the network is back. */
  redial(): void {
    this.#dialer?.resetBackoff()
  }

  /** Makes a single attempt to connect. Throws if it fails or is refused. */
  async dial(addresses: readonly string[]): Promise<void> {
    await this.#running().dial(
      addresses.map((address) => multiaddr(address)),
      { signal: deadline(DIAL_MS) },
    )
  }

  /** Connected peers. */
  members(): ConnectedPeer[] {
    return [...this.#members.values()]
  }

  member(peer: string): ConnectedPeer | undefined {
    return this.#members.get(peer)
  }

  peers(): PeerStatus[] {
    return this.members().map(({ peer, certificate }) => ({
      peer,
      node: certificate.sub,
      name: certificate.name,
      repositories: certificate.repositories,
      rttMs: this.#rttMs(peer),
    }))
  }

  /** True if the peer is at this node's site: by name if both have one, otherwise by the measured round trip. */
  near(peer: string): boolean {
    return this.#locations.near(peer)
  }

  siteOf(peer: string): string | undefined {
    return this.#locations.siteOf(peer)
  }

  /** True if the peer is at another site and is no hub of this node's region. */
  isDetour(peer: string): boolean {
    return this.#locations.isDetour(peer)
  }

  /** True for a hub or a node without a region. Also valid for this node itself. */
  isTopLevel(peer: string): boolean {
    return this.#locations.isTopLevel(peer === this.#self ? undefined : peer)
  }

  /** Connected hubs of this node's region. */
  hubs(): string[] {
    return this.#locations.hubs()
  }

  /** Connected peers for whose region this node is a hub. */
  region(): ConnectedPeer[] {
    return this.members().filter(({ peer }) => this.#locations.isHubOf(peer))
  }

  /** True if the peer is connected only through another node, which has to relay every byte. */
  isRelayed(peer: string): boolean {
    return this.#relayed.has(peer)
  }

  /** Why this node could not dial the peer directly, at its last attempt. */
  failedDials(peer: string): FailedDial[] {
    return this.#direct.failuresOf(peer)
  }

  /** The returned function removes the listener. */
  onJoin(listener: (member: ConnectedPeer) => void): () => void {
    this.#joinListeners.add(listener)
    return () => this.#joinListeners.delete(listener)
  }

  /** Reports each new peer of this node's site, as soon as its location is known, and again when it needs no relay any more. */
  onNear(listener: (peer: string) => void): () => void {
    this.#nearListeners.add(listener)
    return () => this.#nearListeners.delete(listener)
  }

  onLeave(listener: (member: ConnectedPeer) => void): () => void {
    this.#leaveListeners.add(listener)
    return () => this.#leaveListeners.delete(listener)
  }

  async publish(bytes: Uint8Array): Promise<void> {
    if (bytes.length > MAX_GOSSIP_BYTES)
      throw new RegistryError('too_large', `A gossip message has at most ${MAX_GOSSIP_BYTES} bytes`)
    await this.#running().services.gossip.publish(this.#topic, bytes)
  }

  /** Number of connected peers that are subscribed to the topic. */
  listeners(): number {
    return this.#running().services.gossip.getSubscribers(this.#topic).length
  }

  /** Sets the handler that decides about messages. Only accepted ones are passed on; without a handler, all are ignored. */
  onGossip(handler: GossipHandler): void {
    this.#gossipHandler = handler
  }

  handle(name: string, handler: PeerRequestHandler): void {
    this.#handlers.set(name, handler)
  }

  /**
   * Yields the parts of the response in order. Throws the peer's refusal, or `unavailable` if the peer is not connected, silent or gone.
   */
  async *request(
    peer: string,
    name: string,
    payload: Uint8Array,
    options: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const channel = options.bulk ? await this.#channels?.to(peer, options.signal) : undefined
    if (channel && (yield* channel.ask(name, payload, options))) return
    yield* this.#requests.request(peer, name, payload, options)
  }

  /** Number of open bulk channels. */
  get channels(): number {
    return this.#channels?.size ?? 0
  }

  /** Records an offence, and disconnects the peer if it has too many. */
  blame(peer: string, offence: Offence): void {
    // Requests that were in flight when the peer was banned add nothing.
    if (!this.reputation.isBanned(peer)) {
      const refused = this.reputation.blame(peer, offence)
      this.#options.onOffence?.(peer, this.#certificates.get(peer), offence, refused)
    }
    if (this.reputation.isBanned(peer)) this.#disconnect(peer, 'its conduct')
  }

  /** Disconnects a peer at once, because its certificate was revoked or for another reason. */
  expel(peer: string): void {
    this.#disconnect(peer, 'it was expelled')
  }

  /** Disconnects peers that are no longer trusted. Runs every 15 s; call it as well when records or the log time have changed. */
  review(): void {
    for (const { peer, certificate } of this.members()) {
      if (isExpired(certificate, this.#options.logTime()) || this.#options.revoked(certificate)) this.expel(peer)
    }
    void this.#dialRelayed()
    void this.#sweepPeerStore?.()
  }

  /** Tries a direct connection to one of the relayed peers, at the addresses that it announces: it may be reachable by now. */
  async #dialRelayed(): Promise<void> {
    const relayed = [...this.#relayed]
    const peer = relayed[Math.floor((this.#options.random ?? Math.random)() * relayed.length)]
    if (peer === undefined || this.#isDiallingRelayed) return
    this.#isDiallingRelayed = true
    try {
      const { addresses } = await this.#running().peerStore.get(peerIdFromString(peer))
      const own = directAddresses(addresses.map((address) => address.multiaddr))
      await this.#direct.dial(peer, [...(this.#dialer?.addressesOf(peer) ?? []), ...own], this.#stop.signal)
    } catch {
      // The peer still cannot be dialled, and the relayed connection remains.
    } finally {
      this.#isDiallingRelayed = false
    }
  }

  /** Sends this node's new certificate to all peers. */
  async renew(): Promise<void> {
    const payload = Buffer.from(this.#options.certificate())
    const show = async ({ peer }: ConnectedPeer): Promise<void> => {
      const signal = deadline(RENEW_MS)
      for await (const _ of this.request(peer, 'certificate', payload, { signal, limit: 1024 }));
    }
    // A peer that does not accept it closes the connection when the old certificate expires, and is dialled again.
    await Promise.allSettled(this.members().map(show))
  }

  #newNode(): Promise<MeshNode> {
    const { seed, listen, announce, certificate } = this.#options
    return newMeshNode({
      seed,
      listen: listen ?? ['/ip4/0.0.0.0/tcp/0'],
      announce,
      connections: 2 * this.#maxConnections,
      judge: {
        certificate,
        judge: (text, peer) => this.#judge(text, peer),
        spoken: () => this.#node?.getProtocols() ?? [],
      },
      denied: (peer) => this.#denied(peer.toString()),
      gossip: gossipOptions(this.#topic, (peer) => this.reputation.points(peer), !this.#options.hub),
    })
  }

  #allows(peer: string, doing: RateLimitedAction, times = 1): boolean {
    const isAllowed = this.reputation.allows(peer, doing, times)
    if (!isAllowed) this.blame(peer, 'flood')
    return isAllowed
  }

  #newChannels(): BulkChannels | undefined {
    const { seed, bulk, now = Date.now, onFault } = this.#options
    if (!bulk) return undefined
    return new BulkChannels({
      ...bulk,
      key: privateKeyOf(seed),
      isMember: (peer) => this.#members.has(peer),
      hostOf: (peer) => {
        const open = this.#connections(peer).find(({ status, direct }) => status === 'open' && direct)
        return tcpAddressOf(open?.remoteAddr.toString() ?? '')?.host
      },
      ask: async (peer, payload, signal) =>
        collect(
          this.#requests.request(peer, 'channel', payload, { signal, limit: MAX_CHANNEL_BYTES }),
          MAX_CHANNEL_BYTES,
        ),
      respond: (peer, name, payload, signal) => this.#respond(peer, name, payload, signal),
      blame: (peer, offence) => this.blame(peer, offence),
      fault: (error) => onFault?.('A request of a peer could not be answered', error),
      now,
    })
  }

  #newDialer(node: MeshNode): Dialer {
    const { random = Math.random } = this.#options
    return new Dialer({
      self: node.peerId.toString(),
      most: this.#maxConnections,
      connected: () => new Set(this.#members.keys()),
      allowed: (peer) => !this.reputation.isBanned(peer),
      dial: async ({ peer, addresses }, signal) => {
        await this.#direct.dial(peer, addresses, signal).catch(async (error: unknown) => {
          const others = this.members().flatMap((member) => (this.isRelayed(member.peer) ? [] : [member.peer]))
          if (others.length === 0 || signal.aborted) throw error
          await node.dial(relayedAddresses(others, peer, random), { signal })
        })
      },
      clock: { after: patientClock.after, now: this.#options.now ?? patientClock.now },
      random,
    })
  }

  get #maxConnections(): number {
    return this.#options.connections ?? (this.#options.hub ? HUB_CONNECTIONS : CONNECTIONS)
  }

  #running(): MeshNode {
    if (!this.#node) throw new RegistryError('unavailable', 'The mesh is not running')
    return this.#node
  }

  #connections(peer: string): Connection[] {
    return this.#node?.getConnections(this.#ids.get(peer) ?? peerIdFromString(peer)) ?? []
  }

  #rttMs(peer: string): number | undefined {
    return this.#connections(peer).find(({ rtt }) => rtt !== undefined)?.rtt
  }

  #denied(peer: string): boolean {
    const known = this.#certificates.get(peer)
    return this.reputation.isBanned(peer) || (known !== undefined && this.#options.revoked(known))
  }

  async #judge(text: string, peer: string): Promise<void> {
    const certificate = await verifyCertificate(text, this.#options.keyring, this.#options.logTime())
    if (certificate.peer !== peer) throw new RegistryError('unauthenticated', 'The certificate belongs to another peer')
    if (this.#options.revoked(certificate)) throw new RegistryError('unauthenticated', 'The certificate was revoked')
    if (this.reputation.isBanned(peer) || !this.#allows(peer, 'connection'))
      throw new RegistryError('forbidden', 'The peer is refused for what it did')
    this.#certificates.set(peer, certificate)
  }

  async *#renewed(from: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    await this.#judge(payload.toString('latin1'), from.peer)
    const certificate = this.#certificates.get(from.peer)
    if (certificate && this.#members.has(from.peer)) this.#members.set(from.peer, { peer: from.peer, certificate })
    yield Uint8Array.of(1)
  }

  async *#channel(from: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    if (!this.#channels) throw new RegistryError('unsupported', 'This node has no channel for bulk bytes')
    yield await this.#channels.answer(from.peer, payload)
  }

  #connected(id: PeerId): void {
    const peer = id.toString()
    const certificate = this.#certificates.get(peer)
    if (!certificate) {
      this.#disconnect(peer, 'it showed no certificate')
      return
    }
    const member = { peer, certificate }
    this.#members.set(peer, member)
    this.#ids.set(peer, id)
    void this.#locations.meet(peer)
    this.#dialer?.changed(peer)
    for (const listener of this.#joinListeners) listener(member)
  }

  #disconnected(id: PeerId): void {
    const peer = id.toString()
    const member = this.#members.get(peer)
    this.#members.delete(peer)
    this.#locations.forget(peer)
    this.#ids.delete(peer)
    this.#requests.forget(peer)
    this.#channels?.drop(peer)
    this.#direct.forget(peer)
    this.#dialer?.changed(peer)
    if (member) for (const listener of this.#leaveListeners) listener(member)
  }

  #disconnect(peer: string, reason: string): void {
    for (const connection of this.#connections(peer))
      connection.abort(new RegistryError('forbidden', `The peer was disconnected: ${reason}`))
  }

  #respond(peer: string, name: string, payload: Buffer, signal: AbortSignal): AsyncIterable<Uint8Array> {
    const member = this.#members.get(peer)
    const handler = this.#handlers.get(name)
    if (!member) throw new RegistryError('forbidden', 'The peer is not a member')
    if (!this.#allows(peer, 'request')) throw new RegistryError('throttled', 'Too many requests', { retryAfter: 1 })
    if (!handler) throw new RegistryError('unsupported', 'This request is not known here')
    return handler(member, payload, signal)
  }
}

/** True if the peer is on this machine, where a round trip only tells how busy the processors are. */
function isLoopback({ direct, remoteAddr }: Connection): boolean {
  return direct && /^\/(?:ip4\/127\.|ip6\/::1\/)/.test(remoteAddr.toString())
}

function addressesOf({ id, multiaddrs }: PeerInfo): PeerAddresses {
  return { peer: id.toString(), addresses: directAddresses(multiaddrs) }
}
