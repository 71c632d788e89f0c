/**
 * Replies that are available at once skip a part of the normal processing. They must be the same as without this, even for clients that
 * read slowly.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressList } from '../../../protocol/http/address.js'
import { type AccessLogEntry, Dispatcher } from '../../../protocol/http/dispatcher.js'
import { IncomingRequest } from '../../../protocol/http/incoming.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { patternBytes } from './bytes.js'
import { withEachEngine } from './engines.js'
import { TestOutlet } from './outlet.js'
import { barrier, RawClient } from './raw.js'
import { serving } from './serving.js'

const KIB = 1024
const FILE = patternBytes(0, 4096 * KIB)
const ROUNDS = [0, 1, 2, 3]
const HEADERS = Object.freeze({ etag: '"one"', 'accept-ranges': 'bytes' })

/** Reads parts into the given memory, like a blob store. */
const bytes: Bytes = {
  size: FILE.length,
  source: 'cache',
  part(start, end, into) {
    const part = into?.subarray(0, end - start) ?? new Uint8Array(end - start)
    part.set(FILE.subarray(start, end))
    return part
  },
  async *read(range = { start: 0, end: FILE.length }) {
    yield FILE.subarray(range.start, range.end)
  },
}

for (const { count, part } of [
  { count: 64, part: 48 * KIB },
  { count: 8, part: 700 * KIB },
])
  withEachEngine(`${count} clients that read late get the parts of ${part} bytes that they asked for`, async (t) => {
    const { port } = await serving(t, () => ({ status: 404, headers: {} }), {
      hot: ({ path }) => (path === '/file' ? { status: 200, headers: HEADERS, body: bytes } : undefined),
    })
    const clients = await Promise.all(Array.from({ length: count }, () => RawClient.open(port)))
    const startOf = (client: number, round: number) => (client * ROUNDS.length + round) * 12_345
    for (const client of clients) client.socket.pause()
    for (const round of ROUNDS) {
      for (const [index, client] of clients.entries()) {
        const start = startOf(index, round)
        await client.send(`GET /file HTTP/1.1\r\nHost: a\r\nRange: bytes=${start}-${start + part - 1}\r\n\r\n`)
      }
      await barrier(port)
    }
    for (const [index, client] of clients.entries()) {
      client.socket.resume()
      const received = await client.until((text) => isWhole(text, part))
      for (const [round, body] of partsOf(received).entries()) {
        const start = startOf(index, round)
        const isRight = Buffer.from(body, 'latin1').equals(FILE.subarray(start, start + part))
        assert.ok(isRight, `client ${index}, part ${round}`)
      }
      client.end()
    }
  })

function isWhole(received: string, part: number): boolean {
  const parts = partsOf(received)
  return parts.length === ROUNDS.length && parts.at(-1)?.length === part
}

/** The bodies of the replies in the received text. The last one may be incomplete. */
function partsOf(received: string): string[] {
  return received
    .split('HTTP/1.1 206 Partial Content\r\n')
    .slice(1)
    .map((reply) => reply.slice(reply.indexOf('\r\n\r\n') + 4))
}

withEachEngine('a cached reply supports conditions, HEAD and unsatisfiable ranges', async (t) => {
  const { url } = await serving(t, () => ({ status: 404, headers: {} }), {
    hot: () => ({ status: 200, headers: HEADERS, body: bytes }),
  })
  const ask = async (headers: Record<string, string>, method = 'GET') => {
    const reply = await fetch(url, { method, headers })
    return [reply.status, reply.headers.get('content-length'), reply.headers.get('content-range')]
  }
  assert.deepEqual(await ask({ 'if-none-match': '"one"' }), [304, null, null])
  assert.deepEqual(await ask({}, 'HEAD'), [200, String(FILE.length), null])
  assert.deepEqual(await ask({ range: 'bytes=0-9' }), [206, '10', `bytes 0-9/${FILE.length}`])
  assert.deepEqual((await ask({ range: 'bytes=99999999-' }))[0], 416)
  assert.deepEqual(await ask({ range: 'bytes=0-9', 'if-range': '"two"' }), [200, String(FILE.length), null])
})

test('a client that accepts only a third of a cached reply at once gets the rest later', async () => {
  const logged: AccessLogEntry[] = []
  const patience = { idleMs: 60_000, lingerMs: 0, lingerBytes: 0 }
  const dispatcher = new Dispatcher(() => ({ status: 404, headers: {} }), {
    patience,
    maxBodies: 1,
    log: (entry) => logged.push(entry),
    failed: undefined,
    hot: () => ({ status: 200, headers: HEADERS, body: bytes }),
  })
  const out = new TestOutlet(300 * KIB)
  const head = { version: '1.1' as const, method: 'GET', path: '/file', query: '' }
  const headers = new Map([['range', `bytes=5-${900 * KIB + 4}`]])
  const around = {
    trusted: addressList([]),
    origins: Object.assign(() => '', { prefix: () => '' }),
    nextId: () => 'id',
  }
  dispatcher.accept(out, new IncomingRequest({ ...head, headers, fault: undefined }, out, around), undefined)
  await out.finished
  await dispatcher.close(1000, () => undefined)
  assert.deepEqual(
    logged.map(({ status, bytes: sent }) => [status, sent]),
    [[206, 900 * KIB]],
  )
  assert.ok(out.body.equals(FILE.subarray(5, 900 * KIB + 5)))
})
