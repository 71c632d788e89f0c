/** A reply says `Cache-Control: public` only if an anonymous client would get it, too. Otherwise a caching proxy would leak it. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { PackageMaker } from '../../../bench/load/npm-package.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'

let fleet: MemoryFleet
let authorization: string

beforeEach(async () => {
  fleet = await MemoryFleet.open()
  authorization = `Bearer ${await fleet.token('ann')}`
})
afterEach(() => fleet.close())

async function put(path: string, body: Buffer): Promise<void> {
  const headers = { 'content-type': 'application/json' }
  const reply = await fleet.client('primary', authorization)(path, { method: 'PUT', headers, body })
  assert.ok(reply.ok, await reply.text())
}

async function publishStone(key: string): Promise<void> {
  await put(`/repository/${key}/stone`, new PackageMaker(100).publish('stone', '1.0.0'))
}

for (const side of ['primary', 'node'] as const)
  describe(`replies of the ${side} for shared caches`, () => {
    /** Asks several times, since later replies are repeated from memory. */
    async function audiencesOf(...paths: string[]): Promise<string[]> {
      const audiences = new Set<string>()
      for (const path of [...paths, ...paths, ...paths]) {
        const reply = await fleet.client(side, authorization)(`/repository/${path}`)
        assert.equal(reply.status, 200, await reply.text())
        audiences.add(reply.headers.get('cache-control')?.split(',')[0] ?? '')
      }
      return [...audiences]
    }
    const stoneIn = (key: string) => audiencesOf(`${key}/stone`, `${key}/stone/-/stone-1.0.0.tgz`)

    it('a public virtual repository is private for proxies while it has a private member', async () => {
      await fleet.repository('own', 'npm', { public: false })
      await fleet.repository('all', 'npm', { type: 'virtual', members: ['own'] })
      await publishStone('own')
      assert.deepEqual(await stoneIn('all'), ['private'])
    })

    it('a header that a format sets itself is corrected, too', async () => {
      await fleet.repository('own', 'maven', { public: false })
      await fleet.repository('all', 'maven', { type: 'virtual', members: ['own'] })
      await put('/repository/own/org/stone/1.0/stone-1.0.txt', Buffer.from('stone'))
      assert.deepEqual(await audiencesOf('all/org/stone/1.0/stone-1.0.txt.sha1'), ['private'])
    })

    it('cached indexes and files stop being public when anonymous clients are denied them', async () => {
      await fleet.repository('open', 'npm')
      await publishStone('open')
      assert.deepEqual(await stoneIn('open'), ['public'])
      await fleet.configure([
        grant('anonymous', 'open', { path: 'stone/', effect: 'deny', actions: [], denied: ['read'] }),
      ])
      assert.deepEqual(await stoneIn('open'), ['private'])
    })
  })
