/**
 * Imports of many small npm packages, and of large layers beside rclone and skopeo.
 *
 * On two cores, which the source shares, Cairn misses its aim beside rclone because it needs several times the processor time. Each byte is
 * hashed twice, for its digest and for its tree; skopeo hashes it once, and rclone not at all over HTTP. With SHA instructions, the two
 * hashes take 1.5 s of a core for each GiB, while rclone's whole copy takes 0.9 s. If both kept all cores busy, the hashes alone would hold
 * the ratio near 0.4, so 0.7 is possible only where rclone waits for the disk, the network or the source. Beyond the
 * hashes, a GiB costs Cairn up to 2.8 s in the main thread (HTTP in JavaScript, and copies), 1.7 s to write it, and 0.5 s
 * to read it back in the hashing threads. A new process also spends about 0.7 s compiling code and starting threads, so short runs have
 * lower ratios than `--full`.
 */

import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { importShape, importSummary } from '../../protocol/rest/shapes/imports.js'
import { digestOf } from '../../test/support/oci-registry.js'
import type { Bench, Context, Row } from '../bench.js'
import { startCairn } from '../rig/cairn.js'
import { oldRegistry } from '../rig/old-registry.js'
import { freePort } from '../rig/ports.js'
import { cpuSeconds, memory } from '../rig/proc.js'
import { get } from '../rig/rest.js'
import { Rig } from '../rig/rig.js'
import { absent, serve } from '../rig/served.js'
import { pause } from '../rig/until.js'
import { median, pairs } from '../statistics.js'

export const imports: Bench = {
  name: 'import',
  title: 'import of 20,000 small packages and of 1 GiB in large files (--full: 100,000 and 10 GiB)',
  run: async (context) => [...(await smallPackages(context)), ...(await largeFiles(context))],
}

const MIB = 1024 ** 2
const VERSIONS = 10
const LAYER_BYTES = 128 * MIB
const run = promisify(execFile)

async function smallPackages({ rig, quick, full, say }: Context): Promise<Row[]> {
  const count = quick ? 2000 : full ? 100_000 : 20_000
  say(`${count} small packages`)
  const old = await oldRegistry(count / VERSIONS, VERSIONS)
  rig.onClose(old.close)
  const { seconds, cpu, samples } = await timeImport(old.url, count)
  const most = (from: number, to: number) =>
    Math.max(
      0,
      ...samples.filter(({ files }) => files > from * count && files <= to * count).map(({ rss }) => rss / MIB),
    )
  const quarters = [0, 1, 2, 3].map((n) => most(n / 4, (n + 1) / 4))
  const errors = samples.flatMap(({ files, at, left }) =>
    left !== null && files > count / 4 ? Math.abs(at + left - seconds) : [],
  )
  return [
    {
      what: `${count} small npm packages, listed and imported`,
      value: count / seconds,
      unit: '/s',
      must: { be: 'at least', value: 200 },
      raw: {
        s: [seconds],
        'ms of the primary for each': [(cpu * 1000) / count],
        's off in the remaining time, median': [median(errors)],
      },
      notes: [],
    },
    {
      what: 'memory of the primary, last quarter ÷ second quarter',
      value: most(0.75, 1) / most(0.25, 0.5),
      unit: 'x',
      must: { be: 'at most', value: 1.2 },
      raw: { 'MiB by quarter': quarters },
      notes: [],
    },
  ]
}

async function largeFiles({ rig, quick, full, say }: Context): Promise<Row[]> {
  const layers = quick ? 2 : full ? 80 : 8
  const what = (rival: string) => `import of ${(layers * LAYER_BYTES) / MIB} MiB in large files ÷ ${rival}, bytes/s`
  const url = await startDistribution(rig)
  if (url === undefined) return [{ what: what('others'), skipped: 'docker-registry is not installed' }]
  const paths = await pushImage(url, layers)
  const scratch = await rig.directory()
  const [list, copy] = [join(scratch, 'list'), join(scratch, 'copy')]
  await writeFile(list, paths.join('\n'))
  const rivals = {
    rclone: ['copy', '--config=', `--http-url=${url}`, ':http:', copy, `--files-from=${list}`, '--no-traverse'],
    skopeo: [
      '--insecure-policy',
      'sync',
      '--src=docker',
      '--dest=dir',
      '--src-tls-verify=false',
      `${new URL(url).host}/big`,
      copy,
    ],
  }
  const rows: Row[] = []
  for (const [rival, args] of Object.entries(rivals)) {
    if (!(await run(rival, ['--version']).catch(absent))) {
      rows.push({ what: what(rival), skipped: `${rival} is not installed` })
      continue
    }
    say(`large files beside ${rival}`)
    const copied = async () => {
      const startedMs = performance.now()
      await run(rival, args)
      await run('sync', ['-f', copy])
      const seconds = (performance.now() - startedMs) / 1000
      await rm(copy, { recursive: true })
      return seconds
    }
    const processor: number[] = []
    const imported = async () => {
      const { seconds, cpu } = await timeImport(url, layers + 2)
      processor.push(cpu)
      return seconds
    }
    const { ours, theirs, ratios } = await pairs(quick ? 1 : 3, imported, copied)
    const raw = { 's Cairn': ours, [`s ${rival}`]: theirs, 'processor s of Cairn': processor }
    rows.push({
      what: what(rival),
      value: 1 / median(ratios),
      unit: 'x',
      must: { be: 'at least', value: rival === 'rclone' ? 0.7 : 0.9 },
      raw,
      notes: [],
    })
  }
  return rows
}

/** Times the first round in a new Cairn, without the plan. */
async function timeImport(address: string, files: number) {
  const rig = new Rig()
  try {
    const cairn = await startCairn(rig, { nodes: 0, env: { CAIRN_UPSTREAM_ALLOW: '127.0.0.1' } })
    const { authorization, send } = cairn.rest
    const pid = await cairn.primaryPid()
    const read = async (path: string) =>
      JSON.parse((await get(`${cairn.primary}/api/v1/imports/old${path}`, { authorization })).body.toString())
    const samples: { at: number; files: number; left: number | null; rss: number }[] = []
    const timed = async (path: string, body: object) => {
      const startedMs = performance.now()
      await send('POST', `/api/v1/imports${path}`, Buffer.from(JSON.stringify(body)), 'application/json')
      for (;;) {
        const { state, progress } = importSummary.parse(await read('/progress'))
        const at = (performance.now() - startedMs) / 1000
        if (state !== 'planning' && state !== 'copying') return at
        if (progress?.total)
          samples.push({ at, files: progress.done.files, left: progress.seconds_left, ...(await memory(pid)) })
        await pause(Math.min(250, 20 + at * 10))
      }
    }
    await timed('', { name: 'old', source: { address } })
    const cpuBefore = (await cpuSeconds(pid)) ?? 0
    const seconds = await timed('/old/apply', {})
    const status = importShape.parse(await read(''))
    if (status.repositories[0]?.copied.files !== files)
      throw new Error(`the import went wrong: ${JSON.stringify(status)}`)
    return { seconds, cpu: ((await cpuSeconds(pid)) ?? 0) - cpuBefore, samples }
  } finally {
    await rig.close()
  }
}

async function startDistribution(rig: Rig): Promise<string | undefined> {
  const [dir, port] = [await rig.directory(), await freePort()]
  const log = { level: 'error', accesslog: { disabled: true } }
  const settings = {
    version: 0.1,
    log,
    storage: { filesystem: { rootdirectory: dir } },
    http: { addr: `127.0.0.1:${port}` },
  }
  await writeFile(join(dir, 'config.yml'), JSON.stringify(settings))
  const url = `http://127.0.0.1:${port}/`
  const served = {
    command: 'docker-registry',
    args: ['serve', join(dir, 'config.yml')],
    ready: `${url}v2/`,
    deadlineMs: 30_000,
  }
  return (await serve(rig, served).catch(absent)) && url
}

/** Returns the paths of the layers. */
async function pushImage(url: string, count: number): Promise<string[]> {
  const put = async (to: URL, body: Uint8Array | string, type: string) => {
    const reply = await fetch(to, { method: 'PUT', headers: { 'content-type': type }, body })
    if (!reply.ok) throw new Error(`${to.pathname} answered ${reply.status}`)
  }
  const push = async (bytes: Buffer, mediaType: string) => {
    const digest = digestOf(bytes)
    const { headers } = await fetch(`${url}v2/big/blobs/uploads/`, { method: 'POST' })
    await put(new URL(`${headers.get('location')}&digest=${digest}`, url), bytes, 'application/octet-stream')
    return { mediaType, digest, size: bytes.length }
  }
  const config = await push(
    Buffer.from('{"architecture":"amd64","os":"linux"}'),
    'application/vnd.oci.image.config.v1+json',
  )
  const layers = []
  for (let n = 0; n < count; n++)
    layers.push(await push(randomBytes(LAYER_BYTES), 'application/vnd.oci.image.layer.v1.tar'))
  const mediaType = 'application/vnd.oci.image.manifest.v1+json'
  await put(
    new URL('v2/big/manifests/1', url),
    JSON.stringify({ schemaVersion: 2, mediaType, config, layers }),
    mediaType,
  )
  await run('sync')
  return layers.map(({ digest }) => `v2/big/blobs/${digest}`)
}
