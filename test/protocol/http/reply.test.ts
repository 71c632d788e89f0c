/** Replies as a real client sees them. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { json, type Reply, text } from '../../../protocol/http/reply.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pattern, patternBytes } from './bytes.js'
import { curl, withCurl } from './curl.js'
import { engineOf, withEachEngine } from './engines.js'
import { exchange, statusOf } from './raw.js'
import { serving } from './serving.js'

const SIZE = 3_000_001
const blob = (): Reply => ({ status: 200, headers: { etag: '"abc"', 'content-type': 'a/b' }, body: pattern(SIZE) })

withCurl('a body of Bytes arrives completely, with its length', async (t) => {
  const { url } = await serving(t, async () => blob())
  const reply = await curl(`${url}/blob`)
  assert.equal(reply.status, 200)
  assert.equal(reply.headers['content-length'], String(SIZE))
  assert.equal(reply.headers['accept-ranges'], 'bytes')
  assert.ok(reply.body.equals(patternBytes(0, SIZE)))
})

withCurl('a body of Bytes arrives completely from a synchronous handler', async (t) => {
  const { url } = await serving(t, () => blob())
  assert.ok((await curl(`${url}/blob`)).body.equals(patternBytes(0, SIZE)))
})

withCurl('a large body in memory arrives completely', async (t) => {
  const { url } = await serving(t, () => ({ status: 200, headers: {}, body: patternBytes(0, SIZE) }))
  const reply = await curl(`${url}/blob`)
  assert.equal(reply.headers['content-length'], String(SIZE))
  assert.ok(reply.body.equals(patternBytes(0, SIZE)))
})

withCurl('small bytes in memory are sent at once, with their length, and support ranges', async (t) => {
  const source = pattern(20_000)
  const body = { ...source, whole: patternBytes(0, 20_000) }
  const { url } = await serving(t, () => ({ status: 200, headers: { etag: '"abc"' }, body }))
  const reply = await curl(`${url}/blob`)
  assert.deepEqual([reply.headers['content-length'], reply.headers['accept-ranges']], ['20000', 'bytes'])
  assert.ok(reply.body.equals(body.whole))
  assert.equal(source.asked, 0)
  const part = await curl('-r', '10-19', `${url}/blob`)
  assert.equal(part.status, 206)
  assert.ok(part.body.equals(patternBytes(10, 20)))
})

withEachEngine('no chunk exceeds the buffer that uWebSockets.js has for a congested connection', async (t) => {
  if (engineOf(t).name !== 'uws') return
  const { port } = await serving(t, () => ({ status: 200, headers: {}, body: pattern(300_000).read() }))
  const raw = await exchange(port, ['GET /stream HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n'])
  let at = raw.indexOf('\r\n\r\n') + 4
  let bytes = 0
  for (;;) {
    const end = raw.indexOf('\r\n', at)
    const length = Number.parseInt(raw.slice(at, end), 16)
    if (length === 0) break
    assert.ok(end + 2 - at + length + 2 <= 16_384, `a chunk of ${length} bytes`)
    bytes += length
    at = end + 2 + length + 2
  }
  assert.equal(bytes, 300_000)
})

withCurl('a body of unknown length is sent in chunks', async (t) => {
  const { url } = await serving(t, () => ({ status: 200, headers: {}, body: pattern(SIZE).read() }))
  const reply = await curl(`${url}/stream`)
  assert.equal(reply.headers['transfer-encoding'], 'chunked')
  assert.equal(reply.headers['content-length'], undefined)
  assert.ok(reply.body.equals(patternBytes(0, SIZE)))
})

withCurl('an empty stream and empty Bytes are complete replies', async (t) => {
  const { url } = await serving(t, (request) => ({
    status: 200,
    headers: {},
    body: request.path === '/stream' ? pattern(0).read() : pattern(0),
  }))
  for (const path of ['/stream', '/bytes']) {
    const reply = await curl(`${url}${path}`)
    assert.deepEqual([reply.status, reply.body.length, reply.exitCode], [200, 0, 0])
  }
})

withCurl('HEAD says what GET would say, and opens nothing', async (t) => {
  const bytes = pattern(SIZE)
  const { url } = await serving(t, async (request) => {
    if (request.path === '/said') return { status: 200, headers: { 'content-length': '12345' } }
    if (request.path === '/text') return text('hello')
    if (request.path === '/none') return { status: 204, headers: {} }
    return { status: 200, headers: {}, body: bytes }
  })
  const length = async (path: string) => (await curl('-I', `${url}${path}`)).headers['content-length']
  assert.equal(await length('/blob'), String(SIZE))
  assert.equal(await length('/text'), '5')
  assert.equal(await length('/said'), '12345')
  assert.equal(await length('/none'), undefined)
  assert.equal(bytes.asked, 0)
})

for (const [range, start, end] of [
  ['0-0', 0, 1],
  ['100000-2000000', 100_000, 2_000_001],
  ['2999999-', 2_999_999, SIZE],
  ['-5', SIZE - 5, SIZE],
  ['5-99999999999999999999', 5, SIZE],
] as const) {
  withCurl(`curl -r ${range} gets exactly these bytes`, async (t) => {
    const { url } = await serving(t, async () => blob())
    const reply = await curl('-r', range, `${url}/blob`)
    assert.equal(reply.status, 206)
    assert.equal(reply.headers['content-range'], `bytes ${start}-${end - 1}/${SIZE}`)
    assert.ok(reply.body.equals(patternBytes(start, end)))
  })
}

withCurl('B14 a range beyond the end is refused with the size', async (t) => {
  const { url } = await serving(t, async () => blob())
  const reply = await curl('-H', `Range: bytes=${SIZE}-`, `${url}/blob`)
  assert.equal(reply.status, 416)
  assert.equal(reply.headers['content-range'], `bytes */${SIZE}`)
})

withCurl('a client that already has the bytes gets 304', async (t) => {
  const { url } = await serving(t, async () => blob())
  const reply = await curl('-H', 'If-None-Match: "abc"', `${url}/blob`)
  assert.deepEqual([reply.status, reply.body.length, reply.headers.etag], [304, 0, '"abc"'])
  assert.equal(reply.headers['content-length'], undefined)
})

withCurl('only a copy with the same date passes for the newest one', async (t) => {
  const modified = 'Tue, 22 Dec 2026 10:00:00 GMT'
  const { url } = await serving(t, () => ({ status: 200, headers: { 'last-modified': modified }, body: 'moss' }))
  const asked = async (since: string) => (await curl('-H', `If-Modified-Since: ${since}`, `${url}/index`)).status
  const dates = [modified, modified.replace('10:00:00', '10:00:01'), modified.replace('10:00:00', '09:59:59'), 'soon']
  assert.deepEqual(await Promise.all(dates.map(asked)), [304, 200, 200, 200])
})

withCurl('curl can use one connection for requests of all kinds', async (t) => {
  const { url } = await serving(t, async (request) => (request.path === '/blob' ? blob() : text(request.path)))
  const reply = await curl('-v', `${url}/a`, `${url}/blob`, `${url}/b`, '-d', 'x=1')
  assert.equal(reply.exitCode, 0)
  assert.equal(reply.log.match(/Connected to|Re-using existing/g)?.length, 3)
  assert.equal(reply.log.match(/Re-using existing/g)?.length, 2)
})

withCurl('curl sends a body after 100 Continue, and the handler reads it', async (t) => {
  const { url } = await serving(t, async (request) => {
    let size = 0
    for await (const chunk of request.body) size += chunk.byteLength
    return json({ size, length: request.length })
  })
  const file = join(mkdtempSync(join(tmpdir(), 'cairn-up-')), 'data')
  t.after(() => rmSync(dirname(file), { recursive: true }))
  writeFileSync(file, patternBytes(0, SIZE))
  const reply = await curl('-v', '-H', 'Expect: 100-continue', '-T', file, `${url}/up`)
  assert.match(reply.log, /< HTTP\/1\.1 100 Continue/)
  assert.deepEqual(JSON.parse(reply.body.toString()), { size: SIZE, length: SIZE })
})

withCurl('text is compressed on request, with a separate ETag', async (t) => {
  const body = JSON.stringify({ versions: Array.from({ length: 500 }, (_, i) => `1.0.${i}`) })
  const { url } = await serving(t, () => ({
    status: 200,
    headers: { 'content-type': 'application/json', etag: '"v1"' },
    body,
  }))
  const plain = await curl(`${url}/index`)
  assert.deepEqual([plain.headers.etag, plain.headers.vary], ['"v1"', 'accept-encoding'])
  const coded = await curl('-H', 'Accept-Encoding: gzip', `${url}/index`)
  assert.deepEqual([coded.headers.etag, coded.headers['content-encoding']], ['"v1-gzip"', 'gzip'])
  assert.equal(gunzipSync(coded.body).toString(), body)
  const again = await curl('-H', 'Accept-Encoding: gzip', '-H', 'If-None-Match: "v1-gzip"', `${url}/index`)
  assert.equal(again.status, 304)
  const silent = await curl('-H', 'If-None-Match: "v1-gzip"', `${url}/index`)
  assert.deepEqual([silent.status, silent.headers.etag], [304, '"v1-gzip"'], 'what codings it takes now was not said')
  const other = await curl('-H', 'Accept-Encoding: identity', '-H', 'If-None-Match: "v1-gzip"', `${url}/index`)
  assert.deepEqual([other.status, other.headers.etag], [200, '"v1"'])
  const head = await curl('-I', '-H', 'Accept-Encoding: gzip', `${url}/index`)
  assert.equal(head.headers['content-length'], String(coded.body.length))
})

withCurl('an error becomes problem+json with its status, a sentence and the request id', async (t) => {
  const { url } = await serving(t, (request) => {
    if (request.path === '/sync') throw new RegistryError('conflict', 'Version 1.0.0 exists')
    throw new RegistryError('throttled', 'Slower, please', { retryAfter: 2.2 })
  })
  const reply = await curl('-H', 'X-Request-Id: req-1', `${url}/sync`)
  assert.equal(reply.headers['content-type'], 'application/problem+json')
  assert.deepEqual(JSON.parse(reply.body.toString()), {
    type: 'about:blank',
    title: 'Conflict',
    status: 409,
    detail: 'Version 1.0.0 exists',
    code: 'conflict',
    request_id: 'req-1',
  })
  assert.equal((await curl(`${url}/x`)).headers['retry-after'], '3')
})

withCurl('an unexpected exception becomes a 500 that reveals nothing about it', async (t) => {
  const { url } = await serving(t, async () => {
    throw new Error('password=hunter2')
  })
  const reply = await curl(`${url}/x`)
  assert.equal(reply.status, 500)
  assert.doesNotMatch(reply.body.toString(), /hunter2|Error:|\.js/)
  assert.match(reply.body.toString(), new RegExp(reply.headers['x-request-id'] ?? 'missing'))
})

for (const [name, value] of [
  ['a line feed', 'a\r\nSet-Cookie: a=b'],
  ['a lone carriage return', 'a\rb'],
  ['a NUL', 'a\0b'],
] as const) {
  for (const wait of [true, false]) {
    withEachEngine(`B16 a header value with ${name} is never sent (${wait ? 'later' : 'at once'})`, async (t) => {
      const reply: Reply = { status: 200, headers: { 'content-disposition': value }, body: 'x' }
      const { port } = await serving(t, () => (wait ? Promise.resolve(reply) : reply))
      const received = await exchange(port, ['GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'])
      assert.equal(statusOf(received), 500)
      assert.doesNotMatch(received, /set-cookie/i)
    })
  }
}

withCurl('B17 a foreign Host appears nowhere', async (t) => {
  const { url } = await serving(t, (request) => json({ origin: request.origin }, 200, { location: request.origin }))
  const reply = await curl('-H', 'Host: evil.example', '-H', 'X-Forwarded-Host: evil.example', `${url}/x`)
  assert.equal(reply.headers.location, url)
  assert.doesNotMatch(JSON.stringify(reply.headers) + reply.body.toString(), /evil/)
})

withCurl('every reply has a request id, taken from the request if it is valid', async (t) => {
  const { url } = await serving(t, async () => text('x'))
  const id = async (...given: string[]) => (await curl(...given, `${url}/x`)).headers['x-request-id']
  assert.equal(await id('-H', 'X-Request-Id: abc.DEF-1'), 'abc.DEF-1')
  const generated = await id('-H', 'X-Request-Id: "><script>')
  assert.match(generated ?? '', /^[0-9a-f]{10}-\w+$/)
  assert.notEqual(await id(), generated)
})

withEachEngine('non-ASCII text in a reply header is sent as UTF-8', async (t) => {
  for (const [value, body] of [
    ['prix en €, « été »', 'é'],
    ['été', Buffer.from('é')],
  ] as const) {
    const { port } = await serving(t, () => ({ status: 200, headers: { 'x-note': value }, body }))
    const received = await exchange(port, ['GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'])
    const text = Buffer.from(received, 'latin1').toString()
    assert.ok(text.includes(`x-note: ${value}\r\n`) && text.endsWith('\r\n\r\né'), text)
  }
})

withEachEngine('non-ASCII text in a request header arrives unchanged', async (t) => {
  for (const value of ['prix en €, « été »!', 'un été!']) {
    const { port } = await serving(t, ({ headers }) => text(String(headers.get('x-note') === value)))
    const bytes = Buffer.from(`GET / HTTP/1.1\r\nHost: a\r\nX-Note: ${value}\r\nConnection: close\r\n\r\n`)
    assert.ok((await exchange(port, [bytes.toString('latin1')])).endsWith('\r\n\r\ntrue'), value)
  }
})

withEachEngine(
  'a page without a content security policy gets one that forbids everything, including frames',
  async (t) => {
    const policies: Record<string, string> = {}
    for (const [name, headers] of Object.entries({
      bare: { 'content-type': 'text/html; charset=utf-8' },
      kept: Object.freeze({ 'content-type': 'text/html' }),
      own: { 'content-type': 'text/html', 'content-security-policy': "default-src 'self'" },
      data: { 'content-type': 'application/json' },
    })) {
      const { url } = await serving(t, () => ({ status: 200, headers, body: '' }))
      policies[name] = (await fetch(url)).headers.get('content-security-policy') ?? ''
    }
    const none = "default-src 'none'; frame-ancestors 'none'"
    assert.deepEqual(policies, { bare: none, kept: none, own: "default-src 'self'", data: '' })
  },
)
