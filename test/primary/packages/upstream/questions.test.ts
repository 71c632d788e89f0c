/** Queries that only an upstream can answer, such as npm audits, through remote and virtual repositories, at the primary and at a node. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, hang, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const BULK = '/-/npm/v1/security/advisories/bulk'
const AUDITS = '/-/npm/v1/security/audits'
const SIDES = ['primary', 'node'] as const

describe('queries that only an upstream can answer', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  /** Bodies that the upstream received, as JSON. */
  let told: unknown[]

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    told = []
    await fleet.repository('remote', 'npm', { type: 'remote', upstream: upstream.url })
    await fleet.repository('own', 'npm')
    await fleet.repository('all', 'npm', { type: 'virtual', members: ['own', 'remote'] })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  const replying =
    (reply: unknown): Answer =>
    (request, response) => {
      const parts: Buffer[] = []
      request.on('data', (part: Buffer) => parts.push(part))
      request.on('end', () => {
        const body = Buffer.concat(parts)
        if (body.length > 0) told.push(JSON.parse(gunzipSync(body).toString()))
        response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(reply))
      })
    }

  const post = (path: string, body: unknown, { key = 'remote', side = 'primary' as 'primary' | 'node' } = {}) =>
    fleet.client(side)(`${ORIGIN}/repository/${key}${path}`, { method: 'POST', body: JSON.stringify(body) })

  const publishOwn = async (name: string, key = 'own') => {
    const manifest = { package: name, version: '1.0.0', files: [], meta: '{}', publishedAt: fleet.now() }
    await fleet.ledger.commit({ scope: `scope-of-${key}`, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    await fleet.catalogue.settled()
  }

  const advisory = { id: 1, title: 'Bad', severity: 'critical', vulnerable_versions: '<2' }

  for (const side of SIDES)
    for (const key of ['remote', 'all'])
      it(`an audit through ${key} at the ${side} reports the advisories of the upstream`, async () => {
        upstream.answer(BULK, replying({ left: [advisory] }))
        const reply = await post(BULK, { left: ['1.0.0'] }, { key, side })
        assert.equal(reply.status, 200)
        assert.deepEqual(await reply.json(), { left: [advisory] })
        assert.deepEqual(told, [{ left: ['1.0.0'] }])
      })

  it('an audit is not clean for a package that nobody has requested yet, if an earlier member without audits has it', async () => {
    await fleet.repository('vendor', 'npm', { type: 'remote', upstream: `${upstream.url}vendor/` })
    await fleet.repository('both', 'npm', { type: 'virtual', members: ['vendor', 'remote'] })
    const version = { name: 'tool', version: '1.0.0', dist: { tarball: `${upstream.url}vendor/tool/-/tool-1.0.0.tgz` } }
    upstream.answer('/vendor/tool', replying({ name: 'tool', versions: { '1.0.0': version } }))
    upstream.answer(BULK, replying({}))
    assert.equal((await post(BULK, { left: ['1.0.0'] }, { key: 'both' })).status, 200)
    const reply = await post(BULK, { left: ['1.0.0'], tool: ['1.0.0'] }, { key: 'both' })
    assert.match(await reply.text(), /no upstream could be asked about tool: nothing was audited/)
  })

  it('an audit does not look up the name of a local repository that is no member', async () => {
    await fleet.repository('vendor', 'npm', { type: 'remote', upstream: `${upstream.url}vendor/` })
    await fleet.repository('both', 'npm', { type: 'virtual', members: ['vendor', 'remote'] })
    await publishOwn('secret')
    upstream.answer(BULK, replying({}))
    const reply = await post(BULK, { left: ['1.0.0'], secret: ['1.0.0'] }, { key: 'both' })
    assert.match(reply.headers.get('npm-notice') ?? '', /about secret, so this audit is incomplete/)
    assert.ok(upstream.count('/vendor/left') > 0)
    assert.doesNotMatch(JSON.stringify([told, upstream.asked.map(({ path }) => path)]), /secret/)
  })

  it('an audit does not tell the upstream the names of hosted packages and reserved names', async () => {
    const rules = {
      cooldownDays: 0,
      cooldownExceptions: [],
      blocked: [],
      reservedNames: ['@reserved/*'],
      mergedNames: [],
    }
    await fleet.repository('ruled', 'npm', { type: 'virtual', members: ['own', 'remote'], rules })
    await publishOwn('@acme/hosted')
    upstream.answer(BULK, replying({}))
    const reply = await post(
      BULK,
      { left: ['1.0.0'], '@acme/hosted': ['1.0.0'], '@reserved/x': ['1.0.0'] },
      { key: 'ruled' },
    )
    assert.equal(reply.status, 200)
    assert.deepEqual(told, [{ left: ['1.0.0'] }])
  })

  it('a name that another repository hosts is told only to an upstream that lists it too', async () => {
    await publishOwn('@acme/hosted')
    await publishOwn('left')
    const entry = { name: 'left', version: '1.0.0', dist: { tarball: `${upstream.url}left/-/left-1.0.0.tgz` } }
    upstream.answer('/left', replying({ name: 'left', 'dist-tags': { latest: '1.0.0' }, versions: { '1.0.0': entry } }))
    upstream.answer(BULK, replying({}))
    assert.equal((await fleet.client('primary')(`${ORIGIN}/repository/remote/left`)).status, 200)
    await post(BULK, { left: ['1.0.0'], '@acme/hosted': ['1.0.0'] })
    assert.deepEqual(told, [{ left: ['1.0.0'] }])
  })

  it('the older form of an audit keeps private names from the upstream, but not their dependencies', async () => {
    await publishOwn('@acme/hosted')
    const report = {
      actions: [],
      advisories: { 1: advisory },
      muted: [],
      metadata: { vulnerabilities: { critical: 1 } },
    }
    upstream.answer(AUDITS, replying(report))
    const hosted = { version: '1.0.0', requires: { left: '^1.0.0' }, dependencies: { left: { version: '1.0.0' } } }
    const tree = {
      name: 'shop',
      version: '1.0.0',
      requires: { '@acme/hosted': '1' },
      dependencies: { '@acme/hosted': hosted },
    }
    const reply = await post(AUDITS, tree, { key: 'all' })
    assert.deepEqual(await reply.json(), report)
    assert.deepEqual(told, [
      { name: 'shop', version: '1.0.0', requires: {}, dependencies: { left: { version: '1.0.0' } } },
    ])
  })

  it('an audit names the packages that no upstream was told, unless a local member has them', async () => {
    await publishOwn('left')
    upstream.answer(BULK, replying({}))
    for (const side of SIDES) {
      const reply = await post(BULK, { left: ['1.0.0'], right: ['1.0.0'] }, { side })
      assert.equal(reply.status, 200)
      assert.match(reply.headers.get('npm-notice') ?? '', /about left, so this audit is incomplete/)
      assert.equal((await post(BULK, { left: ['1.0.0'] }, { key: 'all', side })).headers.get('npm-notice'), null)
    }
  })

  it('an error that an upstream sends with the status 200 is no clean report', async () => {
    upstream.answer(BULK, replying({ error: 'Try later' }))
    assert.equal((await post(BULK, { left: ['1.0.0'] })).status, 502)
  })

  it('an audit does not tell a stranger which names a private repository has', async () => {
    await publishOwn('left')
    await fleet.repository('own', 'npm', { public: false })
    upstream.answer(BULK, replying({}))
    const request = { method: 'POST', body: JSON.stringify({ left: ['1.0.0'], right: ['1.0.0'] }) }
    const reply = await fleet.client('primary')(`/repository/remote${BULK}`, request)
    assert.deepEqual([reply.status, reply.headers.get('npm-notice')], [200, null])
    assert.deepEqual(told, [{ right: ['1.0.0'] }])
  })

  it("one upstream's empty report does not clear a package of another upstream that it was not told", async () => {
    await fleet.repository('quiet', 'npm', { type: 'remote', upstream: `${upstream.url}quiet/` })
    await fleet.repository('first', 'npm', { type: 'virtual', members: ['quiet', 'remote'] })
    await fleet.repository('last', 'npm', { type: 'virtual', members: ['remote', 'quiet'] })
    const entry = { name: 'left', version: '1.0.0', dist: { tarball: `${upstream.url}quiet/left/-/left-1.0.0.tgz` } }
    upstream.answer('/quiet/left', replying({ name: 'left', 'dist-tags': {}, versions: { '1.0.0': entry } }))
    assert.equal((await get('/left', { key: 'first' })).status, 200)
    const versions = { left: ['1.0.0'], right: ['1.0.0'] }
    for (const [path, body] of Object.entries({ [BULK]: versions, [AUDITS]: { dependencies: { left: {} } } })) {
      upstream.answer(path, replying(path === BULK ? {} : { advisories: {} }))
      assert.match(await (await post(path, body, { key: 'first' })).text(), /about left: nothing was audited/)
    }
    upstream.answer(BULK, replying({ right: [advisory] }))
    assert.match((await post(BULK, versions, { key: 'first' })).headers.get('npm-notice') ?? '', /about left/)
    assert.doesNotMatch(JSON.stringify(told), /left/)
    assert.equal((await post(BULK, versions, { key: 'last' })).headers.get('npm-notice'), null)
    assert.deepEqual(told.at(-1), versions)
  })

  it('audits of several upstreams are merged', async () => {
    const second = await scriptedUpstream()
    await fleet.repository('second', 'npm', { type: 'remote', upstream: second.url })
    await fleet.repository('both', 'npm', { type: 'virtual', members: ['remote', 'second'] })
    upstream.answer(BULK, replying({ left: [advisory] }))
    second.answer(BULK, replying({ left: [{ ...advisory, id: 2 }], right: [{ ...advisory, id: 3 }] }))
    const found = (await (await post(BULK, { left: ['1.0.0'], right: ['1.0.0'] }, { key: 'both' })).json()) as object
    assert.deepEqual(found, { left: [advisory, { ...advisory, id: 2 }], right: [{ ...advisory, id: 3 }] })
    second.answer(BULK, status(404))
    assert.deepEqual(await (await post(BULK, { left: ['1.0.0'] }, { key: 'both' })).json(), { left: [advisory] })
    second.answer(BULK, status(503, { 'retry-after': '60' }))
    assert.equal((await post(BULK, { left: ['1.0.0'] }, { key: 'both' })).status, 503)
    await second.close()
  })

  for (const path of [BULK, AUDITS, `${AUDITS}/quick`])
    for (const [what, key, answer, expected] of [
      ['a repository without upstreams', 'own', hang, 404],
      ['an upstream without audits', 'remote', status(405), 404],
      ['an upstream that refuses', 'remote', status(403), 502],
      ['an upstream that is away', 'remote', status(503, { 'retry-after': '60' }), 503],
    ] as const)
      it(`POST ${path} to ${what} is an error and never an empty report`, async () => {
        upstream.answer(path, answer)
        for (const side of SIDES) {
          const reply = await post(path, {}, { key, side })
          assert.equal(reply.status, expected)
          assert.equal(typeof ((await reply.json()) as { error: unknown }).error, 'string')
        }
      })

  it('a node that is cut off refuses an audit with 503', async () => {
    fleet.cutOff = true
    const reply = await post(BULK, { left: ['1.0.0'] }, { key: 'all', side: 'node' })
    assert.equal(reply.status, 503)
    // Clients that ask by the way would hold up an installation for that long.
    assert.equal(reply.headers.get('retry-after'), null)
    assert.equal((await post(BULK, {}, { key: 'own', side: 'node' })).status, 404)
  })

  it('queries are sent with the upstream’s credentials, and to a mirror while it is unavailable', async () => {
    const mirror = await scriptedUpstream()
    await fleet.repository('mirrored', 'npm', { type: 'remote', upstream: upstream.url, mirrors: [mirror.url] })
    fleet.credentials.set('scope-of-mirrored', 'Bearer secret')
    upstream.answer(BULK, status(503, { 'retry-after': '60' }))
    mirror.answer(BULK, replying({ left: [advisory] }))
    const reply = await post(BULK, { left: ['1.0.0'] }, { key: 'mirrored' })
    assert.deepEqual(await reply.json(), { left: [advisory] })
    assert.equal(upstream.asked[0]?.headers.authorization, 'Bearer secret')
    assert.equal(mirror.asked[0]?.headers.authorization, undefined)
    await mirror.close()
  })

  it('a redirect that would turn a POST into a GET is not followed', async () => {
    upstream.answer(BULK, status(302, { location: '/elsewhere' }))
    assert.equal((await post(BULK, { left: ['1.0.0'] })).status, 502)
    assert.equal(upstream.count('/elsewhere'), 0)
  })

  it('signing keys come from the upstream, and a hosted repository has none', async () => {
    const keys = [{ keyid: 'SHA256:x', keytype: 'ecdsa-sha2-nistp256', key: 'abc' }]
    upstream.answer('/-/npm/v1/keys', replying({ keys }))
    for (const side of SIDES)
      for (const [key, expected] of [
        ['remote', keys],
        ['all', keys],
        ['own', []],
      ] as const) {
        const reply = await fleet.client(side)(`${ORIGIN}/repository/${key}/-/npm/v1/keys`)
        assert.deepEqual(await reply.json(), { keys: expected })
      }
  })

  const get = (path: string, { key = 'remote', side = 'primary' as 'primary' | 'node' } = {}) =>
    fleet.client(side)(`${ORIGIN}/repository/${key}${path}`)

  it('attestations of an upstream’s package come from the upstream', async () => {
    const provenance = { predicateType: 'https://slsa.dev/provenance/v1' }
    const dist = {
      tarball: `${upstream.url}@s/left/-/left-1.0.0.tgz`,
      attestations: { url: `${upstream.url}-/npm/v1/attestations/@s%2fleft@1.0.0`, provenance },
    }
    const entry = { name: '@s/left', version: '1.0.0', dist }
    upstream.answer('/@s%2fleft', replying({ name: '@s/left', 'dist-tags': {}, versions: { '1.0.0': entry } }))
    const attestations = [{ ...provenance, bundle: {} }]
    upstream.answer('/-/npm/v1/attestations/@s%2fleft@1.0.0', replying({ attestations }))
    for (const side of SIDES) {
      const found = (await (await get('/@s%2fleft/1.0.0', { key: 'all', side })).json()) as typeof entry
      const { pathname } = new URL(found.dist.attestations.url)
      assert.deepEqual(await (await fleet.client(side)(`${ORIGIN}${pathname}`)).json(), { attestations })
    }
  })

  describe('a search', () => {
    const found = (...names: string[]) => ({
      objects: names.map((name) => ({ package: { name } })),
      total: names.length,
    })
    const namesIn = async (reply: Response) =>
      ((await reply.json()) as ReturnType<typeof found>).objects.map((one) => one.package.name)

    it('a search lists the upstream’s results after packages that are published here', async () => {
      await publishOwn('tree-of-ours')
      upstream.answer('/-/v1/search?text=tree&size=20&from=0', replying(found('tree', 'tree-of-ours')))
      for (const side of SIDES) {
        assert.deepEqual(await namesIn(await get('/-/v1/search?text=tree', { side })), ['tree', 'tree-of-ours'])
        const reply = await get('/-/v1/search?text=tree&size=20', { key: 'all', side })
        assert.deepEqual(await namesIn(reply), ['tree-of-ours', 'tree'])
      }
    })

    it('a search for a name that is published here is not sent to the upstream', async () => {
      await publishOwn('@acme/secret')
      assert.deepEqual(await namesIn(await get('/-/v1/search?text=@acme/secret', { key: 'all' })), ['@acme/secret'])
      assert.equal(upstream.asked.length, 0)
    })

    it('a search is not sent to the upstream with a private name in quotes, capitals or a longer word', async () => {
      for (const name of ['secret', '@acme/ui', 'Legacy']) await publishOwn(name)
      const search = (text: string) => get(`/-/v1/search?${new URLSearchParams({ text })}`, { key: 'all' })
      const hidden = ['secret@1.0.0', '"SECRET"', 'keywords:a,secret', 'secret/lib', 'secret-1.0.0.tgz', 'secret.']
      for (const text of [...hidden, '@acme/ui@^1', 'npm:@acme/ui/button', 'legacy']) await search(text)
      assert.deepEqual(upstream.asked, [])
      const others = ['secret-sharing', '@other/secret']
      for (const text of others) await search(text)
      assert.equal(upstream.asked.length, others.length)
    })

    it('a search is refused if the upstream cannot search and nothing is found here', async () => {
      assert.equal((await get('/-/v1/search?text=tree', { key: 'all' })).status, 404)
      upstream.answer('/-/v1/search?text=tree&size=20&from=0', status(429, { 'retry-after': '9' }))
      assert.equal((await get('/-/v1/search?text=tree', { key: 'all' })).status, 503)
    })

    it('a search that is answered without a failing upstream says so', async () => {
      await publishOwn('tree-of-ours')
      const search = () => get('/-/v1/search?text=tree', { key: 'all' })
      upstream.answer('/-/v1/search?text=tree&size=20&from=0', replying(found('tree')))
      assert.equal((await search()).headers.get('warning'), null)
      upstream.answer('/-/v1/search?text=tree&size=20&from=0', status(429, { 'retry-after': '9' }))
      const reply = await search()
      assert.match(reply.headers.get('warning') ?? '', /^299 .*lacks that of an upstream/)
      assert.deepEqual(await namesIn(reply), ['tree-of-ours'])
    })

    it('a search at a node that is cut off finds packages that are published here', async () => {
      await publishOwn('tree-of-ours')
      fleet.cutOff = true
      assert.deepEqual(await namesIn(await get('/-/v1/search?text=tree', { key: 'all', side: 'node' })), [
        'tree-of-ours',
      ])
      assert.equal((await get('/-/v1/search?text=bush', { key: 'all', side: 'node' })).status, 503)
    })
  })

  it('cargo search finds crates of the upstream, at the address of its web interface', async () => {
    const api = await scriptedUpstream()
    await fleet.repository('crates', 'cargo', { type: 'remote', upstream: upstream.url })
    upstream.answer('/config.json', replying({ dl: `${api.url}dl`, api: api.url }))
    const crate = { name: 'serde', max_version: '1.0.0', description: 'Serialization' }
    api.answer('/api/v1/crates?q=serde&per_page=10&page=1', replying({ crates: [crate], meta: { total: 1 } }))
    for (const side of SIDES) {
      const reply = await get('/api/v1/crates?q=serde&per_page=10', { key: 'crates', side })
      assert.deepEqual(await reply.json(), { crates: [crate], meta: { total: 1 } })
    }
    await api.close()
  })
})
