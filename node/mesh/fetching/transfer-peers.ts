/**
 * The peers that take part in a transfer: which ones this node subscribes to, which of them is the home, and which to try next. What they
 * report goes into the request plan.
 */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { SwarmAsk, SwarmNews } from '../../../protocol/contract/wire/swarm.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { hash32 } from '../../../protocol/runtime/hash32.js'
import { Bitmap } from './bitmap.js'
import { homes, homesNearFirst, outranks, standIns, successors } from './homes.js'
import type { Geometry } from './pieces.js'
import type { PrimarySource } from './primary-source.js'
import type { RequestPlan } from './request-plan.js'
import { isGone, isRefusal, type Swarm } from './swarm.js'

export interface TransferPeersParts {
  stored: StoredBlob
  scope: string
  geometry: Geometry
  plan: RequestPlan
  swarm: Swarm
  primary: Pick<PrimarySource, 'reachable' | 'isAnswering'>
  clock: TimerClock
  /** Called when a request may have become possible. */
  changed: () => void
  /** Called when this node has left the primary to a node of higher rank. */
  steppedDown: () => void
  /** Takes work that the transfer must wait for. */
  run: (work: Promise<void>) => void
}

interface Followed {
  /** True until the peer's first update arrives. */
  waiting: boolean
  home: boolean
  /** The peer fetches on behalf of this node, which is cut off. */
  standsIn: boolean
  /** The peer is a detour, and was chosen because the primary did not answer. */
  isStopgap: boolean
  stop: AbortController
}

/**
 * Limit on peers that are followed because they want the blob, too. They differ from node to node: if 64 nodes followed the same ones, the
 * busiest of them would send 40 copies instead of 5.
 */
const FOLLOWED = 12
/** Limit on peers that are asked when neither the home nor the primary can be reached. */
const MOST_ASKED = 64
/** A single home that refuses may be faulty or hostile. If every node then turned to the primary, it would have to send a copy to each. */
const REFUSALS = 3
/** A node leaves the primary to others only so often in one transfer, since their reports may be false. */
const STEPS_DOWN = 3
/** A peer that has sent nothing for this long is no longer waited for. */
const FIRST_NEWS_MS = 3000
/**
 * The home is not asked for pieces during this time: its first update says which other nodes want the blob, and so which pieces are this
 * node's.
 */
const HOME_DELAY_MS = 250

export class TransferPeers {
  readonly #parts: TransferPeersParts
  readonly #endNear: () => void
  readonly #followed = new Map<string, Followed>()
  /** Homes that were tried, and peers that were given up. */
  readonly #tried = new Set<string>()
  /** Homes that refused to fetch. */
  readonly #refusals = new Set<string>()
  /** Other nodes that want the blob, except homes. `#successor` is the one among them that would be the next home. */
  readonly #interested = new Set<string>()
  #successor: string | undefined
  #askedSuccessors = false
  #lostHome = false
  /** True if the home gets the blob from another node. */
  #isHomeIndirect = false
  #cutOff = false
  /** How many groups of peers were asked: first those of the site and its hubs, then detours, then relayed ones. */
  #askedGroups = 0
  #stepsDown = 0

  constructor(parts: TransferPeersParts) {
    this.#parts = parts
    this.#endNear = parts.swarm.onNear((peer) => this.#askNewPeer(peer))
  }

  /** True while the first update of a peer is outstanding. */
  get isAwaitingUpdate(): boolean {
    for (const { waiting } of this.#followed.values()) if (waiting) return true
    return false
  }

  /** True if the home disconnected and no other has been chosen since. */
  get hasLostHome(): boolean {
    return this.#lostHome
  }

  get hasHome(): boolean {
    return [...this.#followed.values()].some(({ home }) => home)
  }

  isHome(peer: string): boolean {
    return this.#followed.get(peer)?.home ?? false
  }

  /** The flags of a piece request to this peer. */
  requestFlags(peer: string): Pick<SwarmAsk, 'fetch' | 'cutOff'> {
    const { home = false, standsIn = false } = this.#followed.get(peer) ?? {}
    return standsIn ? { fetch: true, cutOff: true } : { fetch: home }
  }

  /** Neither this node nor any peer that it tried reaches the primary, so nobody should wait for it. */
  get cutOff(): boolean {
    return this.#cutOff || this.#standIn !== undefined
  }

  get #standIn(): string | undefined {
    for (const [peer, { standsIn }] of this.#followed) if (standsIn) return peer
    return undefined
  }

  /** True if this node would be the next one to fetch from the primary. A region leaves that to its hubs. */
  get mayHelp(): boolean {
    const { swarm } = this.#parts
    if (this.#isHomeIndirect || !swarm.isTopLevel(swarm.self)) return false
    this.#successor ??= this.#firstOf(this.#interested)
    return this.#successor === undefined || this.#firstOf([swarm.self, this.#successor]) === swarm.self
  }

  #firstOf(peers: Iterable<string>): string | undefined {
    return homes(this.#parts.stored.digest, peers, this.#parts.swarm)[0]
  }

  /**
   * Chooses the blob's home, or the next one if the home disconnected. If this node is itself the home, it first asks its successors, which
   * may have a blob that it deleted or never had. False if no home is left, or several have refused.
   */
  seekHome(): boolean {
    const { swarm, stored, scope } = this.#parts
    this.#lostHome = false
    if (this.#refusals.size >= REFUSALS) return false
    if (!this.#askedSuccessors) {
      this.#askedSuccessors = true
      const entitled = swarm.entitled(scope)
      const next = successors(stored.digest, swarm.self, entitled, swarm).filter((peer) => !this.#followed.has(peer))
      for (const peer of next) this.#follow(peer, false, HOME_DELAY_MS)
      if (next.length > 0) return true
    }
    const home = this.#homes.find((peer) => !this.#tried.has(peer))
    if (home === undefined) return false
    this.#unfollow(home)
    this.#lostHome = false
    this.#follow(home, true)
    return true
  }

  get #homes(): string[] {
    const { swarm, stored, scope, primary } = this.#parts
    return homesNearFirst(stored.digest, swarm.self, swarm.entitled(scope), swarm, primary.reachable)
  }

  /** Asks every connected peer, or only those that are no detour. False if that was done already, or there are no peers. */
  askEveryPeer(allowsDetours: boolean): boolean {
    const { swarm, scope } = this.#parts
    while (this.#askedGroups < (allowsDetours ? 3 : 1) && !this.isAwaitingUpdate) {
      const group = this.#askedGroups++
      const peers =
        group === 2
          ? swarm.relayed(scope)
          : swarm.entitled(scope).filter((peer) => swarm.isDetour(peer) === (group === 1))
      for (const peer of peers.slice(0, MOST_ASKED)) if (!this.#followed.has(peer)) this.#follow(peer, false)
    }
    return this.isAwaitingUpdate
  }

  /** Asks a peer that may reach the primary when this node does not. False if there is none left. */
  seekStandIn(): boolean {
    const { swarm, stored, scope } = this.#parts
    this.#cutOff = true
    const next = standIns(stored.digest, swarm.entitled(scope), swarm).find((peer) => !this.#tried.has(peer))
    if (next === undefined) return false
    this.#unfollow(next)
    this.#follow(next, true, FIRST_NEWS_MS, true)
    return true
  }

  /**
   * Leaves the peers that replaced the primary, once it is back. Other sites get their lines back, and a stand-in may now choose this node
   * as its home, so that each would wait for the other.
   */
  releaseStopgaps(): void {
    const { swarm, primary } = this.#parts
    if (!primary.reachable) return
    for (const [peer, { standsIn, isStopgap }] of [...this.#followed]) {
      if (!standsIn && !(isStopgap && primary.isAnswering)) continue
      this.#unfollow(peer)
      if (swarm.near(peer)) this.#follow(peer, false)
      this.restart()
    }
  }

  /** Follows the homes in whose place this node fetches, in order to notice when one of them fetches again. */
  watchHomes(): void {
    for (const home of this.#homes.slice(0, FOLLOWED)) if (!this.#followed.has(home)) this.#follow(home, false)
  }

  /** True if this node is the one of its site or region that fetches the blob from the primary. */
  get isOwnHome(): boolean {
    const { swarm, stored, scope } = this.#parts
    return homesNearFirst(stored.digest, swarm.self, swarm.entitled(scope), swarm, true).length === 0
  }

  /** Starts the search for sources again: peers that failed before may be asked once more. */
  restart(): void {
    this.#tried.clear()
    this.#refusals.clear()
    this.#askedGroups = 0
    this.#cutOff = false
    this.#lostHome = true
  }

  /** Called after progress: peers that had nothing before may be asked again. */
  progressed(): void {
    this.#askedGroups = 0
  }

  /** The home refuses to fetch pieces that it does not have. */
  homeRefused(home: string): void {
    this.#refusals.add(home)
    this.#parts.plan.stopFetching(home)
  }

  /** Another node wants the blob, and will have pieces soon. It counts only at this site. `alike`: it takes them from the same provider as this node. */
  meet(peer: string, alike = false): void {
    const { swarm, scope, plan } = this.#parts
    if (peer === swarm.self) return
    const isUsable = swarm.isEntitled(peer, scope)
    // The location of a node that is not connected is unknown.
    if (isUsable && !swarm.near(peer)) return
    if (alike) plan.meet(peer)
    if (!this.#tried.has(peer)) {
      this.#interested.add(peer)
      if (this.#successor !== undefined) this.#successor = this.#firstOf([this.#successor, peer])
    }
    if (isUsable) this.#consider(peer)
    else if (alike) this.#askNeighbours()
  }

  /** In a large site, a node is connected to few of the nodes that its home names, so it tries its own peers. */
  #askNeighbours(): void {
    const { swarm, scope, plan } = this.#parts
    if (plan.isSparse) return
    plan.isSparse = true
    const peers = swarm.entitled(scope).filter((peer) => swarm.near(peer) && !this.#tried.has(peer))
    const ranked = peers.map((peer) => ({ peer, far: distance(swarm.self, peer) })).sort((a, b) => a.far - b.far)
    for (const { peer } of ranked) this.#consider(peer)
  }

  /**
   * A node that has just started begins transfers before it is connected to its site, where the blob may be already. A peer that was given
   * up gets another chance when it reconnects, since it may have restarted.
   */
  #askNewPeer(peer: string): void {
    const { swarm, scope } = this.#parts
    const near = [...this.#followed.keys()].filter((other) => swarm.near(other))
    if (near.length < FOLLOWED && !this.#followed.has(peer) && swarm.isEntitled(peer, scope))
      this.#follow(peer, false, HOME_DELAY_MS)
  }

  /** Follows the peer if there is room, or in place of a farther one. */
  #consider(peer: string): void {
    if (this.#followed.has(peer)) return
    const farthest = this.#followed.size >= FOLLOWED ? this.#farthest(peer) : undefined
    if (farthest === peer) return
    if (farthest !== undefined) this.#unfollow(farthest)
    this.#follow(peer, false)
  }

  /** Stops using the peer for this transfer. False if it was not in use. */
  drop(peer: string): boolean {
    this.#forget(peer)
    return this.#part(peer)
  }

  #part(peer: string): boolean {
    this.#parts.plan.leave(peer)
    return this.#unfollow(peer)
  }

  #forget(peer: string): void {
    this.#tried.add(peer)
    this.#interested.delete(peer)
    if (this.#successor === peer) this.#successor = undefined
  }

  #unfollow(peer: string): boolean {
    this.#parts.plan.forget(peer)
    const followed = this.#followed.get(peer)
    if (!followed) return false
    this.#followed.delete(peer)
    this.#lostHome ||= followed.home
    followed.stop.abort(new RegistryError('unavailable', 'The peer is not asked any more'))
    return true
  }

  close(reason: unknown): void {
    this.#endNear()
    for (const { stop } of this.#followed.values()) stop.abort(reason)
  }

  /** The farthest among `peer` and the peers that are followed, except the home. The home never drops its successor, which may help it. */
  #farthest(peer: string): string {
    const { swarm, plan } = this.#parts
    const far = (other: string): number =>
      plan.usesPrimary && other === this.#successor ? -1 : distance(swarm.self, other)
    let [farthest, most] = [peer, far(peer)]
    for (const [other, { home }] of this.#followed) {
      if (!home && far(other) > most) [farthest, most] = [other, far(other)]
    }
    return farthest
  }

  /** `patienceMs`: how long to wait for the peer's first update. */
  #follow(peer: string, home: boolean, patienceMs = FIRST_NEWS_MS, standsIn = false): void {
    const { swarm, primary, plan, run } = this.#parts
    if (home) this.#forget(peer)
    const isStopgap = swarm.isDetour(peer) && !primary.isAnswering
    const followed = { waiting: true, home, standsIn, isStopgap, stop: new AbortController() }
    this.#followed.set(peer, followed)
    plan.join(peer, false, !swarm.near(peer))
    run(this.#listen(peer, followed, patienceMs))
  }

  async #listen(peer: string, followed: Followed, patienceMs: number): Promise<void> {
    const { stored, scope, swarm, clock, plan, changed } = this.#parts
    const askable = (): void => {
      if (followed.home && this.#followed.get(peer) === followed) plan.join(peer, true)
    }
    const cancelHome = clock.after(HOME_DELAY_MS, () => {
      askable()
      changed()
    })
    const cancel = clock.after(patienceMs, () => {
      followed.waiting = false
      changed()
    })
    try {
      const ask = { digest: stored.digest, scope, ...this.requestFlags(peer) }
      for await (const news of swarm.follow(peer, ask, followed.stop.signal)) {
        if (followed.waiting) {
          cancelHome()
          askable()
        }
        this.#learn(peer, news, followed.waiting)
        const matters = followed.waiting || followed.home || news.add.some((piece) => !plan.have.has(piece))
        followed.waiting = false
        if (matters) changed()
      }
    } catch (error) {
      if (followed.home && !isGone(error)) this.#refusals.add(peer)
      if (this.#followed.get(peer) !== followed) return
      // A peer that has nothing yet may want the blob soon.
      if (followed.home || !isRefusal(error)) this.drop(peer)
      else this.#part(peer)
    } finally {
      cancel()
      cancelHome()
      followed.waiting = false
    }
  }

  #learn(peer: string, news: SwarmNews, first: boolean): void {
    const { geometry, plan, clock, swarm } = this.#parts
    if (news.fetching && this.isHome(peer)) {
      this.#isHomeIndirect = news.fetching === 'peer'
      plan.excuse(peer, clock.now())
    }
    if (news.have?.pieceLeaves === geometry.pieceLeaves) {
      const map = Bitmap.parse(news.have.bitmap, geometry.pieces)
      if (first && map?.full) plan.holds(peer)
      for (let piece = 0; map && piece < map.size; piece++) if (map.has(piece)) plan.has(peer, piece)
    }
    if (news.helps) plan.helped(peer)
    for (const piece of news.add) plan.has(peer, piece)
    // An older hub introduces its sites to each other.
    if (swarm.near(peer)) for (const other of news.peers) this.meet(other, plan.provides(peer))
    if (plan.usesPrimary && news.add.some((piece) => news.fetching === 'primary' || plan.awaitsFromPrimary(piece)))
      this.#stepDown(peer)
  }

  /** Both this node and the peer fetch the blob, as happens after an outage. The one of lower rank looks for a home again. */
  #stepDown(peer: string): void {
    const { stored, swarm, plan, steppedDown } = this.#parts
    if (swarm.isDetour(peer) || !outranks(stored.digest, peer, swarm.self, swarm) || this.#stepsDown++ >= STEPS_DOWN)
      return
    plan.usesPrimary = false
    this.restart()
    steppedDown()
  }
}

/**
 * Arbitrary but symmetric distance between two nodes, used to choose which peers to follow. The choice must differ from node to node:
 * otherwise a few peers would serve everybody, and pieces held by the others would go unnoticed.
 */
function distance(a: string, b: string): number {
  return hash32(a < b ? `${a}\n${b}` : `${b}\n${a}`)
}
