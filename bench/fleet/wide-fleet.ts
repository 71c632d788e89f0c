/** A primary and real nodes with default settings in 8 sites and 2 regions. Two sites of each region have a hub. */
import { type Office, type OfficeProcess, office } from '../rig/office.js'
import { lowerPriority } from '../rig/proc.js'
import type { Rig } from '../rig/rig.js'
import { type WideNetwork, type WideRegion, wideNetwork } from '../rig/wide-network.js'

export interface WideFleet extends Office {
  network: WideNetwork
  nodesOf(region: WideRegion): OfficeProcess[]
}

/** The repository is private, so gossip does not carry its changes, and each node has to ask for them. */
export const IMAGES = 'images'

const HUBS_PER_REGION = 2
const SMALL_FLEET = 16
const LINES = {
  backbones: [
    { mbit: 100, delayMs: 5 },
    { mbit: 100, delayMs: 60 },
  ],
  siteLine: { mbit: 20, delayMs: 15 },
  sitesPerRegion: 4,
}

export async function wideFleet(rig: Rig, hostsPerSite: number): Promise<WideFleet | { missing: string }> {
  const network = await wideNetwork(rig, { ...LINES, hostsPerSite })
  if ('missing' in network) return network
  const locations = network.regions.flatMap(({ sites }, region) =>
    sites.flatMap(({ hosts }, site) =>
      hosts.map((_, at) => ({
        region: `region-${region}`,
        site: `site-${region}-${site}`,
        hub: at === 0 && site < HUBS_PER_REGION,
      })),
    ),
  )
  const hostsOf = ({ sites }: WideRegion) => sites.flatMap(({ hosts }) => hosts)
  const hosts = [network.primary, ...network.regions.flatMap(hostsOf)]
  const nodes = locations.length
  const fleet = await office(rig, { nodes, hosts, locations })
  // The lines, the clients, the primary and the hubs each work for many nodes, and would have processors of their own.
  // A small fleet does without that: a node with a low priority may not run for seconds, and its site then fetches a second copy.
  if (nodes > SMALL_FLEET)
    for (const [at, node] of fleet.nodes.entries()) if (!locations[at]?.hub) await lowerPriority(node.process.pid)
  await fleet.rest.createRepository(IMAGES, 'docker', false)
  return {
    ...fleet,
    network,
    nodesOf: (region) => fleet.nodes.filter(({ host }) => host && hostsOf(region).includes(host)),
  }
}
