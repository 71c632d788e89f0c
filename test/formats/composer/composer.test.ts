/** Composer's traps: branches, the addresses of other registries, upstreams with archives at a forge, and audits. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { offersIn } from '../../../formats/composer/composer-metadata.reader.js'
import { inventory } from '../../../formats/composer/inventory.js'
import { gitAddress } from '../../../formats/composer/upstream-addresses.js'
import { composer } from '../../../formats/composer.js'
import { approve, reject } from '../../../primary/packages/admission/decisions.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { NO_RULES, type RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { withReviews } from '../../../protocol/registry/rules/review.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { type ComposerUpstream, composerUpstream, composerZip } from '../../support/composer-package.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { bytes, status } from '../../support/upstream.js'
import { zip } from '../../support/zip-writer.js'

const NAME = 'far/lib'
const archive = (version: string, digit: string): string => `${NAME}/${version}/${digit.repeat(40)}.zip`

describe('Composer repositories', () => {
  let fleet: MemoryFleet
  let upstream: ComposerUpstream
  let ann: Send
  const get = (path: string) => ann(`/repository/${path}`)
  const text = async (path: string) => (await get(path)).text()
  const listed = async (document: string) =>
    (await text(`all/p2/${document}.json`)).match(/(?<="url":"[^"]*\/all\/)[^"]+\.(?:zip|tar)/g) ?? []
  const offer = (suffix: string, ...entries: object[]) => {
    upstream.serve(`/p2/${NAME}${suffix}.json`, { packages: { [NAME]: entries }, minified: 'composer/2.0' })
    fleet.nowMs += 3_600_000
  }
  const entry = (version: string, digit: string, more = {}) => ({ ...upstream.entry(NAME, version, digit), ...more })
  const remote = (rules: Partial<RepositoryRules>) =>
    fleet.repository('far', 'composer', {
      type: 'remote',
      upstream: upstream.index.url,
      metadataTtlSeconds: 0,
      rules: { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [], ...rules },
    })
  const publish = async (query: string, content = '', more = {}) => {
    const body = composerZip({ name: 'acme/log', ...more }, content)
    const reply = await ann(`/repository/own/?version=${query}`, { method: 'PUT', body })
    assert.equal(reply.status, 201, await reply.text())
  }
  const audit = (key: string, ...names: string[]) =>
    ann(`/repository/${key}/security-advisories`, {
      method: 'POST',
      body: names.map((name, i) => `packages%5B${i}%5D=${name}`).join('&'),
    })

  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    upstream = await composerUpstream()
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    await fleet.repository('own', 'composer', { public: false })
    await remote({})
    await fleet.repository('all', 'composer', { type: 'virtual', members: ['far', 'own'] })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('a branch lists its newest build, keeps older ones for lock files, and is never "not modified" by date', async () => {
    await publish('dev-main&reference=aaaaaaa', 'first')
    const headers = {
      'if-modified-since': (await get('all/p2/acme/log~dev.json')).headers.get('last-modified') ?? assert.fail(),
    }
    await publish('dev-main&reference=bbbbbbb', 'second')
    assert.equal((await ann('/repository/all/p2/acme/log~dev.json', { headers })).status, 200)
    assert.deepEqual(await listed('acme/log~dev'), ['acme/log/dev-main/bbbbbbb.zip'])
    assert.equal((await get('all/acme/log/dev-main/aaaaaaa.zip')).status, 200)
    assert.equal((await get('all/acme/log/dev-main/ccccccc.zip')).status, 404)
    assert.match(await text('all/p2/acme/log.json'), /"acme\/log":\[\]/)
    await ann('/repository/own/acme/log/dev-main/bbbbbbb.zip', { method: 'DELETE' })
    assert.deepEqual(await listed('acme/log~dev'), ['acme/log/dev-main/aaaaaaa.zip'])
  })

  it('uploads and lock files that were written for Artifactory, Nexus and Gitea keep working', async () => {
    const body = composerZip({ name: 'acme/log' })
    assert.equal(
      (await ann('/artifactory/own/any/log.zip;composer.version=v1.2+build', { method: 'PUT', body })).status,
      201,
    )
    for (const path of [
      'acme/log/v1.2/acme-log-v1.2.zip',
      'files/acme%2Flog/v1.2/acme-log.v1.2.zip',
      'direct-dists/acme/log/1.2/log.zip',
    ])
      assert.deepEqual(Buffer.from(await (await get(`own/${path}`)).arrayBuffer()), body, path)
    offer('', entry('v1.0.0', '1'))
    assert.ok(
      (await get('all/far/lib/v1.0.0/far-lib-v1.0.0.zip')).headers.get('location')?.endsWith(archive('1.0.0', '1')),
    )
  })

  it('no entry leads past the registry, whatever a publisher or an upstream writes', async () => {
    const { url } = upstream.forge
    const ways = { source: { url }, 'notification-url': url, dist: { type: 'zip', url, mirrors: [{ url }] } }
    await publish('1.0.0', '', ways)
    offer(
      '',
      entry('3.0.0', '3', ways),
      entry('2.0.0', '2', { dist: '__unset' }),
      entry('1.0.0', '1', {
        dist: { type: 'path', url: '../lib' },
        source: { type: 'git', url: '../lib', reference: 'a' },
      }),
    )
    for (const path of ['packages', 'p2/acme/log', 'p2/far/lib'])
      assert.doesNotMatch(await text(`all/${path}.json`), /127\.0|source|notif/)
    assert.deepEqual((await text('all/p2/far/lib.json')).match(/"version":"[^"]*"/g), [
      '"version":"3.0.0"',
      '"version":"2.0.0"',
    ])
  })

  it('a version keeps the fields that it inherits from a blocked one, and a blocked package is listed empty with the reason', async () => {
    offer('', entry('v2.0.0', '2', { require: { php: '^8' }, bin: ['x'] }), entry('v1.0.0', '1', { bin: '__unset' }))
    offer('~dev', entry('dev-main', '3'))
    await remote({ blocked: [{ name: NAME, versions: '2.* dev-main', reason: 'Broken' }] })
    const [only, other] = JSON.parse(await text('all/p2/far/lib.json')).packages[NAME]
    assert.deepEqual([only.version, only.require, only.bin, other], ['v1.0.0', { php: '^8' }, undefined, undefined])
    for (const path of [archive('2.0.0', '2'), archive('dev-main', '3')])
      assert.match(await text(`all/${path}`), /"warning":".*Broken/)
    await remote({ blocked: [{ name: NAME, reason: 'Unwanted' }] })
    assert.match(await text('all/p2/far/lib.json'), /"far\/lib":\[\]\},"warning":".*Unwanted/)
    assert.deepEqual(upstream.forge.asked, [])
  })

  it('releases and branches are revalidated apart, and either document may be absent', async () => {
    offer('~dev', entry('1.x-dev', 'a'))
    assert.deepEqual(await listed('far/lib~dev'), [archive('1.x-dev', 'a')])
    fleet.nowMs += 3_600_000
    await listed(NAME)
    assert.equal(
      upstream.index.asked.filter(({ path, headers }) => path.includes('~dev') && !headers['if-none-match']).length,
      1,
    )
    offer('', entry('1.0.0', '1'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    offer('~dev', entry('1.x-dev', 'b'))
    assert.deepEqual(
      [await listed('far/lib~dev'), await listed(NAME)],
      [[archive('1.x-dev', 'b')], [archive('1.0.0', '1')]],
    )
    upstream.index.answer('/p2/far/lib~dev.json', status(404))
    fleet.nowMs += 3_600_000
    assert.deepEqual(await listed('far/lib~dev'), [])
  })

  it('an approval from quarantine does not cover the commit to which the upstream moves the tag', async () => {
    const context = fleet.admission.contextOf(await remote({ ...withReviews(undefined), holdsNew: true }))
    for (const digit of ['1', '2']) {
      offer('', entry('1.0.0', digit))
      assert.equal((await get(`far/${archive('1.0.0', digit)}`)).status, 403)
      await approve(context, { package: NAME, version: '1.0.0' }, { by: 'ann', reason: '' })
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    offer('', { version: '1.0.0', dist: { type: 'zip', url: '/lib.zip' } })
    upstream.index.answer('/lib.zip', bytes(composerZip({ name: NAME })))
    assert.match(await text('far/far/lib/1.0.0/far-lib-1.0.0.zip'), /is quarantined/)
  })

  it('an approved commit stays usable while the commit of a moved tag is quarantined or rejected', async () => {
    const context = fleet.admission.contextOf(await remote({ ...withReviews(undefined), holdsNew: true }))
    const key = { package: NAME, version: '1.0.0' }
    const node = fleet.client('node', `Bearer ${await fleet.token('bob')}`)
    const download = async (digit: string, send = ann) =>
      (await send(`/repository/all/${archive('1.0.0', digit)}`)).text()
    offer('', entry('1.0.0', '1'))
    await download('1')
    await approve(context, key, { by: 'ann', reason: '' })
    await download('1')
    offer('', entry('1.0.0', '2'))
    assert.match(await download('2'), /is quarantined/)
    assert.match(await download('1'), /^PK/)
    await reject(context, key, { by: 'ann', reason: 'Moved' })
    for (const send of [ann, node]) {
      assert.match(await download('1', send), /^PK/)
      assert.match(await download('2', send), /was rejected/)
    }
    assert.deepEqual(await listed(NAME), [])
    offer('', entry('1.0.0', '1'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    offer('', entry('1.0.0', '2'))
    assert.match(await download('2'), /was rejected/)
  })

  it('the first bytes of a commit stay for lock files when the forge packs it anew and the tag moves', async () => {
    const locked = entry('1.0.0', '1')
    offer('', locked)
    const first = await text(`all/${archive('1.0.0', '1')}`)
    assert.match(first, /^PK/)
    upstream.forge.answer('/far/lib/zipball/1', bytes(Buffer.from('packed anew')))
    offer('', entry('1.0.0', '2'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '2')])
    assert.equal(await text(`all/${archive('1.0.0', '1')}`), first)
    const [version = assert.fail()] = composer.lock?.files[0]?.read(JSON.stringify({ packages: [locked] })).locked ?? []
    const repository = fleet.primary.repository(await remote({}), fleet.gate.anonymous)
    assert.equal((await composer.lock?.find(repository, version))?.[0]?.path, archive('1.0.0', '1'))
  })

  it('a lock file with the addresses of a forge is never called complete', () => {
    const { unchecked } = composer.lock?.files[0]?.read(JSON.stringify({ packages: [entry('1.0.0', '1')] })) ?? {}
    assert.match(unchecked?.[0]?.reason ?? '', /far\/lib, lead past the registry/)
  })

  it('an archive may have links only if they stay inside the package', async () => {
    for (const [wanted, links] of [
      [400, { up: '..' }],
      [400, { 'a/root': '..', up: 'a/root/..' }],
      [400, { 'a/root/up': '..', 'a/root': '..' }],
      [201, { 'docs/manifest': '../composer.json' }],
    ] as const) {
      const entries = Object.entries(links).map(([name, content]) => ({ name: `top/${name}`, content, mode: 0o120777 }))
      const body = zip([{ name: 'top/composer.json', content: '{"name":"acme/log"}' }, ...entries])
      assert.equal((await ann('/repository/own/?version=1', { method: 'PUT', body })).status, wanted)
    }
  })

  it('the refusal of a forge and its used-up quota are not taken for a missing archive', async () => {
    offer('', entry('1.0.0', '1'))
    upstream.forge.answer('/far/lib/zipball/1', status(404))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /answered 404.*upstream_other_auth/)
    upstream.forge.answer('/far/lib/zipball/1', status(403, { 'x-ratelimit-remaining': '0' }))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /upstream_throttled/)
  })

  it("a minimum age counts from the upstream's own date, never from that of a commit or a forge", async () => {
    await remote({ cooldownDays: 7 })
    offer('', entry('2.0.0', '2'), entry('1.0.0', '1', { 'published-time': '2020-01-01T00:00:00+00:00' }))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.match(await text(`all/${archive('2.0.0', '2')}`), /first seen here/)
    fleet.nowMs += 8 * 86_400_000
    assert.equal((await listed(NAME)).length, 2)
  })

  it('the commit of a moved tag waits for the minimum age, also after the tag has moved on', async () => {
    const old = { 'published-time': '2020-01-01T00:00:00+00:00' }
    const statusOf = async (digit: string) => (await get(`far/${archive('1.0.0', digit)}`)).status
    for (const digit of ['1', '2']) {
      offer('', entry('1.0.0', digit, old))
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    await remote({ cooldownDays: 7 })
    const moved = [entry('1.0.0', '3', old), entry('0.9.0', '4', { ...old, time: '2999-01-01T00:00:00+00:00' })]
    offer('', ...moved)
    assert.deepEqual(await listed(NAME), [])
    fleet.nowMs += 4 * 86_400_000
    offer('', ...moved, entry('0.8.0', '5', old))
    assert.deepEqual(await listed(NAME), [archive('0.8.0', '5')])
    assert.deepEqual([await statusOf('1'), await statusOf('2'), await statusOf('3')], [200, 403, 403])
    fleet.nowMs += 4 * 86_400_000
    assert.equal((await listed(NAME)).length, 3)
  })

  it('a tag that is deleted and comes back with a backdated commit waits for the minimum age', async () => {
    const old = { 'published-time': '2020-01-01T00:00:00+00:00' }
    await remote({ cooldownDays: 7 })
    offer('', entry('1.0.0', '1', old))
    assert.match(await text(`far/${archive('1.0.0', '1')}`), /^PK/)
    for (const back of [[], [entry('1.0.0', '2', old)]]) {
      offer('', ...back, entry('0.9.0', '3', old))
      assert.deepEqual(await listed(NAME), [archive('0.9.0', '3')])
    }
  })

  it('a stored commit keeps its own age when the tag moves back to it', async () => {
    const moveTo = (digit: string) =>
      offer('', entry('1.0.0', digit, { 'published-time': '2020-01-01T00:00:00+00:00' }))
    for (const digit of ['1', '2']) {
      moveTo(digit)
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    await remote({ cooldownDays: 7 })
    moveTo('1')
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    moveTo('2')
    assert.deepEqual(await listed(NAME), [])
  })

  it('a packages.json with all packages is not fetched again for each name that it lacks', async () => {
    await fleet.repository('satis', 'composer', {
      type: 'remote',
      upstream: upstream.index.url,
      metadataTtlSeconds: 600,
    })
    upstream.serve('/packages.json', { packages: {} })
    for (const name of ['a', 'b']) assert.equal((await get(`satis/p2/far/${name}.json`)).status, 404)
    assert.equal(upstream.index.asked.length, 1)
    // Without a time to live, a repository sees a new name at once.
    assert.equal((await get('far/p2/far/a.json')).status, 404)
    upstream.serve('/packages.json', { packages: { [NAME]: [entry('1.0.0', '1')] } })
    assert.equal((await get('far/p2/far/lib.json')).status, 200)
  })

  it('a release whose checksum changes waits for the minimum age again', async () => {
    await remote({ cooldownDays: 7 })
    for (const [digit, count] of Object.entries({ a: 1, b: 0 })) {
      const dist = { type: 'zip', url: '/lib.zip', shasum: digit.repeat(40) }
      offer('', { version: '1.0.0', dist, 'published-time': '2020-01-01T00:00:00+00:00' })
      assert.equal((await listed(NAME)).length, count)
    }
  })

  for (const [version, suffix] of Object.entries({ 'dev-main': '~dev', '1.0.0': '' }))
    it(`a block by licence holds for a stored commit that ${version} has moved away from`, async () => {
      for (const [digit, license] of Object.entries({ 1: 'GPL-3.0-only', 2: 'MIT', 3: 'MIT' })) {
        offer(suffix, entry(version, digit, { license }))
        upstream.forge.answer(`/far/lib/zipball/${digit}`, bytes(composerZip({ license }, digit, 'top/')))
        assert.match(await text(`all/${archive(version, digit)}`), /^PK/)
      }
      await remote({ blocked: [{ licence: 'GPL*', reason: 'Copyleft' }] })
      assert.match(await text(`all/${archive(version, '1')}`), /Copyleft/)
      assert.match(await text(`all/${archive(version, '2')}`), /^PK/)
    })

  for (const more of [{}, { 'metadata-url': '/p2/%package%.json' }])
    it(`the packages in a large packages.json are read, ${'metadata-url' in more ? 'with' : 'without'} a metadata-url`, async () => {
      const other = { '1.0.0': { version: '1.0.0', description: 'x'.repeat(600_000) } }
      upstream.serve('/packages.json', {
        ...more,
        packages: { 'far/other': other, [NAME]: { '1.0.0': entry('1.0.0', '1') } },
      })
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    })

  it('an upstream with all packages in included files is read, and its checksums are verified', async () => {
    const dist = { type: 'tar', url: '/dist/%package%-%prettyVersion%.%type%', shasum: 'a'.repeat(40) }
    upstream.serve('/packages.json', { packages: [], includes: { 'include/all.json': {} } })
    upstream.serve('/include/all.json', { packages: { [NAME]: { 'v1.0': { version: 'v1.0', dist } } } })
    upstream.index.answer('/dist/far/lib-v1.0.tar', bytes(Buffer.from('other bytes')))
    assert.match(await text(`all/${await listed(NAME)}`), /upstream_mismatch/)
    assert.equal((await get('all/p2/far/none.json')).status, 404)
  })

  for (const [field, names] of Object.entries({
    'available-packages': ['Far/Lib'],
    'available-package-patterns': ['*/Lib'],
  }))
    it(`an upstream with ${field} is asked for no other name, and its outage does not fail one`, async () => {
      upstream.serve('/packages.json', { 'metadata-url': '/p2/%package%.json', [field]: names })
      offer('', entry('1.0.0', '1'))
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
      assert.equal((await get('all/p2/other/one.json')).status, 404)
      upstream.index.answer('/packages.json', status(503))
      fleet.nowMs += 3_600_000
      for (const name of ['two', 'three']) assert.equal((await get(`all/p2/other/${name}.json`)).status, 404)
      assert.ok(!upstream.index.asked.some(({ path }) => path.includes('other')))
    })

  // sonatype-nexus-community/nexus-repository-composer#23
  it('providers without a hash are read from packages.json, and a document that differs from its hash is refused', async () => {
    const providers = { [NAME]: { sha256: null }, 'far/torn': { sha256: sha256('') } }
    upstream.serve('/packages.json', { 'providers-url': '/p/%package%$%hash%.json', providers })
    upstream.serve(`/p/${NAME}%24.json`, { packages: { [NAME]: { '1.0.0': entry('1.0.0', '1') } } })
    upstream.serve(`/p/far/torn%24${sha256('')}.json`, { packages: {} })
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.match(await text('all/p2/far/torn.json'), /does not match its hash/)
    assert.equal((await get('all/p2/far/none.json')).status, 404)
  })

  it('a release is noticed in a file that is included without a hash', async () => {
    upstream.serve('/packages.json', { includes: { 'all.json': {} } })
    for (const digit of ['1', '2']) {
      upstream.serve('/all.json', { packages: { [NAME]: [entry(`${digit}.0.0`, digit)] } })
      fleet.nowMs += 3_600_000
      assert.deepEqual(await listed(NAME), [archive(`${digit}.0.0`, digit)])
    }
  })

  it("an earlier commit of a branch is no way around a block, a minimum age or a release's own rules", async () => {
    const at = (version: string, digit: string) => {
      const reference = digit.repeat(40)
      upstream.forge.answer(`/${reference}`, bytes(composerZip({ name: NAME }, digit)))
      return entry(version, digit, { dist: { type: 'zip', url: upstream.forge.url + reference, reference } })
    }
    offer('', at('1.0.0', '1'))
    offer('~dev', at('dev-main', '5'))
    for (const digit of ['2', '3', '4']) at('dev-main', digit)
    const statusOf = async (digit: string) => (await get(`all/${archive('dev-main', digit)}`)).status
    assert.deepEqual([await statusOf('1'), await statusOf('2')], [404, 200])
    assert.equal((await get(`all/${NAME}/dev-main/5555555.zip`)).status, 302)
    await remote({ cooldownDays: 7 })
    assert.equal(await statusOf('3'), 403)
    await remote({ blocked: [{ name: NAME, versions: 'dev-main', reason: 'Broken' }] })
    assert.equal(await statusOf('4'), 403)
  })

  it('a block of one commit of a branch holds whether or not the upstream lists that commit', async () => {
    const at = (digit: string) => {
      const reference = digit.repeat(40)
      upstream.forge.answer(`/${reference}`, bytes(composerZip({ name: NAME }, digit)))
      return entry('dev-main', digit, { dist: { type: 'zip', url: upstream.forge.url + reference, reference } })
    }
    offer('~dev', ...['1', '2', '3'].map(at).slice(-1))
    const statuses = () =>
      Promise.all(['1', '2', '3'].map(async (one) => (await get(`all/${archive('dev-main', one)}`)).status))
    await remote({ blocked: [{ name: NAME, versions: `dev-main#${'1'.repeat(40)}`, reason: 'Broken' }] })
    assert.deepEqual(await statuses(), [403, 200, 200])
    await remote({ blocked: [{ name: NAME, versions: `dev-main#${'3'.repeat(7)}`, reason: 'Broken' }] })
    assert.deepEqual(await statuses(), [200, 200, 403])
  })

  it('marks for malware are found without a valid summary and while the upstream is down, and never for an own name', async () => {
    const marked = { packages: { [NAME]: [entry('1.0.0', '1')] }, filter: { malware: [{ constraint: '1.0.0' }] } }
    upstream.serve(`/p2/${NAME}.json`, marked)
    await publish('1.0.0')
    const body = JSON.stringify({ packages: [NAME, 'acme/log', 'far/absent'].map((name) => `pkg://composer/${name}`) })
    const marks = async () => (await ann('/repository/all/malware', { method: 'POST', body })).json()
    const expected = { filter: { malware: [{ constraint: '1.0.0', package: NAME }] } }
    for (const summary of [status(404), bytes(Buffer.from('{"filter":{"malware":7}}')), status(503)]) {
      upstream.index.answer('/malware.json', summary)
      assert.deepEqual(await marks(), expected)
    }
    assert.equal(upstream.index.count('/p2/acme/log.json'), 0)
    assert.equal((await ann('/repository/all/malware', { method: 'POST', body: '{}' })).status, 400)
  })

  for (const branches of [[], ['dev-main']])
    it(`marks for malware arrive when the upstream removes all releases and keeps ${branches.length} branches`, async () => {
      const body = JSON.stringify({ packages: [`pkg://composer/${NAME}`] })
      const marks = async () => (await ann('/repository/all/malware', { method: 'POST', body })).text()
      const first = entry('1.0.0', '1')
      offer('', first)
      assert.doesNotMatch(await marks(), /constraint/)
      upstream.serve(`/p2/${NAME}.json`, { packages: [], filter: { malware: [{ constraint: '1.0.0' }] } })
      offer('~dev', ...branches.map((branch) => entry(branch, '2')))
      assert.match(await marks(), /"constraint":"1.0.0"/)
      assert.match(await text(`all/p2/${NAME}.json`), /"constraint":"1.0.0"/)
      if (branches.length === 0) assert.equal((await get(`all/${archive('1.0.0', '1')}`)).status, 200)
      offer('', first)
      assert.doesNotMatch(await marks(), /constraint/)
    })

  it('an address may name packages.json by another name and with a query', async () => {
    const root = { packages: { [NAME]: [entry('1.0.0', '1')] }, warning: 'About the repository' }
    upstream.serve('/php/all.json?key=5', root)
    await fleet.repository('far', 'composer', { type: 'remote', upstream: `${upstream.index.url}php/all.json?key=5` })
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.doesNotMatch(await text(`all/p2/${NAME}.json`), /About the repository/)
    assert.match(await text('far/search.json?q=lib'), /far\/lib/)
  })

  for (const [form, rootOf] of Object.entries({
    'under another key': (one: object) => ({ packages: { any: [one] } }),
    'in a list': (one: object) => ({ packages: [[one]] }),
    'without the field packages': (one: object) => ({ [NAME]: { versions: { '1.0.0': one } } }),
  }))
    it(`an entry is found ${form} in packages.json, also by a search`, async () => {
      upstream.serve('/packages.json', rootOf(entry('1.0.0', '1')))
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
      assert.match(await text('far/search.json?q=lib'), /"results":\[\{"name":"far\/lib"/)
      assert.match(await text('far/search.json?q=other'), /"results":\[\]/)
    })

  it('a version that is only in Git is refused in words if the forge does not send it', async () => {
    offer('', entry('1.0.0', '1', { dist: undefined }))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /only in Git.*upstream_other_auth/)
  })

  it('an uploaded package keeps the order of keys that are numbers', async () => {
    const extra = '"extra":{"patches":{"31":"b","2":"a"}}'
    const body = zip([{ name: 'composer.json', content: `{"name":"acme/log",${extra}}` }])
    await ann('/repository/own/?version=1', { method: 'PUT', body })
    assert.ok((await text('own/p2/acme/log.json')).includes(extra))
  })

  it('a short minified document cannot expand without limit', () => {
    const entries = Array.from({ length: 100 }, (_, i) => ({
      version: `1.${i}`,
      ...(i === 0 && { description: 'x'.repeat(1_000_000) }),
    }))
    assert.throws(
      () =>
        offersIn({ minified: 'composer/2.0', packages: { [NAME]: entries } }, { name: NAME, url: upstream.index.url }),
      { kind: 'too_large' },
    )
  })

  it('an audit that nobody can answer is an error, and a repository can stay out of audits', async () => {
    assert.match(await (await audit('own', 'acme/log')).text(), /"warning":".*nothing was audited/)
    assert.equal((await audit('all', NAME)).status, 404)
    for (const answer of [{}, { advisories: [1] }, { advisories: { [NAME]: [{}] } }]) {
      upstream.serve('/advisories/', answer)
      assert.equal((await audit('all', NAME)).status, 502)
    }
    await fleet.repository('quiet', 'composer', { settings: { audit: 'off' } })
    assert.doesNotMatch(await text('quiet/packages.json'), /advisories/)
  })

  it('an audit tells the upstream no private name, and no more names at once than PHP reads', async () => {
    await publish('1.0.0')
    const told: string[] = []
    upstream.index.answer('/advisories/', async (request, response) => {
      told.push(...new URLSearchParams((await request.toArray()).join('')).getAll('packages[]').slice(0, 1000))
      response.end('{"advisories":[]}')
    })
    const names = Array.from({ length: 1100 }, (_, i) => `far/p${i}`)
    assert.deepEqual(await (await audit('all', 'acme/log', ...names)).json(), { advisories: {} })
    assert.deepEqual(told, names)
    assert.equal((await audit('all', 'acme/log')).status, 404)
  })

  it('an audit reads the documents of an upstream that has no audit service, and only those of its own packages', async () => {
    const root = {
      'metadata-url': '/p2/%package%.json',
      'available-packages': [NAME],
      'security-advisories': { metadata: true },
    }
    upstream.serve('/packages.json', root)
    upstream.serve(`/p2/${NAME}.json`, { 'security-advisories': [{ advisoryId: 'PKSA-1', affectedVersions: '*' }] })
    assert.match(await (await audit('far', NAME)).text(), /PKSA-1/)
    assert.match(await (await audit('far', NAME, 'other/one')).text(), /nothing was audited/)
    assert.ok(!upstream.index.asked.some(({ path }) => path.includes('other')))
  })

  it('an audit fails if one public name was withheld from the upstream', async () => {
    upstream.serve('/advisories/', { advisories: [] })
    assert.equal((await audit('far', NAME, 'acme/log')).status, 200)
    await publish('1.0.0')
    assert.match(await (await audit('far', NAME, 'acme/log')).text(), /about acme\/log: nothing was audited/)
  })

  describe('an update', () => {
    const ADVISORY = { advisoryId: 'PKSA-1', affectedVersions: '>=1.1.0' }
    const [EARLY, LATE] = ['Composer/2.9.1 (Linux; PHP 8.4)', 'Composer/2.11.0 (Linux; PHP 8.4; cmd:require,update)']
    const client =
      (agent: string, side: 'primary' | 'node' = 'node') =>
      async (path: string, init = {}) =>
        fleet.client(side, `Bearer ${await fleet.token('ann')}`)(`/repository/${path}`, {
          ...init,
          headers: { 'user-agent': agent },
        })
    /** Asks as ComposerRepository::getSecurityAdvisories does. Returns the ids, or the status with which all are lost. */
    async function learnt(agent: string, key: string, ...names: string[]): Promise<string[] | number> {
      const ask = client(agent)
      assert.equal(JSON.parse(await (await ask(`${key}/packages.json`)).text())['security-advisories'].metadata, true)
      const found: (typeof ADVISORY)[] = []
      const left = new URLSearchParams()
      for (const name of names) {
        const told = JSON.parse(await (await ask(`${key}/p2/${name}.json`)).text())['security-advisories']
        if (told) found.push(...told)
        else left.append('packages[]', name)
      }
      if (left.size > 0) {
        const reply = await ask(`${key}/security-advisories`, { method: 'POST', body: String(left) })
        if (!reply.ok) return reply.status
        found.push(...Object.values<typeof found>(JSON.parse(await reply.text()).advisories).flat())
      }
      return found.map(({ advisoryId }) => advisoryId)
    }
    const tell = (more = {}) => {
      upstream.serve(`/p2/${NAME}.json`, { packages: { [NAME]: [entry('1.1.0', '1')] }, ...more })
      upstream.serve('/advisories/', { advisories: { [NAME]: [ADVISORY] } })
    }

    for (const [where, more] of Object.entries({
      documents: { 'security-advisories': [ADVISORY] },
      'service alone': {},
    }))
      it(`learns the advisories in the upstream's ${where} beside own, reserved and unaudited packages, but the audit fails`, async () => {
        tell(more)
        upstream.serve('/vendor/packages.json', {
          packages: { 'vendor/paid': [upstream.entry('vendor/paid', '1.0.0', '2')] },
        })
        await fleet.repository('vendor', 'composer', { type: 'remote', upstream: `${upstream.index.url}vendor/` })
        await remote({ reservedNames: ['path/*'] })
        await fleet.repository('all', 'composer', { type: 'virtual', members: ['own', 'vendor', 'far'] })
        await publish('1.0.0')
        for (const [key, other] of [
          ['all', 'acme/log'],
          ['all', 'vendor/paid'],
          ['all', 'path/app'],
          ['far', 'acme/log'],
        ] as const) {
          for (const agent of [EARLY, LATE]) assert.deepEqual(await learnt(agent, key, NAME, other), ['PKSA-1'], other)
          if (key === 'all' && other === 'acme/log') continue
          assert.equal((await audit(key, NAME, other)).status, 404, other)
          // With --format=summary, an audit reads the documents, too.
          for (const agent of [LATE.replace('require,update', 'audit'), 'Composer/2.5.5 (Linux)'])
            assert.equal(await learnt(agent, key, NAME, other), 404, other)
          assert.match(await (await client(EARLY)(`${key}/p2/${other}.json`)).text(), /"warning":"\S+ was not audited/)
        }
      })

    it('learns what the upstream knows about a package that it does not have itself', async () => {
      tell()
      upstream.serve('/advisories/', { advisories: { 'vendor/paid': [ADVISORY] } })
      await get(`all/${archive('1.1.0', '1')}`)
      for (const agent of [EARLY, LATE]) assert.deepEqual(await learnt(agent, 'all', 'vendor/paid'), ['PKSA-1'])
    })

    it('goes on in a local repository and at a node that is cut off, which still has the advisories', async () => {
      tell({ 'security-advisories': [ADVISORY] })
      upstream.serve('/p2/far/tool.json', { packages: { 'far/tool': [upstream.entry('far/tool', '1.0.0', '2')] } })
      await publish('1.0.0')
      assert.deepEqual(await learnt(EARLY, 'own', 'acme/log', NAME), [])
      for (const isCutOff of [false, true]) {
        fleet.cutOff = isCutOff
        for (const agent of [EARLY, LATE])
          assert.deepEqual(await learnt(agent, 'all', 'acme/log', NAME, 'far/tool'), ['PKSA-1'])
      }
    })

    it('learns the advisories of a listing that an earlier version has stored without them', async (t) => {
      tell({ 'security-advisories': [ADVISORY] })
      const listing = composer.upstream?.listing ?? assert.fail()
      const { parse } = listing
      const earlier = t.mock.method(listing, 'parse', async (...given: Parameters<typeof parse>) => ({
        ...(await parse(...given)),
        meta: '',
      }))
      await listed(NAME)
      earlier.mock.restore()
      fleet.nowMs += 3_600_000
      assert.match(await text(`all/p2/${NAME}.json`), /PKSA-1/)
    })
  })

  it('a leading zero does not replace a release', async () => {
    await publish('1.01.0')
    const body = composerZip({ name: 'acme/log' }, 'other')
    for (const version of ['1.1.0', '01.1.0'])
      assert.equal((await ann(`/repository/own/?version=${version}`, { method: 'PUT', body })).status, 409)
  })

  it('a leading zero does not bring back a release that was removed or is withheld', async () => {
    for (const version of ['1.0.0', '2.01.0', '3.0.0']) await publish(version)
    for (const version of ['1.0.0', '2.01.0'])
      assert.ok((await ann(`/repository/own/acme/log/${version}/acme-log-${version}.zip`, { method: 'DELETE' })).ok)
    const blocked = [{ digest: sha256(composerZip({ name: 'acme/log' }, '')) as Digest, reason: 'Bad' }]
    await fleet.repository('own', 'composer', { rules: { ...NO_RULES, blocked } })
    const body = composerZip({ name: 'acme/log' }, 'other')
    for (const version of ['1.00.0', '1.0.0.000', '2.1.0', '3.0.00'])
      assert.equal((await ann(`/repository/own/?version=${version}`, { method: 'PUT', body })).status, 409, version)
    await publish('4.01.0', 'other')
  })

  it('a composer.json that PHP could not decode is refused', async () => {
    for (const extra of [['\ud800'], { '\udc00': 1 }, JSON.parse('['.repeat(600) + ']'.repeat(600))]) {
      const body = composerZip({ name: 'acme/log', extra })
      assert.equal((await ann('/repository/own/?version=1', { method: 'PUT', body })).status, 400)
    }
    await publish('1', '', { description: '\u{1f418}' })
  })

  it('a lock file whose address names another commit or version is never called complete', () => {
    const gaps = [archive('1.0.0', '1'), archive('1.0.0', '9'), archive('2.0.0', '1')].map((path) => {
      const dist = { type: 'zip', reference: '1'.repeat(40), url: `https://cairn.example/repository/all/${path}` }
      return composer.lock?.files[0]?.read(JSON.stringify({ packages: [entry('v1.0', '1', { dist })] })).unchecked
        ?.length
    })
    assert.deepEqual(gaps, [0, 1, 1])
  })

  it('the address of a branch with other letters than ASCII is encoded, and a lock file with it is complete', async () => {
    offer('~dev', entry('dev-größe', '1'))
    const { packages } = JSON.parse(await text(`all/p2/${NAME}~dev.json`))
    assert.ok(packages[NAME][0].dist.url.endsWith(archive('dev-gr%C3%B6%C3%9Fe', '1')))
    assert.deepEqual(composer.lock?.files[0]?.read(JSON.stringify({ packages: packages[NAME] })).unchecked, [])
  })

  it('searches and lists show own packages first, by type, and only to those who may read them', async () => {
    await publish('1.0.0')
    await publish('1.0.0', '', { name: 'team/log', type: 'project' })
    await fleet.configure([grant('bob', 'own', { path: 'team/' })])
    await fleet.catalogue.settled()
    upstream.serve('/search.json?q=log&type=', { results: [{ name: 'far/log' }], total: 1 })
    const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
    const found = async (send: Send, path: string) =>
      (await (await send(`/repository/${path}`)).text()).match(/\w+(?=\/log)/g)
    assert.deepEqual(await found(bob, 'all/search.json?q=log'), ['team', 'far'])
    assert.deepEqual(await found(ann, 'own/search.json?q=log&type=library'), ['acme'])
    for (const key of ['own', 'all']) assert.deepEqual(await found(bob, `${key}/list.json`), ['team'])
    await get('all/search.json?q=Acme/Log:1.0')
    assert.ok(!upstream.index.asked.some(({ path }) => /acme/i.test(path)))
  })
})

it("the packages in Composer's installed.json are found under their recorded versions", async () => {
  const kind = composer.installed?.find((one) => 'path' in one) ?? assert.fail()
  const packages = [{ name: 'Far/Lib', version: 'v1.2', license: ['MIT'] }]
  assert.match('app/vendor/composer/installed.json', kind.path)
  for (const document of [{ packages }, packages]) {
    const found: unknown[] = []
    for await (const one of kind.read(
      Buffer.from(JSON.stringify(document)),
      '',
      () => assert.fail(),
      async () => {},
    ))
      found.push(one)
    assert.deepEqual(found, [{ package: 'far/lib', version: '1.2.0', licences: ['MIT'] }])
  }
})

it('an import lists a Satis that names its packages only by patterns', async () => {
  const url = new URL('https://satis.example/')
  const documents: Record<string, object> = {
    'packages.json': {
      'metadata-url': '/p2/%package%.json',
      'available-package-patterns': ['far/*'],
      includes: { 'all.json': {} },
    },
    'all.json': {
      packages: { 'Far/Lib': { '1.0.0': { version: '1.0.0', dist: { type: 'zip', url: `${url}lib.zip` } } } },
    },
  }
  const document = async (path: string | URL) => ({
    url,
    headers: new Map(),
    body: Buffer.from(JSON.stringify(documents[String(path)])),
  })
  const found: unknown[] = []
  for await (const { path, location } of inventory.files({
    url,
    options: {},
    isNamed: true,
    requests: 1,
    document,
    stream: () => assert.fail(),
  }))
    found.push([path, location])
  assert.deepEqual(found, [['far/lib/1.0.0/far-lib-1.0.0.zip', `${url}lib.zip`]])
})

it("a source is fetched by HTTPS from the host that it names, and never from Cairn's own disk", () => {
  const addressOf = (url: string) =>
    gitAddress({ source: { type: 'git', url, reference: 'v1' } }, 'https://satis.example/')
  for (const url of [
    'git@forge.example:a/b.git',
    'ssh://git@forge.example:2222/a/b.git',
    'git://forge.example/a/b.git/',
  ])
    assert.equal(addressOf(url), 'git+https://forge.example/a/b.git#v1')
  for (const url of ['/srv/a', 'file:///srv/a', 'http://forge.example/a']) assert.equal(addressOf(url), undefined)
})
