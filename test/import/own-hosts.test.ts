/** Former names and hosts of repositories on real servers: who may set which, and what a host's root leaves to the console and REST. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import type { SendOptions } from '../support/memory-fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'

const PATH = '/api/v1/repositories'

describe('repositories with hosts of their own', () => {
  let fleet: TestFleet
  let node: string

  /** Connects to the server, and names another host as after a change of DNS. */
  async function ask(
    server: string,
    host: string,
    path: string,
    init: Omit<SendOptions, 'body'> & { body?: string | Buffer } = {},
  ) {
    const sent = request(server + path, { method: init.method, headers: { host, ...init.headers } }).end(init.body)
    const [reply] = (await once(sent, 'response')) as [IncomingMessage]
    return { status: reply.statusCode, body: await text(reply) }
  }
  const create = (key: string, format: string, more: object) =>
    fleet.api('POST', PATH, { key, format, is_public: true, ...more })

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    node = fleet.nodeUrls[0] ?? ''
    await create('js', 'npm', { hosts: ['NPM.example:443', '*'], former_names: ['Team.JS'] })
    await create('images', 'oci', { hosts: ['*'], mirror_of: ['hub.example'] })
    await create('wheels', 'pypi', { hosts: ['npm.example:3141'], former_names: ['Team.JS'] })
    await create('gems', 'rubygems', { hosts: ['gems.example'] })
    await until(async () => (await fetch(`${node}${PATH}/gems`)).ok)
  })
  after(() => fleet.close())

  it('links lead back to the host that the client named, but never to an unknown one', async () => {
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const body = JSON.stringify(publishDocument({ name: 'fern', version: '1.0.0' }))
    assert.equal((await ask(node, 'npm.example:4873', '/fern', { method: 'PUT', headers, body })).status, 201)
    for (const server of [node, fleet.primaryUrl]) {
      assert.match(
        (await ask(server, 'npm.example:4873', '/fern')).body,
        /"http:\/\/npm.example:4873\/fern\/-\/fern-1.0.0.tgz"/,
      )
      assert.match(
        (await ask(server, 'unknown.example', '/fern')).body,
        /"http:\/\/127.0.0.1:\d+\/fern\/-\/fern-1.0.0.tgz"/,
      )
    }
  })

  it('uploads to the root and below /api/v1 reach the repository', async () => {
    const form = { authorization: fleet.admin, 'content-type': FORM_TYPE }
    const key = { authorization: fleet.admin.replace('Bearer ', '') }
    for (const [i, server] of [node, fleet.primaryUrl].entries()) {
      const named = { name: 'fern', version: `1.${i}` }
      const uploaded = await ask(server, 'npm.example:3141', '/', {
        method: 'POST',
        headers: form,
        body: uploadForm(wheel(named)),
      })
      assert.equal(uploaded.status, 201, uploaded.body)
      const pushed = await ask(server, 'gems.example', '/api/v1/gems', {
        method: 'POST',
        headers: key,
        body: gemOf(named),
      })
      assert.ok(pushed.status === 200 || pushed.status === 201, pushed.body)
    }
  })

  it('the console, REST, probes and other repositories stay where they are', async () => {
    for (const server of [node, fleet.primaryUrl])
      for (const host of ['npm.example', 'gems.example', 'unknown.example'])
        for (const [path, expected] of [
          ['/browse', /<html/],
          [PATH, /"items"/],
          ['/ready', /"ready"/],
          ['/repository/js/fern', /"dist-tags"/],
        ] as const)
          assert.match((await ask(server, host, path)).body, expected, host + path)
  })

  it("npm's clients publish and get packages that are named like Cairn's pages, which stay there for everybody else", async () => {
    const client = { 'user-agent': 'pnpm/10.1.0 npm/? node/v26.0.0 linux x64', accept: '*/*' }
    for (const name of ['search', 'health', 'docs']) {
      const body = JSON.stringify(publishDocument({ name, version: '1.0.0' }))
      const headers = { ...client, authorization: fleet.admin, 'content-type': 'application/json' }
      const published = await ask(node, 'npm.example', `/${name}`, { method: 'PUT', headers, body })
      assert.ok(published.status === 200 || published.status === 201, published.body)
    }
    await fleet.settled()
    for (const server of [node, fleet.primaryUrl, node])
      for (const host of ['npm.example', 'unknown.example']) {
        const get = (path: string, headers: Record<string, string>) => ask(server, host, path, { headers })
        for (const name of ['search', 'health', 'docs']) {
          assert.match((await get(`/${name}`, client)).body, /"dist-tags"/, name)
          assert.equal((await get(`/${name}/-/${name}-1.0.0.tgz`, client)).status, 200, name)
        }
        assert.match((await get('/health', { accept: '*/*' })).body, /"status":"ok"/)
        assert.match((await get('/search', { accept: '*/*' })).body, /<html/)
        assert.match((await get('/docs', { accept: 'text/html' })).body, /<h1>Manual/)
      }
  })

  it('refuses names that lead elsewhere already, or that no client could send', async () => {
    for (const [format, fields, message] of [
      ['npm', { former_names: ['js'] }, /js leads to js already/],
      ['npm', { former_names: ['Team.JS'] }, /Team.JS leads to js already/],
      ['maven', { hosts: ['npm.example'] }, /npm.example leads to js already/],
      ['oci', { mirror_of: ['HUB.example'] }, /hub.example leads to images already/],
      ['npm', { mirror_of: ['other.example'] }, /leave out mirror_of/],
      ['npm', { hosts: ['https://npm.example/'] }, /is no host/],
      ['oci', { mirror_of: ['*'] }, /is no host/],
      ['npm', { former_names: ['a/b'] }, /is no former name/],
      ['debian', { settings: { default_suite: 'a/b' } }, /default_suite must be/],
    ] as const)
      await assert.rejects(create('new', format, fields), message)
    await assert.rejects(create('hub.example', 'oci', {}), /hub.example leads to images already/)
  })

  it("a repository's own administrator cannot take a host", async () => {
    const password = 'a password of dora, 2026'
    await fleet.api('POST', '/api/v1/users', { username: 'dora', email: 'dora@corp.example', password })
    await fleet.api('POST', '/api/v1/grants', {
      user: 'dora',
      repository: 'gems',
      actions: ['admin'],
    })
    const headers = { authorization: `Basic ${btoa(`dora:${password}`)}`, 'content-type': 'application/json' }
    const patch = async (body: object) =>
      (await fetch(`${fleet.primaryUrl}${PATH}/gems`, { method: 'PATCH', headers, body: JSON.stringify(body) })).status
    assert.equal(await patch({ description: 'Ours', hosts: ['gems.example'] }), 200)
    assert.equal(await patch({ hosts: ['other.example'] }), 403)
    assert.equal(await patch({ former_names: ['other'] }), 403)
  })

  it('the console changes the addresses, and shows them', async () => {
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const page = '/browse/gems/settings'
    await admin.post(page, { do: 'addresses', former_names: 'Gems.Hosted\r\nRubies', hosts: '' })
    assert.match((await admin.get(page)).text, /Former names: <code>Gems.Hosted, Rubies</)
    assert.equal((await fetch(`${fleet.primaryUrl}/artifactory/api/gems/Rubies/info/fern`)).status, 200)
    assert.equal((await ask(fleet.primaryUrl, 'gems.example', '/info/fern')).status, 404)
  })

  it('a host that was given up leads nowhere, also for remembered replies', async () => {
    await fleet.api('PATCH', `${PATH}/js`, { hosts: [] })
    assert.equal((await ask(fleet.primaryUrl, 'npm.example:4873', '/fern')).status, 404)
    await until(async () => (await ask(node, 'npm.example:4873', '/fern')).status === 404)
  })
})
