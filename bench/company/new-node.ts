/**
 * A new node, a node that may hold only a few repositories, and `cairn run`, from the start of the program until they are ready, and to the
 * end of a real `npm install` with an empty cache. The install goes through the private virtual repository, with a token. The two nodes then
 * go on until they have everything, which shows their peak memory and their disk.
 *
 * The time until a node is ready does not depend on the number of versions. Loading and compiling 10 MB of code takes nearly half of it.
 * Most of the rest goes into users, tokens, grants and repositories, of which the million has 41,000 and which every node takes in. The
 * first install adds npm's own time, and a question to the primary for every record and file.
 *
 * With these records, a node's live heap is 68 MB. While it loads, V8 adds a quarter for old garbage and 64 MB for the young
 * generation. About 75 MB are native memory, and 60 to 95 MB are the program's and LevelDB's mapped files. The peak
 * comes afterwards, and does not follow the number of versions either: the catalogue reads the package with 10,000 versions and the image
 * with 20,000 tags as a whole, which adds more than 40 MB to the live heap.
 */
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ALLOCATOR } from '../../deploy/allocator.js'
import type { Context, Measured, Row } from '../bench.js'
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
const READY_SECONDS = 3
const MOST_MIB = 384
const MIB = 1024 ** 2
const LOADING_MS = 3_600_000
const QUIET = ['--no-audit', '--no-fund', '--no-update-notifier', '--ignore-scripts', '--loglevel=error']

/** What a new node has cost when it has loaded everything and is idle. */
interface NodeCosts {
  /** Seconds from the start of its program. */
  ready: number
  loaded: number
  processorSeconds: number
  /** In MiB. */
  peak: number
  peakWithoutFiles: number
  disk: number
}

export const newNode: CompanyPart = {
  name: 'new-node',
  async run(company, context) {
    const { cairn } = company
    const isMade = async () => ((await metric(cairn.primary, 'cairn_snapshot_number')) ?? 0) > 0
    // A hundredth of the company is too small for a baseline.
    if (!context.quick) await until(isMade, { what: 'a baseline', deadlineMs: LOADING_MS, everyMs: 1000 })
    const rig = new Rig()
    try {
      const own = { ...context, rig }
      return [...(await joining(company, own)), ...(await limited(company, own)), ...(await building(company, own))]
    } finally {
      await rig.close()
    }
  },
}

async function joining(company: Company, context: Context): Promise<Row[]> {
  const { rig } = context
  const project = await projectOf(company, rig)
  let installed = Number.NaN
  const costs = await costsOf(company, context, { name: 'new' }, async (url, elapsed) => {
    await install(company, project, url)
    installed = elapsed()
  })
  const alone = await projectOf(company, rig)
  const direct = stopwatch()
  await install(company, alone, company.cairn.primary)
  return [
    readyRow('a new node until it is ready for the first install', [costs.ready]),
    {
      what: 'a new node until the first install has ended',
      value: installed,
      unit: 's',
      must: { be: 'at most', value: MOST_SECONDS },
      raw: { 'the same install at the primary, s': [direct()], packages: [await packagesIn(project)] },
      notes: ['The node loads its records meanwhile, on the same cores as npm and the primary.'],
    },
    ...costRows('a new node', costs),
  ]
}

/** The node may hold one repository of each format, from the middle of the long tail. */
async function limited(company: Company, context: Context): Promise<Row[]> {
  const { plan } = company
  const byFormat = Map.groupBy(plan.repositories, ({ format }) => format)
  const held = [...byFormat.values()].flatMap((all) => all[all.length >> 1] ?? [])
  const packages = plan.packages.filter(({ repository }) => held.includes(repository))
  const versions = packages.reduce((sum, one) => sum + one.versions, 0)
  const costs = await costsOf(company, context, { name: 'limited', repositories: held.map(({ key }) => key) })
  const node = `a node for ${held.length} repositories`
  return [
    readyRow(`${node} until it is ready for the first install`, [costs.ready]),
    ...costRows(node, costs).map((row) => ({ ...row, raw: { ...row.raw, 'its versions': [versions] } })),
  ]
}

/** Runs a new node until it is idle. `use` is called as soon as it is ready. */
async function costsOf(
  company: Company,
  { rig, say }: Context,
  draft: { name: string; repositories?: string[] },
  use?: (url: string, elapsed: () => number) => Promise<void>,
): Promise<NodeCosts> {
  const token = await admit(company, rig, draft)
  const [port, data] = [await freePort(), await rig.directory()]
  const url = `http://127.0.0.1:${port}`
  const args = [PROGRAM, 'node', '--join', token, '--data', data, '--host', '127.0.0.1', '--port', String(port)]
  await untilQuiet(company)
  const elapsed = stopwatch()
  // The first line of the program sets these variables, but only if it is run as a command.
  const env = { ...ALLOCATOR, ...company.cairn.env, CAIRN_MDNS: 'no' }
  const node = await serve(rig, { command: process.execPath, args, env, ready: `${url}/ready`, deadlineMs: LOADING_MS })
  const ready = elapsed()
  let own = 0
  const sample = async () => {
    own = Math.max(own, (await memory(node.pid)).own)
  }
  const sampling = setInterval(() => void sample().catch(() => undefined), 100)
  rig.onClose(async () => clearInterval(sampling))
  await use?.(url, elapsed)
  say(`the ${draft.name} node loads its records`)
  const isLoaded = async () => (await metric(url, 'cairn_records_borrowed')) === 0
  await until(isLoaded, { what: 'the new node having all records', deadlineMs: LOADING_MS, everyMs: 500 })
  const loaded = elapsed()
  await untilIdle([node.pid, await company.cairn.primaryPid()])
  const [{ peak }, processorSeconds = Number.NaN] = [await memory(node.pid), await cpuSeconds(node.pid)]
  clearInterval(sampling)
  await node.stop()
  const disk = (await bytesIn(join(data, 'replica'))) + (await bytesIn(join(data, 'catalogue')))
  return { ready, loaded, processorSeconds, peak: peak / MIB, peakWithoutFiles: own / MIB, disk: disk / MIB }
}

function readyRow(what: string, seconds: number[]): Row {
  const must = { be: 'at most', value: READY_SECONDS } as const
  return { what, value: median(seconds), unit: 's', must, raw: { seconds }, notes: [] }
}

function costRows(node: string, costs: NodeCosts): Measured[] {
  return [
    {
      what: `${node} until it can serve without the primary`,
      value: costs.loaded,
      unit: 's',
      raw: { 'processor time until it is idle, s': [costs.processorSeconds] },
      notes: ['After that, it fetches the history of the log and makes its catalogue for searches.'],
    },
    {
      what: `peak memory of ${node} until it is idle`,
      value: costs.peak,
      unit: 'MiB',
      must: { be: 'at most', value: MOST_MIB },
      raw: {},
      notes: ['This includes the program, and the tables of LevelDB, which it maps into memory when it reads them.'],
    },
    {
      what: `peak memory of ${node} without mapped files, which the system can take back`,
      value: costs.peakWithoutFiles,
      unit: 'MiB',
      raw: {},
      notes: ['The highest of ten samples a second.'],
    },
    {
      what: `disk of ${node}, for its records, log and catalogue`,
      value: costs.disk,
      unit: 'MiB',
      raw: {},
      notes: [],
    },
  ]
}

async function building(company: Company, { rig, quick }: Context): Promise<Row[]> {
  const { cairn, plan } = company
  const env = {
    ...ALLOCATOR,
    CAIRN_JOIN: await admit(company, rig, { name: 'builds', ephemeral: {} }),
    CAIRN_TOKEN: cairn.rest.authorization.replace('Bearer ', ''),
    CAIRN_URL: cairn.primary,
    CAIRN_MDNS: 'no',
  }
  // The parent of the shell is `cairn run`, which has the node in its process.
  const script = [
    ': > started',
    `npm install --registry "$CAIRN_URL/repository/${plan.virtual.key}/" --cache cache ${QUIET.join(' ')}`,
    'grep VmHWM /proc/$PPID/status | tr -dc 0-9 > peak-kib',
  ].join(' && ')
  const primary = await cairn.primaryPid()
  const builds: { ready: number; seconds: number; peak: number; cost: number }[] = []
  for (let i = 0; i < (quick ? 1 : 3); i++) {
    const cwd = await projectOf(company, rig)
    const [before = Number.NaN, startedMs, elapsed] = [await cpuSeconds(primary), Date.now(), stopwatch()]
    const args = [PROGRAM, 'run', '--repository', plan.virtual.key, '--', 'bash', '-c', script]
    await runs(process.execPath, args, { cwd, env })
    builds.push({
      seconds: elapsed(),
      cost: ((await cpuSeconds(primary)) ?? Number.NaN) - before,
      ready: ((await stat(join(cwd, 'started'))).mtimeMs - startedMs) / 1000,
      peak: Number(await readFile(join(cwd, 'peak-kib'), 'utf8')) / 1024,
    })
    await packagesIn(cwd)
  }
  const all = (figure: keyof (typeof builds)[number]) => builds.map((build) => build[figure])
  return [
    readyRow('`cairn run` until it starts its command', all('ready')),
    {
      what: '`cairn run -- npm install`, from start to end',
      value: median(all('seconds')),
      unit: 's',
      must: { be: 'at most', value: MOST_SECONDS },
      raw: { seconds: all('seconds'), 'processor time of the primary, s': all('cost') },
      notes: ['The time includes recording the build, and stopping the node.'],
    },
    {
      what: 'peak memory of `cairn run`, without its command',
      value: median(all('peak')),
      unit: 'MiB',
      must: { be: 'at most', value: MOST_MIB },
      raw: { MiB: all('peak') },
      notes: [],
    },
  ]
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

async function bytesIn(folder: string): Promise<number> {
  const files = (await readdir(folder, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile())
  const sizes = await Promise.all(files.map(async ({ parentPath, name }) => (await stat(join(parentPath, name))).size))
  return sizes.reduce((sum, size) => sum + size, 0)
}

/** Returns a function that tells the seconds since now. */
function stopwatch(): () => number {
  const startedAt = performance.now()
  return () => (performance.now() - startedAt) / 1000
}
