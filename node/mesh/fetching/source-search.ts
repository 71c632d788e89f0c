/**
 * Finds the next source for a transfer that has none: the blob's home, then the primary, then every peer, and then a peer that reaches the
 * primary in this node's place. If all of them fail, the transfer stands still and the search is repeated (standstill.ts).
 */
import type { PrimarySource } from './primary-source.js'
import type { RequestPlan } from './request-plan.js'
import type { Standstill } from './standstill.js'
import type { TransferPeers } from './transfer-peers.js'

export interface SourceSearchParts {
  plan: RequestPlan
  peers: TransferPeers
  primary: PrimarySource
  standstill: Standstill
  /** Sends the requests that the plan now allows. */
  request: () => void
  /** Wakes the peers that wait for this node. */
  releasePeers: () => void
}

export class SourceSearch {
  /** True once a request to the primary was given up. */
  wasPrimaryLate = false
  readonly #parts: SourceSearchParts

  constructor(parts: SourceSearchParts) {
    this.#parts = parts
  }

  /** True if pieces are missing, and the home is gone or nothing is in flight. */
  get isDue(): boolean {
    const { plan, peers } = this.#parts
    return plan.isMissingPieces && (peers.hasLostHome || this.#isIdle)
  }

  /** Turns to the next source. False: none is left, and waiting is of no use. */
  next(): boolean {
    const { plan, peers, standstill, request } = this.#parts
    if (!plan.usesPrimary && peers.seekHome()) return true
    if (!plan.usesPrimary && this.#mayAskPrimary) {
      plan.usesPrimary = true
      if (plan.have.count > 0) peers.watchHomes()
      request()
      return true
    }
    if (!this.#isIdle || peers.askEveryPeer(!this.#isPrimaryMerelySlow)) return true
    return this.#seekStandIn() || standstill.wait() || this.#retryLatePrimary()
  }

  /** True if the primary was late while it sent other bytes. The line is full then, and other sites cannot help with that. */
  get #isPrimaryMerelySlow(): boolean {
    const { plan, primary } = this.#parts
    return this.wasPrimaryLate && !plan.isPrimaryLastResort && primary.isAnswering
  }

  get #isIdle(): boolean {
    const { plan, peers } = this.#parts
    return plan.underWay === 0 && !plan.isWaitingForOthers && !peers.isAwaitingUpdate
  }

  /** After an outage, the home tries the primary first, even if the primary is not yet known to be back. */
  get #mayAskPrimary(): boolean {
    const { plan, peers, primary, standstill } = this.#parts
    const wasCutOff = standstill.hasStood || (peers.cutOff && plan.have.count > 0)
    if (!wasCutOff) return primary.helps
    return peers.isOwnHome ? !primary.isPaused : primary.helps && standstill.isGraceOver
  }

  /** Releases peers that wait for this node without waiting for an answer, because one of them may become the stand-in. */
  #seekStandIn(): boolean {
    const { peers, primary, releasePeers } = this.#parts
    if (primary.reachable) return false
    const found = peers.seekStandIn()
    releasePeers()
    return found
  }

  /** A late primary is given up early in favour of peers. If they cannot help, it is asked once more. */
  #retryLatePrimary(): boolean {
    const { plan, primary, request } = this.#parts
    if (!this.wasPrimaryLate || plan.isPrimaryLastResort || !primary.reachable) return false
    plan.isPrimaryLastResort = true
    plan.usesPrimary = true
    request()
    return true
  }
}
