/**
 * `cairn up`: runs a primary and its nodes on one machine, each in a process of its own. `up` starts the parts that are not running, adopts
 * those that are, and stops all of them on Ctrl-C, the embedded Postgres last. A part that ends unexpectedly is reported and not restarted.
 * If `up` is killed with -9, its parts keep running, and the next `up` adopts them.
 */
import { join } from 'node:path'
import { stopEmbedded } from '../primary/database/postgres/stop.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { claimFolder, runningOn } from './claim.js'
import type { Client } from './client.js'
import { requireFreePorts, type WantedPort } from './ports.js'
import { endingSignals } from './signals.js'
import { adopt, kill, launch, type PartProcess, stop, untilReady } from './up/child.js'
import { forgetPassword, unshownPassword } from './up/first-password.js'
import type { MachineUpstream } from './up/machine-upstreams.js'
import type { PlannedPart, UpPlan } from './up/plan.js'
import { hasJoined, isPassword, joinToken, localAdministrator, quickstartRepositories } from './up/quickstart.js'
import type { Welcome } from './up/welcome.js'

export interface UpOptions {
  plan: UpPlan
  host: string
  /** Arguments for the node executable that start the program; those of the part follow. */
  program: readonly string[]
  /** Registries whose packages are passed on. */
  upstreams: readonly MachineUpstream[]
  /** First password of the administrator, if the operator chose one. */
  adminPassword: string | undefined
  ready: (welcome: Welcome) => void
  /** Prints one sentence about an event. */
  report: (sentence: string) => void
}

const NODE_END_MS = 20_000
const PRIMARY_END_MS = 90_000

/** Returns after Ctrl-C, when all parts have stopped. If the start fails, stops what was started, and throws. */
export async function up(options: UpOptions): Promise<void> {
  const { plan, report } = options
  const ending = endingSignals()
  const stopping = new AbortController()
  void ending.first.then(() => stopping.abort(new RegistryError('unavailable', 'Interrupted')))
  const claimed = await claimFolder(plan.dir)
  const adopted = (await runningParts(plan)).map(({ part }) => part)
  const atOnce = ending.second.then(() => killAll(plan))
  let spared: PlannedPart[] = []
  try {
    await Promise.race([runAll(options, stopping.signal, ending.first), atOnce])
  } catch (error) {
    if (stopping.signal.aborted) return
    spared = adopted
    throw error
  } finally {
    if (stopping.signal.aborted) report('Stopping; press Ctrl-C again to stop immediately')
    await Promise.race([endAll(plan, spared), atOnce])
    await claimed.release()
  }
}

async function runAll(options: UpOptions, signal: AbortSignal, ending: Promise<void>): Promise<void> {
  const startedMs = Date.now()
  const { plan, report } = options
  await demandPorts(plan, options.host)
  // The password is generated here, since output of the primary goes into its log file.
  const password = options.adminPassword === undefined ? await unshownPassword(plan) : undefined
  const failed = new AbortController()
  const primaryStarted = startPrimary(options, password, signal)
  primaryStarted.catch((error) => failed.abort(error))
  const either = AbortSignal.any([signal, failed.signal])
  // Nodes that have joined start without the primary. `allSettled`, since every process must be known before it can be stopped.
  const nodes = await Promise.allSettled(plan.nodes.map((node) => startNode(node, options, primaryStarted, either)))
  const { primary, client } = await primaryStarted
  const [repositories, shown] = await Promise.all([
    quickstartRepositories(client, plan.primary, options.upstreams),
    confirmed(plan.primary, password),
  ])
  const started = nodes.map((node) => (node.status === 'fulfilled' ? node.value : reject(node.reason)))
  const children = [primary, ...started].filter((child) => child !== undefined)
  const seconds = (Date.now() - startedMs) / 1000
  options.ready({ children, password: shown, repositories, program: options.program, logs: plan.logs, seconds })
  await forgetPassword(plan)
  const ended = ({ part }: PartProcess, how: string) =>
    signal.aborted || report(`${part.name} has ended (${how}); the others go on`)
  await Promise.race([ending, untilNoneRuns(plan, children, ended)])
  if (!signal.aborted) throw new RegistryError('unavailable', 'Every part has ended')
}

/** Parts that the user restarts by their own command lines count too. */
async function untilNoneRuns(
  plan: UpPlan,
  children: PartProcess[],
  onEnded: (child: PartProcess, how: string) => void,
): Promise<void> {
  for (let running = children; running.length > 0; running = await runningParts(plan))
    await Promise.all(running.map(async (child) => onEnded(child, await child.ended)))
}

async function startPrimary(
  { plan, program }: UpOptions,
  password: string | undefined,
  signal: AbortSignal,
): Promise<{ primary: PartProcess; client: Client }> {
  const primary = await launch(plan.primary, program, password === undefined ? {} : { CAIRN_ADMIN_PASSWORD: password })
  await untilReady(primary, signal)
  return { primary, client: await localAdministrator(plan.primary) }
}

/** A node that does not start is reported, since the others work without it. */
async function startNode(
  node: PlannedPart,
  options: UpOptions,
  primaryStarted: Promise<{ client: Client }>,
  signal: AbortSignal,
): Promise<PartProcess | undefined> {
  const client = (await hasJoined(node)) ? undefined : (await primaryStarted).client
  try {
    // The first node keeps a copy of everything, so that packages that nobody has requested yet survive the loss of the primary.
    const join = client && (await joinToken(client, node, node === options.plan.nodes[0]))
    const child = await launch(node, options.program, join === undefined ? {} : { CAIRN_JOIN: join })
    await untilReady(child, signal)
    return child
  } catch (error) {
    if (signal.aborted || !(error instanceof RegistryError)) throw error
    options.report(error.message)
    return undefined
  }
}

function reject(error: unknown): never {
  throw error
}

async function demandPorts(plan: UpPlan, host: string): Promise<void> {
  for (const part of [plan.primary, ...plan.nodes])
    if ((await runningOn(part.data)) === undefined) await requireFreePorts(portsOf(part, host))
}

/** All ports follow from --port. Only the primary's port for nodes has a setting of its own. */
function portsOf({ part, port, ports }: PlannedPart, host: string): WantedPort[] {
  const others = ports.map((other) => ({
    host,
    port: other,
    setting: part === 'primary' ? ('fleetPort' as const) : ('port' as const),
  }))
  return [{ host, port, setting: 'port' }, ...others]
}

async function confirmed(primary: PlannedPart, password: string | undefined): Promise<string | undefined> {
  return password !== undefined && (await isPassword(primary, password)) ? password : undefined
}

async function runningParts(plan: UpPlan): Promise<PartProcess[]> {
  const found = await Promise.all([plan.primary, ...plan.nodes].map(adopt))
  return found.filter((child) => child !== undefined)
}

async function endAll(plan: UpPlan, spared: readonly PlannedPart[]): Promise<void> {
  const nodes = plan.nodes.filter((node) => !spared.includes(node))
  await Promise.all(nodes.map((node) => stop(node, NODE_END_MS)))
  if (spared.includes(plan.primary)) return
  await stop(plan.primary, PRIMARY_END_MS)
  // Postgres is still running if its primary was killed.
  await stopEmbedded(postgresOf(plan))
}

async function killAll(plan: UpPlan): Promise<void> {
  await Promise.all([plan.primary, ...plan.nodes].map(kill))
  await stopEmbedded(postgresOf(plan), { immediate: true })
}

function postgresOf(plan: UpPlan): string {
  return join(plan.primary.data, 'postgres')
}
