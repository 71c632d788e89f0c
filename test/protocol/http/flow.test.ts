/** Transfers in both directions at the speed of the slower side, and connections that break midway. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { request as nodeRequest } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { json, text } from '../../../protocol/http/reply.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { until } from '../../support/fleet.js'
import { pattern, patternBytes } from './bytes.js'
import { curl, withCurl } from './curl.js'
import { engineOf, withEachEngine } from './engines.js'
import { barrier, RawClient, statusOf } from './raw.js'
import { gate, serving } from './serving.js'

const MIB = 1024 * 1024
const GET = 'GET /blob HTTP/1.1\r\nHost: a\r\n\r\n'

withEachEngine('apt keeps a connection only where its divided requests are understood', async (t) => {
  const { port } = await serving(t, async () => text('moss'))
  const client = await RawClient.open(port)
  await client.send('GET /moss.deb HTTP/1.1\r\nHost: a\r\nUser-Agent: Debian APT-HTTP/1.3 (2.6.1)\r\n\r\n')
  const reply = await client.until((received) => received.endsWith('moss'))
  assert.equal(/^connection: close/im.test(reply), engineOf(t).name === 'uws')
  client.end()
})

// The kernel buffers up to 4 MiB for each client. Hundreds of clients would take much of the TCP memory that all processes share.
withEachEngine('50 clients that do not read cost next to nothing, and each gets its bytes when it does', async (t) => {
  const bytes = pattern(64 * MIB, 256 * 1024)
  const { port } = await serving(
    t,
    async (request) => (request.path === '/barrier' ? text('') : { status: 200, headers: {}, body: bytes }),
    // Longer than this test takes even on a busy machine.
    { patience: { idleMs: 600_000 } },
  )
  const before = process.memoryUsage().rss
  const clients = await Promise.all(Array.from({ length: 50 }, () => RawClient.open(port)))
  for (const client of clients) {
    client.socket.pause()
    await client.send(GET)
  }
  let asked = -1
  while (asked !== bytes.asked) {
    asked = bytes.asked
    await barrier(port)
  }
  const grown = process.memoryUsage().rss - before
  assert.ok(grown < 128 * MIB, `grew by ${grown} bytes`)
  assert.ok(bytes.asked < (50 * 64 * MIB) / (256 * 1024) / 2, `${bytes.asked} chunks were asked for`)
  const [first, ...others] = clients
  for (const client of others) client.end()
  assert.ok(first)
  assert.equal(await digestOfBody(first, 64 * MIB), sha256(patternBytes(0, 64 * MIB)))
  first.end()
  while (bytes.ended < 50) await barrier(port)
})

withEachEngine('25 clients that do not read share one large body in memory', async (t) => {
  const body = patternBytes(0, 32 * MIB)
  const { port } = await serving(t, (request) =>
    request.path === '/barrier' ? text('') : { status: 200, headers: {}, body },
  )
  const before = process.memoryUsage().rss
  const clients = await Promise.all(Array.from({ length: 25 }, () => RawClient.open(port)))
  for (const client of clients) {
    client.socket.pause()
    await client.send(GET)
  }
  await barrier(port)
  const grown = process.memoryUsage().rss - before
  assert.ok(grown < 128 * MIB, `grew by ${grown} bytes`)
  for (const client of clients) client.end()
})

withEachEngine('an upload is paused until the handler reads it, and then arrives completely', async (t) => {
  const release = gate()
  const { port } = await serving(t, async (request) => {
    if (request.path === '/barrier') return text('')
    await release.opened
    const hash = createHash('sha256')
    for await (const chunk of request.body) hash.update(chunk)
    return text(hash.digest('hex'))
  })
  const body = patternBytes(0, 64 * MIB)
  const client = await RawClient.open(port)
  await client.send(`PUT /up HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`)
  const before = process.memoryUsage().rss
  client.socket.write(body)
  let left = -1
  while (left !== client.socket.writableLength) {
    left = client.socket.writableLength
    for (let i = 0; i < 5; i++) await barrier(port)
  }
  const grown = process.memoryUsage().rss - before
  assert.ok(left > 32 * MIB || grown < 16 * MIB, `${body.length - left} bytes were taken, grew by ${grown}`)
  release.open(undefined)
  const received = await client.until((all) => all.includes(sha256(body)))
  assert.equal(statusOf(received), 200)
  client.end()
})

withEachEngine('a connection takes the next request after an upload whose end arrived during a pause', async (t) => {
  const { port } = await serving(t, async (request) => {
    let size = 0
    await setImmediate()
    for await (const chunk of request.body) size += chunk.byteLength
    return text(`${request.path} had ${size}`)
  })
  const client = await RawClient.open(port)
  // The first upload widens the TCP window. Each of the others is a little more than one read of the socket.
  for (const [number, size] of [16 * MIB, ...Array<number>(20).fill(0.625 * MIB)].entries()) {
    await client.send(`PUT /${number} HTTP/1.1\r\nHost: a\r\nContent-Length: ${size}\r\n\r\n${'x'.repeat(size)}`)
    const expected = `/${number} had ${size}`
    assert.ok((await client.until((all) => all.endsWith(expected))).endsWith(expected), `no reply to upload ${number}`)
  }
  client.end()
})

withEachEngine(
  'a client that goes away in the middle of an upload ends the body with an error and aborts the signal',
  async (t) => {
    const outcome = gate<{ error: unknown; aborted: boolean; size: number }>()
    const started = gate()
    const { port } = await serving(t, async (request) => {
      if (request.path === '/barrier') return text('')
      let size = 0
      const signal = request.signal
      try {
        for await (const chunk of request.body) {
          size += chunk.byteLength
          started.open(undefined)
        }
      } catch (error) {
        outcome.open({ error, aborted: signal.aborted, size })
      }
      return text('late')
    })
    const client = await RawClient.open(port)
    await client.send('PUT /up HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\nhello')
    await started.opened
    client.end()
    const { error, aborted, size } = await outcome.opened
    assert.ok(error instanceof RegistryError && error.code === 'client_gone')
    assert.deepEqual([aborted, size], [true, 5])
    await barrier(port)
  },
)

withEachEngine('a client that disconnects during a download ends the reading of the bytes', async (t) => {
  const bytes = pattern(256 * MIB)
  const { port } = await serving(t, async (request) =>
    request.path === '/barrier' ? text('') : { status: 200, headers: {}, body: bytes },
  )
  const client = await RawClient.open(port)
  await client.send(GET)
  await client.until((received) => received.length > 100_000)
  client.end()
  while (bytes.ended === 0) await barrier(port)
  assert.ok(bytes.asked < 256 * 16)
})

for (const sized of [true, false]) {
  const kind = sized ? 'with a length' : 'chunked'
  withCurl(`a body that fails midway never looks complete: ${kind}`, async (t) => {
    const errors: unknown[] = []
    const { url } = await serving(
      t,
      async () => {
        const stream = failing(pattern(10 * MIB).read(), 20)
        return { status: 200, headers: {}, body: sized ? { ...pattern(10 * MIB), read: () => stream } : stream }
      },
      { log: ({ status, error }) => errors.push(status, error) },
    )
    const reply = await curl(`${url}/x`)
    assert.equal(reply.status, 200)
    assert.ok([18, 56].includes(reply.exitCode), `curl took it for complete: ${reply.exitCode}`)
    assert.equal(errors[0], 499)
    assert.match(String(errors[1]), /disk/)
  })
}

for (const [name, says, has] of [
  ['fewer', 10 * MIB, 9 * MIB],
  ['more', 9 * MIB, 10 * MIB],
  ['one less', 10 * MIB, 10 * MIB - 1],
] as const) {
  withCurl(`a body with ${name} bytes than announced never looks complete`, async (t) => {
    const { url } = await serving(t, async () => ({
      status: 200,
      headers: {},
      body: { ...pattern(says), read: () => pattern(has).read() },
    }))
    const reply = await curl(`${url}/x`)
    assert.notEqual(reply.exitCode, 0)
    assert.ok(reply.body.length < says)
  })
}

withCurl('a body that fails before its first byte becomes an error reply', async (t) => {
  const { url } = await serving(t, async () => ({
    status: 200,
    headers: { etag: '"x"' },
    body: { ...pattern(MIB), read: () => failing(pattern(MIB).read(), 0) },
  }))
  const reply = await curl(`${url}/x`)
  assert.deepEqual([reply.status, reply.headers.etag, reply.exitCode], [503, undefined, 0])
})

for (const client of ['curl', 'curl chunked', 'node'] as const) {
  withCurl(`A24 a client in the middle of a large upload sees the refusal: ${client}`, async (t) => {
    const { url, port } = await serving(t, async (request) => {
      if (request.path === '/barrier') return text('')
      throw new RegistryError('unauthenticated', 'Who are you?')
    })
    const { status, detail } =
      client === 'node' ? await putByNode(url) : await putByCurl(url, client === 'curl chunked')
    assert.deepEqual([status, detail], [401, 'Who are you?'])
    await barrier(port)
  })
}

withEachEngine('a connection can be reused after a small body was ignored', async (t) => {
  const { port } = await serving(t, async (request) =>
    request.method === 'PUT' ? json({ error: 'exists' }, 409) : text('next'),
  )
  const client = await RawClient.open(port)
  await client.send(`PUT /up HTTP/1.1\r\nHost: a\r\nContent-Length: 300000\r\n\r\n`)
  await client.until((received) => received.includes('exists'))
  await client.send('x'.repeat(300_000))
  await client.send('GET /next HTTP/1.1\r\nHost: a\r\n\r\n')
  const received = await client.until((all) => all.endsWith('next'))
  assert.match(received, /409 Conflict[\s\S]*200 OK[\s\S]*next$/)
  client.end()
})

withEachEngine('clients that stop reading or sending are disconnected', async (t) => {
  const statuses: number[] = []
  const { port } = await serving(
    t,
    async (request) => {
      if (request.method === 'GET') return { status: 200, headers: {}, body: pattern(64 * MIB) }
      for await (const _ of request.body);
      return text('done')
    },
    { patience: { idleMs: 200 }, log: ({ status }) => statuses.push(status) },
  )
  const reader = await RawClient.open(port)
  reader.socket.pause()
  await reader.send(GET)
  const sender = await RawClient.open(port)
  await sender.send('PUT /up HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\nhello')
  assert.equal(await sender.untilClosed(), '')
  // The kernel takes a few more bytes for the reader now and then, so it may be disconnected later than the sender.
  await until(async () => statuses.length === 2)
  reader.socket.resume()
  assert.ok((await reader.untilClosed()).length < 64 * MIB)
  assert.deepEqual(statuses, [499, 499])
})

withEachEngine(
  'a download may pause for longer than an upload, and the log says why a client was cut off',
  async (t) => {
    const reasons: string[] = []
    const { port } = await serving(
      t,
      async (request) => {
        for await (const _ of request.body);
        return { status: 200, headers: {}, body: pattern(64 * MIB) }
      },
      { patience: { idleMs: 100, downloadIdleMs: 600_000 }, log: ({ error }) => reasons.push(String(error)) },
    )
    const reader = await RawClient.open(port)
    reader.socket.pause()
    await reader.send(GET)
    for (let cut = 0; cut < 5; cut++) {
      const sender = await RawClient.open(port)
      await sender.send('PUT /up HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\nhello')
      await sender.untilClosed()
    }
    assert.equal(reasons.filter((reason) => reason.includes('moved no bytes for 0.1 s')).length, 5)
    assert.equal(await digestOfBody(reader, 64 * MIB), sha256(patternBytes(0, 64 * MIB)))
    reader.end()
  },
)

withCurl('uploads above the maximum number are refused with 503', async (t) => {
  const release = gate()
  const started = gate()
  const { url } = await serving(
    t,
    async (request) => {
      started.open(undefined)
      await release.opened
      for await (const _ of request.body);
      return text('done')
    },
    { maxBodies: 1 },
  )
  const first = curl('-d', 'x=1', url)
  await started.opened
  const second = await curl('-d', 'x=1', url)
  assert.deepEqual([second.status, second.headers['retry-after']], [503, '1'])
  release.open(undefined)
  assert.equal((await first).status, 200)
})

withCurl('a request body can be read only once', async (t) => {
  const { url } = await serving(t, async (request) => {
    for await (const _ of request.body);
    for await (const _ of request.body);
    return text('twice')
  })
  assert.equal((await curl('-d', 'x=1', url)).status, 500)
})

async function* failing(chunks: AsyncIterable<Uint8Array>, after: number): AsyncGenerator<Uint8Array> {
  let count = 0
  for await (const chunk of chunks) {
    if (count++ === after) throw new RegistryError('unavailable', 'The disk is gone')
    yield chunk
  }
}

async function digestOfBody(client: RawClient, size: number): Promise<string> {
  const hash = createHash('sha256')
  let headers = Buffer.alloc(0)
  let left = size
  let inBody = false
  client.socket.removeAllListeners('data')
  for await (const chunk of client.socket as AsyncIterable<Buffer>) {
    let part = chunk
    if (!inBody) {
      headers = Buffer.concat([headers, chunk])
      const end = headers.indexOf('\r\n\r\n')
      if (end < 0) continue
      inBody = true
      part = headers.subarray(end + 4)
    }
    hash.update(part)
    left -= part.length
    if (left <= 0) break
  }
  return hash.digest('hex')
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

async function putByCurl(url: string, chunked: boolean): Promise<{ status: number; detail: string }> {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-curl-'))
  const file = join(dir, 'large')
  await writeFile(file, '')
  // A sparse file has a length but takes no space.
  await truncate(file, 5 * 1024 ** 3)
  const source = chunked ? ['-T', '/dev/zero'] : ['-T', file]
  const reply = await curl('-H', 'Expect:', ...source, `${url}/up`)
  await rm(dir, { recursive: true })
  return { status: reply.status, detail: JSON.parse(reply.body.toString()).detail }
}

async function putByNode(url: string): Promise<{ status: number | undefined; detail: string }> {
  return await new Promise((resolve, reject) => {
    const body = Buffer.alloc(48 * MIB)
    const request = nodeRequest(
      `${url}/up`,
      { method: 'PUT', headers: { 'content-length': body.length } },
      (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('end', () =>
          resolve({ status: response.statusCode, detail: JSON.parse(Buffer.concat(chunks).toString()).detail }),
        )
        response.on('error', reject)
      },
    )
    request.on('error', reject)
    request.end(body)
  })
}
