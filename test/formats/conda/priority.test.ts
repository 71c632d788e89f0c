/** A virtual channel with a private upstream before a public one. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { condaOf, repodataOf } from '../../support/conda-package.js'
import { bytes, scriptedUpstream, status } from '../../support/upstream.js'
import { openChannels } from './channels.js'

const own = condaOf({ name: 'acme-core', subdir: 'linux-64' })
const [intruder, moss] = [condaOf({ name: 'acme-core', version: '99.0' }), condaOf({ name: 'moss' })]

async function openBoth(t: TestContext) {
  const [channels, world] = [await openChannels(t), await scriptedUpstream()]
  t.after(() => world.close())
  world.answer('/noarch/repodata.json', bytes(repodataOf([intruder, moss])))
  for (const one of [intruder, moss]) world.answer(`/${one.path}`, bytes(one.bytes))
  await channels.fleet.repository('world', 'conda', { type: 'remote', upstream: world.url })
  await channels.fleet.repository('both', 'conda', { type: 'virtual', members: ['far', 'world'] })
  return channels
}

describe('a conda name that an earlier upstream has only for a platform that nobody has asked for', () => {
  it('is not listed from a later upstream, also if it is added later', async (t) => {
    const { offer, files } = await openBoth(t)
    offer([own])
    assert.deepEqual(await files('both'), [moss.file])
    offer([own, condaOf({ name: 'moss', subdir: 'linux-64' })])
    assert.deepEqual(await files('both'), [])
  })

  it('is not served from a later upstream to a client that reads no index', async (t) => {
    const { offer, at } = await openBoth(t)
    offer([own])
    assert.equal((await at('both')(`/${intruder.path}`)).status, 404)
    assert.equal((await at('both')(`/${moss.path}`)).status, 200)
  })

  it('is not left to a later upstream while the index of that platform cannot be read', async (t) => {
    const { offer, at, upstream } = await openBoth(t)
    offer([own])
    upstream.answer('/linux-64/repodata.json', status(503))
    for (const path of ['noarch/repodata.json', intruder.path]) assert.equal((await at('both')(`/${path}`)).status, 503)
  })

  it('stays with its upstream at a node that is cut off, which goes on serving the others', async (t) => {
    const { fleet, offer, files } = await openBoth(t)
    offer([own])
    await files('both')
    fleet.cutOff = true
    fleet.nowMs += 3_600_000
    assert.deepEqual(await files('both'), [moss.file])
  })
})
