/** The Node engine answers plain reads without Node's `http` module. No client may be able to tell, so that module is the reference here. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { Agent, type IncomingMessage, request as sendRequest } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import type { HttpHandler } from '../../../protocol/http/dispatcher.js'
import { nodeEngine as engine } from '../../../protocol/http/engine/node.js'
import { plainRead } from '../../../protocol/http/engine/plain-read.js'
import { type Reply, text } from '../../../protocol/http/reply.js'
import { selfSigned } from '../../support/certificate.js'
import { Random } from '../../support/random.js'
import { pattern, patternBytes } from './bytes.js'
import { barrier, RawClient } from './raw.js'
import { gate, serving } from './serving.js'

const LIMIT = 16_384
const get = (path: string, method = 'GET'): string => `${method} ${path} HTTP/1.1\r\nHost: a\r\n\r\n`
/** After this request a connection belongs to Node's parser. */
const NOT_PLAIN = 'GET /first HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n'
const ENDED = '<end>'

/** Sends a request, and returns what arrives until `isComplete`. */
async function ask(
  client: RawClient,
  request: string,
  isComplete = (reply: string): boolean => reply.endsWith(ENDED),
): Promise<string> {
  const before = client.received.length
  await client.send(request)
  return (await client.until((received) => isComplete(received.slice(before)))).slice(before)
}

async function connection(t: TestContext, port: number, kind: 'plain' | 'parsed'): Promise<RawClient> {
  const client = await RawClient.open(port)
  t.after(() => client.end())
  if (kind === 'parsed') await ask(client, NOT_PLAIN)
  return client
}

test("whatever counts as a plain read is the same request for Node's parser, and ends at the same byte", async (t) => {
  const { port } = await serving(
    t,
    ({ method, path, query, headers }) => {
      const seen = Buffer.from(JSON.stringify([method, path, query, [...headers]])).toString('hex')
      return { status: 200, headers: { 'x-seen': `${seen}${ENDED}` }, body: path === '/first' ? ENDED : '' }
    },
    { engine },
  )
  const client = await connection(t, port, 'parsed')
  const random = new Random(1)
  const pieces = [
    ...Array.from({ length: 256 }, (_, code) => String.fromCharCode(code)),
    ...['\r\n', '\r\n\r\n', '\r\n ', ': ', '\r\naccept: b', '\r\nContent-Length: 1', '\r\nConnection: close'],
    ...['\r\nTransfer-Encoding: chunked', '\r\nUpgrade: h2c', '\r\nProxy-Connection: close', '\r\nExpect: a'],
  ]
  let plain = 0
  for (let round = 0; round < 6000; round++) {
    const method = random.pick(['GET', 'HEAD'])
    let sent = `${method} /a/b%2f?c=d HTTP/1.1\r\nHost: a\r\nAccept: a, b\r\nConnection: Keep-Alive\r\nX_y-z: 1\r\n\r\n`
    for (let changes = 1 + random.below(2); changes > 0; changes--) {
      const at = random.below(sent.length + 1)
      sent = sent.slice(0, at) + random.pick(pieces) + sent.slice(at + random.below(2))
    }
    const head = plainRead(Buffer.from(sent, 'latin1'), LIMIT)
    // Cairn's own checks of the host follow after either parser.
    if (head?.headers.get('host') !== 'a') continue
    plain++
    const reply = await ask(client, sent, (received) => received.endsWith('\r\n\r\n'))
    const seen = Buffer.from(/x-seen: (\w+)/.exec(reply)?.[1] ?? '', 'hex').toString()
    assert.equal(seen, JSON.stringify([head.method, head.path, head.query, [...head.headers]]), JSON.stringify(sent))
  }
  assert.ok(plain > 200, `only ${plain} requests were plain`)
})

test("replies to plain reads have the same bytes as those of Node's module", async (t) => {
  const stream = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.from('stone')
    yield Buffer.from(ENDED)
  }
  const replies: Record<string, () => Reply> = {
    '/first': () => text(ENDED),
    '/small': () => text(`grüße ${ENDED}`, 200, { 'x-name': 'Ελλάδα' }),
    '/large': () => ({ status: 200, headers: {}, body: `${'x'.repeat(300_000)}${ENDED}` }),
    '/stream': () => ({ status: 200, headers: {}, body: stream() }),
    '/nothing': () => ({ status: 204, headers: {} }),
    '/refused': () => ({ ...text(ENDED, 403), reason: 'This version is blocked' }),
  }
  const { port } = await serving(t, async ({ path }) => replies[path]?.() ?? assert.fail(path), { engine })
  const clients = [await connection(t, port, 'plain'), await connection(t, port, 'parsed')]
  const comparable = (reply: string) => {
    const at = reply.indexOf('\r\n\r\n')
    const lines = reply.slice(0, at).split('\r\n')
    return [lines.map((line) => line.replace(/^(date|x-request-id): .+/i, '$1')).sort(), reply.slice(at)]
  }
  for (const path of Object.keys(replies))
    for (const method of ['GET', 'HEAD']) {
      const end = method === 'HEAD' || path === '/nothing' || path === '/stream' ? '\r\n\r\n' : ENDED
      const isComplete = (reply: string) =>
        reply.endsWith(end) && (method === 'HEAD' || path !== '/stream' || reply.includes(ENDED))
      const [plain, parsed] = await Promise.all(clients.map((one) => ask(one, get(path, method), isComplete)))
      assert.deepEqual(comparable(plain ?? ''), comparable(parsed ?? ''), `${method} ${path}`)
    }
})

test('requests that arrive while a plain read is answered wait for it, whatever they are', async (t) => {
  const [begun, allowed] = [gate(), gate()]
  const order: string[] = []
  const handle: HttpHandler = async ({ path, body }) => {
    if (path === '/slow') begun.open(undefined)
    if (path === '/slow') await allowed.opened
    if (path !== '/barrier') order.push(`${path} ${await buffer(body)}`)
    return text(`[${path}]`)
  }
  const { port } = await serving(t, handle, { engine })
  const client = await connection(t, port, 'plain')
  await client.send(get('/slow'))
  await begun.opened
  for (const segment of [get('/second'), 'PUT /third HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nst', 'one']) {
    await client.send(segment)
    await barrier(port)
  }
  await client.send(get('/fourth'))
  allowed.open(undefined)
  const received = await client.until((all) => all.includes('[/fourth]'))
  assert.deepEqual(received.match(/\[.*?\]/g), ['[/slow]', '[/second]', '[/third]', '[/fourth]'])
  assert.deepEqual(order, ['/slow ', '/second ', '/third stone', '/fourth '])
})

for (const isSecure of [false, true])
  test(`a connection that has downloaded can upload, and download again${isSecure ? ', over TLS' : ''}`, async (t) => {
    const dir = await mkdtemp(join(tmpdir(), 'cairn-plain-'))
    t.after(() => rm(dir, { recursive: true }))
    const tls = isSecure ? { keyFile: join(dir, 'key.pem'), certFile: join(dir, 'cert.pem') } : undefined
    if (tls) await selfSigned(tls.keyFile, tls.certFile)
    const digestOf = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')
    const handle: HttpHandler = async ({ method, body }) =>
      method === 'GET' ? { status: 200, headers: {}, body: pattern(2_000_000) } : text(digestOf(await buffer(body)))
    const { url } = await serving(t, handle, { engine, tls })
    const options = { keepAlive: true, maxSockets: 1 }
    const agent = tls ? new SecureAgent({ ...options, rejectUnauthorized: false }) : new Agent(options)
    t.after(() => agent.destroy())
    const sockets = new Set<unknown>()
    const send = async (body?: Uint8Array) => {
      const reply = await new Promise<IncomingMessage>((resolve, reject) =>
        sendRequest(url, { agent, method: body ? 'PUT' : 'GET' }, resolve)
          .on('error', reject)
          .end(body),
      )
      sockets.add(reply.socket)
      return buffer(reply)
    }
    const bytes = patternBytes(0, 2_000_000)
    assert.ok((await send()).equals(bytes))
    assert.equal((await send(bytes)).toString(), digestOf(bytes))
    assert.ok((await send()).equals(bytes))
    assert.equal(sockets.size, 1)
  })

test('a server that stops closes idle connections at once, and answers the plain read that is running', async (t) => {
  const [begun, allowed] = [gate(), gate()]
  const handle: HttpHandler = async ({ path }) => {
    if (path === '/slow') begun.open(undefined)
    if (path === '/slow') await allowed.opened
    return text(ENDED)
  }
  const listening = await serving(t, handle, { engine })
  const [idle, busy] = [await connection(t, listening.port, 'plain'), await connection(t, listening.port, 'plain')]
  await ask(idle, get('/quick'))
  await busy.send(get('/slow'))
  await begun.opened
  const closed = listening.close({ graceMs: 60_000 })
  await idle.untilClosed()
  allowed.open(undefined)
  assert.match(await busy.untilClosed(), /^HTTP\/1\.1 200 [\s\S]*connection: close\r\n[\s\S]*<end>$/i)
  await closed
})
