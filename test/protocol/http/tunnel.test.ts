/** Pinned TLS inside tunnels, on both engines and through proxies that lose or hold back requests. test/clients/networks.test.ts has real ones. */
import assert from 'node:assert/strict'
import { createHash, randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage } from 'node:http'
import { type AddressInfo, connect, createServer as createTcpServer, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { Client, request } from 'undici'
import { pinned, WrongKeyError } from '../../../protocol/contract/trust/pinned.js'
import type { HttpHandler } from '../../../protocol/http/dispatcher.js'
import { nodeEngine } from '../../../protocol/http/engine/node.js'
import { type ServeOptions, serve } from '../../../protocol/http/engine/server.js'
import { uwsEngine } from '../../../protocol/http/engine/uws.js'
import { text } from '../../../protocol/http/reply.js'
import { TunnelEntrance, type TunnelLimits } from '../../../protocol/http/tunnel/entrance.js'
import { OuterConnection } from '../../../protocol/http/tunnel/outer-connection.js'
import { OuterPool } from '../../../protocol/http/tunnel/outer-pool.js'
import { Passage } from '../../../protocol/http/tunnel/passage.js'
import { tunnelsTo } from '../../../protocol/http/tunnel/tunnels.js'
import { Uplink } from '../../../protocol/http/tunnel/uplink.js'
import {
  MAX_PIECE_BYTES,
  SEND_AGAIN,
  stepText,
  TUNNEL_HEADER,
  TUNNEL_PATH,
  type TunnelStep,
} from '../../../protocol/http/tunnel/wire.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import { selfSigned } from '../../support/certificate.js'
import { until } from '../../support/fleet.js'

const LARGE = randomBytes(3_000_000)
const OPEN: Pick<ServeOptions, 'host' | 'port' | 'publicUrls' | 'trustedProxies'> = {
  host: '127.0.0.1',
  port: 0,
  publicUrls: [],
  trustedProxies: [],
}
const digestOf = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

const behind: HttpHandler = async ({ method, path, body, remote }) => {
  if (method === 'PUT') return text(digestOf(await collect(body)))
  return path === '/large' ? { status: 200, headers: {}, body: LARGE } : text(remote)
}

describe('a tunnel', () => {
  let dir: string
  let pin: string
  let tls: { keyFile: string; certFile: string }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-tunnel-'))
    tls = { keyFile: join(dir, 'key'), certFile: join(dir, 'certificate') }
    await selfSigned(tls.keyFile, tls.certFile)
    const key = new X509Certificate(await readFile(tls.certFile)).publicKey.export({ type: 'spki', format: 'der' })
    pin = createHash('sha256').update(key).digest('base64url')
  })
  after(() => rm(dir, { recursive: true, force: true }))

  async function entranceAt(t: TestContext, outer: Partial<ServeOptions> = {}, limits?: TunnelLimits) {
    const twins: number[] = []
    const serveTwin: typeof serve = async (...given) => {
      const twin = await serve(...given)
      twins.push(twin.port)
      return twin
    }
    const entrance = new TunnelEntrance({ ...OPEN, tls }, behind, serveTwin, limits)
    const port = await serve({ ...OPEN, ...outer }, (request) => entrance.answer(request))
    t.after(async () => {
      await entrance.close(0)
      await port.close({ graceMs: 0 })
    })
    return { entrance, url: port.url, twins }
  }

  function clientAt(t: TestContext, url: string, key = pin): Client {
    const tunnels = tunnelsTo(new URL(url), undefined)
    const client = new Client('https://primary.test', { connect: pinned(key, { open: tunnels.open }) })
    t.after(() => client.destroy().then(tunnels.close))
    return client
  }

  async function transfersBothWays(client: Client): Promise<void> {
    const down = await client.request({ method: 'GET', path: '/large' })
    assert.equal(digestOf(await down.body.bytes()), digestOf(LARGE))
    const up = await client.request({ method: 'PUT', path: '/', body: LARGE })
    assert.equal(await up.body.text(), digestOf(LARGE))
  }

  /** Passes whole requests and whole replies. `alter` may change headers, and returns true to lose the reply, or a status to answer with. */
  async function collectingProxy(t: TestContext, url: string, alter: (incoming: IncomingMessage) => boolean | number) {
    const server = createServer(async (incoming, outgoing) => {
      try {
        const fate = alter(incoming)
        const sent = await collect(incoming)
        if (typeof fate === 'number') return void outgoing.writeHead(fate).end()
        const reply = await request(url + incoming.url, {
          method: 'POST',
          headers: incoming.headers,
          body: sent,
        })
        const body = await reply.body.bytes()
        if (fate) outgoing.destroy()
        else outgoing.writeHead(reply.statusCode, { [TUNNEL_HEADER]: reply.headers[TUNNEL_HEADER] }).end(body)
      } catch {
        outgoing.destroy()
      }
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }

  const step = (url: string, said: string, body?: Uint8Array, headers = {}) =>
    request(url + TUNNEL_PATH, { method: 'POST', headers: { [TUNNEL_HEADER]: said, ...headers }, body: body ?? null })

  for (const name of ['node', 'uws'])
    it(`carries large bodies both ways on the engine ${name}`, async (t) => {
      const engine = name === 'node' ? nodeEngine : await uwsEngine().catch(() => undefined)
      if (!engine) return t.skip('uWebSockets.js does not run here')
      const { url, entrance } = await entranceAt(t, { engine })
      const client = clientAt(t, url)
      await transfersBothWays(client)
      await client.destroy()
      await until(async () => entrance.size === 0)
    })

  it('works through a proxy that holds back whole replies, and loses some', async (t) => {
    const { url } = await entranceAt(t)
    let pieces = 0
    const isLost = ({ headers }: IncomingMessage) => String(headers[TUNNEL_HEADER]).startsWith('send') && ++pieces === 4
    await transfersBothWays(clientAt(t, await collectingProxy(t, url, isLost)))
    assert.ok(pieces > 4)
  })

  it('sends smaller pieces through a filter that limits the size of requests', async (t) => {
    const { url } = await entranceAt(t)
    const limit = ({ headers }: IncomingMessage) => Number(headers['content-length']) > 100_000 && 413
    await transfersBothWays(clientAt(t, await collectingProxy(t, url, limit)))
  })

  it('outlasts a balancer that reloads, and closes several connections under the same request', async (t) => {
    const { url } = await entranceAt(t)
    const left = new Map([
      ['send', 4],
      ['poll', 2],
    ])
    const doomed = new Map<string, string>()
    const reloading = ({ headers }: IncomingMessage) => {
      const said = String(headers[TUNNEL_HEADER]).replace('receive', 'poll')
      const [verb = ''] = said.split(' ')
      if (!doomed.has(verb)) doomed.set(verb, said)
      const count = doomed.get(verb) === said ? (left.get(verb) ?? 0) : 0
      if (count > 0) left.set(verb, count - 1)
      return count > 0 && 502
    }
    await transfersBothWays(clientAt(t, await collectingProxy(t, url, reloading)))
    assert.deepEqual([...left.values()], [0, 0])
  })

  for (const [senders, addressOf] of [
    ['one network sends slow bodies from many addresses', (at: number) => `2001:db8::${at}`],
    ['several networks send slow bodies', (at: number) => `192.0.2.${Math.ceil(at / 6)}`],
  ] as const)
    it(`has room for a node while ${senders}`, async (t) => {
      const { url, entrance } = await entranceAt(t, { trustedProxies: ['127.0.0.1'] }, { tunnels: 99, pieces: 8 })
      let refused = 0
      for (let at = 1; at <= 24; at++) {
        const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => undefined)
        t.after(() => socket.destroy())
        socket.once('data', () => refused++)
        const head = [
          `POST ${TUNNEL_PATH} HTTP/1.1`,
          'host: a',
          `x-forwarded-for: ${addressOf(at)}`,
          `${TUNNEL_HEADER}: open`,
        ]
        socket.write([...head, 'content-length: 9', '', ''].join('\r\n'))
      }
      await until(async () => refused === 16 && entrance.size === 8)
      await transfersBothWays(clientAt(t, url))
      await until(async () => refused > 16)
    })

  it('fails at once if its requests are cut off, or their connection has closed', async (t) => {
    const { url } = await entranceAt(t)
    const cutting = await collectingProxy(t, url, () => true)
    await assert.rejects(clientAt(t, cutting).request({ method: 'GET', path: '/' }), { code: 'ECONNRESET' })
    const connection = new OuterConnection(new URL(url), new Socket().destroy())
    await assert.rejects(connection.request({ verb: 'open' }), { code: 'ECONNRESET' })
  })

  it('ends at a server that does not hold the pinned key', async (t) => {
    const { url } = await entranceAt(t)
    await assert.rejects(clientAt(t, url, 'A'.repeat(43)).request({ method: 'GET', path: '/' }), WrongKeyError)
  })

  for (const [trustedProxies, seen] of [
    [['127.0.0.1'], '192.0.2.7'],
    [[], '127.0.0.1'],
  ] as const)
    it(`gives its requests the address ${seen} if the trusted proxies are [${trustedProxies}]`, async (t) => {
      const { url } = await entranceAt(t, { trustedProxies })
      const proxy = await collectingProxy(t, url, ({ headers }) => {
        headers['x-forwarded-for'] = '192.0.2.7'
        return false
      })
      const headers = { 'x-forwarded-for': '192.0.2.99' }
      assert.equal(await (await clientAt(t, proxy).request({ method: 'GET', path: '/', headers })).body.text(), seen)
    })

  it('has a private port that answers nobody else', async (t) => {
    const { url, twins } = await entranceAt(t)
    assert.deepEqual(twins, [])
    await (await clientAt(t, url).request({ method: 'GET', path: '/' })).body.dump()
    const stranger = new Client(`https://127.0.0.1:${twins[0]}`, { connect: pinned(pin) })
    await assert.rejects(stranger.request({ method: 'GET', path: '/' }))
    await stranger.destroy()
  })

  it('refuses malformed steps and large pieces, and says when it does not know a tunnel', async (t) => {
    const { url } = await entranceAt(t)
    const statusOf = async (...given: [string, Uint8Array?]) => {
      const { statusCode, body } = await step(url, ...given)
      await body.dump()
      return statusCode
    }
    const id = 'a'.repeat(22)
    for (const said of ['', 'open 10.0.0.1:22', `send ${id} -1`, `send ${id}`, `close ${id} 0`])
      assert.equal(await statusOf(said), 400, said)
    assert.equal(await statusOf(`send ${id} 0`, LARGE.subarray(0, 9)), 410)
    assert.equal(await statusOf(`receive ${id} 0`), 410)
    assert.equal(await statusOf('open', Buffer.alloc(MAX_PIECE_BYTES + 1)), 413)
  })

  it('is taken from the client that has the most when the limit is reached', async (t) => {
    const { url, entrance } = await entranceAt(t, { trustedProxies: ['127.0.0.1'] }, { tunnels: 3, pieces: 8 })
    const open = (client: string) => step(url, 'open', undefined, { 'x-forwarded-for': client })
    // Replies begin only with the first bytes, and nothing answers a client that has sent none.
    for (let count = 1; count <= 3; count++) {
      open('192.0.2.1').then(
        ({ body }) => body.dump(),
        () => undefined,
      )
      await until(async () => entrance.size === count)
    }
    const refused = await open('192.0.2.1')
    assert.match(`${refused.statusCode} ${await refused.body.text()}`, /^429 .*Too many tunnels/)
    assert.equal(await (await clientAt(t, url).request({ method: 'GET', path: '/' })).body.text(), '127.0.0.1')
    assert.equal(entrance.size, 3)
  })
})

describe("the node's end of a tunnel", () => {
  it('repeats a piece only when the earlier ones have arrived, which a thin line needs the room for', async (t) => {
    const url = new URL('http://primary.test')
    const pool = new OuterPool(
      url,
      async () => new Socket(),
      () => undefined,
    )
    t.after(() => pool.close())
    const [arrived, sent] = [new Pulse(), new Map<string, number>()]
    const count = (key: string) => sent.set(key, (sent.get(key) ?? 0) + 1).get(key)
    let hasFirstArrived = false
    t.mock.method(OuterConnection.prototype, 'request', async (step: TunnelStep) => {
      const said = stepText(step)
      count(said)
      if (said === 'send slow 0') await arrived.next()
      const isTaken = said.includes('slow') && hasFirstArrived
      return { status: isTaken ? 204 : SEND_AGAIN, body: { dump: async () => undefined } }
    })
    const uplinkOf = (id: string) => {
      const uplink = new Uplink(pool, id, 0, () => undefined)
      t.after(() => uplink.close())
      return uplink
    }
    const slow = uplinkOf('slow')
    slow.write(Buffer.alloc(40_000), () => undefined)
    await until(async () => sent.has('send slow 32768'))
    // The first piece of another tunnel has none to wait for, so its repetitions show that enough time has passed.
    uplinkOf('other').write(Buffer.alloc(1), () => undefined)
    await until(async () => (sent.get('send other 0') ?? 0) > 2)
    assert.equal(sent.get('send slow 32768'), 1)
    hasFirstArrived = true
    arrived.beat()
    await new Promise<void>((resolve) => slow.flush(resolve))
    assert.equal(sent.get('send slow 32768'), 2)
  })
})

describe("the primary's end of a tunnel", () => {
  async function passageTo(t: TestContext) {
    const server = createTcpServer({ pauseOnConnect: true })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    const [far] = await once(server, 'connection')
    t.after(() => {
      for (const one of [socket, far]) one.destroy()
      server.close()
    })
    return { passage: new Passage(socket), socket, far }
  }
  const { signal } = new AbortController()

  it('puts pieces in order, and skips bytes that come twice', async (t) => {
    const { passage, socket, far } = await passageTo(t)
    const write = (offset: number, piece: string) => passage.write(offset, singleChunk(Buffer.from(piece)), signal)
    assert.deepEqual(await Promise.all([write(6, 'ghi'), write(2, 'cdef'), write(0, 'abcd'), write(0, 'abcd')]), [
      true,
      true,
      true,
      true,
    ])
    socket.end()
    assert.equal(String(await collect(far)), 'abcdefghi')
  })

  it('takes no more pieces while the other side does not read', async (t) => {
    const { passage, socket, far } = await passageTo(t)
    const piece = () => passage.write(passage.writtenBytes, singleChunk(LARGE.subarray(0, MAX_PIECE_BYTES)), signal)
    let isSending = true
    const sending = (async () => {
      while (isSending && passage.writtenBytes < 200_000_000) await piece()
    })()
    await until(async () => socket.writableNeedDrain)
    assert.ok(socket.writableLength <= 2 * MAX_PIECE_BYTES, `${socket.writableLength} bytes wait`)
    isSending = false
    far.resume()
    await sending
  })
})
