/** Connections to upstreams: through a proxy, with custom certificate authorities, and with all kinds of credentials. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it, type TestContext } from 'node:test'
import { guard } from '../../../../primary/network/guard.js'
import { UpstreamClient, type UpstreamClientOptions } from '../../../../primary/packages/upstream/client.js'
import { collect } from '../../../../protocol/runtime/chunks.js'
import { proxyExceptions } from '../../../../protocol/runtime/outbound/no-proxy.js'
import { type TlsFront, tlsFront } from '../../../support/tls-front.js'
import { bytes, forbiddenUpstream, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

describe('proxy for upstreams', () => {
  let upstream: ScriptedUpstream
  let inside: ScriptedUpstream
  let secure: TlsFront
  let dir: string
  let proxy: Proxy
  let ca: string
  const clients: UpstreamClient[] = []
  const client = (options: Partial<UpstreamClientOptions> = {}) => {
    const made = new UpstreamClient({ guard: guard([]), proxy: proxy.url, ...options })
    clients.push(made)
    return made
  }
  const read = async (from: UpstreamClient, url: string | URL) =>
    String(await collect((await from.get(new URL(url))).body, 1000))

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-egress-'))
    upstream = await scriptedUpstream()
    upstream.answer('/file', bytes(Buffer.from('some bytes')))
    inside = await forbiddenUpstream()
    secure = await tlsFront(dir, upstream.url.replace(/\/$/, ''))
    ca = await readFile(secure.certificate, 'utf8')
    proxy = await startProxy({
      'upstream.example:80': upstream.port,
      [new URL(secure.url).host]: Number(new URL(secure.url).port),
    })
  })
  beforeEach(() => void proxy.asked.splice(0))
  after(async () => {
    for (const one of clients) await one.close()
    await proxy.close()
    await secure.close()
    await upstream.close()
    await inside.close()
    await rm(dir, { recursive: true })
  })

  it('an http URL is requested in absolute form, and the proxy resolves the name', async () => {
    const resolve = () => assert.fail('nothing is looked up here')
    assert.equal(await read(client({ resolve }), 'http://upstream.example/file'), 'some bytes')
    assert.deepEqual(proxy.asked, ['GET http://upstream.example/file'])
  })

  it('an https URL goes through a tunnel', async () => {
    const through = client({ ca, guard: guard(['127.0.0.1']) })
    const { port } = new URL(secure.url)
    assert.equal(await read(through, `${secure.url}/file`), 'some bytes')
    assert.deepEqual(proxy.asked, [`CONNECT 127.0.0.1:${port}`])
  })

  for (const code of [403, 407])
    it(`the error says that the proxy has refused a tunnel with ${code}`, async (t) => {
      const refusing = createServer().on('connect', (_, socket) => socket.end(`HTTP/1.1 ${code} No\r\n\r\n`))
      await new Promise<void>((resolve) => refusing.listen(0, '127.0.0.1', resolve))
      t.after(() => void refusing.close())
      const through = client({ proxy: `http://127.0.0.1:${(refusing.address() as AddressInfo).port}` })
      await assert.rejects(through.get(new URL('https://upstream.example/')), {
        message: `The upstream upstream.example cannot be reached: the proxy answers ${code}`,
      })
    })

  it('the proxy gets its credentials, and no error shows them', async () => {
    const { host } = new URL(proxy.url)
    const through = client({ proxy: `http://ann:p%40ss-canary@${host}` })
    assert.equal(await read(through, 'http://upstream.example/file'), 'some bytes')
    assert.equal(proxy.authorization, `Basic ${Buffer.from('ann:p@ss-canary').toString('base64')}`)
    assert.equal(upstream.asked.at(-1)?.headers['proxy-authorization'], undefined)
    await assert.rejects(through.get(new URL('http://hung-up.example/')), (error: unknown) => {
      assert.doesNotMatch(JSON.stringify(chain(error)), /canary/)
      return true
    })
  })

  for (const origin of ['http://127.0.0.2', 'http://[::ffff:127.0.0.2]', 'http://localhost', 'https://127.0.0.2'])
    it(`${origin}, which the guard forbids, is not requested from the proxy`, async () => {
      await assert.rejects(client().get(new URL(`${origin}:${inside.port}/`)), { code: 'upstream_forbidden' })
      assert.deepEqual(proxy.asked, [])
    })

  it('a redirect to a forbidden address is not requested from the proxy', async () => {
    upstream.answer('/inside', status(302, { location: inside.url }))
    await assert.rejects(client().get(new URL('http://upstream.example/inside')), { code: 'upstream_forbidden' })
    assert.equal(proxy.asked.length, 1)
  })

  it('exceptions are reached directly, and the guard checks their addresses', async () => {
    const here = (_: string, __: object, done: (e: null, a: { address: string; family: number }[]) => void) =>
      done(null, [{ address: '127.0.0.1', family: 4 }])
    const allowed = client({ noProxy: ['.example'], resolve: here, guard: guard(['upstream.example']) })
    assert.equal(await read(allowed, `http://upstream.example:${upstream.port}/file`), 'some bytes')
    const forbidden = client({ noProxy: ['upstream.example'], resolve: here })
    await assert.rejects(forbidden.get(new URL(`http://upstream.example:${upstream.port}/file`)), {
      code: 'upstream_forbidden',
    })
    assert.deepEqual(proxy.asked, [])
  })
})

describe('a reply that ends with its connection', () => {
  async function begun(t: TestContext, isProxy: boolean) {
    let socket: Socket | null = null
    const server = await scriptedUpstream((_, response) => {
      socket = response.socket
      socket?.write('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nsome bytes')
    })
    const client = new UpstreamClient({ guard: guard(['127.0.0.1']), ...(isProxy && { proxy: server.url }) })
    t.after(async () => {
      await client.close()
      await server.close()
    })
    const { body } = await client.get(new URL(isProxy ? 'http://upstream.example/' : server.url))
    return { whole: collect(body, 1000), socket: socket as Socket | null }
  }

  for (const [isProxy, sender] of [
    [false, 'the upstream'],
    [true, 'a proxy'],
  ] as const) {
    it(`a reply without a length is complete when ${sender} closes the connection`, async (t) => {
      const { whole, socket } = await begun(t, isProxy)
      socket?.end()
      assert.equal(String(await whole), 'some bytes')
    })

    it(`a reply without a length fails when ${sender} resets the connection`, async (t) => {
      const { whole, socket } = await begun(t, isProxy)
      socket?.resetAndDestroy()
      await assert.rejects(whole, { kind: 'upstream' })
    })
  }
})

describe('exceptions from the proxy', () => {
  const cases: [string, string, boolean][] = [
    ['example.org', 'http://example.org/', true],
    ['example.org', 'http://a.example.org/', true],
    ['.example.org', 'http://a.example.org/', true],
    ['*.example.org', 'http://a.example.org/', true],
    ['example.org', 'http://notexample.org/', false],
    ['10.0.0.0/8', 'http://10.1.2.3/', true],
    ['10.0.0.0/8', 'http://11.1.2.3/', false],
    ['fd00::/8', 'http://[fd00::1]/', true],
    ['*', 'http://anything.example/', true],
  ]
  for (const [entry, url, expected] of cases)
    it(`${entry} ${expected ? 'covers' : 'does not cover'} ${url}`, () =>
      assert.equal(proxyExceptions([entry])(new URL(url)), expected))
})

describe('custom certificate authorities', () => {
  it('custom authorities are trusted besides the built-in ones', async (t) => {
    const dir = await mkdtemp(join(tmpdir(), 'cairn-ca-'))
    const upstream = await scriptedUpstream()
    const secure = await tlsFront(dir, upstream.url.replace(/\/$/, ''))
    const ca = await readFile(secure.certificate, 'utf8')
    const options = { guard: guard(['127.0.0.1']) }
    const [trusting, strict] = [new UpstreamClient({ ...options, ca }), new UpstreamClient(options)]
    t.after(async () => {
      await Promise.all([trusting.close(), strict.close()])
      await secure.close()
      await upstream.close()
      await rm(dir, { recursive: true })
    })
    upstream.answer('/file', bytes(Buffer.from('some bytes')))
    const reply = await trusting.get(new URL(`${secure.url}/file`))
    assert.equal(String(await collect(reply.body, 1000)), 'some bytes')
    await assert.rejects(strict.get(new URL(`${secure.url}/file`)), { kind: 'unavailable' })
  })
})

describe('credentials in a custom header', () => {
  it('the header is sent to the upstream, and not to a host that it redirects to', async (t) => {
    const [one, other] = [await scriptedUpstream(), await scriptedUpstream()]
    const asking = new UpstreamClient({ guard: guard(['127.0.0.1']) })
    t.after(async () => {
      await asking.close()
      await one.close()
      await other.close()
    })
    one.answer('/near', status(302, { location: `${other.url}far` }))
    other.answer('/far', bytes(Buffer.from('far')))
    const reply = await asking.get(new URL('near', one.url), { own: { 'X-Api-Key': 'secret' } })
    reply.cancel()
    assert.equal(one.asked[0]?.headers['x-api-key'], 'secret')
    assert.equal(other.asked[0]?.headers['x-api-key'], undefined)
  })
})

interface Proxy {
  url: string
  asked: string[]
  readonly authorization: string | undefined
  close(): Promise<void>
}

/** A proxy that reaches servers of this file only: their ports on this machine by host and port. It hangs up on requests for others. */
async function startProxy(servers: Record<string, number>): Promise<Proxy> {
  const asked: string[] = []
  let authorization: string | undefined
  const server: Server = createServer((request, response) => {
    asked.push(`${request.method} ${request.url}`)
    authorization = request.headers['proxy-authorization']
    const url = new URL(request.url ?? '')
    const port = servers[`${url.hostname}:${url.port || 80}`]
    if (port === undefined) return void response.destroy()
    const { 'proxy-authorization': _, ...headers } = request.headers
    const init = { headers: headers as Record<string, string>, redirect: 'manual' as const }
    fetch(`http://127.0.0.1:${port}${url.pathname}`, init).then(
      async (reply) => {
        const location = reply.headers.get('location')
        response.writeHead(reply.status, location === null ? {} : { location })
        response.end(Buffer.from(await reply.arrayBuffer()))
      },
      () => response.writeHead(502).end(),
    )
  })
  server.on('connect', (request, socket, head) => {
    asked.push(`CONNECT ${request.url}`)
    const port = servers[request.url ?? '']
    if (port === undefined) return void socket.destroy()
    const onward = connect(port, '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n')
      onward.write(head)
      onward.pipe(socket).pipe(onward)
    })
    for (const end of [onward, socket]) end.on('error', () => undefined)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    asked,
    get authorization() {
      return authorization
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

/** An error with its causes, as a log shows them. */
function chain(error: unknown): string[] {
  return error instanceof Error ? [String(error.stack), ...chain(error.cause)] : []
}
