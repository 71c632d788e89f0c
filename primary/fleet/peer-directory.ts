/**
 * Which peers the primary introduces to a node. Without regions that is the whole fleet. In a region it is the region's hubs and other
 * nodes, of which a large region names the node's own site and a sample, so that neither replies nor connections grow with the fleet.
 * The interval between heartbeats grows with the fleet instead, so that the primary's work stays the same.
 */
import { isDeepStrictEqual } from 'node:util'
import type pg from 'pg'
import { hash32, mixed } from '../../protocol/runtime/hash32.js'

export interface ListedPeer {
  id: string
  /** Multiaddrs without the peer id. */
  addresses: string[]
  site?: string | undefined
  region?: string | undefined
  hub?: boolean | undefined
}

type Self = Pick<ListedPeer, 'id' | 'site' | 'region' | 'hub'>

/** A node that was silent for longer is left out. The limit is generous, since a stale address costs a peer one attempt only. */
const RECENT_MS = 10 * 60_000
/** Up to this many nodes of a region are all introduced to each other; beyond it, a sample is. */
const MAX_FULL_REGION = 64
/** Smaller than the number of connections that a node opens, which leaves room for hubs and for incoming ones. */
const SAMPLE_SIZE = 40
const MIN_REPORT_MS = 5_000
/** Each node adds this to the interval, which limits the fleet to 200 heartbeats a second. */
const REPORT_MS_PER_NODE = 5

export class PeerDirectory {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #nowMs: () => number
  #all: readonly ListedPeer[] = []
  #byId = new Map<string, ListedPeer>()
  readonly #regions = new Map<string | undefined, ListedPeer[]>()
  #readMs = Number.NEGATIVE_INFINITY
  #isOutdated = false
  #reading: Promise<void> | undefined

  constructor(pool: Pick<pg.Pool, 'query'>, nowMs: () => number) {
    this.#pool = pool
    this.#nowMs = nowMs
  }

  /** Time between two heartbeats of a node. */
  get everyMs(): number {
    return Math.max(MIN_REPORT_MS, this.#all.length * REPORT_MS_PER_NODE)
  }

  /** Call this when a node's heartbeat has been stored. */
  note(node: ListedPeer): void {
    this.#isOutdated ||= !isDeepStrictEqual(this.#byId.get(node.id), listed(node))
  }

  /** The peers for a node, hubs first. */
  async of(self: Self): Promise<ListedPeer[]> {
    // Even an outdated list of a large fleet is kept for one millisecond per node. Any list is read again after some seconds, since nodes
    // fall silent, or report to another process of the primary.
    const leastMs = this.#all.length > MAX_FULL_REGION ? this.#all.length : 0
    const keptMs = this.#isOutdated ? leastMs : Math.max(leastMs, MIN_REPORT_MS)
    if (this.#reading || Math.abs(this.#nowMs() - this.#readMs) >= keptMs) {
      this.#reading ??= this.#read().finally(() => {
        this.#reading = undefined
      })
      await this.#reading
    }
    return peersFor(self, linksRegions(self) ? this.#all : (this.#regions.get(self.region) ?? []))
  }

  async #read(): Promise<void> {
    const nowMs = this.#nowMs()
    this.#isOutdated = false
    const { rows } = await this.#pool.query<{ id: string; status: string }>(
      'select id, status from node_status where at > $1 order by id',
      [new Date(nowMs - RECENT_MS).toISOString()],
    )
    this.#all = rows.map(({ id, status }) => listed({ ...(JSON.parse(status) as ListedPeer), id }))
    this.#byId = new Map(this.#all.map((node) => [node.id, node]))
    this.#readMs = nowMs
    this.#regions.clear()
    for (const node of this.#all) {
      const region = this.#regions.get(node.region) ?? []
      this.#regions.set(node.region, region)
      region.push(node)
    }
  }
}

/** Leaves out the rest of a heartbeat. */
function listed({ id, addresses, site, region, hub }: ListedPeer): ListedPeer {
  return { id, addresses, site, region, hub }
}

/** Hubs and nodes without a region know each other across regions; every other node knows its own region. */
export function peersFor(self: Self, all: readonly ListedPeer[]): ListedPeer[] {
  const hubs: ListedPeer[] = []
  const others: ListedPeer[] = []
  for (const other of all) {
    if (other.id === self.id || (other.region !== self.region && !(linksRegions(self) && linksRegions(other)))) continue
    if (other.hub) hubs.push(other)
    else others.push(other)
  }
  return [...hubs, ...(others.length > MAX_FULL_REGION && !linksRegions(self) ? sample(self, others) : others)]
}

export function shareSite(one: Pick<Self, 'site'>, other: Pick<Self, 'site'>): boolean {
  return one.site !== undefined && one.site === other.site
}

function linksRegions({ region, hub = false }: Self): boolean {
  return hub || region === undefined
}

/** Symmetric: either both of two nodes are introduced to each other, or neither is. So a few connections make one well-mixed network. */
function sample(self: Self, others: readonly ListedPeer[]): ListedPeer[] {
  const own = hash32(self.id)
  const most = (SAMPLE_SIZE / others.length) * 2 ** 32
  return others.filter((other) => shareSite(self, other) || mixed(own ^ hash32(other.id)) < most)
}
