/** The location of nodes: sites, regions and their hubs. Each node tells its own to the peers that it is connected to. */
import { z } from 'zod'
import { collect } from '../../../protocol/runtime/chunks.js'
import { pause, type TimerClock } from '../../../protocol/runtime/clock.js'
import { deadlineBy } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'

export interface NodeLocation {
  /** The name that the operator gave the site. */
  site?: string | undefined
  region?: string | undefined
  /** A hub receives news from the primary for all of its region. */
  hub?: boolean | undefined
}

export interface PeerLocationsOptions {
  /** The location of this node. */
  own: NodeLocation
  /** Round trip in milliseconds; undefined until it was measured. */
  rttMs: (peer: string) => number | undefined
  /** Sends the "about" request. */
  ask: (peer: string, options: { signal: AbortSignal; limit: number }) => AsyncIterable<Uint8Array>
  /** Called when a new peer has turned out to be at this node's site. */
  onNear: (peer: string) => void
  clock: TimerClock
}

const MAX_ABOUT_BYTES = 4096
const ABOUT_MS = 5000
/** A peer that did not answer is asked again after the first interval, which then doubles up to the second. */
const [RETRY_MIN_MS, RETRY_MAX_MS] = [1000, 60_000]
/** Typical of one building or one town. */
const NEAR_MS = 5
/** What a node reports about itself to every new peer; unknown fields are ignored. */
const about = z.object({
  site: z.string().max(256).optional(),
  region: z.string().max(256).optional(),
  hub: z.boolean().optional(),
})

export class PeerLocations {
  readonly #options: PeerLocationsOptions
  /** Locations that peers reported. */
  readonly #others = new Map<string, NodeLocation>()
  /** Aborted when the peer disconnects. */
  readonly #connected = new Map<string, AbortController>()
  /** Peers that have answered, and were not reported as near so far. */
  readonly #unreported = new Set<string>()

  constructor(options: PeerLocationsOptions) {
    this.#options = options
  }

  /** True if the peer is at this node's site: by name if both have one, otherwise by the measured round trip. */
  near(peer: string): boolean {
    return this.#isKnownNear(peer) ?? true
  }

  /** Returns undefined while neither names nor a round trip tell. */
  #isKnownNear(peer: string): boolean | undefined {
    const [own, other] = [this.#options.own.site, this.#others.get(peer)?.site]
    if (own !== undefined && other !== undefined) return own === other
    const rttMs = this.#options.rttMs(peer)
    return rttMs === undefined ? undefined : rttMs <= NEAR_MS
  }

  /** True if only the round trip makes the peer look distant, which may also be that of a busy neighbour. */
  mayBeNearer(peer: string): boolean {
    return !this.near(peer) && (this.#options.own.site === undefined || this.siteOf(peer) === undefined)
  }

  siteOf(peer: string): string | undefined {
    return this.#others.get(peer)?.site
  }

  /** True for a hub or a node without a region. Without an argument: this node. */
  isTopLevel(peer?: string): boolean {
    const { hub = false, region } = (peer === undefined ? this.#options.own : this.#others.get(peer)) ?? {}
    return hub || region === undefined
  }

  /** True if the peer is at another site and is no hub of this node's region, so that its line is not meant for this node's files. */
  isDetour(peer: string): boolean {
    return !this.near(peer) && !this.#isOwnHub(peer)
  }

  /** Connected hubs of this node's region. A hub has none: it receives news from the primary itself. */
  hubs(): string[] {
    return this.isTopLevel() ? [] : [...this.#others.keys()].filter((peer) => this.#isOwnHub(peer))
  }

  #isOwnHub(peer: string): boolean {
    const { hub = false, region } = this.#others.get(peer) ?? {}
    return hub && region !== undefined && region === this.#options.own.region
  }

  /** True if this node is a hub for the peer. */
  isHubOf(peer: string): boolean {
    const { hub = false, region } = this.#options.own
    return hub && !this.isTopLevel(peer) && this.#others.get(peer)?.region === region
  }

  async *tell(): AsyncGenerator<Uint8Array, void, undefined> {
    yield Buffer.from(JSON.stringify(this.#options.own))
  }

  /** Finds out where a new peer is. */
  async meet(peer: string): Promise<void> {
    this.forget(peer)
    const connected = new AbortController()
    const { signal } = connected
    this.#connected.set(peer, connected)
    await this.#learn(peer, signal)
    if (!signal.aborted) this.report(peer)
  }

  /** Reports a connected peer once, as soon as it is known to be near. */
  report(peer: string): void {
    this.#unreported.add(peer)
    this.review(peer)
  }

  /** Call this after each measurement of a round trip: a peer that was busy at first may turn out to be near. */
  review(peer: string): void {
    if (this.#isKnownNear(peer) && this.#unreported.delete(peer)) this.#options.onNear(peer)
  }

  /** Asks the peer for its location until it answers or disconnects: a busy peer may miss several requests. */
  async #learn(peer: string, signal: AbortSignal): Promise<void> {
    for (let retryMs = RETRY_MIN_MS; !signal.aborted; retryMs = Math.min(2 * retryMs, RETRY_MAX_MS)) {
      try {
        const location = await this.#ask(peer, signal)
        if (!signal.aborted) this.#others.set(peer, location)
        return
      } catch (error) {
        // The peer runs an older version, which has no location.
        if (error instanceof RegistryError && error.kind === 'unsupported') return
      }
      await pause(this.#options.clock, retryMs, signal)
    }
  }

  async #ask(peer: string, connected: AbortSignal): Promise<NodeLocation> {
    const { ask, clock } = this.#options
    const signal = deadlineBy(clock.after, ABOUT_MS, connected)
    return about.parse(jsonIn(await collect(ask(peer, { signal, limit: MAX_ABOUT_BYTES }), MAX_ABOUT_BYTES)))
  }

  forget(peer: string): void {
    this.#connected.get(peer)?.abort()
    this.#connected.delete(peer)
    this.#others.delete(peer)
    this.#unreported.delete(peer)
  }

  close(): void {
    for (const connected of this.#connected.values()) connected.abort()
  }
}
