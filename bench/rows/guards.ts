/**
 * What the guards cost a cached download: nodes with them on, beside nodes with none. Both fleets mirror the same old packages. Each has
 * several nodes that are measured in turn, because the speed of two equal processes differs by up to a tenth. A signature policy is not
 * among the guards, since it decides once, when a version arrives; a download then meets its verdict as it meets the quarantine's.
 *
 * npm is read through a virtual repository, as clients usually do. Most replies are repeated (protocol/registry/serving/hot.ts). A request with a
 * proxy's headers never is, so those rows measure the full way through the rules. There the guards can even gain, because they remember
 * the record of an allowed file (protocol/registry/kinds/screened/allowed-files.ts), which is otherwise looked up each time.
 *
 * Which rows miss their aim differs between runs and machines. For a repeated reply, the rules of each member confirm that nothing has
 * changed, which takes a few per cent of so short a request. Single pairs of measurements differ by much more than that.
 *
 * The record of downloaders is no guard, since it refuses nothing. It has the last row. Its cost is mostly that of asking uWebSockets.js
 * for the client's address.
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { affected, archiveOf, osv, rated } from '../../test/advisories/osv.js'
import { installing } from '../../test/support/plugin.js'
import type { Bench, Context, Measured, Row } from '../bench.js'
import { tgz } from '../load/tar.js'
import { CpuCost, type MeasureOptions, rate, SHARING } from '../rate.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { startImageRegistry } from '../rig/image-registry.js'
import { get } from '../rig/rest.js'
import { wrkMissing } from '../rig/wrk.js'
import { median, pairs } from '../statistics.js'

export const guards: Bench = {
  name: 'guards',
  title: 'cached downloads at a node with all guards on, beside the same without',
  run,
}

const NAME = 'harmless'
const TARBALL = `/${NAME}/-/${NAME}-1.0.0.tgz`
const OLD = '2020-01-01T00:00:00.000Z'
const BLOCKS = 200
const NODES = 5
const PROXIED = { 'x-forwarded-proto': 'http' }

interface Download extends MeasureOptions {
  what: string
  path: string
}

async function run(context: Context): Promise<Row[]> {
  const skipped = await wrkMissing()
  if (skipped) return [{ what: 'cached downloads with all guards ÷ with none', skipped }]
  const upstreams = { npm: await startNpmRegistry(context), oci: (await startImageRegistry(context.rig, [2048])).url }
  const [guarded, plain] = [await mirror(context, upstreams), await mirror(context, upstreams)]
  await switchOn(guarded)
  const [layer] = [await firstLayer(guarded), await firstLayer(plain)]
  const [tarball, document] = [`/repository/npm-both${TARBALL}`, `/repository/npm-both/${NAME}`]
  await get(guarded.edges[0] + tarball)
  await quarantineNewVersions(guarded)
  const downloads: Download[] = [
    { what: 'an npm tarball', path: tarball },
    { what: 'an npm document', path: document },
    { what: 'a layer of an image', path: `/v2/oci-mirror/base/blobs/${layer}` },
    { what: 'an npm tarball for a proxy', path: tarball, headers: PROXIED },
    { what: 'an npm document for a proxy', path: document, headers: PROXIED },
  ]
  const rows: Row[] = []
  for (const download of downloads) rows.push(await compare(context, download, [guarded, plain]))
  await send(guarded, 'PATCH', '/safeguards', { downloader_days: 30 })
  await guarded.settled()
  const { must: _, ...recorded } = await compare(context, { what: 'an npm tarball', path: tarball }, [guarded, plain])
  return [...rows, { ...recorded, what: `${recorded.what}, if downloaders are recorded too` }]
}

async function compare(context: Context, download: Download, [guarded, plain]: [Cairn, Cairn]): Promise<Measured> {
  const [withGuards, without] = [await inTurn(context, guarded, download), await inTurn(context, plain, download)]
  const measured = await pairs(context.quick ? 3 : 2 * NODES, withGuards.next, without.next)
  return {
    what: `${download.what} from a node's cache, with all guards ÷ with none`,
    value: median(measured.ratios),
    unit: 'x',
    must: { be: 'at least', value: 0.95 },
    raw: {
      'requests/s with': measured.ours,
      'requests/s without': measured.theirs,
      ratio: measured.ratios,
      'CPU µs/request with': withGuards.microseconds,
      'CPU µs/request without': without.microseconds,
    },
    notes: [SHARING],
  }
}

interface NodesInTurn {
  /** Measures the next node. */
  next: () => Promise<number>
  microseconds: number[]
}

/** Warms all nodes up first. */
async function inTurn(context: Context, cairn: Cairn, download: Download): Promise<NodesInTurn> {
  const urls = cairn.edges.map((edge) => edge + download.path)
  for (const url of urls) await get(url).then(() => rate(url, context, download))
  const microseconds: number[] = []
  const next = async (): Promise<number> => {
    const at = microseconds.length % urls.length
    const cost = new CpuCost(await cairn.nodePid(at))
    const perSecond = await cost.of(() => rate(urls[at] ?? '', context, download))
    microseconds.push(...cost.microseconds)
    return perSecond
  }
  return { next, microseconds }
}

async function mirror({ rig, quick }: Context, upstreams: { npm: string; oci: string }): Promise<Cairn> {
  const cairn = await startCairn(rig, { nodes: quick ? 1 : NODES, env: { CAIRN_UPSTREAM_ALLOW: '127.0.0.1' } })
  for (const [format, url] of Object.entries(upstreams))
    await cairn.rest.createRepository(`${format}-mirror`, format, true, { repo_type: 'remote', upstream_url: url })
  await cairn.rest.createRepository('npm-both', 'npm', true, {
    repo_type: 'virtual',
    members: ['npm-local', 'npm-mirror'],
  })
  await cairn.settled()
  return cairn
}

/** The measured package has an advisory about another of its versions, and blocks that name it, so that its versions are really judged. */
async function switchOn(cairn: Cairn): Promise<void> {
  const malware = Array.from({ length: 1000 }, (_, i) =>
    osv(`MAL-0000-${i}`, affected('npm', `bad-${i}`, 'introduced:0')),
  )
  const flaw = osv('TEST-1', affected('npm', NAME, 'introduced:0 fixed:1.0.0'), rated('HIGH'))
  await cairn.rest.send('POST', '/api/v1/advisory-sources/npm/files', archiveOf([...malware, flaw]))
  await send(cairn, 'PATCH', '/advisory-policy', { block_from: 'high' })
  await send(cairn, 'PATCH', '/safeguards', {
    minimum_age_days: 7,
    exceptions: ['@acme/*'],
    nothing_newer_than: '2024-01-01',
  })
  const blocked = Array.from({ length: BLOCKS }, (_, i) => ({ name: i === 0 ? NAME : `old-${i}`, reason: 'old' }))
  await send(cairn, 'PATCH', '/repositories/npm-mirror', {
    blocked: [...blocked.map((one) => ({ ...one, versions: '0.9.0' })), { licence: 'AGPL*', reason: 'licence' }],
    reserved_names: ['@acme/*'],
  })
  await send(cairn, 'PATCH', '/repositories/oci-mirror', {
    blocked: [{ name: 'base', digest: 'f'.repeat(64), reason: 'old' }],
  })
  const plugin = await readFile(join(packageRoot(), 'deploy', 'plugins', 'licence-gate.js'), 'utf8')
  await send(cairn, 'POST', '/plugins', installing(plugin))
  await cairn.settled()
}

/** Versions that are stored already stay usable, but from now on their reviews are looked at. */
async function quarantineNewVersions(cairn: Cairn): Promise<void> {
  for (const key of ['npm-local', 'npm-mirror', 'oci-mirror'])
    await send(cairn, 'PATCH', `/repositories/${key}`, { quarantine_new_versions: true })
  await cairn.settled()
}

function send({ rest }: Cairn, method: string, path: string, body: object): Promise<void> {
  return rest.send(method, `/api/v1${path}`, Buffer.from(JSON.stringify(body)), 'application/json')
}

/** Pulls the manifest of the image, as a client would before it asks for layers. */
async function firstLayer({ edges }: Cairn): Promise<string> {
  const accept = 'application/vnd.oci.image.manifest.v1+json'
  const { body } = await get(`${edges[0]}/v2/oci-mirror/base/manifests/latest`, { accept })
  return (JSON.parse(String(body)) as { layers: [{ digest: string }] }).layers[0].digest
}

async function startNpmRegistry({ rig }: Context): Promise<string> {
  const about = { name: NAME, version: '1.0.0', license: 'MIT' }
  const tarball = tgz([{ path: 'package/package.json', content: Buffer.from(JSON.stringify(about)) }])
  const server = createServer(({ url, headers }, reply) => {
    const versions = { '1.0.0': { ...about, dist: { tarball: `http://${headers.host}${TARBALL}` } } }
    const document = { name: NAME, 'dist-tags': { latest: '1.0.0' }, versions, time: { '1.0.0': OLD } }
    reply.end(url === TARBALL ? tarball : JSON.stringify(document))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  rig.onClose(async () => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
