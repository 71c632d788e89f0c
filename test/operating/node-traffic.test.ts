/** What a node has served and saved. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { it } from 'node:test'
import { NodeBlobs } from '../../node/cache/blobs.js'
import { LevelDatabase } from '../../node/disk/level-database.js'
import { TrafficHistory } from '../../node/traffic/traffic-history.js'
import { nodeHistoryShape } from '../../protocol/rest/shapes/node-history.js'
import { nodeList } from '../../protocol/rest/shapes/nodes.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, testFleet, until } from '../support/fleet.js'
import { newDatabase, query } from '../support/shared-postgres.js'
import { gated, scriptedUpstream } from '../support/upstream.js'

const KIB = 1024

it('pages, REST and metrics agree on what a node served and saved, also before a restart without the primary', async (test) => {
  const far = gated(randomBytes(200 * KIB), 100 * KIB)
  const upstream = await scriptedUpstream(far.answer)
  const databaseUrl = (await newDatabase()) ?? assert.fail('npm test provides the database server')
  const fleet = await testFleet({ nodes: 1, primary: { databaseUrl, upstreamAllow: ['127.0.0.1'] } })
  test.after(() => fleet.close().then(() => upstream.close()))
  const common = { format: 'generic', is_public: true }
  await fleet.api('POST', '/api/v1/repositories', {
    ...common,
    key: 'far',
    repo_type: 'remote',
    upstream_url: upstream.url,
  })
  await fleet.api('POST', '/api/v1/repositories', { ...common, key: 'files' })
  const put = { method: 'PUT', headers: { authorization: fleet.admin }, body: randomBytes(100 * KIB) }
  await fetch(`${fleet.primaryUrl}/repository/files/a/1/a.bin`, put)
  const download = (path: string) =>
    until(
      async () => (await (await fetch(`${fleet.nodeUrls[0]}/repository/${path}`)).arrayBuffer()).byteLength > 10 * KIB,
    )
  await download('files/a/1/a.bin')
  // The upstream waits until the node answers, because a file that has arrived whole counts as the primary's.
  const arriving = await fetch(`${fleet.nodeUrls[0]}/repository/far/b.bin`)
  far.open()
  assert.equal((await arriving.arrayBuffer()).byteLength, 200 * KIB)
  await download('far/b.bin')
  await fleet.stopPrimary()
  await download('files/a/1/a.bin')
  const metrics = await (await fetch(`${fleet.nodeUrls[0]}/metrics`)).text()
  const counted = ['client_requests', 'line_received_bytes'].map((name) =>
    Number(new RegExp(`^cairn_${name}_total\\S* (\\d+)`, 'm').exec(metrics)?.[1]),
  )
  await fleet.stopNode(0)
  await fleet.startPrimary()
  await fleet.startNode(0)

  const node = async () => nodeList.parse(await fleet.api('GET', '/api/v1/edge-nodes')).items[0]
  await until(async () => (await node())?.recent_traffic?.to_clients_bytes === 600 * KIB)
  const { id, recent_traffic: traffic } = (await node()) ?? assert.fail()
  assert.deepEqual(
    [traffic?.from_primary_bytes, traffic?.from_upstreams_bytes, traffic?.saved_bytes],
    [100 * KIB, 200 * KIB, 300 * KIB],
  )
  const total = async () => nodeHistoryShape.parse(await fleet.api('GET', `/api/v1/mesh/history?node=${id}`)).total
  await until(async () => (await total())?.files === 4)
  const { line_from, saved_bytes, hit_rate, requests, wait_p95_ms } = (await total()) ?? assert.fail()
  assert.deepEqual(line_from, { primary: 100 * KIB, upstreams: 200 * KIB, other_sites: 0 })
  assert.deepEqual([saved_bytes, hit_rate], [300 * KIB, 0.5])
  assert.deepEqual([requests, 300 * KIB], counted, 'the metrics agree')
  assert.ok(wait_p95_ms !== null && wait_p95_ms > 0)
  const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
  const pageOf = async (path: string) => (await session.get(path)).text
  for (const path of [`/admin/nodes/${id}`, '/admin/sites', '/admin/sites/node-1', '/admin/operations'])
    assert.match(await pageOf(path), /Saved.{0,40}>300\sKiB<.{0,80}50\s% of what clients received/s, path)
  assert.match(await pageOf('/admin/nodes/map'), /class="label"[^>]*>([\d.]+\sms · )?300\sKiB</)

  // The heartbeats of earlier releases lack these fields.
  await fleet.stopNode(0)
  await query(databaseUrl, "update node_status set status = status::jsonb - 'history'")
  assert.match(await pageOf(`/admin/nodes/${id}`), /Traffic since[\s\S]*50 % of what clients received/)
  await query(databaseUrl, "update node_status set status = status::jsonb - 'recentTraffic'")
  assert.match((await session.get(`/admin/nodes/${id}`)).text, /Saved<\/dt><dd>unknown/)
})

it('a file that a client downloads in ranges counts once in the hit rate', async (test) => {
  const fleet = await testFleet({ nodes: 1 })
  test.after(() => fleet.close())
  await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
  const put = { method: 'PUT', headers: { authorization: fleet.admin }, body: randomBytes(100 * KIB) }
  await fetch(`${fleet.primaryUrl}/repository/files/a.bin`, put)
  await fleet.settled()
  for (let start = 0; start < 100 * KIB; start += 10 * KIB) {
    const headers = { range: `bytes=${start}-${start + 10 * KIB - 1}` }
    const reply = await fetch(`${fleet.nodeUrls[0]}/repository/files/a.bin`, { headers })
    assert.equal((await reply.arrayBuffer()).byteLength, 10 * KIB)
  }

  const total = async () => nodeHistoryShape.parse(await fleet.api('GET', '/api/v1/mesh/history')).total
  await until(async () => (await total())?.served_bytes === 100 * KIB)
  const { files, hit_rate } = (await total()) ?? assert.fail()
  assert.deepEqual([files, hit_rate], [1, 0])
  const metrics = await (await fetch(`${fleet.nodeUrls[0]}/metrics`)).text()
  const sum = (name: string) =>
    metrics
      .matchAll(new RegExp(`^cairn_${name}_total\\S* (\\d+)`, 'gm'))
      .reduce((all, [, value]) => all + Number(value), 0)
  assert.deepEqual(['client_files', 'client_bytes', 'downloads'].map(sum), [1, 100 * KIB, 10])
})

it('a small file that a node has to get from an upstream is no hit of its cache', async (test) => {
  const upstream = await scriptedUpstream((request, response) => response.end(`the file ${request.url}`))
  const fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
  test.after(() => fleet.close().then(() => upstream.close()))
  const common = { format: 'generic', is_public: true }
  await fleet.api('POST', '/api/v1/repositories', {
    ...common,
    key: 'far',
    repo_type: 'remote',
    upstream_url: upstream.url,
  })
  await fleet.api('POST', '/api/v1/repositories', { ...common, key: 'all', repo_type: 'virtual', members: ['far'] })
  const sourceOf = async (path: string) => {
    const reply = await fetch(`${fleet.nodeUrls[0]}/repository/${path}`)
    await reply.arrayBuffer()
    return reply.ok && reply.headers.get('x-cairn-source')
  }
  await until(async () => (await sourceOf('all/ready.bin')) !== false)
  for (const path of ['far/a.bin', 'all/b.bin'])
    assert.deepEqual([await sourceOf(path), await sourceOf(path)], ['upstream', 'cache'], path)

  // A record can be read as soon as it is written, which is a moment before the node's position in the log moves.
  const [written, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const [{ batch }, { take }] = [LevelDatabase.prototype, NodeBlobs.prototype]
  test.mock.method(
    LevelDatabase.prototype,
    'batch',
    async function (this: LevelDatabase, ...given: Parameters<typeof batch>) {
      await batch.apply(this, given)
      if (!given[0].some(({ key }) => key.includes('c.bin'))) return
      written.resolve()
      await answered.promise
    },
  )
  test.mock.method(NodeBlobs.prototype, 'take', async function (this: NodeBlobs, ...given: Parameters<typeof take>) {
    const digest = await take.apply(this, given)
    await written.promise
    return digest
  })
  assert.equal(await sourceOf('all/c.bin').finally(answered.resolve), 'upstream')
})

it('the record of a node’s traffic begins anew after damage, and forgets days that are 30 days old', async () => {
  let [now, toClients] = ['2026-03-01T10:00:00.000Z', 0]
  const history = new TrafficHistory({
    dir: '',
    disk: { read: async () => '{"since":', replace: async () => undefined },
    counters: () => ({ toClients, toPeers: 0, fromPrimary: 0, fromUpstreams: 0, fromPeers: 0, rebuilt: 0, patches: 0 }),
    nowMs: () => Date.parse(now),
  })
  await history.load()
  const after = (time: string, served: number) => {
    now = time
    toClients += served
    const recent = history.recent()
    return [recent.since, recent.toClients]
  }
  assert.deepEqual(after('2026-03-01T11:00Z', 1), ['2026-03-01T10:00:00.000Z', 1])
  assert.deepEqual(after('2026-03-30T23:59Z', 10), ['2026-03-01T10:00:00.000Z', 11])
  assert.deepEqual(after('2026-03-31T00:00Z', 100), ['2026-03-02T00:00:00.000Z', 110])
})
