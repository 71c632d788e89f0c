/**
 * The connections that a node needs so that every blob has one home (../fetching/homes.ts). A peer lies in direction b of one of this
 * node's positions if it has a position that shares the bits above b with it and differs in b. A node with a connection in every direction
 * in which there are peers is either a blob's home or connected to a nearer node. That must hold among all peers, among those of the
 * node's site, and among hubs, since each of these groups has a home of its own.
 */
import { POSITIONS, positionsOf } from '../fetching/homes.js'

export interface GroupedPeer {
  /** libp2p peer id as text. */
  peer: string
  /** The peer is at this node's site. */
  near?: boolean | undefined
  hub?: boolean | undefined
}

/** One set of bits for each group and position. */
export type Directions = readonly number[]

const WORDS = 3 * POSITIONS

export function directions(self: string, { peer, near, hub }: GroupedPeer): Directions {
  const here = positionsOf(self)
  const there = positionsOf(peer)
  const words: number[] = []
  for (let from = 0; from < POSITIONS; from++) {
    let bits = 0
    for (let to = 0; to < POSITIONS; to++) bits |= 1 << (31 - Math.clz32(((here[from] ?? 0) ^ (there[to] ?? 0)) | 1))
    words.push(bits)
  }
  return near || hub ? [true, near, hub].flatMap((isMember) => words.map((bits) => (isMember ? bits : 0))) : words
}

export class Coverage {
  /** Layer n holds the directions in which more than n peers lie. */
  readonly #layers: Int32Array[]

  /** A direction is covered when this many peers lie in it. */
  constructor(peers = 1) {
    this.#layers = Array.from({ length: peers }, () => new Int32Array(WORDS))
  }

  add(peer: Directions): void {
    for (let at = 0; at < peer.length; at++) {
      let bits = peer[at] ?? 0
      for (const layer of this.#layers) {
        const before = layer[at] ?? 0
        layer[at] = before | bits
        bits &= before
      }
    }
  }

  /** The lowest uncovered direction in which the peer lies, from 0 to 31. The lower it is, the fewer other peers lie in it. */
  gap(peer: Directions): number | undefined {
    const covered = this.#layers[this.#layers.length - 1]
    let bits = 0
    for (let at = 0; at < peer.length; at++) bits |= (peer[at] ?? 0) & ~(covered?.[at] ?? 0)
    return bits === 0 ? undefined : 31 - Math.clz32(bits & -bits)
  }
}
