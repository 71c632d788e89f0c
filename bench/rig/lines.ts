/**
 * Routers in network namespaces, and long lines between them. Lines have a rate (tbf) and a delay (delay.py), and carry packets of at most
 * 1,500 bytes. Requires what network.ts does, and Python 3.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { start } from './child.js'
import { countersOf, ip, newBridge, newSpace, shape } from './network.js'
import type { Rig } from './rig.js'
import { until } from './until.js'

export interface LinePlan {
  mbit: number
  /** The delay in each direction. */
  delayMs: number
  /** The share of packets that is lost at random, from 0 to 1. */
  loss?: number
}

export interface LineEnd {
  /** The router's namespace. */
  space: string
  /** The addresses that lie behind this router. Default: all for which the other router has no route. */
  subnet?: string
}

export interface WideLine {
  /** Total bytes that came in at the outer end, including the headers of IP and TCP. */
  received(): Promise<number>
  /** Total bytes in the other direction. */
  sent(): Promise<number>
  /** An unplugged line drops every packet, and no sender is told. */
  plugged(isIn: boolean): Promise<void>
}

const RELAY = fileURLToPath(new URL('../../../bench/rig/delay.py', import.meta.url))

/** `net`: the first three numbers of the addresses on the router's own switch. Returns the namespace. */
export async function newRouter(rig: Rig, space: string, net: string): Promise<string> {
  await newSpace(rig, space)
  await promisify(execFile)('ip', ['netns', 'exec', space, 'sysctl', 'net.ipv4.ip_forward=1'])
  await newBridge(space, 'shaped')
  await ip(space, `address add ${net}.254/24 dev shaped`)
  return space
}

export async function newLine(rig: Rig, inner: LineEnd, outer: LineEnd, plan: LinePlan): Promise<WideLine> {
  const [downlink, uplink] = [deviceTo(outer), deviceTo(inner)]
  const relay = [RELAY, downlink, 'new', String(plan.delayMs), String(plan.loss ?? 0)]
  await start(rig, 'ip', ['netns', 'exec', inner.space, 'python3', ...relay])
  const moved = () => ip(inner.space, `link set new netns ${outer.space} name ${uplink}`).then(() => true)
  await until(moved, { what: 'python3 creating TUN devices', deadlineMs: 20_000, everyMs: 100 })
  const ends = [
    { space: inner.space, device: downlink, to: outer.subnet ?? 'default' },
    { space: outer.space, device: uplink, to: inner.subnet ?? 'default' },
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
    received: async () => (await countersOf(outer.space, uplink)).received,
    sent: async () => (await countersOf(outer.space, uplink)).sent,
    plugged,
  }
}

function deviceTo({ subnet }: LineEnd): string {
  return subnet ? `to-${subnet.split('/')[0]}` : 'uplink'
}
