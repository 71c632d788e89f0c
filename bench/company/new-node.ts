/**
 * A new node and `cairn run`, from the start of the program to the end of a real `npm install` with an empty cache. The install goes through
 * the private virtual repository, with a token. The new node then goes on until it has everything, which shows its peak memory.
 * The peak memory includes the tables that LevelDB has mapped.
 *
 * The first install misses its aim. The node's start and npm itself take about four seconds together, and a new process must still compile
 * its code and ask the primary for every record and file. Before it answers, a node also takes in all users, tokens and repositories, of
 * which the million has ten times as many. `cairn run` then lists all repositories, to choose one for each format.
 */
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ALLOCATOR } from '../../deploy/allocator.js'
import type { Context, Row } from '../bench.js'
import { runs } from '../projects/project.js'
import { PROGRAM } from '../rig/cairn.js'
import { untilIdle } from '../rig/fleet-state.js'
import { freePort } from '../rig/ports.js'
import { cpuSeconds, memory } from '../rig/proc.js'
import { metric } from '../rig/rest.js'
import { Rig } from '../rig/rig.js'
import { serve } from '../rig/served.js'
import { until } from '../rig/until.js'
import { median } from '../statistics.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'

const DEPENDENCIES = 20
const MOST_SECONDS = 5
const MOST_MIB = 384
const MIB = 1024 ** 2
const LOADING_MS = 3_600_000
const QUIET = ['--no-audit', '--no-fund', '--no-update-notifier', '--ignore-scripts', '--loglevel=error']

export const newNode: CompanyPart = {
  name: 'new-node',
  async run(company, context) {
    const { cairn } = company
    const isMade = async () => ((await metric(cairn.primary, 'cairn_snapshot_number')) ?? 0) > 0
    // A hundredth of the company is too small for a baseline.
    if (!context.quick) await until(isMade, { what: 'a baseline', deadlineMs: LOADING_MS, everyMs: 1000 })
    await untilQuiet(company)
    const rig = new Rig()
    try {
      return [...(await joining(company, { ...context, rig })), await building(company, { ...context, rig })]
    } finally {
      await rig.close()
    }
  },
}

async function joining(company: Company, { rig, say }: Context): Promise<Row[]> {
  const { cairn } = company
  const token = await admit(company, rig, { name: 'new' })
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const [data, project] = [await rig.directory(), await projectOf(company, rig)]
  const args = [PROGRAM, 'node', '--join', token, '--data', data, '--host', '127.0.0.1', '--port', String(port)]
  const elapsed = stopwatch()
  // The first line of the program sets these variables, but only if it is run as a command.
  const env = { ...ALLOCATOR, ...cairn.env, CAIRN_MDNS: 'no' }
  const node = await serve(rig, { command: process.execPath, args, env, ready: `${url}/ready`, deadlineMs: LOADING_MS })
  const ready = elapsed()
  let own = 0
  const sample = async () => {
    own = Math.max(own, (await memory(node.pid)).own)
  }
  const sampling = setInterval(() => void sample().catch(() => undefined), 100)
  rig.onClose(async () => clearInterval(sampling))
  await install(company, project, url)
  const installed = elapsed()
  say('the new node loads its records')
  const isLoaded = async () => (await metric(url, 'cairn_records_borrowed')) === 0
  await until(isLoaded, { what: 'the new node having all records', deadlineMs: LOADING_MS, everyMs: 500 })
  const loaded = elapsed()
  await untilIdle([node.pid])
  const [{ peak }, used = Number.NaN] = [await memory(node.pid), await cpuSeconds(node.pid)]
  await node.stop()
  const alone = await projectOf(company, rig)
  const direct = stopwatch()
  await install(company, alone, cairn.primary)
  return [
    {
      what: 'a new node until the first install has ended',
      value: installed,
      unit: 's',
      must: { be: 'at most', value: MOST_SECONDS },
      raw: {
        'ready, s': [ready],
        'the same install at the primary, s': [direct()],
        packages: [await packagesIn(project)],
      },
      notes: ['The node loads its records meanwhile, on the same cores as npm and the primary.'],
    },
    {
      what: 'a new node until it can serve without the primary',
      value: loaded,
      unit: 's',
      raw: { 'processor time until it is idle, s': [used] },
      notes: ['After that, it fetches the history of the log and makes its catalogue for searches.'],
    },
    {
      what: 'peak memory of a new node until it is idle',
      value: peak / MIB,
      unit: 'MiB',
      must: { be: 'at most', value: MOST_MIB },
      raw: {},
      notes: ['This includes the program, and the tables of LevelDB, which it maps into memory when it reads them.'],
    },
    {
      what: 'the same without mapped files, which the system can take back',
      value: own / MIB,
      unit: 'MiB',
      raw: {},
      notes: ['The highest of ten samples a second.'],
    },
  ]
}

async function building(company: Company, { rig, quick }: Context): Promise<Row> {
  const { cairn, plan } = company
  const env = {
    CAIRN_JOIN: await admit(company, rig, { name: 'builds', ephemeral: {} }),
    CAIRN_TOKEN: cairn.rest.authorization.replace('Bearer ', ''),
    CAIRN_URL: cairn.primary,
    CAIRN_MDNS: 'no',
  }
  const primary = await cairn.primaryPid()
  const seconds: number[] = []
  const costs: number[] = []
  for (let i = 0; i < (quick ? 1 : 3); i++) {
    const cwd = await projectOf(company, rig)
    const npm = `exec npm install --registry "$CAIRN_URL/repository/${plan.virtual.key}/" --cache cache ${QUIET.join(' ')}`
    const [before = Number.NaN, elapsed] = [await cpuSeconds(primary), stopwatch()]
    await runs(process.execPath, [PROGRAM, 'run', '--repository', plan.virtual.key, '--', 'bash', '-c', npm], {
      cwd,
      env,
    })
    seconds.push(elapsed())
    costs.push(((await cpuSeconds(primary)) ?? Number.NaN) - before)
    await packagesIn(cwd)
  }
  return {
    what: '`cairn run -- npm install`, from start to end',
    value: median(seconds),
    unit: 's',
    must: { be: 'at most', value: MOST_SECONDS },
    raw: { seconds, 'processor time of the primary, s': costs },
    notes: ['The time includes recording the build, and stopping the node.'],
  }
}

/** Returns a join token or a join key. Its member is removed when the rig closes. */
async function admit({ cairn }: Company, rig: Rig, draft: object): Promise<string> {
  const headers = { authorization: cairn.rest.authorization, 'content-type': 'application/json' }
  const reply = await fetch(`${cairn.primary}/api/v1/edge-nodes`, {
    method: 'POST',
    headers,
    body: JSON.stringify(draft),
  })
  if (!reply.ok) throw new Error(`no node was admitted: ${await reply.text()}`)
  const { id, join_token: token } = (await reply.json()) as { id: string; join_token: string }
  rig.onClose(() => cairn.rest.send('DELETE', `/api/v1/edge-nodes/${id}`, new Uint8Array(0)))
  return token
}

/** A folder with a package.json that depends on packages from several members of the virtual repository. */
async function projectOf({ plan }: Company, rig: Rig): Promise<string> {
  const offered = plan.packages.filter(({ repository }) => plan.virtual.members.includes(repository))
  const dependencies = Object.fromEntries(offered.slice(-DEPENDENCIES).map(({ name }) => [name, '^1.0.0']))
  const folder = await rig.directory()
  await writeFile(join(folder, 'package.json'), JSON.stringify({ name: 'app', version: '1.0.0', dependencies }))
  return folder
}

async function install({ cairn, plan }: Company, cwd: string, url: string): Promise<void> {
  const registry = `${url}/repository/${plan.virtual.key}/`
  const token = cairn.rest.authorization.replace('Bearer ', '')
  await writeFile(join(cwd, '.npmrc'), `${registry.replace('http:', '')}:_authToken=${token}\n`)
  await runs('npm', ['install', '--registry', registry, '--cache', 'cache', ...QUIET], { cwd })
}

/** Throws if the install has left fewer packages than the project names. */
async function packagesIn(project: string): Promise<number> {
  const { length } = (await readdir(join(project, 'node_modules'))).filter((name) => !name.startsWith('.'))
  if (length < DEPENDENCIES) throw new Error(`npm has installed only ${length} packages`)
  return length
}

/** Returns a function that tells the seconds since now. */
function stopwatch(): () => number {
  const startedAt = performance.now()
  return () => (performance.now() - startedAt) / 1000
}
