/** New nodes of a fleet that counts as large: they answer at once from rows that they read at the primary, and load their own later. */
import assert from 'node:assert/strict'
import { createHash, randomUUID } from 'node:crypto'
import { after, afterEach, before, describe, it } from 'node:test'
import type { RunningNode } from '../../node/main.js'
import type { NodeProgram } from '../../node/program.js'
import { BuildStepWatch } from '../../node/serving/build-step.js'
import type { NodeSettings, RunningPart } from '../../protocol/process/settings.js'
import { nodeAt, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { type Manifest, packed, publishDocument } from '../support/npm-package.js'
import { startNode } from '../support/parts.js'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

const LEFT = { name: 'left-pad', version: '1.0.0' }
const DOCUMENT = '/repository/js/left-pad'
const TARBALL = `${DOCUMENT}/-/left-pad-1.0.0.tgz`
const FILES = 3

interface NewNode {
  id: string
  settings: NodeSettings
  part: RunningNode
  get(path: string, authorization?: string): Promise<Response>
}

describe('a new node of a large fleet', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let joined = 0
  const running = new Set<RunningPart>()

  const send = async (url: string, body: string, method = 'PUT') => {
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const reply = await fetch(url, { method, headers, body })
    assert.ok(reply.ok, await reply.text())
  }
  const publish = (manifest: Manifest, url = fleet.primaryUrl) =>
    send(`${url}/repository/js/${manifest.name}`, JSON.stringify(publishDocument(manifest)))
  const json = async <T = Record<string, unknown>>(reply: Promise<Response>) => (await (await reply).json()) as T
  const versionsAt = async (node: NewNode, name: string) =>
    Object.keys((await json<{ versions?: object }>(node.get(`/repository/js/${name}`))).versions ?? {})

  async function start(id: string, settings: NodeSettings, program: Partial<NodeProgram>): Promise<NewNode> {
    const part = await startNode(settings, { version: '0.0.0-test', far: 5, ...program })
    running.add(part)
    const get = (path: string, authorization?: string) =>
      fetch(part.url + path, { headers: authorization === undefined ? {} : { authorization } })
    return { id, settings, part, get }
  }
  async function join(program: Partial<NodeProgram>, own: Partial<NodeSettings> = {}, repositories = ['*']) {
    const draft = { name: `new-${++joined}`, repositories }
    const { id, join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as Record<string, string>
    const node = await start(id ?? '', { ...(await nodeAt(fleet.dir, joined, join_token ?? '')), ...own }, program)
    await until(async () => (await node.get('/ready')).ok)
    return node
  }
  async function stop({ part }: NewNode): Promise<void> {
    running.delete(part)
    await part.close()
  }
  const recordsAt = async (node: NewNode) => (await json(node.get('/health'))).records

  before(async () => {
    upstream = await scriptedUpstream((_, response) => response.end('from the upstream'))
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const repository of [
      { key: 'js', format: 'npm', is_public: true },
      { key: 'py', format: 'pypi', is_public: true },
      { key: 'secret', format: 'generic', is_public: false },
      { key: 'mirror', format: 'generic', is_public: true, repo_type: 'remote', upstream_url: upstream.url },
    ])
      await fleet.api('POST', '/api/v1/repositories', repository)
    for (const version of ['1.0.0', '1.1.0']) await publish({ ...LEFT, version })
    for (let i = 0; i < FILES; i++) await send(`${fleet.primaryUrl}/repository/secret/${i}.txt`, `secret ${i}`)
  })
  afterEach(async () => {
    for (const part of running) await part.close()
    running.clear()
    await fleet.startPrimary()
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('serves documents with its own URLs, and notes and counts downloads, before it has loaded any package', async () => {
    const buildStep = new BuildStepWatch(randomUUID())
    const node = await join({ onlyBorrows: true, buildStep })
    assert.equal(await recordsAt(node), 'borrowed')
    const atPrimary = await (await fetch(fleet.primaryUrl + DOCUMENT)).text()
    assert.equal(await (await node.get(DOCUMENT)).text(), atPrimary.replaceAll(fleet.primaryUrl, node.part.url))
    assert.deepEqual(Buffer.from(await (await node.get(TARBALL)).arrayBuffer()), packed(LEFT))
    const path = 'left-pad/-/left-pad-1.0.0.tgz'
    const sha256 = createHash('sha256').update(packed(LEFT)).digest('hex')
    assert.deepEqual(await buildStep.downloads(), [{ repository: 'js', path, sha256 }])
    assert.equal((await node.get('/repository/js/absent')).status, 404)
    assert.equal(await (await node.get('/repository/mirror/new.txt')).text(), 'from the upstream')
    const counted = () => fleet.api('GET', `/api/v1/repositories/js/artifacts/${path}`)
    await untilDespiteErrors(async () => ((await counted()) as { download_count: number }).download_count === 1)
  })

  it('says everywhere that it cannot serve without the primary', async () => {
    const node = await join({ onlyBorrows: true })
    const says = /cannot serve without the primary/
    assert.match(await (await node.get('/ready')).text(), says)
    assert.match(await (await node.get('/api/v1/doctor', fleet.admin)).text(), says)
    assert.match(await (await node.get('/')).text(), says)
    const shown = () => fleet.api('GET', `/api/v1/edge-nodes/${node.id}`)
    await untilDespiteErrors(async () => ((await shown()) as { is_loading: boolean }).is_loading)
  })

  it('applies its own limits and its own setting for anonymous readers', async () => {
    const open = await join({ onlyBorrows: true })
    assert.equal((await open.get('/repository/secret/0.txt')).status, 401)
    assert.equal(await (await open.get('/repository/secret/0.txt', fleet.admin)).text(), 'secret 0')
    const strict = await join({ onlyBorrows: true }, { anonymous: false }, ['js'])
    assert.equal((await strict.get(DOCUMENT)).status, 401)
    assert.doesNotMatch(await (await strict.get('/api/v1/search/packages?q=left')).text(), /left-pad/)
    assert.equal((await strict.get(DOCUMENT, fleet.admin)).status, 200)
    assert.notEqual((await strict.get('/repository/secret/0.txt', fleet.admin)).status, 200)
  })

  it('tells `cairn run` of the repositories that its token may see, and refuses an unknown token', async () => {
    const { part } = await join({ onlyBorrows: true })
    const keys = async (token?: string) => (await part.visibleRepositories(token)).map(({ key }) => key)
    assert.deepEqual(await keys(), ['js', 'mirror', 'py'])
    assert.deepEqual(await keys(fleet.admin.replace('Bearer ', '')), ['js', 'mirror', 'py', 'secret'])
    await assert.rejects(keys('unknown'), { kind: 'unauthenticated' })
  })

  it('tells `cairn run` which of those repositories its node may hold', async () => {
    const { part } = await join({ onlyBorrows: true }, {}, ['mirror', 'py'])
    const offered = await part.visibleRepositories(undefined)
    assert.deepEqual(
      offered.map(({ key, isHeld }) => `${key} ${isHeld}`),
      ['js false', 'mirror true', 'py true'],
    )
  })

  it('shows new versions and obeys new blocks for packages that it has served before', async () => {
    await publish({ name: 'moving', version: '1.0.0' })
    const node = await join({ onlyBorrows: true })
    assert.deepEqual(await versionsAt(node, 'moving'), ['1.0.0'])
    await publish({ name: 'moving', version: '2.0.0' }, node.part.url)
    assert.deepEqual(await versionsAt(node, 'moving'), ['1.0.0', '2.0.0'])
    const blocked = [{ name: 'moving', versions: '2.0.0', reason: 'It is broken' }]
    await send(`${node.part.url}/api/v1/repositories/js`, JSON.stringify({ blocked }), 'PATCH')
    assert.equal((await node.get('/repository/js/moving/-/moving-2.0.0.tgz')).status, 403)
    assert.deepEqual(await versionsAt(node, 'moving'), ['1.0.0'])
  })

  it('lets the primary answer searches, since it has no catalogue', async () => {
    const node = await join({ onlyBorrows: true })
    for (const path of [
      '/api/v1/search/packages?q=left',
      '/api/v1/repositories/js/packages',
      '/repository/js/-/v1/search?text=left',
    ])
      await until(async () => /left-pad/.test(await (await node.get(path)).text()))
  })

  it('gives its peers the files that it has', async () => {
    const [first, second] = [await join({ onlyBorrows: true }), await join({ onlyBorrows: true })]
    await until(async () => (await json(first.get('/health'))).peers === 1)
    await until(async () => (await json(second.get('/health'))).peers === 1)
    const sources: (string | null)[] = []
    // Whichever node is the file's home, the other one gets the file from it.
    for (const node of [first, second]) {
      const reply = await node.get('/repository/secret/1.txt', fleet.admin)
      assert.equal(await reply.text(), 'secret 1')
      sources.push(reply.headers.get('x-cairn-source'))
    }
    assert.equal(sources.filter((source) => source === 'peer').length, 1, String(sources))
  })

  it('answers 503 instead of 404 while the primary is gone, also after a restart, and then loads everything', async () => {
    const first = await join({ onlyBorrows: true })
    assert.equal((await first.get(TARBALL)).status, 200)
    await fleet.stopPrimary()
    assert.equal((await first.get('/repository/secret/2.txt', fleet.admin)).status, 503)
    assert.equal((await first.get('/ready')).status, 503)
    assert.equal((await first.get(TARBALL)).status, 200)
    await stop(first)
    const again = await start(first.id, first.settings, {})
    for (const path of [DOCUMENT, '/repository/js/absent', '/repository/py/simple/', '/ready'])
      assert.equal((await again.get(path)).status, 503, path)
    await fleet.startPrimary()
    await until(async () => (await recordsAt(again)) === 'complete')
    assert.deepEqual(await versionsAt(again, 'left-pad'), ['1.0.0', '1.1.0'])
  })

  it('serves and searches without the primary once it has loaded its records, also if the log has a deleted repository', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'stage', format: 'generic' })
    await send(`${fleet.primaryUrl}/repository/stage/a.txt`, 'staged')
    await fleet.api('DELETE', '/api/v1/repositories/stage')
    const node = await join({})
    await until(async () => (await recordsAt(node)) === 'complete')
    assert.deepEqual(await json(node.get('/ready')), { status: 'ready' })
    await fleet.stopPrimary()
    await stop(node)
    const again = await start(node.id, node.settings, {})
    assert.deepEqual(await versionsAt(again, 'left-pad'), ['1.0.0', '1.1.0'])
    assert.equal((await again.get('/repository/js/absent')).status, 404)
    await until(async () => /left-pad/.test(await (await again.get('/api/v1/search/packages?q=left')).text()))
  })
})
