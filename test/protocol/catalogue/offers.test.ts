/** Packages that only the indexes of an upstream list, by REST. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'
import { type GetJson, restOver } from '../../support/memory-rest.js'

const stanza = (name: string, version: string, about: string) =>
  `Package: ${name}\nVersion: ${version}\nArchitecture: amd64\nDepends: libc6 (>= 2.34)\nDescription: ${about}\nFilename: pool/main/${name}_${version}_amd64.deb\nSHA256: ${'a'.repeat(64)}\n\n`
const rpm = `<?xml version="1.0"?>\n<metadata packages="1"><package type="rpm"><name>moss</name><arch>x86_64</arch><version epoch="0" ver="1.2" rel="3"/><summary>Green &amp; soft</summary><description/><location href="Packages/moss-1.2-3.x86_64.rpm"/><format><rpm:license>MIT</rpm:license><rpm:provides><rpm:entry name="moss"/></rpm:provides><rpm:requires><rpm:entry name="glibc" flags="GE" epoch="0" ver="2.34"/></rpm:requires></format></package></metadata>`

describe('packages in the indexes of upstreams', () => {
  let fleet: MemoryFleet
  let get: GetJson
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    for (const format of ['debian', 'rpm'])
      await fleet.repository(format, format, { type: 'remote', upstream: 'https://upstream.example/' })
    await index('debian', 'dists/stable/', 'dists/stable/main/binary-amd64/Packages.gz', [
      stanza('moss', '1.0-1', 'small green plant'),
      stanza('fern', '2.0', 'has <b>leaves</b>'),
    ])
    await index('rpm', 'repodata/', 'repodata/primary.xml.gz', [rpm])
  })
  after(() => fleet.close())

  /** Records a list as a remote repository does when the upstream has replaced it. */
  async function index(key: string, set: string, path: string, texts: string[]): Promise<void> {
    const bytes = gzipSync(texts.join(''))
    const stored = await fleet.blobs.write(singleChunk(bytes), { limit: bytes.length })
    const { scope } = fleet.ledger.state.repository(key) ?? assert.fail()
    const manifest = { package: set, version: '', files: [{ path, ...stored }], meta: '', publishedAt: fleet.now() }
    await fleet.ledger.commit({ scope, steps: [{ kind: 'publish', manifest }], by: 'upstream', redeploy: true })
  }
  const search = async (words: string) =>
    (await get(`/search/packages?q=${words}`)).items.map((one: Record<string, unknown>) => [
      ...[one.repository, one.package, one.version, one.description, one.held],
    ])

  it('packages are found by name and description', async () => {
    assert.deepEqual(await search('moss'), [
      ['debian', 'moss', '1.0-1', 'small green plant', false],
      ['rpm', 'moss', '1.2-3.x86_64', 'Green & soft', false],
    ])
    assert.deepEqual(await search('leaves'), [['debian', 'fern', '2.0', 'has <b>leaves</b>', false]])
  })

  it('packages have versions, dependencies and files', async () => {
    const found = await get('/repositories/rpm/version?package=moss')
    assert.deepEqual(found.facts.dependencies, [{ name: 'glibc', range: '>= 2.34', kind: 'runtime' }])
    assert.equal(found.facts.licence, 'MIT')
    const { items } = await get('/repositories/debian/package/versions?package=moss')
    assert.deepEqual(
      items.map((one: { path: string }) => one.path),
      ['pool/main/moss_1.0-1_amd64.deb'],
    )
  })

  it('a virtual repository has the packages of its mirrors, with its own rules, unless a local member has the name', async () => {
    const { scope } = await fleet.repository('own', 'debian', { public: false })
    const rules = { ...NO_RULES, blocked: [{ name: 'fern', reason: 'It is bad' }] }
    await fleet.repository('all-debian', 'debian', { type: 'virtual', members: ['own', 'debian'], rules })
    await fleet.repository('all-rpm', 'rpm', { type: 'virtual', members: ['rpm'] })
    for (const [key, version] of Object.entries({ 'all-debian': '1.0-1', 'all-rpm': '1.2-3.x86_64' }))
      assert.equal((await get(`/repositories/${key}/version?package=moss&version=${version}`)).published_by, 'upstream')
    const fern = await get('/repositories/all-debian/package?package=fern')
    assert.deepEqual([fern.versions, fern.refused_versions], [0, 1])
    await fleet.ledger.commit({
      scope,
      steps: [{ kind: 'amend', package: 'moss', version: null, meta: '' }],
      by: 'ann',
    })
    await assert.rejects(get('/repositories/all-debian/package?package=moss'), { code: 'package_missing' })
  })

  it('a virtual repository shows only those packages of a private mirror that the caller may read', async () => {
    await fleet.repository('closed', 'debian', { type: 'remote', upstream: 'https://upstream.example/', public: false })
    await index('closed', 'dists/stable/', 'dists/stable/main/binary-amd64/Packages.gz', [stanza('reed', '1', 'tall')])
    await fleet.repository('open', 'debian', { type: 'virtual', members: ['closed'] })
    await fleet.configure([grant('bob', 'closed', { path: 'pool/contrib/' })])
    const path = '/repositories/open/package?package=reed'
    assert.equal((await get(path, { as: 'ann' })).version, '1')
    for (const by of [{}, { as: 'bob' }]) await assert.rejects(get(path, by), { code: 'package_missing' })
  })

  it('follow the upstream', async () => {
    await index('debian', 'dists/stable/', 'dists/stable/main/binary-amd64/Packages.gz', [
      stanza('moss', '1.1-1', 'small green plant'),
    ])
    assert.deepEqual(await search('plant'), [['debian', 'moss', '1.1-1', 'small green plant', false]])
    assert.deepEqual(await search('leaves'), [])
  })
})
