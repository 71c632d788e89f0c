/** The growth of a node's memory while nodes, packages, tokens and clients come and go. */
import { randomBytes } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { IDENTITY_FILE } from '../../protocol/process/settings.js'
import type { Bench, Context, Row } from '../bench.js'
import { PackageMaker } from '../load/npm-package.js'
import { load } from '../rig/load.js'
import { type Office, type OfficeProcess, office } from '../rig/office.js'
import { cpuSeconds, memory } from '../rig/proc.js'
import { get, metric, publishDocument } from '../rig/rest.js'
import { pause } from '../rig/until.js'
import { median } from '../statistics.js'

export const churn: Bench = {
  name: 'churn',
  title: "growth of a node's memory while nodes, packages, tokens and clients come and go",
  run,
}

const MIB = 1024 * 1024
const NODES = 3
const COLLECTED = fileURLToPath(new URL('../rig/collected.js', import.meta.url))
const CLOSED = { key: 'closed', file: 'file' }
/** Number of temporary nodes at a time. */
const NEWCOMERS = 2
const HOUR = { warmUpMs: 300_000, samples: 55, sampleMs: 60_000, roundMs: 2000, newcomerMs: 20_000 }
const MINUTES = { warmUpMs: 60_000, samples: 40, sampleMs: 6_000, roundMs: 500, newcomerMs: 5_000 }
/** Shows that the bench works. The node's caches are still filling when it ends. */
const SECONDS = { warmUpMs: 5_000, samples: 20, sampleMs: 1_500, roundMs: 500, newcomerMs: 5_000 }
/** Together larger than a node's cache of rendered pages, which holds one for each host name. */
const PAGES = 10
const PAGE_BYTES = 1_500_000
/** Number of samples at each end that are compared. */
const COMPARED = 10
/** Time for the node to run the garbage collector. */
const COLLECTING_MS = 500

async function run({ rig, quick, full, say }: Context): Promise<Row[]> {
  const { warmUpMs, samples, sampleMs, roundMs, newcomerMs } = quick ? SECONDS : full ? HOUR : MINUTES
  const env = { CAIRN_CACHE_BYTES: '32MiB', NODE_OPTIONS: `--import=${COLLECTED}` }
  const fleet = await office(rig, { nodes: NODES, env })
  const { rest, primary, nodes } = fleet
  await rest.createRepository('packages', 'npm', true)
  await rest.createRepository(CLOSED.key, 'generic', false)
  await rest.put(`/repository/${CLOSED.key}/${CLOSED.file}`, Buffer.from('x'))
  await fillPages(fleet)
  const forMs = warmUpMs + samples * sampleMs
  const endsAt = performance.now() + forMs
  const traffic = load(
    'churn',
    {
      primary: primary.url,
      nodes: nodes.map(({ url }) => url),
      authorization: rest.authorization,
      npm: 'packages',
      generic: 'files',
      closed: CLOSED.key,
      file: CLOSED.file,
      roundMs,
      forMs,
    },
    forMs + 60_000,
  )
  const [{ rounds, failures }, newcomers, sizes] = await Promise.all([
    traffic,
    comeAndGo(fleet, newcomerMs, endsAt, say),
    pause(warmUpMs).then(() => sampled(nodes[0], { samples, sampleMs, say })),
  ])
  const growth = (of: readonly number[]) => median(of.slice(-COMPARED)) - median(of.slice(0, COMPARED))
  const minutes = (samples * sampleMs) / 60_000
  const what = `growth of a node's memory over ${minutes} minutes of churn`
  const notes = [
    `${newcomers} nodes joined and went, ${rounds} rounds of a package, a file and a token published, read, removed, and of clients that hung up. The median of the last ${COMPARED} samples less that of the first ${COMPARED}, garbage collected before each; without pages of files.`,
    ...(failures.length > 0 ? [`${failures.length} rounds were given up, the first since ${failures[0]}.`] : []),
  ]
  return [
    {
      what,
      value: growth(sizes.resident),
      unit: 'MiB',
      must: { be: 'below', value: 5 },
      raw: { 'resident, MiB': sizes.resident, 'processor time, s': sizes.cpu },
      notes,
    },
    {
      what: `${what}, heap`,
      value: growth(sizes.heap),
      unit: 'MiB',
      raw: { 'heap and buffers, MiB': sizes.heap },
      notes,
    },
  ]
}

/** Fills the node's cache of rendered indexes, whose growth up to its limit would look like a leak. */
async function fillPages({ rest, primary, nodes, settled }: Office): Promise<void> {
  const maker = new PackageMaker(1000)
  for (let at = 0; at < PAGES; at++) {
    const path = `/repository/packages/filler-${at}`
    const notes = randomBytes(PAGE_BYTES).toString('base64')
    const document = maker.publish(`filler-${at}`, '1.0.0').toString('utf8')
    const long = document.replace('"license":"MIT"', `"license":"MIT","notes":"${notes}"`)
    await publishDocument(primary.url, path, rest.authorization, Buffer.from(long))
    await settled()
    const { port } = new URL(nodes[0]?.url ?? '')
    for (const host of ['127.0.0.1', 'localhost']) await get(`http://${host}:${port}${path}`)
  }
}

/** Returns the number of nodes that joined. Some are removed while they run, some after they were killed, and some are never removed. */
async function comeAndGo(fleet: Office, everyMs: number, endsAt: number, say: Context['say']): Promise<number> {
  const there: OfficeProcess[] = []
  let count = 0
  for (; performance.now() < endsAt; count++) {
    const nextAt = performance.now() + everyMs
    // On a busy machine, a node may take too long to start.
    const joined = await fleet.join(`newcomer-${count}`).catch((error: Error) => say(error.message))
    if (joined) there.push(joined)
    const leaving = there.length > NEWCOMERS ? there.shift() : undefined
    if (leaving) await leave(fleet, leaving, count)
    await pause(Math.max(0, nextAt - performance.now()))
  }
  return count
}

async function leave({ rest }: Office, { process: child, data }: OfficeProcess, count: number): Promise<void> {
  const { node: id } = JSON.parse(await readFile(join(data, IDENTITY_FILE), 'utf8')) as { node: string }
  const remove = () => rest.send('DELETE', `/api/v1/edge-nodes/${id}`, new Uint8Array(0))
  if (count % 3 === 0) await remove()
  process.kill(child.pid, 'SIGKILL')
  await child.ended
  if (count % 3 === 1) await remove()
  await rm(data, { recursive: true, force: true })
}

async function sampled(
  node: OfficeProcess | undefined,
  { samples, sampleMs, say }: { samples: number; sampleMs: number; say: Context['say'] },
) {
  const sizes = { resident: [] as number[], heap: [] as number[], cpu: [] as number[] }
  const { url = '', process: child } = node ?? {}
  const pid = child?.pid ?? 0
  for (let at = 0; at < samples; at++) {
    const nextAt = performance.now() + sampleMs
    process.kill(pid, 'SIGUSR2')
    await pause(COLLECTING_MS)
    const heap = (await metric(url, 'nodejs_heap_size_used_bytes')) ?? Number.NaN
    const external = (await metric(url, 'nodejs_external_memory_bytes')) ?? Number.NaN
    sizes.heap.push((heap + external) / MIB)
    sizes.resident.push((await memory(pid)).own / MIB)
    sizes.cpu.push((await cpuSeconds(pid)) ?? Number.NaN)
    say(`sample ${at + 1}: ${sizes.resident.at(-1)?.toFixed(1)} MiB resident, ${sizes.heap.at(-1)?.toFixed(1)} in use`)
    await pause(Math.max(0, nextAt - performance.now()))
  }
  return sizes
}
