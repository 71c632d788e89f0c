/** The administration of build caches by the program `cairn`, at a primary with two nodes. */

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../../deploy/root.js'
import type { ShownCache } from '../../../protocol/rest/resources/cache.js'
import { cairn, type Said } from '../../deploy/scripted.js'
import { cacheClient, cacheFleet } from '../../support/build-cache.js'
import { consoleSession, type Fields } from '../../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../../support/fleet.js'

const APP = 'https://github.com/acme/app'

describe('the administration of build caches', () => {
  let fleet: TestFleet
  let adminToken: string
  before(async () => {
    fleet = await testFleet({ nodes: 2 })
    adminToken = fleet.admin.replace('Bearer ', '')
  })
  after(() => fleet.close())

  const run = (line: string, token = adminToken, url = fleet.primaryUrl): Promise<Said> =>
    cairn(line.split(' '), { folder: fleet.dir, environment: { CAIRN_URL: url, CAIRN_TOKEN: token } })
  async function done(line: string, token?: string, url?: string): Promise<string> {
    const { code, out, err } = await run(line, token, url)
    assert.equal(code, 0, `${line}: ${err}`)
    return out
  }
  async function refused(line: string, reason: RegExp, token?: string): Promise<void> {
    const { code, err } = await run(line, token)
    assert.notEqual(code, 0, line)
    assert.match(err, reason)
  }
  const shown = async (key: string, token?: string): Promise<ShownCache> =>
    JSON.parse(await done(`cache show ${key} --json`, token))
  const removalsOf = async (key: string) => (await shown(key)).removals?.map(({ of, name }) => `${of} ${name}`)
  const auditTrail = async (): Promise<string> => {
    await fleet.settled()
    return JSON.stringify(await fleet.api('GET', '/api/v1/admin/audit?limit=1000'))
  }
  async function nodeId(wanted: string): Promise<string> {
    const nodes: { id: string; name: string }[] = JSON.parse(await done('node list --json'))
    return nodes.find(({ name }) => name === wanted)?.id ?? assert.fail(wanted)
  }
  /** Returns a token of the new user. */
  async function newUser(username: string): Promise<string> {
    await fleet.api('POST', '/api/v1/users', { username, password: ADMIN_PASSWORD })
    return Object(await fleet.api('POST', '/api/v1/auth/login', { username, password: ADMIN_PASSWORD })).access_token
  }

  it('a cache is created with its sources as CI systems spell them, changed, and removed with its grants', async () => {
    await newUser('jenkins')
    const sources = `--source ${APP}.git --source https://GitLab.example/acme/*/`
    assert.match(
      await done(`cache create gradle ${sources} --account jenkins --filler node-1`),
      /^Created gradle\nWarning: The account jenkins cannot write to gradle until/,
    )
    await done('grant create gradle --user jenkins --role developer')
    const { created_at: _, ...created } = await shown('gradle')
    assert.deepEqual(created, {
      key: 'gradle',
      description: '',
      public: false,
      project: null,
      sources: [APP, 'https://gitlab.example/acme/*'],
      branches: ['main'],
      accounts: ['jenkins'],
      fillers: ['node-1'],
      removals: [],
      warnings: [],
    })
    assert.match(await done('access explain --repository gradle --action write'), /^jenkins$/m)
    assert.match(await done('access explain --user jenkins'), /^gradle: read, write/m)
    assert.match(JSON.stringify(await fleet.api('GET', '/api/v1/names?kind=repository')), /"gradle"/)
    await done('cache update gradle --branch trunk release/* --no-account')
    assert.match(await done('cache show gradle'), /^branches +trunk, release\/\*\naccounts +-\nfillers +node-1$/m)
    await done('cache remove gradle')
    assert.doesNotMatch(await done('grant list'), /gradle/)
    await refused('cache show gradle', /There is no build cache gradle/)
  })

  it('settings that would never apply or would trust anybody are refused', async () => {
    await fleet.api('POST', '/api/v1/edge-nodes', { name: 'not-joined' })
    await done('node create runners --ephemeral')
    const cases: [options: string, reason: RegExp][] = [
      ['--source *', /web address of a repository/],
      ['--source acme/app', /web address of a repository/],
      ['--source git@github.com:acme/app.git', /web address of a repository/],
      ['--source https://ci:hush-hush@github.com/acme/app', /^(?!.*hush-hush).*without a password/s],
      ['--source https://github.com/*', /anybody can create/],
      ['--source https://github.com/*/app', /anybody can create/],
      ['--source https://github.com/acme*', /anybody can create/],
      ['--source https://*.example/acme/app', /anybody can create/],
      ['--source https://github.com/acme', /not the address of a repository/],
      [`--source ${APP}/tree/main`, /not the address of a repository/],
      ['--source https://gitlab.example/acme/app/-/tree/main', /not the address of a repository/],
      ['--branch refs/heads/main', /without refs\/heads/],
      ['--branch *', /branches of pull requests/],
      ['--branch v[0-9]', /only wildcard/],
      ['--account nobody', /There is no account nobody/],
      ['--account admin', /admin is an administrator/],
      ['--filler not-joined', /No node not-joined has joined/],
      ['--filler runners', /temporary nodes/],
      ['--filler primary', /always fills/],
      ['--project none', /There is no project none/],
    ]
    for (const [options, reason] of cases) await refused(`cache create wrong ${options}`, reason)
    assert.doesNotMatch(await done('cache list'), /wrong/)
    assert.doesNotMatch(await auditTrail(), /hush-hush/)
  })

  it('a cache and a repository never have the same name, even when both are created at once', async () => {
    const repository = (key: string, more = {}) =>
      fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', ...more })
    await done('cache create taken')
    await repository('files', { former_names: ['old-files'] })
    await refused('cache create taken', /There is a build cache taken already/)
    await refused('cache create files', /There is a repository files already/)
    await refused('cache create old-files', /old-files leads to files/)
    await assert.rejects(repository('taken'), /build cache taken already/)
    await assert.rejects(repository('other', { former_names: ['taken'] }), /build cache taken already/)
    await refused('repo snapshot files taken', /build cache taken already/)
    for (const key of ['a', 'b', 'c', 'd']) {
      const both = await Promise.allSettled([fleet.api('POST', '/api/v1/caches', { key }), repository(key)])
      assert.deepEqual(both.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
    }
  })

  it('simultaneous changes and purges of a cache are all kept', async () => {
    await done('cache create busy')
    const jobs = Array.from({ length: 8 }, (_, run) => `${APP}/actions/runs/${run}`)
    await Promise.all([
      fleet.api('PATCH', '/api/v1/caches/busy', { description: 'kept' }),
      ...jobs.map((job) => fleet.api('POST', '/api/v1/caches/busy/purge', { job })),
      fleet.api('PATCH', '/api/v1/caches/busy', { sources: [APP] }),
    ])
    const { description, sources, removals } = await shown('busy')
    assert.deepEqual([description, sources, removals?.map(({ name }) => name).sort()], ['kept', [APP], jobs])
  })

  it('a purge names one writer, who need not exist any more, and never stores a secret', async () => {
    await done('cache create purged')
    const token = Object(await fleet.api('POST', '/api/v1/auth/tokens', { name: 'leaked', scopes: ['read'] }))
    assert.ok((await done(`cache purge purged --token ${token.value}`)).includes(`of the token ${token.id} from`))
    await refused(`cache purge purged --account ${token.value}`, /secret of a token/)
    await refused(`cache purge purged --token ${token.value.slice(0, -1)}`, /32 hexadecimal digits/)
    await done(`cache purge purged --job ${APP}/actions/runs/17/job/4?pr=2`)
    assert.match(await done('cache purge purged --account gone'), /no such account now/)
    await done(`cache purge purged --token ${'0'.repeat(32)}`)
    await done('cache purge purged --node primary')
    await refused('cache purge purged --node typo', /There never was a node typo/)
    await refused('cache purge purged --job 17', /not its number/)
    await refused('cache purge purged', /exactly one/)
    await refused('cache purge purged --all --node primary', /exactly one/)
    assert.deepEqual(await removalsOf('purged'), [
      `token ${token.id}`,
      `job ${APP}/actions/runs/17`,
      'account gone',
      `token ${'0'.repeat(32)}`,
      'node primary',
    ])
    const trail = await auditTrail()
    assert.ok(!trail.includes(token.value.slice(0, -1)))
    assert.match(trail, /admin purged the entries of the account gone from the build cache purged/)
    await done('cache purge purged --all')
    assert.deepEqual(await removalsOf('purged'), [`job ${APP}/actions/runs/17`])
  })

  it('a node that is taken out of the fillers or added to them is purged, and a configuration file undoes neither', async () => {
    const file = `caches: [{key: filled, fillers: [node-1, ${await nodeId('node-2')}]}]`
    await writeFile(join(fleet.dir, 'caches.yaml'), file)
    await done('apply caches.yaml')
    assert.match(await done('apply caches.yaml'), /^No changes/)
    await done('cache update filled --filler node-2')
    assert.match(await done('apply caches.yaml'), /fillers without node-1/)
    assert.deepEqual((await shown('filled')).fillers, ['node-2'])
    await done('apply caches.yaml --lift')
    assert.deepEqual(
      [(await shown('filled')).fillers, await removalsOf('filled')],
      [
        ['node-1', 'node-2'],
        ['node node-1', 'node node-1'],
      ],
    )
    assert.doesNotMatch(await done('apply --export'), /removals|warnings/)
  })

  it('a file names a cache in grants and limits, and pruning keeps a deny while its cache stays', async () => {
    await done('cache create by-hand')
    const apply = async (text: string): Promise<Said> => {
      await writeFile(join(fleet.dir, 'rights.yaml'), `owner: rights\n${text}`)
      return run('apply rights.yaml --prune')
    }
    const deny = 'grants: [{user: anonymous, repository: by-hand, effect: deny, actions: [read]}]'
    const applied = await apply(`${deny}\nnodes: [{name: node-2, repositories: [by-hand]}]`)
    assert.equal(applied.code, 0, applied.err)
    assert.match((await apply(deny.replace('by-hand', 'by-hnad'))).err, /by-hand/)
    const pruned = await apply('')
    assert.match(pruned.out + pruned.err, /It restricts the build cache by-hand, which is kept/)
    assert.match(await done('grant list'), /by-hand/)
  })

  it("the manual's commands work as pasted, and print what it shows", async () => {
    const page = await readFile(join(packageRoot(), 'admin/manual/build-caches/administration.md'), 'utf8')
    let printed = ''
    for (const [, language, block = ''] of page.matchAll(/^```(sh|text)\n(.*?)^```/gms))
      if (language === 'text') assert.equal(printed, block)
      else for (const line of block.trim().split('\n')) printed = await done(line.replace('cairn ', ''))
    assert.match(printed, /^Purged/)
  })

  it('an account that is removed leaves the cache, so that a later one with its name inherits nothing', async () => {
    await newUser('teamcity')
    await done('cache create inherited --account teamcity')
    await done('user remove teamcity')
    await newUser('teamcity')
    assert.deepEqual((await shown('inherited')).accounts, [])
  })

  it("a project's roles decide who sees, inspects, changes and purges its cache", async () => {
    const [stranger, reader, head] = [await newUser('stranger'), await newUser('reader'), await newUser('head')]
    await done('project create web')
    await fleet.api('PUT', '/api/v1/projects/web/users/reader', { role: 'reader' })
    await fleet.api('PUT', '/api/v1/projects/web/users/head', { role: 'admin' })
    await done(`cache create web-builds --project web --source ${APP} --filler node-1`)
    assert.equal(await done('cache list --json', stranger), '[]\n')
    for (const command of ['show', 'stats', 'update --public', 'purge --node typo'])
      await refused(`cache ${command} web-builds`, /There is no build cache web-builds/, stranger)
    const general = ['key', 'description', 'public', 'project', 'created_at']
    assert.deepEqual(Object.keys(await shown('web-builds', reader)), general)
    for (const command of ['stats', 'update --public', 'purge --all'])
      await refused(`cache ${command} web-builds`, /No grant lets reader/, reader)
    for (const command of ['stats', 'update --public', 'purge --all']) await done(`cache ${command} web-builds`, head)
    for (const command of ['update web-builds --filler node-2', 'update web-builds --no-project'])
      await refused(`cache ${command}`, /Only a system administrator/, head)
    const session = await consoleSession(fleet.primaryUrl, 'head', ADMIN_PASSWORD)
    assert.doesNotMatch((await session.get('/admin/caches/web-builds')).text, /name="fillers"/)
    assert.equal((await session.post('/admin/caches/web-builds', { do: 'save', branches: 'trunk' })).status, 303)
    const { branches, fillers, project } = await shown('web-builds')
    assert.deepEqual([branches, fillers, project], [['trunk'], ['node-1'], 'web'])
    const reading = await consoleSession(fleet.primaryUrl, 'reader', ADMIN_PASSWORD)
    assert.match((await reading.get('/admin/rights')).text, /href="\/admin\/caches\/web-builds"/)
    const page = await reading.get('/admin/caches/web-builds')
    assert.deepEqual([page.status, /node-1|Purge/.test(page.text)], [200, false])
    for (const command of ['create own', 'remove web-builds'])
      await refused(`cache ${command}`, /Only an administrator/, head)
    await refused('project remove web', /web-builds belongs to web/)
  })

  it('the console creates, shares, purges, empties and removes a cache', async () => {
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const submit = async (path: string, fields: Fields): Promise<void> => {
      const { status, text } = await session.post(path, fields)
      assert.equal(status, 303, /role="alert".*/.exec(text)?.[0])
    }
    const path = '/admin/caches/clicked'
    await submit('/admin/caches', { do: 'create', key: 'clicked', branches: 'main', description: '<b>ours</b>' })
    assert.match((await session.get('/admin/caches')).text, /clicked<.*no requests.*not told/)
    await submit(path, { do: 'create', who: 'everybody', repository: 'clicked', level: 'reader' })
    await submit(path, { do: 'purge', writer: 'node', name: 'node-1' })
    const { text } = await session.get(path)
    for (const part of [/Nothing can write the protected entries/, /Everybody<\/strong> may read/, />node-1<\/th>/])
      assert.match(text, part)
    assert.doesNotMatch(text, /<b>ours/)
    await submit(path, { do: 'empty', sure: 'yes' })
    assert.deepEqual(await removalsOf('clicked'), [])
    await submit(path, { do: 'remove', sure: 'yes' })
    assert.equal((await session.get(path)).status, 404)
  })

  it('a node that takes the name of a filler does not become one, and a name with a space survives the form', async () => {
    const [first, second] = [await nodeId('node-1'), await nodeId('node-2')]
    const rename = (id: string, name: string) => fleet.api('PATCH', `/api/v1/edge-nodes/${id}`, { name })
    await done('cache create renamed --filler node-1')
    await rename(second, 'node-1')
    await done('cache update renamed --filler node-1')
    assert.deepEqual((await shown('renamed')).fillers, [first])
    await refused('cache create ambiguous --filler node-1', /Several nodes are named node-1/)
    await rename(second, 'New York')
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await session.post('/admin/caches/renamed', { do: 'save', branches: 'main', fillers: 'node-1, New York' })
    assert.deepEqual(
      [(await shown('renamed')).fillers, await removalsOf('renamed')],
      [['node-1', 'New York'], ['node New York']],
    )
    await rename(second, 'node-2')
  })

  it('a node that was removed from the fleet can be purged', async () => {
    await done('cache create orphaned --filler node-2')
    await fleet.stopNode(1)
    await done(`node remove ${await nodeId('node-2')}`)
    await done('cache purge orphaned --node node-2')
    assert.deepEqual([(await shown('orphaned')).fillers, await removalsOf('orphaned')], [[], ['node node-2']])
  })

  it('a node that is cut off lists the caches that the caller may use', async () => {
    await done('cache create near')
    await done('cache create hidden')
    const { value } = Object(await fleet.api('POST', '/api/v1/auth/tokens', { name: 'one', scopes: ['read:near'] }))
    await fleet.settled()
    await fleet.stopPrimary()
    const listed = await done('cache list', value, fleet.nodeUrls[0])
    assert.match(listed, /^near +no/m)
    assert.doesNotMatch(listed, /hidden/)
  })
})

it("a cache's figures follow its real use, and emptying it does not let a purged job write again", async (t) => {
  const { fleet, job, lastRun, person, close } = await cacheFleet()
  t.after(close)
  const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
  const run = async (line: string) => (await cairn(line.split(' '), { folder: fleet.dir, environment })).out
  const [first, second] = ['a'.repeat(32), 'b'.repeat(32)]
  const reader = cacheClient(fleet.primaryUrl, person)
  const honest = cacheClient(fleet.primaryUrl, await job())
  const compromised = cacheClient(fleet.primaryUrl, await job())
  await honest.put(first, 'good')
  await compromised.put(second, 'bad')
  await run(`cache purge app --job ${lastRun()}/job/7`)
  assert.deepEqual([await reader.get(first), await reader.get(second)], ['good', 404])
  const stats = await run('cache stats app')
  assert.match(stats, /^gradle +50% +1 +1 +2 +not told$/m)
  assert.match(stats, /^primary +50% .* seconds ago/m)
  const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
  assert.match((await session.get('/admin/caches/app')).text, /1 hit and 1 miss in 7 days/)
  await honest.put(second, 'after the purge')
  await run('cache purge app --all')
  await compromised.put(first, 'bad')
  assert.deepEqual([await reader.get(first), await reader.get(second)], [404, 404])
  await honest.put(first, 'new')
  assert.equal(await reader.get(first), 'new')
})
