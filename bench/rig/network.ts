/**
 * Simulates several machines with slow links: each is a network namespace with two links. One link is shaped in both directions (tbf), and
 * carries the measured traffic; the other is not, and serves clients and counters. The bridges between them lie in a namespace too, where
 * no firewall of this machine drops what they forward. Requires root, `ip` and `tc`.
 */
import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { promisify } from 'node:util'
import type { Rig } from './rig.js'

export interface NetworkHost {
  /** Address on the shaped network, for the mesh and for the connection between primary and nodes. */
  address: string
  /** Address on the unshaped network, which this process can reach as well. */
  side: string
  /** Command prefix that runs a program on this host. */
  prefix: readonly string[]
  /** Total bytes that the host received on the shaped link, including all headers. */
  received(): Promise<number>
  /** Total bytes that the host sent on the shaped link, including all headers. */
  sent(): Promise<number>
  /** Unplugs the shaped link, or plugs it in again. */
  plugged(isIn: boolean): Promise<void>
}

/** The namespaces of one bench. */
export interface Spaces {
  rig: Pick<Rig, 'onClose'>
  /** The namespace with the unshaped bridge. The names of all others begin with its name. */
  space: string
  /** Keeps the addresses of benches apart that run at the same time. */
  number: number
}

export interface HostPlan {
  /** From 1 to 253, different for each host. */
  at: number
  /** The namespace whose bridge `shaped` the host is plugged into. */
  lan: string
  address: string
  gateway?: string
  mbit: number
}

const run = promisify(execFile)
const NAMES_TRIED = 10

/** Hosts on one switch. Returns the reason as `missing` if namespaces are not available. */
export function network(
  rig: Pick<Rig, 'onClose'>,
  { hosts, mbit }: { hosts: number; mbit: number },
): Promise<NetworkHost[] | { missing: string }> {
  return withSpaces(rig, async (spaces) => {
    await newBridge(spaces.space, 'shaped')
    const host = (at: number) =>
      newHost(spaces, { at, lan: spaces.space, address: `10.77.${spaces.number}.${at}`, mbit })
    return Promise.all(Array.from({ length: hosts }, (_, index) => host(index + 1)))
  })
}

/** Makes the unshaped network, and lets `build` make the rest. Returns the reason as `missing` if either fails. */
export async function withSpaces<T>(
  rig: Pick<Rig, 'onClose'>,
  build: (spaces: Spaces) => Promise<T>,
): Promise<T | { missing: string }> {
  if (process.getuid?.() !== 0) return { missing: 'network namespaces need root' }
  try {
    const { space, number } = await unusedSpace(rig)
    await newBridge(space, 'side')
    // This process is on the unshaped network as well.
    const own = `cs${number}`
    await run('ip', ['link', 'add', own, 'type', 'veth', 'peer', 'name', 'here', 'netns', space])
    await ip(space, 'link set here master side up')
    await run('ip', ['address', 'add', `10.78.${number}.254/24`, 'dev', own])
    await run('ip', ['link', 'set', own, 'up'])
    return await build({ rig, space, number })
  } catch (error) {
    return { missing: `network namespaces cannot be made here (${(error as Error).message.split('\n')[0]})` }
  }
}

/** Creating a namespace fails if another bench has one of that name. */
async function unusedSpace(rig: Pick<Rig, 'onClose'>): Promise<Omit<Spaces, 'rig'>> {
  for (let attempt = 1; ; attempt++) {
    const number = randomInt(1, 200)
    const space = `cairn-${number}`
    try {
      await newSpace(rig, space)
      return { space, number }
    } catch (error) {
      if (attempt === NAMES_TRIED) throw error
    }
  }
}

/** Runs a command of `ip` in a namespace. */
export async function ip(space: string, command: string): Promise<void> {
  await run('ip', ['-n', space, ...command.split(' ')])
}

/** The links of a namespace end with it. */
export async function newSpace(rig: Pick<Rig, 'onClose'>, space: string): Promise<void> {
  await run('ip', ['netns', 'add', space])
  rig.onClose(async () => void (await run('ip', ['netns', 'delete', space])))
  await ip(space, 'link set lo up')
}

export async function newBridge(space: string, name: string): Promise<void> {
  await ip(space, `link add ${name} up type bridge`)
}

/** Limits what a device sends. */
export async function shape(space: string, device: string, mbit: number): Promise<void> {
  await run('tc', `-n ${space} qdisc add dev ${device} root tbf rate ${mbit}mbit burst 256kb latency 50ms`.split(' '))
}

export async function newHost(spaces: Spaces, { at, lan, address, gateway, mbit }: HostPlan): Promise<NetworkHost> {
  const space = `${spaces.space}-${at}`
  const side = `10.78.${spaces.number}.${at}`
  await newSpace(spaces.rig, space)
  for (const [device, own, other] of [
    ['shaped', address, lan],
    ['side', side, spaces.space],
  ] as const) {
    await ip(space, `link add ${device} type veth peer name ${device}-${at} netns ${other}`)
    await ip(other, `link set ${device}-${at} master ${device} up`)
    await ip(space, `address add ${own}/24 dev ${device}`)
    await ip(space, `link set ${device} up`)
  }
  if (gateway) await ip(space, `route add default via ${gateway}`)
  await shape(lan, `shaped-${at}`, mbit)
  await shape(space, 'shaped', mbit)
  return {
    address,
    side,
    prefix: ['ip', 'netns', 'exec', space],
    received: async () => (await countersOf(space, 'shaped')).received,
    sent: async () => (await countersOf(space, 'shaped')).sent,
    plugged: (isIn) => ip(lan, `link set shaped-${at} ${isIn ? 'up' : 'down'}`),
  }
}

/** The kernel's byte counters of a network device in a namespace. */
export async function countersOf(space: string, device: string): Promise<{ received: number; sent: number }> {
  const { stdout } = await run('ip', ['-n', space, '-s', '-j', 'link', 'show', device])
  const [{ stats64 }] = JSON.parse(stdout) as [{ stats64: Record<'rx' | 'tx', { bytes: number }> }]
  return { received: stats64.rx.bytes, sent: stats64.tx.bytes }
}
