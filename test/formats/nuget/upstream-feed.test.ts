/** Upstreams that have only version 2 of the protocol, and what clients of version 2 get from any upstream. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { feedLink } from '../../../formats/nuget/v2/upstream-feed.js'
import { parseXml } from '../../../formats/text/xml.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { testFleet } from '../../support/fleet.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { feed, feedOf } from '../../support/nuget-feed.js'
import { bytesOf, type Gallery, type GalleryPackage, gallery } from '../../support/nuget-gallery.js'
import { bytes, status } from '../../support/upstream.js'

const FIND = '/api/v2/FindPackagesById()?id=%27git%27&semVerLevel=2.0.0'
/** Chocolatey asks this before it installs a package. */
const LATEST = "v2/Packages()?$filter=(tolower(Id) eq 'git') and IsLatestVersion&semVerLevel=2.0.0"
const NO_RULES = { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [] }

const valuesOf = (text: string, name: string) =>
  [...text.matchAll(new RegExp(`<d:${name}\\b[^>/]*>(.*?)<`, 'g'))].map(([, value]) => value)

describe('a NuGet upstream of version 2', () => {
  let fleet: MemoryFleet
  let upstream: Gallery
  let oldest: GalleryPackage
  const mirror = (more: Partial<RepositoryRecord> = {}) =>
    fleet.repository('mirror', 'nuget', { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 0, ...more })
  const get = (path: string, key = 'mirror') => fleet.client('node')(`/repository/${key}/${path}`)
  const text = async (path: string, key?: string) => (await get(path, key)).text()

  beforeEach(async () => {
    oldest = { id: 'Git', version: '1.0', normalised: '1.0.0', dependencies: { 'git.install': '1.0', any: 'null' } }
    const others = ['1.1.0', '1.2.0.20200101', '2.0.0', '3.0.0-RC1'].map((version) => ({ id: 'Git', version }))
    upstream = await feed([oldest, ...others])
    fleet = await MemoryFleet.open()
    await mirror()
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('clients of version 3 get the versions of all pages, their dependencies, dates, packages and nuspecs', async () => {
    const versions = ['1.0.0', '1.1.0', '1.2.0.20200101', '2.0.0', '3.0.0-rc1']
    assert.deepEqual(JSON.parse(await text('v3/package/git/index.json')), { versions })
    const { catalogEntry } = JSON.parse(await text('v3/registration/git/1.0.0.json'))
    const dependencies = [
      { id: 'git.install', range: '[1.0.0, )' },
      { id: 'any', range: '(, )' },
    ]
    assert.deepEqual(catalogEntry.dependencyGroups, [{ dependencies }])
    assert.equal(catalogEntry.published, '2020-01-02T03:04:05.523Z')
    assert.deepEqual(
      Buffer.from(await (await get('v3/package/git/1.0.0/git.1.0.0.nupkg')).arrayBuffer()),
      bytesOf(oldest),
    )
    assert.match(await text('v3/package/git/1.0.0/git.nuspec'), /<id>Git<\/id>/)
    assert.doesNotMatch(await text('v3/index.json'), /VulnerabilityInfo/)
  })

  it("clients of version 2 get the upstream's spellings, and the properties that Cairn does not know", async () => {
    const page = await text("v2/FindPackagesById()?id='git'")
    assert.equal(valuesOf(page, 'Version')[0], '1.0')
    assert.equal(valuesOf(page, 'NormalizedVersion')[4], '3.0.0-RC1')
    assert.match(page, /<d:IsApproved m:type="Edm.Boolean">true</)
  })

  it('download counts record no new listing, and a change on a later page is seen', async () => {
    await get(LATEST)
    const { number } = fleet.ledger.state.head
    await get(LATEST)
    assert.equal(fleet.ledger.state.head.number, number)
    upstream.answer(FIND, (request, response) => {
      const next = `<link rel="next" href="http://inner.test/FindPackagesById?id='git'&amp;$skip=4"/>`
      if (request.headers['if-none-match']) response.writeHead(304).end()
      else response.writeHead(200, { etag: '"same"' }).end(feedOf([oldest], upstream.url, upstream.packages, next))
    })
    assert.deepEqual(valuesOf(await text(LATEST), 'Version'), ['1.0'])
    upstream.packages.push({ id: 'Git', version: '4.0.0' })
    assert.deepEqual(valuesOf(await text(LATEST), 'Version'), ['4.0.0'])
  })

  it("the latest version is the upstream's latest that the rules allow, also at a node that is cut off", async () => {
    // PowerShell's gallery gives an unlisted version its real date.
    upstream.packages.push({
      id: 'Git',
      version: '9.0.0',
      isUnlisted: true,
      fields: { Published: '2020-01-01T00:00:00' },
    })
    assert.deepEqual(valuesOf(await text(LATEST), 'Version'), ['2.0.0'])
    await mirror({ rules: { ...NO_RULES, blocked: [{ name: 'git', versions: '2.0.0', reason: 'broken' }] } })
    assert.match((await get('v2/package/Git')).headers.get('location') ?? '', /\/v2\/package\/git\/1\.2\.0\.20200101$/)
    assert.equal((await get('package/Git/2.0.0')).status, 403)
    fleet.cutOff = true
    assert.deepEqual(valuesOf(await text(LATEST), 'Version'), ['1.2.0.20200101'])
  })

  it('a package with another hash than its entry is not stored', async () => {
    oldest.fields = { PackageHash: Buffer.alloc(32).toString('base64'), PackageHashAlgorithm: 'SHA256' }
    assert.equal((await get('v2/package/git/1.0')).status, 502)
    assert.equal((await get('v2/package/git/1.1')).status, 200)
  })

  it('a feed whose pages fail or go in a circle is an error, not a short list', async () => {
    const first = (link: string) =>
      bytes(Buffer.from(feedOf([oldest], upstream.url, [], `<link rel="next" href="${link}"/>`)))
    for (const link of [upstream.url.replace('/api/v2/', FIND.replace('&', '&amp;')), 'Unknown()']) {
      upstream.answer(FIND, first(link))
      assert.equal((await get('v3/package/git/index.json')).status, 502, link)
    }
  })

  it('links of an https feed that say http are followed with https', () => {
    const document = new URL('https://feed.test/api/v2/FindPackagesById()')
    assert.equal(feedLink(document, 'http://feed.test/api/v2/x?a')?.href, 'https://feed.test/api/v2/x?a')
    assert.equal(feedLink(document, 'http://other.test/x'), undefined)
  })

  it('a list of the latest versions has a package whose newest version is a prerelease', async () => {
    for (const query of [
      'Packages()?$filter=IsLatestVersion',
      "Packages()?$filter=substringof('git',tolower(Id)) and IsLatestVersion eq true",
      "Search()?$filter=IsLatestVersion&searchTerm='git'&includePrerelease=true",
    ])
      assert.deepEqual(valuesOf(await text(`v2/${query}`), 'Version'), ['2.0.0'], query)
    assert.deepEqual(valuesOf(await text('v2/Packages()?$filter=IsAbsoluteLatestVersion'), 'Version'), ['3.0.0-RC1'])
  })

  it('a virtual repository mixes upstreams of both versions, in lists and in searches', async (t) => {
    const advised = [{ advisoryUrl: 'https://advisories.test/1', severity: '2' }]
    const modern = await gallery([
      { id: 'GitSharp', version: '1.0.0', fields: { description: 'an \u001b escape', vulnerabilities: advised } },
    ])
    t.after(() => modern.close())
    for (const id of ['git-lfs', 'gitea', 'gitk']) upstream.packages.push({ id, version: '1.0.0' })
    await fleet.repository('modern', 'nuget', { type: 'remote', upstream: `${modern.url}index.json` })
    await fleet.repository('all', 'nuget', { type: 'virtual', members: ['mirror', 'modern'] })
    const ids = ['Git', 'git-lfs', 'gitea', 'gitk', 'GitSharp']
    const { data } = JSON.parse(await text('v3/search?q=git', 'all'))
    assert.deepEqual(
      data.map(({ id }: GalleryPackage) => id),
      ids,
    )
    assert.deepEqual(valuesOf(await text("v2/Search()?$filter=IsLatestVersion&searchTerm='git'", 'all'), 'Id'), ids)
    const page = await text("v2/FindPackagesById()?id='gitsharp'", 'all')
    assert.equal(parseXml(Buffer.from(page), { elements: 1000, depth: 10 }).name, 'feed')
    assert.deepEqual(
      JSON.parse(await text('v3/registration/gitsharp/1.0.0.json', 'all')).catalogEntry.vulnerabilities,
      advised,
    )
    assert.deepEqual(Object.keys(JSON.parse(await text('v3/vulnerabilities/all.json', 'all'))), ['gitsharp'])
  })

  it('the check approves a feed that Cairn can read, at any address, and no other', async (t) => {
    const [real, plain] = [
      await testFleet({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'] } }),
      await feed([oldest], 'nuget/'),
    ]
    t.after(() => Promise.all([real.close(), plain.close()]))
    const check = async (key: string, url: string) => {
      await real.api('POST', '/api/v1/repositories', {
        key,
        format: 'nuget',
        repo_type: 'remote',
        upstream_url: url,
        is_public: true,
      })
      return JSON.stringify(await real.api('POST', `/api/v1/upstreams/${key}/check`))
    }
    assert.match(await check('choco', upstream.url), /Cairn can read its \$metadata/)
    assert.match(await check('plain', plain.url), /Cairn can read its \$metadata/)
    assert.equal((await fetch(`${real.primaryUrl}/repository/plain/v2/package/git/1.0`)).status, 200)
    upstream.answer('/api/v2/$metadata', status(404))
    assert.doesNotMatch(await check('broken', upstream.url), /Cairn can read/)
  })
})
