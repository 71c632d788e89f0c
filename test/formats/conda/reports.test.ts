/** What users of conda have reported about other registries, acted out. Each comment names the public report. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { missing, program } from '../../clients/client.js'
import { condaOf, repodataOf, shardPaths } from '../../support/conda-package.js'
import { zstd } from '../../support/packing.js'
import { bytes } from '../../support/upstream.js'
import { openChannels } from './channels.js'

const [moss, fern] = [condaOf({ name: 'moss' }), condaOf({ name: 'fern' })]

describe('faults of other conda registries', () => {
  // sonatype/nexus-public#1056
  it('every conda build of a version is listed, and a removed one is not', async (t) => {
    const { publish, files, at } = await openChannels(t)
    const rebuilt = condaOf({ name: 'moss', build: '1' })
    await publish(moss, rebuilt)
    assert.deepEqual(await files('own'), [moss.file, rebuilt.file])
    await at('own')(`/${moss.path}`, { method: 'DELETE' })
    assert.deepEqual(await files('own'), [rebuilt.file])
  })

  // go-gitea/gitea#25554, jfrog/artifactory-user-plugins#161
  it('a channel without noarch packages has an empty index for them', async (t) => {
    const { upstream, publish, files } = await openChannels(t)
    await publish(condaOf({ name: 'moss', subdir: 'win-64' }))
    upstream.answer('/win-64/repodata.json', bytes(repodataOf([])))
    for (const key of ['own', 'far', 'all']) assert.deepEqual(await files(key), [])
  })

  // go-gitea/gitea#35895, prefix-dev/pixi#4344
  it('no conda record has null for its dependencies, or an empty text for noarch', async (t) => {
    const { publish, offer, tables } = await openChannels(t)
    const odd = condaOf({ name: 'moss', subdir: 'linux-64', index: { depends: null, noarch: '' } })
    await publish(odd)
    offer([odd])
    for (const key of ['own', 'far']) {
      const { depends, noarch } = (await tables(key, 'linux-64'))['packages.conda'][odd.file] ?? {}
      assert.deepEqual([depends, noarch], [[], undefined])
    }
  })

  // conda/rattler#1179 (Artifactory), sonatype/nexus-public#87
  it('a mirror has current_repodata.json, and names the subdir although its upstream does not', async (t) => {
    const { offer, at } = await openChannels(t)
    offer([moss], { info: {} })
    assert.match(
      await (await at('far')('/noarch/current_repodata.json')).text(),
      /"info":\{"subdir":"noarch"\}.*moss-1/,
    )
  })

  // conda/rattler#420 (Artifactory), mamba-org/quetz#573
  it("a mirror's repodata.json.zst follows the upstream's", async (t) => {
    const { fleet, upstream, files } = await openChannels(t)
    for (const one of [moss, fern]) {
      upstream.answer('/noarch/repodata.json.zst', bytes(zstd(repodataOf([one]))))
      fleet.nowMs += 61_000
      assert.deepEqual(await files('far'), [one.file])
    }
  })

  // nexspence/nexspence#145
  it("no address in an upstream's conda index leads clients past the mirror", async (t) => {
    const { upstream, tables, at } = await openChannels(t)
    const record = { ...moss.record, url: `${upstream.url}files/${moss.file}` }
    upstream.answer(
      '/noarch/repodata.json',
      bytes(repodataOf([{ ...moss, record }], { info: { base_url: `${upstream.url}files` } })),
    )
    upstream.answer(`/files/${moss.file}`, bytes(moss.bytes))
    assert.deepEqual((await tables('far'))['packages.conda'], { [moss.file]: moss.record })
    assert.equal((await at('far')(`/${moss.path}`)).status, 200)
  })

  // artifact-keeper/artifact-keeper#4177 and #4179
  it('a mirror and a virtual channel have shards, although the upstream has none', async (t) => {
    const { publish, offer, at } = await openChannels(t)
    await publish(fern)
    offer([moss])
    assert.deepEqual(await shardPaths(at('all'), 'noarch'), {
      fern: (await shardPaths(at('own'), 'noarch')).fern,
      moss: (await shardPaths(at('far'), 'noarch')).moss,
    })
  })

  // artifact-keeper/artifact-keeper#4173
  it('a shard, or an index after a publish, costs no reads of the other conda packages', async (t) => {
    const { fleet, publish, files } = await openChannels(t)
    await publish(moss)
    await files('own')
    await publish(fern)
    await fleet.catalogue.settled()
    const reads = t.mock.method(fleet.ledger.state, 'versions')
    assert.deepEqual(await files('own'), [fern.file, moss.file])
    assert.deepEqual(new Set(reads.mock.calls.map((call) => call.arguments[1])), new Set(['fern']))
  })

  // conda/conda#8311 and artifact-keeper/artifact-keeper#282 (both about Artifactory)
  it('noarch, features and constraints survive in a virtual channel', async (t) => {
    const { publish, offer, tables } = await openChannels(t)
    const index = { noarch: 'python', features: 'mkl', track_features: 'debug', constrains: ['lichen <2'] }
    await publish(condaOf({ name: 'fern', index }))
    offer([condaOf({ name: 'moss', index })])
    const records = (await tables('all'))['packages.conda']
    for (const { file } of [fern, moss]) assert.deepEqual(records[file], { ...records[file], ...index })
  })

  // jfrog/artifactory-user-plugins#221
  it('a lock file still installs a conda package that the upstream has taken out of its index', async (t) => {
    const { offer, files, at } = await openChannels(t)
    offer([moss, fern])
    await at('far')(`/${moss.path}`)
    offer([], { removed: [moss.file, fern.file] })
    assert.deepEqual(await files('far'), [])
    for (const { path } of [moss, fern]) assert.equal((await at('far')(`/${path}`)).status, 200)
  })

  // conda/rattler#529
  it('the two kinds of conda package are listed apart', missing(program('bzip2')), async (t) => {
    const { publish, tables } = await openChannels(t)
    await publish(moss, condaOf({ name: 'moss', isOld: true }))
    assert.deepEqual(Object.values(await tables('own')).map(Object.keys), [['moss-1.0.0-0.tar.bz2'], [moss.file]])
  })
})
