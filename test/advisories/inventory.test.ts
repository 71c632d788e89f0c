/** Who-uses and SBOMs read one inventory, of packages as well as images. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { goProgram } from '../support/installed-files.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { zip } from '../support/zip-writer.js'

const LOGS = zip([{ name: 'META-INF/maven/org.acme/logs/pom.properties', content: 'version=2.1\n' }])
const BEANS = zip([{ name: 'META-INF/MANIFEST.MF', content: 'Implementation-Title: beans\n' }])
const PASSWORD = 'a long enough password'
const DORA = `Basic ${Buffer.from(`dora:${PASSWORD}`).toString('base64')}`
const SHOP = 'repositories/apps/version/sbom?package=org.acme:shop&version=1.0'

describe('the inventory of packages', () => {
  let database: TestDatabase
  let fleet: TestFleet
  const send = (method: string, path: string, body: Buffer | null = null, authorization = fleet.admin) =>
    fetch(fleet.primaryUrl + path, { method, headers: { authorization }, body })
  const put = async (path: string, body: Buffer) => assert.ok((await send('PUT', `/repository/${path}`, body)).ok)
  const get = async (path: string, as?: string) => (await send('GET', `/api/v1/${path}`, null, as)).text()
  const rows = async (query: string) => (await database.pool.query(query)).rows
  const holders = async (key: string) =>
    (await rows(`select package from ingredient where kind = 'contains' and key = '${key}'`)).map((row) => row.package)

  before(async () => {
    database = await testDatabase()
    fleet = await testFleet({ primary: { databaseUrl: database.url, readImages: false } })
    await fleet.api('POST', '/api/v1/users', { username: 'dora', password: PASSWORD })
    await fleet.api('POST', '/api/v1/repositories', { key: 'apps', format: 'maven', is_public: true })
    await fleet.api('POST', '/api/v1/repositories', { key: 'secret', format: 'maven' })
    await fleet.api('POST', '/api/v1/repositories', { key: 'tools', format: 'generic' })
    const libraries = [
      { name: 'WEB-INF/lib/logs-2.1.jar', content: LOGS },
      { name: 'WEB-INF/lib/beans-5.3.jar', content: BEANS },
    ]
    await put('apps/org/acme/shop/1.0/shop-1.0.war', zip(libraries))
    await put('tools/tool', goProgram(['dep\tgo.example/text\tv0.3.0\th1:x']))
    await put('tools/cut.jar', LOGS.subarray(0, 60))
    await fleet.stopPrimary()
    await fleet.startPrimary({ readImages: true })
  })
  after(async () => {
    await fleet?.close().catch(() => undefined)
    await database?.close().catch(() => undefined)
  })

  it('versions that were stored while reading was off are read later, and their gaps are kept', async () => {
    await until(async () => (await holders('go go.example/text')).length === 1)
    await until(async () => (await rows('select from unread_image where problem is null')).length === 0)
    assert.deepEqual(await holders('maven org.acme:logs'), ['org.acme:shop'])
    const [unread, ...others] = await rows('select gaps from unread_image')
    assert.match(unread.gaps, /cut\.jar is damaged/)
    assert.deepEqual(others, [])
  })

  it('the SBOM of a package has its inventory and its gaps, but not the package itself', async () => {
    const { components } = JSON.parse(await get(SHOP)) as { components: { name: string }[] }
    assert.deepEqual(
      components.map(({ name }) => name),
      ['beans', 'org.acme:logs'],
    )
    assert.match(await get('repositories/tools/version/sbom?package=cut.jar'), /cairn:incomplete.*cut\.jar is damaged/)
  })

  it('a jar without a POM is named when its bytes arrive, but only to those who may see them', async () => {
    await put('secret/org/hidden/beans/5.3/beans-5.3.jar', BEANS)
    assert.match(await get(SHOP), /pkg:maven\/org\.hidden\/beans@5\.3/)
    assert.doesNotMatch(await get(SHOP, DORA), /hidden/)
    await until(async () => (await holders('maven org.hidden:beans')).length === 1)
    const certainties = async (name: string, as?: string) => {
      const uses = whoUsesShape.parse(JSON.parse(await get(`who-uses?q=${name}@5.3`, as)))
      return uses.containing_packages.map(({ is_certain }) => is_certain)
    }
    assert.deepEqual([await certainties('org.hidden:beans'), await certainties('org.other:beans')], [[true], []])
    for (const name of ['org.hidden:beans', 'org.other:beans']) assert.deepEqual(await certainties(name, DORA), [false])
  })

  it('an SBOM in UTF-16 can be attached, and the error for a malformed one names the place', async () => {
    const attach = (body: Buffer) => send('POST', `/api/v1/${SHOP.replace('sbom?', 'sboms?')}`, body)
    const text = '{"bomFormat": "CycloneDX",\n"specVersion": "1.6"}'
    assert.ok((await attach(Buffer.from(`\uFEFF${text}`, 'utf16le'))).ok)
    assert.match(await (await attach(Buffer.from(text.replace('}', ',}')))).text(), /not JSON \(line 2, column 22\)/)
  })
})
