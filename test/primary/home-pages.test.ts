/** The home page, the search and the operators' page of a real primary, and the figures behind them. */
import assert from 'node:assert/strict'
import { statfs } from 'node:fs/promises'
import { after, before, describe, it } from 'node:test'
import { diskShape } from '../../protocol/rest/shapes/disk.js'
import { foundPackageList } from '../../protocol/rest/shapes/search.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { newDatabase } from '../support/shared-postgres.js'
import { generateUsageHistory } from '../support/usage-history.js'

const PACKAGES = [
  ['web', 'grid', 'MIT', 3],
  ['web', 'grid-theme', 'MIT OR Apache-2.0', 1],
  ['web', 'data-grid', 'MIT', 0],
  ['secret', 'grid-keys', 'MIT', 5],
] as const

describe('the home pages and the search', () => {
  let fleet: TestFleet
  let admin: ConsoleSession
  let databaseUrl: string
  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail()
    fleet = await testFleet({ nodes: 1, primary: { databaseUrl } })
    for (const key of ['web', 'secret'])
      await fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format: 'npm',
        repo_type: 'local',
        is_public: key === 'web',
      })
    for (const [key, name, license, downloads] of PACKAGES) {
      await fleet.api('PUT', `/repository/${key}/${name}`, publishDocument({ name, version: '1.0.0', license }))
      const url = `${fleet.primaryUrl}/repository/${key}/${name}/-/${name}-1.0.0.tgz`
      for (let i = 0; i < downloads; i++)
        await (await fetch(url, { headers: { authorization: fleet.admin } })).arrayBuffer()
    }
    admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const found = async () => foundPackageList.parse(await fleet.api('GET', '/api/v1/search/packages?q=grid'))
    await until(async () => (await found()).items.length === PACKAGES.length)
  })
  after(() => fleet?.close())

  const visit = async (path: string, url = fleet.primaryUrl) => (await fetch(url + path)).text()
  const search = async (query: string) =>
    foundPackageList.parse(JSON.parse(await visit(`/api/v1/search/packages?${query}`)))

  it('a search counts all that the visitor may see, however short its page is', async () => {
    const counts = {
      total: 3,
      is_exact: true,
      format: [{ value: 'npm', count: 3 }],
      repository: [{ value: 'web', count: 3 }],
      licence: [
        { value: 'MIT', count: 2 },
        { value: 'MIT OR Apache-2.0', count: 1 },
      ],
    }
    for (const limit of [1, 3, 50]) assert.deepEqual((await search(`q=grid&counts=true&limit=${limit}`)).counts, counts)
    assert.equal((await search('q=grid@2.0.0&counts=true')).counts?.total, 0)
    assert.equal((await search('q=gridtheme&counts=true&limit=1')).counts?.total, 1)
    assert.match((await admin.get('/search?q=grid')).text, /4 packages/)
  })

  it('a licence beside the results leads to the packages that it counts', async () => {
    const link =
      /href="(\/search\?[^"]*licence=MIT\+OR[^"]*)"/.exec(await visit('/search?q=grid'))?.[1] ?? assert.fail()
    const text = await visit(link.replaceAll('&#38;', '&'))
    assert.ok(text.includes('1 package<') && text.includes('<mark>grid</mark>-theme'), text)
  })

  it('a search can list the newest packages first, page by page', async () => {
    const first = await search('q=grid&sort=newest&limit=2')
    const second = await search(`q=grid&sort=newest&limit=2&after=${encodeURIComponent(first.next ?? '')}`)
    const times = [...first.items, ...second.items].map(({ published_at }) => published_at ?? '')
    assert.equal(times.length, 3)
    assert.deepEqual(times, times.toSorted().toReversed())
  })

  it('the home page shows popular packages, except for private and blocked ones', async () => {
    const popular = (text: string) =>
      [...text.matchAll(/([\w-]+)<\/a><small class="about">.*?(\d+) downloads?/g)].map(
        ([, name, count]) => `${name} ${count}`,
      )
    // Asking for statistics writes the counts that are still in memory.
    await fleet.api('GET', '/api/v1/repositories/web/statistics')
    await until(async () => popular((await admin.get('/')).text).length === 3)
    assert.deepEqual(popular((await admin.get('/')).text), ['grid-keys 5', 'grid 3', 'grid-theme 1'])
    assert.deepEqual(popular(await visit('/')), ['grid 3', 'grid-theme 1'])
    await fleet.api('PATCH', '/api/v1/repositories/web', { blocked: [{ name: 'grid-theme', reason: 'ugly' }] })
    assert.deepEqual(popular(await visit('/')), ['grid 3'])
    await fleet.api('PATCH', '/api/v1/repositories/web', { blocked: [] })
  })

  it('the search and the home page show a name with the capitals that its author wrote', async () => {
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'net',
      format: 'nuget',
      repo_type: 'local',
      is_public: true,
    })
    const body = packageOf({ id: 'Acme.SqlServer', version: '1.0.0' })
    const url = `${fleet.primaryUrl}/api/v1/repositories/net/upload/a.nupkg`
    assert.ok((await fetch(url, { method: 'PUT', body, headers: { authorization: fleet.admin } })).ok)
    assert.match(await visit('/'), />Acme\.SqlServer<\/a> 1\.0\.0/)
    await untilDespiteErrors(async () => (await visit('/search?q=sqlserver')).includes('Acme.<mark>SqlServer</mark>'))
  })

  it('the audit trail finds a block by the name of its package', async () => {
    await fleet.api('PATCH', '/api/v1/repositories/secret', {
      blocked: [{ name: 'grid-keys', versions: '9', reason: 'x' }],
    })
    assert.match((await admin.get('/admin/audit?subject=grid-keys')).text, / blocked grid-keys 9 in secret/)
  })

  it('Connect leads from a local repository to the virtual one that includes it', async () => {
    assert.doesNotMatch(await visit('/browse/web/connect'), /connect to all/)
    const all = { key: 'all', name: 'all', format: 'npm', repo_type: 'virtual', members: ['web'], is_public: true }
    await fleet.api('POST', '/api/v1/repositories', all)
    assert.match(await visit('/browse/web/connect'), /href="\/browse\/all\/connect">connect to all/)
  })

  it('the home page of a node shows what is new', async () => {
    await untilDespiteErrors(async () => (await visit('/', fleet.nodeUrls[0])).includes('>data-grid</a> 1.0.0'))
    assert.doesNotMatch(await visit('/', fleet.nodeUrls[0]), /grid-keys/)
  })

  it('operators are warned when the disk will be full within a month', async () => {
    const disk = async () => diskShape.parse(await fleet.api('GET', '/api/v1/disk'))
    const { blocks, bsize } = await statfs(fleet.dir)
    assert.equal((await disk()).total_bytes, blocks * bsize)
    await generateUsageHistory(fleet, databaseUrl, { days: 7, diskFullInDays: 4 })
    const days = (Date.parse((await disk()).full_at ?? '') - Date.now()) / 86_400_000
    assert.ok(days > 2 && days < 8, String(days))
    for (const path of ['/', '/admin/operations'])
      assert.match((await admin.get(path)).text, /The disk will be full in \d\sdays/)
    assert.doesNotMatch(await visit('/'), /The disk/)
  })
})
