/**
 * Runs the script of every format at a node that holds the names on lease. Everything is read at the node and, after the node has returned
 * the changes, at the primary: both publish with the same code.
 */

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { changesOf } from '../../node/lease/pending.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import { plant, publishable } from '../access/flowers.js'
import { World } from '../support/leased-node.js'
import type { Send } from '../support/memory-fleet.js'
import { WRAPPED_FILES } from '../support/package-files.js'
import { ORIGIN } from '../support/request.js'
import { kits } from './kits.js'
import type { Place, Step } from './script.js'
import { scripts } from './scripts.js'

/**
 * Leases on all names while the node is cut off. For formats with an upload that has the name only in the body, also while it is connected, once
 * with a lease on all names and once on names that nobody uploads.
 */
const CASES = kits.flatMap(({ script, routes: { traits = {} } }) => [
  { script, what: script.format, names: '*', cutOff: true },
  ...(Object.values(traits).some(({ takesSample }) => takesSample)
    ? [
        { script, what: `${script.format}, connected`, names: '*', cutOff: false },
        { script, what: `${script.format}, connected, of other names`, names: 'zz*', cutOff: false },
      ]
    : []),
])

const ANN = `Basic ${Buffer.from('ann:x').toString('base64')}`

describe('publishing under a lease', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-leased-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  for (const [format, path] of [
    ['debian', '/pool/stable/main/upload'],
    ['debian', '/NAME_1.0_all.deb;deb.distribution=stable;deb.component=main'],
    ['debian', '/latest.deb;deb.distribution=stable;deb.component=main'],
    ['rpm', '/upload'],
    ['rpm', '/el9/NAME.rpm'],
  ] as const)
    it(`a lease on some names covers a ${format} upload to ${path}, and no other package`, async () => {
      await using world = await World.open(folder)
      await world.repository('hosted', format)
      await world.lease('hosted', ['own*'])
      const headers = { authorization: ANN }
      const upload = async (name: string) => {
        const init = { method: 'PUT', headers, body: publishable(format, name) }
        const { status } = await world.client('node')(`${ORIGIN}/repository/hosted${path.replace('NAME', name)}`, init)
        return [status, world.pending.entries.length]
      }
      assert.deepEqual(await upload('other'), [201, 0])
      world.cutOff = true
      assert.deepEqual(await upload('own'), [201, 1])
      assert.deepEqual(await upload('third'), [503, 1])
    })

  for (const { format } of scripts)
    it(`a lease on the name of one ${format} package covers all requests that publish it`, async () => {
      await using world = await World.open(folder)
      const publish = (key: string) => {
        const send: Send = (url, init) =>
          world.client('node')(url, { ...init, headers: { ...init?.headers, authorization: ANN } })
        return plant(send, `${ORIGIN}/repository/${key}`, format, 'own')
      }
      for (const key of ['all', 'one']) await world.repository(key, format)
      await world.lease('all', ['*'])
      await publish('all')
      const names = world.pending.entries.flatMap(changesOf).map(({ change }) => `${changedPackage(change)}*`)
      await world.lease('one', [...new Set(names)])
      world.cutOff = true
      await publish('one')
    })

  for (const { format } of scripts)
    it(`a node that is cut off takes a ${format} package at a virtual repository, under the lease on its member`, async () => {
      await using world = await World.open(folder)
      await world.repository('hosted', format)
      await world.repository('all', format, { type: 'virtual', members: ['hosted'], publishTo: 'hosted' })
      await world.lease('hosted', ['*'])
      world.cutOff = true
      const send: Send = (url, init) =>
        world.client('node')(url, { ...init, headers: { ...init?.headers, authorization: ANN } })
      await plant(send, `${ORIGIN}/repository/all`, format, 'own')
      assert.notEqual(world.pending.entries.length, 0)
      world.cutOff = false
      await world.return()
      assert.equal(world.pending.entries.length, 0)
    })

  for (const { format, file, bytes } of WRAPPED_FILES)
    it(`a ${format} file uploaded as for Artifactory stays at the node only if its package is leased`, async () => {
      await using world = await World.open(folder)
      for (const key of ['other', 'leaf']) {
        await world.repository(key, format)
        await world.lease(key, [`${key}*`])
        const init = { method: 'PUT', headers: { authorization: ANN }, body: bytes }
        const reply = await world.client('node')(`${ORIGIN}/artifactory/${key}/dist/${file}`, init)
        assert.deepEqual([reply.status, world.pending.entries.length > 0], [201, key === 'leaf'])
      }
    })

  for (const { script, what, names, cutOff } of CASES)
    describe(what, () => {
      const isPossible = ({ isIndexed, isAboutAccounts }: Step) => !isIndexed && !isAboutAccounts
      const [reads, writes] = [script.reads.filter(isPossible), script.writes.filter(isPossible)]
      let world: World
      before(async () => {
        world = await World.open(folder)
        await world.repository('hosted', script.format)
        await world.lease('hosted', [names])
        world.cutOff = cutOff
      })
      after(() => world[Symbol.asyncDispose]())
      const place = (side: 'node' | 'primary'): Place => ({
        writeTo: `${ORIGIN}/repository/hosted`,
        readFrom: `${ORIGIN}/repository/hosted`,
        send: world.client(side),
        authorization: ANN,
        user: { name: 'ann', password: 'x' },
      })
      for (const step of writes) it(`write at the node: ${step.name}`, () => step.run(place('node')))
      for (const step of reads) it(`read at the node: ${step.name}`, () => step.run(place('node')))
      it('returns all changes to the primary', async () => {
        assert.equal(world.pending.entries.length > 0, names === '*')
        world.cutOff = false
        await world.return()
        assert.equal(world.pending.entries.length, 0, [...world.bringing.refused.values()].join())
      })
      for (const side of ['primary', 'node'] as const)
        for (const step of reads) it(`read at the ${side}: ${step.name}`, () => step.run(place(side)))
    })
})
