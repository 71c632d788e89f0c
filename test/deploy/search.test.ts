/** `cairn search`, at a primary and at a node. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { cairn } from './scripted.js'

describe('`cairn search`', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    for (const [key, name] of [
      ['open', 'left-pad'],
      ['closed', 'left-secret'],
    ] as const) {
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'npm', is_public: key === 'open' })
      await fleet.api('PUT', `/repository/${key}/${name}`, publishDocument({ name, version: '1.3.0' }))
    }
    const manifest = { name: 'shop', version: '1.0.0', dependencies: { 'log4js-core': '^1.0.0' } }
    await fleet.api('PUT', '/repository/closed/shop', publishDocument(manifest))
    await fleet.settled()
  })
  after(() => fleet?.close())

  const search = (line: string, url = fleet.primaryUrl, token = fleet.admin.replace('Bearer ', '')) =>
    cairn(['search', ...line.split(' '), '--url', url], {
      folder: fleet.dir,
      environment: token ? { CAIRN_TOKEN: token } : {},
    })

  it('the search finds a package despite a typing error, at the primary and at a node', async () => {
    for (const url of [fleet.primaryUrl, ...fleet.nodeUrls])
      assert.match((await search('lefft-pad', url)).out, /^PACKAGE .*\nleft-pad +1\.3\.0 +npm +open\b.*\n$/)
  })

  it('the search prints JSON, and lists only what the caller may see', async () => {
    const names = async (...args: Parameters<typeof search>) =>
      JSON.parse((await search(...args)).out).items.map((one: { package: string }) => one.package)
    assert.deepEqual(await names('left --json'), ['left-pad', 'left-secret'])
    assert.deepEqual(await names('left --json', fleet.primaryUrl, ''), ['left-pad'])
    assert.deepEqual(await names('left 1.3.0 --json --repository closed --format JavaScript'), ['left-secret'])
  })

  it('the search says when it found nothing, when more match, and that it does not know advisories', async () => {
    assert.deepEqual(await search('zebra'), { code: 0, out: '', err: 'No package that you may see matches zebra.\n' })
    assert.match((await search('left --limit 1')).err, /^More packages match/)
    assert.match((await search('CVE-2021-44228')).err, /^This search does not look at advisories/)
  })

  it('a search that finds nothing names the packages that are in use without being stored, but not to anonymous', async () => {
    const none = 'No package that you may see matches log4js.\n'
    assert.deepEqual(await search('log4js'), {
      code: 0,
      out: '',
      err: `${none}In use: log4js-core (needed by shop). \`cairn who-uses log4js-core\` tells more.\n`,
    })
    assert.deepEqual(await search('log4js', fleet.primaryUrl, ''), { code: 0, out: '', err: none })
  })

  it('a misspelled repository or format is an error, and no empty result', async () => {
    assert.equal((await search('left --repository opne')).code, 3)
    assert.match((await search('left --format nmp')).err, /has the format nmp/)
  })
})
