/** Rights on paths of a member, as a virtual repository with an upstream shows them. paths.test.ts covers denies on single files. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import type { GrantRecord } from '../../protocol/contract/records/people.js'
import { storedPaths } from '../../protocol/registry/access/grant-paths.js'
import { kitOf } from '../formats/kits.js'
import { access, grant, MemoryFleet, user } from '../support/memory-fleet.js'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { plant } from './flowers.js'
import { below, requestsFor } from './routes.js'

for (const format of formats)
  describe(`paths of the members of a virtual ${format.name} repository`, () => {
    const reads = requestsFor(format).filter(({ method, writes }) => method === 'GET' && !writes)
    const folderOf = (name: string) =>
      kitOf(format.name).sample.sharesFolder ? `*${name}` : `${below(format.name, name)}/`
    const deny = (name: string): Partial<GrantRecord> => ({
      path: folderOf(name),
      effect: 'deny',
      actions: [],
      denied: ['read'],
    })
    const allBut = (name: string) =>
      storedPaths({ path: '', except: [folderOf(name).replace(/[^/]$/, '$&*')] }, 'allow')
    let fleet: MemoryFleet
    let upstream: ScriptedUpstream
    let ann: string
    let users = 0

    async function userWith(...grants: [key: string, Partial<GrantRecord>?][]): Promise<string> {
      const name = `user${users++}`
      const steps = grants.map(([key, one], i) => ({ ...grant(name, key, { ...one, id: name + i }), id: name + i }))
      await fleet.configure([access(user(name)), ...steps])
      return `Bearer ${await fleet.token(name)}`
    }

    /** The routes that tell the caller about a package. Each is asked often enough for its reply to be in every cache. */
    async function routesAbout(name: string, as: string, key = 'all'): Promise<string[]> {
      const found = new Set<string>()
      for (const { name: route, path } of [...reads, ...reads, ...reads]) {
        const reply = await fleet.client('primary', as)(`/repository/${key}${path(name)}`)
        if ((path(name) + (await reply.text())).includes(name) && reply.ok) found.add(route)
      }
      return [...found]
    }

    before(async () => {
      ;[fleet, upstream] = [await MemoryFleet.open(), await scriptedUpstream()]
      ann = `Bearer ${await fleet.token('ann')}`
      await fleet.repository('own', format.name, { public: false })
      await fleet.repository('empty', format.name)
      await fleet.repository('far', format.name, { type: 'remote', upstream: upstream.url })
      await fleet.repository('all', format.name, { type: 'virtual', members: ['own', 'far'] })
      for (const name of ['rose', 'tulip'])
        await plant(fleet.client('primary', ann), '/repository/own', format.name, name)
      await fleet.indexer.settled()
    })
    after(() => Promise.all([fleet.close(), upstream.close()]))

    it(`a reader of some ${format.name} packages of a member gets those, and nothing about the others`, async () => {
      const readers = [
        await userWith(['own'], ['own', deny('tulip')]),
        await userWith(['own', { path: folderOf('rose') }]),
        await userWith(['own', allBut('tulip')]),
      ]
      const whole = await routesAbout('tulip', ann)
      const ofRose = await routesAbout('rose', ann)
      // Some routes answer for any name, with an empty list.
      const always = await routesAbout('tulip', ann, 'empty')
      for (const reader of readers) {
        assert.deepEqual(
          (await routesAbout('tulip', reader)).filter((route) => !always.includes(route)),
          [],
        )
        const [direct, through] = [await routesAbout('rose', reader, 'own'), await routesAbout('rose', reader)]
        assert.notDeepEqual(direct, [])
        assert.deepEqual(
          direct.filter((route) => ofRose.includes(route) && !through.includes(route)),
          [],
        )
      }
      assert.deepEqual(await routesAbout('tulip', ann), whole)
    })

    if (['cargo', 'nuget', 'pypi'].includes(format.name))
      it(`a deny or an exception that spells a ${format.name} name in capitals hides that package`, async () => {
        const [excepted, capitals, small] = [
          await userWith(['own', allBut('TuLip')]),
          await userWith(['own'], ['own', deny('TuLip')]),
          await userWith(['own'], ['own', deny('tulip')]),
        ]
        for (const key of ['own', 'all'])
          for (const reader of [capitals, excepted])
            assert.deepEqual(await routesAbout('tulip', reader, key), await routesAbout('tulip', small, key))
      })

    it(`a denied ${format.name} name is not looked up at the upstream, also if no member has it`, async () => {
      const askedFor = (name: string) =>
        upstream.asked.map(({ path }) => path).filter((path) => path.toLowerCase().includes(name))
      for (const key of ['own', 'far', 'all']) {
        const reader = await userWith(['own'], [key, deny('lily')])
        await routesAbout('lily', reader)
        if (format.grammar?.name?.('LiLy') === 'lily') await routesAbout('LiLy', reader)
        assert.deepEqual(askedFor('lily'), [], key)
        await routesAbout(`iris${key}`, reader)
        await routesAbout(`aster${key}`, ann)
        assert.equal(askedFor(`iris${key}`).length > 0, askedFor(`aster${key}`).length > 0, key)
      }
    })
  })
