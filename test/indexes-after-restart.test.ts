/** A primary and a node answer from what they rendered before a restart, and never with something that has changed since. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { condaOf } from './support/conda-package.js'
import { type TestFleet, testFleet } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'

describe('indexes after a restart', () => {
  let fleet: TestFleet

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    for (const [key, format] of Object.entries({ packages: 'npm', channel: 'conda' }))
      await fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format,
        repo_type: 'local',
        is_public: true,
      })
  })
  after(() => fleet.close())

  async function put(path: string, body: string | Buffer): Promise<void> {
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { method: 'PUT', headers, body })
    assert.ok(reply.ok, await reply.text())
  }

  const publish = (name: string, version: string) =>
    put(`packages/${name}`, JSON.stringify(publishDocument({ name, version })))

  /** The answers of the primary and of the node. */
  async function read(path: string): Promise<string[]> {
    await fleet.settled()
    const urls = [fleet.primaryUrl, ...fleet.nodeUrls]
    return Promise.all(urls.map(async (url) => (await fetch(`${url}/repository/${path}`)).text()))
  }

  /** Returns the two files of rendered indexes as they were in between. The node is still stopped during `change`. */
  async function restart(change?: () => Promise<unknown>): Promise<Buffer[]> {
    await fleet.stopNode(0)
    await fleet.stopPrimary()
    const files = ['primary', 'node-1'].map((part) => readFile(join(fleet.dir, part, 'rendered-indexes')))
    const contents = await Promise.all(files)
    await fleet.startPrimary()
    await change?.()
    await fleet.startNode(0)
    return contents
  }

  it('are not rendered again', async () => {
    await publish('stone', '1.0.0')
    const documents = await read('packages/stone')
    const files = await restart(() => publish('other', '1.0.0'))
    for (const file of files) assert.ok(file.includes('stone'))
    assert.deepEqual(await read('packages/stone'), documents)
    assert.deepEqual(await restart(), files)
  })

  it('show the versions and blocks that came later', async () => {
    for (const name of ['grown', 'blocked']) {
      await publish(name, '1.0.0')
      await read(`packages/${name}`)
    }
    await restart(async () => {
      await publish('grown', '2.0.0')
      await fleet.api('POST', '/api/v1/rules/blocks', { format: 'npm', name: 'blocked', reason: 'It spreads' })
    })
    for (const document of await read('packages/grown')) assert.match(document, /grown-2\.0\.0\.tgz/)
    for (const document of await read('packages/blocked')) assert.match(document, /It spreads/)
  })

  it('list all packages of a channel, although both processes have seen equally many changes of it', async () => {
    for (const name of ['first', 'second']) {
      await restart()
      await put(`channel/noarch/${name}-1.0.0-0.conda`, condaOf({ name }).bytes)
      for (const index of await read('channel/noarch/repodata.json')) assert.ok(index.includes(`${name}-1.0.0`), index)
    }
  })
})
