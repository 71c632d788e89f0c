/** Files from an upstream: one request for all clients, no complete reply with wrong bytes, and stored files whatever the upstream does. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { until } from '../../../support/fleet.js'
import { type FleetLimits, IMPATIENT, MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import {
  bytes,
  drip,
  endless,
  gated,
  half,
  hang,
  type ScriptedUpstream,
  scriptedUpstream,
  sequence,
  status,
  tagged,
} from '../../../support/upstream.js'

const BASE = `${ORIGIN}/repository/files/`
const LARGE = randomBytes(1_200_000)
const SMALL = Buffer.from('a few bytes')

describe('files from an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  const get = (path: string, side: 'primary' | 'node' = 'primary', headers: Record<string, string> = {}) =>
    fleet.client(side)(BASE + path, { headers })

  /** With the real deadlines, for upstreams that stay silent until the test continues. */
  const unhurried = async (limits: FleetLimits = {}) => {
    await fleet.close()
    fleet = await MemoryFleet.open({}, limits)
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url })
    await fleet.repository('moving', 'generic', { type: 'remote', upstream: upstream.url, redeploy: true })
  }

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open(IMPATIENT)
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('a file is fetched once for 200 clients of primary and node, and stored', async () => {
    await unhurried()
    const { answer, open } = gated(LARGE, 600_000)
    upstream.answer('/big.bin', answer)
    const all = Array.from({ length: 200 }, (_, i) => get('big.bin', i % 4 === 0 ? 'primary' : 'node'))
    await upstream.askedFor('/big.bin', 1)
    open()
    for (const reply of await Promise.all(all)) {
      assert.equal(reply.status, 200)
      assert.equal(sha256(await reply.arrayBuffer()), sha256(LARGE))
    }
    assert.equal(upstream.count('/big.bin'), 1)
    await upstream.close()
    const held = await get('big.bin', 'node')
    assert.equal(held.headers.get('etag'), `"${sha256(LARGE)}"`)
    upstream = await scriptedUpstream()
  })

  it('a range of a file can be read', async () => {
    upstream.answer('/part', bytes(LARGE))
    const reply = await get('part', 'node', { range: 'bytes=10-19' })
    assert.equal(reply.status, 206)
    assert.deepEqual(Buffer.from(await reply.arrayBuffer()), LARGE.subarray(10, 20))
  })

  it('a range can be read while the rest of the file is arriving', async () => {
    await unhurried()
    const { answer, open } = gated(LARGE, 600_000)
    upstream.answer('/part', answer)
    for (const side of ['primary', 'node'] as const) {
      const reply = await get('part', side, { range: 'bytes=1000-1999' })
      assert.equal(reply.status, 206)
      assert.equal(reply.headers.get('content-range'), `bytes 1000-1999/${LARGE.length}`)
      assert.deepEqual(Buffer.from(await reply.arrayBuffer()), LARGE.subarray(1000, 2000))
    }
    open()
    assert.equal(sha256(await (await get('part')).arrayBuffer()), sha256(LARGE))
    assert.equal(upstream.count('/part'), 1)
  })

  for (const label of ['gzip', 'x-gzip', 'GZIP'])
    it(`a file is stored as it is if its server labels it ${label}`, async () => {
      const archive = gzipSync(SMALL)
      upstream.answer('/a.tgz', bytes(archive, { 'content-encoding': label }))
      const reply = await get('a.tgz', 'node')
      assert.equal(reply.headers.get('content-encoding'), null)
      assert.deepEqual(Buffer.from(await reply.arrayBuffer()), archive)
    })

  for (const code of [401, 403])
    it(`a refusal with ${code} means that the file does not exist, and the next member of a virtual repository may have it`, async () => {
      const second = await scriptedUpstream()
      await fleet.repository('second', 'generic', { type: 'remote', upstream: second.url })
      await fleet.repository('all', 'generic', { type: 'virtual', members: ['files', 'second'] })
      upstream.answer('/x.bin', status(code, { 'www-authenticate': 'Basic realm="x"' }))
      second.answer('/x.bin', bytes(SMALL))
      for (const side of ['primary', 'node'] as const) {
        assert.equal((await get('x.bin', side)).status, 404)
        const reply = await fleet.client(side)(`${ORIGIN}/repository/all/x.bin`)
        assert.equal(await reply.text(), String(SMALL))
      }
      await second.close()
    })

  it('no other member is tried when the upstream refuses the repository’s credentials', async () => {
    const second = await scriptedUpstream(bytes(SMALL))
    await fleet.repository('second', 'generic', { type: 'remote', upstream: second.url })
    await fleet.repository('all', 'generic', { type: 'virtual', members: ['files', 'second'] })
    fleet.credentials.set('scope-of-files', 'Bearer old')
    upstream.answer('/x.bin', status(401))
    const reply = await fleet.client('node')(`${ORIGIN}/repository/all/x.bin`)
    assert.equal(reply.status, 502)
    assert.match(await reply.text(), /refuses the credentials/)
    assert.deepEqual(second.asked, [])
    // The credentials are valid, but do not suffice for this file.
    const challenge = { 'www-authenticate': 'Bearer error="insufficient_scope"' }
    upstream.answer('/y.bin', status(401, challenge))
    assert.equal(await (await fleet.client('node')(`${ORIGIN}/repository/all/y.bin`)).text(), String(SMALL))
    await second.close()
  })

  it('no token is requested for plain files, whatever server the upstream names', async () => {
    const other = await scriptedUpstream(bytes(Buffer.from('{"token":"t"}')))
    fleet.credentials.set('scope-of-files', 'Basic c2VjcmV0OnNlY3JldA==')
    upstream.answer('/x.bin', status(401, { 'www-authenticate': `Bearer realm="${other.url}token"` }))
    assert.equal((await get('x.bin')).status, 502)
    assert.deepEqual(other.asked, [])
    await other.close()
  })

  it('mirrors are used in order while the upstream is unavailable, but not for files that it does not have', async () => {
    const [first, second] = [await scriptedUpstream(), await scriptedUpstream()]
    try {
      const mirrors = [`${first.url}below/`, second.url]
      await fleet.repository('mirrored', 'generic', { type: 'remote', upstream: upstream.url, mirrors })
      const read = (path: string) => fleet.client('node')(`${ORIGIN}/repository/mirrored/${path}`, {})
      upstream.answer('/own', bytes(SMALL))
      assert.equal(await (await read('own')).text(), String(SMALL))
      first.answer('/below/not', bytes(SMALL))
      assert.equal((await read('not')).status, 404)
      for (const path of ['/a', '/b', '/c']) upstream.answer(path, status(503, { 'retry-after': '60' }))
      first.answer('/below/a', bytes(SMALL))
      assert.equal(await (await read('a')).text(), String(SMALL))
      first.answer('/below/b', status(429, { 'retry-after': '60' }))
      second.answer('/b', bytes(LARGE))
      assert.equal(sha256(await (await read('b')).arrayBuffer()), sha256(LARGE))
      second.answer('/c', status(503, { 'retry-after': '60' }))
      const away = await read('c')
      assert.equal(away.status, 503)
      assert.ok(away.headers.get('retry-after'))
      assert.deepEqual(
        [first, second].flatMap(({ asked }) => asked.map(({ headers }) => headers.authorization)),
        [undefined, undefined, undefined, undefined],
      )
    } finally {
      await first.close()
      await second.close()
    }
  })

  it('a missing file is not requested again for a while', async () => {
    upstream.answer('/late', sequence(status(404), bytes(SMALL)))
    assert.equal((await get('late')).status, 404)
    assert.equal((await get('late')).status, 404)
    assert.equal(upstream.count('/late'), 1)
    fleet.nowMs += 61_000
    assert.equal(await (await get('late')).text(), String(SMALL))
  })

  it('a stored file keeps its bytes and is not requested again', async () => {
    upstream.answer('/fixed', sequence(bytes(SMALL), bytes(Buffer.from('others'))))
    await get('fixed')
    fleet.nowMs += 86_400_000
    assert.equal(await (await get('fixed')).text(), String(SMALL))
    assert.equal(upstream.count('/fixed'), 1)
  })

  describe('files that the upstream may change', () => {
    const read = async (side: 'primary' | 'node' = 'primary', headers: Record<string, string> = {}) =>
      (await fleet.client(side)(`${ORIGIN}/repository/moving/now`, { headers })).text()
    beforeEach(() => fleet.repository('moving', 'generic', { type: 'remote', upstream: upstream.url, redeploy: true }))

    it('a file is revalidated after its time to live, and an unchanged one makes no entry in the log', async () => {
      upstream.answer('/now', tagged(SMALL))
      for (const age of [0, 59_000]) {
        fleet.nowMs += age
        assert.equal(await read(), String(SMALL))
      }
      assert.equal(upstream.count('/now'), 1)
      fleet.nowMs += 2_000
      const head = fleet.ledger.state.head.number
      assert.equal(await read(), String(SMALL))
      assert.equal(upstream.count('/now'), 2)
      assert.ok(upstream.asked[1]?.headers['if-none-match'])
      assert.equal(fleet.ledger.state.head.number, head)
    })

    it('the first reader after the time to live gets the new file', async () => {
      for (const side of ['primary', 'node'] as const) {
        upstream.answer('/now', tagged(SMALL))
        fleet.nowMs += 86_400_000
        assert.equal(await read(side), String(SMALL))
        upstream.answer('/now', tagged(Buffer.from(`newer at the ${side}`)))
        fleet.nowMs += 86_400_000
        assert.equal(await read(side), `newer at the ${side}`)
      }
    })

    it('a large replacement is streamed while it is arriving', async () => {
      await unhurried()
      upstream.answer('/now', bytes(SMALL))
      await read()
      const { answer, open } = gated(LARGE, 600_000)
      upstream.answer('/now', answer)
      fleet.nowMs += 61_000
      const record = fleet.ledger.state.repository('moving')
      const opened = record && fleet.primary.repository(record, fleet.gate.anonymous)
      const arriving = await opened?.fileOrArrival('now')
      assert.ok(arriving && 'read' in arriving)
      open()
      assert.equal((await arriving.done).digest, sha256(LARGE))
    })

    it('the stored file is served until a replacement has begun to arrive correctly', async () => {
      await unhurried({ patienceMs: 20 })
      upstream.answer('/now', bytes(SMALL))
      await read()
      const { answer, open } = gated(Buffer.from('another body'), 4)
      upstream.answer('/now', answer)
      fleet.nowMs += 61_000
      assert.equal(await read(), String(SMALL))
      open()
      await until(async () => (await read()) === 'another body')
    })

    it('a client can demand revalidation, at most every five seconds', async () => {
      upstream.answer('/now', tagged(SMALL))
      await read()
      const demands = [
        { 'cache-control': 'no-cache, no-store' },
        { 'cache-control': 'max-age=0' },
        { pragma: 'no-cache' },
      ]
      for (const [i, demand] of demands.entries()) {
        fleet.nowMs += 4_000
        await read('primary', demand)
        assert.equal(upstream.count('/now'), i + 1)
        fleet.nowMs += 1_000
        await read('primary')
        assert.equal(upstream.count('/now'), i + 1)
        await read('primary', demand)
        assert.equal(upstream.count('/now'), i + 2)
      }
      fleet.nowMs += 5_000
      await read('node', demands[0])
      fleet.nowMs += 5_000
      await read('node', demands[0])
      assert.equal(upstream.count('/now'), demands.length + 3)
    })
  })

  const wrong: [string, ReturnType<typeof bytes>][] = [
    ['a body that breaks off at half', half(SMALL)],
    ['a page instead of the file', bytes(Buffer.from('<html>down</html>'), { 'content-type': 'text/html' })],
    ['a body that its own checksum does not match', bytes(SMALL, { 'x-checksum-sha256': '0'.repeat(64) })],
    ['an encoding that was not asked for', bytes(SMALL, { 'content-encoding': 'br' })],
    ['more than may be stored', bytes(SMALL, { 'content-length': String(2 * 1024 ** 3) })],
  ]
  for (const [what, answer] of wrong)
    it(`${what} is an error, and nothing is stored`, async () => {
      upstream.answer('/x.bin', answer)
      const reply = await get('x.bin')
      assert.equal(reply.status, 502)
      assert.equal(await fleet.ledger.state.file('scope-of-files', 'x.bin'), undefined)
      upstream.answer('/x.bin', bytes(SMALL))
      assert.equal(await (await get('x.bin')).text(), String(SMALL))
    })

  it('a client never gets the end of a large file that is wrong', async () => {
    upstream.answer('/large.bin', bytes(LARGE, { 'x-checksum-sha256': '0'.repeat(64) }))
    let received = 0
    await assert.rejects(async () => {
      received = (await (await get('large.bin')).arrayBuffer()).byteLength
    })
    assert.equal(received, 0)
    assert.equal(await fleet.ledger.state.file('scope-of-files', 'large.bin'), undefined)
  })

  it('an endless file is cut off at the limit', async () => {
    await fleet.close()
    fleet = await MemoryFleet.open({}, { maxUploadBytes: 8 * 1024 * 1024 })
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url })
    upstream.answer('/endless', endless())
    await assert.rejects(get('endless'))
    assert.equal(await fleet.ledger.state.file('scope-of-files', 'endless'), undefined)
  })

  it('a file that arrives too slowly is given up', async () => {
    upstream.answer('/drip', drip(100))
    assert.equal((await get('drip')).status, 502)
  })

  it('an upstream that hangs does not delay requests for stored files', async () => {
    upstream.answer('/held', bytes(SMALL))
    await get('held')
    upstream.answer('/cold', hang)
    const cold = get('cold')
    await upstream.askedFor('/cold', 1)
    for (let i = 0; i < 100; i++) assert.equal((await get('held')).status, 200)
    assert.equal((await cold).status, 503)
  })

  it('after a 429, requests for files pause as long as demanded, and stored files are served', async () => {
    upstream.answer('/held', bytes(SMALL))
    await get('held')
    upstream.answer('/busy', status(429, { 'retry-after': '120' }))
    const reply = await get('busy')
    assert.equal(reply.status, 503)
    assert.equal(reply.headers.get('retry-after'), '120')
    const before = upstream.asked.length
    assert.equal((await get('another')).status, 503)
    assert.equal(upstream.asked.length, before)
    assert.equal((await get('held')).status, 200)
  })

  it('beyond the request rate of a host, stored files are served, and other requests are told when to retry', async () => {
    await fleet.close()
    fleet = await MemoryFleet.open({ nowMs: () => 0, budget: { perSecond: 1, paceMs: 0 } })
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url })
    upstream.answer('/held', bytes(SMALL))
    await get('held')
    for (const side of ['primary', 'node'] as const) {
      const reply = await get('another', side)
      assert.equal(reply.status, 503)
      assert.equal(reply.headers.get('retry-after'), '1')
      assert.equal((await get('held', side)).status, 200)
    }
    assert.equal(upstream.asked.length, 1)
  })

  it('files that may change are marked with their age while the upstream is unavailable', async () => {
    await fleet.repository('moving', 'generic', { type: 'remote', upstream: upstream.url, redeploy: true })
    const read = (side: 'primary' | 'node') => fleet.client(side)(`${ORIGIN}/repository/moving/now`)
    upstream.answer('/now', tagged(SMALL))
    await read('primary')
    assert.equal((await read('primary')).headers.get('warning'), null)
    assert.equal((await read('node')).headers.get('warning'), null)
    const soon = (side: 'primary' | 'node', isSo: (headers: Headers) => boolean) =>
      until(async () => {
        fleet.nowMs += 10_000
        const reply = await read(side)
        assert.equal(await reply.text(), String(SMALL))
        return isSo(reply.headers)
      })
    upstream.answer('/now', status(503, { 'retry-after': '1' }))
    fleet.nowMs += 100_000
    for (const side of ['primary', 'node'] as const)
      await soon(side, (headers) => /^110 /.test(headers.get('warning') ?? '') && Number(headers.get('age')) >= 100)
    upstream.answer('/now', tagged(SMALL))
    for (const side of ['primary', 'node'] as const) await soon(side, (headers) => headers.get('warning') === null)
  })

  it('a host is left alone after repeated failures', async () => {
    for (let i = 0; i < 10; i++) assert.equal((await get(`absent-${i}`)).status, 404)
    for (let i = 0; i < 8; i++) upstream.answer(`/five-${i}`, status(500))
    for (let i = 0; i < 8; i++) assert.equal((await get(`five-${i}`)).status, 503)
    assert.equal(upstream.asked.filter(({ path }) => path.startsWith('/five-')).length, 5)
  })

  it('a transient failure is retried', async () => {
    upstream.answer('/flaky', sequence(status(502), bytes(SMALL)))
    assert.equal((await get('flaky')).status, 200)
  })

  it('the upstream gets the repository’s credentials', async () => {
    fleet.credentials.set('scope-of-files', 'Bearer t')
    upstream.answer('/private', bytes(SMALL))
    await get('private')
    assert.equal(upstream.asked[0]?.headers.authorization, 'Bearer t')
  })

  it('a node that is cut off serves stored files, and says that others are unavailable', async () => {
    upstream.answer('/held', bytes(SMALL))
    await get('held')
    fleet.cutOff = true
    assert.equal((await get('held', 'node')).status, 200)
    assert.equal((await get('unknown', 'node')).status, 503)
  })
})

function sha256(body: ArrayBuffer | Uint8Array): string {
  return createHash('sha256').update(new Uint8Array(body)).digest('hex')
}
