/**
 * A primary, and nodes that are each alone behind a line of their own. Their meshes listen on the loopback address of their namespaces, so
 * every byte comes from the primary. Clients reach all of them over the unshaped network.
 */
import { ALLOCATOR } from '../../deploy/allocator.js'
import { PROGRAM } from '../rig/cairn.js'
import { start } from '../rig/child.js'
import { type NetworkHost, newBridge, newHost, withSpaces } from '../rig/network.js'
import { type Office, type OfficeProcess, office } from '../rig/office.js'
import { metric } from '../rig/rest.js'
import type { Rig } from '../rig/rig.js'
import { untilReady } from '../rig/served.js'

export interface FarOffices extends Pick<Office, 'primary' | 'rest' | 'restart'> {
  addNode(mbit: number, env?: NodeJS.ProcessEnv): Promise<FarNode>
  /** Waits until all nodes have applied the primary's log. */
  settled(): Promise<void>
}

export interface FarNode extends OfficeProcess {
  host: NetworkHost
  /** Starts a new process with the same data and these settings. */
  restart(env: NodeJS.ProcessEnv): Promise<void>
}

export interface TransferCost {
  seconds: number
  /** The bytes on the node's line in both directions, by the kernel's counters. */
  line: number
  /** The bytes of patches, the bytes rebuilt from them, and the failed patches, by the node's metrics. */
  patches: number
  rebuilt: number
  failures: number
}

export const THIN_MBIT = 20
export const FASTEST_MBIT = 10_000
const READY_MS = 120_000

export async function farOffices(rig: Rig): Promise<FarOffices | { missing: string }> {
  const spaces = await withSpaces(rig, (made) => newBridge(made.space, 'shaped').then(() => made))
  if ('missing' in spaces) return spaces
  let hosts = 0
  const addHost = (mbit: number): Promise<NetworkHost> => {
    const at = ++hosts
    return newHost(spaces, { at, lan: spaces.space, address: `10.77.${spaces.number}.${at}`, mbit })
  }
  // The search for packages in each new image would share the cores with whichever node pulls first.
  const main = await office(rig, { nodes: 0, hosts: [await addHost(FASTEST_MBIT)], env: { CAIRN_READ_IMAGES: 'no' } })
  const nodes: FarNode[] = []
  return {
    ...main,
    settled: () => main.settled(nodes),
    addNode: async (mbit, env = {}) => {
      const name = `office-${hosts}`
      const node = await startNode(
        rig,
        await addHost(mbit),
        ['--site', name, '--join', await main.rest.invite(name)],
        env,
      )
      nodes.push(node)
      return node
    },
  }
}

async function startNode(rig: Rig, host: NetworkHost, args: string[], env: NodeJS.ProcessEnv): Promise<FarNode> {
  const [url, data] = [`http://${host.side}:8080`, await rig.directory()]
  const own = ['--data', data, '--host', host.side, '--port', '8080', '--mesh-host', '127.0.0.1']
  const [command = '', ...rest] = [...host.prefix, process.execPath, PROGRAM, 'node', ...own, ...args]
  const run = async (settings: NodeJS.ProcessEnv): Promise<FarNode['process']> => {
    const child = await start(rig, command, rest, { env: { ...ALLOCATOR, ...process.env, ...settings } })
    await untilReady(child, [`${url}/ready`], READY_MS, 200)
    return child
  }
  const node: FarNode = {
    url,
    data,
    host,
    process: await run(env),
    restart: async (settings) => {
      await node.process.stop()
      node.process = await run(settings)
    },
  }
  return node
}

export async function costOf(node: FarNode, transfer: () => Promise<void>): Promise<TransferCost> {
  const before = await countersAt(node)
  const startedAt = performance.now()
  await transfer()
  const seconds = (performance.now() - startedAt) / 1000
  const after = await countersAt(node)
  if (await metric(node.url, 'cairn_peers')) throw new Error(`${node.url} has a peer, which may have sent the file`)
  const growth = (name: keyof typeof after): number => after[name] - before[name]
  return {
    seconds,
    line: growth('line'),
    patches: growth('patches'),
    rebuilt: growth('rebuilt'),
    failures: growth('failures'),
  }
}

async function countersAt({ url, host }: FarNode): Promise<Omit<TransferCost, 'seconds'>> {
  const counter = async (name: string): Promise<number> => (await metric(url, `cairn_patch_${name}_total`)) ?? 0
  return {
    line: (await host.received()) + (await host.sent()),
    patches: await counter('received_bytes'),
    rebuilt: await counter('rebuilt_bytes'),
    failures: await counter('failures'),
  }
}

/** The raw figures of a row. */
export function figuresOf(costs: readonly TransferCost[]): Record<string, number[]> {
  return {
    seconds: costs.map(({ seconds }) => seconds),
    'over the line, MB': costs.map(({ line }) => line / 1e6),
    'patches, MB': costs.map(({ patches }) => patches / 1e6),
    'rebuilt from patches, MB': costs.map(({ rebuilt }) => rebuilt / 1e6),
    'failed patches': costs.map(({ failures }) => failures),
  }
}
