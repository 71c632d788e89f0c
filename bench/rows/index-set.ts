/** Signed indexes over a whole repository: how soon they list a new package, and what that costs as the repository grows. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { Bench, Context, Row } from '../bench.js'
import { debian, rpm, type SignedIndex } from '../projects/signed-index.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import type { IndexTool } from '../rig/index-tool.js'
import { cpuSeconds, family, memory } from '../rig/proc.js'
import { get } from '../rig/rest.js'
import { pause, until } from '../rig/until.js'
import { median } from '../statistics.js'

export const indexSets: Bench = {
  name: 'index-set',
  title:
    'a publish into a Debian or RPM repository of 20,000 packages: until the signed indexes list it, and its cost beside the usual tool',
  run,
}

export const indexSetMemory: Bench = {
  name: 'index-set-memory',
  title: 'memory of the primary while 50,000 packages arrive in a Debian or RPM repository',
  run: async (context) => [await memoryRow(context, debian), await memoryRow(context, rpm)],
}

const SIZES = [1000, 5000, 20_000]
const ROUNDS = 7
const [BURST, CLIENTS] = [1000, 8]
/** Between two generations, so that a publish does not wait for the one before. */
const REST_MS = 1200
const DEADLINE_MS = 60_000
const MIB = 1024 * 1024

interface Costs {
  primaryMs: number[]
  nodeMs: number[]
  cpuMs: number[]
  rivalMs: number[]
}

async function run(context: Context): Promise<Row[]> {
  return [...(await compare(context, debian)), ...(await compare(context, rpm))]
}

async function compare({ rig, quick, say }: Context, kind: SignedIndex): Promise<Row[]> {
  const cairn = await startCairn(rig, { nodes: 1 })
  await cairn.rest.createRepository(keyOf(kind), kind.format, true)
  const rival = await kind.rival.open(rig)
  const folder = await rig.directory()
  const costs = new Map<number, Costs>()
  let present = 0
  const grow = async (size: number): Promise<string[]> => {
    say(`${kind.name}: ${size} packages`)
    const names = Array.from({ length: size - present }, (_, i) => `package-${present + i}`)
    await publish(cairn, kind, names)
    present = size
    return names
  }
  for (const size of quick ? SIZES.slice(0, 2) : SIZES) {
    await rival?.include(await written(folder, kind, await grow(size)))
    costs.set(size, await measure(cairn, kind, rival, folder, size))
  }
  const rows = rowsOf(costs, kind, rival !== undefined)
  if (kind === debian) rows.push(await burst(cairn))
  await cairn.process.stop()
  return rows
}

async function measure(
  cairn: Cairn,
  kind: SignedIndex,
  rival: IndexTool | undefined,
  folder: string,
  size: number,
): Promise<Costs> {
  const costs: Costs = { primaryMs: [], nodeMs: [], cpuMs: [], rivalMs: [] }
  for (let round = 0; round < ROUNDS; round++) {
    const name = `round-${size}-${round}`
    await pause(REST_MS)
    const sides = await Promise.all(
      [cairn.primary, cairn.edges[0] ?? ''].map(async (url) => ({ url, old: await etagOf(url, kind) })),
    )
    const before = await cpuOf(cairn)
    const startedMs = performance.now()
    await publish(cairn, kind, [name])
    const [atPrimary = 0, atNode = 0] = await Promise.all(
      sides.map(async ({ url, old }) => {
        const isNew = async () => (await etagOf(url, kind)) !== old
        await until(isNew, { what: 'a new generation', deadlineMs: DEADLINE_MS, everyMs: 5 })
        return performance.now() - startedMs
      }),
    )
    costs.primaryMs.push(atPrimary)
    costs.nodeMs.push(atNode)
    costs.cpuMs.push((await cpuOf(cairn)) - before)
    if (rival) costs.rivalMs.push(1000 * (await rival.include(await written(folder, kind, [name]))))
  }
  return costs
}

/** Clients see at most one generation of a Debian suite a second, and the last one lists everything. */
async function burst(cairn: Cairn): Promise<Row> {
  const names = Array.from({ length: BURST }, (_, i) => `burst-${i}`)
  const seen = new Set([await etagOf(cairn.primary, debian)])
  const startedMs = performance.now()
  let isComplete = false
  const watching = until(
    async () => {
      seen.add(await etagOf(cairn.primary, debian))
      return isComplete
    },
    { what: 'the end of the burst', deadlineMs: 5 * DEADLINE_MS, everyMs: 20 },
  )
  await publish(cairn, debian, names)
  const lists = async () => {
    const packages = gunzipSync(
      (await get(`${cairn.primary}/repository/${keyOf(debian)}/dists/stable/main/binary-amd64/Packages.gz`)).body,
    ).toString()
    return names.every((name) => packages.includes(`Package: ${name}\n`))
  }
  await until(lists, { what: 'a complete index', deadlineMs: DEADLINE_MS, everyMs: 200 })
  isComplete = true
  await watching
  const seconds = (performance.now() - startedMs) / 1000
  return {
    what: `generations a second while ${CLIENTS} clients publish ${BURST} packages`,
    value: (seen.size - 1) / seconds,
    unit: '/s',
    must: { be: 'at most', value: 1 },
    raw: { generations: [seen.size - 1], seconds: [seconds] },
    notes: ['The last generation lists all of them.'],
  }
}

function rowsOf(costs: ReadonlyMap<number, Costs>, { name, rival }: SignedIndex, hasRival: boolean): Row[] {
  const sizes = [...costs.keys()]
  const of = (size: number, key: keyof Costs) => costs.get(size)?.[key] ?? []
  const most = sizes.at(-1) ?? 0
  const where = `into ${name === 'RPM' ? 'an' : 'a'} ${name} repository of ${most.toLocaleString('en-US')} packages`
  const curve = (key: keyof Costs) => Object.fromEntries(sizes.map((size) => [`${size} packages, ms`, of(size, key)]))
  const cost = `processor time of a publish ${where} ÷ ${rival.name}`
  return [
    {
      what: `publish ${where}, until the signed index at the primary lists it`,
      value: median(of(most, 'primaryMs')) / 1000,
      unit: 's',
      must: { be: 'at most', value: 1 },
      raw: curve('primaryMs'),
      notes: [],
    },
    {
      what: `publish ${where}, until the one at a node lists it`,
      value: median(of(most, 'nodeMs')) / 1000,
      unit: 's',
      must: { be: 'at most', value: 2 },
      raw: curve('nodeMs'),
      notes: [],
    },
    {
      what: `processor time of a publish ${where} ÷ of ${sizes[0]}`,
      value: median(of(most, 'cpuMs')) / median(of(sizes[0] ?? 0, 'cpuMs')),
      unit: 'x',
      raw: curve('cpuMs'),
      notes: ['The primary and its database together.'],
    },
    hasRival
      ? {
          what: cost,
          value: median(of(most, 'cpuMs')) / median(of(most, 'rivalMs')),
          unit: 'x',
          must: { be: 'at most', value: 0.5 },
          raw: curve('rivalMs'),
          notes: [`${rival.name} signs nothing here.`],
        }
      : { what: cost, skipped: rival.missing },
  ]
}

/** The peak since the start, which includes that of receiving the packages. */
async function memoryRow({ rig, quick, say }: Context, kind: SignedIndex): Promise<Row> {
  const count = quick ? 2000 : 50_000
  const cairn = await startCairn(rig, { nodes: 1 })
  const { rss: idleBytes } = await memory(await cairn.primaryPid())
  await cairn.rest.createRepository(keyOf(kind), kind.format, true)
  say(`${kind.name}: ${count} packages`)
  await publish(
    cairn,
    kind,
    Array.from({ length: count }, (_, i) => `package-${i}`),
  )
  await pause(REST_MS)
  const { peak } = await memory(await cairn.primaryPid())
  await cairn.process.stop()
  return {
    what: `memory of the primary above idle while ${count.toLocaleString('en-US')} ${kind.name} packages arrive and are indexed`,
    value: (peak - idleBytes) / MIB,
    unit: 'MiB',
    must: { be: 'at most', value: 300 },
    raw: { 'idle MiB': [idleBytes / MIB], 'peak MiB': [peak / MIB] },
    notes: [],
  }
}

async function publish(cairn: Cairn, kind: SignedIndex, names: readonly string[]): Promise<void> {
  const left = [...names]
  const client = async () => {
    for (let name = left.pop(); name !== undefined; name = left.pop())
      await cairn.rest.put(`/repository/${keyOf(kind)}/${kind.upload(name)}`, kind.packageOf(name))
  }
  await Promise.all(Array.from({ length: CLIENTS }, client))
}

/** Files with the same packages. */
async function written(folder: string, kind: SignedIndex, names: readonly string[]): Promise<string[]> {
  const files: string[] = []
  for (const name of names) {
    const path = join(folder, kind.fileName(name))
    await writeFile(path, kind.packageOf(name))
    files.push(path)
  }
  return files
}

function keyOf({ format }: SignedIndex): string {
  return `bench-${format}`
}

async function etagOf(url: string, kind: SignedIndex): Promise<string> {
  const reply = await fetch(`${url}/repository/${keyOf(kind)}/${kind.signed}`, { method: 'HEAD' })
  return reply.headers.get('etag') ?? ''
}

/** Milliseconds of the primary and its Postgres. */
async function cpuOf(cairn: Cairn): Promise<number> {
  const pids = new Set([await cairn.primaryPid(), ...(await family(join(cairn.dir, 'primary', 'postgres')))])
  let seconds = 0
  for (const pid of pids) seconds += (await cpuSeconds(pid)) ?? 0
  return 1000 * seconds
}
