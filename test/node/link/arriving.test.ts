/** Files that are still arriving from an upstream, between a real primary and the nodes of one site or region. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, it } from 'node:test'
import { untilMeshed, untilSettled } from '../../../bench/rig/fleet-state.js'
import { metric } from '../../../bench/rig/rest.js'
import { blockHashes, confirmedBlocks } from '../../../protocol/contract/wire/arriving.js'
import type { NodeSettings, RunningPart } from '../../../protocol/process/settings.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { nodeAt, type TestFleet, testFleet, until } from '../../support/fleet.js'
import { startNode } from '../../support/parts.js'
import { rangedFile } from '../../support/ranged-file.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

const SIZE = 3_000_000
const PATHS = Array.from({ length: 33 }, (_, at) => `shard-${at}`)

let fleet: TestFleet
let upstream: ScriptedUpstream
const nodes: RunningPart[] = []

function serve(path: string, gateAt: number, size = SIZE): { file: Buffer; open: () => void } {
  const file = randomBytes(size)
  const { answer, open } = rangedFile(file, { gateAt })
  upstream.answer(`/${path}`, answer)
  return { file, open }
}

const get = (node: RunningPart | undefined, path: string, range?: string): Promise<Response> =>
  fetch(`${node?.url}/repository/far/${path}`, { headers: range ? { range: `bytes=${range}` } : {} })
const bodyOf = async (reply: Response | Promise<Response>) => Buffer.from(await (await reply).arrayBuffer())

async function overTheLine(counted = nodes): Promise<number> {
  const names = ['cairn_arriving_received_bytes_total', 'cairn_primary_received_bytes_total']
  const all = await Promise.all(counted.flatMap(({ url }) => names.map((name) => metric(url, name))))
  return all.reduce<number>((sum, bytes) => sum + (bytes ?? assert.fail()), 0)
}

async function joinedNode(at: number, location: Partial<NodeSettings>): Promise<RunningPart> {
  const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', { name: `n${at}` })) as { join_token: string }
  const settings = { ...(await nodeAt(fleet.dir, at, join_token)), ...location, patches: false }
  return startNode(settings, { version: '0.0.0-test' })
}

before(async () => {
  upstream = await scriptedUpstream()
  fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
  const remote = { key: 'far', format: 'generic', is_public: true, repo_type: 'remote', upstream_url: upstream.url }
  await fleet.api('POST', '/api/v1/repositories', remote)
  for (const at of [0, 1, 2]) nodes.push(await joinedNode(at, { site: 'lisbon' }))
  const urls = nodes.map(({ url }) => url)
  await untilMeshed(urls)
  await untilSettled(fleet.primaryUrl, urls)
})

after(async () => {
  for (const node of nodes) await node.close()
  await fleet.close()
  await upstream.close()
})

it('a file that is still arriving from a slow upstream crosses into a site once', async () => {
  const { file, open } = serve('model', SIZE / 2)
  const earlier = await overTheLine()
  const replies = await Promise.all(nodes.map((node) => get(node, 'model')))
  open()
  for (const reply of replies) assert.ok(file.equals(await bodyOf(reply)))
  assert.ok((await overTheLine()) - earlier < 1.01 * SIZE)
  assert.equal(upstream.count('/model'), 1)
})

it('an arriving file without a length crosses into a site once, and stays there', async () => {
  const file = randomBytes(SIZE)
  const gate = Promise.withResolvers<void>()
  upstream.answer('/archive', (_, response) => {
    response.write(file.subarray(0, SIZE / 2))
    void gate.promise.then(() => response.end(file.subarray(SIZE / 2)))
  })
  const earlier = await overTheLine()
  const replies = await Promise.all(nodes.map((node) => get(node, 'archive')))
  gate.resolve()
  for (const reply of replies) assert.ok(file.equals(await bodyOf(reply)))
  for (const node of nodes) assert.ok(file.equals(await bodyOf(get(node, 'archive'))))
  assert.ok((await overTheLine()) - earlier < 1.01 * SIZE)
})

it('an arriving file leaves the primary once for all sites of a hub', async (t) => {
  const region: RunningPart[] = []
  t.after(() => Promise.all(region.map((node) => node.close())))
  for (const [at, site] of ['tokyo', 'osaka', 'seoul'].entries())
    region.push(await joinedNode(10 + at, { site, region: 'asia', hub: at === 0 }))
  const sites = region.slice(1)
  for (const { url } of sites)
    await until(async () => JSON.parse(await (await fetch(`${url}/health`)).text()).neighbours.hubs === 1)
  await untilSettled(
    fleet.primaryUrl,
    region.map(({ url }) => url),
  )
  const { file, open } = serve('weights', SIZE / 2)
  const replies = await Promise.all(sites.map((node) => get(node, 'weights')))
  open()
  for (const reply of replies) assert.ok(file.equals(await bodyOf(reply)))
  assert.ok((await overTheLine(region)) < 1.01 * SIZE)
})

it('a block from a peer is passed on only if it has the hash that the primary sent', async () => {
  const file = randomBytes(200_000)
  const confirmed = (sent: Buffer) => confirmedBlocks(singleChunk(sent), blockHashes(singleChunk(file)))
  assert.ok(file.equals(await collect(confirmed(file))))
  for (const sent of [file.subarray(0, -1), Buffer.concat([file, file]), randomBytes(file.length)])
    await assert.rejects(collect(confirmed(sent)), { kind: 'corrupt' })
})

it('a node passes a range of a cold file on', async () => {
  const { file, open } = serve('table', 200_000)
  for (const node of nodes) assert.deepEqual(await bodyOf(get(node, 'table', '-1000')), file.subarray(-1000))
  open()
  assert.ok(file.equals(await bodyOf(get(nodes[0], 'table'))))
})

it('files that a node’s clients have left do not hold up others, and go on when a client returns', async () => {
  const shards = PATHS.map((path) => serve(path, 100_000, 1_200_000))
  upstream.answer('/small', bytes(Buffer.from('small')))
  await Promise.all(PATHS.map((path) => bodyOf(get(nodes[0], path, '0-7'))))
  assert.equal(String(await bodyOf(get(nodes[0], 'small'))), 'small')
  const replies = await Promise.all(PATHS.slice(0, 3).map((path) => get(nodes[0], path)))
  for (const { open } of shards) open()
  for (const [at, reply] of replies.entries()) assert.ok(shards[at]?.file.equals(await bodyOf(reply)))
})

it('the readers of a site notice nothing when a node stops that has fetched for them', async () => {
  const paths = PATHS.slice(0, 12).map((path) => `next-${path}`)
  const files = paths.map((path) => serve(path, 200_000, 1_200_000))
  const replies = await Promise.all(paths.map((path) => get(nodes[0], path)))
  const bodies = replies.map(bodyOf)
  await Promise.all(nodes.splice(1).map((node) => node.close()))
  await until(async () => (await metric(nodes[0]?.url ?? '', 'cairn_peers')) === 0)
  for (const { open } of files) open()
  for (const [at, body] of bodies.entries()) assert.ok(files[at]?.file.equals(await body))
})
