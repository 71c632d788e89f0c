/** What the catalogue does differently for many repositories and for packages with many versions must not change any answer. */
import assert from 'node:assert/strict'
import { after, before, describe, it, mock } from 'node:test'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { SortedLines } from '../../../protocol/registry/catalogue/lines.js'
import { MemoryCatalogueStore } from '../../../protocol/stores/catalogue-store.js'
import { publish } from '../../contracts/metadata.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'
import { type AskedBy, apisOver, type GetJson, restOver } from '../../support/memory-rest.js'
import { bodyOf, requestOf } from '../../support/request.js'

function npmVersion(name: string, version: string, dependencies: object = {}): Step {
  const step = publish(name, version, [`${name}/-/${name}-${version}.tgz`], ['latest'])
  assert.equal(step.kind, 'publish')
  return { ...step, manifest: { ...step.manifest, meta: JSON.stringify({ name, version, dependencies }) } }
}

describe('a sweep over the lines of many scopes', () => {
  it('gives each scope its own blocks, also when scopes are skipped, empty, repeated or out of order', async () => {
    const lines = new SortedLines(new MemoryCatalogueStore(), 'text')
    const filler = 'x'.repeat(20_000)
    for (const scope of ['a', 'ab', 'c', 'd', 'f'])
      await lines.replace(scope, new Map(['1', '2'].map((name) => [name, `${name}\t${scope}\t${filler}`])))
    const sweep = lines.sweep()
    const found: string[] = []
    for (const scope of ['a', 'b', 'c', 'c', 'ab', 'f', 'g'])
      for await (const block of sweep.blocks(scope)) found.push(block.split('\t', 2).join(''))
    await sweep.close()
    assert.deepEqual(found, ['1a', '2a', '1c', '2c', '1c', '2c', '1ab', '2ab', '1f', '2f'])
  })
})

describe('a large registry by REST', () => {
  let fleet: MemoryFleet
  let get: GetJson
  let large: RepositoryRecord
  const commit = ({ scope }: RepositoryRecord, steps: Step[]) => fleet.ledger.commit({ scope, steps, by: 'test' })
  const summary = async (key: string, by: AskedBy = {}) => {
    const { version, versions } = await get(`/repositories/${key}/package?package=huge`, by)
    return [version, versions]
  }

  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    large = await fleet.repository('large', 'npm')
    await commit(
      large,
      Array.from({ length: 250 }, (_, i) => npmVersion('huge', `1.0.${i}`)),
    )
  })
  after(() => fleet.close())

  it('a search in hundreds of repositories finds the packages and dependents of those that may be seen', async () => {
    for (let i = 0; i < 240; i++) {
      const record = await fleet.repository(`team-${i}`, 'npm', { public: i % 2 === 0 })
      await commit(record, [npmVersion(`tool-${i}`, '1.0.0', i % 3 === 0 ? { huge: '1' } : {})])
    }
    await fleet.catalogue.settled()
    const numbersIn = async (path: string) =>
      (await get(`${path}&limit=1000`)).items
        .map((one: { package: string }) => Number(one.package.slice(5)))
        .sort((a: number, b: number) => a - b)
    const multiples = (step: number) => Array.from({ length: 240 / step }, (_, i) => i * step)
    assert.deepEqual(await numbersIn('/search/packages?q=tool'), multiples(2))
    assert.deepEqual(await numbersIn('/search/packages?q=tool+depends:huge'), multiples(6))
    assert.deepEqual(await numbersIn('/search/dependents?format=npm&package=huge'), multiples(6))
  })

  it('dependencies are found among hundreds of repositories, without a look-up in each', async () => {
    await fleet.repository('around', 'npm', { type: 'virtual', members: ['team-4'] })
    const lookUps = mock.method(fleet.ledger.state, 'package')
    const packages = ['huge', 'tool-2', 'tool-3', 'tool-4', 'absent']
    const request = requestOf('POST', '/api/v1/repositories/large/places', {
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ packages }),
    })
    const reply = await apisOver(fleet).primary.api(request, fleet.gate.anonymous)
    assert.ok(reply)
    const { items } = JSON.parse(String(await bodyOf(reply))) as { items: { repository: string | null }[] }
    assert.deepEqual(
      items.map(({ repository }) => repository),
      ['large', 'team-2', null, 'around', null],
    )
    assert.ok(lookUps.mock.callCount() < 20)
    lookUps.mock.restore()
  })

  it('the versions of a large package are read once, and again after each change', async () => {
    const reads = mock.method(fleet.ledger.state, 'versions')
    assert.deepEqual(await summary('large'), ['1.0.249', 250])
    assert.deepEqual(await summary('large'), ['1.0.249', 250])
    assert.equal(reads.mock.callCount(), 1)
    reads.mock.restore()
    await commit(large, [npmVersion('huge', '2.0.0')])
    assert.deepEqual(await summary('large'), ['2.0.0', 251])
  })

  it('a large package that somebody else has just read is still shown by the rights and rules of each reader', async () => {
    await fleet.configure([
      grant('bob', 'large', { path: 'huge/-/huge-2.', effect: 'deny', actions: [], denied: ['read'] }),
    ])
    assert.deepEqual(await summary('large'), ['2.0.0', 251])
    assert.deepEqual(await summary('large', { as: 'bob' }), ['1.0.249', 250])
    const blocked = [{ name: 'huge', versions: '>=1.0.240', reason: 'Broken' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await fleet.configure([{ kind: 'repository', key: 'large', record: { ...large, rules } }])
    assert.deepEqual(await summary('large'), ['1.0.239', 240])
  })
})
