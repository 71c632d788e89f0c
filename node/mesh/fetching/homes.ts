/**
 * Chooses the home of a blob, the one node that fetches it for a site or a region. Each node has eight positions in the space of
 * digests, and the home is the node with the position nearest to the digest, by exclusive or. Every node computes this without asking; when
 * the home disappears, the next nearest node takes over, and no other blob moves. Where not all nodes are connected to each other, requests
 * travel over ever nearer nodes. They cannot get stuck as long as every node has a connection in each direction in which there are
 * positions (../connections/coverage.ts). Top-level nodes (hubs, and nodes without a region) rank before the others, so a
 * region turns to its hubs, and its hubs to one of them. Other sites and regions count only for a node that does not reach the primary.
 *
 * In a simulation of 8 nodes that want 16 MiB, the primary sends one copy instead of eight, and the last node is done five times as soon.
 */
import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { Digest } from '../../../protocol/contract/records/files.js'

/** Where other nodes are, seen from one node. */
export interface Topology {
  /** True if the node is at the same site as this one. */
  near(node: string): boolean
  /** True if the node is at another site and is no hub of this node's region. */
  isDetour(node: string): boolean
  /** True for a hub, or a node without a region. Also valid for this node itself. */
  isTopLevel(node: string): boolean
}

type Ranking = Pick<Topology, 'isTopLevel'>

const NO_REGIONS: Ranking = { isTopLevel: () => true }
export const POSITIONS = 8
/** How many successors the home asks for a blob that it does not have. */
const SUCCESSORS = 2
/** Limit on stand-ins, peers that fetch for a node that does not reach the primary. They are asked one after another. */
const STAND_INS = 8
const known = new LRUCache<string, Uint32Array>({ max: 16_384 })

/** SHA-256 of the node's id, read as eight numbers. */
export function positionsOf(node: string): Uint32Array {
  const positions = known.get(node)
  if (positions) return positions
  const hash = createHash('sha256').update(node).digest()
  const made = Uint32Array.from({ length: POSITIONS }, (_, at) => hash.readUInt32BE(at * 4))
  known.set(node, made)
  return made
}

function distance(digest: Digest, node: string): number {
  const to = Number.parseInt(digest.slice(0, 8), 16)
  let least = Number.POSITIVE_INFINITY
  for (const position of positionsOf(node)) least = Math.min(least, (position ^ to) >>> 0)
  return least
}

/** Returns all nodes in order of preference, the home first. */
export function homes(digest: Digest, nodes: Iterable<string>, places = NO_REGIONS): string[] {
  return [...nodes]
    .map((node) => ({ node, topLevel: Number(places.isTopLevel(node)), far: distance(digest, node) }))
    .sort((a, b) => b.topLevel - a.topLevel || a.far - b.far || (a.node < b.node ? -1 : 1))
    .map(({ node }) => node)
}

/**
 * Nodes to ask for the blob, in order: the home of this node's site unless that is this node, then the hubs of its region. So only one node
 * of each site fetches bytes over its line. The nodes of other sites follow only if this node does not reach the primary.
 */
export function homesNearFirst(
  digest: Digest,
  self: string,
  others: readonly string[],
  places: Topology,
  reachesPrimary: boolean,
): string[] {
  const all = homes(digest, [self, ...others.filter((node) => !(reachesPrimary && places.isDetour(node)))], places)
  return nearFirst(all.slice(0, all.indexOf(self)), places)
}

/** Peers to ask when those fail and this node does not reach the primary: one that does stands in for the home. */
export function standIns(digest: Digest, others: readonly string[], places: Topology): string[] {
  return nearFirst(homes(digest, others, places), places).slice(0, STAND_INS)
}

function nearFirst(nodes: readonly string[], places: Topology): string[] {
  return [...nodes.filter((node) => places.near(node)), ...nodes.filter((node) => !places.near(node))]
}

/**
 * The nodes of this site that would be the home after this one. They may have been the home before this node joined, or hold a blob that it
 * has deleted. Empty if this node is not the home.
 */
export function successors(digest: Digest, self: string, others: readonly string[], places: Topology): string[] {
  const [home, ...next] = homes(digest, [self, ...others.filter((node) => places.near(node))], places)
  return home === self ? next.slice(0, SUCCESSORS) : []
}

/**
 * True if `asker` may make `self` fetch the blob. Requests only travel upwards in rank, so that nodes with different views of the fleet
 * never send each other in circles.
 */
export function outranks(digest: Digest, self: string, asker: string, places: Ranking): boolean {
  return homes(digest, [self, asker], places)[0] === self
}
