/**
 * A running company: a primary with the data of a plan, and one node. The data is generated once for each directory, so a directory that
 * is kept starts again within seconds. It also keeps whatever earlier runs have added.
 */

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { BEHIND } from '../../primary/protection/who-uses/gaps.js'
import type { Context, Row } from '../bench.js'
import { type Cairn, resumeCairn, startCairn } from '../rig/cairn.js'
import { untilIdle } from '../rig/fleet-state.js'
import { get, metric } from '../rig/rest.js'
import { queryStopped } from '../rig/stopped-database.js'
import { until } from '../rig/until.js'
import { withWorker } from '../rig/worker.js'
import { fleetSteps } from './people.js'
import { type CompanyPlan, type CompanySizes, history, planCompany } from './plan.js'
import { type CompanyWriter, writeInto } from './writer.js'

/** One subject of the bench. Parts run one after another in the same company. */
export interface CompanyPart {
  name: string
  run(company: Company, context: Context): Promise<Row[]>
}

export interface Company {
  readonly plan: CompanyPlan
  /** The processes and their addresses. A restart replaces this object, and changes the ports. */
  readonly cairn: Cairn
  /** Starts the primary and the node again, with more settings if there are any. Returns when both have caught up. */
  restart(env?: Record<string, string>): Promise<void>
  /** Stops everything, lets `work` add repositories and versions, and restarts. */
  extend(work: (writer: CompanyWriter) => Promise<void>): Promise<void>
}

/** The file company.json, which marks a directory as complete. */
interface GeneratedCompany {
  sizes: CompanySizes
  /** The administrator's. */
  password: string
}

const CATCH_UP_MS = 4 * 3_600_000
/** Data that can be generated again need not survive a power cut. No measurement has these settings. */
const WHILE_GENERATING = {
  fsync: 'off',
  full_page_writes: 'off',
  wal_compression: 'off',
  shared_buffers: '3GB',
  max_wal_size: '4GB',
}

/** A directory that holds a company already keeps the sizes that it was generated with. */
export async function openCompany(context: Context, dir: string, sizes: CompanySizes): Promise<Company> {
  const generated = (await readGenerated(dir)) ?? (await generate(context, dir, sizes))
  const start = async (env: Record<string, string> = {}) => {
    const started = await resumeCairn(context.rig, { nodes: 1, env, dir: join(dir, 'data'), ...generated })
    await untilCaughtUp(started)
    return started
  }
  context.say('starting the primary and a node')
  let cairn = await start()
  return {
    plan: planCompany(generated.sizes),
    get cairn() {
      return cairn
    },
    async restart(env) {
      await cairn.process.stop()
      cairn = await start(env)
    },
    async extend(work) {
      await cairn.process.stop()
      await writeInto(join(cairn.dir, 'primary'), work)
      cairn = await start()
      await cairn.process.stop()
      await skipInventory(cairn)
      cairn = await start()
    },
  }
}

/** Waits for the checks that a node makes after its start, which take minutes at a million versions, and for all other background work. */
export async function untilQuiet({ cairn }: Company): Promise<void> {
  await untilIdle([...(await withWorker(await cairn.primaryPid())), await cairn.nodePid(0)])
}

/** Restarts the company with a node that has no files in its cache. */
export async function restartCold(company: Company, env?: Record<string, string>): Promise<void> {
  await company.cairn.process.stop()
  await rm(join(company.cairn.dir, 'node-1', 'cache'), { recursive: true, force: true })
  await company.restart(env)
}

/**
 * The primary looks inside each new version for bundled packages, and rests between two of them. For a generated company that would go on
 * for hours beside every measurement, so the queue of the stopped primary is emptied.
 */
async function skipInventory(cairn: Cairn): Promise<void> {
  await queryStopped(cairn, 'truncate unread_image')
}

async function readGenerated(dir: string): Promise<GeneratedCompany | undefined> {
  const text = await readFile(join(dir, 'company.json'), 'utf8').catch(() => undefined)
  return text === undefined ? undefined : (JSON.parse(text) as GeneratedCompany)
}

async function generate({ rig, say }: Context, dir: string, sizes: CompanySizes): Promise<GeneratedCompany> {
  await mkdir(dir, { recursive: true })
  const empty = await startCairn(rig, { nodes: 0, dir: join(dir, 'data') })
  await empty.process.stop()
  say(`generating ${sizes.versions.toLocaleString('en-US')} versions`)
  const plan = planCompany(sizes)
  // The writer and the primary each adopt the server that is running, and stop it.
  const startPostgres = () => openEmbedded(join(empty.dir, 'primary', 'postgres'), { settings: WHILE_GENERATING })
  await startPostgres()
  await writeInto(join(empty.dir, 'primary'), async (writer) => {
    await writer.configure(fleetSteps(plan))
    await writer.publish(history(plan))
  })
  say('letting the primary sign and follow the log')
  await startPostgres()
  const primary = await resumeCairn(rig, { nodes: 0, env: {}, dir: empty.dir, password: empty.password })
  await untilCaughtUp(primary)
  await primary.process.stop()
  await skipInventory(primary)
  const generated = { sizes, password: empty.password }
  await writeFile(join(dir, 'company.json'), JSON.stringify(generated), { mode: 0o600 })
  return generated
}

/** Waits until the node and the primary's followers have taken in the whole log. */
async function untilCaughtUp(cairn: Cairn): Promise<void> {
  await cairn.settled(CATCH_UP_MS)
  const isFollowed = async () => {
    if ((await metric(cairn.primary, 'cairn_log_follower_lag')) !== 0) return false
    // Two followers read new repositories as a whole, and their lag does not show that.
    const { authorization } = cairn.rest
    const { body } = await get(`${cairn.primary}/api/v1/who-uses?q=anything&format=npm`, { authorization })
    return !body.includes(BEHIND.reason)
  }
  let hasEnded = false
  void cairn.process.ended.then(() => {
    hasEnded = true
  })
  const alive = () => {
    if (hasEnded) throw new Error(`Cairn has ended: ${cairn.process.lastWords()}`)
  }
  await until(isFollowed, { what: 'the followers catching up', deadlineMs: CATCH_UP_MS, everyMs: 500, alive })
}
