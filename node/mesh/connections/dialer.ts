/**
 * Keeps this node connected to the peers that it has been told about: dials them, and retries with backoff, up to a limit. Peers in a
 * direction without any connection (coverage.ts) come first, and are dialled up to twice that limit. Of two peers, the one with the smaller
 * id dials first, so that they do not dial each other at the same time.
 */
import { setMaxListeners } from 'node:events'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { shuffled } from '../../../protocol/runtime/shuffled.js'
import { Coverage, type Directions, directions, type GroupedPeer } from './coverage.js'

export interface PeerAddresses extends GroupedPeer {
  /** Multiaddrs, for instance /ip4/10.0.0.7/tcp/4001. */
  addresses: string[]
}

export interface DialerOptions {
  self: string
  /** No further peers are dialled at this many connections. */
  most: number
  connected: () => ReadonlySet<string>
  /** True if the peer may be dialled. */
  allowed: (peer: string) => boolean
  dial: (introduction: PeerAddresses, signal: AbortSignal) => Promise<void>
  clock: TimerClock
  random: () => number
}

interface KnownPeer {
  addresses: string[]
  /** Addresses that the peer itself has announced since it was last connected. */
  announced: string[]
  directions: Directions
  /** Random order of dialling, so that not every node starts with the same peer. */
  lot: number
  failures: number
  nextMs: number
}

const LEAST_MS = 500
const MOST_MS = 60_000
const POLITE_MS = 1500
const AT_ONCE = 8
const KNOWN = 4096
/** In a large fleet, this many peers are remembered for each direction. */
const CANDIDATES = 3
/** Sorts after every direction. */
const NO_GAP = 32
const ADDRESSES = 16

/** Doubles from half a second to a minute, with a jitter of a quarter either way. */
export function backoffMs(failures: number, random: () => number): number {
  return Math.min(MOST_MS, LEAST_MS * 2 ** Math.min(failures, 16)) * (0.75 + random() / 2)
}

export class Dialer {
  readonly #options: DialerOptions
  readonly #known = new Map<string, KnownPeer>()
  readonly #dials = new Map<string, Promise<void>>()
  readonly #stop = new AbortController()
  #lastList: readonly PeerAddresses[] | undefined
  #endTimer: () => void = () => undefined

  constructor(options: DialerOptions) {
    setMaxListeners(0, this.#stop.signal)
    this.#options = options
  }

  /** Adds peers; new addresses of a known peer replace its old ones. A long list is reduced to a sample that covers every direction. */
  introduce(list: readonly PeerAddresses[]): void {
    const { self, most, random } = this.#options
    const connected = this.#options.connected()
    // Every heartbeat repeats the list.
    if (list === this.#lastList && list.every(({ peer }) => connected.has(peer) && this.#known.has(peer))) return
    this.#lastList = list
    const candidates = new Coverage(CANDIDATES)
    const working = [...this.#known.values()].filter(({ failures }) => failures === 0)
    for (const known of working) candidates.add(known.directions)
    let room = 2 * most - working.length
    for (const introduction of list.length > room ? shuffled(list, random) : list) {
      const { peer, addresses } = introduction
      if (peer === self || addresses.length === 0) continue
      const towards = directions(self, introduction)
      if (!this.#known.has(peer)) {
        const isUseful = room-- > 0 || candidates.gap(towards) !== undefined || connected.has(peer)
        if (!isUseful || this.#known.size >= KNOWN) continue
        candidates.add(towards)
      }
      this.#remember(introduction, towards)
    }
    this.wake()
  }

  /** Adds a peer that announced itself. Its addresses outlast later lists, which are outdated if the peer cannot reach the primary. */
  found(announcement: PeerAddresses): void {
    this.introduce([announcement])
    const known = this.#known.get(announcement.peer)
    if (known) known.announced = announcement.addresses.slice(0, ADDRESSES)
  }

  #remember({ peer, addresses, near, hub }: PeerAddresses, towards: Directions): void {
    const { self, clock, random } = this.#options
    const known = this.#known.get(peer)
    // Multicast DNS does not tell a peer's groups.
    if (known && (near || hub)) known.directions = towards
    if (known && addresses.every((address) => known.addresses.includes(address))) return
    this.#known.set(peer, {
      addresses: addresses.slice(0, ADDRESSES),
      announced: known?.announced ?? [],
      directions: known?.directions ?? towards,
      lot: random(),
      failures: 0,
      nextMs: clock.now() + (self < peer ? 0 : POLITE_MS),
    })
  }

  /** The addresses at which the peer is dialled. */
  addressesOf(peer: string): string[] {
    const known = this.#known.get(peer)
    return known ? [...known.announced, ...known.addresses] : []
  }

  /** Stops dialling peers that are not in the list and do not answer. */
  forgetOthers(list: readonly PeerAddresses[]): void {
    const kept = new Set(list.map(({ peer }) => peer))
    for (const [peer, { failures }] of this.#known) if (failures > 0 && !kept.has(peer)) this.#known.delete(peer)
  }

  /** Treats every peer as if it had just been introduced. */
  resetBackoff(): void {
    const { clock, self } = this.#options
    for (const [peer, known] of this.#known) {
      known.failures = 0
      known.nextMs = clock.now() + (self < peer ? 0 : POLITE_MS)
    }
    this.wake()
  }

  /** Call this when a connection was opened or closed. */
  changed(peer: string): void {
    const known = this.#known.get(peer)
    if (known) {
      known.announced = []
      known.failures = 0
      known.nextMs = this.#options.clock.now() + backoffMs(0, this.#options.random)
    }
    this.wake()
  }

  wake(): void {
    if (this.#stop.signal.aborted) return
    this.#endTimer()
    while (this.#dials.size < AT_ONCE) {
      const next = this.#next()
      if (!next) return
      const delayMs = next.known.nextMs - this.#options.clock.now()
      if (delayMs > 0) {
        this.#later(delayMs)
        return
      }
      this.#dial(next.peer, next.known)
    }
  }

  /** The peer to dial next, now or later: first those in a direction without any connection. */
  #next(): { peer: string; known: KnownPeer } | undefined {
    const { connected, clock, most, allowed, self } = this.#options
    const there = new Set([...connected(), ...this.#dials.keys()])
    if (there.size >= 2 * most) return undefined
    const covered = new Coverage()
    for (const peer of there) covered.add(this.#known.get(peer)?.directions ?? directions(self, { peer }))
    // If there is no room for all peers, the rarest directions are waited for: the peers in them cover most of the others as well.
    const isCrowded = this.#known.size > most
    const nowMs = clock.now()
    let best: { peer: string; known: KnownPeer; order: number } | undefined
    for (const [peer, known] of this.#known) {
      if (there.has(peer)) continue
      const gap = covered.gap(known.directions) ?? NO_GAP
      if (gap === NO_GAP && there.size >= most) continue
      const isDue = known.nextMs <= nowMs || (isCrowded && known.failures === 0)
      const order = isDue ? known.lot + (isCrowded ? gap : 0) : known.nextMs
      if ((!best || order < best.order) && allowed(peer)) best = { peer, known, order }
    }
    return best
  }

  async close(): Promise<void> {
    this.#stop.abort()
    this.#endTimer()
    await Promise.all(this.#dials.values())
  }

  #later(delayMs: number): void {
    this.#endTimer = this.#options.clock.after(delayMs, () => this.wake())
  }

  #dial(peer: string, known: KnownPeer): void {
    const dial = this.#options
      .dial({ peer, addresses: this.addressesOf(peer) }, this.#stop.signal)
      .then(
        () => 0,
        () => known.failures + 1,
      )
      .then((failures) => {
        known.failures = failures
        known.nextMs = this.#options.clock.now() + backoffMs(failures, this.#options.random)
        this.#dials.delete(peer)
        this.wake()
      })
    this.#dials.set(peer, dial)
  }
}
