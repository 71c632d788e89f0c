/**
 * A switch from a real Verdaccio, as real npm sees it. Clients use one address throughout, which leads to Verdaccio and later to Cairn.
 * The uplink is a repository of the test's primary.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import { newToken } from '../../protocol/registry/access/token.js'
import { fails, newHome, program, succeeds } from '../clients/client.js'
import type { TestFleet } from '../support/fleet.js'
import { importFolder, importingFleet, TestImport } from '../support/importing.js'
import { publishDocument } from '../support/npm-package.js'
import { basic } from './people-world.js'
import { type RunningVerdaccio, skip, startVerdaccio } from './products/verdaccio.js'
import { notesOf } from './products/visitor.js'
import { verified } from './verifying.js'

const RULES = `
  '@payroll/*': { access: ann, publish: ann, proxy: public }
  '@legal/*': { access: bob, publish: bob }
  '@acme/*': { access: $authenticated, publish: $authenticated }
  '@*/*': { access: $all, publish: $authenticated, proxy: public }
  '**': { access: $all, publish: $authenticated, proxy: public }`
const NAMES = ['@payroll/pay', '@legal/law', '@acme/ui', '@open/kit', 'tool', 'fork', 'far', 'late', 'gone', 'redone']

describe('switching from Verdaccio', { skip }, () => {
  let fleet: TestFleet
  let old: RunningVerdaccio
  let job: TestImport
  let [address, behind, project] = ['', '', '']
  const passwords: Record<string, string> = {}
  const tokens: Record<string, string> = {}
  const front = createServer((socket) =>
    pipeline(socket, connect(Number(new URL(behind).port), '127.0.0.1'), socket, () => {}),
  )
  const as = (user: string) => (user ? { authorization: basic(user, passwords[user] ?? '') } : {})

  async function send(headers: object, method: string, url: string, body?: unknown): Promise<unknown> {
    const reply = await fetch(url, {
      method,
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json', ...headers },
    })
    const text = await reply.text()
    assert.ok(reply.ok, `${url}: ${reply.status} ${text}`)
    return text && JSON.parse(text)
  }
  const signUp = async (name: string) => {
    passwords[name] = `password of ${name}`
    const url = `${old.url}-/user/org.couchdb.user:${name}`
    tokens[name] = Object(await send({}, 'PUT', url, { name, password: passwords[name] })).token
  }
  const seed = (user: string, name: string, version: string, description = '') =>
    send(as(user), 'PUT', old.url + name.replace('/', '%2f'), publishDocument({ name, version, description }))

  /** Each run has an empty cache. */
  async function npm(
    user: string,
    line: string,
    { manifest = {}, cwd = '', run = succeeds, token = '' } = {},
  ): Promise<string> {
    const home = await newHome(fleet.dir)
    const settings = [
      `registry=${address}`,
      'audit=false',
      'fund=false',
      'update-notifier=false',
      `${address.slice(5)}:${token ? `_authToken=${token}` : `_auth=${as(user).authorization?.slice(6)}`}`,
    ]
    await writeFile(join(home, '.npmrc'), settings.join('\n'))
    await writeFile(join(home, 'package.json'), JSON.stringify({ files: [], ...manifest }))
    return run(program('npm'), line.split(' '), { cwd: cwd || home, home })
  }
  const publish = (user: string, name: string, version: string, run = succeeds) =>
    npm(user, 'publish', { manifest: { name, version }, run })

  /** The tags, checksums and deprecations that a user gets for a package. */
  async function stateOf(
    registry: string,
    user: string,
    name: string,
  ): Promise<{ tags: object; versions: Record<string, unknown[]> } | undefined> {
    const reply = await fetch(registry + name.replace('/', '%2f'), { headers: as(user) })
    const document = (await reply.json()) as {
      'dist-tags': object
      versions: Record<string, { dist: { shasum: string }; deprecated?: string }>
    }
    if ([401, 403, 404].includes(reply.status)) return undefined
    const versions = Object.entries(document.versions).map(([version, { dist, deprecated }]) => [
      version,
      [dist.shasum, deprecated || undefined],
    ])
    return { tags: document['dist-tags'], versions: Object.fromEntries(versions) }
  }

  before(async () => {
    fleet = await importingFleet()
    job = new TestImport(fleet, 'old')
    await fleet.api('POST', '/api/v1/repositories', { key: 'uplink', format: 'npm', is_public: true })
    const uplink = `${fleet.primaryUrl}/repository/uplink/`
    for (const name of ['far', 'fork', '@payroll/pay-public'])
      await fleet.api(
        'PUT',
        `/repository/uplink/${name.replace('/', '%2f')}`,
        publishDocument({ name, version: '2.0.0' }),
      )
    old = await startVerdaccio(join(importFolder(fleet), 'old'), uplink, RULES)
    behind = old.url
    await once(front.listen(0, '127.0.0.1'), 'listening')
    address = `http://127.0.0.1:${(front.address() as AddressInfo).port}/`
    project = await newHome(fleet.dir)
    await writeFile(join(project, 'package.json'), '{}')
  })
  after(() => Promise.allSettled([front.close(), old.stop(), fleet.close()]))

  it('the plan for a Verdaccio in use names the packages that it merges with its uplink', async () => {
    for (const name of ['ann', 'bob']) await signUp(name)
    for (const name of ['@payroll/pay', '@acme/ui', '@open/kit', 'fork', 'gone', 'redone', 'tool'])
      await seed('ann', name, '1.0.0')
    for (const name of ['@legal/law', 'tool', 'redone']) await seed('bob', name, '1.1.0')
    await publish('bob', 'tool', '1.2.0')
    for (const tag of ['stable', 'beta'])
      await send(as('bob'), 'PUT', `${old.url}-/package/tool/dist-tags/${tag}`, '1.0.0')
    await npm('ann', 'deprecate @acme/ui Old')
    await npm('bob', 'install tool @acme/ui far fork@2.0.0 own-fork@npm:fork@1.0.0', { cwd: project })
    const planned = await job.plan({ address: 'old' })
    assert.match(notesOf(planned), /an uplink's of fork\./)
    assert.match(notesOf(planned), /Which host name do its clients use/)
    const named = await job.plan({ address: 'old', options: { host: 'npm.example' } })
    assert.match(named.plan ?? '', /hosts:\n +- npm\.example\n/)
    assert.doesNotMatch(notesOf(named), /Which host name/)
    // The member gets another key, and publish_to is left as it is.
    await job.apply({ plan: planned.plan?.replace(/(key:|-) verdaccio-local/g, '$1 ours') ?? '' })
  })

  it('the last round follows every change that users of Verdaccio can make, and everybody sees the same at both registries', async () => {
    await signUp('carl')
    await publish('carl', 'late', '1.0.0')
    await npm('bob', 'install late', { cwd: project })
    await npm('bob', 'unpublish tool@1.1.0')
    await npm('ann', 'unpublish gone --force')
    await job.round()
    await npm('bob', 'unpublish redone@1.1.0')
    await seed('bob', 'redone', '1.1.0', 'with other bytes')
    await npm('bob', 'deprecate tool@1.0.0 Broken')
    await npm('ann', 'deprecate @acme/ui ')
    await send(as('bob'), 'PUT', `${old.url}-/package/tool/dist-tags/stable`, '1.2.0')
    await send(as('bob'), 'PUT', `${old.url}-/package/tool/dist-tags/latest`, '1.0.0')
    await npm('bob', 'dist-tag rm tool beta')
    await send(as('bob'), 'POST', `${old.url}-/npm/v1/user`, {
      password: { old: passwords.bob, new: 'a new password' },
    })
    passwords.bob = 'a new password'
    assert.equal((await job.round({ last: true })).state, 'finished')
    assert.deepEqual(await job.report(), [])
    for (const user of ['', ...Object.keys(passwords)])
      for (const name of [...NAMES, '@payroll/pay-public'])
        assert.deepEqual(
          [user, name, await stateOf(`${fleet.primaryUrl}/`, user, name)],
          [user, name, await stateOf(old.url, user, name)],
        )
  })

  it('verify finds no difference from Verdaccio for any user, and then finds a tag that moves there', async () => {
    const users = Object.entries(passwords).map(([name, password]) => ({ name, auth: { username: name, password } }))
    const verify = async () => {
      const body = JSON.stringify({ address: old.url, users })
      const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
      const text = await (
        await fetch(`${fleet.primaryUrl}${job.path}/verify`, { method: 'POST', headers, body })
      ).text()
      assert.match(text, /"type":"summary"/)
      return text.split('\n').filter((line) => /"type":"(?:difference|gap)"/.test(line))
    }
    assert.deepEqual(await verify(), [])
    await send(as('bob'), 'PUT', `${old.url}-/package/tool/dist-tags/stable`, '1.0.0')
    assert.match((await verify()).join(), /tag stable/)
  })

  it("the last round names Verdaccio's files of users and rights if its folder lacks them", async () => {
    const files = ['conf/config.yaml', 'storage/htpasswd'].map((path) => join(importFolder(fleet), 'old', path))
    for (const file of files) await rename(file, `${file}.away`)
    const { differences } = await job.round({ last: true })
    for (const file of files) await rename(`${file}.away`, file)
    assert.match(JSON.stringify(differences.first), /no file config\.yaml.*no file htpasswd/)
  })

  it('a new user of Verdaccio who cannot come stops the last round until that is accepted by name', async () => {
    await signUp('admin')
    await job.plan({ address: 'old' })
    await fleet.api('POST', `${job.path}/rounds`, { last: true })
    const { rounds, differences } = await job.ended()
    assert.equal(rounds[0]?.differences, 1)
    const { reason, difference } = differences.first[0] ?? assert.fail()
    assert.match(reason, /The user admin and their rights are left out/)
    assert.equal((await job.apply()).differences.open, 1)
    await fleet.api('POST', `${job.path}/accept`, { names: [difference?.name] })
    assert.equal((await job.round({ last: true })).state, 'finished')
    await fleet.api('POST', `${job.path}/accept`, { names: [difference?.name], undo: true })
    assert.equal((await job.ended()).state, 'copied')
    assert.match(JSON.stringify(await fleet.api('GET', '/api/v1/imports')), /"state":"copied"/)
    assert.match((await verified(fleet, 'old')).findings.join(), /login :people\/\w+: The user admin/)
  })

  it("after the switch, npm installs Verdaccio's lock file, and publishes and changes packages at the old address", async () => {
    await old.stop()
    behind = fleet.primaryUrl
    await rm(join(project, 'node_modules'), { recursive: true })
    await npm('carl', 'ci', { cwd: project })
    assert.match(await readFile(join(project, 'node_modules/fork/package.json'), 'utf8'), /2\.0\.0/)
    assert.match(await publish('bob', '@payroll/pay', '2.0.0', fails), /E403/)
    await publish('carl', 'fork', '3.0.0')
    await npm('carl', 'dist-tag add fork@3.0.0 next')
    await npm('carl', 'deprecate fork@3.0.0 Early')
    await npm('carl', 'unpublish fork@1.0.0')
    const { tags, versions = {} } = (await stateOf(`${fleet.primaryUrl}/`, '', 'fork')) ?? {}
    assert.deepEqual(
      [tags, Object.keys(versions).sort(), versions['3.0.0']?.[1]],
      [{ latest: '3.0.0', next: '3.0.0' }, ['2.0.0', '3.0.0'], 'Early'],
    )
  })

  it("npm installs open packages with Verdaccio's token, and is told to log in for everything else", async () => {
    const token = tokens.ann ?? assert.fail()
    await npm('', 'install tool far', { token })
    for (const line of ['install @acme/ui', 'whoami', 'dist-tag add tool@1.0.0 old'])
      assert.match(await npm('', line, { token, run: fails }), /E401/, line)
    const ask = async (path: string, bearer: string) => {
      const reply = await fetch(address + path, { headers: { authorization: `Bearer ${bearer}` } })
      return `${reply.status} ${(await reply.text()).replace(/"request_id":"[^"]*"/, '')}`
    }
    assert.match(await ask('@payroll%2fpay', token), /^401 .*token of Verdaccio.*npm login/)
    await fleet.api('POST', '/api/v1/repositories', { key: 'private', format: 'npm' })
    assert.equal(
      (await ask('repository/private/a', token)).replaceAll('private', 'unknown'),
      await ask('repository/unknown/a', token),
    )
    for (const wrong of [newToken().value, 'undefined', 'ab'.repeat(32)])
      assert.match(await ask('tool', wrong), /^401 /)
  })

  it('a user who is created after the switch reads the open packages, and no closed scope', async () => {
    passwords.dora = 'a long passphrase 4 her'
    await fleet.api('POST', '/api/v1/users', { username: 'dora', password: passwords.dora })
    const reads = async (name: string) => (await stateOf(`${fleet.primaryUrl}/`, 'dora', name)) !== undefined
    assert.deepEqual(
      [await reads('tool'), await reads('@payroll/pay'), await reads('@legal/law')],
      [true, false, false],
    )
  })
})
