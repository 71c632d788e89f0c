/** Rules in a fleet: those of the registry and of projects, the list of the rules in force, the mode that only reports, and licences. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { refusalList, ruleList, ruleReportShape, ruleShape } from '../../protocol/rest/shapes/rules.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { installing, pluginSource } from '../support/plugin.js'
import { currentAnswer, untilCurrent } from './current.js'
import { affected, downloadNpm, imported, osv, publishNpm, rated } from './osv.js'

const PASSWORD = 'a password of the auditor, 2026'

describe('rules of the registry, of projects and of repositories', () => {
  let fleet: TestFleet
  let node: string
  let session: Awaited<ReturnType<typeof consoleSession>>

  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const command = async (...words: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    const { code, out, err } = await cairn(words, { folder: fleet.dir, environment })
    assert.equal(code, 0, err)
    return out
  }
  const create = (key: string, more: object = {}) =>
    api('POST', 'repositories', { key, format: 'npm', is_public: true, ...more })
  const remote = (key: string, more: object = {}) =>
    create(key, { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/outside/`, ...more })
  const add = async (kind: string, body: object) => ruleShape.parse(await api('POST', `rules/${kind}`, body))
  const rulesIn = async (key?: string) =>
    ruleList.parse(await api('GET', key === undefined ? 'rules' : `repositories/${key}/rules`)).items
  const report = async (id: string | null) => ruleReportShape.parse(await api('GET', `rules/${id}/report`))
  const get = async (key: string, name: string, version = '1.0.0') =>
    (await downloadNpm(fleet.primaryUrl, key, name, version)).slice(0, 3)
  const words = async (path: string) => (await session.get(path)).text.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    node = fleet.nodeUrls[0] ?? ''
    session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await api('POST', 'projects', { key: 'shop' })
    for (const key of ['outside', 'own']) await create(key)
    await remote('cache')
    await create('all', { repo_type: 'virtual', members: ['own', 'cache'] })
    for (const name of ['worm', 'young', 'holed', 'planted']) await publishNpm(fleet, 'outside', name, '1.0.0', '1.1.0')
    await publishNpm(fleet, 'own', 'worm', '1.0.0')
  })
  afterEach(async () => {
    for (const { id } of await rulesIn()) if (id !== null) await api('DELETE', `rules/${id}`)
    await api('PATCH', 'safeguards', { minimum_age_days: 0, nothing_newer_than: null })
  })
  after(() => fleet.close())

  it('a block everywhere is one rule, which later repositories and snapshots inherit, at nodes too', async () => {
    await api('POST', 'repositories/own/snapshots', { name: 'earlier' })
    await create('wheels', { format: 'pypi' })
    const { block_reach: reach } = whoUsesShape.parse(await currentAnswer(() => api('GET', 'who-uses?q=worm@1.0.0')))
    assert.deepEqual(reach?.repositories, ['cache', 'earlier', 'outside', 'own'])
    assert.match(await command('who-uses', 'worm@1.0.0', '--format', 'npm', '--block', 'Steals'), /made later/)
    await create('later')
    await publishNpm(fleet, 'later', 'worm', '1.0.0', '1.1.0')
    const blocks = (await rulesIn()).filter(({ kind }) => kind === 'block')
    assert.deepEqual(
      blocks.map(({ origin, repositories }) => [origin.kind, repositories.join()]),
      [['registry', 'cache,earlier,later,outside,own']],
    )
    for (const key of ['later', 'earlier', 'all'])
      await until(async () => /^403.*Steals/.test(await downloadNpm(node, key, 'worm', '1.0.0')))
    for (const key of ['later', 'own', 'outside'])
      assert.match(await downloadNpm(node, key, 'worm', '1.0.0'), new RegExp(`is blocked in ${key}:`))
    assert.equal(await get('later', 'worm', '1.1.0'), '200')
    await api('PATCH', 'repositories/later', { blocked: [{ name: 'other', reason: 'Ours' }] })
    await api('PATCH', 'repositories/later', { blocked: [] })
    assert.equal(await get('later', 'worm'), '403', "a repository's own list does not hold the registry's blocks")
  })

  it('a file of blocks is added whole or not at all, and adding it again changes nothing', async () => {
    await writeFile(
      join(fleet.dir, 'worm.txt'),
      '# The worm\r\nworm@1.1.0 # From the report\r\n\r\n@acme/young@>=1.0.0 <2.0.0\r\n',
    )
    const blocks = async () =>
      (await rulesIn()).flatMap(({ block }) => (block ? [`${block.name} ${block.versions}`] : []))
    const wrong = [{ name: 'worm' }, { name: 'young', versions: '^1.0' }].map((one) => ({ ...one, reason: 'Bad' }))
    await assert.rejects(api('POST', 'rules/block-list', { format: 'npm', blocks: wrong }), /block 2 \(young \^1\.0\)/)
    assert.deepEqual(await blocks(), [])
    const words = ['rule', 'block', '--file', 'worm.txt', '--format', 'npm', '--reason', 'Steals']
    assert.match(await command(...words), /The blocks of 2 lines are enforced in .*outside/)
    await command(...words)
    assert.deepEqual((await blocks()).sort(), ['@acme/young >=1.0.0 <2.0.0', 'worm 1.1.0'])
    assert.deepEqual([await get('outside', 'worm', '1.1.0'), await get('outside', 'worm')], ['403', '200'])
  })

  it('unblocking everywhere also removes equal blocks of repositories, and no others', async () => {
    const block = { name: 'worm', versions: '1.0.0', reason: 'Steals' }
    await api('PATCH', 'repositories/own', { blocked: [block, { name: 'other', reason: 'Ours' }] })
    await api('POST', 'who-uses/block', { q: 'worm@1.0.0', format: 'npm', reason: 'Steals' })
    await api('POST', 'who-uses/unblock', { q: 'worm@1.0.0', format: 'npm' })
    assert.deepEqual([await get('own', 'worm'), await get('outside', 'worm')], ['200', '200'])
    assert.deepEqual(
      (await rulesIn('own')).flatMap(({ block: left }) => left?.name ?? []),
      ['other'],
    )
  })

  it("removing the registry's block keeps a repository's equal block, and blocks that are added at once all stay", async () => {
    const block = { name: 'worm', versions: '1.0.0', reason: 'Steals' }
    const { id } = await add('blocks', { ...block, format: 'npm' })
    const names = ['worm', 'a', 'b', 'c', 'd']
    await Promise.all(names.map((name) => add('blocks', { ...block, name, repository: 'own' })))
    await api('DELETE', `rules/${id}`)
    assert.deepEqual([await get('own', 'worm'), await get('outside', 'worm')], ['403', '200'])
    assert.deepEqual((await rulesIn('own')).flatMap((rule) => rule.block?.name ?? []).sort(), names.sort())
  })

  it("a project's rules apply while a repository belongs to it, and end with the project", async () => {
    await api('POST', 'projects', { key: 'brief' })
    await command('rule', 'block', 'young', '--project', 'brief', '--format', 'npm', '--reason', 'Not here')
    await command('rule', 'reserve', 'planted', '--project', 'brief', '--format', 'npm')
    const statuses = async () => [await get('all', 'young'), await get('all', 'planted'), await get('cache', 'young')]
    await api('PATCH', 'repositories/all', { project: 'brief' })
    assert.deepEqual(await statuses(), ['403', '404', '200'])
    await api('PATCH', 'repositories/all', { project: null })
    assert.deepEqual(await statuses(), ['200', '200', '200'])
    await api('DELETE', 'projects/brief')
    assert.ok((await rulesIn()).every(({ origin }) => origin.kind !== 'project'))
  })

  it('the console says the reach of a block, and asks before it blocks every version of a name', async () => {
    await untilCurrent(fleet)
    const page = '/admin/who-uses?q=worm&format=npm'
    assert.match(
      await words(page),
      /rule of the registry\. It applies in .*own.* made later.*Block every version of worm/,
    )
    const form = { do: 'block', of: 'npm', q: 'worm', reason: 'Steals' }
    assert.match((await session.post(page, form)).text, /This blocks every version of worm/)
    assert.equal(await get('own', 'worm'), '200')
    await session.post(page, { ...form, sure: 'yes' })
    assert.equal(await get('own', 'worm'), '403')
  })

  it('the tab Rules names the rules of the registry, of members and of the source of a snapshot', async () => {
    await api('PATCH', 'safeguards', { minimum_age_days: 7 })
    await add('blocks', { name: 'holed', reason: 'Old', repository: 'cache' })
    await api('POST', 'repositories/cache/snapshots', { name: 'frozen' })
    const cache = await words('/browse/cache/rules')
    assert.match(cache, /wait 7 days\. From the registry/)
    assert.doesNotMatch(cache, /can be used at once|No version is blocked/)
    assert.match(await words('/browse/all/rules'), /any version of holed\. Old From the member cache/)
    assert.match(await words('/browse/frozen/rules'), /blocked when the snapshot was taken\. Old From the source cache/)
    assert.match(await command('rule', 'list', 'cache'), /the registry +enforced .*wait 7 days[\s\S]*Gap: No source/)
  })

  it('a plugin is a rule in force, unless it only reports', async () => {
    await api('POST', 'plugins', installing(pluginSource({ name: 'strict' }, 'export function validate() {}')))
    assert.doesNotMatch(await words('/browse/own/rules'), /need no review/)
    await api('PATCH', 'plugins/strict', { only_reports: true })
    assert.match(await words('/browse/own/rules'), /need no review\. only reports .*The plugin strict/)
    await api('DELETE', 'plugins/strict')
  })

  it('the auditor of a virtual repository does not learn the rules of its other members', async () => {
    await api('POST', 'users', { username: 'vera', password: PASSWORD })
    await api('POST', 'grants', { user: 'vera', repository: 'all', role: 'auditor' })
    await add('blocks', { name: 'secret-plan', reason: 'Ours', repository: 'own' })
    const authorization = `Basic ${Buffer.from(`vera:${PASSWORD}`).toString('base64')}`
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/repositories/all/rules`, { headers: { authorization } })
    assert.equal(reply.status, 200)
    assert.doesNotMatch(await reply.text(), /secret-plan/)
  })

  it('"Allow now" is neither offered nor accepted during an emergency stop, and allows the version afterwards', async () => {
    await api('PATCH', 'repositories/cache', { minimum_age_days: 3 })
    await api('PATCH', 'safeguards', { nothing_newer_than: '2020-01-01' })
    assert.equal(await get('cache', 'young'), '403')
    assert.doesNotMatch(await words('/browse/cache/withheld'), /Allow now/)
    const allow = () => session.post('/browse/cache/rules', { do: 'allow', of: 'young@1.0.0' })
    assert.match((await allow()).text, /would not allow young@1\.0\.0/)
    await api('PATCH', 'safeguards', { nothing_newer_than: null })
    assert.match(await words('/browse/cache/withheld'), /Allow now/)
    await allow()
    assert.equal(await get('cache', 'young'), '200')
    await api('PATCH', 'repositories/cache', { minimum_age_days: 0, minimum_age_exceptions: [] })
  })

  for (const [kind, rule, name, status] of [
    ['blocks', { name: 'young', versions: '1.1.0', reason: 'Bad', format: 'npm' }, 'young', '403'],
    ['blocks', { name: 'young', versions: '1.1.0', reason: 'Bad', repository: 'all' }, 'young', '403'],
    ['reserved-names', { name: 'plant*', format: 'npm' }, 'planted', '404'],
    ['reserved-names', { name: 'plant*', repository: 'cache' }, 'planted', '404'],
    ['minimum-age', { days: 7 }, 'young', '403'],
    ['minimum-age', { days: 7, repository: 'cache' }, 'young', '403'],
    ['advisories', { block_from: 'high' }, 'holed', '403'],
  ] as const)
    it(`${kind} of ${'repository' in rule ? rule.repository : 'the registry'} can only report, until one step enforces the rule`, async () => {
      if (kind === 'advisories')
        await imported(fleet, 'files', osv('TEST-1', affected('npm', 'holed', 'introduced:0'), rated('HIGH')))
      const { id } = await add(kind, { ...rule, only_reports: true })
      assert.equal(await get('all', name, '1.1.0'), '200')
      // A download is counted when its reply has ended, which the client may notice first.
      await until(async () => (await report(id)).items.some((one) => one.package === name && one.version === '1.1.0'))
      const { outcome, items } = await report(id)
      assert.equal(outcome, 'found')
      assert.ok(
        items.some((one) => `${one.repository} ${one.package}@${one.version}` === `cache ${name}@1.1.0`),
        JSON.stringify(items),
      )
      assert.ok(items.every((one) => one.package !== 'worm' || one.repository === 'cache'))
      assert.match(await words(`/admin/safeguards/rules/${id}`), /It would have refused \d+ version.*Enforce the rule/)
      assert.match(await command('rule', 'report', String(id)), new RegExp(`${name}@1.1.0 +cache`))
      await command('rule', 'enforce', String(id))
      assert.equal(await get('all', name, '1.1.0'), status)
      assert.ok((await rulesIn()).every((one) => !one.only_reports))
      await api('PATCH', 'repositories/cache', { minimum_age_days: 0 })
      await api('PATCH', 'advisory-policy', { block_from: 'malware' })
    })

  it('a report gives no all-clear where nothing was downloaded', async () => {
    await remote('unused')
    const outcomeIn = async (repository: string) =>
      (await report((await add('blocks', { name: 'none', reason: 'Bad', repository, only_reports: true })).id)).outcome
    await get('cache', 'young')
    assert.deepEqual([await outcomeIn('unused'), await outcomeIn('cache')], ['unknown', 'clean'])
  })

  it('what guards refuse at a node is counted at the primary, and the emergency stop is told from the minimum age', async () => {
    await publishNpm(fleet, 'outside', 'stopped', '1.0.0')
    assert.equal(await get('cache', 'stopped'), '200')
    await api('PATCH', 'safeguards', { nothing_newer_than: '2020-01-01' })
    // A node that lags behind would leave the refusal to the primary.
    await fleet.settled()
    assert.match(await downloadNpm(node, 'cache', 'stopped', '1.0.0'), /^403/)
    const counted = async () =>
      refusalList.parse(await api('GET', 'refusals')).items.filter((one) => one.package === 'stopped')
    await until(async () => (await counted()).length > 0)
    assert.deepEqual(
      (await counted()).map(({ rule, repository, version, count }) => [rule, repository, version, count]),
      [['freeze', 'cache', '1.0.0', 1]],
    )
    assert.match(await command('rule', 'stopped'), /^emergency stop +cache +stopped +1\.0\.0 +1 /m)
  })

  it('a new rule that can match nothing in its format is refused, for a repository and for the registry', async () => {
    for (const [format, block, sentence] of [
      ['go', { licence: 'GPL*' }, /does not know the licences of go/],
      ['oci', { name: 'shop', versions: '>=1.0' }, /names an image by its digest/],
      ['oci', { name: 'shop:1.4' }, /name and its versions separately/],
      ['generic', { name: 'a', versions: '1.0' }, /have no versions/],
      ['maven', { name: 'log4j-core' }, /GROUP:ARTIFACT/],
      ['maven', { name: 'a:b', versions: '[2.0,2.15)' }, /not a range of rules/],
      ['maven', { name: 'org.example:logger:2.14.1' }, /NAME@VERSIONS/],
      ['npm', { name: 'worm:1.0.0' }, /NAME@VERSIONS/],
      ['npm', { name: 'worm,1.0.0' }, /NAME@VERSIONS/],
      ['pypi', { name: '"worm"' }, /NAME@VERSIONS/],
      ['npm', { name: 'worm\u200b' }, /worm\? has an invisible character/],
      ['debian', { name: 'pkg:deb/debian/worm' }, /is a package URL/],
      ['pypi', { name: 'django==3.2' }, /name and its versions separately/],
    ] as const) {
      const rule = { ...block, reason: 'Bad' }
      await assert.rejects(add('blocks', { ...rule, format }), sentence)
      await assert.rejects(create('unfit', { format, blocked: [rule] }), sentence)
    }
  })

  it('a licence block judges the package itself, in any spelling, and says when it cannot', async () => {
    const publish = (name: string, license: string | undefined) => {
      const document = publishDocument({ name, version: '1.0.0', ...(license && { license }) })
      const versions = { '1.0.0': { ...Object.values(document.versions)[0], license: 'MIT' } }
      return fleet.api('PUT', `/repository/own/${name}`, { ...document, versions })
    }
    await publish('copyleft', 'GNU General Public License v3 or later (GPLv3+)')
    await publish('homemade', 'SEE LICENSE IN terms.txt')
    const { id } = await add('blocks', { licence: 'GPL-*', reason: 'Our lawyers say no' })
    assert.deepEqual([await get('all', 'copyleft'), await get('all', 'homemade')], ['403', '200'])
    assert.match(
      await command('explain', 'all', 'homemade@1.0.0'),
      /is not recognised, so the block of GPL-\* could not/,
    )
    assert.ok((await report(id)).unknown_licences.some((one) => one.package === 'homemade'))
    await create('modules', { format: 'go' })
    const gaps = (await rulesIn('modules')).find((rule) => rule.id === id)?.gaps
    assert.deepEqual(
      gaps?.map(({ kind }) => kind),
      ['cannot_match'],
    )
  })

  it('a Maven module inherits the licence of its parent, and a block refuses it, also in a remote repository', async () => {
    await create('jars', { format: 'maven', blocked: [{ name: '*:module', licence: 'Apache-2.0', reason: 'No' }] })
    const url = (id: string) => `${fleet.primaryUrl}/repository/jars/org/acme/${id}/1/${id}-1.pom`
    const deploy = async (id: string, more: string) => {
      const body = `<project><groupId>org.acme</groupId><artifactId>${id}</artifactId><version>1</version><packaging>pom</packaging>${more}</project>`
      assert.equal((await fetch(url(id), { method: 'PUT', headers: { authorization: fleet.admin }, body })).status, 201)
    }
    await deploy(
      'base',
      '<licenses><license><name>The Apache Software License, Version 2.0</name></license></licenses>',
    )
    await deploy(
      'module',
      '<parent><groupId>org.acme</groupId><artifactId>base</artifactId><version>1</version></parent>',
    )
    assert.deepEqual([(await fetch(url('base'))).status, (await fetch(url('module'))).status], [200, 403])

    await api('PATCH', 'repositories/jars', { blocked: [] })
    await create('far', { format: 'maven', repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/jars/` })
    await add('blocks', { licence: 'Apache-2.0', reason: 'No', repository: 'far' })
    const explained = async () =>
      JSON.stringify(await api('GET', 'repositories/far/explain?package=org.acme:module&version=1'))
    assert.match(await explained(), /"allowed":true.*licence is judged when one of its files is downloaded/)
    await until(async () =>
      (
        await (await fetch(`${node}/api/v1/repositories/far/explain?package=org.acme:module&version=1`)).text()
      ).includes('licence is judged'),
    )
    const first = await fetch(`${node}/repository/far/org/acme/module/1/module-1.pom`)
    assert.match(
      await first.text(),
      /is blocked in far: No\. See \S+\/browse\/far\/why\//,
      'a node explains what the primary refused',
    )
    assert.equal((await fetch(url('module').replace('/jars/', '/far/'))).status, 403)
    assert.match(await explained(), /"allowed":false.*is blocked in far: No/)
  })
})
