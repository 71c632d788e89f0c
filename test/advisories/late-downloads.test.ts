/** Downloads that are recorded only after an advisory has arrived, or after a member has left a virtual repository. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../formats/index.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { conanRecipe } from '../support/conan-package.js'
import { debOf } from '../support/debian-package.js'
import { testFleet, until } from '../support/fleet.js'
import { openMailServer } from '../support/mail-server.js'
import { testDatabase } from '../support/postgres.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'
import { currentAnswer } from './current.js'
import { affected, downloadNpm, imported, osv, publishNpm } from './osv.js'

const PASSWORD = 'a password of the developer, 2026'

it('a download that is reported late, through a repository that is gone, keeps its time, and warns its user but no later holder of the name', async (t) => {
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
  const download = async (url: string | undefined, authorization: string, key = 'own') => {
    const reply = await fetch(`${url}/repository/${key}/worm/-/worm-1.0.0.tgz`, { headers: { authorization } })
    await reply.arrayBuffer()
    return reply.ok
  }
  const warned = () => mails.received.flatMap(({ to }) => to)

  await api('PATCH', 'safeguards', { downloader_days: 30 })
  const [ann, bob, cleo] = [await logIn('ann'), await logIn('bob'), await logIn('cleo')]
  await api('POST', 'repositories', { key: 'own', format: 'npm', is_public: true })
  await publishNpm(fleet, 'own', 'worm', '1.0.0')
  await api('POST', 'repositories', { key: 'all', format: 'npm', is_public: true, repo_type: 'virtual' })
  await api('POST', 'repositories/all/members', { member_key: 'own' })
  await fleet.settled()
  await until(() => download(fleet.nodeUrls[0], ann))
  await fleet.stopPrimary()
  for (const user of [bob, cleo]) assert.ok(await download(fleet.nodeUrls[0], user, 'all'))
  await fleet.stopNode(0)

  await fleet.startPrimary()
  const returnedAt = new Date().toISOString()
  await api('DELETE', 'repositories/all')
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

it('who-uses counts downloads through virtual repositories and snapshots, and through deleted ones, also if they are reported later', async (t) => {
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
  assert.equal(await downloads(), 11 * ways.length)
})

it('who-uses lists a downloader once, also if several members of a virtual repository have the version', async (t) => {
  const fleet = await testFleet({ nodes: 0 })
  t.after(() => fleet.close())
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  await api('PATCH', 'safeguards', { downloader_days: 30 })
  const members = ['one', 'other']
  for (const key of members) {
    await api('POST', 'repositories', { key, format: 'npm', is_public: true })
    await publishNpm(fleet, key, 'worm', '1.0.0')
  }
  await api('POST', 'repositories', { key: 'all', format: 'npm', is_public: true, repo_type: 'virtual', members })
  for (const key of ['all', 'other']) assert.equal(await downloadNpm(fleet.primaryUrl, key, 'worm', '1.0.0'), '200')
  const counts = async () =>
    whoUsesShape.parse(await api('GET', 'who-uses?q=worm')).downloaders?.map((one) => one.count)
  await until(async () => (await counts())?.includes(2) === true)
  assert.deepEqual(await counts(), [2])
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
  assert.match((await ask(unused)).examined ?? '', /only a snapshot keeps were not searched/)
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
  await fleet.api('PATCH', '/api/v1/safeguards', { downloader_days: 30 })
  assert.equal((await fetch(`${fleet.primaryUrl}/repository/npm-cache/worm`)).status, 200)
  for (const format of proxied)
    await fleet.api('POST', `/api/v1/repositories/${format}-cache/snapshots`, { name: `${format}-frozen` })
  assert.equal(await downloadNpm(fleet.primaryUrl, 'npm-frozen', 'worm', '1.0.0'), '200')

  const reasons = async (q: string) =>
    (await ask(q)).gaps.map(({ reason }) => reason).filter((one) => /snapshot/.test(one))
  await until(async () => (await reasons('worm@1.0.0')).length > 0)
  assert.deepEqual(await reasons('worm@1.0.0'), ['The snapshot npm-frozen still offers worm@1.0.0'])
  assert.equal((await ask('worm@1.0.0')).downloaders?.length, 1)
  for (const q of ['worm@2.0.0', 'unheard-of', '@acme/tool', 'org.acme:Tool']) assert.deepEqual(await reasons(q), [], q)
})

it('who-uses finds source packages and Conan ranges in snapshots and deleted repositories, with their downloaders', async (t) => {
  const upstream = await scriptedUpstream()
  t.after(() => upstream.close())
  const fleet = await testFleet({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'] } })
  t.after(() => fleet.close())
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const send = async (path: string, body?: Buffer) => {
    const options = { headers: { authorization: fleet.admin }, ...(body && { method: 'PUT', body }) }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, options)
    assert.ok(reply.ok, `${path}: ${await reply.text()}`)
  }
  const answer = async (q: string) => {
    const { gaps, downloaders } = whoUsesShape.parse(await currentAnswer(() => api('GET', `who-uses?q=${q}`)))
    const reasons = gaps.map(({ reason }) => reason).filter((one) => /snapshot|deleted/.test(one))
    return { reasons: reasons.join('\n'), downloaded: downloaders?.map((one) => one.package) }
  }
  const deb = (name: string, source: string) =>
    debOf({ package: name, more: `Source: ${source}\nBuilt-Using: spore (= 2.0)\nDepends: soil | peat\n` })
  const [own, far] = ['pool/libmoss/1.0/libmoss_1.0_amd64.deb', 'pool/main/f/fern/libfern_1.0_amd64.deb']
  const recipe = conanRecipe('zlib/1.3/_/_')
  await api('PATCH', 'safeguards', { downloader_days: 30 })
  await api('POST', 'repositories', { key: 'debs', format: 'debian' })
  await api('POST', 'repositories', { key: 'recipes', format: 'conan' })
  await api('POST', 'repositories', {
    key: 'mirror',
    format: 'debian',
    repo_type: 'remote',
    upstream_url: upstream.url,
  })
  upstream.answer(`/${far}`, bytes(deb('libfern', 'fern')))
  await send('debs/pool/stable/main/upload', deb('libmoss', 'moss'))
  for (const file of recipe.files) await send(`recipes${recipe.path}/files/${file.name}`, file.bytes)
  for (const path of [`debs/${own}`, `mirror/${far}`, `recipes${recipe.path}/files/conanfile.py`]) await send(path)
  for (const q of ['spore@2.0', 'peat']) {
    const { dependents } = whoUsesShape.parse(await currentAnswer(() => api('GET', `who-uses?q=${q}`)))
    assert.ok(
      dependents.some((one) => one.package === 'libmoss'),
      q,
    )
  }
  for (const key of ['debs', 'mirror']) await api('POST', `repositories/${key}/snapshots`, { name: `${key}-frozen` })
  await send(`mirror-frozen/${far}`)
  for (const key of ['debs', 'recipes', 'mirror']) await api('DELETE', `repositories/${key}?force=true`)

  const [moss, fern, zlib] = [await answer('moss'), await answer('fern'), await answer('zlib@<2')]
  assert.deepEqual([moss.downloaded, fern.downloaded, zlib.downloaded], [['libmoss'], ['libfern'], ['zlib']])
  assert.match(moss.reasons, /libmoss@1\.0 was deleted with .*The snapshot debs-frozen still offers libmoss@1\.0/s)
  assert.match(fern.reasons, /repository mirror were searched only by .*mirror-frozen still offers libfern@1\.0/s)
})
