/** What the script for all repositories leaves out: long lists in pages, removals by administrators, and questions to upstreams. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { PackageEntry } from '../../../formats/nuget/entry.js'
import { notesAfter, writeNotes } from '../../../formats/nuget/notes.js'
import { nuget } from '../../../formats/nuget.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { type PackageDraft, PUSH_TYPE, packageOf, pushForm } from '../../support/nuget-package.js'
import { ORIGIN } from '../../support/request.js'
import { bytes, forbiddenUpstream, type ScriptedUpstream, scriptedUpstream, status } from '../../support/upstream.js'

interface Registration {
  items: {
    '@id': string
    lower: string
    upper: string
    count: number
    items?: { catalogEntry: { version: string } }[]
  }[]
}

describe('NuGet repositories', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  let authorization: string
  const get = async (path: string) => {
    const reply = await fleet.client('primary')(path.startsWith('http') ? path : `${ORIGIN}/repository/${path}`)
    return { status: reply.status, document: (await reply.json()) as Record<string, unknown> }
  }

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    authorization = `Bearer ${await fleet.token('ann')}`
    await fleet.repository('hosted', 'nuget')
    await fleet.repository('far', 'nuget', { type: 'remote', upstream: `${upstream.url}v3/index.json` })
    const resources = Object.entries({
      'RegistrationsBaseUrl/3.6.0': 'registration/',
      'PackageBaseAddress/3.0.0': 'content/',
      'SearchQueryService/3.5.0': 'query?a=b',
      'VulnerabilityInfo/6.7.0': 'vulnerabilities',
    }).map(([type, path]) => ({ '@id': upstream.url + path, '@type': type }))
    answer('/v3/index.json', { version: '3.0.0', resources })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  const answer = (path: string, document: object) =>
    upstream.answer(path, bytes(Buffer.from(JSON.stringify(document)), { 'content-type': 'application/json' }))

  const send = (bytes: Uint8Array, address = 'repository/hosted/v3/publish') =>
    fleet.client('primary')(`${ORIGIN}/${address}`, {
      method: 'PUT',
      headers: { authorization, 'content-type': PUSH_TYPE },
      body: pushForm(bytes),
    })
  const push = async (draft: PackageDraft) => {
    const reply = await send(packageOf(draft))
    assert.equal(reply.status, 201, await reply.text())
  }
  const statusOf = async (path: string, side: 'primary' | 'node' = 'primary') =>
    (await fleet.client(side)(`${ORIGIN}/${path}`)).status

  it('divide long registrations into pages, and read those of upstreams', async () => {
    const entry = { id: 'Long', listed: true, tags: [], packageTypes: [], dependencyGroups: [] }
    const steps = Array.from({ length: 130 }, (_, i): Step => {
      const version = `1.${i}.0`
      const meta = JSON.stringify({ ...entry, version })
      const manifest = { package: 'long', version, files: [], meta, publishedAt: '2026-01-01T00:00:00.000Z' }
      return { kind: 'publish', manifest }
    })
    await fleet.ledger.commit({ scope: 'scope-of-hosted', steps, by: 'test' })
    const { items } = (await get('hosted/v3/registration/long/index.json')).document as unknown as Registration
    assert.deepEqual(
      items.map(({ lower, upper, count }) => [lower, upper, count]),
      [
        ['1.0.0', '1.63.0', 64],
        ['1.64.0', '1.127.0', 64],
        ['1.128.0', '1.129.0', 2],
      ],
    )
    assert.ok(items.every((page) => page.items === undefined))
    const pages = await Promise.all(items.map(async (page) => (await get(page['@id'])).document))
    for (const [i, page] of pages.entries()) {
      const path = `/registration/long/page-${i}`
      answer(path, page)
      Object.assign(items[i] ?? {}, { '@id': `${upstream.url}${path.slice(1)}` })
    }
    answer('/registration/long/index.json', { items })
    const { versions } = (await get('far/v3/package/long/index.json')).document as { versions: string[] }
    assert.equal(versions.length, 130)
    assert.equal(versions.at(-1), '1.129.0')
  })

  it('do not read pages at other hosts', async (t) => {
    const other = await forbiddenUpstream()
    t.after(() => other.close())
    answer('/registration/long/index.json', { items: [{ '@id': `${other.url}page` }] })
    assert.equal((await get('far/v3/package/long/index.json')).status, 502)
    assert.deepEqual(other.asked, [])
  })

  it('forget a removed version in searches, and remember it when it is restored', async () => {
    const record = fleet.ledger.state.repository('hosted') ?? assert.fail()
    const repository = fleet.primary.repository(record, fleet.gate.anonymous)
    const commit = (steps: Step[] = []) => fleet.ledger.commit({ scope: record.scope, steps, by: 'test' })
    const hits = async () => (await get('hosted/v3/search?q=better&prerelease=true')).document.totalHits
    await push({ id: 'Moss', version: '1.0.0', description: 'Good' })
    await push({ id: 'Moss', version: '2.0.0-beta', description: 'Better' })
    assert.equal(await hits(), 1)
    const file = (await repository.file('moss/2.0.0-beta/moss.2.0.0-beta.nupkg')) ?? assert.fail()
    const version = { package: 'moss', version: '2.0.0-beta' }
    await commit([...((await nuget.removedWith?.(repository, file)) ?? []), { kind: 'remove', ...version }])
    assert.equal(await hits(), 0)
    await commit([...((await nuget.restoredWith?.(repository, file)) ?? []), { kind: 'restore', ...version }])
    assert.equal(await hits(), 1)
  })

  it('hold back new versions of an upstream, and block a licence', async () => {
    const leaf = (version: string, published: string, licenseExpression: string) => ({
      catalogEntry: { id: 'Moss', version, published, licenseExpression },
    })
    const items = [
      leaf('1.0.0', '2025-01-01', 'MIT'),
      leaf('1.1.0', '2025-12-31', 'MIT'),
      leaf('0.9.0', '2024-01-01', 'X'),
    ]
    answer('/registration/moss/index.json', { items: [{ items }] })
    await fleet.repository('slow', 'nuget', {
      type: 'remote',
      upstream: `${upstream.url}v3/index.json`,
      rules: {
        cooldownDays: 7,
        cooldownExceptions: [],
        reservedNames: [],
        mergedNames: [],
        blocked: [{ name: 'MOSS', licence: 'X', reason: 'nobody knows it' }],
      },
    })
    assert.deepEqual((await get('slow/v3/package/moss/index.json')).document, { versions: ['1.0.0'] })
    for (const [version, reason] of [
      ['1.1.0', /may be used from 2026-01-07/],
      ['0.9.0', /nobody knows it/],
    ] as const) {
      const refused = await get(`slow/v3/package/moss/${version}/moss.${version}.nupkg`)
      assert.equal(refused.status, 403)
      assert.match(String(refused.document.detail), reason)
    }
  })

  it('search upstreams, with links to themselves', async () => {
    const found = {
      '@id': 'https://other.test/x',
      id: 'Moss',
      version: '1.0.0',
      versions: [{ '@id': 'y', version: '1.0.0' }],
    }
    answer('/query?a=b&q=moss&skip=0&take=20&prerelease=false', { totalHits: 7, data: [found] })
    const { totalHits, data } = (await get('far/v3/search?q=moss')).document
    const url = `${ORIGIN}/repository/far/v3/registration-semver1/moss`
    assert.equal(totalHits, 7)
    assert.doesNotMatch(JSON.stringify(data), /other\.test/)
    assert.match(JSON.stringify(data), new RegExp(`"registration":"${url}/index.json"`))
  })

  it('tell what upstreams know of vulnerabilities, and fail when these do not answer', async () => {
    const known = { moss: [{ severity: 2, url: 'https://advisories.test/1', versions: '(, 2.0.0)' }] }
    const page = { '@name': 'base', '@id': `${upstream.url}base`, '@updated': '2026-01-01T00:00:00Z' }
    answer('/vulnerabilities', [page])
    answer('/base', known)
    const url = `${ORIGIN}/repository/far/v3/vulnerabilities/all.json`
    const [own] = (await get('far/v3/vulnerabilities/index.json')).document as unknown as [typeof page]
    assert.deepEqual(own, { '@name': 'all', '@id': url, '@updated': page['@updated'] })
    assert.deepEqual((await get(url)).document, known)
    for (const code of [404, 500]) {
      upstream.answer('/base', status(code))
      assert.ok((await get(url)).status >= 500)
    }
  })

  it('offer vulnerabilities only where an upstream tells them', async () => {
    await fleet.repository('own', 'nuget', { type: 'virtual', members: ['hosted'] })
    await fleet.repository('both', 'nuget', { type: 'virtual', members: ['own', 'far'] })
    answer('/silent/index.json', { version: '3.0.0', resources: [] })
    await fleet.repository('silent', 'nuget', { type: 'remote', upstream: `${upstream.url}silent/index.json` })
    answer('/vulnerabilities', [])
    for (const side of ['primary', 'node'] as const)
      for (const [key, isOffered] of Object.entries({
        hosted: false,
        own: false,
        silent: false,
        far: true,
        both: true,
      })) {
        const index = await (await fleet.client(side)(`${ORIGIN}/repository/${key}/v3/index.json`)).text()
        assert.equal(index.includes('VulnerabilityInfo'), isOffered, `${key}, ${side}`)
        for (const page of ['index', 'all'])
          assert.equal(await statusOf(`repository/${key}/v3/vulnerabilities/${page}.json`, side), isOffered ? 200 : 404)
      }
    await fleet.catalogue.settled()
    const listed = await fleet.ledger.state.packages('scope-of-far', { limit: 10, withListed: true })
    assert.deepEqual([listed, fleet.failures], [[], []], 'the service index of the upstream is no package')
    fleet.cutOff = true
    const index = await (await fleet.client('node')(`${ORIGIN}/repository/both/v3/index.json`)).text()
    assert.match(index, /VulnerabilityInfo/)
    const reply = await fleet.client('node')(`${ORIGIN}/repository/both/v3/vulnerabilities/index.json`)
    assert.equal(reply.status, 503)
    assert.ok(Number(reply.headers.get('retry-after')) <= 1, 'a restore waits for it')
  })

  it('accept packages that hold a file twice with the same bytes, as early ones of .NET do', async () => {
    const icon = { name: 'icon.png', content: 'icon' }
    const twice = packageOf({ id: 'Twice', version: '1.0.0' }, [icon, icon])
    assert.equal((await send(twice)).status, 201)
    const [hash] = [createHash('sha512').update(twice).digest('base64')]
    const record = fleet.ledger.state.repository('hosted') ?? assert.fail()
    const repository = fleet.primary.repository(record, fleet.gate.anonymous)
    const path = 'twice/1.0.0/twice.1.0.0.nupkg'
    const file = (await repository.file(path)) ?? assert.fail()
    assert.equal(await nuget.lock?.sum?.(repository, { path, file }, AbortSignal.timeout(60_000)), `nuget:${hash}`)
    const other = packageOf({ id: 'Twice', version: '2.0.0' }, [icon, { ...icon, content: 'else' }])
    const refused = await send(other)
    assert.deepEqual([refused.status, /two different files with one name/.test(await refused.text())], [400, true])
  })

  it('NuGet packages are found at the addresses that other registries have', async () => {
    await push({ id: 'Moss', version: '1.0.0' })
    const indexes = [
      'repository/hosted/index.json',
      'artifactory/api/nuget/v3/hosted',
      'artifactory/api/nuget/v3/hosted/index.json',
    ]
    for (const address of indexes) {
      const { resources } = (await get(`${ORIGIN}/${address}`)).document as { resources: Record<string, string>[] }
      const content = resources.find((one) => one['@type'] === 'PackageBaseAddress/3.0.0')?.['@id'] ?? assert.fail()
      assert.ok(content.startsWith(`${ORIGIN}/${address.replace('/index.json', '')}/`), content)
      assert.deepEqual((await get(`${content}moss/index.json`)).document, { versions: ['1.0.0'] })
    }
    for (const base of ['artifactory/api/nuget/hosted', 'repository/hosted', 'repository/hosted/v2'])
      for (const path of [
        "FindPackagesById()?id='Moss'",
        "Packages(Id='Moss',Version='1.0.0')",
        'Download/Moss/1.0.0',
        '$metadata',
        '',
      ])
        assert.equal(await statusOf(`${base}/${path}`), 200, `${base}/${path}`)
    for (const [i, address] of ['repository/hosted/', 'repository/hosted', 'artifactory/api/nuget/hosted'].entries())
      assert.equal((await send(packageOf({ id: 'Moss', version: `2.${i}.0` }), address)).status, 201, address)
    await fleet.repository('v3', 'nuget')
    for (const path of ['v3/index.json', 'v2/$metadata'])
      assert.equal(await statusOf(`artifactory/api/nuget/v3/${path}`), 200)
  })

  it('list as many packages as PSResourceGet asks for, which ignores the link to the next page', async () => {
    const entry = { version: '1.0.0', listed: true, tags: [], packageTypes: [], dependencyGroups: [] }
    const steps = Array.from({ length: 130 }, (_, i): Step[] => {
      const id = `Many.${i}`
      const manifest = {
        package: id.toLowerCase(),
        version: '1.0.0',
        files: [],
        publishedAt: '2026-01-01T00:00:00.000Z',
      }
      const notes = notesAfter(undefined, { ...entry, id } as unknown as PackageEntry)
      return [
        { kind: 'publish', manifest: { ...manifest, meta: JSON.stringify({ ...entry, id }) } },
        { kind: 'amend', package: id.toLowerCase(), version: null, meta: writeNotes(notes) },
      ]
    })
    await fleet.ledger.commit({ scope: 'scope-of-hosted', steps: steps.flat(), by: 'test' })
    const reply = await fleet.client('primary')(
      `${ORIGIN}/repository/hosted/v2/Packages()?$top=6000&$inlinecount=allpages`,
    )
    const feed = await reply.text()
    assert.deepEqual(
      [feed.match(/<entry>/g)?.length, /<m:count>130</.test(feed), /rel="next"/.test(feed)],
      [130, true, false],
    )
  })
})
