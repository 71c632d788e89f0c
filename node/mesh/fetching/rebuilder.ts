/** The way by which a transfer gets pieces without fetching them: from a patch (../../patches/). */
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { VerifiedPiece } from './received-pieces.js'
import type { Demand } from './request-plan.js'
import type { Swarm } from './swarm.js'

export interface PieceRebuilder {
  /** Returns undefined if it leaves the blob alone. Otherwise the transfer requests only released pieces until the work has ended. */
  rebuild(transfer: RebuiltTransfer): Promise<void> | undefined
  /** Called for each piece that came from the primary or from another site, with the time of its request. */
  crossedLine(bytes: number, askedMs: number): void
}

export interface RebuiltTransfer {
  stored: StoredBlob
  scope: string
  swarm: Swarm
  /** Aborted when the transfer ends. */
  signal: AbortSignal
  /** Fetches the blob's leaf hashes, and returns a function that compares a piece with them. That throws `corrupt`. */
  verifier(): Promise<(index: number, bytes: Uint8Array) => VerifiedPiece>
  keep(index: number, piece: VerifiedPiece): Promise<void>
  /** Lets the transfer request the pieces before `end` that it lacks. */
  release(end: number): void
}

/** A reader that begins further beyond the released pieces, such as one of a zip file's directory, does not wait for the rebuilder. */
const WITHIN_REACH = 8

/** The part of a demand that may be requested, which grows as pieces are released. */
export function releasedPart(demand: Demand, released: () => number): Demand {
  if (demand.end <= released() || demand.next > released() + WITHIN_REACH) return demand
  return {
    get next() {
      return demand.next
    },
    get end() {
      return Math.min(demand.end, released())
    },
  }
}
