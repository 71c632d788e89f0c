/** A node that is cut off after the primary has recorded a newer listing of a package than the one that the node's clients have used. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { wheel } from '../support/python-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

const OLD = '2020-01-01T00:00:00.000Z'
const RECENT = new Date(Date.now() - 60_000).toISOString()
/** Each repository has one package of its own name. Its rules are set after the node has cached its files. */
const RULES = {
  followed: {},
  guarded: {
    minimum_age_days: 7,
    blocked: [
      { name: 'guarded', versions: '1.1.0', reason: 'broken' },
      { digest: sha256('another file'), reason: 'leaked' },
    ],
  },
  licensed: { blocked: [{ licence: 'AGPL-*', reason: 'not for us' }] },
}
const WHEELS = ['tainted', 'harmless']
/** The last one is recent. */
const CACHED = ['1.0.0', '1.1.0', '1.2.0']

describe('a node that is cut off after a listing has changed', () => {
  let upstream: ScriptedUpstream
  let fleet: TestFleet
  const atNode = (key: string, path: string) => fetch(`${fleet.nodeUrls[0]}/repository/${key}/${path}`)
  const tarball = async (key: string, version: string) => (await atNode(key, `${key}/-/${key}-${version}.tgz`)).status
  const health = async (url = '') => (await (await fetch(`${url}/health`)).json()) as Record<string, unknown>
  const cacheBytes = async () =>
    /^cairn_cache_used_bytes.* (\d+)$/m.exec(await (await fetch(`${fleet.nodeUrls[0]}/metrics`)).text())?.[1]

  function offer(name: string, versions: string[]): void {
    const pathOf = (version: string) => `${name}/-/${name}-${version}.tgz`
    const entry = (version: string) => ({ name, version, dist: { tarball: upstream.url + pathOf(version) } })
    const document = {
      name,
      'dist-tags': {},
      versions: Object.fromEntries(versions.map((version) => [version, entry(version)])),
      time: Object.fromEntries(versions.map((version) => [version, version === '1.2.0' ? RECENT : OLD])),
    }
    upstream.answer(`/${name}`, bytes(Buffer.from(JSON.stringify(document))))
    for (const version of versions) upstream.answer(`/${pathOf(version)}`, bytes(packed({ name, version })))
  }

  /** Each version has a wheel, and a source archive whose bytes are its version. */
  function offerWheels(name: string, versions: string[]): void {
    const links = versions.flatMap((version) => {
      const built = wheel({ name, version })
      upstream.answer(`/files/${built.file}`, bytes(built.bytes))
      return [`${built.file}#sha256=${sha256(built.bytes)}`, `${name}-${version}.tar.gz#sha256=${sha256(version)}`]
    })
    const page = links.map((link) => `<a href="/files/${link}">${link.split('#')[0]}</a>`).join('\n')
    upstream.answer(`/simple/${name}/`, bytes(Buffer.from(page), { 'content-type': 'text/html' }))
  }
  const wheelStatus = async (name: string) =>
    (await atNode('wheels', `${name}/1.0/${wheel({ name, version: '1.0' }).file}`)).status

  async function listNewVersion(key: string): Promise<void> {
    offer(key, [...CACHED, '2.0.0'])
    await until(async () =>
      (await (await fetch(`${fleet.primaryUrl}/repository/${key}/${key}`)).text()).includes('2.0.0'),
    )
  }

  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const remote = { format: 'npm', repo_type: 'remote', upstream_url: upstream.url, metadata_ttl_seconds: 1 }
    for (const [key, rules] of Object.entries(RULES)) {
      offer(key, CACHED)
      await fleet.api('POST', '/api/v1/repositories', { key, is_public: true, ...remote })
      await fleet.settled()
      for (const version of CACHED) assert.equal(await tarball(key, version), 200)
      await fleet.api('PATCH', `/api/v1/repositories/${key}`, rules)
    }
    await fleet.api('POST', '/api/v1/repositories', { key: 'wheels', is_public: true, ...remote, format: 'pypi' })
    await fleet.settled()
    for (const name of WHEELS) {
      offerWheels(name, ['1.0'])
      assert.equal(await wheelStatus(name), 200)
    }
    const blocked = [{ name: 'tainted', digest: sha256('1.0'), reason: 'backdoor' }]
    await fleet.api('PATCH', '/api/v1/repositories/wheels', { blocked })
    // The node forgets which listings it has used.
    await fleet.stopNode(0)
    await fleet.startNode(0)
    await fleet.settled()
    assert.equal((await atNode('followed', 'followed')).status, 200)
    await listNewVersion('guarded')
    await listNewVersion('licensed')
    for (const name of WHEELS) {
      // A node serves nothing without a short listing, which may say that the project was withdrawn.
      offerWheels(
        name,
        Array.from({ length: 100 }, (_, at) => `${at + 1}.0`),
      )
      const page = () => fetch(`${fleet.primaryUrl}/repository/wheels/simple/${name}/`)
      await until(async () => (await (await page()).text()).includes('-2.0'))
    }
    await fleet.settled()
    const used = await cacheBytes()
    await listNewVersion('followed')
    await until(async () => (await cacheBytes()) !== used)
    await fleet.stopPrimary()
    await until(async () => (await health(fleet.nodeUrls[0])).primary === 'unreachable')
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('serves the new listing of a package that its clients have used', async () => {
    assert.match(await (await atNode('followed', 'followed')).text(), /"2\.0\.0"/)
  })

  it('serves a cached file without the listing, and still refuses blocked and young ones', async () => {
    assert.equal((await atNode('guarded', 'guarded')).status, 503)
    assert.deepEqual(await Promise.all(CACHED.map((version) => tarball('guarded', version))), [200, 403, 403])
  })

  it('does not serve a file if a block by digest may name another file of its version', async () => {
    assert.deepEqual(await Promise.all(WHEELS.map(wheelStatus)), [503, 200])
  })

  it('does not serve a file whose licence a block needs and only the listing tells', async () => {
    assert.equal(await tarball('licensed', '1.0.0'), 503)
  })
})
