/**
 * The callers that a requirement such as "authenticated" lets in, and that handlers tend to forget: restricted tokens of a user who owns
 * things, a CI job, a later account of the same name, and visitors of a public virtual repository with a private member. rest.test.ts checks
 * the requirements; here the real handlers answer. A new route fails these tests until they can make a valid request for it.
 */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { primaryEndpoints } from '../../primary/rest.js'
import type { ApiEndpoint } from '../../protocol/rest/api/endpoint.js'
import { ADMIN_PASSWORD } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { Estate, HUSH_FILE, LOCK_FILE, OPEN_FILE, RUN } from './estate.js'
import { apiParts } from './over.js'

const ENDPOINTS = primaryEndpoints(apiParts({ formats })).filter(
  ({ access }) => access !== 'administrator' && access !== 'auditor' && access !== 'provisioner',
)

/** The parameters that routes demand, and those that make them tell more. */
const QUERIES: Record<string, string[]> = {
  'names.list': ['kind=repository', 'kind=project'],
  'who_uses.get': ['q=plain'],
  'who_uses.names': ['q=plain', 'q=hus', 'q=hsuh'],
  'log.consistency': ['from=1'],
  'search.artifacts': ['name=*'],
  'search.packages': ['q=app'],
  'search.dependents': ['format=npm&package=plain'],
}
const OF_VERSION = { package: 'plain', version: '1.0.0', from: '1.0.0', to: '1.0.0', path: OPEN_FILE }

type Attempt = [path: string, body?: object]

/** For each route that changes something and lets mere readers in: a request that must change nothing of olga's, or why there is none. */
function attempts({ ids }: Estate): Record<string, Attempt | string> {
  const forged = { ...RUN, ref: 'forged', step: { id: randomUUID(), exit_code: 1 } }
  return {
    'builds.record': ['builds', forged],
    'builds.record_info': ['build-info', { ...RUN, vcs: [{ branch: 'forged' }] }],
    'caches.update': ['caches/hush-cache', { branches: ['forged'] }],
    'caches.purge': ['caches/hush-cache/purge', { account: 'forged' }],
    'lock_files.save': ['repositories/open/lock-files?name=hush-lock', LOCK_FILE],
    'lock_files.delete': [`lock-files/${ids.lockFile}`],
    'sessions.end': [`auth/sessions/${ids.session}`],
    'tokens.create': ['auth/tokens', { name: 'stronger', scopes: ['write:hush'] }],
    'tokens.rotate': [`auth/tokens/${ids.token}/rotate`, {}],
    'tokens.revoke': [`auth/tokens/${ids.token}`],
    'machines.create': ['auth/machines', { name: 'forged', id: ids.machine }],
    'machines.set_tokens': ['auth/machine/tokens', { items: [{ publishes: ['hush'] }] }],
    'machines.renew': ['auth/machine/renew', {}],
    'machines.revoke': [`auth/machines/${ids.machine}`],
    'users.set_password': ['users/olga/password', { password: `${ADMIN_PASSWORD}!`, current_password: ADMIN_PASSWORD }],
    'releases.create': ['releases', { name: 'forged', versions: ['hush/hush-app@1.0.0'] }],
    'releases.approve': ['releases/hush-release/approvals', {}],
    'releases.promote': ['promotions', { release: 'hush-release' }],
    'transfers.create': ['transfers', { from: 'hush', to: 'open', files: [{ path: 'hush-app/-/hush-app-1.0.0.tgz' }] }],
    'releases.roll_back': ['stages/live/rollback', {}],
    'subscriptions.create': ['subscriptions', { repository: 'open' }],
    'subscriptions.test': ['test-messages', {}],
    'subscriptions.update': ['subscriptions/any', { has_left: true }],
    'subscriptions.delete': ['subscriptions/any'],
    'configuration.plan': 'It is for administrators, and works on a copy.',
    'export.create': ['export', {}],
    'sbom.detach': 'It demands the right to delete the file.',
    'lock_surveys.create': 'It is for auditors.',
    'lock_surveys.ask_node': 'It is for auditors.',
    'locks.ready': 'It only reads.',
    'places.find': 'It only reads.',
    'locks.prove': 'It only reads.',
    'locks.prefetch': 'It fetches what a download would.',
    'browser_logins.begin': 'It only asks for an approval.',
    'browser_logins.collect': 'Its credentials are in the body.',
    'browser_logins.find': 'It refuses every token, as test/machines/logging-in.test.ts shows with a waiting code.',
    'browser_logins.approve': 'It begins with the same search for the code.',
    'browser_logins.deny': 'It begins with the same search for the code.',
    'auth.login': 'Its credentials are in the body.',
    'auth.refresh': 'Its credentials are in the body.',
    'auth.exchange': 'Its credentials are in the body.',
    'auth.token_exchange': 'Its credentials are in the body.',
    'auth.logout': 'It ends only the sessions whose tokens are sent.',
  }
}

let estate: Estate
before(async () => {
  estate = await Estate.open()
  await estate.ok(estate.admin, 'POST', 'caches', { key: 'hush-cache' })
  await estate.ok(estate.admin, 'POST', 'grants', { user: 'olga', repository: 'hush-cache', role: 'admin' })
})
after(() => estate?.close())

describe('what a caller is told', () => {
  it('every reading route gets a valid request', async () => {
    const invalid: string[] = []
    for (const url of readingUrls()) {
      const { status, text } = await estate.send(estate.admin, 'GET', url)
      if (status === 400 && /query/i.test(text)) invalid.push(`${url}: ${text}`)
    }
    assert.deepEqual(invalid, [], 'Add the parameters to QUERIES')
  })

  it('no route names private things to a visitor of a public virtual repository', async () => {
    assert.deepEqual(await leaksTo(''), [])
  })

  it('no route names private things to a token of their owner with one unrelated scope', async () => {
    assert.deepEqual(await leaksTo(await estate.token('admin:elsewhere')), [])
  })

  it('no route names private things to a CI job with one unrelated scope', async () => {
    assert.deepEqual(await leaksTo(await estate.job('write:elsewhere')), [])
  })

  it('no route names the private members of a virtual repository to its administrator', async () => {
    assert.deepEqual(await leaksTo((await estate.staged.user('keeper', { all: ['admin'] })).token), [])
  })

  it('a virtual repository and its snapshot count only the downloads of files that the caller may see', async () => {
    const total = async (token: string, key: string, query = '') =>
      (await estate.ok(token, 'GET', `repositories/${key}/statistics${query}`)).total
    const reader = await estate.token('read:all', 'read:hush')
    for (const key of ['all', 'frozen']) {
      assert.deepEqual(
        [await total('', key, `?path=${HUSH_FILE}`), await total(reader, key, `?path=${HUSH_FILE}`)],
        [0, 2],
      )
      assert.equal(await total('', key), (await total(estate.admin, key)) - 2)
      assert.ok((await total('', key)) > 0)
    }
    await estate.ok(estate.admin, 'DELETE', 'repositories/all/members/hush')
    assert.equal(await total('', 'all', `?path=${HUSH_FILE}`), 0)
    await estate.ok(estate.admin, 'POST', 'repositories/all/members', { member_key: 'hush' })
  })

  it('the statistics of a virtual repository do not reveal that a hidden member has a path, too', async () => {
    const shown = () => estate.ok('', 'GET', 'repositories/all/statistics')
    const before = await shown()
    assert.ok(before.top.some(({ path }: { path: string }) => path === OPEN_FILE))
    await estate.ok(estate.olga, 'PUT', '/repository/hush/plain', publishDocument({ name: 'plain', version: '1.0.0' }))
    assert.deepEqual(await shown(), before)
    await estate.ok(estate.olga, 'DELETE', `repositories/hush/artifacts/${OPEN_FILE}`)
  })

  it('a project counts only the bytes of repositories that the caller may see', async () => {
    assert.ok((await estate.ok(estate.olga, 'GET', 'projects/team')).used_bytes > 0)
    assert.equal((await estate.ok(await estate.token('read:elsewhere'), 'GET', 'projects/team')).used_bytes, 0)
  })
})

describe('what a caller changes', () => {
  it('every changing route that lets readers in is tried', () => {
    const open = ENDPOINTS.filter((one) => one.method !== 'GET' && letsReadersIn(one)).map(({ name }) => name)
    assert.deepEqual(open.sort(), Object.keys(attempts(estate)).sort())
  })

  const callers: Record<string, () => Promise<string>> = {
    'a token with one unrelated scope': () => estate.token('admin:elsewhere'),
    'a read-only token': () => estate.token('read'),
    'a CI job that reads, and publishes elsewhere': () => estate.job('read', 'write:elsewhere'),
  }
  for (const [caller, tokenOf] of Object.entries(callers))
    it(`${caller} changes nothing that its user owns`, async () => {
      const token = await tokenOf()
      const before = await possessions()
      for (const [name, attempt] of Object.entries(attempts(estate))) {
        if (typeof attempt === 'string') continue
        const { method = '' } = ENDPOINTS.find((one) => one.name === name) ?? {}
        const { status, text } = await estate.send(token, method, ...attempt)
        assert.ok(
          status !== 400 && status < 500 && !text.includes('nothing at this address'),
          `${name}: ${status} ${text}`,
        )
        assert.deepEqual(await possessions(), before, name)
      }
    })

  it('a read-only token keeps its own lock files and build records, and cannot claim a publish', async () => {
    const token = await estate.token('read:all')
    const save = () => estate.ok(token, 'POST', 'repositories/open/lock-files?name=own', LOCK_FILE)
    assert.equal((await save()).id, (await save()).id)
    await estate.ok(token, 'DELETE', `lock-files/${(await save()).id}`)
    const record = () => estate.ok(token, 'POST', 'builds', { name: 'tests', number: '1' })
    assert.equal((await record()).id, (await record()).id)
    await estate.ok(token, 'GET', `builds/${(await record()).id}`)
    const outputs = [{ repository: 'open', package: 'plain', version: '1.0.0' }]
    assert.equal((await estate.send(token, 'POST', 'builds', { name: 'claim', outputs })).status, 403)
  })

  it('a token that publishes joins the run that a read-only token began, and its facts count', async () => {
    const run = { name: 'joined', number: '1' }
    const begun = await estate.ok(await estate.token('read:all'), 'POST', 'builds', { ...run, ref: 'forged' })
    const publisher = await estate.token('write:open')
    await estate.ok(publisher, 'PUT', '/repository/open/joined', publishDocument({ name: 'joined', version: '1.0.0' }))
    const outputs = [{ repository: 'open', package: 'joined', version: '1.0.0' }]
    assert.equal((await estate.ok(publisher, 'POST', 'builds', { ...run, ref: 'main', outputs })).id, begun.id)
    assert.equal((await estate.ok('', 'GET', `builds/${begun.id}`)).ref, 'main')
  })

  it('a CI job neither approves a release nor reviews held versions, also with a token that it made', async () => {
    const job = await estate.job('admin')
    const made = (await estate.ok(job, 'POST', 'auth/tokens', { name: 'laundered', scopes: ['admin'] })).value
    for (const token of [job, made])
      for (const [path, body] of [
        ['releases/hush-release/approvals', {}],
        ['repositories/hush/held/release', { versions: ['hush-app@1.0.0'] }],
      ] as const) {
        const { status, text } = await estate.send(token, 'POST', path, body)
        assert.match(`${status} ${text}`, /^403 .*CI job/)
      }
  })
})

describe('an account and a project that were deleted and made again', () => {
  let heir: string
  const uploadStatus = async (token: string) =>
    (await estate.send(token, 'GET', '/repository/files/-/uploads/large?total=9')).status
  before(async () => {
    await estate.ok(estate.admin, 'POST', 'repositories', { key: 'files', format: 'generic' })
    const headers = { authorization: `Bearer ${estate.olga}`, 'content-range': 'bytes 0-3/9' }
    await fetch(`${estate.staged.fleet.primaryUrl}/repository/files/large`, { method: 'PUT', headers, body: 'part' })
    assert.equal(await uploadStatus(estate.olga), 204)
    for (const path of ['users/olga', 'projects/team']) {
      if (path === 'projects/team')
        for (const key of ['hush', 'hush-live'])
          await estate.ok(estate.admin, 'PATCH', `repositories/${key}`, { project: null })
      await estate.ok(estate.admin, 'DELETE', path)
    }
    heir = (await estate.staged.user('olga', { files: ['write'] })).token
    await estate.ok(estate.admin, 'POST', 'projects', { key: 'team' })
    await estate.ok(estate.admin, 'PUT', 'projects/team/users/olga', { role: 'admin' })
    await estate.staged.fleet.settled()
  })

  it('no route names the things of the earlier account or project to the new ones', async () => {
    assert.deepEqual(await leaksTo(heir), [])
  })

  it('the new account neither removes nor replaces the lock files of the earlier one', async () => {
    assert.equal((await estate.send(heir, 'DELETE', `lock-files/${estate.ids.lockFile}`)).status, 404)
    const saved = await estate.ok(heir, 'POST', 'repositories/open/lock-files?name=hush-lock', LOCK_FILE)
    assert.notEqual(saved.id, estate.ids.lockFile)
  })

  it('the new account does not find the unfinished uploads of the earlier one', async () => {
    assert.equal(await uploadStatus(heir), 404)
  })

  it('the trust rule of the earlier account logs no job in as the new one', async () => {
    const { status, text } = await estate.exchange(['read'])
    assert.match(`${status} ${text}`, /^403 .*save the rule again/)
  })
})

function letsReadersIn({ access }: ApiEndpoint): boolean {
  if (typeof access === 'string') return true
  return ['see', 'look', 'read'].includes('project' in access ? access.project : access.repository)
}

function readingUrls(): string[] {
  return ENDPOINTS.filter(({ method }) => method === 'GET').flatMap(({ name, path, query }) => {
    const values: Record<string, string> = {
      username: 'olga',
      path: OPEN_FILE,
      id: estate.ids.build,
      digest: '0'.repeat(64),
      name: path.includes('/stages/') ? 'live' : 'hush-release',
    }
    const keys = path.includes('/repositories/{key}') ? ['all', 'frozen', 'open'] : ['team']
    const isDemanded = (field: string) =>
      query?.shape[field]?.safeParse(undefined).success === false || (field === 'version' && query?.shape.version)
    const demanded = new URLSearchParams(Object.entries(OF_VERSION).filter(([field]) => isDemanded(field)))
    return keys.flatMap((key) => {
      const filled = path.replace(/\{(\w+)\*?\}/g, (_, field: string) =>
        field === 'key' ? key : (values[field] ?? assert.fail(`${name}: ${field}`)),
      )
      return (QUERIES[name] ?? [String(demanded)]).map((one) => `${filled}?${one}`)
    })
  })
}

/** The replies that name something private, at the primary and at the node. A refusal may repeat the name that was asked for. */
async function leaksTo(token: string): Promise<string[]> {
  const { primaryUrl, nodeUrls } = estate.staged.fleet
  await estate.staged.fleet.settled()
  const leaks: string[] = []
  for (const origin of [primaryUrl, ...nodeUrls])
    for (const url of [...readingUrls(), '/', '/admin/account', '/metrics', '/health']) {
      const { status, text } = await estate.send(token, 'GET', url, undefined, origin)
      const told = status < 400 ? text : text.replaceAll('hush-release', '')
      if (told.includes('hush') || status === 500) leaks.push(`${url}: ${status} ${/.{0,60}hush.{0,40}/s.exec(told)}`)
    }
  return leaks
}

/** Everything that olga owns, as she sees it. */
async function possessions(): Promise<unknown[]> {
  const paths = [
    `builds/${estate.ids.build}`,
    'caches/hush-cache',
    'lock-files',
    'auth/sessions',
    'releases',
    'releases/hush-release',
    'subscriptions',
  ]
  const { items: tokens } = await estate.ok(estate.olga, 'GET', 'auth/tokens')
  return [
    tokens.map(({ id }: { id: string }) => id),
    ...(await Promise.all(paths.map((path) => estate.ok(estate.olga, 'GET', path)))),
  ]
}
