/**
 * Indexes over a whole repository name all its packages. Readers and nodes that may not have every package get no index, neither by the
 * format's route nor by REST, on which the console is built.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import type { Send } from '../support/memory-fleet.js'
import { plant } from './flowers.js'
import { below } from './routes.js'

const PASSWORD = 'another password of the tests'
const INDEXES = {
  debian: 'dists/stable/InRelease',
  helm: 'index.yaml',
  rpm: 'repodata/repomd.xml',
  rubygems: 'versions',
}

describe('indexes over a whole repository', () => {
  let fleet: TestFleet
  let dev: string
  const get = (url: string | undefined, path: string, authorization: string) =>
    fetch(`${url}${path}`, { headers: { authorization } })
  const statusOf = async (...asked: Parameters<typeof get>) => {
    const reply = await get(...asked)
    await reply.arrayBuffer()
    return reply.status
  }

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const { api } = fleet
    const { items } = (await api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    await api('PATCH', `/api/v1/edge-nodes/${items[0]?.id}`, { repositories: ['*-own', '*-all', '*-held'] })
    await api('POST', '/api/v1/users', { username: 'dev', password: PASSWORD })
    const send: Send = (path, { method = 'GET', headers, body } = {}) =>
      fetch(fleet.primaryUrl + path, {
        method,
        headers: { ...headers, authorization: fleet.admin },
        body: body instanceof Uint8Array ? new Uint8Array(body) : String(body),
      })
    for (const format of Object.keys(INDEXES)) {
      const [own, secret] = [`${format}-own`, `${format}-secret`]
      for (const key of [own, secret]) await api('POST', '/api/v1/repositories', { key, format })
      const virtual = { format, repo_type: 'virtual' }
      await api('POST', '/api/v1/repositories', { ...virtual, key: `${format}-all`, members: [own, secret] })
      await api('POST', '/api/v1/repositories', { ...virtual, key: `${format}-held`, members: [own] })
      for (const repository of [own, `${format}-all`])
        await api('POST', '/api/v1/grants', { user: 'dev', repository, actions: ['read'] })
      const deny = { user: 'dev', repository: own, path: below(format, 'orchid'), actions: ['read'], effect: 'deny' }
      await api('POST', '/api/v1/grants', deny)
      for (const name of ['violet', 'orchid']) await plant(send, `/repository/${own}`, format, name)
      await plant(send, `/repository/${secret}`, format, 'aster')
    }
    dev = `Basic ${Buffer.from(`dev:${PASSWORD}`).toString('base64')}`
    const head = async (url?: string) => ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
    const planted = await head(fleet.primaryUrl)
    await until(async () => (await head(fleet.nodeUrls[0])) >= planted)
    // Each RPM repository generates an RSA key for its first index, which takes long on a busy machine.
    for (const [format, index] of Object.entries(INDEXES))
      for (const key of [`${format}-own`, `${format}-all`, `${format}-held`])
        await until(async () => {
          const reply = await get(fleet.nodeUrls[0], `/repository/${key}/${index}`, fleet.admin)
          await reply.arrayBuffer()
          // An index with a warning is outdated, and the node would lack the bytes of the next one when the primary stops.
          return reply.status === 200 && !reply.headers.has('warning')
        })
  })
  after(() => fleet.close())

  for (const [format, index] of Object.entries(INDEXES))
    it(`a reader who may not read every package neither sees nor gets the index: ${format}`, async () => {
      const folder = index.slice(0, index.lastIndexOf('/') + 1)
      for (const [url, key] of [
        [fleet.primaryUrl, `${format}-own`],
        [fleet.primaryUrl, `${format}-all`],
        [fleet.nodeUrls[0], `${format}-own`],
      ]) {
        const rest = `/api/v1/repositories/${key}`
        for (const path of [`/repository/${key}`, `${rest}/download`, `${rest}/artifacts`]) {
          assert.equal(await statusOf(url, `${path}/${index}`, fleet.admin), 200, path)
          assert.equal(await statusOf(url, `${path}/${index}`, dev), 403, path)
        }
        if (key === `${format}-all`) continue
        const lists = [
          `${rest}/artifacts`,
          `${rest}/folders?path=${folder}`,
          `/api/v1/search/artifacts?repository=${key}&path=*`,
        ]
        for (const path of lists) {
          assert.ok((await (await get(url, path, fleet.admin)).text()).includes(`"${index}"`), path)
          assert.ok(!(await (await get(url, path, dev)).text()).includes(`"${index}"`), path)
        }
        assert.match(await (await get(url, `${rest}/artifacts`, dev)).text(), /violet/)
      }
    })

  it('an index in a folder of a virtual repository needs the right to read every member', async () => {
    for (const path of ['rpm-all/9/repodata/repomd.xml', 'debian-all/amd64/Release']) {
      assert.equal(await statusOf(fleet.primaryUrl, `/repository/${path}`, fleet.admin), 404, path)
      assert.equal(await statusOf(fleet.primaryUrl, `/repository/${path}`, dev), 403, path)
    }
  })

  it('a gem that is named like the list of all gems needs no more rights than another gem', async () => {
    assert.equal(await statusOf(fleet.primaryUrl, '/repository/rubygems-own/info/versions', dev), 404)
  })

  it('a node that may not hold a member passes requests for the index on, and gets no copy of it', async () => {
    const [node] = fleet.nodeUrls
    for (const [format, index] of Object.entries(INDEXES)) {
      assert.equal(await statusOf(node, `/repository/${format}-all/${index}`, fleet.admin), 200, format)
      const copy = await statusOf(node, `/api/v1/repositories/${format}-all/download/${index}`, fleet.admin)
      assert.ok(copy >= 400, `${format}: ${copy}`)
    }
    await fleet.stopPrimary()
    for (const [format, index] of Object.entries(INDEXES)) {
      assert.equal(await statusOf(node, `/repository/${format}-all/${index}`, fleet.admin), 503, format)
      assert.equal(await statusOf(node, `/repository/${format}-held/${index}`, fleet.admin), 200, format)
    }
  })
})
