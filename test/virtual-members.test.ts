/** What a virtual repository takes from its members and hands to them, in a whole fleet: REST, the console, the catalogue and admission. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { plant } from './access/flowers.js'
import { digestOf, layerOf } from './formats/oci/sample.js'
import { consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from './support/fleet.js'
import type { Send } from './support/memory-fleet.js'
import { packed, publishDocument } from './support/npm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from './support/upstream.js'

const REST = '/api/v1/repositories'

describe('the members of a virtual repository', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  const withHeader =
    (authorization: string): Send =>
    (path, init) =>
      fetch(fleet.primaryUrl + path, { ...init, headers: { ...init?.headers, authorization } } as RequestInit)
  const as = (name: string) => withHeader(`Basic ${btoa(`${name}:${ADMIN_PASSWORD}`)}`)
  const [admin, bob] = [as('admin'), as('bob')]
  const grant = (repository: string, more: object = {}) =>
    fleet.api('POST', '/api/v1/grants', { user: 'bob', repository, actions: ['read'], ...more })

  /** Creates `KEY` over `KEY-local`, which has the settings, and `KEY-remote`. */
  async function createSet(key: string, format: string, settings: object = {}): Promise<void> {
    const members = [`${key}-local`, `${key}-remote`]
    await fleet.api('POST', REST, { key: members[0], format, ...settings })
    await fleet.api('POST', REST, {
      key: members[1],
      format,
      repo_type: 'remote',
      upstream_url: `${upstream.url}${key}/`,
      is_public: true,
    })
    await fleet.api('POST', REST, {
      key,
      format,
      repo_type: 'virtual',
      members,
      publish_to: members[0],
      is_public: true,
    })
  }

  before(async () => {
    const found = {
      objects: ['secret-far', 'open-far'].map((name) => ({ package: { name, version: '1.0.0' } })),
      total: 2,
    }
    upstream = await scriptedUpstream((request, ...rest) => {
      const { url = '' } = request
      const answer = url.includes('/search')
        ? bytes(Buffer.from(JSON.stringify(found)))
        : status(url.includes('down') ? 500 : 404)
      answer(request, ...rest)
    })
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    await fleet.api('POST', '/api/v1/users', { username: 'bob', password: ADMIN_PASSWORD })
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  it('publish_to names a member that can store packages, which stays a member until the setting changes', async () => {
    await createSet('set', 'npm')
    const change = (key: string, publish_to: string | null) => fleet.api('PATCH', `${REST}/${key}`, { publish_to })
    await assert.rejects(change('set', 'set-remote'), /it is a remote repository/)
    await assert.rejects(change('set', 'set'), /not one of its members/)
    await assert.rejects(change('set-local', 'set'), /Only a virtual repository/)
    await assert.rejects(fleet.api('DELETE', `${REST}/set/members/set-local`), /409.*takes the publishes/)
    assert.doesNotMatch(await (await bob(`${REST}/set`)).text(), /set-local/)
    await change('set', null)
    await assert.rejects(plant(admin, '/repository/set', 'npm', 'rose'), /405.*publish_to/)
    await fleet.api('DELETE', `${REST}/set/members/set-local`)
  })

  it('the console chooses the member for publishes, and makes a token that publishes and uploads at the virtual repository', async () => {
    await createSet('web', 'npm')
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await session.get('/browse/web/settings')).text, /value="web-local" selected/)
    await session.post('/browse/web/settings', { do: 'publishing', publish_to: '' })
    assert.doesNotMatch((await session.get('/browse/web/connect')).text, /npm publish/)
    await session.post('/browse/web/settings', { do: 'publishing', publish_to: 'web-local' })
    const { text } = await session.post('/browse/web/connect', { do: 'token', right: 'publish', days: '1' })
    assert.match(text, /npm publish/)
    const send = withHeader(`Bearer ${/cairn_\w{20,}/.exec(text)?.[0]}`)
    await plant(send, '/repository/web', 'npm', 'rose')
    const upload = { method: 'PUT', body: packed({ name: 'lily', version: '1.0.0' }) }
    assert.equal((await bob(`${REST}/web/upload/lily.tgz`, upload)).status, 403)
    assert.equal((await send(`${REST}/web/upload/lily.tgz`, upload)).status, 201)
    for (const path of ['web-local/rose', 'web/lily']) assert.equal((await send(`/repository/${path}`)).status, 200)
    assert.equal((await session.get('/browse/web/package/rose?tab=versions')).status, 200)
  })

  it("the member's quota and quarantine hold for publishes to a virtual repository, and Maven can finish its deploy", async () => {
    await createSet('small', 'generic', { quota_bytes: 4 })
    const put = async (body: string) => (await admin(`${REST}/small/artifacts/${body}`, { method: 'PUT', body })).ok
    assert.deepEqual([await put('too-long'), await put('ok')], [false, true])
    await createSet('held', 'maven', { quarantine_new_versions: true })
    await plant(admin, '/repository/held', 'maven', 'rose')
    const get = async (path: string) => (await admin(`/repository/held/com/example/rose/${path}`)).status
    assert.deepEqual([await get('maven-metadata.xml'), await get('1.0.0/rose-1.0.0.jar')], [404, 403])
  })

  it("searches and lists of a virtual repository leave out what is denied in a member, and show the member's other packages", async () => {
    await createSet('mix', 'npm')
    for (const [name, version] of [
      ['secret-kit', '1.0.0'],
      ['open-kit', '1.0.0'],
      ['open-kit', '7.7.7'],
    ] as const)
      await fleet.api('PUT', `/repository/mix/${name}`, publishDocument({ name, version }))
    await grant('mix-local')
    for (const path of ['secret', 'open-kit/-/open-kit-7']) await grant('mix-local', { effect: 'deny', path })
    // The catalogue follows the publishes in the background, and may have the first of them without the last.
    await until(async () => /7\.7\.7.*secret-kit/s.test(await (await admin(`${REST}/mix/packages`)).text()))
    const hidden = /secret|7\.7\.7/
    const lists = [
      'packages',
      'packages?sort=size',
      'packages?sort=published',
      'artifacts',
      'folders',
      'sbom',
      'package?package=open-kit',
      'package/versions?package=open-kit',
      'package/history?package=open-kit',
    ]
    for (const path of [
      ...lists.map((one) => `${REST}/mix/${one}`),
      '/repository/mix/open-kit',
      '/repository/mix/-/v1/search?text=kit',
    ]) {
      await until(async () => hidden.test(await (await admin(path)).text()))
      const text = await (await bob(path)).text()
      assert.match(text, /1\.0\.0|open-kit/, path)
      assert.doesNotMatch(text, hidden, path)
    }
    const explained = async (query: string) => await (await bob(`${REST}/mix/explain?package=${query}`)).text()
    assert.match(await explained('open-kit'), /"served_by":"mix-local"/)
    for (const query of ['open-kit&version=7.7.7', 'secret-kit', 'secret-new'])
      assert.match(await explained(query), /"served_by":null/)
    assert.match(await (await bob('/repository/mix/-/v1/search?text=far')).text(), /open-far/)
    await bob('/repository/mix/-/v1/search?text=secret-new')
    assert.deepEqual(
      upstream.asked.filter(({ path }) => path.includes('secret')),
      [],
    )
  })

  it("a publisher's probe for a layer is answered by the member while an upstream is down", async () => {
    await createSet('down', 'oci')
    const probe = async (send: Send) =>
      (await send(`/v2/down/rose/blobs/${digestOf(layerOf('rose'))}`, { method: 'HEAD' })).status
    assert.equal(await probe(admin), 404)
    assert.ok((await probe(bob)) >= 500)
  })
})
