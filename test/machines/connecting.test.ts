/** The tokens that `cairn connect` gives to package clients. */
import assert from 'node:assert/strict'
import { readFile, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { newHome } from '../clients/client.js'
import { cairnAt, type LaptopOptions, writeFiles } from '../deploy/connect/laptop.js'
import type { ConsoleSession } from '../support/console-session.js'
import type { TestFleet } from '../support/fleet.js'
import { approver, npmToken, officeFleet, PASSWORD, rightsOf, statusWith, storedLogin, succeedsAt } from './office.js'

const BY_PASSWORD = ['--username', 'ann', '--password-stdin']

describe('the tokens of package clients', () => {
  let fleet: TestFleet
  let ann: ConsoleSession
  let [hamburg, lisbon] = ['', '']
  const args = (...more: string[]) => [
    'connect',
    '--url',
    fleet.primaryUrl,
    '--client',
    'npm',
    '--node',
    'node-1',
    ...more,
  ]
  const withPassword = async (more: string[] = [], options: LaptopOptions = {}) => {
    const home = await newHome(fleet.dir)
    await succeedsAt(home, args('--username', 'ann', '--password-stdin', ...more), { typed: PASSWORD, ...options })
    return home
  }
  const npmMay = async (home: string, site = hamburg) => rightsOf(await npmToken(home, site), fleet.primaryUrl)
  const newToken = async (scopes: string[]) => {
    const made = await ann.post('/admin/tokens', { do: 'create', name: 'by hand', scopes: scopes.join(' ') })
    return /cairn_\w{49}/.exec(made.text)?.[0] ?? assert.fail(made.text)
  }

  before(async () => {
    ;({ fleet, ann } = await officeFleet({ nodes: 2 }))
    ;[hamburg = '', lisbon = ''] = fleet.nodeUrls
  })
  after(() => fleet.close())

  it('the clients get a token that only reads, and cannot renew, rotate or widen it', async () => {
    const home = await withPassword()
    const [token, login] = [await npmToken(home, hamburg), await storedLogin(home)]
    assert.deepEqual(await npmMay(home), ['read'])
    assert.ok(!(await readFile(join(home, '.npmrc'), 'utf8')).includes(login.token ?? ''))
    const attempts: [string, string, object?][] = [
      ['POST', 'machine/renew'],
      ['PUT', 'machine/tokens', { items: [{ publishes: ['team'] }] }],
      ['POST', 'machines', { name: 'mine' }],
      ['POST', `tokens/${login.machine?.tokens[0]?.id}/rotate`, {}],
      ['DELETE', `tokens/${login.id}`],
    ]
    for (const [method, path, body] of attempts)
      assert.equal(await statusWith(token, method, `${hamburg}/api/v1/auth/${path}`, body), 403, path)
    const headers = { authorization: `Bearer ${token}` }
    const refusal = await fetch(`${hamburg}/repository/team/left`, { method: 'PUT', headers, body: '{}' })
    assert.match(await refusal.text(), /cairn connect --publish team/)
  })

  it('a token that publishes serves one repository at one address, and is replaced when the machine moves', async () => {
    const home = await withPassword()
    await succeedsAt(home, args('--publish', 'team', '--dry-run'))
    assert.equal((await storedLogin(home)).machine?.tokens.length, 1)
    await succeedsAt(home, args('--publish', 'team'))
    const first = await npmToken(home, hamburg)
    assert.deepEqual(await npmMay(home), ['read', 'team'])
    assert.match(await succeedsAt(home, args()), /Already connected/)
    await succeedsAt(home, ['connect', '--node', 'node-2'])
    assert.deepEqual([await npmMay(home, lisbon), await rightsOf(first, fleet.primaryUrl)], [['read', 'team'], []])
    const second = (await npmToken(home, lisbon)) ?? ''
    const lines = (await readFile(join(home, '.npmrc'), 'utf8')).split('\n').filter((line) => line.includes(second))
    assert.ok(lines.every((line) => line.startsWith(lisbon.slice(5))))
    await succeedsAt(home, args('--no-publish'))
    assert.deepEqual([await npmMay(home), await rightsOf(second, fleet.primaryUrl)], [['read'], []])
    assert.match((await cairnAt(home, args('--publish', 'nowhere'))).output, /may not publish to nowhere$/m)
  })

  it('a login that may only read asks in the browser again before the clients may publish', async () => {
    const home = await newHome(fleet.dir)
    await succeedsAt(home, args('--browser'), approver(ann, {}))
    assert.match((await cairnAt(home, args('--publish', 'other'))).output, /cairn login --publish/)
    for (const things of ['machine', 'user'])
      assert.match((await cairnAt(home, [things, 'list'])).output, /cairn login --admin/)
    const person = approver(ann, { publishes: 'other' })
    await succeedsAt(home, args('--publish', 'other', '--browser'), person)
    assert.match((await person.pages())[0] ?? '', /value="other" checked/)
    assert.deepEqual(await rightsOf(await npmToken(home, hamburg, 'other'), fleet.primaryUrl), ['read', 'other'])
    assert.deepEqual(await npmMay(home), ['read'])
  })

  it('a machine that an earlier release has connected keeps its right to publish, and hears what it loses', async () => {
    const [home, token] = [await newHome(fleet.dir), await newToken(['*'])]
    await succeedsAt(home, args(), { environment: { CAIRN_TOKEN: token } })
    const me = await (
      await fetch(`${hamburg}/api/v1/auth/me`, { headers: { authorization: `Bearer ${token}` } })
    ).json()
    const login = { username: 'ann', token, id: (me as { token: { id: string } }).token.id }
    await writeFiles(home, { '.config/cairn/credentials.json': JSON.stringify({ [fleet.primaryUrl]: login }) })
    assert.match(await succeedsAt(home, args()), /read and publish, but not remove, administer or make tokens/)
    assert.deepEqual(await npmMay(home), ['read', 'team', 'other'])
    assert.ok((await rightsOf(token, fleet.primaryUrl)).includes('administer'))
  })

  it('CAIRN_TOKEN is passed on as it is and serves the next time, and a later login keeps only what it could do', async () => {
    const [home, token] = [await newHome(fleet.dir), await newToken(['read', 'write:other'])]
    await succeedsAt(home, args(), { environment: { CAIRN_TOKEN: token } })
    await succeedsAt(home, ['connect', '--node', 'node-2'])
    assert.equal(await npmToken(home, lisbon), token)
    assert.ok(!(await readFile(join(home, '.npmrc'), 'utf8')).includes(`${hamburg.slice(5)}/`))
    await succeedsAt(home, args('--username', 'ann', '--password-stdin'), { typed: PASSWORD })
    assert.deepEqual((await storedLogin(home)).machine?.publishes, ['other'])
  })

  it('a CI job that logs in with a password can publish afterwards, and its next login does not stop it', async () => {
    const home = await withPassword([], { environment: { CI: 'true' } })
    const { token } = await storedLogin(home)
    await succeedsAt(home, ['login', '--url', fleet.primaryUrl, '--username', 'ann', '--password-stdin'], {
      typed: PASSWORD,
    })
    assert.deepEqual(await npmMay(home), ['read', 'team', 'other'])
    assert.ok((await rightsOf(token, fleet.primaryUrl)).includes('administer'))
    await succeedsAt(home, ['logout'])
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), [])
  })

  it('jobs that share a home log in and connect at once, and a lock that a killed job has left stops none', async () => {
    const home = await withPassword()
    await writeFiles(home, { '.config/cairn/login.lock': '' })
    await utimes(join(home, '.config/cairn/login.lock'), 0, 0)
    const job = (i: number) =>
      succeedsAt(home, [...(i % 2 ? args() : ['login', '--url', fleet.primaryUrl]), ...BY_PASSWORD], {
        typed: PASSWORD,
        environment: { CI: 'true' },
      })
    await Promise.all(Array.from({ length: 6 }, (_, i) => job(i)))
    assert.deepEqual(await npmMay(home), ['read', 'team', 'other'])
    assert.equal(await statusWith((await storedLogin(home)).token, 'POST', `${hamburg}/api/v1/auth/machine/renew`), 200)
  })

  it('a login that gives up publishing revokes that token, and says that the clients need a new one', async () => {
    const home = await withPassword(['--publish', 'team'])
    const logIn = (...more: string[]) =>
      succeedsAt(home, ['login', '--url', fleet.primaryUrl, ...BY_PASSWORD, ...more], { typed: PASSWORD })
    assert.doesNotMatch(await logIn(), /cairn connect/)
    assert.match(await logIn('--no-publish'), /run `cairn connect`/)
    assert.deepEqual(await npmMay(home), [])
    await succeedsAt(home, args())
    assert.deepEqual(await npmMay(home), ['read'])
  })

  it('logging in as another user, and out while suspended, say which tokens were not revoked', async () => {
    const home = await withPassword()
    await fleet.api('POST', '/api/v1/users', { username: 'bob', password: PASSWORD })
    const asBob = ['login', '--url', fleet.primaryUrl, '--username', 'bob', '--password-stdin']
    assert.match(await succeedsAt(home, asBob, { typed: PASSWORD }), /of ann on .* not been revoked.*cairn connect/s)
    await fleet.api('PATCH', '/api/v1/users/bob', { is_disabled: true })
    assert.match((await cairnAt(home, args())).output, /valid any more; run `cairn login`/)
    assert.match(await succeedsAt(home, ['logout']), /nothing was revoked.*--undo/s)
  })

  it('a token from `npm token create` is revoked with the machine on which it was made', async () => {
    const home = await withPassword()
    const made = await fetch(`${hamburg}/repository/all/-/npm/v1/tokens`, {
      method: 'POST',
      headers: { authorization: `Bearer ${await npmToken(home, hamburg)}`, 'content-type': 'application/json' },
      body: JSON.stringify({ password: PASSWORD }),
    })
    const { token } = (await made.json()) as { token: string }
    assert.ok((await rightsOf(token, fleet.primaryUrl)).includes('administer'))
    await fleet.api('DELETE', `/api/v1/auth/machines/${(await storedLogin(home)).machine?.id}`)
    assert.deepEqual(await rightsOf(token, fleet.primaryUrl), [])
  })

  it('connecting again replaces a revoked token of the clients, and any command renews when that is due', async () => {
    const home = await withPassword()
    const login = await storedLogin(home)
    await fleet.api('DELETE', `/api/v1/auth/tokens/${login.machine?.tokens[0]?.id}`)
    await fleet.settled()
    await succeedsAt(home, args())
    assert.deepEqual(await npmMay(home), ['read'])
    const stored = await storedLogin(home)
    const due = { ...stored, machine: { ...stored.machine, renewAfter: '2020-01-01T00:00:00Z' } }
    await writeFiles(home, { '.config/cairn/credentials.json': JSON.stringify({ [fleet.primaryUrl]: due }) })
    await succeedsAt(home, ['whoami'])
    const { machine } = await storedLogin(home)
    assert.ok((machine?.expiresAt ?? '') > (stored.machine?.expiresAt ?? 'z'))
    assert.ok(Date.parse(machine?.renewAfter ?? '') > Date.now())
  })

  it('while the primary is away, a machine that has logged in can connect, and a publishing token stays at its address', async () => {
    const [fresh, publisher] = [await newHome(fleet.dir), await withPassword(['--publish', 'team'])]
    await succeedsAt(fresh, ['login', '--url', hamburg, '--username', 'ann', '--password-stdin'], { typed: PASSWORD })
    await fleet.settled()
    const token = await npmToken(publisher, hamburg)
    for (const url of fleet.nodeUrls) await statusWith(token, 'GET', `${url}/api/v1/addresses`)
    await fleet.stopPrimary()
    await succeedsAt(fresh, ['connect', '--client', 'npm', '--node', 'node-1'])
    assert.equal(await npmToken(fresh, hamburg), (await storedLogin(fresh)).machine?.tokens[0]?.value)
    assert.match(await succeedsAt(publisher, args()), /Already connected/)
    assert.match(await succeedsAt(publisher, ['connect', '--node', 'node-2']), /cannot publish until/)
    assert.ok(!(await readFile(join(publisher, '.npmrc'), 'utf8')).includes(token ?? ''))
  })
})
