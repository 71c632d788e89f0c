/** Logging in with a browser, by the command and by the real npm, and revoking a machine. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { personalMachineList } from '../../protocol/rest/shapes/machines.js'
import { fails, newHome, succeeds } from '../clients/client.js'
import { cairnAt } from '../deploy/connect/laptop.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet } from '../support/fleet.js'
import { NPM } from '../support/npm-project.js'
import { approver, npmToken, officeFleet, PASSWORD, rightsOf, statusWith, storedLogin, succeedsAt } from './office.js'

describe('logging in with a browser', () => {
  let fleet: TestFleet
  let ann: ConsoleSession
  let node: string
  const machinesOfAnn = async () =>
    personalMachineList.parse(await fleet.api('GET', '/api/v1/users/ann/machines')).items
  const post = async (path: string, body: object) => {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    return (await (await fetch(`${fleet.primaryUrl}/api/v1/auth/${path}`, init)).json()) as Record<string, string>
  }

  before(async () => {
    ;({ fleet, ann } = await officeFleet({ nodes: 1 }))
    node = fleet.nodeUrls[0] ?? ''
  })
  after(() => fleet.close())

  it('without a keychain the login cannot administer, and the page names the machine and offers publishing', async () => {
    const home = await newHome(fleet.dir)
    const person = approver(ann, { publishes: 'team' })
    const output = await succeedsAt(home, ['login', '--url', node], person)
    assert.ok(output.includes(`Open ${fleet.primaryUrl}/admin/connect in a browser`), output)
    const [page = ''] = await person.pages()
    assert.ok(page.includes(`Let ${hostname()} log in as ann?`))
    assert.match(page, /name="publishes" value="other"/)
    assert.doesNotMatch(page, /name="everything"/)
    const { token } = await storedLogin(home)
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), ['read', 'team', 'make tokens'])
    assert.equal(await statusWith(token, 'POST', `${node}/api/v1/auth/tokens`, { name: 'more' }), 403)
  })

  it('--admin asks for all rights, and a second login replaces the first on the same machine', async () => {
    const home = await newHome(fleet.dir)
    const logIn = ['login', '--url', fleet.primaryUrl, '--admin']
    await succeedsAt(home, logIn, approver(ann, {}))
    const first = await storedLogin(home)
    assert.ok(!(await rightsOf(first.token, fleet.primaryUrl)).includes('administer'))
    await succeedsAt(home, logIn, approver(ann, { everything: 'yes' }))
    const second = await storedLogin(home)
    assert.ok((await rightsOf(second.token, fleet.primaryUrl)).includes('administer'))
    assert.deepEqual(await rightsOf(first.token, fleet.primaryUrl), [])
    assert.deepEqual(second.machine?.tokens, first.machine?.tokens)
  })

  it('a denied login stores nothing, and a runner does not wait for a browser', async () => {
    const home = await newHome(fleet.dir)
    const denied = await cairnAt(home, ['login', '--url', node], approver(ann, { do: 'deny' }))
    assert.deepEqual([denied.code, /denied in the browser/.test(denied.output)], [4, true])
    await assert.rejects(storedLogin(home), /ENOENT/)
    assert.equal((await cairnAt(home, ['login', '--url', node], { environment: { CI: 'true' } })).code, 2)
  })

  it('no link fills in the code, no token approves it, and nothing is granted that was not asked for', async () => {
    const { user_code = '', device_code } = await post('browser', { name: '<b>stranger</b>' })
    for (const query of [
      `user_code=${user_code}`,
      `do=find&user_code=${user_code}`,
      `do=approve&user_code=${user_code}`,
    ])
      assert.ok(!(await ann.get(`/admin/connect?${query}`)).text.includes(`value="${user_code}"`))
    const { value } = (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'script' })) as { value: string }
    assert.equal(await statusWith(value, 'POST', `${node}/api/v1/auth/browser/approve`, { user_code }), 403)
    assert.equal((await ann.post('/admin/connect', { do: 'approve', user_code, everything: 'yes' })).status, 400)
    assert.match((await ann.post('/admin/connect', { do: 'find', user_code })).text, /Let &#60;b&#62;stranger/)
    assert.equal((await post('browser/token', { device_code })).code, 'authorization_pending')
    await ann.post('/admin/connect', { do: 'approve', user_code })
    assert.equal((await ann.post('/admin/connect', { do: 'approve', user_code })).status, 404)
    assert.ok((await post('browser/token', { device_code })).machine_id)
    assert.equal((await post('browser/token', { device_code })).code, 'expired_token')
  })

  it('guessing codes is slowed down, and a user who was suspended after approving gets no token', async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'bob', password: PASSWORD })
    const bob = await consoleSession(fleet.primaryUrl, 'bob', PASSWORD)
    const { user_code = '', device_code } = await post('browser', { name: 'bobs', publishes: ['team'] })
    assert.match((await bob.post('/admin/connect', { do: 'find', user_code })).text, /You may not publish to team/)
    assert.equal((await bob.post('/admin/connect', { do: 'approve', user_code })).status, 200)
    const guesses = Array.from({ length: 20 }, () => bob.post('/admin/connect', { do: 'find', user_code: 'AAAA-AAAA' }))
    assert.ok((await Promise.all(guesses)).some(({ status }) => status === 429))
    await fleet.api('PATCH', '/api/v1/users/bob', { is_disabled: true })
    assert.match((await post('browser/token', { device_code })).detail ?? '', /account has changed/)
  })

  it('npm login at a node shows a code and gets a token for the chosen repository, and its password still makes tokens', async () => {
    const home = await newHome(fleet.dir)
    const registry = `--registry=${node}/repository/all/`
    const variables = { npm_config_update_notifier: 'false' }
    await succeeds(NPM, ['login', registry], { cwd: home, home, variables, ...approver(ann, { publishes: 'team' }) })
    const token = await npmToken(home, node)
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), ['read', 'team'])
    assert.ok((await machinesOfAnn()).some(({ name }) => name.startsWith('npm on ')))
    const create = (password: string) =>
      statusWith(token, 'POST', `${node}/repository/all/-/npm/v1/tokens`, { password })
    assert.deepEqual([await create('a wrong password'), await create(PASSWORD)], [401, 201])
    const refused = await fails(NPM, ['login', registry], {
      cwd: home,
      home,
      variables,
      ...approver(ann, { do: 'deny' }),
    })
    assert.doesNotMatch(refused, /Logged in/)
    const answers: [string, string][] = [
      ['Username', 'ann'],
      ['Password', PASSWORD],
    ]
    await succeeds(NPM, ['login', registry], {
      cwd: home,
      home,
      variables: { ...variables, GITLAB_CI: 'true', CI: 'true' },
      answers,
    })
  })

  it('npm login on a connected machine is revoked with that machine, and works again with the ended token', async () => {
    const home = await newHome(fleet.dir)
    await succeedsAt(
      home,
      ['connect', '--url', node, '--node', 'node-1', '--client', 'npm', '--browser', '--yes'],
      approver(ann, {}),
    )
    const { token: login, machine } = await storedLogin(home)
    const npmLogin = async () => {
      const variables = { npm_config_update_notifier: 'false' }
      await succeeds(NPM, ['login'], { cwd: home, home, variables, ...approver(ann, { publishes: 'team' }) })
      return npmToken(home, node)
    }
    const before = (await machinesOfAnn()).map(({ id, name }) => `${id} ${name}`)
    const token = await npmLogin()
    assert.deepEqual((await machinesOfAnn()).map(({ id, name }) => `${id} ${name}`).sort(), before.sort())
    assert.equal(await statusWith(login, 'PUT', `${node}/api/v1/auth/machine/tokens`, { items: [] }), 200)
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), ['read', 'team'])
    await fleet.api('DELETE', `/api/v1/auth/machines/${machine?.id}`)
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), [])
    assert.deepEqual(await rightsOf(await npmLogin(), fleet.primaryUrl), ['read', 'team'])
  })

  it('revoking a machine ends all that it was given or has made, at nodes too, and logging out spares what it has made', async () => {
    const logIn = async () => {
      const home = await newHome(fleet.dir)
      const given = ['--url', fleet.primaryUrl, '--username', 'ann', '--password-stdin']
      await succeedsAt(home, ['connect', ...given, '--client', 'npm', '--publish', 'team'], { typed: PASSWORD })
      const made = (await succeedsAt(home, ['token', 'create', 'ci'])).trim()
      const { token, machine } = await storedLogin(home)
      return {
        home,
        id: machine?.id ?? '',
        tokens: [token, ...(machine?.tokens ?? []).map(({ value }) => value), made],
      }
    }
    const statuses = async (tokens: (string | undefined)[]) => {
      await fleet.settled()
      return Promise.all(tokens.map((token) => statusWith(token, 'GET', `${node}/api/v1/auth/me`)))
    }
    const [lost, kept] = [await logIn(), await logIn()]
    assert.match((await ann.get('/admin/machines')).text, /read and publish|publish in team/)
    assert.equal(await statusWith(kept.tokens[1], 'DELETE', `${node}/api/v1/auth/machines/${lost.id}`), 403)
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.ok((await admin.get('/admin/users/ann')).text.includes(lost.id))
    assert.equal((await ann.post('/admin/machines', { do: 'machine', of: lost.id })).status, 303)
    assert.deepEqual(await statuses([...lost.tokens, ...kept.tokens]), [401, 401, 401, 401, 200, 200, 200, 200])
    assert.ok((await succeedsAt(kept.home, ['machine', 'list'])).includes(kept.id))
    await succeedsAt(kept.home, ['logout'])
    assert.deepEqual(await statuses(kept.tokens), [401, 401, 401, 200])
    assert.equal((await readFile(join(kept.home, '.config/cairn/credentials.json'), 'utf8')).trim(), '{}')
  })
})
