/** Features of the Node engine that not every engine has: HTTP/1.0, absolute targets, many headers, HTTP/2 over TLS. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect as connectHttp2 } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { nodeEngine } from '../../../protocol/http/engine/node.js'
import { text } from '../../../protocol/http/reply.js'
import { missing, program } from '../../clients/client.js'
import { selfSigned } from '../../support/certificate.js'
import { pattern, patternBytes } from './bytes.js'
import { curl } from './curl.js'
import { exchange, RawClient, statusOf } from './raw.js'
import { serving } from './serving.js'

const engine = nodeEngine
const CURL = missing(program('curl'))

test('an HTTP/1.0 request needs no Host header, and its reply ends with the connection', async (t) => {
  const { port } = await serving(t, () => ({ status: 200, headers: {}, body: pattern(100_000).read() }), { engine })
  const received = await exchange(port, ['GET /x HTTP/1.0\r\n\r\n'])
  assert.equal(statusOf(received), 200)
  assert.doesNotMatch(received, /transfer-encoding/i)
  assert.equal(received.slice(received.indexOf('\r\n\r\n') + 4), patternBytes(0, 100_000).toString('latin1'))
})

test('curl detects an HTTP/1.0 reply that fails midway as incomplete', CURL, async (t) => {
  const { url } = await serving(t, () => ({ status: 200, headers: {}, body: failing() }), { engine })
  assert.equal((await curl('--http1.0', url)).exitCode, 56)
})

test('A18 an absolute target determines path, query and host', async (t) => {
  const { port } = await serving(
    t,
    (request) => text(`${request.headers.get('host')} ${request.path} ${request.query}`),
    {
      engine,
    },
  )
  const rest = 'HTTP/1.1\r\nHost: other\r\nConnection: close\r\n\r\n'
  assert.match(await exchange(port, [`GET http://example.org:81/a/b?c=d?e ${rest}`]), /example\.org:81 \/a\/b c=d\?e$/)
  assert.match(await exchange(port, [`GET http://example.org ${rest}`]), /example\.org \/ $/)
})

test('an idle connection is kept longer than load balancers keep theirs', async (t) => {
  const { port } = await serving(t, () => text(''), { engine })
  const client = await RawClient.open(port)
  await client.send('GET /x HTTP/1.1\r\nHost: a\r\n\r\n')
  assert.match(await client.until((received) => received.includes('\r\n\r\n')), /keep-alive: timeout=620\r\n/i)
  client.end()
})

test('A23 a request with 120 headers is answered, and none of them is lost', async (t) => {
  const { port } = await serving(t, (request) => text(String(request.headers.size)), { engine })
  const headers = Array.from({ length: 120 }, (_, i) => `X-${i}: a\r\n`).join('')
  const received = await exchange(port, [`GET /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\n${headers}\r\n`])
  assert.match(received, /122$/)
})

test('unsupported HTTP versions and CONNECT get an error reply', async (t) => {
  const { port } = await serving(t, () => text(''), { engine })
  assert.equal(statusOf(await exchange(port, ['GET /x HTTP/2.0\r\nHost: a\r\n\r\n'])), 505)
  assert.equal(statusOf(await exchange(port, ['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'])), 505)
  assert.equal(statusOf(await exchange(port, ['CONNECT a:443 HTTP/1.1\r\nHost: a\r\n\r\n'])), 501)
})

test('an invalid request after a valid one is refused after the valid one was answered', async (t) => {
  const { port } = await serving(
    t,
    async () => {
      await new Promise((resolve) => setImmediate(resolve))
      return text('first')
    },
    { engine },
  )
  const received = await exchange(port, ['GET /x HTTP/1.1\r\nHost: a\r\n\r\nnonsense\r\n\r\n'])
  assert.match(received, /200 OK[\s\S]*firstHTTP\/1\.1 400 Bad Request[\s\S]*x-request-id/i)
})

test('HTTP/2 clients get the same replies over TLS, in parallel on one connection', async (t) => {
  const { url, port } = await secure(t)
  const session = connectHttp2(url, { rejectUnauthorized: false })
  t.after(() => session.destroy())
  const get = async (path: string) => {
    const stream = session.request({ ':path': path })
    const chunks: Buffer[] = []
    let status = 0
    stream.on('response', (headers) => {
      status = Number(headers[':status'])
    })
    for await (const chunk of stream as AsyncIterable<Buffer>) chunks.push(chunk)
    return { status, body: Buffer.concat(chunks) }
  }
  const [blob, echo] = await Promise.all([get('/blob'), get('/host')])
  assert.ok(blob.body.equals(patternBytes(0, 3_000_000)))
  assert.deepEqual([echo.status, echo.body.toString()], [200, `127.0.0.1:${port}`])
})

test(
  'curl can upload over HTTP/2 with and without a length, sees refusals, and may still use HTTP/1.1',
  CURL,
  async (t) => {
    const { url } = await secure(t)
    for (const version of ['--http2', '--http1.1']) {
      const upload = (...more: string[]) => curl('-k', version, ...more, `${url}/size`)
      assert.equal((await upload('-d', 'x'.repeat(100_000))).body.toString(), '100000')
      assert.equal(
        (await upload('-H', 'Transfer-Encoding: chunked', '-d', 'x'.repeat(100_000))).body.toString(),
        '100000',
      )
      const refused = await curl('-k', version, '-T', '/dev/zero', `${url}/refused`)
      assert.equal(refused.status, 403)
      assert.equal((await curl('-k', version, '-I', `${url}/blob`)).headers['content-length'], '3000000')
    }
  },
)

test('curl detects an HTTP/2 reply without a length that fails midway as incomplete', CURL, async (t) => {
  const { url } = await secure(t)
  assert.equal((await curl('-k', '--http2', `${url}/failing`)).exitCode, 92)
})

async function secure(t: TestContext) {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-h2-'))
  t.after(() => rm(dir, { recursive: true }))
  const tls = { keyFile: join(dir, 'key.pem'), certFile: join(dir, 'cert.pem') }
  await selfSigned(tls.keyFile, tls.certFile)
  return await serving(
    t,
    async (request) => {
      if (request.path === '/blob') return { status: 200, headers: {}, body: pattern(3_000_000) }
      if (request.path === '/failing') return { status: 200, headers: {}, body: failing() }
      if (request.path === '/host') return text(request.headers.get('host') ?? '')
      if (request.path === '/refused') return text('no', 403)
      let size = 0
      for await (const chunk of request.body) size += chunk.byteLength
      return text(String(size))
    },
    { engine, tls },
  )
}

async function* failing(): AsyncGenerator<Uint8Array> {
  yield patternBytes(0, 10_000)
  await new Promise((resolve) => setImmediate(resolve))
  throw new Error('The disk is gone')
}
