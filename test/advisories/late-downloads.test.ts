/** Downloads that are recorded only after an advisory has arrived, or after a member has left a virtual repository. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../formats/index.js'
import { whoUsesShape } from '../../protocol/api/shapes/who-uses.js'
import { testFleet, until } from '../support/fleet.js'
import { openMailServer } from '../support/mail-server.js'
import { testDatabase } from '../support/postgres.js'
import { currentAnswer } from './current.js'
import { affected, downloadNpm, imported, osv, publishNpm } from './osv.js'

const PASSWORD = 'a password of the developer, 2026'

it('a download that is reported late keeps its time, and warns its user but no later holder of the name', async (t) => {
  const mails = await openMailServer()
  t.after(() => mails.close())
  const fleet = await testFleet({
    nodes: 1,
    primary: { upstreamAllow: ['127.0.0.1'], smtpUrl: `smtp://127.0.0.1:${mails.port}` },
  })
  t.after(() => fleet.close())
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const create = (username: string) =>
    api('POST', 'users', { username, password: PASSWORD, email: `${username}@acme.example` })
  const logIn = async (username: string) => {
    await create(username)
    const headers = { authorization: `Basic ${btoa(`${username}:${PASSWORD}`)}`, 'content-type': 'application/json' }
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ name: 'laptop', scopes: ['read'] }),
    })
    assert.equal(reply.status, 201)
    return `Bearer ${((await reply.json()) as { value: string }).value}`
  }
  const download = async (url: string | undefined, authorization: string) => {
    const reply = await fetch(`${url}/repository/own/worm/-/worm-1.0.0.tgz`, { headers: { authorization } })
    await reply.arrayBuffer()
    return reply.ok
  }
  const warned = () => mails.received.flatMap(({ to }) => to)

  await api('PATCH', 'safeguards', { downloader_days: 30 })
  const [ann, bob, cleo] = [await logIn('ann'), await logIn('bob'), await logIn('cleo')]
  await api('POST', 'repositories', { key: 'own', format: 'npm', is_public: true })
  await publishNpm(fleet, 'own', 'worm', '1.0.0')
  await until(() => download(fleet.nodeUrls[0], ann))
  await fleet.stopPrimary()
  for (const user of [bob, cleo]) assert.ok(await download(fleet.nodeUrls[0], user))
  await fleet.stopNode(0)

  await fleet.startPrimary()
  const returnedAt = new Date().toISOString()
  await api('DELETE', 'users/bob')
  await create('bob')
  assert.ok(await download(fleet.primaryUrl, ann))
  await imported(fleet, 'files', osv('MAL-0000-1', affected('npm', 'worm', '', { versions: ['1.0.0'] })))
  await until(async () => warned().includes('ann@acme.example'))

  await fleet.startNode(0)
  await until(async () => warned().includes('cleo@acme.example'))
  // Users are mailed in the order of their names, so a mail to the new bob would be here by now.
  assert.deepEqual(warned(), ['ann@acme.example', 'cleo@acme.example'])
  const { downloaders } = whoUsesShape.parse(await api('GET', 'who-uses?q=worm'))
  assert.ok(downloaders?.some(({ user, downloaded_at }) => user === 'cleo' && downloaded_at < returnedAt))
})

it('who-uses counts downloads through virtual repositories and snapshots, and through deleted ones up to their last day', async (t) => {
  const database = await testDatabase()
  const fleet = await testFleet({ nodes: 0, primary: { databaseUrl: database.url } })
  t.after(async () => {
    await fleet.close()
    await database.close()
  })
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const downloads = async () => whoUsesShape.parse(await api('GET', 'who-uses?q=worm')).held[0]?.downloads
  await api('POST', 'repositories', { key: 'own', format: 'npm', is_public: true })
  await api('POST', 'repositories', { key: 'all', format: 'npm', is_public: true, repo_type: 'virtual' })
  await api('POST', 'repositories/all/members', { member_key: 'own' })
  await publishNpm(fleet, 'own', 'worm', '1.0.0')
  for (const key of ['own', 'all']) await api('POST', `repositories/${key}/snapshots`, { name: `${key}-frozen` })
  const ways = ['own-frozen', 'all-frozen', 'all']
  for (const key of ways) assert.equal(await downloadNpm(fleet.primaryUrl, key, 'worm', '1.0.0'), '200')
  await until(async () => (await downloads()) === ways.length)
  for (const key of ways) await api('DELETE', `repositories/${key}`)
  await database.pool.query('insert into download select scope, path, day + 2, 10, last_at from download')
  assert.equal(await downloads(), ways.length)
})

it('who-uses gives no all-clear for a removed version that somebody downloaded or a snapshot keeps, nor when its repository is deleted', async (t) => {
  const fleet = await testFleet({ nodes: 0 })
  t.after(() => fleet.close())
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const ask = async (version: string) =>
    whoUsesShape.parse(await currentAnswer(() => api('GET', `who-uses?q=worm@${version}`)))
  await api('PATCH', 'safeguards', { downloader_days: 30 })
  await api('POST', 'repositories', { key: 'own', format: 'npm', is_public: true })
  const [kept, downloaded, unused] = ['1.0.0', '2.0.0', '3.0.0'] as const
  await publishNpm(fleet, 'own', 'worm', kept)
  await api('POST', 'repositories/own/snapshots', { name: 'frozen' })
  for (const version of [downloaded, unused]) await publishNpm(fleet, 'own', 'worm', version)
  assert.equal(await downloadNpm(fleet.primaryUrl, 'own', 'worm', downloaded), '200')
  for (const version of [kept, downloaded, unused])
    await api('DELETE', `repositories/own/artifacts/worm/-/worm-${version}.tgz`)
  await until(async () => (await ask(unused)).outcome === 'clean')

  const answer = async (version: string) => {
    const { outcome, gaps, downloaders } = await ask(version)
    return [outcome, gaps.map(({ reason }) => reason), downloaders?.map((one) => one.version)]
  }
  assert.deepEqual(await answer(kept), ['unknown', ['The snapshot frozen still offers worm@1.0.0'], []])
  const removal = 'worm@2.0.0 was removed from own, but its downloaders may still use it'
  assert.deepEqual(await answer(downloaded), ['unknown', [removal], [downloaded]])

  await api('DELETE', 'repositories/own?force=true')
  const deletion = 'worm@2.0.0 was deleted with the repository own, but its downloaders may still use it'
  assert.deepEqual(await answer(downloaded), ['unknown', [deletion], [downloaded]])
  assert.deepEqual(await answer(unused), ['clean', [], []])
})

it('who-uses gives no all-clear for a version that was fetched only through the snapshot of a remote repository', async (t) => {
  const upstream = await testFleet({ nodes: 0 })
  t.after(() => upstream.close())
  const fleet = await testFleet({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'] } })
  t.after(() => fleet.close())
  const ask = async (q: string) => whoUsesShape.parse(await fleet.api('GET', `/api/v1/who-uses?q=${q}`))
  await upstream.api('POST', '/api/v1/repositories', { key: 'npm-origin', format: 'npm', is_public: true })
  await publishNpm(upstream, 'npm-origin', 'worm', '1.0.0', '2.0.0')
  const cache = async (format: string) => {
    const remote = { repo_type: 'remote', upstream_url: `${upstream.primaryUrl}/repository/${format}-origin/` }
    await fleet.api('POST', '/api/v1/repositories', { key: `${format}-cache`, format, is_public: true, ...remote })
  }
  const proxied = formats.filter((format) => format.upstream).map(({ name }) => name)
  for (const format of proxied) await cache(format)
  assert.equal((await fetch(`${fleet.primaryUrl}/repository/npm-cache/worm`)).status, 200)
  for (const format of proxied)
    await fleet.api('POST', `/api/v1/repositories/${format}-cache/snapshots`, { name: `${format}-frozen` })
  assert.equal(await downloadNpm(fleet.primaryUrl, 'npm-frozen', 'worm', '1.0.0'), '200')

  const reasons = async (q: string) =>
    (await ask(q)).gaps.map(({ reason }) => reason).filter((one) => /snapshot/.test(one))
  await until(async () => (await reasons('worm@1.0.0')).length > 0)
  assert.deepEqual(await reasons('worm@1.0.0'), ['The snapshot npm-frozen still offers worm@1.0.0'])
  for (const q of ['worm@2.0.0', 'unheard-of', '@acme/tool', 'org.acme:Tool']) assert.deepEqual(await reasons(q), [], q)
})
