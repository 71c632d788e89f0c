/** The HTTP reader of sources, against servers of this test. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { it, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SourceHttp, type SourceHttpOptions } from '../../primary/import/source-http.js'
import { guard } from '../../primary/network/guard.js'
import { collect } from '../../protocol/runtime/chunks.js'

async function serving(t: TestContext, listener: RequestListener): Promise<URL> {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close().closeAllConnections())
  return new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
}

function reader(t: TestContext, url: URL, options: Partial<SourceHttpOptions> = {}): SourceHttp {
  const outside = { guard: guard(['127.0.0.1']), random: () => -0.5 }
  const http = new SourceHttp({ url, limits: { requests: 3 }, outside, signal: t.signal, backoffMs: 0, ...options })
  t.after(() => http.close())
  return http
}

it('never has more requests open than the limit, with documents, streams, redirects and retries', async (t) => {
  let [open, most] = [0, 0]
  const failed = new Set<string>()
  const url = await serving(t, async ({ url: path = '' }, response) => {
    most = Math.max(most, ++open)
    await setImmediate()
    if (path.startsWith('/moved')) response.writeHead(302, { location: `/file${path}` })
    else if (!failed.has(path)) response.writeHead(failed.add(path).size % 2 ? 502 : 200)
    else response.write('[')
    for (let turn = 0; turn < 10 && response.statusCode === 200; turn++) await setImmediate()
    open--
    response.end(']')
  })
  const http = reader(t, url)
  const ways = [(n: number) => http.get(`a${n}`), (n: number) => collect(http.bytes(`moved${n}`))]
  await Promise.all(Array.from({ length: 60 }, (_, n) => ways[n % 2]?.(n)))
  assert.ok(most <= 3, `${most} at once`)
})

it('waits as long as Retry-After says', async (t) => {
  const times: number[] = []
  const url = await serving(t, (_, response) => {
    response.writeHead(times.push(Date.now()) === 1 ? 429 : 200, { 'retry-after': '1' }).end('1')
  })
  assert.equal(await reader(t, url).json('list'), 1)
  assert.ok((times[1] ?? 0) - (times[0] ?? 0) >= 990)
})

it('reads no faster than the limit of bytes', async (t) => {
  const url = await serving(t, (_, response) => response.end(Buffer.alloc(200_000)))
  const http = reader(t, url, { limits: { requests: 3, bytesPerSecond: 1_000_000 } })
  const startedMs = Date.now()
  await Promise.all([collect(http.bytes('a')), http.get('b')])
  assert.ok(Date.now() - startedMs >= 290)
})

it('continues a broken download where it broke, and only from the same file', async (t) => {
  let etag = '"first"'
  let received = (): void => undefined
  const url = await serving(t, ({ headers }, response) => {
    if (headers['if-range'] === etag && headers.range === 'bytes=3-')
      return void response.writeHead(206, { 'content-range': 'bytes 3-5/6' }).end('def')
    response.writeHead(200, { etag, 'content-length': 6 }).write('abc')
    received = () => response.destroy()
  })
  const read = async (meanwhile: () => void) => {
    let text = ''
    for await (const chunk of reader(t, url).bytes('file')) {
      text += Buffer.from(chunk)
      meanwhile()
      received()
    }
    return text
  }
  assert.equal(await read(() => undefined), 'abcdef')
  await assert.rejects(
    read(() => (etag = '"second"')),
    /does not continue/,
  )
})

it("sends credentials to the source's own origin only", async (t) => {
  const seen: (string | undefined)[] = []
  const other = await serving(t, ({ headers }, response) => response.end(String(seen.push(headers.authorization))))
  const url = await serving(t, ({ headers }, response) => {
    seen.push(headers.authorization)
    response.writeHead(302, { location: other.href }).end()
  })
  const http = reader(t, url, { credential: { kind: 'bearer', token: 'of-this-test' } })
  await collect(http.bytes('file'))
  await http.get(other)
  assert.deepEqual(seen, ['Bearer of-this-test', undefined, undefined])
})

it('keeps to the egress policy', async (t) => {
  const url = await serving(t, () => assert.fail('It was asked'))
  await assert.rejects(reader(t, url, { outside: { guard: guard([]) } }).get(''), /CAIRN_UPSTREAM_ALLOW/)
})
