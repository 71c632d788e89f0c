/**
 * No client can block a node or cut it off by sending odd requests. Thousands of them, most without credentials, are answered as the
 * client's own fault or as ordinary requests, and the node still logs in, publishes, and knows that its primary is reachable.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { RawClient, statusOf } from '../protocol/http/raw.js'
import { ADMIN_PASSWORD, signIn, type TestFleet, testFleet } from '../support/fleet.js'
import { Random } from '../support/random.js'

const SEED = 20261222
const REQUESTS = 1000
const AT_A_TIME = 24
const ATTEMPTS = 10
/** More than the number of connections from the node to the primary. */
const CONNECTIONS = 64

describe('odd requests to a node', () => {
  let fleet: TestFleet
  let node: string
  let port: number

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    node = fleet.nodeUrls[0] ?? ''
    port = Number(new URL(node).port)
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'files',
      name: 'files',
      format: 'generic',
      repo_type: 'local',
    })
  })
  after(() => fleet.close())

  const health = async () => (await (await fetch(`${node}/health`)).json()) as { primary: string; http_engine: string }
  const ask = async (bytes: string): Promise<string> => {
    const client = await RawClient.open(port)
    await client.send(bytes)
    const received = await client.until((text) => text.includes('\r\n\r\n'))
    client.end()
    return received
  }
  /** A node on a busy machine may take the primary for unreachable for a moment, so a request that gets 503 is sent again. */
  const finalStatus = async (send: () => Promise<number | undefined>): Promise<number | undefined> => {
    for (let attempt = 1; ; attempt++) {
      const status = await send()
      if (status !== 503 || attempt === ATTEMPTS) return status
      await setTimeout(1000)
    }
  }
  const login = (headers: string, query = '') => {
    const body = JSON.stringify({ username: 'admin', password: ADMIN_PASSWORD })
    return `POST /api/v1/auth/login${query} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`
  }

  it('UTF-8 in a header reaches the primary, and in a query unless the engine refuses it', async () => {
    const utf8 = Buffer.from('日本 é').toString('latin1')
    assert.equal(statusOf(await ask(login(`X-Note: a ${utf8} b\r\n`))), 200)
    const expected = (await health()).http_engine === 'uws' ? 200 : 400
    assert.equal(statusOf(await ask(login('', `?x=${utf8.replace(' ', '')}`))), expected)
  })

  it('a control character in a header is the client’s fault, however often it is sent', async () => {
    for (let i = 0; i < CONNECTIONS * 2; i++) assert.equal(statusOf(await ask(login('X-Note: a\x7fb\r\n'))), 400)
    assert.equal((await health()).primary, 'reachable')
    await signIn(node)
  })

  it('more headers than the primary accepts are refused at once', async () => {
    for (const count of [60, 80, 90, 94]) {
      const status = statusOf(await ask(login(Array.from({ length: count }, (_, i) => `X-${i}: ${i}\r\n`).join(''))))
      assert.ok(status !== undefined && status < 500, `${count} headers: ${status}`)
    }
    assert.equal((await health()).primary, 'reachable')
  })

  it(`${REQUESTS} odd requests block nothing (seed ${SEED})`, async () => {
    const random = new Random(SEED)
    const odd = Array.from({ length: REQUESTS }, () => oddRequest(random, fleet.admin))
    const wrong: string[] = []
    await Promise.all(
      Array.from({ length: AT_A_TIME }, async () => {
        for (let next = odd.pop(); next; next = odd.pop()) {
          const { bytes, whole } = next
          if (whole) {
            const status = await finalStatus(async () => statusOf(await ask(bytes)))
            const isNoProxy = status === 501 && bytes.startsWith('CONNECT ')
            if (status === undefined || (status >= 500 && !isNoProxy))
              wrong.push(`${status}: ${JSON.stringify(bytes.slice(0, 300))}`)
            continue
          }
          // An incomplete request has no reply yet: the client goes away in the middle.
          const client = await RawClient.open(port)
          await client.send(bytes)
          client.end()
        }
      }),
    )
    assert.deepEqual(wrong, [])
    assert.equal((await health()).primary, 'reachable')
    const authorization = await signIn(node)
    const put = (_: unknown, i: number) =>
      finalStatus(async () => {
        const url = `${node}/repository/files/after-${i}.txt`
        return (await fetch(url, { method: 'PUT', body: 'x', headers: { authorization } })).status
      })
    const statuses = await Promise.all(Array.from({ length: CONNECTIONS + 8 }, put))
    assert.deepEqual([...new Set(statuses)], [201])
  })
})

/** `whole`: the request is complete and can be answered. */
function oddRequest(random: Random, admin: string): { bytes: string; whole: boolean } {
  const some = (parts: readonly string[], most: number): string =>
    Array.from({ length: random.below(most + 1) }, () => random.pick(parts)).join('')
  const method = random.pick(['POST', 'POST', 'PUT', 'PATCH', 'DELETE', 'GET', 'PURGE', 'TRACE', 'CONNECT', 'A-B'])
  const path = random.pick(PATHS).replace('*', String(random.below(1_000_000)))
  const query = random.below(2) === 0 ? '' : `?${some(TEXTS, 4)}`
  const names = new Set(Array.from({ length: random.below(6) }, () => random.pick(NAMES)))
  const headers = [...names].map((name) => `${name}: ${some(TEXTS, 5)}\r\n`).join('')
  const authorization = random.below(4) === 0 ? `Authorization: ${admin}\r\n` : ''
  const head = `${method} ${path}${query} HTTP/1.1\r\nHost: localhost\r\n${authorization}${headers}`
  const body = 'x'.repeat(random.below(3000))
  switch (random.below(6)) {
    case 0:
      return { bytes: `${head}\r\n`, whole: true }
    case 1:
      return { bytes: `${head}Content-Length: ${body.length + 1}\r\n\r\n${body}`, whole: false }
    case 2:
      return { bytes: `${head}Transfer-Encoding: chunked\r\n\r\n${chunk(body)}`, whole: false }
    case 3:
      return { bytes: `${head}Transfer-Encoding: chunked\r\n\r\n${chunk(body)}0\r\n\r\n`, whole: true }
    default:
      return { bytes: `${head}Content-Length: 00${body.length}\r\n\r\n${body}`, whole: true }
  }
}

function chunk(body: string): string {
  return body === '' ? '' : `${body.length.toString(16)}\r\n${body}\r\n`
}

const PATHS = [
  ...['/api/v1/auth/login', '/api/v1/auth/refresh', '/api/v1/users', '/api/v1/none', '/scim/v2/Users', '/v2/files/x'],
  ...['/repository/files/odd-*.txt', '/repository/files/folder/odd-*/', '/repository/none/odd-*', '/legacy/', '/%00'],
]
const NAMES = [
  ...['X-Note', 'Constructor', 'Keep-Alive', 'Upgrade', 'TE', 'Trailer', 'Connection', 'Proxy-Connection'],
  ...['Accept', 'Accept-Encoding', 'Range', 'If-None-Match', 'If-Match', 'Cookie', 'X-Request-Id', 'X-Forwarded-For'],
  ...['Forwarded', 'X-Cairn-Node', 'X-Cairn-Origin', 'X-Cairn-Passed', 'Content-Type', 'Content-Range', 'Via', 'Date'],
]
/** No text contains the end of a header, or a character that the HTTP parser of a client port refuses itself. */
const TEXTS = [
  ...['a', '*', '"', ';', ',', '=', '%', '%zz', '%e9', '&', '<', '>', '{', '|', '\\', '^', '`', "'", '(', 'close', '0'],
  ...['\x7f', '\x80', '\xff', '\xe9', '\xc3\xa9', '\xe6\x97\xa5', '\xf0\x9f\x98\x80', '\xed\xa0\x80', '\xc0\xaf'],
]
