/** A build that one client has made is guessed for the next: what a guess does, and what it never does. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, until } from './support/fleet.js'
import { packed, publishDocument } from './support/npm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status, tagged } from './support/upstream.js'

const NAMES = ['first', 'second', 'third', 'fourth']
const DATE = '2020-01-01T00:00:00.000Z'

describe('looking ahead', () => {
  let upstream: ScriptedUpstream
  let fleet: TestFleet
  const [taught, guessing] = [0, 1]
  const tarballOf = (name: string) => `${name}/-/${name}-1.0.0.tgz`
  const BUILD = [...NAMES, ...NAMES.map(tarballOf)]

  function offer(key: string, name: string, versions = ['1.0.0'], isDated = true): void {
    const entry = (version: string) => ({
      name,
      version,
      dist: { tarball: `${upstream.url}${key}/${name}/-/${name}-${version}.tgz` },
    })
    const document = {
      name,
      'dist-tags': {},
      versions: Object.fromEntries(versions.map((version) => [version, entry(version)])),
      time: isDated ? Object.fromEntries(versions.map((version) => [version, DATE])) : {},
    }
    upstream.answer(`/${key}/${name}`, tagged(Buffer.from(JSON.stringify(document))))
    upstream.answer(`/${key}/${tarballOf(name)}`, bytes(packed({ name, version: '1.0.0', description: key })))
  }

  async function get(base: string | undefined, key: string, path: string, authorization?: string) {
    const reply = await fetch(`${base}/repository/${key}/${path}`, { headers: authorization ? { authorization } : {} })
    return { status: reply.status, headers: reply.headers, text: await reply.text() }
  }

  async function mirror(key: string, more: object = {}): Promise<void> {
    for (const name of NAMES) offer(key, name)
    const remote = { format: 'npm', repo_type: 'remote', upstream_url: `${upstream.url}${key}/`, is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { key, ...remote, ...more })
  }

  /** The first node builds with each repository and is gone. The primary then forgets which lists are fresh. */
  async function teach(keys: readonly string[]): Promise<void> {
    await fleet.settled()
    for (const key of keys)
      for (const path of BUILD) assert.equal((await get(fleet.nodeUrls[taught], key, path, fleet.admin)).status, 200)
    await fleet.settled()
    await fleet.stopNode(taught)
    await restart()
  }

  async function restart(changed = {}): Promise<void> {
    await fleet.stopNode(guessing)
    await fleet.stopPrimary()
    await fleet.startPrimary(changed)
    await fleet.startNode(guessing)
    // A node guesses only while it is sure of its records, which a request waits for.
    await get(fleet.nodeUrls[guessing], 'hosted', 'nothing')
    await fleet.settled()
  }

  /** Sends the first request of the build, waits for the guesses, and returns what the upstream was asked meanwhile. */
  async function begin(key: string, base = fleet.nodeUrls[guessing], authorization?: string): Promise<string[]> {
    const before = upstream.asked.length
    assert.equal((await get(base, key, 'first', authorization)).status, 200)
    await fleet.settled()
    return upstream.asked
      .slice(before)
      .filter(({ path }) => path.startsWith(`/${key === 'all' ? 'member' : key}/`))
      .map(({ path }) => path.split('/').slice(2).join('/'))
      .sort()
  }

  const metric = async (name: string) =>
    new RegExp(`^${name}.* (\\d+)$`, 'm').exec(await (await fetch(`${fleet.nodeUrls[guessing]}/metrics`)).text())?.[1]
  const logLength = async () =>
    ((await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { number: number }).number

  before(async () => {
    upstream = await scriptedUpstream()
    const primary = { upstreamAllow: ['127.0.0.1'], lookAhead: true }
    fleet = await testFleet({ nodes: 2, primary, node: { lookAhead: true } })
    const plain = ['near', 'unused', 'changed', 'failing', 'reserved', 'blocked', 'direct', 'off']
    for (const key of [...plain, 'member']) await mirror(key)
    await mirror('private', { is_public: false })
    for (const key of ['hosted', 'ours'])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'npm', is_public: true })
    await fleet.api('POST', '/api/v1/repositories', {
      ...{ key: 'all', format: 'npm', repo_type: 'virtual', is_public: true },
      members: ['ours', 'member'],
    })
    for (const name of NAMES) await publish('hosted', name)
    await teach([...plain, 'private', 'hosted', 'all'])
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  async function publish(key: string, name: string): Promise<void> {
    const manifest = { name, version: '1.0.0' }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${key}/${name}`, {
      method: 'PUT',
      headers: { authorization: fleet.admin, 'content-type': 'application/json' },
      body: JSON.stringify(publishDocument(manifest)),
    })
    assert.ok(reply.ok, await reply.text())
  }

  it('the primary looks ahead for its own clients', async () => {
    assert.deepEqual(await begin('direct', fleet.primaryUrl), [...NAMES].sort())
  })

  it('a guess enters neither the log nor the cache, and is no download', async () => {
    const downloads = async (name: string) => {
      const file = await fleet.api('GET', `/api/v1/repositories/unused/artifacts/${tarballOf(name)}`)
      return (file as { download_count: number }).download_count
    }
    const [length, counted] = [await logLength(), await downloads('second')]
    await get(fleet.nodeUrls[guessing], 'unused', 'first')
    const used = await metric('cairn_cache_used_bytes')
    await fleet.settled()
    assert.equal(upstream.count('/unused/fourth'), 2)
    assert.equal(await metric('cairn_cache_used_bytes'), used)
    assert.equal(await logLength(), length)
    // The node reports both counts together.
    await get(fleet.nodeUrls[guessing], 'unused', tarballOf('third'))
    await until(async () => (await downloads('third')) > counted)
    assert.equal(await downloads('second'), counted)
  })

  it('a guess renews a list that has changed, but starts no minimum age', async () => {
    offer('changed', 'second', ['1.0.0', '2.0.0'])
    offer('changed', 'third', ['1.0.0', '2.0.0'], false)
    const length = await logLength()
    await begin('changed')
    assert.equal(await logLength(), length + 1)
    for (const name of ['second', 'third'])
      assert.match((await get(fleet.nodeUrls[guessing], 'changed', name)).text, /2\.0\.0/)
    assert.equal(upstream.count('/changed/second'), 2)
  })

  it('a guess that fails is no trouble with the upstream, and marks nothing as stale', async () => {
    for (const name of NAMES.slice(1)) upstream.answer(`/failing/${name}`, status(500))
    await begin('failing')
    assert.doesNotMatch(JSON.stringify(await fleet.api('GET', '/api/v1/upstreams')), /answered 500/)
    offer('failing', 'second', ['1.0.0', '2.0.0'])
    const { text, headers } = await get(fleet.nodeUrls[guessing], 'failing', 'second')
    assert.match(text, /2\.0\.0/)
    assert.equal(headers.get('warning'), null)
  })

  it('a name that has been reserved since, or published here, never reaches the upstream', async () => {
    await fleet.api('PATCH', '/api/v1/repositories/reserved', { reserved_names: ['second'] })
    await publish('ours', 'third')
    await fleet.settled()
    assert.deepEqual(await begin('reserved'), ['first', 'fourth', 'third'])
    assert.deepEqual(await begin('all'), ['first', 'fourth', 'second'])
  })

  it('only names that the caller may read are guessed', async () => {
    const password = 'a password of a reader, 2026'
    await fleet.api('POST', '/api/v1/users', { username: 'reader', password })
    for (const path of ['first/', 'third/'])
      await fleet.api('POST', '/api/v1/grants', { user: 'reader', repository: 'private', path, role: 'reader' })
    await fleet.settled()
    const basic = `Basic ${Buffer.from(`reader:${password}`).toString('base64')}`
    assert.deepEqual(await begin('private', fleet.nodeUrls[guessing], basic), ['first', 'third'])
  })

  it('a block that comes after the guess refuses the real request', async () => {
    await begin('blocked')
    await fleet.api('PATCH', '/api/v1/repositories/blocked', { blocked: [{ name: 'second', reason: 'malware' }] })
    await fleet.settled()
    assert.equal((await get(fleet.nodeUrls[guessing], 'blocked', tarballOf('second'))).status, 403)
  })

  it('after its first request, the build of another office needs the line no more', async () => {
    assert.deepEqual(await begin('near'), [...NAMES].sort())
    await begin('hosted')
    await fleet.stopPrimary()
    for (const path of BUILD) {
      const { status, headers } = await get(fleet.nodeUrls[guessing], 'near', path)
      assert.deepEqual([path, status, headers.get('warning')], [path, 200, null])
      const hosted = await get(fleet.nodeUrls[guessing], 'hosted', path)
      assert.equal(hosted.status, 200, `${path}: ${hosted.text}`)
    }
  })

  it('what a client has claimed stays in the cache', async () => {
    await fleet.stopNode(guessing)
    await fleet.startNode(guessing)
    for (const path of BUILD) assert.equal((await get(fleet.nodeUrls[guessing], 'near', path)).status, 200)
  })

  it('nothing is guessed anywhere if the primary has switched it off', async () => {
    await restart({ lookAhead: false })
    assert.deepEqual(await begin('off'), ['first'])
    assert.deepEqual(await begin('direct', fleet.primaryUrl), ['first'])
  })
})
