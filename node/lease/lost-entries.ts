/**
 * Notices that peers keep copies of changes which this node has lost with its folder, or with a return to an older copy of it. The primary
 * takes a lease's changes in order, so a new one would overtake those copies, and they would never be delivered. Each peer is asked once
 * after a start; one that does not answer is not waited for again, and keeps its copy for the operator (undelivered.ts).
 */

import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import { decodeNewestCopy, encodeAsk } from '../../protocol/contract/wire/lease.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'
import type { Pending } from './pending.js'

export interface LostEntriesParts {
  mesh: Pick<Neighbours, 'request'>
  pending: Pick<Pending, 'entries' | 'newestInLog'>
  ending: AbortSignal
}

const SILENCE_MS = 3000
const ANSWER_BYTES = 256
const RETRY_SECONDS = 10

export class LostEntries {
  readonly #parts: LostEntriesParts
  /** Each pair of a peer and a lease that needs no more asking. */
  readonly #settled = new Set<string>()

  constructor(parts: LostEntriesParts) {
    this.#parts = parts
  }

  /** Throws `unavailable` while one of the peers has such a copy. */
  async refuse(lease: LeaseRecord, peers: readonly ConnectedPeer[]): Promise<void> {
    const found = await Promise.all(peers.map(({ peer }) => this.#hasLost(peer, lease)))
    if (!found.includes(true)) return
    throw new RegistryError(
      'unavailable',
      'Nothing was published: this node has lost earlier publishes of the lease, and other nodes must first deliver their copies to the primary',
      { code: 'copies_waiting', retryAfter: RETRY_SECONDS },
    )
  }

  async #hasLost(peer: string, { id, scope }: LeaseRecord): Promise<boolean> {
    const { pending } = this.#parts
    const pair = `${peer} ${id}`
    if (this.#settled.has(pair)) return false
    const newest = await this.#newestAt(peer, id)
    const isHere = pending.entries.some(({ lease, number }) => lease === id && number === newest)
    if (!isHere && newest > (await pending.newestInLog({ scope, lease: id }))) return true
    this.#settled.add(pair)
    return false
  }

  /** 0: the peer has no copy, does not answer, or is too old for the question. */
  async #newestAt(peer: string, lease: string): Promise<number> {
    const { mesh, ending } = this.#parts
    const options = { signal: ending, limit: ANSWER_BYTES, idleMs: SILENCE_MS }
    try {
      return decodeNewestCopy(await collect(mesh.request(peer, 'lease-newest', encodeAsk({ lease }), options))).number
    } catch (error) {
      if (error instanceof RegistryError) return 0
      throw error
    }
  }
}
