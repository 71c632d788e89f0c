/**
 * A fleet whose nodes request one blob at the same time, with the disturbances of a scenario. All randomness comes from the seed: the same
 * seed reproduces the run event by event.
 */

import { geometryOf } from '../../node/mesh/fetching/pieces.js'
import type { PieceRebuilder } from '../../node/mesh/fetching/rebuilder.js'
import { type ListedPeer, peersFor, shareSite } from '../../primary/fleet/peer-directory.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import { type Blob, cachingVerifier, newBlob } from './blob.js'
import { corrupt } from './hostile.js'
import { type HostLocation, Network, SimulatedHost } from './network.js'
import { SimulatedNode } from './node.js'
import { BlobOrigin } from './origin.js'
import { type Random, seeded, seedFor } from './random.js'
import { type LinkSpeed, SiteLine } from './site-line.js'
import { Timeline } from './timeline.js'

export interface Scenario {
  nodes: number
  seed: number
  blobBytes: number
  /** The bytes are divided into this many blobs, which are requested together like the layers of an image. Default 1. */
  layers?: number
  /** Nodes are spread evenly over sites, each behind one line, and sites over regions with one hub each. The primary is at none of them. */
  sites?: { count: number; regions?: number; line: LinkSpeed }
  /** Only the nodes of the first so many sites request the blob. Default: all. */
  wantingSites?: number
  /** Stands in for the patches of each node. Default: none. */
  rebuilder?: (clock: TimerClock) => PieceRebuilder
  /** Shares of nodes with a tenth of the usual rate, and of hostile nodes. Default 0. */
  slow?: number
  hostile?: number
  /** Share of the nodes that is killed and replaced each minute. Default 0. */
  churn?: number
  /** Time after which the node that has sent most is killed. */
  busiestDiesMs?: number
  /** Half of the nodes cannot reach the others and the primary. */
  partition?: { afterMs: number; forMs: number }
  /** No node reaches the primary. Its connections end, or stay open without data if `isSilent` is set. */
  outage?: { afterMs: number; forMs: number; isSilent?: boolean }
  /** Connection limit of the mesh: a node dials up to this many peers, and accepts twice as many. Default 64. */
  connections?: number
}

interface Spread {
  least: number
  mean: number
  most: number
}

export interface FleetOutcome {
  /**
   * For honest nodes with the usual rate, in ascending order: seconds from the client's request, or from the return of a node that was cut
   * off, to the last byte.
   */
  seconds: number[]
  /** The same, counted from the first request of all, for the curve. */
  finished: number[]
  unserved: number
  /** size ÷ rate × (1 + ⌊log2 nodes⌋ ÷ pieces) */
  boundS: number
  /** Bytes sent by the primary ÷ size. */
  copies: number
  /** All bytes over the line of each site ÷ size. */
  lines: { in: number; out: number }[]
  /** Means per node. */
  messages: number
  controlBytes: number
  /** Bulk bytes received beyond the size ÷ size, mean of all nodes. */
  waste: number
  /** Number of refusals that clients received. */
  errors: number
  connections: Spread
  /** Bulk bytes sent ÷ size, by node. */
  uploads: Spread
  trace: number
}

/** Link of each node and of the primary, in each direction. */
const BYTES_PER_SECOND = 12_500_000
/** One-way latency between any two hosts. */
const LATENCY_MS = 1
/** Time for the nodes to connect before the first request. */
const WARM_MS = 60_000
const CROWD_MS = 100
const HEARTBEAT_MS = 5000
const PING_MS = 15_000
const LIMIT_MS = 3_600_000

export async function simulate(scenario: Scenario): Promise<FleetOutcome> {
  const { blobBytes, layers = 1, seed } = scenario
  const random = seeded(seed)
  const blobs = await Promise.all(Array.from({ length: layers }, () => newBlob(blobBytes / layers, random)))
  return new Fleet(scenario, blobs).run()
}

class Fleet {
  readonly #scenario: Scenario
  readonly #random: Random
  readonly #timeline = new Timeline({ onlyPromises: true })
  readonly #network: Network
  readonly #blobs: readonly Blob[]
  readonly #verify = cachingVerifier()
  readonly #lines: SiteLine[]
  readonly #origin: BlobOrigin
  readonly #nodes = new Map<string, SimulatedNode>()
  readonly #kinds = new Map<string, 'slow' | 'hostile'>()
  /** Honest nodes whose client does not have the whole blob yet. */
  readonly #waiting = new Set<SimulatedNode>()
  readonly #working: Promise<void>[] = []
  #failure: unknown
  #crowdMs = Number.POSITIVE_INFINITY

  constructor(scenario: Scenario, blobs: readonly Blob[]) {
    this.#scenario = scenario
    this.#random = seeded(seedFor(scenario.seed, 'fleet'))
    this.#network = new Network(this.#timeline)
    this.#blobs = blobs
    const { sites } = scenario
    this.#lines = sites ? Array.from({ length: sites.count }, () => new SiteLine(sites.line)) : []
    this.#origin = new BlobOrigin(this.#network, new SimulatedHost('primary', line(1)), blobs)
  }

  async run(): Promise<FleetOutcome> {
    for (let at = 0; at < this.#scenario.nodes; at++) this.#add(this.#kind(at), this.#location(at))
    this.#introduce()
    await this.#timeline.run(() => false, WARM_MS)
    const connections = spread([...this.#nodes.values()].map(({ post }) => post.size))
    for (const { host } of this.#nodes.values()) Object.assign(host.traffic, { messages: 0, controlBytes: 0 })
    this.#crowdMs = this.#timeline.now()
    for (const node of this.#nodes.values())
      if (this.#wants(node)) this.#start(node, this.#random() * CROWD_MS)
      else this.#waiting.delete(node)
    this.#disturb()
    await this.#timeline.run(() => this.#done(), LIMIT_MS)
    const outcome = this.#outcome(connections)
    if (this.#failure) throw this.#failure
    await this.#end()
    return outcome
  }

  #wants({ host: { location } }: SimulatedNode): boolean {
    return !location.line || this.#lines.indexOf(location.line) < (this.#scenario.wantingSites ?? this.#lines.length)
  }

  #kind(at: number): 'slow' | 'hostile' | undefined {
    const { slow = 0, hostile = 0 } = this.#scenario
    const share = (at * 0.618034) % 1
    return share < hostile ? 'hostile' : share < hostile + slow ? 'slow' : undefined
  }

  #location(at: number): HostLocation {
    if (!this.#scenario.sites) return {}
    const { count, regions } = this.#scenario.sites
    const site = at % count
    const region = regions ? { region: `region-${site % regions}`, hub: at < regions } : {}
    return { site: `site-${site}`, line: this.#lines[site], ...region }
  }

  #add(kind: 'slow' | 'hostile' | undefined, location: HostLocation): SimulatedNode {
    // Names are as dissimilar as peer ids.
    const name = `n${Math.floor(this.#random() * 2 ** 52).toString(36)}`
    const host = new SimulatedHost(name, line(kind === 'slow' ? 0.1 : 1), location)
    const [network, origin, blobs, seed] = [
      this.#network,
      this.#origin,
      this.#blobs,
      seedFor(this.#scenario.seed, name),
    ]
    const node = new SimulatedNode({
      network,
      host,
      origin,
      blobs,
      verify: this.#verify,
      rebuilder: this.#scenario.rebuilder?.(network.timeline),
      seed,
      connections: this.#scenario.connections ?? (location.hub ? 1024 : 64),
      find: (peer) => this.#nodes.get(peer),
    })
    if (kind) this.#kinds.set(name, kind)
    if (kind === 'hostile' && blobs[0]) corrupt(node.post, blobs[0].stored, this.#kinds.size)
    else this.#waiting.add(node)
    this.#nodes.set(name, node)
    return node
  }

  /** Gives nodes the peers that the primary would name in its reply to a heartbeat. */
  #introduce(nodes: Iterable<SimulatedNode> = this.#nodes.values()): void {
    const all = [...this.#nodes.values()].map(listed)
    for (const node of nodes) {
      const self = listed(node)
      node.introduce(
        peersFor(self, all).map(({ id, addresses, hub, site }) => ({
          peer: id,
          addresses,
          hub,
          near: shareSite(self, { site }),
        })),
      )
    }
  }

  #start(node: SimulatedNode, delayMs: number): void {
    this.#timeline.after(delayMs, () => {
      if (node.host.alive) this.#work(node.fetch().finally(() => this.#waiting.delete(node)))
    })
  }

  #disturb(): void {
    const { churn = 0, partition, nodes, busiestDiesMs, outage } = this.#scenario
    if (busiestDiesMs !== undefined) this.#timeline.after(busiestDiesMs, () => this.#killBusiest())
    if (churn > 0) {
      const everyMs = 60_000 / (churn * nodes)
      const crowd = [...this.#nodes.values()]
      const next = (): void => {
        // Stop replacing nodes when the original ones are done, since there would always be a newcomer that is still waiting.
        if (!crowd.some((node) => this.#waiting.has(node))) return
        this.#replace()
        this.#timeline.after(everyMs, next)
      }
      this.#timeline.after(everyMs, next)
    }
    if (outage) this.#timeline.after(outage.afterMs, () => this.#cutPrimary(outage.forMs, outage.isSilent))
    if (!partition) return
    this.#timeline.after(partition.afterMs, () => this.#cut())
    this.#timeline.after(partition.afterMs + partition.forMs, () => {
      for (const node of this.#nodes.values()) {
        if (node.host.side === 1 && node.doneMs === undefined) node.begunMs = this.#timeline.now()
        node.host.side = 0
      }
    })
  }

  #cutPrimary(forMs: number, isSilent = false): void {
    if (isSilent) this.#origin.unplug(forMs)
    else this.#origin.cut(forMs)
  }

  #killBusiest(): void {
    const [busiest] = [...this.#nodes.values()].sort((a, b) => b.host.traffic.bulkSent - a.host.traffic.bulkSent)
    if (!busiest) return
    this.#nodes.delete(busiest.host.name)
    this.#waiting.delete(busiest)
    this.#work(busiest.kill())
  }

  #replace(): void {
    const victims = [...this.#nodes.values()].filter(({ host }) => this.#kinds.get(host.name) !== 'hostile')
    const victim = victims[Math.floor(this.#random() * victims.length)]
    if (!victim) return
    this.#nodes.delete(victim.host.name)
    this.#waiting.delete(victim)
    this.#work(victim.kill())
    const node = this.#add(this.#kinds.get(victim.host.name), victim.host.location)
    this.#introduce([node])
    this.#timeline.after(HEARTBEAT_MS, () => this.#introduce())
    this.#start(node, 1000)
  }

  /** The next ping detects connections that the partition has broken. */
  #cut(): void {
    const all = [...this.#nodes.values()]
    for (const [at, { host }] of all.entries()) host.side = at % 2
    this.#timeline.after(PING_MS, () => {
      for (const { post, host } of all)
        for (const peer of post.connected) if (this.#nodes.get(peer)?.host.side !== host.side) post.disconnect(peer)
    })
  }

  #work(work: Promise<void>): void {
    this.#working.push(
      work.catch((error: unknown) => {
        this.#failure ??= error
      }),
    )
  }

  #done(): boolean {
    return this.#failure !== undefined || this.#waiting.size === 0
  }

  #outcome(connections: Spread): FleetOutcome {
    const { nodes, blobBytes, sites } = this.#scenario
    const all = [...this.#nodes.values()]
    const honest = all.filter((node) => this.#wants(node) && this.#kinds.get(node.host.name) !== 'hostile')
    const usual = honest.filter(({ host }) => this.#kinds.get(host.name) === undefined)
    const done = usual.filter(({ doneMs }) => doneMs !== undefined)
    const ascending = (list: number[]) => list.sort((a, b) => a - b)
    const mean = (of: (node: SimulatedNode) => number) =>
      honest.reduce((sum, node) => sum + of(node), 0) / honest.length
    return {
      seconds: ascending(done.map(({ doneMs = 0, begunMs }) => (doneMs - Math.max(begunMs, this.#crowdMs)) / 1000)),
      finished: ascending(done.map(({ doneMs = 0 }) => (doneMs - this.#crowdMs) / 1000)),
      unserved: honest.filter(({ doneMs }) => doneMs === undefined).length,
      boundS:
        (blobBytes / (sites?.line.rate ?? BYTES_PER_SECOND)) *
        (1 + Math.floor(Math.log2(nodes)) / geometryOf(blobBytes).pieces),
      copies: this.#origin.host.traffic.bulkSent / blobBytes,
      lines: this.#lines.map(({ bytes }) => ({ in: bytes.in / blobBytes, out: bytes.out / blobBytes })),
      messages: mean(({ host }) => host.traffic.messages),
      controlBytes: mean(({ host }) => host.traffic.controlBytes),
      waste: mean(({ host }) => host.traffic.bulkBytes / blobBytes) - 1,
      errors: honest.reduce((sum, { errors }) => sum + errors, 0),
      connections,
      uploads: spread(all.map(({ host }) => host.traffic.bulkSent / blobBytes)),
      trace: this.#network.trace,
    }
  }

  async #end(): Promise<void> {
    const nodes = [...this.#nodes.values()]
    this.#nodes.clear()
    for (const node of nodes) this.#work(node.stopDialling())
    for (const node of nodes) this.#work(node.kill())
    await this.#timeline.run(() => false, 120_000)
    await Promise.all(this.#working)
  }
}

function listed({ host: { name, location } }: SimulatedNode): ListedPeer {
  return { id: name, addresses: [name], site: location.site, region: location.region, hub: location.hub }
}

/** A link with a share of the usual rate. */
function line(share: number): LinkSpeed {
  return { rate: BYTES_PER_SECOND * share, latencyMs: LATENCY_MS / 2 }
}

function spread(figures: number[]): Spread {
  return {
    least: Math.min(...figures),
    mean: figures.reduce((sum, figure) => sum + figure, 0) / figures.length,
    most: Math.max(...figures),
  }
}
