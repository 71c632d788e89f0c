/** Patches between a real primary and real nodes. The lines are so thin that a busy machine does not make a patch look late. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { untilMeshed, untilSettled } from '../../../bench/rig/fleet-state.js'
import { metric } from '../../../bench/rig/rest.js'
import type { NodeSettings, RunningPart } from '../../../protocol/process/settings.js'
import { nodeList } from '../../../protocol/rest/shapes/nodes.js'
import { edited, sourceText } from '../../support/builds.js'
import { consoleSession } from '../../support/console-session.js'
import { ADMIN_PASSWORD, nodeAt, type TestFleet, testFleet, until, untilDespiteErrors } from '../../support/fleet.js'
import { startNode } from '../../support/parts.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

const TEXT = sourceText(1, 3_000_000)
const build = (night: number) => gzipSync(edited(TEXT, `night ${night}`), { level: 4 })
const REBUILT = 'cairn_patch_rebuilt_bytes_total'

let fleet: TestFleet
let upstream: ScriptedUpstream
const settings = new Map<string, NodeSettings>()
const running = new Map<string, RunningPart>()
const urlOf = (name: string) => running.get(name)?.url ?? assert.fail(name)

/** Starts the node, or starts it again with another line. */
async function start(name: string, rate?: number, more: Partial<NodeSettings> = {}): Promise<void> {
  await running.get(name)?.close()
  const invite = async () =>
    ((await fleet.api('POST', '/api/v1/edge-nodes', { name })) as { join_token: string }).join_token
  const own = settings.get(name) ?? (await nodeAt(fleet.dir, settings.size, await invite()))
  settings.set(name, own)
  const line = { patches: rate !== undefined, downloadRate: rate ? { general: rate, windows: [] } : undefined }
  running.set(
    name,
    await startNode({ ...own, site: name, region: 'south', ...line, ...more }, { version: '0.0.0-test' }),
  )
  await until(async () => (await metric(urlOf(name), 'cairn_primary_reachable')) === 1)
}

async function publish(path: string, body: Buffer): Promise<Buffer> {
  const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, {
    method: 'PUT',
    headers: { authorization: fleet.admin },
    body,
  })
  assert.equal(reply.status, 201)
  return body
}

async function download(name: string, path: string, expected: Buffer): Promise<void> {
  await untilSettled(fleet.primaryUrl, [...running.keys()].map(urlOf))
  assert.ok(expected.equals(Buffer.from(await (await fetch(`${urlOf(name)}/repository/${path}`)).arrayBuffer())))
  const source = async () =>
    (await fetch(`${urlOf(name)}/repository/${path}`, { headers: { range: 'bytes=0-0' } })).headers.get(
      'x-cairn-source',
    )
  await untilDespiteErrors(async () => (await source()) === 'cache')
}

before(async () => {
  upstream = await scriptedUpstream()
  fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
  const common = { format: 'generic', is_public: true }
  await fleet.api('POST', '/api/v1/repositories', { ...common, key: 'files' })
  await fleet.api('POST', '/api/v1/repositories', {
    ...common,
    key: 'far',
    repo_type: 'remote',
    upstream_url: upstream.url,
  })
  const first = await publish('files/app/1/app.tgz', build(1))
  upstream.answer('/tool-1.tgz', bytes(first))
  await start('hub', undefined, { hub: true })
  for (const name of ['lisbon', 'porto']) {
    await start(name)
    for (const path of ['files/app/1/app.tgz', 'far/tool-1.tgz']) await download(name, path, first)
    await start(name, 20_000)
  }
  await untilMeshed([urlOf('hub'), urlOf('lisbon'), urlOf('porto')])
})

after(async () => {
  for (const node of running.values()) await node.close()
  await fleet.close()
  await upstream.close()
})

it('the sites of a region rebuild a new build from one patch, and a node’s page shows the saving', async () => {
  const second = await publish('files/app/2/app.tgz', build(2))
  for (const name of ['lisbon', 'porto']) {
    await download(name, 'files/app/2/app.tgz', second)
    assert.equal(await metric(urlOf(name), REBUILT), second.length)
    for (const source of ['primary', 'peer'])
      assert.equal(await metric(urlOf(name), `cairn_${source}_received_bytes_total`), 0)
  }
  assert.equal(await metric(fleet.primaryUrl, 'cairn_patches_made_total'), 1)
  const node = async () =>
    nodeList.parse(await fleet.api('GET', '/api/v1/edge-nodes')).items.find(({ name }) => name === 'lisbon')
  await until(async () => (await node())?.recent_traffic?.rebuilt_bytes === second.length)
  const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
  const path = `/admin/nodes/${(await node())?.id}`
  await until(async () => /of files came as .* of patches/.test((await session.get(path)).text))
})

it('the first node that asks for an upstream’s new version gets a patch, also if no length is announced', async () => {
  const [next, earlier = 0] = [build(3), await metric(urlOf('lisbon'), REBUILT)]
  upstream.answer('/tool-2.tgz', (_, response) => void response.write(next, () => response.end()))
  await download('lisbon', 'far/tool-2.tgz', next)
  assert.equal(await metric(urlOf('lisbon'), REBUILT), earlier + next.length)
})

it('a node that has begun to receive a file from a slow upstream rebuilds the rest once the primary has it', async () => {
  const relayed = () => metric(urlOf('lisbon'), 'cairn_arriving_received_bytes_total')
  const [next, earlier = 0] = [build(5), await metric(urlOf('lisbon'), REBUILT)]
  let finish = (): unknown => assert.fail()
  upstream.answer('/tool-3.tgz', (_, response) => {
    response.writeHead(200, { 'content-length': next.length }).write(next.subarray(0, -1000))
    finish = () => response.end(next.subarray(-1000))
  })
  const reply = await fetch(`${urlOf('lisbon')}/repository/far/tool-3.tgz`)
  const range = await fetch(`${urlOf('lisbon')}/repository/far/tool-3.tgz`, { headers: { range: 'bytes=0-19999' } })
  assert.deepEqual(Buffer.from(await range.arrayBuffer()), next.subarray(0, 20_000))
  finish()
  assert.ok(next.equals(Buffer.from(await reply.arrayBuffer())))
  assert.equal(await metric(urlOf('lisbon'), REBUILT), earlier + next.length)
  assert.ok(((await relayed()) ?? assert.fail()) <= 20_000 + next.length / 32)
})

it('a base may have another name, or be in another repository', async () => {
  await fleet.api('POST', '/api/v1/repositories', { format: 'generic', is_public: true, key: 'production' })
  for (const [night, path] of [
    [6, 'files/branch/login/app.tgz'],
    [7, 'production/app/7/app.tgz'],
  ] as const) {
    const [next, earlier = 0] = [await publish(path, build(night)), await metric(urlOf('lisbon'), REBUILT)]
    await download('lisbon', path, next)
    assert.equal(await metric(urlOf('lisbon'), REBUILT), earlier + next.length)
  }
})

it('a node fetches the blob whole if its hub sends a patch that gives wrong bytes', async () => {
  // On a faster line, the whole blob could arrive before a busy machine has tried the patch.
  await start('porto', 50_000)
  // A peer that has only just connected counts as near, and no patch is needed for a blob that a near peer has.
  await untilMeshed([...running.keys()].map(urlOf))
  const next = await publish('files/app/4/app.tgz', build(4))
  await download('lisbon', 'files/app/4/app.tgz', next)
  for (const folder of [join(settings.get('hub')?.data ?? '', 'patches'), join(fleet.dir, 'primary/patches')]) {
    const files = (await readdir(folder)).map((name) => join(folder, name))
    const patches = await Promise.all(files.map((file) => readFile(file)))
    for (const [at, file] of files.entries())
      await writeFile(file, Buffer.concat([patches.at(at - 1) ?? assert.fail(), Buffer.alloc(99_999)]))
  }
  await download('porto', 'files/app/4/app.tgz', next)
  assert.equal(await metric(urlOf('porto'), 'cairn_patch_failures_total'), 1)
})

it('no patch is made from a base that is blocked', async () => {
  const text = sourceText(2, 1_100_000)
  await start('porto')
  await download('porto', 'files/lib/1/lib.txt', await publish('files/lib/1/lib.txt', text))
  await start('porto', 2_000_000)
  await fleet.api('POST', '/api/v1/rules/blocks', {
    repository: 'files',
    name: 'lib/1/lib.txt',
    reason: 'It leaks a key',
  })
  assert.equal((await fetch(`${fleet.primaryUrl}/repository/files/lib/1/lib.txt`)).status, 403)
  const made = await metric(fleet.primaryUrl, 'cairn_patches_made_total')
  await download('porto', 'files/lib/2/lib.txt', await publish('files/lib/2/lib.txt', edited(text)))
  assert.equal(await metric(fleet.primaryUrl, 'cairn_patches_made_total'), made)
})
