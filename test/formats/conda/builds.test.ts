/** Single builds of a conda version: blocks, corrected records, and the time of their upload. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { missing, program } from '../../clients/client.js'
import { type BuiltConda, condaOf } from '../../support/conda-package.js'
import { access, grant, user } from '../../support/memory-fleet.js'
import { bytes } from '../../support/upstream.js'
import { openChannels, type TestChannels } from './channels.js'

const statusesOf = ({ at }: TestChannels, key: string, builds: BuiltConda[]) =>
  Promise.all(builds.map(async ({ path }) => (await at(key)(`/${path}`)).status))
const blockOf = (build: BuiltConda) => ({ digest: sha256(build.bytes) as Digest, reason: 'Broken' })

describe('a block of a conda build by its digest', missing(program('bzip2')), () => {
  for (const key of ['own', 'far'])
    it(`withholds that build in both its forms, and no other of its version, in ${key}`, async (t) => {
      const channels = await openChannels(t)
      const [good, bad, twin, elsewhere] = [
        condaOf({ name: 'moss' }),
        condaOf({ name: 'moss', build: '1' }),
        condaOf({ name: 'moss', build: '1', isOld: true }),
        condaOf({ name: 'moss', build: '1', subdir: 'linux-64' }),
      ]
      const all = [good, bad, twin, elsewhere]
      channels.offer(key === 'far' ? all : [])
      if (key === 'own') await channels.publish(...all)
      assert.deepEqual(await statusesOf(channels, key, [good, bad]), [200, 200])
      await channels.setRules(key, { blocked: [blockOf(bad)] })
      for (const through of [key, 'all']) {
        assert.deepEqual(await channels.files(through), [good.file])
        assert.deepEqual(await channels.files(through, 'linux-64'), [elsewhere.file])
        assert.deepEqual(await statusesOf(channels, through, all), [200, 403, 403, 200])
      }
      assert.match(await (await channels.at(key)(`/${bad.path}`)).text(), /moss-1.0.0-1.conda of moss@1.0.0 is blocked/)
      await channels.setRules(key, { blocked: [blockOf(bad), { name: 'moss', versions: '1.0.0', reason: 'Bad' }] })
      assert.deepEqual([await channels.files(key), await statusesOf(channels, key, all)], [[], [403, 403, 403, 403]])
    })
})

describe('the record of a published conda build', () => {
  const [moss, rebuilt] = ['0', '1'].map((build) =>
    condaOf({ name: 'moss', build, index: { depends: ['numpy'], track_features: 'debug' } }),
  ) as [BuiltConda, BuiltConda]
  const patch = async ({ at, fleet }: TestChannels, fields: object, name = 'keeper', { path } = moss) => {
    await fleet.configure([access(user('keeper')), grant('keeper', 'own', { actions: ['read', 'admin'] })])
    return at('own', `Bearer ${await fleet.token(name)}`)(`/${path}`, { method: 'PATCH', body: JSON.stringify(fields) })
  }

  it('a correction is in all indexes, and stays when the build is sent again or another one joins', async (t) => {
    const channels = await openChannels(t)
    channels.offer([])
    await channels.publish(moss)
    const { track_features: _, ...before } = (await channels.tables('all'))['packages.conda'][moss.file] ?? {}
    const fields = { depends: ['numpy <2'], constrains: ['fern >=1'] }
    assert.equal((await patch(channels, { ...fields, track_features: null })).status, 200)
    await channels.at('own')(`/${moss.path}`, { method: 'PUT', body: moss.bytes })
    await channels.publish(rebuilt)
    const records = (await channels.tables('all'))['packages.conda']
    assert.deepEqual([records[moss.file], records[rebuilt.file]?.depends], [{ ...before, ...fields }, ['numpy']])
  })

  it('leaves the indexes and returns to them, while its file stays', async (t) => {
    const channels = await openChannels(t)
    await channels.publish(moss, rebuilt)
    await patch(channels, { removed: true })
    await patch(channels, { depends: [] })
    assert.deepEqual([await channels.files('own'), await statusesOf(channels, 'own', [moss])], [[rebuilt.file], [200]])
    await patch(channels, { removed: false })
    assert.deepEqual((await channels.tables('own'))['packages.conda'][moss.file]?.depends, [])
  })

  it('only an administrator corrects a build, and only the fields that solvers use', async (t) => {
    const channels = await openChannels(t)
    const { fleet } = channels
    await channels.publish(moss)
    await fleet.configure([access(user('ci')), grant('ci', 'own', { actions: ['read', 'write', 'delete'] })])
    assert.equal((await patch(channels, { depends: [] }, 'ci')).status, 403)
    for (const fields of [{ sha256: '0'.repeat(64) }, { license: 'MIT' }, { depends: 'numpy' }, { depends: null }])
      assert.equal((await patch(channels, fields)).status, 400, JSON.stringify(fields))
    assert.equal((await patch(channels, { depends: [] }, undefined, rebuilt)).status, 404)
  })
})

describe('a conda build that was uploaded later than it was built', () => {
  async function offerLate(channels: TestChannels, builtDays: number): Promise<[BuiltConda, BuiltConda]> {
    const { fleet, offer, upstream, setRules } = channels
    const built = (build: string, days: number) =>
      condaOf({ name: 'moss', build, index: { timestamp: fleet.nowMs - days * DAY_MS } })
    const [old, late] = [built('0', 40), built('1', builtDays)]
    offer([old, late])
    const uploadedAt = new Date(fleet.nowMs - 2.5 * DAY_MS).toUTCString()
    upstream.answer(`/${late.path}`, bytes(late.bytes, { 'last-modified': uploadedAt }))
    await setRules('all', { cooldownDays: 3 })
    return [old, late]
  }

  it('a build is not listed before its download is allowed, which costs one HEAD request', async (t) => {
    const channels = await openChannels(t)
    const [old, late] = await offerLate(channels, 3.5)
    assert.deepEqual(await channels.files('far'), [old.file, late.file])
    assert.equal(channels.upstream.count(`/${late.path}`), 0)
    assert.deepEqual(await channels.files('all'), [old.file])
    channels.fleet.nowMs += DAY_MS
    assert.deepEqual(await channels.files('all'), [old.file, late.file])
    const asked = channels.upstream.asked.filter(({ path }) => path.endsWith('.conda'))
    assert.deepEqual(
      asked.map(({ method, path }) => `${method} ${path}`),
      [`HEAD /${late.path}`],
    )
    assert.deepEqual(await statusesOf(channels, 'all', [late]), [200])
  })

  it('leaves the indexes when its download is refused, however long ago it claims to be built', async (t) => {
    const channels = await openChannels(t)
    const [old, late] = await offerLate(channels, 30)
    await channels.files('all')
    assert.deepEqual(await statusesOf(channels, 'all', [late]), [403])
    assert.deepEqual(await channels.files('all'), [old.file])
    channels.fleet.nowMs += DAY_MS
    assert.deepEqual(await channels.files('all'), [old.file, late.file])
  })
})
