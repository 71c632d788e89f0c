/**
 * What plugins cost: validators on a publish, broken plugins for other requests, and counted downloads. Each figure is measured at one
 * primary, with and without the plugins in turn. That no event is missed is a test (`test/faults/plugins.test.ts`), and `start` and `rss`
 * measure a registry without plugins.
 *
 * The p99 beside a broken validator misses its aim on two cores. The validator's thread, and each new one that replaces it, competes with the
 * primary, Postgres and the clients for them. The figure is noisy: single pairs of runs lie between 0.4 and 2.3.
 */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { packageRoot } from '../../deploy/root.js'
import type { Bench, Context, Row } from '../bench.js'
import { LoadConnection } from '../load/connection.js'
import { PackageMaker } from '../load/npm-package.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { get } from '../rig/rest.js'
import { wrk, wrkMissing } from '../rig/wrk.js'
import { median, pairs, percentile } from '../statistics.js'

export const plugins: Bench = {
  name: 'plugins',
  title: 'what validators, broken plugins and counted downloads cost',
  run,
}

const FILE = '/repository/generic-local/bench/plugins.bin'
const DEADLINE_MS = 500
/** Between two publishes that meet a broken validator, and between two of the other requests. */
const PAUSE_MS = { publish: 100, request: 1 }
const BROKEN = {
  loops: 'for (;;);',
  allocates: 'const all = []; for (;;) all.push(new Uint8Array(1e6))',
  prints: `for (;;) console.log('x')`,
  throws: `throw new Error('broken')`,
  recurses: 'const again = () => again() + 1; again()',
  'asks for another host': `await host.fetch('https://other.example')`,
}

const maker = new PackageMaker(20_000)
let published = 0

async function run(context: Context): Promise<Row[]> {
  const cairn = await startCairn(context.rig, { nodes: 0 })
  await cairn.rest.put(FILE, Buffer.alloc(20_000, 1))
  return [await validators(cairn, context), ...(await broken(cairn, context)), await counted(cairn, context)]
}

async function validators(cairn: Cairn, { quick }: Context): Promise<Row> {
  await cairn.rest.createRepository('npm-checked', 'npm', true)
  const examples = { 'licence-gate': {}, 'lookalike-names': { known: 'lodash,react,express' }, template: {} }
  for (const [name, settings] of Object.entries(examples)) {
    const source = await readFile(join(packageRoot(), 'deploy', 'plugins', `${name}.js`), 'utf8')
    await install(cairn, source, { repositories: ['npm-checked'], settings })
  }
  const into = (key: string) => async () => {
    const { status, ms } = await publish(cairn, key)
    if (status >= 300) throw new Error(`a publish to ${key} was answered with ${status}`)
    return ms
  }
  await pairs(50, into('npm-checked'), into('npm-local'))
  const { ours, theirs } = await pairs(quick ? 50 : 300, into('npm-checked'), into('npm-local'))
  for (const name of Object.keys(examples)) await rest(cairn, 'DELETE', `/${name}`)
  return {
    what: 'what three small validators add to a publish of 20 kB, median',
    value: median(ours) - median(theirs),
    unit: 'ms',
    must: { be: 'at most', value: 15 },
    raw: { 'median ms with': [median(ours)], 'median ms without': [median(theirs)] },
    notes: ['They are two of the examples, and the template, which reads a file of the archive.'],
  }
}

/** The same publishes go on in both halves of a pair: to a repository with the broken validator, or to one without. */
async function broken(cairn: Cairn, { quick, say }: Context): Promise<Row[]> {
  await cairn.rest.createRepository('npm-broken', 'npm', true)
  const ratios: Record<string, number[]> = {}
  const refusalMs: number[] = []
  for (const [what, code] of Object.entries(BROKEN)) {
    say(`a validator that ${what}`)
    const source = pluginOf('broken', `export async function validate(version, host) { ${code} }`)
    await install(cairn, source, { repositories: ['npm-broken'], deadline_ms: DEADLINE_MS })
    const beside = (key: string, times: number[]) => async () => {
      const endMs = performance.now() + (quick ? 1000 : 2000)
      const publishing = async () => {
        for (; performance.now() < endMs; await delay(PAUSE_MS.publish)) times.push((await publish(cairn, key)).ms)
      }
      return (await Promise.all([downloadP99(cairn, endMs), publishing()]))[0]
    }
    ratios[what] = (await pairs(quick ? 2 : 5, beside('npm-broken', refusalMs), beside('npm-local', []))).ratios
    await rest(cairn, 'DELETE', '/broken')
  }
  return [
    {
      what: 'p99 of downloads beside a broken validator ÷ without, the worst of six kinds',
      value: Math.max(...Object.values(ratios).map(median)),
      unit: 'x',
      must: { be: 'at most', value: 1.2 },
      raw: ratios,
      notes: ['Up to ten publishes a second meet the validator. One client downloads from the same primary.'],
    },
    {
      what: `slowest publish that met a broken validator with a deadline of ${DEADLINE_MS} ms`,
      value: Math.max(...refusalMs),
      unit: 'ms',
      raw: { 'median ms': [median(refusalMs)] },
      notes: ['This includes the upload and the checks of the format.'],
    },
  ]
}

async function counted(cairn: Cairn, { quick }: Context): Promise<Row> {
  const what = 'downloads/s with a plugin that counts them ÷ without'
  const skipped = await wrkMissing()
  if (skipped) return { what, skipped }
  await install(cairn, pluginOf('counter', 'export const onDownloads = (all) => console.log(all[0].count)'), {})
  const rate = (isEnabled: boolean) => async () => {
    await rest(cairn, 'PATCH', '/counter', { is_enabled: isEnabled })
    // Counts are handed over every five seconds.
    return wrk(cairn.primary + FILE, { seconds: quick ? 2 : 6, connections: 32 })
  }
  const { ours, theirs, ratios } = await pairs(quick ? 2 : 10, rate(true), rate(false))
  const { body } = await get(`${cairn.primary}/api/v1/plugins/counter/logs`, {
    authorization: cairn.rest.authorization,
  })
  if (!quick && !/"text":"\d+"/.test(String(body))) throw new Error('the plugin has counted nothing')
  return {
    what,
    value: median(ratios),
    unit: 'x',
    must: { be: 'at least', value: 0.95 },
    raw: { 'requests/s with': ours, 'requests/s without': theirs, ratio: ratios },
    notes: [],
  }
}

async function downloadP99({ primary }: Cairn, endMs: number): Promise<number> {
  const connection = new LoadConnection(primary)
  const times: number[] = []
  for (; performance.now() < endMs; await delay(PAUSE_MS.request)) {
    const startMs = performance.now()
    const { status } = await connection.request({ path: FILE, headers: {} })
    if (status !== 200) throw new Error(`a download was answered with ${status}`)
    times.push(performance.now() - startMs)
  }
  connection.close()
  return percentile(times, 0.99)
}

async function publish(cairn: Cairn, key: string): Promise<{ status: number; ms: number }> {
  const name = `checked-${published++}`
  const headers = { authorization: cairn.rest.authorization, 'content-type': 'application/json' }
  const request = { method: 'PUT', headers, body: maker.publish(name, '1.0.0') }
  const startMs = performance.now()
  const reply = await fetch(`${cairn.primary}/repository/${key}/${name}`, request)
  await reply.arrayBuffer()
  return { status: reply.status, ms: performance.now() - startMs }
}

function pluginOf(name: string, code: string): string {
  return `export const manifest = { name: '${name}', version: '1' }\n${code}`
}

function install(cairn: Cairn, source: string, choices: object): Promise<void> {
  const sha256 = createHash('sha256').update(source).digest('hex')
  return rest(cairn, 'POST', '', { source, sha256, is_enabled: true, ...choices })
}

function rest(cairn: Cairn, method: string, path: string, body: object = {}): Promise<void> {
  return cairn.rest.send(method, `/api/v1/plugins${path}`, Buffer.from(JSON.stringify(body)), 'application/json')
}
