/** The administration pages of a running primary: users, groups, projects, grants and tokens, and the checks on every form. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { pages } from '../../admin/pages/index.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'

const PASSWORD = 'correct horse battery'
const EVIL = `"><script>alert(1)</script><img src=x onerror='alert(2)'>&\``

const pathOf = ({ location }: { location: string }) => location.split('?')[0]

describe('the administration pages', () => {
  let fleet: TestFleet
  let admin: ConsoleSession
  let ann: ConsoleSession
  before(async () => {
    fleet = await testFleet()
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD })
    admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    ann = await consoleSession(fleet.primaryUrl, 'ann', PASSWORD)
  })
  after(() => fleet.close())

  const trail = async (action: string) =>
    ((await fleet.api('GET', `/api/v1/admin/audit?action=${action}&limit=5`)) as { items: Row[] }).items
  const groupsOf = async (name: string) =>
    ((await fleet.api('GET', `/api/v1/users/${name}`)) as { groups: string[] }).groups
  interface Row {
    username: string
    outcome: string
    subject: string
  }

  it('redirect a visitor without a session to the log-in page, with the requested page as the return path', async () => {
    const closed = pages.filter(({ isOpen }) => !isOpen)
    const urls = closed.map(({ path }) => path.replace(/\{\w+\*?\}/g, 'x'))
    for (const url of urls.flatMap((one) => [one, `${one}/`])) {
      const reply = await fetch(`${fleet.primaryUrl}${url}?after=b`, { redirect: 'manual' })
      assert.equal(reply.status, 303, url)
      const next = new URLSearchParams({ next: `${url}?after=b` })
      assert.equal(reply.headers.get('location'), `/admin/login?${next}`)
    }
  })

  it('refuse a form without the CSRF token of the session, or from another origin', async () => {
    const fields = { do: 'create', username: 'mallory' }
    for (const csrf of ['', 'x', ann.csrf])
      assert.equal((await admin.post('/admin/users', { ...fields, csrf })).status, 403)
    const foreign: Record<string, string>[] = [
      { origin: 'https://evil.example' },
      { 'sec-fetch-site': 'cross-site' },
      { 'sec-fetch-site': 'same-site' },
    ]
    for (const headers of foreign) assert.equal((await admin.post('/admin/users', fields, headers)).status, 403)
    await assert.rejects(fleet.api('GET', '/api/v1/users/mallory'), /404/)
    assert.equal((await fetch(`${fleet.primaryUrl}/api/v1/users`, { headers: { cookie: admin.cookie } })).status, 401)
  })

  it('show a user without rights why a page or form was refused, and record the refusal in the audit trail', async () => {
    const shown = await ann.get('/admin/users')
    assert.equal(shown.status, 403)
    assert.match(shown.text, /<h1>You may not see this page<\/h1>/)
    assert.match(shown.text, /role="alert">Only an administrator or an auditor can do this\.</)
    assert.ok(!shown.text.includes('href="/admin/users"') && !shown.text.includes('name="username"'))
    const made = await ann.post('/admin/users', { do: 'create', username: 'mallory' })
    assert.equal(made.status, 403)
    assert.match(made.text, /Only an administrator can do this/)
    const [row] = await trail('users.create')
    assert.deepEqual([row?.username, row?.outcome], ['ann', 'forbidden'])
  })

  it('create a user; a refused form shows the reason and keeps the input, except the password', async () => {
    const fields = { do: 'create', username: 'No Such Name', email: 'eve@example.test', password: 'a secret of eve' }
    const refused = await admin.post('/admin/users', fields)
    assert.equal(refused.status, 400)
    assert.match(refused.text, /<title>Error: New user ·/)
    assert.match(refused.text, /<form[^>]*>\s*<p class="problem" role="alert">A user name is 1 to 63/)
    assert.ok(refused.text.includes('value="No Such Name"') && refused.text.includes('value="eve@example.test"'))
    assert.ok(!refused.text.includes('a secret of eve'))
    const made = await admin.post('/admin/users', { ...fields, username: 'eve' })
    assert.deepEqual([made.status, pathOf(made)], [303, '/admin/users/eve'])
    const page = await admin.get(made.location)
    assert.match(page.text, /role="status">Created the user eve\./)
    assert.ok(page.text.includes('eve@example.test'))
    const [row] = await trail('users.create')
    assert.deepEqual([row?.username, row?.outcome, row?.subject], ['admin', 'ok', '/api/v1/users'])
  })

  it('suspend a user, end all sessions, revoke tokens, and remove the user', async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'fay', password: `${PASSWORD} of fay` })
    const log = () => consoleSession(fleet.primaryUrl, 'fay', `${PASSWORD} of fay`)
    const lives = async (session: ConsoleSession) => (await session.get('/admin/account')).status === 200
    const form = async (fields: Record<string, string>) => {
      const reply = await admin.post('/admin/users/fay', fields)
      assert.equal(reply.status, 303, reply.text)
    }
    const one = await log()
    const made = await one.post('/admin/tokens', { do: 'create', name: 'of fay', scopes: 'read:*' })
    const value = /<pre class="once"[^>]*>([^<]+)</.exec(made.text)?.[1] ?? assert.fail(made.text)
    keepSecrets({ token: value })
    const asks = async () =>
      (await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, { headers: { authorization: `Bearer ${value}` } })).status
    assert.equal(await asks(), 200)
    await form({ do: 'sessions' })
    assert.deepEqual([await lives(one), await asks()], [false, 200])
    const two = await log()
    await form({ do: 'suspend' })
    assert.deepEqual([await lives(two), await asks()], [false, 401])
    await form({ do: 'activate' })
    assert.equal(await asks(), 200)
    const page = (await admin.get('/admin/users/fay')).text
    const id = /name="do" value="revoke"><input type="hidden" name="of" value="([^"]+)"/.exec(page)?.[1] ?? ''
    assert.ok(!page.includes(value))
    await form({ do: 'revoke', of: id })
    assert.equal(await asks(), 401)
    const factor = await admin.post('/admin/users/fay', { do: 'factor' })
    assert.match(factor.text, /<details open>.*\s*.*fay has no second factor/)
    assert.equal(pathOf(await admin.post('/admin/users/fay', { do: 'remove' })), '/admin/users')
    assert.equal((await admin.get('/admin/users/fay')).status, 404)
  })

  it('show the value of a token only once, and explain why an invalid token was refused', async () => {
    const before = (await ann.post('/admin/tokens', { do: 'create', name: 'now', scopes: '*' })).text
    assert.match(before, /class="once"/)
    assert.ok(!(await ann.get('/admin/tokens')).text.includes('class="once"'), 'a value is shown once')
    const listed = (await ann.get('/admin/tokens')).text
    const id = /name="do" value="rotate"><input type="hidden" name="of" value="([^"]+)"/.exec(listed)?.[1] ?? ''
    assert.match(listed, /Keep the old value for/)
    const kept = (await ann.post('/admin/tokens', { do: 'rotate', of: id, keep: '60' })).text
    assert.match(kept, /class="once".*class="copy".*The old value is valid until/s)
    const replaced = (await ann.get('/admin/tokens')).text
    assert.match(replaced, /replaced; old value valid until/)
    const next = /name="do" value="rotate"><input type="hidden" name="of" value="([^"]+)"/.exec(replaced)?.[1] ?? ''
    const leaked = await ann.post('/admin/tokens', { do: 'rotate', of: next, keep: '0' })
    assert.match(leaked.text, /The old value is no longer valid/)
    assert.ok(!(await ann.get('/admin/tokens')).text.includes(next))
    const interrupted = (await ann.get('/admin/tokens?do=create&name=before&scopes=read')).text
    assert.match(interrupted, /You are logged in again.*value="before".*value="read"/s)
    const wrong = await ann.post('/admin/tokens', { do: 'create', name: 'x', scopes: 'fly:*', days: 'many' })
    assert.equal(wrong.status, 400)
    assert.ok(wrong.text.includes('value="fly:*"') && wrong.text.includes('Days must be a whole number'))
  })

  it('add users to groups and remove them', async () => {
    assert.equal((await admin.post('/admin/groups', { do: 'create', name: 'team a' })).status, 303)
    const path = '/admin/groups/team%20a'
    assert.equal((await admin.post(path, { do: 'add', username: 'ann' })).status, 303)
    const none = await admin.post(path, { do: 'add', username: 'nobody-here' })
    assert.ok(none.status === 404 && none.text.includes('value="nobody-here"'), none.text)
    assert.equal((await admin.post(path, { do: 'add', username: '../x' })).status, 400)
    assert.match((await admin.get(path)).text, /<a href="\/admin\/users\/ann">ann<\/a>/)
    assert.equal((await admin.post(path, { do: 'leave', of: 'ann' })).status, 303)
    assert.match((await admin.get(path)).text, /This group has no members/)
    assert.equal((await admin.post('/admin/users/ann', { do: 'join', group: 'team b' })).status, 404)
    assert.equal((await admin.post('/admin/users/ann', { do: 'join', group: 'team a' })).status, 303)
    assert.deepEqual(await groupsOf('ann'), ['team a'])
    assert.equal((await admin.post('/admin/users/ann', { do: 'leave', of: 'team a' })).status, 303)
    assert.deepEqual(await groupsOf('ann'), [])
    assert.equal(pathOf(await admin.post(path, { do: 'remove' })), '/admin/groups')
  })

  it("let only a project's administrators manage its members and the tokens of its service accounts", async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'gus', password: `${PASSWORD} of gus` })
    const gus = await consoleSession(fleet.primaryUrl, 'gus', `${PASSWORD} of gus`)
    const made = await admin.post('/admin/projects', { do: 'create', key: 'garden', quota: '1048576' })
    assert.equal(pathOf(made), '/admin/projects/garden')
    assert.match(
      (await admin.post('/admin/projects', { do: 'create', key: 'p', quota: 'much' })).text,
      /must be an amount such as 50 GiB/,
    )
    const path = '/admin/projects/garden'
    assert.equal((await gus.get(path)).status, 404)
    const member = (role: string) => admin.post(path, { do: 'member', kind: 'user', name: 'gus', role })
    await member('developer')
    const seen = await gus.get(path)
    assert.ok(seen.status === 200 && !seen.text.includes('name="do" value="member"'))
    assert.equal((await gus.post(path, { do: 'member', kind: 'user', name: 'gus', role: 'admin' })).status, 403)
    await member('admin')
    assert.match((await gus.get(path)).text, /name="do" value="member"/)
    assert.equal(
      (await gus.post(path, { do: 'edit', quota: '9' })).status,
      403,
      'only system administrators change quotas',
    )
    assert.equal((await gus.post(path, { do: 'account', username: 'robot', role: 'reader' })).status, 303)
    const robot = `${path}/service-accounts/robot`
    const token = await gus.post(robot, { do: 'create', name: 'ci', scopes: 'read:*', days: '7' })
    assert.match(token.text, /class="once"[^>]*>cairn/)
    assert.equal((await gus.post(path, { do: 'user_leaves', of: 'gus' })).status, 303)
    assert.equal((await gus.get(robot)).status, 404)
    assert.equal((await ann.get('/admin/projects')).text.includes('garden'), false)
  })

  it('create, change and remove roles', async () => {
    assert.equal((await admin.post('/admin/roles', { do: 'create', name: 'pusher', action: 'write' })).status, 303)
    assert.equal((await admin.post('/admin/roles', { do: 'create', name: 'none' })).status, 400)
    const change = { do: 'change', of: 'pusher', description: 'Pushes & pulls', action: ['read', 'write'] }
    assert.equal((await admin.post('/admin/roles', change)).status, 303)
    assert.match((await admin.get('/admin/roles')).text, /read and publish<\/td><td[^>]*>Pushes &#38; pulls/)
    assert.notEqual((await admin.post('/admin/roles', { ...change, of: 'reader' })).status, 303)
    assert.equal((await admin.post('/admin/roles', { do: 'remove', of: 'pusher' })).status, 303)
  })

  it('render names chosen by other users as text, not as markup', async () => {
    const name = EVIL.replaceAll('/', '')
    await fleet.api('POST', '/api/v1/groups', { name, description: EVIL })
    await fleet.api('PUT', `/api/v1/groups/${encodeURIComponent(name)}/members/ann`)
    for (const path of [
      '/admin/groups',
      `/admin/groups/${encodeURIComponent(name)}`,
      '/admin/users',
      '/admin/users/ann',
    ]) {
      const { status, text } = await admin.get(path)
      assert.equal(status, 200)
      assert.ok(text.includes('&#60;script&#62;'), path)
      assert.ok(!/<script(?! src=)|<img/.test(text), path)
    }
    const typed = await admin.post('/admin/users', { do: 'create', username: EVIL })
    assert.ok(typed.text.includes('&#60;script&#62;') && !/<script(?! src=)|<img/.test(typed.text))
  })

  it('show no message that a link puts into the query string', async () => {
    const { text } = await admin.get('/admin/groups?said=%3Cb%3EYou+have+won')
    assert.ok(!text.includes('You have won') && !text.includes('role="status"'))
  })

  it('split a long list of users into pages', async () => {
    await fleet.api('POST', '/api/v1/groups', { name: 'many' })
    for (let i = 0; i < 120; i++)
      await fleet.api('POST', '/api/v1/users', { username: `many-${String(i).padStart(3, '0')}` })
    const first = (await admin.get('/admin/users?prefix=many-')).text
    const next = /<a href="([^"]+)">Next</.exec(first)?.[1]?.replaceAll('&#38;', '&') ?? assert.fail(first)
    const second = (await admin.get(next)).text
    const names = (text: string) => [...text.matchAll(/href="\/admin\/users\/(many-\d+)"/g)].map(([, name]) => name)
    assert.deepEqual([names(first).length, names(second).length], [100, 20])
    assert.ok(!second.includes('>Next<') && second.includes('From the beginning'))
  })
})
