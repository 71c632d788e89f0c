/**
 * A node that is assigned other repositories serves those that it may hold now, with their history, and nothing from those that were taken
 * away.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, until } from '../support/fleet.js'

describe('a node whose repositories change', () => {
  let fleet: TestFleet
  let id: string
  const node = (key: string, path = 'file') => fetch(`${fleet.nodeUrls[0]}/repository/${key}/${path}`)
  const put = async (key: string, path: string, body: string) => {
    const url = `${fleet.primaryUrl}/repository/${key}/${path}`
    assert.equal((await fetch(url, { method: 'PUT', body, headers: { authorization: fleet.admin } })).status, 201)
  }
  const give = (repositories: string[]) => fleet.api('PATCH', `/api/v1/edge-nodes/${id}`, { repositories })

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const list = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    id = list.items[0]?.id ?? ''
    await give(['left-*'])
    for (const key of ['left-files', 'right-files']) {
      await fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format: 'generic',
        repo_type: 'local',
        is_public: true,
      })
      await put(key, 'file', key)
    }
    await until(async () => (await node('left-files')).status === 200 && (await node('right-files')).status === 404)
  })
  after(() => fleet.close())

  it('does not know the content of repositories that it may not hold', async () => {
    assert.equal((await node('right-files')).status, 404)
    const sentence = /This node does not hold all of right-files.*limited-nodes/
    await until(async () => sentence.test(await (await node('right-files')).text()))
    assert.doesNotMatch(await (await node('left-files', 'other')).text(), /does not hold/)
  })

  it('serves what was published before the repositories were assigned to it', async () => {
    await give(['left-*', 'right-*'])
    await until(async () => (await node('right-files')).status === 200)
    assert.equal(await (await node('right-files')).text(), 'right-files')
    assert.equal(await (await node('left-files')).text(), 'left-files')
  })

  it('continues from there, also after a restart', async () => {
    await put('right-files', 'second', 'again')
    await until(async () => (await node('right-files', 'second')).status === 200)
    await fleet.stopNode(0)
    await fleet.startNode(0)
    await until(async () => (await node('right-files', 'second')).status === 200)
    assert.equal((await node('right-files')).status, 200)
  })

  it('forgets repositories that were taken away', async () => {
    await give(['right-*'])
    const head = async (url?: string) => ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
    const changed = await head(fleet.primaryUrl)
    await until(async () => (await head(fleet.nodeUrls[0])) >= changed)
    assert.notEqual((await node('left-files')).status, 200, 'the node does not wait for its next heartbeat')
    await until(async () => (await node('left-files')).status === 404)
    await put('left-files', 'third', 'unheard')
    await put('right-files', 'third', 'heard')
    await until(async () => (await node('right-files', 'third')).status === 200)
    assert.notEqual((await node('left-files', 'third')).status, 200)
  })

  it('searches the repositories that it was given while it was stopped, and no others', async () => {
    const foundIn = async () => {
      const reply = await fetch(`${fleet.nodeUrls[0]}/api/v1/search/packages?q=third`)
      const { items } = (await reply.json()) as { items: { repository: string }[] }
      return items.map(({ repository }) => repository).join()
    }
    await until(async () => (await foundIn()) === 'right-files')
    await fleet.stopNode(0)
    await put('right-files', 'fourth', 'meanwhile')
    await give(['left-*'])
    await fleet.startNode(0)
    await until(async () => (await foundIn()) === 'left-files')
  })

  it('gets what was published while a repository was taken away for less than a heartbeat', async () => {
    await until(async () => (await node('left-files', 'third')).status === 200)
    await give(['right-*'])
    await put('left-files', 'fifth', 'in between')
    await until(async () => (await node('left-files')).status !== 200)
    await give(['left-*'])
    await until(async () => (await node('left-files', 'fifth')).status === 200)
  })

  it('gives the bytes of an earlier member that it may not hold, and warns while it cannot ask for them', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'secret', format: 'generic' })
    await put('secret', 'file', 'secret')
    const virtual = { format: 'generic', repo_type: 'virtual', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { ...virtual, key: 'left-late', members: ['left-files', 'secret'] })
    await fleet.api('POST', '/api/v1/repositories', { ...virtual, key: 'left-all', members: ['secret', 'left-files'] })
    const read = async (path: string, headers = {}) => {
      const reply = await fetch(`${fleet.nodeUrls[0]}${path}/file`, { headers })
      return `${await reply.text()}${reply.headers.has('warning') ? ', with a warning' : ''}`
    }
    const admin = { authorization: fleet.admin }
    const ways = ['/repository/left-all', '/api/v1/repositories/left-all/download']
    await until(async () => (await read('/repository/left-all')) === 'left-files')
    for (const way of ways) assert.deepEqual([await read(way), await read(way, admin)], ['left-files', 'secret'], way)
    await fleet.stopPrimary()
    for (const way of ways) await until(async () => (await read(way, admin)) === 'left-files, with a warning')
    assert.equal(await read('/repository/left-late', admin), 'left-files')
  })
})
