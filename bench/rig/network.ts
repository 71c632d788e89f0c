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

const run = promisify(execFile)

/** Returns the reason as `missing` if namespaces are not available. */
export async function network(
  rig: Pick<Rig, 'onClose'>,
  { hosts, mbit }: { hosts: number; mbit: number },
): Promise<NetworkHost[] | { missing: string }> {
  if (process.getuid?.() !== 0) return { missing: 'network namespaces need root' }
  const number = randomInt(1, 200)
  const space = `cairn-${number}`
  try {
    await newSpace(rig, space)
    for (const bridge of ['shaped', 'side']) {
      await run('ip', ['-n', space, 'link', 'add', bridge, 'type', 'bridge'])
      await run('ip', ['-n', space, 'link', 'set', bridge, 'up'])
    }
    // This process is on the unshaped network as well.
    const own = `cs${number}`
    await run('ip', ['link', 'add', own, 'type', 'veth', 'peer', 'name', 'here', 'netns', space])
    await run('ip', ['-n', space, 'link', 'set', 'here', 'master', 'side', 'up'])
    await run('ip', ['address', 'add', `10.78.${number}.254/24`, 'dev', own])
    await run('ip', ['link', 'set', own, 'up'])
    return await Promise.all(Array.from({ length: hosts }, (_, at) => newHost(rig, space, number, at + 1, mbit)))
  } catch (error) {
    return { missing: `network namespaces cannot be made here (${(error as Error).message.split('\n')[0]})` }
  }
}

/** Its links end with it. */
async function newSpace(rig: Pick<Rig, 'onClose'>, space: string): Promise<void> {
  await run('ip', ['netns', 'add', space])
  rig.onClose(async () => void (await run('ip', ['netns', 'delete', space])))
  await run('ip', ['-n', space, 'link', 'set', 'lo', 'up'])
}

async function newHost(
  rig: Pick<Rig, 'onClose'>,
  between: string,
  number: number,
  at: number,
  mbit: number,
): Promise<NetworkHost> {
  const space = `${between}-${at}`
  const [address, side] = [`10.77.${number}.${at}`, `10.78.${number}.${at}`]
  await newSpace(rig, space)
  for (const [network, ip] of [
    ['shaped', address],
    ['side', side],
  ] as const) {
    const cable = `${network}-${at}`
    await run('ip', ['-n', space, 'link', 'add', network, 'type', 'veth', 'peer', 'name', cable, 'netns', between])
    await run('ip', ['-n', between, 'link', 'set', cable, 'master', network, 'up'])
    await run('ip', ['-n', space, 'address', 'add', `${ip}/24`, 'dev', network])
    await run('ip', ['-n', space, 'link', 'set', network, 'up'])
  }
  const shape = ['root', 'tbf', 'rate', `${mbit}mbit`, 'burst', '256kb', 'latency', '50ms']
  for (const [end, device] of [
    [between, `shaped-${at}`],
    [space, 'shaped'],
  ] as const)
    await run('tc', ['-n', end, 'qdisc', 'add', 'dev', device, ...shape])
  return {
    address,
    side,
    prefix: ['ip', 'netns', 'exec', space],
    received: async () => (await countersOf(space, 'shaped')).received,
    sent: async () => (await countersOf(space, 'shaped')).sent,
    plugged: async (isIn) =>
      void (await run('ip', ['-n', between, 'link', 'set', `shaped-${at}`, isIn ? 'up' : 'down'])),
  }
}

/** The kernel's byte counters of a network device in a namespace. */
export async function countersOf(space: string, device: string): Promise<{ received: number; sent: number }> {
  const { stdout } = await run('ip', ['-n', space, '-s', '-j', 'link', 'show', device])
  const [{ stats64 }] = JSON.parse(stdout) as [{ stats64: Record<'rx' | 'tx', { bytes: number }> }]
  return { received: stats64.rx.bytes, sent: stats64.tx.bytes }
}
