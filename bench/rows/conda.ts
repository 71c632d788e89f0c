/** Large conda channels: an install through a node, the memory of a filtered mirror, and a publish. bench/README.md lists the options. */
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { condaOf, unpackedBody } from '../../test/support/conda-package.js'
import type { Bench, Context, Row } from '../bench.js'
import { runs } from '../projects/project.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { SPEC, SUBDIR, startCondaChannel } from '../rig/conda-channel.js'
import { memory } from '../rig/proc.js'
import { get } from '../rig/rest.js'
import { until } from '../rig/until.js'
import { median, pairs } from '../statistics.js'

export const conda: Bench = {
  name: 'conda',
  title: 'large conda channels: an install through a node, the memory of a filtered mirror, a publish',
  run,
}

const { CAIRN_BENCH_CONDA_UPSTREAM: UPSTREAM, CAIRN_BENCH_CONDA_SPECS: SPECS = UPSTREAM ? 'python numpy' : SPEC } =
  process.env
const MICROMAMBA = fileURLToPath(new URL('../../../.build/clients/bin/micromamba', import.meta.url))
const [SHARDED, WHOLE] = ['repodata_shards.msgpack.zst', 'repodata.json.zst']
const RULES = {
  minimum_age_days: 14,
  blocked: [
    { name: 'r-*', reason: 'Not used' },
    { name: 'python', versions: '<3.9', reason: 'Too old' },
  ],
}
const MIB = 1024 ** 2
const PUBLISHERS = 16

async function run(context: Context): Promise<Row[]> {
  const rows: Row[] = []
  for (const [section, measure] of Object.entries({ install, mirror, publish }))
    if (process.env.CAIRN_BENCH_PARTS?.split(',').includes(section) ?? true)
      rows.push(...(await measure(context)).map((row) => ({ ...row, section })))
  return rows
}

async function startMirror(
  { rig, quick }: Context,
  rules: object,
): Promise<{ cairn: Cairn; upstream: string; note: string }> {
  const builds = Number(process.env.CAIRN_BENCH_CONDA_BUILDS ?? (quick ? 5000 : 700_000))
  const upstream = UPSTREAM ?? (await startCondaChannel(rig, builds))
  const cairn = await startCairn(rig, { nodes: 1, env: { CAIRN_UPSTREAM_ALLOW: new URL(upstream).hostname } })
  await cairn.rest.createRepository('far', 'conda', true, { repo_type: 'remote', upstream_url: upstream, ...rules })
  await cairn.settled()
  const note = UPSTREAM
    ? 'The upstream was a real channel.'
    : `The upstream was generated, with ${builds} builds and no shards.`
  return { cairn, upstream, note }
}

/** Reads an index of both subdirs of the mirror, and returns the seconds. A first request may time out while the upstream is being read. */
async function readIndexes(server: string | undefined, index: string): Promise<number> {
  const startedAt = performance.now()
  for (const subdir of ['noarch', SUBDIR]) {
    const url = `${server}/repository/far/${subdir}/${index}`
    await until(() => get(url).then(Boolean), { what: `an answer from ${url}`, deadlineMs: 900_000, everyMs: 1000 })
  }
  return (performance.now() - startedAt) / 1000
}

async function install(context: Context): Promise<Row[]> {
  const what = `micromamba create ${SPECS}: through a warm node ÷ straight from the upstream`
  if (!existsSync(MICROMAMBA)) return [{ what, skipped: 'micromamba is not installed: .ci/format-clients' }]
  const { cairn, upstream, note } = await startMirror(context, {})
  const create = async (channel: string): Promise<number> => {
    const cwd = await context.rig.directory()
    const env = {
      HOME: cwd,
      XDG_CACHE_HOME: cwd,
      MAMBA_ROOT_PREFIX: join(cwd, 'root'),
      CONDA_PKGS_DIRS: join(cwd, 'pkgs'),
    }
    const options = [
      '--yes',
      '--no-rc',
      '--name',
      'bench',
      '--platform',
      SUBDIR,
      '--override-channels',
      '--channel',
      channel,
    ]
    const startedAt = performance.now()
    await runs(MICROMAMBA, ['create', ...options, ...SPECS.split(' ')], { cwd, env })
    const seconds = (performance.now() - startedAt) / 1000
    await rm(cwd, { recursive: true })
    return seconds
  }
  const throughNode = () => create(`${cairn.edges[0]}/repository/far`)
  await readIndexes(cairn.edges[0], SHARDED)
  await throughNode()
  const { ours, theirs, ratios } = await pairs(context.quick ? 2 : 5, throughNode, () => create(upstream))
  const raw = { 'node s': ours, 'upstream s': theirs, ratio: ratios }
  const notes = [note, 'The client starts each run with empty caches.']
  return [{ what, value: median(ratios), unit: 'x', must: { be: 'below', value: 1 }, raw, notes }]
}

async function mirror(context: Context): Promise<Row[]> {
  const { cairn, note } = await startMirror(context, RULES)
  const machines = [
    { name: 'primary', url: cairn.primary, pid: await cairn.primaryPid() },
    { name: 'node', url: cairn.edges[0], pid: await cairn.nodePid(0) },
  ]
  // Resets the peaks, which the start has set.
  for (const { pid } of machines) await writeFile(`/proc/${pid}/clear_refs`, '5')
  const idle = await Promise.all(machines.map(async (one) => ({ ...one, ...(await memory(one.pid)) })))
  const rows: Row[] = []
  for (const { name, url, pid, rss } of idle) {
    const raw = {
      'idle MiB': [rss / MIB],
      'sharded indexes s, first and second time': [await readIndexes(url, SHARDED), await readIndexes(url, SHARDED)],
      'MiB above idle until then': [((await memory(pid)).peak - rss) / MIB],
      'full indexes s, first and second time': [await readIndexes(url, WHOLE), await readIndexes(url, WHOLE)],
      'full index MiB': [(await get(`${url}/repository/far/${SUBDIR}/${WHOLE}`)).body.length / MIB],
    }
    rows.push({
      what: `peak memory of the ${name} above idle while ${SUBDIR} and noarch are mirrored and filtered`,
      value: ((await memory(pid)).peak - rss) / MIB,
      unit: 'MiB',
      must: { be: 'at most', value: 200 },
      raw,
      notes: [note, 'The rules are a minimum age, blocked names and blocked versions.'],
    })
  }
  return rows
}

async function publish({ rig, quick, say }: Context): Promise<Row[]> {
  const count = Number(process.env.CAIRN_BENCH_CONDA_PACKAGES ?? (quick ? 500 : 20_000))
  const cairn = await startCairn(rig, { nodes: 1 })
  await cairn.rest.createRepository('own', 'conda', true)
  let published = 0
  const publishNext = async (): Promise<string> => {
    const name = `plant${published++}`
    const { path, bytes } = condaOf({ name })
    await cairn.rest.put(`/repository/own/${path}`, bytes)
    return name
  }
  const fill = async (): Promise<void> => {
    while (published < count) await publishNext()
  }
  say(`Publishing ${count} conda packages`)
  await Promise.all(Array.from({ length: PUBLISHERS }, fill))
  await cairn.settled()
  const ms: number[] = []
  for (let round = 0; round < 6; round++) {
    const startedAt = performance.now()
    const name = await publishNext()
    await until(() => isListed(`${cairn.edges[0]}/repository/own`, name), {
      what: `listing ${name}`,
      deadlineMs: 120_000,
    })
    ms.push(performance.now() - startedAt)
  }
  const what = `publish into a channel with ${count} packages until a node lists it in the sharded and the full index`
  const raw = { ms: ms.slice(1), 'ms when the node has rendered no index yet': ms.slice(0, 1) }
  const notes = ['Each package has a name of its own.']
  return [{ what, value: median(raw.ms), unit: 'ms', must: { be: 'at most', value: 1000 }, raw, notes }]
}

/** Searches the indexes, because parsing them here would take longer than the node takes to render them. */
async function isListed(channel: string, name: string): Promise<boolean> {
  const shards = await unpackedBody(await fetch(`${channel}/noarch/${SHARDED}`))
  return shards.includes(name) && (await get(`${channel}/noarch/repodata.json`)).body.includes(`"${name}"`)
}
