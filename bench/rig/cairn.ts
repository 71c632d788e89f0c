/** Starts Cairn like a user does: `cairn up` in a directory of its own, on free ports, with a process for each part. */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fleetPortOf } from '../../deploy/config/parts.js'
import { runs } from '../projects/project.js'
import { type RigProcess, start } from './child.js'
import { untilMeshed, untilSettled } from './fleet-state.js'
import { freeBase } from './ports.js'
import { killFamily } from './proc.js'
import { get, type Rest, signIn } from './rest.js'
import type { Rig } from './rig.js'
import { untilReady } from './served.js'
import { until } from './until.js'

export interface CairnOptions {
  nodes: number
  env?: Record<string, string>
  /** The data directory. Default: a new one, which is removed at the end. */
  dir?: string
  /** The administrator's password. Default: a random one. */
  password?: string
  /** Default: that of this checkout. */
  program?: string
}

/** A directory and ports; the same site can be started again. */
export interface CairnSite {
  dir: string
  port: number
  nodes: number
  primary: string
  /** URLs of the nodes, in order. */
  edges: string[]
  env: NodeJS.ProcessEnv
  password: string
  program: string
}

export interface Cairn extends CairnSite {
  process: RigProcess
  rest: Rest
  /** Process id of node `i`, counted from 0. */
  nodePid(i: number): Promise<number>
  primaryPid(): Promise<number>
  /** Waits until all nodes have applied the primary's log. */
  settled(deadlineMs?: number): Promise<void>
  /** Waits until every node is connected to every other. */
  meshed(): Promise<void>
}

export const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))

/** Builds another checkout, and returns its program. */
export async function programOf(checkout: string): Promise<string> {
  await runs(process.execPath, ['deploy/start.mjs', '--version'], { cwd: checkout })
  return join(checkout, 'dist', 'deploy', 'cairn.js')
}

/** Long, because the primary first signs all records that `fill` added. */
const START_MS = 900_000

async function site(rig: Rig, options: CairnOptions): Promise<CairnSite> {
  const { nodes, env = {}, program = PROGRAM, password = randomBytes(12).toString('hex') } = options
  const dir = options.dir ?? join(await rig.directory(), 'data')
  const port = await freeBase(nodes + 1)
  const url = (i: number) => `http://127.0.0.1:${port + i}`
  return {
    dir,
    port,
    nodes,
    primary: url(0),
    edges: Array.from({ length: nodes }, (_, i) => url(i + 1)),
    env: { ...process.env, CAIRN_ADMIN_PASSWORD: password, CAIRN_LOG_LEVEL: 'warn', ...env },
    password,
    program,
  }
}

/** Returns when every part answers /ready. */
export async function up(rig: Rig, place: CairnSite): Promise<RigProcess> {
  const { dir, port, nodes, primary, edges, env, program } = place
  rig.onClose(() => killFamily(dir))
  const args = [program, 'up', '--no-mirrors', '--nodes', String(nodes), '--port', String(port), '--data', dir]
  const child = await start(rig, process.execPath, args, { env })
  await untilReady(
    child,
    [primary, ...edges].map((url) => `${url}/ready`),
    START_MS,
  )
  return child
}

export async function startCairn(rig: Rig, options: CairnOptions): Promise<Cairn> {
  const place = await site(rig, options)
  const child = await up(rig, place)
  await repositoriesExist(place)
  return signedIn(place, child)
}

/** Starts Cairn with the data of an earlier start, on new ports. */
export async function resumeCairn(rig: Rig, options: Required<Omit<CairnOptions, 'program'>>): Promise<Cairn> {
  const place = await site(rig, options)
  for (let i = 1; i <= place.nodes; i++) await pointAtPrimary(join(place.dir, `node-${i}`, 'identity.json'), place)
  return signedIn(place, await up(rig, place))
}

/** A node remembers the address at which it has joined. A node that has not joined yet has no such file. */
async function pointAtPrimary(identityFile: string, { port }: CairnSite): Promise<void> {
  const text = await readFile(identityFile, 'utf8').catch(() => undefined)
  const url = `https://127.0.0.1:${fleetPortOf(port)}`
  if (text !== undefined) await writeFile(identityFile, JSON.stringify({ ...JSON.parse(text), url }))
}

async function signedIn(place: CairnSite, child: RigProcess): Promise<Cairn> {
  const rest = await signIn(place.primary, place.password)
  const cairn: Cairn = {
    ...place,
    process: child,
    rest,
    nodePid: (i) => pidFrom(join(place.dir, `node-${i + 1}.pid`)),
    primaryPid: () => pidFrom(join(place.dir, 'primary.pid')),
    settled: (deadlineMs) => untilSettled(place.primary, place.edges, deadlineMs),
    meshed: () => untilMeshed(place.edges),
  }
  await rest.onDemand()
  await cairn.settled(START_MS)
  return cairn
}

async function repositoriesExist({ primary }: CairnSite): Promise<void> {
  const present = async () => {
    const { body } = await get(`${primary}/api/v1/repositories`)
    const listed = body.toString('utf8')
    return listed.includes('"npm-local"') && listed.includes('"generic-local"')
  }
  await until(present, { what: 'the quickstart repositories existing', deadlineMs: 30_000 })
}

async function pidFrom(path: string): Promise<number> {
  const pid = Number((await readFile(path, 'utf8')).trim())
  if (!Number.isInteger(pid) || pid <= 0) throw new Error(`${path} holds no process id`)
  return pid
}
