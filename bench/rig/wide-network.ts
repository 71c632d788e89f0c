/**
 * Simulates a company's wide area network as a tree of routers, each in a network namespace:
 *
 *     primary ── centre ══ backbone ══ region ══ thin line ══ site ── hosts
 *
 * Lines have a rate (tbf) and a delay (delay.py), and carry packets of at most 1,500 bytes. Requires what network.ts does, and Python 3.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { start } from './child.js'
import { countersOf, ip, type NetworkHost, newBridge, newHost, newSpace, shape, withSpaces } from './network.js'
import type { Rig } from './rig.js'
import { until } from './until.js'

export interface LinePlan {
  mbit: number
  /** The delay in each direction. */
  delayMs: number
}

export interface WideNetworkPlan {
  /** One line for each region. */
  backbones: readonly LinePlan[]
  siteLine: LinePlan
  sitesPerRegion: number
  hostsPerSite: number
}

export interface WideLine {
  /** Total bytes that came in from the centre's side, including the headers of IP and TCP. */
  received(): Promise<number>
  /** Total bytes in the other direction. */
  sent(): Promise<number>
  /** An unplugged line drops every packet, and no sender is told. */
  plugged(isIn: boolean): Promise<void>
}

export interface WideRegion {
  backbone: WideLine
  sites: { line: WideLine; hosts: NetworkHost[] }[]
}

export interface WideNetwork {
  primary: NetworkHost
  regions: WideRegion[]
}

const RELAY = fileURLToPath(new URL('../../../bench/rig/delay.py', import.meta.url))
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
      const backbone = await newLine(rig, centre, region, `${net}.0.0/16`, backbonePlan)
      const sites: WideRegion['sites'] = []
      for (let number = 1; number <= plan.sitesPerRegion; number++) {
        const site = await newRouter(rig, `${region}-site${number}`, `${net}.${number}`)
        const line = await newLine(rig, region, site, `${net}.${number}.0/24`, plan.siteLine)
        const hosts = Array.from({ length: plan.hostsPerSite }, () => addHost(site, `${net}.${number}`))
        sites.push({ line, hosts: await Promise.all(hosts) })
      }
      regions.push({ backbone, sites })
    }
    return { primary, regions }
  })
}

/** `net`: the first three numbers of the addresses on the router's own switch. Returns the namespace. */
async function newRouter(rig: Rig, space: string, net: string): Promise<string> {
  await newSpace(rig, space)
  await promisify(execFile)('ip', ['netns', 'exec', space, 'sysctl', 'net.ipv4.ip_forward=1'])
  await newBridge(space, 'shaped')
  await ip(space, `address add ${net}.254/24 dev shaped`)
  return space
}

/** Connects the router `outer`, behind which `subnet` lies, to the router `inner`. */
async function newLine(rig: Rig, inner: string, outer: string, subnet: string, plan: LinePlan): Promise<WideLine> {
  const downlink = `to-${subnet.split('/')[0]}`
  await start(rig, 'ip', ['netns', 'exec', inner, 'python3', RELAY, downlink, 'new', String(plan.delayMs)])
  const moved = () => ip(inner, `link set new netns ${outer} name uplink`).then(() => true)
  await until(moved, { what: 'python3 creating TUN devices', deadlineMs: 20_000, everyMs: 100 })
  const ends = [
    { space: inner, device: downlink, to: subnet },
    { space: outer, device: 'uplink', to: 'default' },
  ]
  for (const { space, device } of ends) {
    // The long queue holds packets while the relay waits for a processor.
    await ip(space, `link set ${device} txqueuelen 10000 up`)
    await shape(space, device, plan.mbit)
  }
  const plugged = async (isIn: boolean) => {
    for (const { space, device, to } of ends)
      await ip(space, isIn ? `route replace ${to} dev ${device}` : `route replace blackhole ${to}`)
  }
  await plugged(true)
  return {
    received: async () => (await countersOf(outer, 'uplink')).received,
    sent: async () => (await countersOf(outer, 'uplink')).sent,
    plugged,
  }
}
