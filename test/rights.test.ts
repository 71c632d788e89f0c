/** Roles, deny grants and projects at a node: the same decisions and explanations as at the primary, even while cut off. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { type TestFleet, testFleet, until } from './support/fleet.js'

const PASSWORD = 'another password of the tests'
const STATUSES = {
  'shop-files/open/a': 200,
  'shop-files/sealed/a': 403,
  'shop-files/sealed/notice': 200,
  'other-files/a.key': 403,
  'other-files/a.key.pub': 200,
  'hidden-files/a': 404,
}
let fleet: TestFleet
let dev: string

before(async () => {
  fleet = await testFleet({ nodes: 1 })
  const { api } = fleet
  await api('POST', '/api/v1/users', { username: 'dev', password: PASSWORD })
  await api('POST', '/api/v1/groups', { name: 'crew' })
  await api('PUT', '/api/v1/groups/crew/members/dev')
  await api('POST', '/api/v1/roles', { name: 'looker', actions: ['read'] })
  await api('POST', '/api/v1/projects', { key: 'shop' })
  await api('PUT', '/api/v1/projects/shop/groups/crew', { role: 'looker' })
  for (const [key, more] of [
    ['shop-files', { project: 'shop' }],
    ['other-files', {}],
    ['hidden-files', {}],
  ] as const)
    await api('POST', '/api/v1/repositories', { key, format: 'generic', ...more })
  await api('POST', '/api/v1/grants', {
    group: 'crew',
    repository: '*',
    path: 'sealed/',
    except: ['sealed/notice'],
    role: 'admin',
    effect: 'deny',
  })
  await api('POST', '/api/v1/grants', { user: 'dev', repository: 'other-files', except: ['*.key'], role: 'reader' })
  for (const path of Object.keys(STATUSES))
    await fetch(`${fleet.primaryUrl}/repository/${path}`, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: path,
    })
  const basic = `Basic ${Buffer.from(`dev:${PASSWORD}`).toString('base64')}`
  const made = await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, {
    method: 'POST',
    headers: { authorization: basic, 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'dev', scopes: ['*'] }),
  })
  dev = `Bearer ${((await made.json()) as { value: string }).value}`
  await until(async () => (await get(1, '/repository/shop-files/open/a')).status === 200)
})
after(() => fleet.close())

const get = (side: number, path: string, authorization = dev) =>
  fetch([fleet.primaryUrl, ...fleet.nodeUrls][side] + path, { headers: { authorization } })

async function seen(side: number): Promise<unknown[]> {
  const paths = Object.keys(STATUSES).map((path) => `/repository/${path}`)
  const statuses = await Promise.all(paths.map(async (path) => (await get(side, path)).status))
  const what = (await (await get(side, '/api/v1/users/dev/access')).json()) as { items: unknown[] }
  return [statuses, what]
}

it('a group name that no URL can address is refused, since the group could never be removed', async () => {
  for (const name of ['.', '..'])
    await assert.rejects(fleet.api('POST', '/api/v1/groups', { name }), /no URL can address/)
})

it('the refusal of an excepted path, and its explanation, say that it is an exception', async () => {
  for (const path of ['/repository/other-files/a.key', '/api/v1/repositories/other-files/explain?package=a.key'])
    assert.match(await (await get(0, path)).text(), /This path is an exception of a grant/, path)
})

it('an explanation does not tell that an excepted package or version exists', async () => {
  await fleet.api('POST', '/api/v1/repositories', { key: 'jars', format: 'maven' })
  for (const path of ['open/1/open-1.jar', 'open/2/open-2.jar', 'secret/1/secret-1.jar']) {
    const request = { method: 'PUT', headers: { authorization: fleet.admin }, body: path }
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/jars/acme/${path}`, request)).ok)
  }
  const except = ['acme/secret/', 'acme/open/2/']
  await fleet.api('POST', '/api/v1/grants', { user: 'dev', repository: 'jars', except, role: 'reader' })
  const explained = async (query: string) => (await get(0, `/api/v1/repositories/jars/explain?package=${query}`)).text()
  assert.match(await explained('acme:secret'), /"found":false.*This path is an exception of a grant/)
  assert.match(await explained('acme:open&version=1'), /"allowed":true.*"versions":1/)
  assert.equal(
    await explained('acme:open&version=2'),
    (await explained('acme:open&version=3')).replace(/(?<=[@ "])3/g, '2'),
  )
  await fleet.api('DELETE', '/api/v1/repositories/jars')
})

it('an exception that leaves out everything or nothing is refused, also when the path changes', async () => {
  const draft = { user: 'dev', repository: 'later', role: 'reader', path: 'docs' }
  for (const [except, message] of [
    ['docs', /leaves nothing/],
    ['do*', /leaves nothing/],
    ['*', /leaves nothing/],
    ['drafts', /lies outside the grant's path docs/],
    ['docs-old', /lies outside/],
    ['', /except/],
  ] as const)
    await assert.rejects(fleet.api('POST', '/api/v1/grants', { ...draft, except: [except] }), message)
  const { id } = Object(await fleet.api('POST', '/api/v1/grants', { ...draft, except: ['docs/drafts'] }))
  await assert.rejects(fleet.api('PATCH', `/api/v1/grants/${id}`, { path: 'src' }), /lies outside/)
})

it('a change that does not name the exceptions of a grant keeps them, and the audit trail has them', async () => {
  const draft = { user: 'dev', repository: 'later', role: 'reader', path: 'src', except: ['src/keys'] }
  const { id } = Object(await fleet.api('POST', '/api/v1/grants', draft))
  const changed = async (body: object) => {
    const { path, is_exact, except } = Object(await fleet.api('PATCH', `/api/v1/grants/${id}`, body))
    return [path, is_exact, except]
  }
  assert.deepEqual(await changed({ actions: ['write'] }), ['src', true, ['src/keys']])
  assert.deepEqual(await changed({ path: '' }), ['', false, ['src/keys']])
  assert.deepEqual(await changed({ except: [] }), ['', false, []])
  await fleet.settled()
  assert.match(
    JSON.stringify(await fleet.api('GET', '/api/v1/admin/audit?action=grants.update')),
    /"except":"src\/keys"/,
  )
})

it('the right to audit every repository does not show the audit trail if it has exceptions', async () => {
  const draft = { user: 'dev', repository: '*', role: 'auditor', except: ['payroll'] }
  const grant = `/api/v1/grants/${Object(await fleet.api('POST', '/api/v1/grants', draft)).id}`
  assert.equal((await get(0, '/api/v1/admin/audit')).status, 403)
  await fleet.api('PATCH', grant, { except: [] })
  assert.equal((await get(0, '/api/v1/admin/audit')).status, 200)
  await fleet.api('DELETE', grant)
  await fleet.settled()
})

it('a node decides and explains access as the primary does, even while cut off', async () => {
  const expected = await seen(0)
  assert.deepEqual(expected[0], Object.values(STATUSES))
  assert.match(JSON.stringify(expected[1]), /reader does, except \*\.key\..*group crew is looker in project shop/)
  assert.deepEqual(await seen(1), expected)
  const who = '/api/v1/repositories/shop-files/access?path=open/a'
  const atPrimary = await (await get(0, who, fleet.admin)).json()
  assert.deepEqual(await (await get(1, who, fleet.admin)).json(), atPrimary)
  assert.equal((await get(1, who)).status, 403)
  await fleet.stopPrimary()
  assert.deepEqual(await seen(1), expected)
})
