/** Ansible's traps: the client's cache and its grammar, and upstreams with pages, a document for each version and odd entries. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { admits, pinned } from '../../../formats/ansible/requirement.js'
import { requiredAnsibleIn } from '../../../formats/ansible/runtime-file.js'
import { type BlockRule, NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import {
  collectionTgz,
  type GalaxyRelease,
  type GalaxyUpstream,
  galaxyUpstream,
  PUBLISH_PATH,
  publishRequest,
} from '../../support/ansible-package.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { bytes, status } from '../../support/upstream.js'

const NAME = 'far.lib'
const COLLECTION = '/repository/far/api/v3/collections/far/lib/'

describe('Ansible repositories', () => {
  let fleet: MemoryFleet
  let upstream: GalaxyUpstream
  let ann: Send
  const text = async (path: string) => (await ann(COLLECTION + path)).text()
  const listed = async () => (await text('versions/')).match(/(?<="version":")[^"]+/g) ?? []
  const offer = (...releases: (string | GalaxyRelease)[]) => {
    upstream.offer(
      NAME,
      releases.map((one) => (typeof one === 'string' ? { version: one } : one)),
    )
    fleet.nowMs += 3_600_000
  }
  const remote = (more: object = {}) =>
    fleet.repository('far', 'ansible', { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 60, ...more })
  const requestsFor = (version: string) => upstream.count(upstream.documentPath(NAME, version))

  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    upstream = await galaxyUpstream()
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    await remote()
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('a mirror follows all pages, and reads the document of a version again only when its date changes', async () => {
    offer('5.0.0', '4.0.0', '3.0.0', '2.0.0', '1.0.0')
    assert.deepEqual(await listed(), ['5.0.0', '4.0.0', '3.0.0', '2.0.0', '1.0.0'])
    // The first page and its ETag stay the same.
    const signatures = [{ signature: 'signed\n', pubkey_fingerprint: 'AB', signing_service: null, pulp_created: null }]
    offer(
      '5.0.0',
      '4.0.0',
      { version: '3.0.0', listed: { updated_at: '2025-06-01T00:00:00Z' }, document: { signatures } },
      '2.0.0',
      '1.1.0',
    )
    assert.deepEqual(await listed(), ['5.0.0', '4.0.0', '3.0.0', '2.0.0', '1.1.0'])
    assert.deepEqual(['5.0.0', '3.0.0', '2.0.0', '1.1.0'].map(requestsFor), [1, 2, 1, 1])
    assert.deepEqual(JSON.parse(await text('versions/3.0.0/')).signatures, signatures)
  })

  it("a mirror passes on what the client needs of a large document, and none of the upstream's addresses", async () => {
    const files = { files: Array.from({ length: 20_000 }, (_, i) => ({ name: `plugins/modules/m${i}.py` })) }
    offer({ version: '1.0.0', dependencies: { 'far.base': '>=2.0.0' }, document: { files } })
    const document = await text('versions/1.0.0/')
    const { metadata, requires_ansible, created_at } = JSON.parse(document)
    assert.deepEqual([metadata.dependencies, requires_ansible], [{ 'far.base': '>=2.0.0' }, '>=2.14'])
    assert.equal(created_at, '2021-01-01T00:00:00.123Z')
    assert.ok(!document.includes(upstream.url) && document.length < 2000, document)
  })

  it('a mirror serves the oldest version of a very long list at once', async () => {
    const data = Array.from({ length: 1010 }, (_, i) => ({ version: `1.${1009 - i}.0` }))
    offer(...data)
    const folder = upstream.documentPath(NAME, '').slice(0, -1)
    upstream.answer(`${folder}?limit=100`, bytes(Buffer.from(JSON.stringify({ data, links: {} }))))
    assert.match(await text('versions/1.0.0/'), /download_url/)
  })

  describe('an old version of a long list', () => {
    const ARCHIVE = '/repository/far/far.lib/far-lib-1.0.0.tar.gz'
    const NEWER = Array.from({ length: 20 }, (_, i) => `2.${19 - i}.0`)
    const documentRequests = () => upstream.asked.filter(({ path }) => /index.*versions\/\d/.test(path)).length
    const block = (rule: object) => remote({ rules: { ...NO_RULES, blocked: [{ ...rule, reason: 'Unwanted' }] } })
    beforeEach(() =>
      offer(...NEWER, { version: '1.0.0', license: ['GPL-3.0-only'], dependencies: { 'far.base': '*' } }),
    )

    it('is described on demand, also at a node that is then cut off', async () => {
      assert.equal((await listed()).length, 21)
      assert.equal(documentRequests(), 8)
      const node = fleet.client('node', `Bearer ${await fleet.token('bob')}`)
      for (const isCutOff of [false, true]) {
        fleet.cutOff = isCutOff
        assert.match(await (await node(`${COLLECTION}versions/1.0.0/`)).text(), /far\.base/)
      }
      assert.equal(documentRequests(), 9)
    })

    it('has its entry in the listing once its archive is cached', async () => {
      await (await ann(ARCHIVE)).arrayBuffer()
      fleet.nowMs += 3_600_000
      const record = await fleet.primary.repository(await remote(), fleet.gate.anonymous).version(NAME, '1.0.0')
      assert.match(record?.meta ?? '', /GPL-3\.0-only/)
    })

    const digest = sha256(
      collectionTgz(NAME, '1.0.0', { dependencies: { 'far.base': '*' }, license: ['GPL-3.0-only'] }),
    )
    for (const [by, rule] of Object.entries({ licence: { licence: 'GPL*' }, digest: { digest } })) {
      it(`is not listed under a block by ${by} in a virtual repository`, async () => {
        const rules = { ...NO_RULES, blocked: [{ ...rule, reason: 'Unwanted' }] as BlockRule[] }
        await fleet.repository('all', 'ansible', { type: 'virtual', members: ['far'], rules })
        const list = await (await ann(`${COLLECTION.replace('far', 'all')}versions/`)).text()
        assert.deepEqual(list.match(/(?<="version":")[^"]+/g), NEWER)
      })

      it(`is refused at once by a new block by ${by}`, async () => {
        await listed()
        await block(rule)
        upstream.answer(`${upstream.documentPath(NAME, '').slice(0, -1)}?limit=100`, status(503))
        assert.match(await (await ann(ARCHIVE)).text(), /Unwanted/)
      })
    }

    it('waits for a minimum age by its date in the list, and the upstream is not asked about it', async () => {
      const young = { created_at: new Date(fleet.nowMs).toISOString() }
      offer(...[...NEWER, '1.1.0'].map((version) => ({ version, listed: young })), '1.0.0')
      await remote({ rules: { ...NO_RULES, cooldownDays: 7 } })
      assert.deepEqual(await listed(), ['1.0.0'])
      assert.match(await text('versions/1.0.0/'), /download_url/)
      for (const path of [
        `${COLLECTION}versions/1.1.0/`,
        ...['json', 'tar.gz'].map((one) => ARCHIVE.replace('0.0.tar.gz', `1.0.${one}`)),
      ])
        assert.equal((await ann(path)).status, 403, path)
      assert.equal(requestsFor('1.1.0'), 0)
    })
  })

  it('an odd version of an upstream fails alone', async () => {
    offer(
      { version: '7.0.0', document: { artifact: null, download_url: null, git_url: 'https://forge.test/lib' } },
      { version: '6.0.0', document: { metadata: { dependencies: ['far.base'] } } },
      { version: '5.0.0', document: { namespace: { name: 'other' } } },
      '4.0.0',
      '3.0.0',
      '2.0',
      '1.0.0',
    )
    upstream.answer(upstream.documentPath(NAME, '4.0.0'), status(404))
    upstream.answer(upstream.documentPath(NAME, '3.0.0'), bytes(Buffer.from('<html>')))
    assert.deepEqual(await listed(), ['1.0.0'])
  })

  it('a version whose document cannot be fetched stays listed, gets 503, and works after the next check', async () => {
    offer('2.0.0', '1.0.0')
    upstream.answer(upstream.documentPath(NAME, '2.0.0'), status(500))
    assert.deepEqual(await listed(), ['2.0.0', '1.0.0'])
    assert.match(await text('versions/2.0.0/'), /"503".*has failed to describe it/)
    assert.match(await text('versions/1.0.0/'), /download_url/)
    offer('2.0.0', '1.0.0')
    assert.match(await text('versions/2.0.0/'), /download_url/)
    assert.equal((await ann('/repository/far/far.lib/far-lib-2.0.0.tar.gz')).status, 200)
  })

  it("an archive that does not match the upstream's checksum is not served", async () => {
    offer({ version: '1.0.0', document: { artifact: { sha256: 'ab'.repeat(32) } } })
    const outcome = await ann('/repository/far/far.lib/far-lib-1.0.0.tar.gz')
      .then(async (reply) => ((await reply.arrayBuffer()) && reply.status) || 0)
      .catch(() => 'broken off')
    assert.ok(outcome === 502 || outcome === 'broken off', String(outcome))
    assert.equal(upstream.count('/store/far-lib-1.0.0.tar.gz?signature=1'), 1)
  })

  it('an upstream may use `results`, name its inner host in links, and have api/ in its address', async () => {
    offer('3.0.0', '2.0.0', '1.0.0')
    const folder = upstream.documentPath(NAME, '').slice(0, -1)
    const page = { results: [{ version: '3.0.0' }], next: `http://inner.test${folder}?limit=2&offset=2` }
    upstream.answer(`${folder}?limit=100`, bytes(Buffer.from(JSON.stringify(page))))
    await remote({ upstream: `${upstream.url}api` })
    assert.deepEqual((await listed()).sort(), ['1.0.0', '3.0.0'])
  })

  it('pages that lead back to each other are refused', async () => {
    const folder = upstream.documentPath(NAME, '').slice(0, -1)
    const page = { data: [], links: { next: `${folder}?limit=100` } }
    upstream.answer(`${folder}?limit=100`, bytes(Buffer.from(JSON.stringify(page))))
    assert.match(await text('versions/'), /"502".*lead back/)
  })

  it('another upstream is asked for the documents that the former one had sent', async () => {
    offer('1.0.0')
    await listed()
    await remote({ upstream: `${upstream.url}api/` })
    offer({ version: '1.0.0', dependencies: { 'far.base': '*' } })
    assert.match(await text('versions/1.0.0/'), /far\.base/)
  })

  it('a date that all versions share does not count as their age', async () => {
    const shared = { created_at: '2020-01-01T00:00:00Z' }
    offer({ version: '2.0.0', listed: shared }, { version: '1.0.0', listed: shared })
    assert.doesNotMatch(await text('versions/2.0.0/'), /"created_at":"2020/)
  })

  it("a block changes the collection's updated_at, so that the client drops its cached list", async () => {
    offer('2.0.0', '1.0.0')
    const before = JSON.parse(await text(''))
    await remote({ rules: { ...NO_RULES, blocked: [{ name: NAME, versions: '>=2', reason: 'It leaks' }] } })
    const after = JSON.parse(await text(''))
    assert.notEqual(after.updated_at, before.updated_at)
    assert.equal(after.highest_version.version, '1.0.0')
    assert.match(await text('versions/2.0.0/'), /"403".*It leaks/)
  })

  describe('names with capital letters', () => {
    const archiveOf = (name: string) => `${name}/${name.replace('.', '-')}-1.0.0.tar.gz`
    const statusesOf = (key: string, name: string) => {
      const collection = `api/v3/collections/${name.replace('.', '/')}/`
      const paths = [collection, `${collection}versions/`, `${collection}versions/1.0.0/`, archiveOf(name)]
      return Promise.all(paths.map(async (path) => (await ann(`/repository/${key}/${path}`)).status))
    }
    const publishInto = async (key: string, archive: Buffer) => {
      const { path, ...request } = publishRequest(archive)
      return (await ann(`/repository/${key}${path}`, request)).status
    }
    beforeEach(async () => {
      upstream.offer('Far.Lib', [{ version: '1.0.0' }])
      await fleet.repository('own', 'ansible')
      await fleet.repository('all', 'ansible', { type: 'virtual', members: ['own', 'far'] })
    })

    it('a collection with capitals is mirrored, and a hosted one may depend on it', async () => {
      for (const key of ['far', 'all']) assert.deepEqual(await statusesOf(key, 'Far.Lib'), [200, 200, 200, 200])
      const document = await (await ann('/repository/all/api/v3/collections/Far/Lib/versions/1.0.0/')).text()
      assert.ok(JSON.parse(document).download_url.endsWith(`/repository/all/${archiveOf('Far.Lib')}`))
      const dependent = collectionTgz('acme.log', '1.0.0', { dependencies: { 'Far.Lib': '*' } })
      assert.equal(await publishInto('own', dependent), 202)
    })

    it('no other spelling gets a blocked collection from an upstream that ignores case', async () => {
      await remote({ rules: { ...NO_RULES, blocked: [{ name: 'Far.Lib', reason: 'It leaks' }] } })
      assert.deepEqual(await statusesOf('far', 'Far.Lib'), [403, 403, 403, 403])
      const document = { namespace: { name: 'Far' }, collection: { name: 'Lib' } }
      for (const name of ['far.lib', 'FAR.LIB']) {
        upstream.offer(name, [{ version: '1.0.0', document }])
        assert.ok(!(await statusesOf('far', name)).includes(200), name)
      }
    })

    it('capitals in a request get past no deny of a hosted collection', async () => {
      assert.equal(await publishInto('own', collectionTgz('acme.log', '1.0.0')), 202)
      await fleet.configure([grant('ann', 'own', { effect: 'deny', denied: ['read'], path: 'acme.log' })])
      assert.deepEqual(await statusesOf('own', 'Acme.Log'), [404, 404, 404, 404])
    })

    it("the upstream is not asked for a hosted collection's name in capitals", async () => {
      assert.equal(await publishInto('own', collectionTgz(NAME, '1.0.0')), 202)
      assert.deepEqual(await statusesOf('all', 'Far.Lib'), [404, 404, 404, 404])
      assert.ok(!upstream.asked.some(({ path }) => /lib/i.test(path)))
    })
  })

  it('a token that may only write gets through all requests of a publish, and reads no collection', async () => {
    await fleet.repository('own', 'ansible', { public: false })
    await fleet.repository('all', 'ansible', { type: 'virtual', members: ['own'], publishTo: 'own', public: false })
    const publisher = fleet.client('node', `Token ${await fleet.token('ann', ['write'])}`)
    for (const key of ['own', 'all']) {
      const { path, ...request } = publishRequest(collectionTgz(`acme.${key}`, '1.0.0'))
      assert.equal((await publisher(`/repository/${key}/api/`)).status, 200)
      const { task } = JSON.parse(await (await publisher(`/repository/${key}${path}`, request)).text())
      const id = task.split('/').at(-2)
      assert.match(await (await publisher(`/repository/${key}/api/v3/imports/collections/${id}/`)).text(), /completed/)
      assert.equal((await publisher(`/repository/${key}/api/v3/collections/acme/${key}/`)).status, 403)
      assert.equal((await fleet.client('node')(`/repository/${key}/api/`)).status, 401)
    }
  })

  it('a form with the plain bytes is published, and a page with a bad limit is refused', async () => {
    await fleet.repository('own', 'ansible')
    const form = new FormData()
    form.set('file', new Blob([new Uint8Array(collectionTgz('acme.log', '1.0.0'))]), 'any.tar.gz')
    const encoded = new Response(form)
    const headers = { 'content-type': encoded.headers.get('content-type') ?? '' }
    const body = Buffer.from(await encoded.arrayBuffer())
    assert.equal((await ann(`/repository/own${PUBLISH_PATH}`, { method: 'POST', headers, body })).status, 202)
    assert.equal((await ann('/repository/own/api/v3/collections/acme/log/versions/?limit=0')).status, 400)
  })
})

describe("Ansible's texts", () => {
  it('requirements admit the versions that ansible-core 2.19 admits', () => {
    // These are the results of its meets_requirements for the three versions. undefined: it raises an error.
    const results = {
      '*': [true, true, true],
      '1.2.3': [true, false, false],
      '=1.2.3': [true, false, false],
      '==1.2': [false, true, false],
      '>=1.0.0,<2.0.0': [true, true, true],
      '!=1.2.3': [false, true, true],
      '>=1.2.3-rc.1': [true, false, true],
      '1.2.3+b': [true, false, false],
      '>=01.2': [true, true, true],
      '>=1.0.0, <2.0.0': undefined,
      '^1.0.0': undefined,
      '1.*': undefined,
    }
    for (const [requirement, expected] of Object.entries(results)) {
      const admitted = ['1.2.3', '1.2.0', '2.0.0-rc.1'].map((version) => admits(requirement, version))
      assert.deepEqual(admitted, expected ?? [undefined, undefined, undefined], requirement)
    }
    assert.deepEqual(['1.2', '==1.2.3', '>=1.2.3', '*'].map(pinned), ['1.2.0', '1.2.3', undefined, undefined])
  })

  it('requires_ansible is found in long files, beside aliases, and in flow style', () => {
    const routing = `plugin_routing:\n  a: &a {}\n${'  b: *a\n'.repeat(10_000)}`
    for (const [file, expected] of [
      [`${routing}requires_ansible: '>=2.15.0' # tested\n`, '>=2.15.0'],
      ['---\r\nrequires_ansible:\r\n  ">=2.9,<2.20"\r\nother: 1', '>=2.9,<2.20'],
      ['{"requires_ansible": ">=2.10"}', '>=2.10'],
      ['# requires_ansible: ">=2.9.10"\n', null],
      ['requires_ansible: [', null],
    ] as const)
      assert.equal(requiredAnsibleIn(Buffer.from(file)), expected)
  })
})
