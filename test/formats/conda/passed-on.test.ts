/** What a mirror passes on of a conda channel besides the usual records. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { decode } from '@msgpack/msgpack'
import { condaOf, repodataOf, shardPaths, unpackedBody } from '../../support/conda-package.js'
import { bytes } from '../../support/upstream.js'
import { openChannels, type TestChannels } from './channels.js'

const [moss, fern] = [condaOf({ name: 'moss' }), condaOf({ name: 'fern' })]
type Members = Record<string, Record<string, unknown>>

const indexOf = async ({ at }: TestChannels, key: string) =>
  (await (await at(key)('/noarch/repodata.json')).json()) as Members
const unpacked = async (reply: Promise<Response>) => decode(await unpackedBody(await reply)) as Members

describe('a mirror of a conda channel', () => {
  it('takes an empty file for an index without packages, unless that would replace one with packages', async (t) => {
    const { fleet, upstream, offer, files } = await openChannels(t)
    upstream.answer('/noarch/repodata.json', bytes(Buffer.alloc(0)))
    assert.deepEqual(await files('far'), [])
    offer([moss])
    assert.deepEqual(await files('far'), [moss.file])
    upstream.answer('/noarch/repodata.json', bytes(Buffer.alloc(0)))
    fleet.nowMs += 61_000
    assert.deepEqual(await files('far'), [moss.file])
  })

  it('a mirror serves the platforms of Android and iOS', async (t) => {
    const { upstream, files } = await openChannels(t)
    for (const subdir of ['ios-arm64', 'iossimulator-64', 'android-aarch64']) {
      upstream.answer(`/${subdir}/repodata.json`, bytes(repodataOf([condaOf({ name: 'moss', subdir })])))
      assert.deepEqual(await files('far', subdir), [moss.file])
    }
  })

  it('follows the relations to other channels, which a virtual channel leaves out', async (t) => {
    const channels = await openChannels(t)
    const etags = new Set<string | null>()
    for (const base of ['../main', '../other']) {
      const info = { subdir: 'noarch', channel_relations: { base }, future: [1] }
      channels.offer([moss], { info })
      assert.deepEqual((await indexOf(channels, 'far')).info, info)
      const sharded = await unpacked(channels.at('far')('/noarch/repodata_shards.msgpack.zst'))
      assert.deepEqual(sharded.info, { ...info, base_url: '', shards_base_url: './shards/' })
      etags.add((await channels.at('far')('/noarch/repodata.json')).headers.get('etag'))
    }
    assert.equal(etags.size, 2)
    assert.deepEqual((await indexOf(channels, 'all')).info, { subdir: 'noarch' })
  })

  it('lists the builds for newer clients apart, and applies rules to them', async (t) => {
    const channels = await openChannels(t)
    const { offer, at, setRules } = channels
    offer([fern])
    const v3 = { 'tar.bz2': {}, conda: { 'moss-1.0.0-0': moss.record } }
    offer([moss], { 'packages.conda': { [fern.file]: fern.record }, v3: { whl: { 'a-1-0': {} }, ...v3 } })
    const index = await indexOf(channels, 'all')
    assert.deepEqual([index.v3, index['packages.conda']], [v3, { [fern.file]: fern.record }])
    const shard = await unpacked(at('all')((await shardPaths(at('all'), 'noarch')).moss ?? ''))
    assert.deepEqual([Object.keys(shard.v3?.conda ?? {}), shard['packages.conda']], [['moss-1.0.0-0'], {}])
    await setRules('far', { blocked: [{ name: 'moss', reason: 'Broken' }] })
    assert.deepEqual([(await indexOf(channels, 'all')).v3, (await at('all')(`/${moss.path}`)).status], [undefined, 403])
  })

  // conda-incubator/conda-store#414 (Nexus)
  it('follows the notices, channeldata.json and run_exports.json of its upstream, whatever their age', async (t) => {
    const { upstream, offer, setRules, at } = await openChannels(t)
    const paths = ['/notices.json', '/channeldata.json', '/linux-64/run_exports.json']
    await setRules('far', { cooldownDays: 3 })
    for (const text of ['{"a":1}', '{"a":2}']) {
      offer([moss])
      for (const path of paths) upstream.answer(path, bytes(Buffer.from(text)))
      for (const path of paths) assert.equal(await (await at('far')(path)).text(), text, path)
    }
    assert.deepEqual(await Promise.all(paths.map(async (path) => (await at('all')(path)).status)), [200, 404, 404])
  })
})
