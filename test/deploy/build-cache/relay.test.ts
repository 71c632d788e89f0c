/** The relay of `cairn run --cache`, in front of a real primary and of servers that misbehave. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it, type TestContext } from 'node:test'
import { openRelay } from '../../../deploy/build-cache/relay.js'
import { basic, CACHE, type CacheFleet, cacheClient, cacheFleet } from '../../support/build-cache.js'

const KEY = 'a'.repeat(32)
const LARGE = randomBytes(4_000_000)

describe('the relay of a build cache', () => {
  let world: CacheFleet
  let token: string

  before(async () => {
    world = await cacheFleet()
    token = await world.job()
  })
  after(() => world.close())

  async function relayTo(t: TestContext, url: string) {
    const said: string[] = []
    const relay = await openRelay({ url, key: CACHE, token, access: { writes: 'own', reason: '' } }, (one) =>
      said.push(one),
    )
    t.after(relay.close)
    return { url: relay.url, said, tool: cacheClient(relay.url, token) }
  }

  async function misbehaving(t: TestContext, answer: RequestListener) {
    const server = createServer(answer).listen(0, '127.0.0.1')
    let requests = 0
    server.on('request', () => requests++)
    t.after(() => server.close().closeAllConnections())
    await once(server, 'listening')
    const relay = await relayTo(t, `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
    return { ...relay, requests: () => requests }
  }

  it("passes entries on in both directions, but only for callers with the job's token", async (t) => {
    const { url, said, tool } = await relayTo(t, world.fleet.primaryUrl)
    assert.equal(await tool.get(KEY), 404)
    assert.equal(await tool.put(KEY, LARGE), 200)
    assert.equal(await cacheClient(world.fleet.primaryUrl, world.person).get(KEY), LARGE.toString('latin1'))
    const reply = await tool.send('GET', KEY, undefined, basic('token', token))
    assert.deepEqual(Buffer.from(await reply.arrayBuffer()), LARGE)
    for (const other of [undefined, world.person]) {
      assert.equal(await cacheClient(url, other).get(KEY), 401)
      assert.equal(await cacheClient(url, other).put('b'.repeat(32), 'poison'), 401)
    }
    assert.equal((await fetch(`${url}/api/v1/auth/me`, { headers: basic('token', token) })).status, 404)
    assert.deepEqual(said, [])
  })

  const troubles: Record<string, RequestListener> = {
    'answers 503': (_, response) => void response.writeHead(503).end(),
    'answers 401': (_, response) => void response.writeHead(401).end(),
    'answers 302': (_, response) => void response.writeHead(302, { location: '/elsewhere' }).end(),
    'cannot be reached': (request) => void request.socket.destroy(),
  }
  for (const [trouble, answer] of Object.entries(troubles))
    it(`a server that ${trouble} gives misses and dropped writes, and is reported once`, async (t) => {
      const { said, tool } = await misbehaving(t, answer)
      assert.deepEqual([await tool.get(KEY), await tool.put(KEY, LARGE), await tool.get(KEY)], [404, 200, 404])
      assert.equal(said.length, 1)
      assert.ok(said[0]?.includes(trouble), said[0])
    })

  it('a server that is silent is asked only once', async (t) => {
    const { tool, requests } = await misbehaving(t, () => undefined)
    assert.deepEqual([await tool.get(KEY), await tool.put(KEY, LARGE), await tool.get(KEY)], [404, 200, 404])
    assert.ok(requests() <= 1)
  })

  it('a download that stalls is ended, and the server is not asked again', async (t) => {
    const { tool, requests } = await misbehaving(t, (_, response) => {
      response.writeHead(200, { 'content-length': 10 }).write('half')
    })
    await assert.rejects(tool.get(KEY))
    assert.deepEqual([await tool.get(KEY), requests()], [404, 1])
  })

  it('a server that keeps failing is left alone', async (t) => {
    const { tool, requests } = await misbehaving(t, (_, response) => void response.writeHead(500).end())
    for (let count = 0; count < 20; count++) assert.equal(await tool.get(KEY), 404)
    assert.ok(requests() <= 5)
  })
})
