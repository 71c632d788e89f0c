/** npm packages from an upstream: one listing per name, revalidated after its time to live, and tarballs that match their checksums. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { until } from '../../../support/fleet.js'
import { IMPATIENT, MemoryFleet } from '../../../support/memory-fleet.js'
import { packed } from '../../../support/npm-package.js'
import { ORIGIN } from '../../../support/request.js'
import {
  type Answer,
  bytes,
  gated,
  hang,
  type ScriptedUpstream,
  scriptedUpstream,
  sequence,
  status,
  tagged,
} from '../../../support/upstream.js'

type Packument = {
  'dist-tags': Record<string, string>
  versions: Record<string, { dist: { tarball: string; integrity: string } }>
  time: Record<string, string>
}

describe('npm packages from an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  const get = (path: string, { side = 'primary', key = 'remote', headers = {} }: Asked = {}) =>
    fleet.client(side)(`${ORIGIN}/repository/${key}/${path}`, { headers })
  const packument = async (name: string, asked: Asked = {}) => (await (await get(name, asked)).json()) as Packument
  /** Waits until a revalidation in the background has finished. */
  const settled = () =>
    until(async () => {
      const record = fleet.ledger.state.repository('remote')
      return (
        record !== undefined &&
        fleet.primary.repository(record, fleet.gate.anonymous).upstream?.freshness('left')?.ageSeconds === 0
      )
    })

  interface Asked {
    side?: 'primary' | 'node'
    key?: string
    headers?: Record<string, string>
  }

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open(IMPATIENT)
    await fleet.repository('remote', 'npm', { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 60 })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
    assert.deepEqual(
      fleet.failures.filter((error) => !/upstream/i.test(String(error))),
      [],
    )
  })

  function publish(name: string, versions: string[], more: { answer?: (body: Buffer) => Answer; file?: Answer } = {}) {
    const { answer = tagged, file } = more
    for (const version of versions)
      upstream.answer(
        `/${name}/-/${name.replace(/.*\//, '')}-${version}.tgz`,
        file ?? bytes(packed({ name, version }), { 'content-type': 'application/octet-stream' }),
      )
    upstream.answer(`/${name.replace('/', '%2f')}`, answer(document(upstream.url, name, versions)))
  }

  it('one version of a package that nobody has asked for is described, as Corepack asks for it', async () => {
    publish('@scope/left', ['1.0.0', '1.1.0'])
    const { dist } = (await (await get('@scope/left/1.0.0', { side: 'node' })).json()) as Packument['versions'][string]
    assert.equal((await fleet.client('node')(dist.tarball)).status, 200)
  })

  it('primary and node serve both forms of the packument with their own URLs, and the upstream’s tarball', async () => {
    publish('@scope/left', ['1.0.0', '1.1.0'])
    for (const side of ['node', 'primary'] as const)
      for (const accept of ['application/json', 'application/vnd.npm.install-v1+json']) {
        const found = await packument('@scope%2fleft', { side, headers: { accept } })
        assert.deepEqual(Object.keys(found.versions), ['1.0.0', '1.1.0'])
        assert.equal(found['dist-tags'].latest, '1.1.0')
        assert.equal(found.time['1.0.0'], '2020-01-01T00:00:00.000Z')
        const tarball = found.versions['1.1.0']?.dist.tarball ?? ''
        assert.equal(tarball, `${ORIGIN}/repository/remote/@scope/left/-/left-1.1.0.tgz`)
        const body = new Uint8Array(await (await fleet.client(side)(tarball)).arrayBuffer())
        assert.deepEqual(Buffer.from(body), packed({ name: '@scope/left', version: '1.1.0' }))
      }
    assert.equal(upstream.count('/@scope%2fleft'), 1)
    assert.equal(upstream.count('/@scope/left/-/left-1.1.0.tgz'), 1)
    assert.deepEqual(
      fleet.ledger.log.slice(-2).map(({ change }) => change.kind),
      ['listing', 'hold'],
    )
  })

  it('a version is found by number and by tag', async () => {
    publish('left', ['1.0.0'])
    for (const which of ['1.0.0', 'latest']) assert.equal((await get(`left/${which}`)).status, 200)
    assert.equal((await get('left/2.0.0')).status, 404)
  })

  it('after the time to live, the packument is revalidated, and a 304 makes no entry in the log', async () => {
    publish('left', ['1.0.0'])
    await packument('left')
    const before = fleet.ledger.state.head.number
    fleet.nowMs += 59_000
    await packument('left')
    assert.equal(upstream.count('/left'), 1)
    fleet.nowMs += 2_000
    await packument('left')
    await upstream.askedFor('/left', 2)
    assert.ok(upstream.asked[1]?.headers['if-none-match'])
    await settled()
    assert.equal(fleet.ledger.state.head.number, before)
    await packument('left')
    assert.equal(upstream.count('/left'), 2)
  })

  it('an unchanged packument without validators makes no entry in the log', async () => {
    publish('left', ['1.0.0'], { answer: (body) => bytes(gzipSync(body), { 'content-encoding': 'gzip' }) })
    await packument('left')
    const before = fleet.ledger.state.head.number
    fleet.nowMs += 61_000
    await packument('left')
    await upstream.askedFor('/left', 2)
    await settled()
    assert.equal(fleet.ledger.state.head.number, before)
  })

  for (const side of ['primary', 'node'] as const)
    for (const key of ['remote', 'all'])
      it(`the first reader after the time to live sees a new version, at the ${side}, through ${key}`, async () => {
        await fleet.repository('all', 'npm', { type: 'virtual', members: ['remote'] })
        publish('left', ['1.0.0'])
        await packument('left', { side, key })
        publish('left', ['1.0.0', '2.0.0'])
        fleet.nowMs += 59_000
        assert.deepEqual(Object.keys((await packument('left', { side, key })).versions), ['1.0.0'])
        fleet.nowMs += 86_400_000
        assert.deepEqual(Object.keys((await packument('left', { side, key })).versions), ['1.0.0', '2.0.0'])
      })

  for (const side of ['primary', 'node'] as const)
    for (const key of ['remote', 'all'])
      it(`a client that demands revalidation sees a new version within the time to live, at the ${side}, through ${key}`, async () => {
        await fleet.repository('all', 'npm', { type: 'virtual', members: ['remote'] })
        publish('left', ['1.0.0'])
        const demand = { side, key, headers: { 'cache-control': 'no-cache' } }
        const plain = { side, key }
        // The second reply comes from memory.
        for (const asked of [plain, plain, demand]) await packument('left', asked)
        assert.equal(upstream.count('/left'), 1)
        publish('left', ['1.0.0', '2.0.0'])
        fleet.nowMs += 6_000
        assert.deepEqual(Object.keys((await packument('left', plain)).versions), ['1.0.0'])
        assert.deepEqual(Object.keys((await packument('left', demand)).versions), ['1.0.0', '2.0.0'])
        for (const asked of [demand, demand, plain])
          assert.deepEqual(Object.keys((await packument('left', asked)).versions), ['1.0.0', '2.0.0'])
        assert.equal(upstream.count('/left'), 2)
      })

  it('an upstream that hangs delays one reader of a stored package, and no readers of other packages', async () => {
    await fleet.close()
    fleet = await MemoryFleet.open({ firstByteMs: 60_000 }, { patienceMs: 20 })
    await fleet.repository('remote', 'npm', { type: 'remote', upstream: upstream.url })
    const names = ['left', 'right', 'middle']
    for (const name of names) publish(name, ['1.0.0'])
    for (const name of names) await packument(name)
    for (const name of names) upstream.answer(`/${name}`, hang)
    fleet.nowMs += 61_000
    const record = fleet.ledger.state.repository('remote')
    const opened = record && fleet.primary.repository(record, fleet.gate.anonymous)
    assert.ok(opened?.stamp('left') instanceof Promise)
    assert.match((await get('left')).headers.get('warning') ?? '', /stale/i)
    // Answered from the stored listing, while it is revalidated in the background.
    assert.equal(typeof opened.stamp('right'), 'string')
    await upstream.askedFor('/right', 2)
    // After some time, a reader waits for the upstream again.
    fleet.nowMs += 31_000
    assert.ok(opened.stamp('middle') instanceof Promise)
    assert.equal((await get('middle')).status, 200)
  })

  for (const [what, answer] of [
    ['fails', status(500)],
    ['hangs', hang],
    ['answers nonsense', bytes(Buffer.from('<html>'))],
    ['limits', status(429, { 'retry-after': '60' })],
    ['forgets the package', status(404)],
  ] as const)
    it(`a stored package is served when the upstream ${what}`, async () => {
      publish('left', ['1.0.0'])
      await packument('left')
      upstream.answer('/left', answer)
      fleet.nowMs += 10 * 86_400_000
      assert.equal((await get('left')).status, 200)
      await upstream.askedFor('/left', 2)
      if (what === 'forgets the package') return settled()
      await until(async () => /stale/i.test((await get('left')).headers.get('warning') ?? ''))
      const reply = await get('left')
      assert.equal(reply.status, 200)
      assert.equal(reply.headers.get('age'), String(10 * 86_400))
    })

  for (const [packs, side] of [
    [true, 'node'],
    [false, 'primary'],
  ] as const)
    it(`a packument of 20 MB, ${packs ? 'compressed' : 'uncompressed'}, is read, stored and served one version at a time at the ${side}`, async () => {
      // With the real deadlines, since compressing takes long on a busy machine.
      await fleet.close()
      fleet = await MemoryFleet.open()
      await fleet.repository('remote', 'npm', { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 60 })
      const versions = Array.from({ length: 50 }, (_, i) => `1.${i}.0`)
      const whole = JSON.parse(document(upstream.url, 'left', versions).toString()) as {
        versions: Record<string, object>
      }
      const filler = 'long '.repeat(80_000)
      for (const version of versions) whole.versions[version] = { ...whole.versions[version], filler }
      const body = Buffer.from(JSON.stringify(whole))
      publish('left', versions)
      upstream.answer('/left', packs ? bytes(gzipSync(body), { 'content-encoding': 'gzip' }) : tagged(body))
      const found = await packument('left', { side })
      assert.deepEqual(Object.keys(found.versions), versions)
      assert.equal(found['dist-tags'].latest, versions.at(-1))
      assert.equal((found.versions['1.7.0'] as unknown as { filler: string }).filler, filler)
      assert.equal((await get('left/1.7.0', { side })).status, 200)
      assert.equal((await get('left/-/left-1.7.0.tgz', { side })).status, 200)
      assert.equal((await get('left/-/left-9.9.9.tgz', { side })).status, 404)
      const head = fleet.ledger.state.head.number
      fleet.nowMs += 61_000
      await packument('left')
      assert.equal(fleet.ledger.state.head.number, head)
    })

  it('an unknown name is requested once', async () => {
    for (let i = 0; i < 3; i++) assert.equal((await get('nothing')).status, 404)
    assert.equal(upstream.count('/nothing'), 1)
    assert.equal((await get('nothing/-/nothing-1.0.0.tgz')).status, 404)
    assert.equal(upstream.asked.length, 1)
  })

  it('a tarball that the packument does not list is never served', async () => {
    publish('left', ['1.0.0'])
    upstream.answer('/left/-/left-9.9.9.tgz', bytes(packed({ name: 'left', version: '9.9.9' })))
    for (const side of ['primary', 'node'] as const)
      assert.equal((await get('left/-/left-9.9.9.tgz', { side })).status, 404)
    assert.equal(await fleet.ledger.state.file('scope-of-remote', 'left/-/left-9.9.9.tgz'), undefined)
    const before = upstream.count('/left/-/left-8.8.8.tgz')
    assert.equal((await get('left/-/left-8.8.8.tgz')).status, 404)
    assert.equal(upstream.count('/left/-/left-8.8.8.tgz'), before)
  })

  for (const side of ['primary', 'node'] as const)
    for (const key of ['remote', 'ruled'])
      it(`a tarball that was asked for too early is served some seconds later (${side}, ${key})`, async () => {
        const blocked = [{ name: 'other', reason: 'Unwanted' }]
        const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
        await fleet.repository('ruled', 'npm', { type: 'remote', upstream: upstream.url, rules })
        publish('left', ['1.0.0'])
        await packument('left', { side, key })
        publish('left', ['1.0.0', '1.0.1'])
        assert.equal((await get('left/-/left-1.0.1.tgz', { side, key })).status, 404)
        assert.equal(upstream.count('/left'), 1)
        fleet.nowMs += 6000
        assert.equal((await get('left/-/left-1.0.1.tgz', { side, key })).status, 200)
        assert.equal(upstream.count('/left'), 2)
      })

  it('the first request for a tarball fetches it together with its packument, which decides whether it is served', async () => {
    publish('left', ['1.0.0'])
    const { answer, open } = gated(document(upstream.url, 'left', ['1.0.0']), 10)
    upstream.answer('/left', answer)
    const asked = get('left/-/left-1.0.0.tgz', { side: 'node' })
    await upstream.askedFor('/left/-/left-1.0.0.tgz', 1)
    open()
    assert.equal((await asked).status, 200)
    assert.equal(upstream.count('/left/-/left-1.0.0.tgz'), 1)
    assert.equal(upstream.count('/left'), 1)
  })

  it('requests for tarballs leave room for the packuments that they wait for', async () => {
    await fleet.close()
    fleet = await MemoryFleet.open({ budget: { concurrency: 4 } })
    await fleet.repository('remote', 'npm', { type: 'remote', upstream: upstream.url })
    const names = Array.from({ length: 20 }, (_, i) => `many-${i}`)
    for (const name of names) publish(name, ['1.0.0'])
    const replies = await Promise.all(names.map((name) => get(`${name}/-/${name}-1.0.0.tgz`)))
    assert.deepEqual(new Set(replies.map(({ status }) => status)), new Set([200]))
    for (const name of names) assert.equal(upstream.count(`/${name}/-/${name}-1.0.0.tgz`), 1)
  })

  it('a tarball with a wrong checksum is an error, and not stored', async () => {
    publish('left', ['1.0.0'], { file: bytes(packed({ name: 'left', version: '6.6.6' })) })
    for (const side of ['primary', 'node'] as const)
      assert.equal((await get('left/-/left-1.0.0.tgz', { side })).status, 502)
    assert.equal(await fleet.ledger.state.file('scope-of-remote', 'left/-/left-1.0.0.tgz'), undefined)
  })

  it('a tarball at another host is downloaded without credentials', async () => {
    const other = await scriptedUpstream()
    fleet.credentials.set('scope-of-remote', 'Bearer secret')
    const tarball = packed({ name: 'left', version: '1.0.0' })
    upstream.answer('/left', bytes(document(other.url, 'left', ['1.0.0'])))
    other.answer('/left/-/left-1.0.0.tgz', bytes(tarball))
    assert.equal((await get('left/-/left-1.0.0.tgz')).status, 200)
    assert.equal(upstream.asked[0]?.headers.authorization, 'Bearer secret')
    assert.equal(other.asked[0]?.headers.authorization, undefined)
    await other.close()
  })

  it('a node that is cut off serves stored packuments and tarballs', async () => {
    publish('left', ['1.0.0'])
    await get('left/-/left-1.0.0.tgz')
    fleet.cutOff = true
    assert.equal((await get('left', { side: 'node' })).status, 200)
    assert.equal((await get('left/-/left-1.0.0.tgz', { side: 'node' })).status, 200)
    assert.equal((await get('right', { side: 'node' })).status, 503)
  })

  describe('through a virtual repository', () => {
    beforeEach(async () => {
      await fleet.repository('own', 'npm')
      await fleet.repository('all', 'npm', { type: 'virtual', members: ['remote', 'own'] })
    })

    const publishOwn = async (name: string, version: string) => {
      const step = { package: name, version, files: [], meta: `{"name":"${name}","version":"${version}","dist":{}}` }
      const manifest = { ...step, publishedAt: fleet.now() }
      await fleet.ledger.commit({ scope: 'scope-of-own', steps: [{ kind: 'publish', manifest }], by: 'ann' })
    }

    it('a name of a hosted member is never looked up at the upstream, whatever the order of members', async () => {
      await publishOwn('@acme/util', '1.2.0')
      publish('@acme/util', ['99.0.0'])
      for (const side of ['primary', 'node'] as const) {
        const found = await packument('@acme%2futil', { side, key: 'all' })
        assert.deepEqual(Object.keys(found.versions), ['1.2.0'])
        const tarball = await get('@acme/util/-/util-99.0.0.tgz', { side, key: 'all' })
        assert.equal(tarball.status, 404)
      }
      assert.equal(upstream.asked.length, 0)
    })

    it('a name of a hosted member is not looked up after all its versions were removed', async () => {
      await publishOwn('util', '1.0.0')
      await fleet.ledger.commit({
        scope: 'scope-of-own',
        steps: [{ kind: 'remove', package: 'util', version: '1.0.0' }],
        by: 'ann',
      })
      publish('util', ['99.0.0'])
      assert.equal((await get('util', { key: 'all' })).status, 404)
      assert.equal((await get('util/-/util-99.0.0.tgz', { key: 'all' })).status, 404)
      assert.equal(upstream.asked.length, 0)
    })

    it('a name of a hosted member is not looked up for a user who may not read that member', async () => {
      await fleet.repository('secret', 'npm', { public: false })
      await fleet.repository('mixed', 'npm', { type: 'virtual', members: ['remote', 'secret'] })
      const manifest = { package: 'inside', version: '1.0.0', files: [], meta: '{}', publishedAt: fleet.now() }
      await fleet.ledger.commit({ scope: 'scope-of-secret', steps: [{ kind: 'publish', manifest }], by: 'ann' })
      publish('inside', ['99.0.0'])
      assert.equal((await get('inside', { key: 'mixed' })).status, 404)
      assert.equal((await get('inside/-/inside-99.0.0.tgz', { key: 'mixed' })).status, 404)
      assert.equal(upstream.asked.length, 0)
    })

    it('a node that does not hold the hosted member does not look its names up either', async () => {
      publish('inside', ['99.0.0'])
      fleet.notHeld.add('own')
      assert.equal((await get('inside', { key: 'all', side: 'node' })).status, 503)
      assert.equal(upstream.asked.length, 0)
    })

    it('a package that is published during the request to the upstream is served from here', async () => {
      const { answer, open } = gated(document(upstream.url, 'raced', ['99.0.0']), 10)
      upstream.answer('/raced', answer)
      const found = packument('raced', { key: 'all' })
      await upstream.askedFor('/raced', 1)
      await publishOwn('raced', '1.0.0')
      open()
      assert.deepEqual(Object.keys((await found).versions), ['1.0.0'])
    })

    it('other names come from the first remote member that has them', async () => {
      const second = await scriptedUpstream()
      await fleet.repository('second', 'npm', { type: 'remote', upstream: second.url })
      await fleet.repository('both', 'npm', { type: 'virtual', members: ['own', 'remote', 'second'] })
      publish('left', ['1.0.0'])
      second.answer('/left', bytes(document(second.url, 'left', ['2.0.0'])))
      second.answer('/right', bytes(document(second.url, 'right', ['3.0.0'])))
      second.answer('/right/-/right-3.0.0.tgz', bytes(packed({ name: 'right', version: '3.0.0' })))
      assert.deepEqual(Object.keys((await packument('left', { key: 'both' })).versions), ['1.0.0'])
      assert.deepEqual(Object.keys((await packument('right', { key: 'both', side: 'node' })).versions), ['3.0.0'])
      assert.equal((await get('left/-/left-1.0.0.tgz', { key: 'both' })).status, 200)
      assert.equal((await get('left/-/left-2.0.0.tgz', { key: 'both' })).status, 404)
      assert.equal((await get('right/-/right-3.0.0.tgz', { key: 'both' })).status, 200)
      assert.equal(second.count('/left'), 0)
      await second.close()
    })

    it('a cached "not found" of the upstream ends when a member publishes the name', async () => {
      assert.equal((await get('later', { key: 'all' })).status, 404)
      await publishOwn('later', '1.0.0')
      assert.equal((await get('later', { key: 'all' })).status, 200)
    })
  })

  const nonsense: [string, Answer][] = [
    ['is a page', bytes(Buffer.from('<html>down</html>'), { 'content-type': 'text/html' })],
    ['unpacks to more than it may', bytes(gzipSync(Buffer.alloc(80 * 1024 * 1024)), { 'content-encoding': 'gzip' })],
    ['is not packed as it says', bytes(Buffer.from('{}'), { 'content-encoding': 'gzip' })],
    ['is packed as nobody asked', bytes(Buffer.from('{}'), { 'content-encoding': 'br' })],
    ['is about something else', bytes(document('http://x/', 'right', ['1.0.0']))],
  ]
  for (const [what, answer] of nonsense)
    it(`a reply that ${what} is an error, and nothing is recorded`, async () => {
      upstream.answer('/left', answer)
      const reply = await get('left')
      assert.ok(reply.status === 502, String(reply.status))
      assert.equal(await fleet.ledger.state.listing('scope-of-remote', 'left'), undefined)
    })

  it('a package that is not stored is a 503 with the time to retry after', async () => {
    upstream.answer('/busy', sequence(status(429, { 'retry-after': '90' })))
    const reply = await get('busy', { side: 'node' })
    assert.equal(reply.status, 503)
    assert.equal(reply.headers.get('retry-after'), '90')
  })
})

function document(base: string, name: string, versions: string[]): Buffer {
  const entry = (version: string) => {
    const tarball = packed({ name, version })
    const file = `${name.replace(/.*\//, '')}-${version}.tgz`
    const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
    const shasum = createHash('sha1').update(tarball).digest('hex')
    return { name, version, dist: { tarball: `${base}${name}/-/${file}`, integrity, shasum } }
  }
  const times = versions.map((version, i) => [version, `20${20 + i}-01-01T00:00:00.000Z`])
  return Buffer.from(
    JSON.stringify({
      name,
      'dist-tags': { latest: versions.at(-1) },
      versions: Object.fromEntries(versions.map((version) => [version, entry(version)])),
      time: { created: '2019-01-01T00:00:00.000Z', modified: '2026-01-01T00:00:00.000Z', ...Object.fromEntries(times) },
    }),
  )
}
