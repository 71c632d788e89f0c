/** A node that lacks restrictions while its primary answers, at every way in. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import type { NodeSettings, RunningPart } from '../../protocol/process/settings.js'
import { affected, downloadNpm, imported, osv, publishNpm } from '../advisories/osv.js'
import { caughtUp, nodeAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { HoldingLine } from '../support/holding-line.js'
import { startNode } from '../support/parts.js'
import { freePort } from '../support/ports.js'

/** Entries of the log, but not the question for its end. */
const ENTRIES = /^\/fleet\/v1\/(range|log\?after=\d{1,9}&)/
const [FILE, OPEN] = ['/repository/files/secret', '/repository/open/file']
const LISTS = ['/api/v1/repositories/files', '/artifactory/api/storage/files/secret', '/v2/_catalog']

describe('a node that is outdated', () => {
  let fleet: TestFleet
  let line: HoldingLine
  let settings: NodeSettings
  let node: RunningPart | undefined
  let id: string

  const api = (method: string, path: string, body?: object) =>
    fleet.api(method, `/api/v1/${path}`, body) as Promise<Record<string, string>>
  const send = (url: string, token?: string, init: RequestInit = {}) =>
    fetch(url, { ...init, headers: token === undefined ? {} : { authorization: `Bearer ${token}` } })
  const url = (path: string) => `http://127.0.0.1:${settings.port}${path}`
  const status = async (path: string, token?: string, init?: RequestInit) => {
    const reply = await send(url(path), token, init)
    await reply.arrayBuffer()
    return reply.status
  }
  const health = async () => (await (await send(url('/health'))).json()) as Record<string, unknown>
  const put = (path: string) =>
    fetch(fleet.primaryUrl + path, { method: 'PUT', body: 'bytes', headers: { authorization: fleet.admin } })
  const newToken = async () => {
    const { id, value = '' } = await api('POST', 'auth/tokens', { name: 'test', scopes: ['*'] })
    return { value, revoke: () => api('DELETE', `auth/tokens/${id}`) }
  }
  const start = async (changed: Partial<NodeSettings> = {}) => {
    node = await startNode({ ...settings, ...changed }, { version: 'test' })
  }
  const stop = async () => {
    await node?.close()
    node = undefined
  }
  const current = async () => {
    await caughtUp(fleet.primaryUrl, [url('')])
    await until(async () => (await health()).primary === 'reachable' && (await health()).outdated === null)
  }
  /** Stops the node after it has served a token, and revokes that token. */
  const revokeWhileOff = async () => {
    const token = await newToken()
    await current()
    assert.equal(await status(FILE, token.value), 200)
    await stop()
    await token.revoke()
    return token.value
  }

  before(async () => {
    const [fleetPort, linePort] = [await freePort(), await freePort()]
    fleet = await testFleet({ primary: { fleetPort, fleetUrl: `127.0.0.1:${linePort}` } })
    line = await HoldingLine.open(linePort, { data: join(fleet.dir, 'primary'), port: fleetPort })
    await api('POST', 'repositories', { key: 'files', format: 'generic' })
    await api('POST', 'repositories', { key: 'open', format: 'generic', is_public: true })
    await api('POST', 'repositories', { key: 'js', format: 'npm', is_public: true })
    for (const path of [FILE, OPEN]) await put(path)
    await publishNpm(fleet, 'js', 'worm', '1.0.0')
    settings = await nodeAt(fleet.dir, 0, (await api('POST', 'edge-nodes', { name: 'office' })).join_token ?? '')
    await start()
    id = String((await health()).node_id)
  })
  afterEach(async () => {
    line.isDead = false
    line.release()
    if (!node) await start()
  })
  after(async () => {
    await stop()
    await line.close()
    await fleet.close()
  })

  it('lets the primary answer during a backlog, shows no pages, takes no leased publish, and is not ready', async () => {
    await api('POST', 'leases', { repository: 'files', node: 'office', names: ['deck/*'] })
    await put('/repository/open/deleted')
    const revoked = await revokeWhileOff()
    await fetch(`${fleet.primaryUrl}/repository/open/deleted`, {
      method: 'DELETE',
      headers: { authorization: fleet.admin },
    })
    const { value: fresh } = await newToken()
    line.hold(ENTRIES)
    await start()
    const statuses = await Promise.all([
      ...[FILE, ...LISTS].map((path) => status(path, revoked)),
      status('/repository/open/deleted'),
      status(FILE, fresh),
      status('/browse/files', revoked),
      status('/api/v1/doctor', revoked),
      status('/repository/files/deck/a', revoked, { method: 'PUT', body: 'bytes' }),
      status('/docs'),
      status('/ready'),
    ])
    assert.deepEqual(statuses, [401, 401, 401, 401, 404, 200, 503, 503, 503, 200, 503])
    const allowed = await fetch(url(FILE), { headers: { authorization: fleet.admin } })
    assert.deepEqual([allowed.headers.get('x-cairn-source'), await allowed.text()], ['cache', 'bytes'])
    assert.match(String((await health()).outdated), /^this node is \d+ changes behind$/)
    line.release()
    await until(async () => (await status('/ready')) === 200)
    assert.equal((await send(url(FILE), fresh)).headers.get('x-cairn-source'), 'cache')
  })

  it('does not let the primary say that a publish which waits at the node is missing', async () => {
    const { value } = await newToken()
    await current()
    line.hold(/^\/fleet\/v1\/leases/)
    assert.equal(await status('/repository/files/deck/b', value, { method: 'PUT', body: 'bytes' }), 201)
    await revokeWhileOff()
    line.hold(ENTRIES)
    await start()
    assert.equal(await status('/repository/files/deck/b', value), 503)
    line.release()
    await until(async () => (await health()).pending === 0)
  })

  it('passes no anonymous request on if it serves no anonymous callers', async () => {
    const revoked = await revokeWhileOff()
    line.hold(ENTRIES)
    await start({ anonymous: false })
    assert.deepEqual(
      await Promise.all([status(OPEN), status(OPEN, 'anonymous'), status(FILE, revoked)]),
      [401, 401, 401],
    )
    await stop()
  })

  it('answers 503 while its primary is connected and says nothing', async () => {
    const revoked = await revokeWhileOff()
    // The start waits for the first heartbeat.
    line.hold(/./)
    const starting = start()
    await until(() => status('/health').then(Boolean, () => false))
    const reply = await send(url(FILE), revoked)
    assert.deepEqual([reply.status, ((await reply.json()) as { code: string }).code], [503, 'outdated'])
    assert.equal(await status('/ready'), 503)
    line.release()
    await starting
  })

  it('serves as cut off if its primary sends no byte, and stops that as soon as the primary answers', async () => {
    const revoked = await revokeWhileOff()
    line.isDead = true
    const starting = start()
    await until(() => status('/health').then(Boolean, () => false))
    const reply = await send(url(FILE), revoked)
    assert.deepEqual([reply.status, reply.headers.get('x-cairn-cut-off')], [200, 'true'])
    assert.equal(await status('/ready'), 200)
    line.hold(ENTRIES)
    line.isDead = false
    line.drop()
    await starting
    await until(async () => (await health()).primary === 'reachable')
    assert.equal(await status(FILE, revoked), 401)
  })

  it('after a sleep, asks the primary before it answers, and serves as cut off if only dead connections are left', async (t) => {
    const realNow = Date.now
    let sleptMs = 0
    t.mock.method(Date, 'now', () => realNow() + sleptMs)
    const [token, kept] = [await newToken(), await newToken()]
    await current()
    for (let i = 0; i < 3; i++) assert.equal(await status(FILE, token.value), 200)
    line.freeze()
    await token.revoke()
    sleptMs += 4_000
    assert.equal(await status(FILE, token.value), 401)
    line.drop()
    await current()
    line.freeze()
    line.isDead = true
    sleptMs += 4_000
    assert.equal(await status(FILE, kept.value), 200)
    line.isDead = false
    line.drop()
  })

  it('while it fetches a list of advisories, repeats no reply of the formats that the list names', async () => {
    await current()
    for (let i = 0; i < 3; i++) assert.equal(await downloadNpm(url(''), 'js', 'worm', '1.0.0'), '200')
    assert.equal(await status(OPEN), 200)
    line.hold(/^\/fleet\/v1\/(blobs|leaves|bundle)/)
    await imported(fleet, 'files', osv('MAL-0000-1', affected('npm', 'worm', '', { versions: ['1.0.0'] })))
    await caughtUp(fleet.primaryUrl, [url('')])
    assert.match(await downloadNpm(url(''), 'js', 'worm', '1.0.0'), /^403 .*MAL-0000-1/)
    assert.equal((await send(url(OPEN))).headers.get('x-cairn-source'), 'cache')
    assert.equal((await health()).outdated, 'this node is still fetching advisories')
    assert.match(await (await send(url('/ready'))).text(), /"ready".*still fetching advisories/)
  })

  it('if it is limited to some repositories, passes on only the requests for those', async () => {
    await api('PATCH', `edge-nodes/${id}`, { repositories: ['files'] })
    await until(async () => (await status(OPEN)) === 404)
    // The node stores its new limit with the certificate.
    await until(async () => (await readFile(join(settings.data, 'identity.json'), 'utf8')).includes('"files"'))
    const revoked = await revokeWhileOff()
    const { value: fresh } = await newToken()
    line.hold(ENTRIES)
    await start()
    const statuses = [
      status(FILE, revoked),
      status(FILE, fresh),
      status(OPEN),
      ...LISTS.map((one) => status(one, revoked)),
    ]
    assert.deepEqual(await Promise.all(statuses), [401, 200, 404, 503, 503, 503])
  })

  it('stops serving when it is removed, without waiting for a heartbeat', async () => {
    const { value } = await newToken()
    await current()
    line.hold(/^\/fleet\/v1\/heartbeat/)
    await api('DELETE', `edge-nodes/${id}`)
    await until(async () => (await status(FILE, value)) === 503)
    assert.match(await (await send(url('/ready'))).text(), /was removed from the fleet/)
  })
})
