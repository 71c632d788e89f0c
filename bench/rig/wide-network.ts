/**
 * Simulates a company's wide area network as a tree of routers, each in a network namespace:
 *
 *     primary ── centre ══ backbone ══ region ══ thin line ══ site ── hosts
 *
 * Requires what lines.ts does.
 */
import { type LinePlan, newLine, newRouter, type WideLine } from './lines.js'
import { type NetworkHost, newHost, withSpaces } from './network.js'
import type { Rig } from './rig.js'

export interface WideNetworkPlan {
  /** One line for each region. */
  backbones: readonly LinePlan[]
  siteLine: LinePlan
  sitesPerRegion: number
  hostsPerSite: number
}

export interface WideRegion {
  backbone: WideLine
  sites: { line: WideLine; hosts: NetworkHost[] }[]
}

export interface WideNetwork {
  primary: NetworkHost
  regions: WideRegion[]
}

const LAN_MBIT = 1000

/** Returns the reason as `missing` if the network cannot be made here. */
export function wideNetwork(rig: Rig, plan: WideNetworkPlan): Promise<WideNetwork | { missing: string }> {
  return withSpaces(rig, async (spaces) => {
    let at = 0
    const addHost = (lan: string, net: string) => {
      at++
      return newHost(spaces, { at, lan, address: `${net}.${at}`, gateway: `${net}.254`, mbit: LAN_MBIT })
    }
    const centre = await newRouter(rig, `${spaces.space}-centre`, '10.100.0')
    const primary = await addHost(centre, '10.100.0')
    const regions: WideRegion[] = []
    for (const [index, backbonePlan] of plan.backbones.entries()) {
      const net = `10.${101 + index}`
      const region = await newRouter(rig, `${spaces.space}-region${index}`, `${net}.0`)
      const backbone = await newLine(rig, { space: centre }, { space: region, subnet: `${net}.0.0/16` }, backbonePlan)
      const sites: WideRegion['sites'] = []
      for (let number = 1; number <= plan.sitesPerRegion; number++) {
        const site = await newRouter(rig, `${region}-site${number}`, `${net}.${number}`)
        const line = await newLine(
          rig,
          { space: region },
          { space: site, subnet: `${net}.${number}.0/24` },
          plan.siteLine,
        )
        const hosts = Array.from({ length: plan.hostsPerSite }, () => addHost(site, `${net}.${number}`))
        sites.push({ line, hosts: await Promise.all(hosts) })
      }
      regions.push({ backbone, sites })
    }
    return { primary, regions }
  })
}
