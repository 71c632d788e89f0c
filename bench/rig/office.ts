/** A primary and several nodes, each on its own simulated host (network.ts), or all on this machine if there are no hosts. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { ALLOCATOR } from '../../deploy/allocator.js'
import type { NodeLocation } from '../../node/mesh/connections/locations.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { PROGRAM } from './cairn.js'
import { type RigProcess, start } from './child.js'
import { untilMeshed, untilPeers, untilSettled } from './fleet-state.js'
import type { NetworkHost } from './network.js'
import { freeBase, freePort } from './ports.js'
import { killFamily } from './proc.js'
import { metric, type Rest, signIn } from './rest.js'
import type { Rig } from './rig.js'
import { untilReady } from './served.js'
import { until } from './until.js'

export interface OfficeOptions {
  nodes: number
  /** The host of the primary first, then those of the nodes. */
  hosts?: readonly NetworkHost[]
  /** The site and region of each node. */
  locations?: readonly NodeLocation[]
  env?: NodeJS.ProcessEnv
  /** The path of the program `cairn`. Default: that of this checkout. */
  program?: string
}

export interface OfficeProcess {
  /** URL for clients of the bench. */
  url: string
  process: RigProcess
  data: string
  host: NetworkHost | undefined
}

export interface Office {
  primary: OfficeProcess
  nodes: OfficeProcess[]
  rest: Rest
  /** Path of a public repository for files. */
  base: string
  /** Starts one more node on this machine. It is not among `nodes`. */
  join(name: string): Promise<OfficeProcess>
  /** Waits until these nodes (by default all) have applied the primary's log. */
  settled(nodes?: readonly OfficeProcess[]): Promise<void>
  /** Kills the primary, and returns when the nodes have noticed. */
  cutOff(): Promise<void>
  /** Starts the primary again after it has ended, and returns when it is ready. */
  restart(): Promise<void>
  /** Restarts the primary, and returns when the nodes have noticed. */
  reconnect(): Promise<void>
}

const REPOSITORY = 'files'
const STARTED_AT_ONCE = 2
const UNMET_PEERS = 4
const READY_MS = 120_000

export async function office(
  rig: Rig,
  { nodes, hosts = [], locations = [], env = {}, program = PROGRAM }: OfficeOptions,
): Promise<Office> {
  const dir = join(await rig.directory(), 'data')
  rig.onClose(() => killFamily(dir))
  const password = randomBytes(12).toString('hex')
  const port = hosts.length > 0 ? 8080 : await freeBase(nodes + 1)
  const environment = { ...ALLOCATOR, ...process.env, CAIRN_LOG_LEVEL: 'warn', CAIRN_ADMIN_PASSWORD: password, ...env }
  const run = async (name: string, port: number, host: NetworkHost | undefined, args: readonly string[]) => {
    const data = join(dir, name)
    const own = ['--data', data, '--port', String(port), '--host', host ? '0.0.0.0' : '127.0.0.1']
    const [command = '', ...rest] = [...(host?.prefix ?? []), process.execPath, program, ...args, ...own]
    const child = await start(rig, command, rest, { env: environment })
    const url = `http://${host?.side ?? '127.0.0.1'}:${port}`
    await untilReady(child, [`${url}/ready`], READY_MS, hosts.length > 0 ? 200 : undefined)
    return { url, process: child, data, host }
  }
  const address = hosts[0]?.address ?? '127.0.0.1'
  const startPrimary = () =>
    run('primary', port, hosts[0], ['primary', '--fleet-host', address, '--fleet-url', address])
  const primary: OfficeProcess = await startPrimary()
  const rest = await signIn(primary.url, password)
  await rest.createRepository(REPOSITORY, 'generic', true)
  const startNode = async (name: string, port: number, host?: NetworkHost, location: NodeLocation = {}) => {
    const mesh = ['--mesh-host', host?.address ?? '127.0.0.1', ...optionsOf(location)]
    return run(name, port, host, ['node', '--join', await rest.invite(name), ...mesh])
  }
  const queue = new ParallelQueue(STARTED_AT_ONCE)
  const numbered = async (at: number) => {
    const location = locations[at - 1]
    const node = await startNode(`node-${at}`, port + at, hosts[at], location)
    // All nodes share this machine's processors, and handshakes that pile up on them miss their deadlines.
    const earlier = locations.slice(0, at - 1).filter(({ region }) => region === location?.region)
    await untilPeers(node.url, earlier.length - UNMET_PEERS, READY_MS)
    return node
  }
  const starts = Array.from({ length: nodes }, (_, index) => queue.run(() => numbered(index + 1)))
  // No node may start after a failure has closed the rig.
  await Promise.allSettled(starts)
  const parts: OfficeProcess[] = await Promise.all(starts)
  const urlsOf = (some: readonly OfficeProcess[]) => some.map(({ url }) => url)
  const made = {
    primary,
    nodes: parts,
    rest,
    base: `/repository/${REPOSITORY}`,
    join: async (name: string) => startNode(name, await freePort()),
    settled: (some: readonly OfficeProcess[] = parts) => untilSettled(primary.url, urlsOf(some)),
    cutOff: async () => {
      process.kill(primary.process.pid, 'SIGKILL')
      await primary.process.ended
      await noticed(parts, false)
    },
    restart: async () => {
      primary.process = (await startPrimary()).process
    },
    reconnect: async () => {
      await made.restart()
      await noticed(parts, true)
    },
  }
  await made.settled()
  for (const region of new Set(parts.map((_, at) => locations[at]?.region)))
    await untilMeshed(urlsOf(parts.filter((_, at) => locations[at]?.region === region)), READY_MS)
  return made
}

function optionsOf({ site, region, hub }: NodeLocation): string[] {
  return [...(site ? ['--site', site] : []), ...(region ? ['--region', region] : []), ...(hub ? ['--hub', 'yes'] : [])]
}

async function noticed(nodes: readonly OfficeProcess[], isReachable: boolean): Promise<void> {
  for (const { url } of nodes) {
    const has = async () => (await metric(url, 'cairn_primary_reachable')) === Number(isReachable)
    await until(has, { what: `${url} ${isReachable ? 'reaching' : 'missing'} the primary`, deadlineMs: 60_000 })
  }
}
