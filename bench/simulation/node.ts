/** A simulated node: the product's NodeBlobs and Dialer on a simulated mesh and disk, with one client that wants the blob. */

import { NodeBlobs } from '../../node/cache/blobs.js'
import { Dialer, type PeerAddresses } from '../../node/mesh/connections/dialer.js'
import type { PieceRebuilder } from '../../node/mesh/fetching/rebuilder.js'
import { pause } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { verifyPiece } from '../../protocol/stores/blobs/piece.js'
import { assertPartOf, type Blob, blobOf, MemoryStore, SCOPE } from './blob.js'
import type { Network, SimulatedHost } from './network.js'
import { NodeMesh } from './node-mesh.js'
import type { BlobOrigin } from './origin.js'
import { type Random, seeded } from './random.js'

export interface NodeParts {
  network: Network
  host: SimulatedHost
  origin: BlobOrigin
  blobs: readonly Blob[]
  verify: typeof verifyPiece
  rebuilder: PieceRebuilder | undefined
  seed: number
  /** The node dials up to this many peers, and accepts twice as many. */
  connections: number
  /** Finds the node that is dialled; undefined if there is none. */
  find: (peer: string) => SimulatedNode | undefined
}

/** Round trips for TCP, noise, certificates and the muxer. */
const HANDSHAKE_TRIPS = 4
const DIAL_DEADLINE_MS = 10_000

export class SimulatedNode {
  readonly host: SimulatedHost
  readonly post: NodeMesh
  readonly blobs: NodeBlobs
  /** Start of the client's request, or the return of a node that was cut off. */
  begunMs: number
  doneMs: number | undefined
  /** Number of refusals that the client received; it retried after each. */
  errors = 0
  readonly #parts: NodeParts
  readonly #dialer: Dialer
  readonly #stop = new AbortController()

  constructor(parts: NodeParts) {
    const { network, host, origin, blobs, verify, seed, connections } = parts
    const random: Random = seeded(seed)
    const clock = network.timeline
    this.#parts = parts
    this.host = host
    this.begunMs = clock.now()
    this.post = new NodeMesh(network, host)
    this.blobs = new NodeBlobs({
      cache: new MemoryStore(blobs),
      mesh: this.post,
      primary: origin.seenFrom(host, seeded(seed + 1)),
      entitled: (_certificate, _scope, digest) => blobOf(blobs, digest).stored,
      covers: () => true,
      clock,
      random,
      verify,
      rebuilder: parts.rebuilder,
    })
    this.#dialer = new Dialer({
      self: host.name,
      most: connections,
      connected: () => this.post.connected,
      allowed: (peer) => !this.post.reputation.isBanned(peer),
      dial: ({ peer }) => this.#dial(peer),
      clock,
      random,
    })
    this.post.onJoin((peer) => this.#dialer.changed(peer))
    this.post.onLeave(({ peer }) => this.#dialer.changed(peer))
  }

  introduce(peers: readonly PeerAddresses[]): void {
    this.#dialer.introduce(peers)
  }

  /** The client: it reads all blobs at the same time, and retries later when told to. */
  async fetch(): Promise<void> {
    await Promise.all(this.#parts.blobs.map((blob) => this.#read(blob)))
    if (this.host.alive) this.doneMs = this.#parts.network.timeline.now()
  }

  async #read(blob: Blob): Promise<void> {
    const { network } = this.#parts
    const { signal } = this.#stop
    for (let at = 0; !signal.aborted;) {
      try {
        const bytes = await this.blobs.open(blob.stored, SCOPE)
        for await (const chunk of bytes.read({ start: at, end: bytes.size }, signal)) {
          assertPartOf(blob, at, chunk)
          at += chunk.length
        }
        return
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
        if (signal.aborted) return
        this.errors++
        await pause(network.timeline, (error.retryAfter ?? 1) * 1000, signal)
      }
    }
  }

  stopDialling(): Promise<void> {
    return this.#dialer.close()
  }

  /** Kills the node's process. */
  async kill(): Promise<void> {
    this.host.alive = false
    this.#stop.abort(new RegistryError('unavailable', 'The node was killed'))
    const closing = [this.#dialer.close(), this.blobs.close()]
    this.post.disconnectAll()
    await Promise.all(closing)
  }

  async #dial(peer: string): Promise<void> {
    const { network, find } = this.#parts
    const { timeline } = network
    const other = find(peer)
    const { signal } = this.#stop
    if (!other || !network.reaches(this.host, other.host)) {
      await pause(timeline, DIAL_DEADLINE_MS, signal)
      throw new RegistryError('unavailable', 'Nobody answers')
    }
    await pause(timeline, HANDSHAKE_TRIPS * 2 * network.latencyMs(this.host, other.host), signal)
    const full = [this, other].some((node) => node.post.size >= 2 * node.#parts.connections)
    if (
      signal.aborted ||
      full ||
      !network.reaches(this.host, other.host) ||
      other.post.reputation.isBanned(this.host.name)
    )
      throw new RegistryError('unavailable', 'The peer takes no more')
    this.post.connect(other.post)
  }
}
