/** Which ways a node tries to its primary, what it says when none works, and a fleet whose node has only a tunnel. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer, request } from 'node:http'
import { createServer, type Socket } from 'node:net'
import { after, before, describe, it, type TestContext } from 'node:test'
import { nodeSettings } from '../../../deploy/config/parts.js'
import { resolveSettings } from '../../../deploy/config/resolve.js'
import { exitCodeOf } from '../../../deploy/exit-code.js'
import { WayFinder } from '../../../node/link/way-finder.js'
import { DIRECT, NoWayError, type Way, wayName, waysTo } from '../../../node/link/ways.js'
import { startNode } from '../../../node/main.js'
import type { ConnectionSettings, NodeSettings } from '../../../protocol/process/settings.js'
import { joinTokenText, parseJoinToken } from '../../../protocol/registry/access/join-token.js'
import { caughtUp, nodeAt, type TestFleet, testFleet, until } from '../../support/fleet.js'
import { forwardProxy } from '../../support/forward-proxy.js'
import { freePort } from '../../support/ports.js'
import { tlsFront } from '../../support/tls-front.js'

describe('the ways to a primary', () => {
  const [known, proxy] = [['https://r.test'], 'http://p.test:3128']
  const cases: [string, string[], ConnectionSettings, string][] = [
    ['a.test', known, { kind: 'auto' }, 'direct, tunnel r.test'],
    ['a.test', [], { kind: 'auto' }, 'direct, tunnel a.test'],
    ['10.0.0.1', [], { kind: 'auto' }, 'direct'],
    ['a.test', known, { kind: 'auto', tunnelUrl: 'https://own.test' }, 'direct, tunnel own.test'],
    ['a.test', known, { kind: 'auto', proxy }, 'proxy, tunnel through proxy r.test, direct, tunnel r.test'],
    ['a.test', known, { kind: 'auto', proxy, noProxy: ['.test'] }, 'direct, tunnel r.test'],
    ['127.0.0.1', [], { kind: 'auto', proxy }, 'direct'],
    ['a.test', known, { kind: 'direct', proxy }, 'direct'],
    ['a.test', known, { kind: 'proxy', proxy }, 'proxy, tunnel through proxy r.test'],
    ['a.test', known, { kind: 'tunnel', proxy }, 'tunnel through proxy r.test'],
  ]
  const named = (way: Way) => wayName(way) + (way.tunnel ? ` ${new URL(way.tunnel).host}` : '')
  for (const [host, tunnels, settings, expected] of cases)
    it(`to ${host} and [${tunnels}] with ${JSON.stringify(settings)} are: ${expected}`, () =>
      assert.equal(
        waysTo(new URL(`https://${host}:9080`), tunnels, settings)
          .map(named)
          .join(', '),
        expected,
      ))
})

describe('the message of a node that finds no way', () => {
  const cases: [string, Record<string, string>, string | undefined][] = [
    ['a.test', {}, undefined],
    ['a.test', { ALL_PROXY: 'socks5://ann:secret@p.test:1080' }, 'ALL_PROXY names no HTTP proxy'],
    ['a.test', { HTTPS_PROXY: 'p.test:3128', NO_PROXY: '.test' }, 'NO_PROXY or CAIRN_NO_PROXY covers this address'],
    ['a.test', { HTTPS_PROXY: 'p.test:3128', CAIRN_CONNECTION: 'direct' }, 'CAIRN_CONNECTION is direct'],
    ['a.test', { HTTPS_PROXY: 'p.test:3128' }, undefined],
    ['localhost', { HTTPS_PROXY: 'p.test:3128' }, undefined],
  ]
  const error = Object.assign(new Error('not found'), { code: 'ENOTFOUND' })
  for (const [host, environment, reason] of cases)
    it(`to ${host} with [${Object.keys(environment)}] gives this reason for trying no proxy: ${reason ?? 'none'}`, () => {
      const { values, origins } = resolveSettings('node', { options: {}, environment, file: undefined, folder: '/' })
      const { connection: settings = assert.fail() } = nodeSettings(values, origins)
      const port = new URL(`https://${host}:9080`)
      const failed = waysTo(port, [], settings).map((way) => ({ way, error }))
      const { message } = new NoWayError(port.origin, failed, { settings })
      assert.equal(/No proxy was tried, because ([^,.]+)/.exec(message)?.[1], reason)
      assert.doesNotMatch(message, /secret/)
    })
})

describe('a node that cannot reach the port for nodes', () => {
  const SECRET = 'the secret with which nodes of this test join'
  let fleet: TestFleet
  let closed: URL
  let port: URL
  let pin: string
  let count = 0

  const newToken = async () => {
    const made = await fleet.api('POST', '/api/v1/edge-nodes', { name: `office-${++count}` })
    return (made as { join_token: string }).join_token
  }
  const health = async (url: string) => (await (await fetch(`${url}/health`)).json()) as Record<string, unknown>

  before(async () => {
    const fleetPort = await freePort()
    ;[closed, port] = [new URL(`https://127.0.0.1:${await freePort()}`), new URL(`https://127.0.0.1:${fleetPort}`)]
    const publicUrls = ['http://127.0.0.1:1', `https://127.0.0.1:${closed.port}/cairn`]
    fleet = await testFleet({ primary: { fleetPort, fleetUrl: closed.host, publicUrls, joinSecret: SECRET } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', name: 'files', format: 'generic', is_public: true })
    pin = parseJoinToken(await newToken()).tlsPin
  })
  after(() => fleet.close())

  async function started(t: TestContext, settings: NodeSettings) {
    const node = await startNode(settings, { version: '0.0.0-test' })
    t.after(() => node.close())
    return node
  }

  async function faultOf(settings: ConnectionSettings, target = closed, key = pin): Promise<string> {
    const finder = new WayFinder({ settings })
    const error = await finder.find(target, key).catch((error: unknown) => error)
    finder.close()
    assert.ok(error instanceof NoWayError)
    return `${error.first.kind}: ${error.message}`
  }

  it("finds the primary's https addresses in its join token", async () =>
    assert.deepEqual(parseJoinToken(await newToken()).tunnels, [`${closed.origin}/cairn`]))

  it('joins, publishes and downloads in a tunnel, and comes back after the primary has', async (t) => {
    const connection = { kind: 'auto', tunnelUrl: fleet.primaryUrl } as const
    const { url } = await started(t, { ...(await nodeAt(fleet.dir, count, await newToken())), connection })
    const [body, headers] = [randomBytes(2_000_000), { authorization: fleet.admin }]
    for (const [name, to, from] of [
      ['up', url, fleet.primaryUrl],
      ['down', fleet.primaryUrl, url],
    ]) {
      body.write(`${name}`)
      assert.equal((await fetch(`${to}/repository/files/${name}`, { method: 'PUT', headers, body })).status, 201)
      await until(async () => (await fetch(`${from}/repository/files/${name}`, { method: 'HEAD' })).ok)
      assert.ok(body.equals(Buffer.from(await (await fetch(`${from}/repository/files/${name}`)).arrayBuffer())))
    }
    assert.equal((await health(url)).connection, 'tunnel')
    await fleet.stopPrimary()
    await until(async () => (await health(url)).connection_fault === 'closed').finally(() => fleet.startPrimary())
    await until(async () => (await health(url)).primary === 'reachable')
  })

  it('joins with the shared secret in a tunnel', async (t) => {
    const own = { join: undefined, name: 'pod', sharedJoin: { url: closed.origin, secret: SECRET } }
    const connection = { kind: 'auto', tunnelUrl: fleet.primaryUrl } as const
    const { url } = await started(t, { ...(await nodeAt(fleet.dir, ++count, '')), ...own, connection })
    assert.equal((await health(url)).primary, 'reachable')
  })

  it('reports the failure of its known way at once, takes the tunnel next, and returns when the port is back', async (t) => {
    let nowMs = 0
    const settings = { kind: 'auto', tunnelUrl: fleet.primaryUrl } as const
    const finder = new WayFinder({ settings, known: { tunnels: [], way: DIRECT }, nowMs: () => nowMs })
    t.after(() => finder.close())
    const connects = ({ hostname, port }: URL) =>
      new Promise((resolve) =>
        finder.connector(pin)({ hostname, port, protocol: 'https:' }, (_, socket) =>
          resolve(Boolean(socket?.destroy())),
        ),
      )
    assert.equal(await connects(closed), false)
    await until(async () => finder.known.way?.tunnel !== undefined)
    assert.equal(await connects(closed), true)
    nowMs += 60_000
    assert.equal(await connects(port), true)
    await until(async () => finder.known.way?.tunnel === undefined)
  })

  it('does not wait for a way that swallows its packets', async (t) => {
    const sockets: Socket[] = []
    const silent = createServer((socket) => sockets.push(socket.resume()))
    const at = await freePort()
    await once(silent.listen(at, '127.0.0.1'), 'listening')
    const finder = new WayFinder({ settings: { kind: 'auto', tunnelUrl: fleet.primaryUrl } })
    t.after(() => {
      finder.close()
      for (const socket of sockets) socket.destroy()
      silent.close()
    })
    assert.equal(wayName(await finder.find(new URL(`https://127.0.0.1:${at}`), pin)), 'tunnel')
  })

  it('connects through a proxy whose password has odd characters, and shows it nowhere', async (t) => {
    const proxy = await forwardProxy({ login: 'ann:e17UR$@#b&E&%/:' })
    t.after(() => proxy.close())
    const withPassword = (password: string) =>
      ({ kind: 'proxy', proxy: `http://ann:${password}@${proxy.host}` }) as const
    for (const password of ['e17UR$@#b&E&%/:', encodeURIComponent('e17UR$@#b&E&%/:')])
      assert.equal(wayName(await new WayFinder({ settings: withPassword(password) }).find(port, pin)), 'proxy')
    const fault = await faultOf(withPassword('wrong-secret'), port)
    assert.match(fault, /^proxy_password: .*does not accept the user name and password/)
    assert.doesNotMatch(fault, /wrong-secret/)
  })

  it('tries a refused proxy password once for each address, and then after growing pauses', async (t) => {
    const proxy = await forwardProxy({ login: 'ann:right' })
    let nowMs = 0
    const settings = { kind: 'proxy', proxy: `http://ann:wrong@${proxy.host}`, tunnelUrl: fleet.primaryUrl } as const
    const finder = new WayFinder({ settings, nowMs: () => nowMs })
    t.after(() => Promise.all([finder.close(), proxy.close()]))
    const attemptsAfter = async (minutes: number) => {
      const before = proxy.asked.length
      for (const endMs = nowMs + minutes * 60_000; nowMs < endMs; nowMs += 30_000)
        await assert.rejects(finder.find(port, pin), /does not accept the user name and password/)
      return proxy.asked.length - before
    }
    assert.equal(await attemptsAfter(1), 2)
    assert.equal(await attemptsAfter(30), 3)
  })

  it('ends for good if it cannot join with its proxy password, so that no service manager repeats that', async (t) => {
    const proxy = await forwardProxy({ login: 'ann:right' })
    t.after(() => proxy.close())
    const connection = { kind: 'proxy', proxy: `http://ann:wrong@${proxy.host}` } as const
    const starting = started(t, { ...(await nodeAt(fleet.dir, ++count, await newToken())), connection })
    await assert.rejects(starting, (error) => exitCodeOf(error) === 2)
  })

  it("has a doctor that names a balancer's limit which breaks off transfers", async (t) => {
    const limiting = createHttpServer((incoming, outgoing) => {
      const { method, headers } = incoming
      if (Number(headers['content-length']) > 20_000)
        return void incoming.resume().once('end', () => outgoing.writeHead(429).end())
      const passed = request(fleet.primaryUrl + incoming.url, { method, headers, agent: false }, (reply) =>
        reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
      )
      incoming.pipe(passed.on('error', () => outgoing.destroy()))
    })
    const at = await freePort()
    await once(limiting.listen(at, '127.0.0.1'), 'listening')
    t.after(() => limiting.close().closeAllConnections())
    const connection = { kind: 'tunnel', tunnelUrl: `http://127.0.0.1:${at}` } as const
    const { url } = await started(t, { ...(await nodeAt(fleet.dir, ++count, await newToken())), connection })
    await caughtUp(fleet.primaryUrl, [url])
    const headers = { authorization: fleet.admin }
    await fetch(`${url}/repository/files/limited`, { method: 'PUT', headers, body: randomBytes(100_000) })
    const doctor = async () => (await fetch(`${url}/api/v1/doctor`, { headers })).text()
    await until(async () => /refused requests of an open tunnel .*\(429\)/.test(await doctor()))
  })

  it("keeps the proxy's address from its clients", async (t) => {
    const proxy = await forwardProxy()
    const token = joinTokenText({ ...parseJoinToken(await newToken()), url: port.origin })
    const connection = { kind: 'proxy', proxy: proxy.host } as const
    const { url } = await started(t, { ...(await nodeAt(fleet.dir, count, token)), connection })
    await caughtUp(fleet.primaryUrl, [url])
    await proxy.close()
    await until(async () => (await health(url)).connection_fault === 'proxy_silent')
    const headers = { authorization: fleet.admin }
    const reply = await fetch(`${url}/repository/files/late`, { method: 'PUT', headers, body: 'late' })
    assert.equal(reply.status, 503)
    assert.ok(!`${await reply.text()}${JSON.stringify(await health(url))}`.includes(proxy.host))
    const { findings } = (await (await fetch(`${url}/api/v1/doctor`, { headers })).json()) as { findings: unknown }
    assert.match(JSON.stringify(findings), new RegExp(`proxy ${proxy.host} cannot be reached`))
  })

  it('names the cause of each failure', async (t) => {
    const [refusing, front] = [await forwardProxy({ status: 403 }), await tlsFront(fleet.dir, fleet.primaryUrl)]
    t.after(() => Promise.all([refusing.close(), front.close()]))
    const auto = (tunnelUrl: string) => ({ kind: 'auto', tunnelUrl }) as const
    assert.match(await faultOf({ kind: 'auto' }), /^closed: .*ECONNREFUSED/)
    assert.match(await faultOf({ kind: 'auto' }, new URL(front.url)), /^wrong_key: /)
    assert.match(await faultOf(auto(fleet.primaryUrl), closed, 'other'), /^wrong_key: .* in a tunnel/)
    assert.match(await faultOf(auto(front.url)), /^authority: .*SELF_SIGNED.*Nor at .*ECONNREFUSED/)
    assert.match(await faultOf(auto(`${fleet.primaryUrl}/elsewhere`)), /^no_tunnel: .*answers 404/)
    assert.match(await faultOf({ kind: 'proxy', proxy: refusing.host }), /^proxy_refuses: .*403/)
    assert.match(await faultOf({ kind: 'proxy', proxy: closed.host }), /^proxy_silent: .*ECONNREFUSED/)
    assert.match(await faultOf({ kind: 'tunnel' }), /^no_address: /)
  })
})
