/** Plugins in a running registry, as administrators, publishers and visitors meet them. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../deploy/root.js'
import { Keyring } from '../primary/packages/openpgp/keyring.js'
import { pluginFactList, pluginLogList, pluginShape } from '../protocol/rest/shapes/plugins.js'
import { SigningKey } from '../protocol/runtime/openpgp/signing-key.js'
import { fails, program as installedProgram, newHome, succeeds } from './clients/client.js'
import { cairn } from './deploy/scripted.js'
import { consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from './support/fleet.js'
import { keepSecrets } from './support/heard.js'
import { type Manifest, packed, publishDocument } from './support/npm-package.js'
import { installing, openPluginServer, type PluginServer, pluginSource, sha256 } from './support/plugin.js'

const EVIL = '<img src=x onerror=alert(1)>'
const TOKEN = 'token-of-the-tracker-2026'

describe('plugins of a registry', () => {
  let fleet: TestFleet
  let server: PluginServer
  before(async () => {
    keepSecrets({ password: TOKEN })
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const key of ['npm-local', 'npm-other']) await run('repo', 'create', key, '--format', 'npm', '--public')
  })
  after(() => fleet?.close())
  beforeEach(async () => {
    server = await openPluginServer()
  })
  afterEach(async () => {
    for (const { name } of JSON.parse(await run('plugin', 'list', '--json'))) await run('plugin', 'remove', name)
    await server.close()
  })

  const program = (args: string[], input = '') => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    return cairn(args, { folder: fleet.dir, environment, input })
  }
  const run = async (...args: string[]) => {
    const { code, out, err } = await program(args)
    assert.equal(code, 0, err)
    return out
  }
  const refusal = async (...args: string[]) => {
    const { code, err } = await program(['plugin', ...args])
    assert.notEqual(code, 0)
    return err
  }
  const example = (name: string) => readFile(join(packageRoot(), 'deploy', 'plugins', `${name}.js`), 'utf8')
  const install = (source: string, choices: object = {}) =>
    fleet.api('POST', '/api/v1/plugins', installing(source, choices))
  const stateOf = async (name: string) => pluginShape.parse(await fleet.api('GET', `/api/v1/plugins/${name}`))
  const printed = async (name: string) =>
    pluginLogList
      .parse(await fleet.api('GET', `/api/v1/plugins/${name}/logs`))
      .items.map(({ text }) => text)
      .reverse()
  const publish = (manifest: Manifest, key = 'npm-local') =>
    fleet.api('PUT', `/repository/${key}/${manifest.name}`, publishDocument(manifest))
  const download = async (name: string, key = 'npm-local', url = fleet.primaryUrl) => {
    const reply = await fetch(`${url}/repository/${key}/${name}/-/${name}-1.0.0.tgz`)
    await reply.arrayBuffer()
    return reply.status
  }
  const first = (name: string, more: object = {}) => ({ name, version: '1.0.0', ...more })

  it("the manual's recipe refuses a package with a sentence that npm prints", async () => {
    const manual = await readFile(join(packageRoot(), 'admin/manual/protection/plugins.md'), 'utf8')
    const [, file = '', source = '', command = ''] = /cat > (\S+) <<'END'\n(.*?)END\ncairn (.*?)\n/s.exec(manual) ?? []
    await writeFile(join(fleet.dir, file), source)
    assert.match((await program(command.split(' '))).err, /It wants to:\n +- See new versions.*add --yes/s)
    assert.equal(await run('plugin', 'list', '--json'), '[]\n')
    await run(...command.split(' '), '--yes', '--deadline', '60000')

    const home = await newHome(fleet.dir)
    const registry = `${fleet.primaryUrl}/repository/npm-local/`
    const npmrc = `registry=${registry}\nupdate-notifier=false\n${registry.slice(5)}:_authToken=${fleet.admin.slice(7)}\n`
    await writeFile(join(home, '.npmrc'), npmrc)
    const write = (leaf: string) =>
      writeFile(join(home, 'package.json'), JSON.stringify(first('app', { dependencies: { leaf } })))
    const args = ['publish', '--registry', registry]
    await write('git+https://git.example/leaf.git')
    assert.match(
      await fails(installedProgram('npm'), args, { cwd: home, home }),
      /leaf must come from a registry, not from Git/,
    )
    assert.equal(await download('app'), 404)
    await write('^1.0.0')
    await succeeds(installedProgram('npm'), args, { cwd: home, home })
    assert.equal(await download('app'), 200)
  })

  it('a validator reads the files of a version, in its own repositories and while it is enabled', async () => {
    await install(await example('template'), { repositories: ['npm-local'] })
    const scripts = { postinstall: 'node setup.js' }
    await assert.rejects(publish(first('scripted', { scripts })), /would run on every machine/)
    await publish(first('scripted', { scripts }), 'npm-other')
    assert.match(await refusal('configure', 'template', '--repository', 'npm-locl'), /There is no repository npm-locl/)
    await run('plugin', 'disable', 'template')
    await publish(first('scripted', { scripts }))
  })

  it('the administrator chooses what a broken or late validator means, and sees that it fails', async () => {
    const code = `export function validate({ package: name }) { if (name === 'late') for (;;); if (name !== 'fine') throw new Error('oops') }`
    await install(pluginSource({ name: 'shaky' }, code))
    await install(pluginSource({ name: 'sound' }, 'export function validate() {}'))
    await assert.rejects(
      publish(first('refused')),
      (error: Error) => /plugin logs shaky/.test(error.message) && !/oops/.test(error.message),
    )
    assert.match(await run('plugin', 'list'), /^shaky .* failing since .*\nsound .* enabled$/m)
    assert.match(
      await run('plugin', 'logs', 'shaky'),
      /validate failed for refused 1.0.0 in npm-local. It threw Error: oops \(line 2\)/,
    )
    assert.match(await (await fetch(`${fleet.primaryUrl}/metrics`)).text(), /^cairn_plugins_failing\S* 1$/m)
    await publish(first('fine'))
    assert.equal((await stateOf('shaky')).failure, null)

    await run('plugin', 'configure', 'shaky', '--when-broken', 'hold')
    await publish(first('waiting'))
    assert.equal(await download('waiting'), 403)
    await run('plugin', 'configure', 'shaky', '--when-broken', 'pass', '--deadline', '10')
    await publish(first('late'))
    assert.equal(await download('late'), 200)
    assert.match((await stateOf('shaky')).failure ?? '', /within its deadline/)
  })

  it("a broken validator keeps an upstream's version back only until it works again", async () => {
    const manifest = first('far', { license: 'MIT' })
    const { versions } = publishDocument(manifest)
    Object.assign(versions['1.0.0']?.dist ?? {}, { tarball: `${server.url}/far/-/far-1.0.0.tgz` })
    const listing = JSON.stringify({ name: 'far', 'dist-tags': { latest: '1.0.0' }, versions })
    server.answer = (response, { path }) => response.end(path.endsWith('.tgz') ? packed(manifest) : listing)
    const remote = { key: 'npm-far', name: 'npm-far', format: 'npm', repo_type: 'remote', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { ...remote, upstream_url: server.url })
    const code = `export function validate(version, { settings }) { if (settings.broken) throw 1 }
      export const facts = ({ files, facts }) => [{ label: facts.licence, value: files.length }]`
    await install(pluginSource({ name: 'gate', settings: { broken: { type: 'boolean', default: true } } }, code))
    assert.equal(await download('far', 'npm-far'), 503)
    await run('plugin', 'configure', 'gate', '--set', 'broken=false')
    assert.equal(await download('far', 'npm-far'), 200)
    assert.deepEqual(await factsOf('npm-far', 'far'), [{ plugin: 'gate', label: 'MIT', value: '1', url: null }])
  })

  it("only a plugin that asks for it gets the licence in an upstream's POM", async () => {
    server.answer = (response, { path }) => {
      const [name, version] = path.split('/').slice(-3)
      const named = `<groupId>org.example</groupId><artifactId>${name}</artifactId><version>${version}</version>`
      const pom = `<project>${named}<licenses><license><name>MIT License</name></license></licenses></project>`
      if (/\.(?:pom|jar)$/.test(path)) response.end(path.endsWith('.pom') ? pom : 'a jar')
      else response.writeHead(404).end()
    }
    const remote = { key: 'maven-far', name: 'maven-far', format: 'maven', repo_type: 'remote', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { ...remote, upstream_url: server.url })
    const code = 'export const validate = ({ facts, isComplete }) => ({ refuse: [facts.licence, isComplete].join() })'
    const refusalOf = async (name: string) =>
      (await fetch(`${fleet.primaryUrl}/repository/maven-far/org/example/${name}/1/${name}-1.jar`)).text()
    await install(pluginSource({ name: 'earlier' }, code))
    assert.match(await refusalOf('left'), /earlier: ,false/)
    await install(pluginSource({ name: 'asking', upstreamFacts: true }, code))
    const both = await refusalOf('right')
    assert.match(both, /asking: MIT License,true/)
    assert.match(both, /earlier: ,false/)
  })

  it("an upstream's version is judged again when its validator changes, unless a person has rejected it", async () => {
    const keys = ['npm-freed', 'npm-rejected']
    for (const key of keys) {
      const remote = { key, name: key, format: 'npm', repo_type: 'remote', is_public: true }
      await fleet.api('POST', '/api/v1/repositories', {
        ...remote,
        upstream_url: `${fleet.primaryUrl}/repository/npm-other/`,
      })
    }
    await publish(first('moody'), 'npm-other')
    const code = `export const validate = (_, { settings: { verdict } }) => (verdict === 'pass' ? undefined : { [verdict]: 'No' })`
    await install(pluginSource({ name: 'mood', settings: { verdict: { type: 'text', default: 'hold' } } }, code))
    const statuses = () => Promise.all(keys.map((key) => download('moody', key)))
    const state = async () => JSON.parse(await run('explain', 'npm-freed', 'moody@1.0.0', '--json')).rule
    assert.deepEqual(await statuses(), [403, 403])
    await run('quarantine', 'reject', 'npm-rejected', 'moody@1.0.0')
    await run('plugin', 'configure', 'mood', '--set', 'verdict=refuse')
    await until(async () => (await state()) === 'rejected')
    await run('plugin', 'disable', 'mood')
    await until(async () => (await state()) !== 'rejected')
    await run('plugin', 'enable', 'mood', '--set', 'verdict=hold')
    assert.deepEqual([await statuses(), await state()], [[403, 403], 'held'], 'a withdrawn verdict is no approval')
    await run('plugin', 'remove', 'mood')
    await until(async () => (await download('moody', 'npm-freed', fleet.nodeUrls[0])) === 200)
    assert.deepEqual(await statuses(), [200, 403])
  })

  it('a validator that only reports refuses nothing, and tells what it would have refused and how often that is downloaded', async () => {
    await run('repo', 'create', 'npm-watched', '--format', 'npm', '--public')
    const code = `export function validate({ package: name }) { if (name === 'crash') throw 1; return { refuse: 'No' } }`
    await install(pluginSource({ name: 'strict' }, code), { only_reports: true, repositories: ['npm-watched'] })
    for (const name of ['crash', 'idle', 'used']) await publish(first(name), 'npm-watched')
    assert.deepEqual([await download('used', 'npm-watched'), await download('used', 'npm-watched')], [200, 200])
    assert.match(await run('plugin', 'list'), /enabled, but only reports/)
    assert.match(
      await run('plugin', 'logs', 'strict'),
      /crash 1.0.0 in npm-watched, which passed unchecked.*Would refuse idle 1.0.0 in npm-watched: No/s,
    )
    assert.match(
      await run('plugin', 'try', 'strict'),
      /REASON\nnpm-watched +used +1.0.0 +refuse +2 +No\n.*not pass: 2\./s,
    )
    await run('plugin', 'configure', 'strict', '--enforce')
    await assert.rejects(publish(first('late'), 'npm-watched'), /strict: No/)
  })

  it('the log tells when a validator lets a version pass that it could not read whole', async () => {
    await run('repo', 'create', 'large', '--format', 'generic')
    const code = `export async function validate({ files: [{ path }] }, host) { await host.files.read(path) }`
    await install(pluginSource({ name: 'hasty', may: ['read-files'] }, code))
    for (const size of [10, 2 ** 20])
      await fleet.api('PUT', `/api/v1/repositories/large/artifacts/${size}.txt`, 'a'.repeat(size))
    assert.deepEqual(await printed('hasty'), [
      'It let a version pass although it got only the beginning of 1048576.txt',
    ])
  })

  it('a trial tells what a validator would say about stored versions, and changes nothing', async () => {
    await run('repo', 'create', 'npm-old', '--format', 'npm', '--public')
    for (const name of ['bad', 'good', 'noisy']) await publish(first(name), 'npm-old')
    const code = `export async function validate({ package: name }, host) {
      console.log('before: ' + await host.store.get('last'))
      await host.store.set('last', name)
      if (name === 'noisy') await host.fetch('${server.url}', { method: 'POST' })
      if (name === 'bad') return { refuse: 'It is bad' }
    }`
    await install(pluginSource({ name: 'new', may: ['store'], hosts: [server.host] }, code), { is_enabled: false })
    const said = await run('plugin', 'try', 'new', '--repository', 'npm-old')
    assert.match(
      said,
      /^npm-old +bad +1.0.0 +refuse +0 +It is bad\nnpm-old +noisy +1.0.0 +fail .*a trial only reads\nVersions: 3. Would pass: 1/m,
    )
    assert.deepEqual([await download('bad', 'npm-old'), server.received], [200, []])
    await run('plugin', 'enable', 'new')
    await publish(first('next'), 'npm-old')
    assert.deepEqual(await printed('new'), ['before: undefined'])
  })

  it('a held version gets a ticket, which is closed when a plugin with the right releases it', async () => {
    server.answer = (response) => response.end('{"number":7}')
    await install(await example('lookalike-names'), { settings: { known: ['lodash'] } })
    await writeFile(join(fleet.dir, 'ticket.js'), await example('held-ticket'))
    const args = ['plugin', 'install', 'ticket.js', '--yes', '--enable', '--set', `issues=${server.url}/issues`]
    assert.match((await program(args)).err, /cannot run without the settings: token/)
    assert.match((await program([...args, '--set', 'token=visible'])).err, /use --secret token/)
    assert.equal((await program([...args, '--secret', 'token'], `${TOKEN}\n`)).code, 0)
    const code = `export async function onEvent({ data }, host) {
      const { entries } = await host.files.entries(data.files[0].path)
      await host.release(data.package === 'lodahs' ? data : { ...data, files: [] })
      console.log(data.package, entries.length)
    }`
    await install(pluginSource({ name: 'scanner', events: ['version.held'], may: ['release', 'read-files'] }, code))
    await publish(first('lodahs'))
    await publish(first('l0dash'))
    await until(async () => server.received.length === 3 && (await printed('scanner')).length === 2)
    assert.deepEqual(await printed('scanner'), ['lodahs 2', 'l0dash 2'])
    assert.deepEqual([await download('lodahs'), await download('l0dash')], [200, 403])
    assert.deepEqual(server.received.map(({ method, path }) => `${method} ${path}`).sort(), [
      'PATCH /issues/7',
      'POST /issues',
      'POST /issues',
    ])
    assert.match(server.received[0]?.body ?? '', /The name lodahs looks like lodash/)
    assert.equal(server.received[0]?.headers.authorization, `Bearer ${TOKEN}`)
    const shown = [
      await run('plugin', 'show', 'held-ticket'),
      await fleet.api('GET', '/api/v1/plugins'),
      await fleet.api('GET', '/api/v1/admin/audit'),
    ]
    assert.ok(!JSON.stringify(shown).includes(TOKEN))
  })

  it('an integration gets every event in order, across a failure, a pause, an update and a restart', async () => {
    const source = (version: string) =>
      pluginSource(
        { name: 'mirror', version, events: ['version.published'], hosts: [server.host], may: ['store'] },
        `export async function onEvent({ data }, host) {
          const count = (await host.store.get('count') ?? 0) + 1
          if (!(await host.fetch('${server.url}/' + count + '/' + data.package)).ok) throw new Error('down')
          await host.store.set('count', count)
          console.log(count + ' ' + data.package)
        }`,
      )
    await install(source('1'), { repositories: ['npm-l*'] })
    server.answer = (response, { path }) => response.writeHead(path.endsWith('two') ? 500 : 200).end()
    for (const name of ['one', 'two', 'three']) await publish(first(name))
    await publish(first('unseen'), 'npm-other')
    await until(async () => (await stateOf('mirror')).failure !== null)
    await run('plugin', 'disable', 'mirror')
    assert.ok(!server.received.some(({ path }) => path.endsWith('three')))
    await publish(first('four'))
    await fleet.api('PUT', '/api/v1/plugins/mirror', installing(source('2'), { is_enabled: false }))
    await fleet.stopPrimary()
    await fleet.startPrimary()
    server.answer = (response) => response.end()
    await run('plugin', 'enable', 'mirror')
    await until(async () => (await printed('mirror')).some((line) => line.endsWith('four')))
    const handled = (await printed('mirror')).filter((line) => /^\d/.test(line))
    assert.deepEqual(handled, ['1 one', '2 two', '3 three', '4 four'])
  })

  it('an integration gets the downloads of the primary and of nodes as counts', async () => {
    await publish(first('popular'))
    await run('repo', 'create', 'npm-all', '--format', 'npm', '--public', '--type', 'virtual', '--member', 'npm-local')
    const code = `export const onDownloads = (all) => { for (const one of all) if (one.package === 'popular') console.log(one) }`
    await install(pluginSource({ name: 'counter' }, code), { repositories: ['npm-local'] })
    await until(async () => (await download('popular', 'npm-local', fleet.nodeUrls[0])) === 200)
    await download('popular')
    await download('popular', 'npm-all')
    const counts = async () => (await printed('counter')).map((line) => JSON.parse(line))
    await until(async () => (await counts()).reduce((sum, { count }) => sum + count, 0) === 3)
    for (const { repository, version } of await counts())
      assert.deepEqual([repository, version], ['npm-local', '1.0.0'])
  })

  const factsOf = async (key: string, name: string) => {
    const path = `/api/v1/repositories/${key}/version/plugin-facts?package=${name}&version=1.0.0`
    const ask = async () => pluginFactList.parse(await fleet.api('GET', path))
    await until(async () => (await ask()).is_complete)
    return (await ask()).items
  }

  it('facts of a plugin reach those who may see the version, whatever another plugin does', async () => {
    await run('repo', 'create', 'npm-private', '--format', 'npm')
    await publish(first('hidden', { license: 'GPL-3.0-only' }), 'npm-private')
    await install(await example('licence-gate'))
    await install(pluginSource({ name: 'broken' }, 'export function facts() { throw 1 }'))
    assert.deepEqual(await factsOf('npm-private', 'hidden'), [
      { plugin: 'licence-gate', label: 'Licence policy', value: 'not allowed', url: null },
    ])
    const anonymous = await fetch(
      `${fleet.primaryUrl}/api/v1/repositories/npm-private/version/plugin-facts?package=hidden&version=1.0.0`,
    )
    assert.equal(anonymous.status, 404)
    assert.match((await stateOf('broken')).failure ?? '', /^facts failed for hidden/)
  })

  it('the console installs a plugin after showing what it wants, and shows its facts, trial and failure as text', async () => {
    const visitor = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const settings = {
      words: { type: 'list', about: EVIL },
      token: { type: 'secret' },
      most: { type: 'number', default: 1 },
    }
    const code = `export const facts = (version, { settings }) => [{ label: '${EVIL}', value: settings.words.join('+') }]\r
      export function validate(version, host) { throw new Error('${EVIL}' + host.secret('token')) }`
    const source = pluginSource({ name: 'panel', description: EVIL, hosts: ['api.example'], settings }, code)
    const body = new FormData()
    for (const [name, value] of Object.entries({ csrf: visitor.csrf, do: 'create' })) body.set(name, value)
    body.set('file', new Blob([source]), 'panel.js')
    const headers = { cookie: visitor.cookie, origin: fleet.primaryUrl }
    const preview = await (await fetch(`${fleet.primaryUrl}/admin/plugins`, { method: 'POST', headers, body })).text()
    assert.match(preview, /Install panel\?.*Send requests to api.example/s)
    assert.equal(await run('plugin', 'list', '--json'), '[]\n')
    const hidden = [...preview.matchAll(/type="hidden" name="([^"]+)" value="([^"]*)"/g)].map(([, name, value]) => [
      name,
      value,
    ])
    const typed = { 'list:words': 'a, b\r\nc', 'secret:token': TOKEN }
    const posted = async (path: string, fields: Record<string, string>) => {
      const { status, text } = await visitor.post(path, fields)
      assert.equal(status, 303, text)
    }
    await posted('/admin/plugins', { ...Object.fromEntries(hidden), ...typed })
    assert.equal((await stateOf('panel')).sha256, sha256(source))

    await run('repo', 'create', 'npm-shown', '--format', 'npm', '--public')
    await publish(first('shown'), 'npm-shown')
    const path = '/admin/plugins/panel'
    await posted(path, { do: 'edit', repositories: 'npm-shown', deadline: '60000', when_broken: 'pass' })
    for (const action of ['enable', 'try']) await posted(path, { do: action })
    await publish(first('failing'), 'npm-shown')
    await factsOf('npm-shown', 'shown')
    await until(async () => (await visitor.get(path)).text.includes('The plugin failed for'))
    const pages = [path, '/admin/operations', '/browse/npm-shown/package/shown']
    const [own = '', overview = '', shown = ''] = await Promise.all(
      pages.map(async (page) => (await visitor.get(page)).text),
    )
    assert.match(own, /validate failed for failing 1.0.0/)
    assert.match(overview, /Plugin panel fails/)
    assert.match(shown, /From panel.*a, b\+c/s)
    for (const page of [preview, own, overview, shown]) assert.ok(!page.includes(EVIL) && !page.includes(TOKEN))
    await posted(path, { do: 'remove', sure: 'yes' })
  })

  it('the store of a plugin is limited, its own, and gone with it', async () => {
    const code = `export async function validate({ package: name }, { store }) {
      if (name === 'peek') return { refuse: 'found ' + typeof await store.get('a0') }
      for (let i = 0; i < 15; i++) await store.set(name + i, 'x'.repeat(name === 'large' ? 70000 : 60000))
    }`
    const source = (name: string) => pluginSource({ name, may: ['store'] }, code)
    await install(source('hoarder'))
    for (const name of 'abcd') await publish(first(name))
    for (const name of ['large', 'many']) await assert.rejects(publish(first(name)))
    assert.match((await printed('hoarder')).join('\n'), /at most 65536 bytes.*\n.*The store is full/)
    await install(source('neighbour'), { repositories: ['npm-other'] })
    await assert.rejects(publish(first('peek'), 'npm-other'), /hoarder: found string.*neighbour: found undefined/)
    await run('plugin', 'remove', 'hoarder')
    await install(source('hoarder'))
    await assert.rejects(publish(first('peek')), /found undefined/)
  })

  it('a plugin at a URL needs its digest or a signature, and an update shows what it newly wants', async () => {
    const signerOf = async () =>
      new Keyring([await SigningKey.create('Author', '2026-01-01T00:00:00.000Z')]).signer('2026-01-02T00:00:00.000Z')
    const [author, other] = [await signerOf(), await signerOf()]
    await writeFile(join(fleet.dir, 'author.asc'), author.publicKey)
    await writeFile(join(fleet.dir, 'other.asc'), other.publicKey)
    let source = pluginSource({ name: 'remote' }, 'export function validate() {}')
    server.answer = (response, { path }) => response.end(path.includes('.asc') ? author.sign(source) : source)
    const url = `${server.url}/remote.js?key=1`
    assert.match(await refusal('install', url, '--yes'), /needs its SHA-256, or the OpenPGP key/)
    assert.equal(server.received.length, 0)
    assert.match(await refusal('install', url, '--yes', '--sha256', sha256('other')), /has the SHA-256/)
    assert.match(await refusal('install', url, '--yes', '--signed-by', 'other.asc'), /not signed by this key/)
    assert.match(await run('plugin', 'install', url, '--yes', '--sha256', sha256(source)), /installed and disabled/)
    assert.equal((await stateOf('remote')).origin, `${server.url}/remote.js`)

    const agreed = sha256(source)
    source = pluginSource({ name: 'remote', version: '2.0.0', hosts: ['api.example'] }, 'export function validate() {}')
    await assert.rejects(fleet.api('PUT', '/api/v1/plugins/remote', { url, sha256: agreed }), /has the SHA-256/)
    assert.match(
      await refusal('update', url, '--signed-by', 'author.asc'),
      /quarantine them\n +- Send requests to api.example \(NEW\)\nIt replaces 1.0.0/,
    )
    assert.equal((await stateOf('remote')).version, '1.0.0')
    await run('plugin', 'update', url, '--signed-by', 'author.asc', '--yes')
    assert.equal((await stateOf('remote')).version, '2.0.0')
  })
})
