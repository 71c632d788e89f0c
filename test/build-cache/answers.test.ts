/** What build tools are answered, whatever their dialect: rights, troubles, bad input, and the entries that name others. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { basic, CACHE, type CacheFleet, cacheClient, cacheFleet, pullRequest } from '../support/build-cache.js'

const newKey = () => randomBytes(32).toString('hex')

/** A field of a protocol buffer that holds up to 16,383 bytes. */
function field(number: number, ...parts: (string | Buffer)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const length = value.length < 128 ? [value.length] : [(value.length & 127) | 128, value.length >> 7]
  return Buffer.concat([Buffer.of(number * 8 + 2, ...length), value])
}
const digestIn = (number: number, file: string | Buffer) => field(number, field(1, sha256(file)), Buffer.of(16, 1))

describe('the answers of a build cache', () => {
  let at: CacheFleet
  let main: string
  let url: string
  before(async () => {
    at = await cacheFleet({ nodes: 1, node: { buildCacheBytes: 0 }, primary: { buildCacheBytes: 8 * 1024 * 1024 } })
    main = await at.job()
    url = at.fleet.primaryUrl
  })
  after(() => at.close())

  it('say who has written a hit, return the headers of its tool, and may not be kept by a proxy', async () => {
    const [token, key] = [await at.job(), `v8/artifacts/${newKey()}`]
    const sent = { 'x-artifact-duration': '1500', 'x-artifact-tag': 'c2lnbmF0dXJl', 'x-other': 'no' }
    await cacheClient(url, token, 'turborepo').put(key, 'built', sent)
    const { headers } = await cacheClient(url, at.person, 'turborepo').send('GET', `${key}?slug=any`)
    assert.deepEqual(
      ['x-artifact-duration', 'x-artifact-tag', 'x-other', 'cache-control'].map((name) => headers.get(name)),
      ['1500', 'c2lnbmF0dXJl', null, 'no-store'],
    )
    const writer = Object.fromEntries(new URLSearchParams(headers.get('x-cairn-cache-writer') ?? ''))
    assert.deepEqual(writer, { account: 'ci', token: sha256(token).slice(0, 32), job: at.lastRun(), node: 'primary' })
    const metrics = await (await fetch(`${url}/metrics`)).text()
    assert.match(metrics, /^cairn_build_cache_requests_total\{tool="turborepo",outcome="hit",part="primary"\} 1$/m)
    assert.match(metrics, /^cairn_build_cache_saved_seconds_total\{tool="turborepo",part="primary"\} 1.5$/m)
  })

  it('keep the first bytes of a key, unless the tool replaces its entries', async () => {
    for (const [tool, kept] of Object.entries({ gradle: 'first', ccache: 'second' })) {
      const [client, key] = [cacheClient(url, main, tool), newKey()]
      assert.deepEqual([await client.put(key, 'first'), await client.put(key, 'second')], [200, 200])
      assert.equal(await client.get(key), kept)
    }
  })

  it('are the same for a cache that the caller may not see as for one that does not exist', async () => {
    await at.fleet.api('POST', '/api/v1/caches', { key: 'secret' })
    for (const [token, status] of [
      [undefined, 401],
      [at.person, 404],
    ] as const)
      for (const cache of ['secret', 'nothing']) {
        const client = cacheClient(url, token, 'gradle', cache)
        assert.deepEqual([await client.get(newKey()), await client.put(newKey(), 'x')], [status, status])
      }
    assert.equal(await cacheClient(url, 'cairn_wrong').get(newKey()), 401)
  })

  it('let everybody read a public cache, also with the empty credentials that tools send', async () => {
    const key = newKey()
    await cacheClient(url, main).put(key, 'open')
    await at.fleet.api('PATCH', `/api/v1/caches/${CACHE}`, { public: true })
    for (const headers of [{}, { authorization: 'Bearer' }, basic('token', ''), basic('', '')])
      assert.equal(await (await cacheClient(url, undefined).send('GET', key, undefined, headers)).text(), 'open')
    assert.equal((await cacheClient(url, undefined).send('HEAD', key)).headers.get('x-cairn-cache-writer'), null)
    await at.fleet.api('PATCH', `/api/v1/caches/${CACHE}`, { public: false })
    assert.equal(await cacheClient(url, undefined).get(key), 401)
  })

  it('acknowledge a write for which there is no room, and say so', async () => {
    for (const [machine, body] of [
      [at.fleet.nodeUrls[0] ?? '', 'small'],
      [url, randomBytes(5_000_000)],
    ] as const) {
      const [client, key] = [cacheClient(machine, main), newKey()]
      const reply = await client.send('PUT', key, body)
      assert.equal(reply.status, 200)
      assert.match(reply.headers.get('x-cairn-cache-note') ?? '', /no room/)
      assert.equal(await client.get(key), 404)
    }
  })

  it('refuse an entry that could come back as other bytes, and a path of no tool', async () => {
    const [client, key] = [cacheClient(url, main), newKey()]
    assert.equal(await client.put(key, 'x', { 'content-encoding': 'gzip' }), 400)
    assert.equal(await client.put(key, 'x', { 'content-range': 'bytes 0-0/9' }), 400)
    assert.equal(await client.put(key, ''), 400)
    assert.equal(await client.get(key), 404)
    assert.equal(await client.put('..%2F..%2Fkeys', 'x'), 404)
    assert.match(await (await cacheClient(url, main, 'make').send('GET', key)).text(), /one of gradle, bazel/)
  })

  it('leave /cache/ to a repository that has the root of the host, except for the addresses of build tools', async () => {
    const repository = { key: 'site', name: 'site', format: 'generic', repo_type: 'local', hosts: ['*'] }
    await at.fleet.api('POST', '/api/v1/repositories', repository)
    const [admin, key] = [at.fleet.admin.slice('Bearer '.length), newKey()]
    assert.equal(await cacheClient(url, admin, 'files', 'old').put(key, 'a file'), 201)
    assert.equal(await cacheClient(url, admin, 'files', 'old').get(key), 'a file')
    assert.equal(await cacheClient(url, main).put(key, 'an entry'), 200)
    assert.equal(await cacheClient(url, admin, 'gradle', 'deleted').put(key, 'without spaces'), 404)
    await at.fleet.api('DELETE', '/api/v1/repositories/site')
  })

  describe('to Bazel', () => {
    const upload = (token: string, file: string | Buffer) =>
      cacheClient(url, token, 'bazel').put(`cas/${sha256(file)}`, file)

    it('refuse a file under another digest, and a result that is none', async () => {
      const [bazel, digest] = [cacheClient(url, main, 'bazel'), sha256('honest')]
      assert.equal(await bazel.put(`cas/${digest}`, 'poison'), 400)
      assert.equal(await bazel.get(`cas/${digest}`), 404)
      assert.equal(await bazel.put(`ac/${digest}`, 'cCrS, the beginning of an entry of ccache'), 400)
    })

    it('refuse a result with more fields than any real one', async () => {
      assert.equal(await cacheClient(url, main, 'bazel').put(`ac/${newKey()}`, Buffer.alloc(1_800_000, 32)), 413)
    })

    it('have the empty file without an upload', async () => {
      assert.equal(await cacheClient(url, at.person, 'bazel').get(`cas/${sha256('')}`), '')
    })

    it('give a result only while all its files are there, also those in a directory', async () => {
      const [file, inner, stderr] = [newKey(), newKey(), newKey()]
      const tree = Buffer.concat([field(1), field(2, field(1, field(1, 'inner'), digestIn(2, inner)))])
      const outputs = [field(2, field(1, 'out'), digestIn(2, file)), field(2, field(1, 'empty'), digestIn(2, ''))]
      const result = Buffer.concat([...outputs, field(3, field(1, 'dir'), digestIn(3, tree)), digestIn(8, stderr)])
      const [bazel, key, parts] = [cacheClient(url, main, 'bazel'), `ac/${newKey()}`, [file, tree, inner, stderr]]
      assert.equal(await bazel.put(key, result), 200)
      for (const part of parts) await upload(main, part)
      const attacker = await at.job(pullRequest(1))
      for (const part of parts) {
        assert.equal(await bazel.get(key), result.toString('latin1'))
        await bazel.send('DELETE', `cas/${sha256(part)}`)
        await upload(attacker, part)
        assert.equal(await bazel.get(key), 404)
        await upload(main, part)
      }
    })
  })
})
