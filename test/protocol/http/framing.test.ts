/** Group A of the bad inputs: framings that two parsers could interpret differently. */
import assert from 'node:assert/strict'
import { text } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { engineOf, withEachEngine } from './engines.js'
import { barrier, exchange, RawClient, statusOf } from './raw.js'
import { serving } from './serving.js'

const SMUGGLED = 'GET /smuggled HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'
const POST = 'POST /x HTTP/1.1\r\nHost: a\r\n'

/** The expected status comes first. uWebSockets.js may also answer with the others, or not at all. */
const REFUSED: [name: string, segments: string[], statuses: (number | undefined)[]][] = [
  [
    'A01 two lengths, a request behind',
    [`${POST}Content-Length: 0\r\nContent-Length: 35\r\n\r\n${SMUGGLED}`],
    [400, undefined],
  ],
  ['A01 in two segments', [`${POST}Content-Length: 0\r\nContent-Length: 35\r\n\r\n`, SMUGGLED], [400]],
  ['A02 two different lengths', [`${POST}Content-Length: 5\r\nContent-Length: 10\r\n\r\nhelloworld`], [400, 505]],
  ['A03 two equal lengths', [`${POST}Content-Length: 5\r\nContent-Length: 5\r\n\r\nhello`], [400]],
  ['A04 length and chunked', [`${POST}Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n`], [400]],
  ['A05 chunked and length', [`${POST}Transfer-Encoding: chunked\r\nContent-Length: 4\r\n\r\n0\r\n\r\n`], [400]],
  ['A06 an unknown coding', [`${POST}Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n`], [400, 501]],
  ['A07 gzip before chunked', [`${POST}Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n`], [501]],
  ['A08 two codings', [`${POST}Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n`], [400, 501]],
  ['A08 identity', [`${POST}Transfer-Encoding: identity\r\n\r\n`], [400, 501]],
  ['A16 plus five', [`${POST}Content-Length: +5\r\n\r\nhello`], [400]],
  ['A16 minus five', [`${POST}Content-Length: -5\r\n\r\nhello`], [400]],
  ['A16 hexadecimal', [`${POST}Content-Length: 0x5\r\n\r\nhello`], [400]],
  ['A16 a list', [`${POST}Content-Length: 5, 5\r\n\r\nhello`], [400]],
  ['A16 beyond 64 bits', [`${POST}Content-Length: 18446744073709551621\r\n\r\nhello`], [400]],
  ['A16 beyond a double', [`${POST}Content-Length: 9007199254740993\r\n\r\nhello`], [400]],
  ['A17 two hosts', ['GET /x HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n'], [400]],
  ['A17 two equal hosts', ['GET /x HTTP/1.1\r\nHost: a\r\nHost: a\r\n\r\n'], [400]],
  ['a host that is markup', ['GET /x HTTP/1.1\r\nHost: <script>\r\n\r\n'], [400]],
  ['a host with a path', ['GET /x HTTP/1.1\r\nHost: a/b\r\n\r\n'], [400]],
  ['an empty host', ['GET /x HTTP/1.1\r\nHost:\r\n\r\n'], [400]],
  [
    'two credentials',
    ['GET /x HTTP/1.1\r\nHost: a\r\nAuthorization: Basic YQ==\r\nAuthorization: Basic Yg==\r\n\r\n'],
    [400],
  ],
  ['A19 an invalid method', ['G@T /a HTTP/1.1\r\nHost: a\r\n\r\n'], [400, 405]],
  ['A19 a method in lower case', ['get /a HTTP/1.1\r\nHost: a\r\n\r\n'], [400, 405]],
  ['an unknown expectation', [`${POST}Content-Length: 5\r\nExpect: 200-maybe\r\n\r\nhello`], [417]],
  ['A02 an empty length', [`${POST}Content-Length: \r\n\r\n`], [400, 505]],
  ['C08 a URL of 17 kB', [`GET /${'a'.repeat(17_000)} HTTP/1.1\r\nHost: a\r\n\r\n`], [414, 431]],
  ['C08 a URL of 200 kB', [`GET /${'a'.repeat(200_000)} HTTP/1.1\r\nHost: a\r\n\r\n`], [414, 431, 505]],
]

for (const [name, segments, statuses] of REFUSED) {
  withEachEngine(
    `an ambiguous framing is refused, the connection closed, and nothing dispatched: ${name}`,
    async (t) => {
      const dispatched: string[] = []
      const { port } = await serving(t, (request) => {
        if (request.path !== '/barrier') dispatched.push(request.path)
        return text('reached')
      })
      const received = await exchange(port, segments)
      const expected = engineOf(t).name === 'node' ? statuses.slice(0, 1) : statuses
      assert.ok(expected.includes(statusOf(received)), `unexpected: ${received}`)
      assert.equal(received.split('HTTP/1.1 ').length <= 2, true, 'more than one reply')
      assert.deepEqual(dispatched, [])
      await barrier(port)
    },
  )
}

for (const [name, body, valid] of [
  ['a valid body', '5\r\nhello\r\n0\r\n\r\n', true],
  ['A11 bare line feeds', '5\nhello\n0\n\n', false],
  ['A12 a bad terminator', '5\r\nhelloXX0\r\n\r\n', false],
  ['A13 an odd chunk size', '0x5\r\nhello\r\n0\r\n\r\n', false],
  ['A14 a trailer', '5\r\nhello\r\n0\r\nX-T: a\r\n\r\n', true],
  ['A15 a chunk extension', '5;a=b\r\nhello\r\n0\r\n\r\n', true],
] as const) {
  for (const reads of [true, false]) {
    withEachEngine(
      `a request behind a chunked one counts only if its start is certain: ${name}, ${reads ? 'read' : 'ignored'}`,
      async (t) => {
        // The library waits 10 s for more bytes.
        if (engineOf(t).name === 'uws' && name.startsWith('A15')) return
        const dispatched: string[] = []
        const { port } = await serving(t, async (request) => {
          dispatched.push(request.path)
          if (reads) for await (const _ of request.body);
          return text('done')
        })
        const received = await exchange(port, [`${POST}Transfer-Encoding: chunked\r\n\r\n${body}${SMUGGLED}`])
        if (engineOf(t).name === 'node') {
          if (reads) assert.equal(statusOf(received), valid ? 200 : 400)
          if (reads || !valid) assert.equal(dispatched.includes('/smuggled'), valid)
        } else {
          assert.ok([200, 400, 505, undefined].includes(statusOf(received)), received)
          assert.ok(!dispatched.includes('/smuggled'))
        }
      },
    )
  }
}

withEachEngine('a chunked request is answered', async (t) => {
  const { port } = await serving(t, async (request) => text(`got ${await size(request)}`))
  const head = `${POST}Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n`
  const received = await exchange(port, [`${head}5\r\nhello\r\n0\r\n\r\n`])
  assert.equal(statusOf(received), 200)
  assert.match(received, /got 5$/)
})

for (const bytes of [3_000, 8_000, 15_000, 16_200, 16_600, 17_600, 30_000, 60_000]) {
  withEachEngine(`A22 ${bytes} bytes of header get one answer in one segment and in several`, async (t) => {
    const { port } = await serving(t, (request) => text(String(request.headers.get('authorization')?.length)))
    const head = `GET /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\nAuthorization: ${'y'.repeat(bytes)}`
    const whole = await exchange(port, [`${head}\r\n\r\n`])
    const split = await exchange(port, [head.slice(0, bytes / 2), head.slice(bytes / 2), '\r\n\r\n'])
    assert.equal(statusOf(whole), bytes < 16_384 ? 200 : 431)
    assert.equal(statusOf(split), statusOf(whole))
  })
}

withEachEngine(
  'A21 a HEAD and the GETs behind it in one segment are answered in order, the HEAD without a body',
  async (t) => {
    const { port } = await serving(t, () => text('0123456789'))
    const requests = ['HEAD', 'GET', 'HEAD', 'GET'].map((method) => `${method} /x HTTP/1.1\r\nHost: a\r\n\r\n`)
    requests.push('GET /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n')
    const received = await exchange(port, [requests.join('')])
    const replies = received.split('HTTP/1.1 200 OK').slice(1)
    assert.equal(replies.length, 5)
    assert.deepEqual(
      replies.map((reply) => reply.split('\r\n\r\n')[1]),
      ['', '0123456789', '', '0123456789', '0123456789'],
    )
    for (const reply of replies) assert.match(reply, /Content-Length: 10\r\n/i)
  },
)

withEachEngine('A21 handlers that wait for no more than a promise may be pipelined too', async (t) => {
  const { port } = await serving(t, async (request) => text(request.path))
  const received = await exchange(port, [
    'GET /a HTTP/1.1\r\nHost: a\r\n\r\nGET /b HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n',
  ])
  assert.match(received, /\/aHTTP\/1\.1 200 OK[\s\S]*\/b$/)
})

withEachEngine('a request pipelined after a slow one waits for it, or is not executed at all', async (t) => {
  const events: string[] = []
  const { port } = await serving(t, async (request) => {
    events.push(`begin ${request.path}`)
    await new Promise((resolve) => setImmediate(resolve))
    events.push(`end ${request.path}`)
    return text(request.path)
  })
  const last = 'GET /b HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'
  const received = await exchange(port, [`GET /a HTTP/1.1\r\nHost: a\r\n\r\n${last}`])
  if (engineOf(t).name === 'node') {
    assert.match(received, /\/aHTTP\/1\.1 200 OK[\s\S]*\/b$/)
    assert.deepEqual(events, ['begin /a', 'end /a', 'begin /b', 'end /b'])
  } else {
    assert.equal(received, '')
    assert.ok(!events.includes('begin /b'))
  }
})

/** uWebSockets.js keeps waiting after these requests until its idle timeout. */
const NEVER_DISPATCHED: [name: string, request: string, status: number][] = [
  ['A17 no host', 'GET /x HTTP/1.1\r\n\r\n', 400],
  ['A09 a space before the colon', `${POST}Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n`, 400],
  ['A10 a folded header', 'GET /x HTTP/1.1\r\nHost: a\r\nX: a\r\n b\r\n\r\n', 400],
  ['A20 a control character', 'GET /x HTTP/1.1\r\nHost: a\r\nX: a\x01b\r\n\r\n', 400],
  ['A20 a NUL', 'GET /x HTTP/1.1\r\nHost: a\r\nX: a\0b\r\n\r\n', 400],
  ['A20 a lone carriage return', 'GET /x HTTP/1.1\r\nHost: a\r\nX: a\rb\r\n\r\n', 400],
]

for (const [name, request, status] of NEVER_DISPATCHED) {
  withEachEngine(`a request with an invalid head is never dispatched: ${name}`, async (t) => {
    const seen: string[] = []
    const { port } = await serving(t, (asked) => {
      seen.push(asked.path)
      return text('')
    })
    if (engineOf(t).name === 'node') assert.equal(statusOf(await exchange(port, [request])), status)
    else {
      const client = await RawClient.open(port)
      await client.send(request)
      await barrier(port)
      client.end()
    }
    assert.deepEqual(
      seen.filter((path) => path !== '/barrier'),
      [],
    )
  })
}

async function size(request: HttpRequest): Promise<number> {
  let total = 0
  for await (const chunk of request.body) total += chunk.byteLength
  return total
}
