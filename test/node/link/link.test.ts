/** What a failed exchange says about whether the primary can be reached. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import type { ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { type AddressInfo, connect, createServer as createRelay, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { PrimaryLink } from '../../../node/link/link.js'
import { loadKeys } from '../../../primary/database/log/keys.js'
import { type Handshake, pinned } from '../../../protocol/contract/trust/pinned.js'
import { problem } from '../../../protocol/http/status.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { until } from '../../support/fleet.js'
import { ManualClock } from '../../support/manual-clock.js'

describe('the link to the primary', () => {
  let dir: string
  let server: Server
  let link: PrimaryLink
  let url: string
  let pin: string
  let said: RegistryError
  const waiting = new Map<string | undefined, ServerResponse>()

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-link-'))
    const { tls } = await loadKeys(dir, new Date())
    pin = tls.pin
    server = createServer(
      { key: await readFile(tls.keyFile), cert: await readFile(tls.certFile) },
      (request, reply) => {
        if (request.url === '/cuts') request.once('data', () => request.socket.destroy())
        else if (request.url === '/slow') waiting.set(request.method, reply)
        else if (request.url === '/refuses') reply.writeHead(401).end()
        else if (request.url?.startsWith('/says/')) {
          const { status, headers, body } = problem(said, { id: 'x' })
          reply.writeHead(status, headers).end(body)
        } else reply.end('fine')
      },
    )
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const address = server.address()
    assert.ok(typeof address === 'object' && address !== null)
    url = `https://127.0.0.1:${address.port}`
    link = new PrimaryLink({ url, pin, identity: undefined, now: Date.now })
  })
  after(async () => {
    await link.close()
    server.close()
    await rm(dir, { recursive: true })
  })

  it('is up once the primary has answered, whatever the status', async () => {
    assert.equal(link.reachable, false)
    assert.equal((await link.request('GET', '/refuses')).status, 401)
    assert.equal(link.reachable, true)
  })

  it('leaves no connections behind when it renews them', async () => {
    for (let i = 0; i < 5; i++) {
      link.renewConnections()
      await (await link.request('GET', '/')).body.dump()
    }
    await until(async () => (await promisify(server.getConnections.bind(server))()) <= 1)
  })

  /** A handshake whose answer the test hands on, byte by byte if it likes. */
  async function thinLine(t: TestContext) {
    const line = { answer: Buffer.alloc(0), near: undefined as Socket | undefined, isOpen: false }
    const relay = createRelay((near) => {
      const far = connect(Number(new URL(url).port), '127.0.0.1')
      line.near = near.setNoDelay()
      near.pipe(far)
      far.on('data', (bytes: Buffer) => {
        if (line.isOpen) near.write(bytes)
        else line.answer = Buffer.concat([line.answer, bytes])
      })
      for (const socket of [near, far]) t.after(() => void socket.destroy())
      for (const socket of [near, far]) socket.on('error', () => undefined)
    })
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    t.after(() => void relay.close())
    return {
      port: String((relay.address() as AddressInfo).port),
      answered: () => until(async () => line.answer.length > 0),
      pass: (bytes = line.answer.length) => {
        line.near?.write(line.answer.subarray(0, bytes))
        line.answer = line.answer.subarray(bytes)
        line.isOpen = line.answer.length === 0
      },
    }
  }

  it('knows that a handshake is arriving only once bytes of it have come', async (t) => {
    const line = await thinLine(t)
    const far = new PrimaryLink({ url: `https://127.0.0.1:${line.port}`, pin, identity: undefined, now: Date.now })
    t.after(() => far.close())
    const reply = far.request('GET', '/')
    await line.answered()
    assert.equal(far.isHandshakeArriving, false)
    line.pass(10)
    await until(async () => far.isHandshakeArriving)
    assert.equal(far.isConnected, false)
    line.pass()
    assert.equal(await (await reply).body.text(), 'fine')
    assert.deepEqual([far.isHandshakeArriving, far.isConnected], [false, true])
  })

  it('a handshake waits longer for a proxy than for a silent server', async () => {
    const clock = new ManualClock()
    let given: AbortSignal | undefined
    const open = (signal: AbortSignal) => {
      given = signal
      return new Promise<never>(() => undefined)
    }
    pinned(pin, { open, openMs: 8_000, clock })({ hostname: 'a.test', protocol: 'https:', port: '1' }, () => undefined)
    for (let second = 1; second <= 8; second++) {
      assert.equal(given?.aborted, false)
      await clock.advance(1_000)
    }
    assert.equal(given?.aborted, true)
  })

  for (const [what, seconds] of [
    ['stays silent', 3],
    ['trickles bytes without proving its key', 10],
  ] as const)
    it(`a handshake with a server that ${what} fails after ${seconds} seconds`, async (t) => {
      const line = await thinLine(t)
      const [clock, handshakes] = [new ManualClock(), new Set<Handshake>()]
      let failure: Error | null | undefined
      pinned(pin, { handshakes, clock })(
        { hostname: '127.0.0.1', protocol: 'https:', port: line.port },
        (...[error]) => {
          failure = error
        },
      )
      await line.answered()
      for (let second = 1; second <= seconds; second++) {
        assert.equal(failure, undefined)
        if (seconds > 3) {
          line.pass(1)
          await until(async () => [...handshakes][0]?.bytesRead === second)
        }
        await clock.advance(1000)
      }
      assert.deepEqual([failure?.name, handshakes.size], ['ConnectTimeoutError', 0])
    })

  it('stays up if an exchange breaks while a body is being sent', async () => {
    await assert.rejects(link.request('PUT', '/cuts', { body: endless() }), { kind: 'unavailable', code: 'broken_off' })
    assert.equal(link.reachable, true)
  })

  it("waits longer for a client's write than for a read, unless the primary is gone", async (t) => {
    const hasty = new PrimaryLink({ url, pin, identity: undefined, now: Date.now, firstByteMs: 20 })
    t.after(() => hasty.close())
    const send = (method: string) => hasty.request(method, '/slow', { fromClient: true })
    hasty.mark(true)
    const write = send('PUT')
    await until(async () => waiting.has('PUT'))
    await assert.rejects(send('GET'), { code: 'broken_off' })
    waiting.get('PUT')?.end()
    assert.equal((await write).status, 200)

    const lost = assert.rejects(send('POST'), { code: 'broken_off' })
    await until(async () => waiting.has('POST'))
    hasty.mark(false)
    await lost
  })

  it("stays up if the body itself fails, and reports the body's error", async () => {
    const failure = new RegistryError('too_large', 'It is too large')
    await assert.rejects(link.request('PUT', '/fine', { body: failing(failure) }), failure)
    assert.equal(link.reachable, true)
  })

  it('refuses a server that holds another key', async () => {
    const other = new PrimaryLink({ url, pin: 'A'.repeat(43), identity: undefined, now: Date.now })
    await assert.rejects(other.request('GET', '/fine'), { kind: 'unavailable', code: 'cut_off' })
    assert.equal(other.reachable, false)
    await other.close()
  })

  it("repeats the primary's refusal with its kind and retry time", async () => {
    for (const kind of ['unauthenticated', 'forbidden', 'conflict', 'too_large', 'over_quota', 'throttled'] as const) {
      said = new RegistryError(kind, `It is ${kind}`, { retryAfter: 7 })
      await assert.rejects(link.json('GET', '/says/so'), { kind, message: `It is ${kind}`, retryAfter: 7 })
    }
  })

  it('is down if nothing answers', async () => {
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
    await assert.rejects(link.request('GET', '/fine'), { kind: 'unavailable', code: 'cut_off' })
    assert.equal(link.reachable, false)
  })
})

async function* endless(): AsyncGenerator<Uint8Array> {
  for (;;) yield Buffer.alloc(65_536)
}

async function* failing(error: Error): AsyncGenerator<Uint8Array> {
  yield Buffer.alloc(10)
  throw error
}
