/** What differs between two versions of a package, by REST. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { pairsOf, SAME_FILE, SAME_PATH } from '../../../protocol/rest/api/compare/pairs.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'
import { type GetJson, restOver } from '../../support/memory-rest.js'
import { packed, publishDocument } from '../../support/npm-package.js'
import type { Entry } from '../../support/tar-writer.js'

describe('files of two versions belong together', () => {
  const files = (names: string[]) => names.map((name) => ({ name }))
  const cases: [what: string, before: string[], after: string[], keys: typeof SAME_PATH, pairs: string[]][] = [
    ['with equal names', ['a', 'b'], ['b', 'c'], SAME_PATH, ['b=b', 'a=', '=c']],
    [
      'whose names contain the version',
      ['x-1.0/a', 'x-1.0.jar'],
      ['x-1.1/a', 'x-1.1.jar'],
      SAME_PATH,
      ['x-1.0/a=x-1.1/a', 'x-1.0.jar=x-1.1.jar'],
    ],
    [
      'in folders that are named after their contents',
      ['a1/f', 'a1/g'],
      ['b2/f', 'b2/g'],
      SAME_FILE,
      ['a1/f=b2/f', 'a1/g=b2/g'],
    ],
    ['unless several have the same name', ['a1/f', 'a2/f'], ['b1/f'], SAME_FILE, ['a1/f=', 'a2/f=', '=b1/f']],
  ]
  for (const [what, old, recent, keys, expected] of cases)
    it(what, () => {
      const pairs = pairsOf({ version: '1.0', files: files(old) }, { version: '1.1', files: files(recent) }, keys)
      assert.deepEqual(
        pairs.map(([one, other]) => `${one?.name ?? ''}=${other?.name ?? ''}`),
        expected,
      )
    })
})

describe('comparing versions by REST', () => {
  let fleet: MemoryFleet
  let get: GetJson
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    await fleet.repository('own', 'npm', { public: false })
    await fleet.configure([grant('bob', 'own', { path: 'open' })])
    for (const name of ['open', 'closed']) {
      await publish(name, '1.0.0', [
        { name: 'package/same', content: 'same' },
        { name: 'package/old', content: 'old' },
        { name: 'package/code.js', content: 'one' },
      ])
      await publish(name, '1.1.0', [
        { name: 'package/same', content: 'same' },
        { name: 'package/code.js', content: 'two' },
        { name: 'package/new', content: '' },
      ])
    }
  })
  after(() => fleet.close())

  async function publish(name: string, version: string, files: Entry[]): Promise<void> {
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const manifest = { name, version }
    const body = JSON.stringify(publishDocument(manifest, { tarball: packed(manifest, files) }))
    const headers = { 'content-type': 'application/json' }
    assert.equal((await send(`/repository/own/${name}`, { method: 'PUT', body, headers })).status, 201)
  }

  for (const side of ['primary', 'node'] as const)
    it(`lists what was added, removed and changed in an archive, at the ${side}`, async () => {
      const path = '/repositories/own/compare?package=open&from=1.0.0&to=latest'
      const { items, ...about } = await get(path, { side, as: 'bob' })
      assert.deepEqual(
        items.map((one: { name: string; change: string }) => [one.name, one.change]),
        [
          ['package/code.js', 'changed'],
          ['package/new', 'added'],
          ['package/old', 'removed'],
          ['package/package.json', 'changed'],
        ],
      )
      assert.deepEqual(items[0].from, { path: 'open/-/open-1.0.0.tgz', entry: 'package/code.js', size: 3 })
      assert.deepEqual(about, {
        repository: 'own',
        package: 'open',
        from: '1.0.0',
        to: '1.1.0',
        unchanged: 2,
        is_complete: true,
        next: null,
      })
      const first = await get(`${path}&limit=3`, { side, as: 'bob' })
      const second = await get(`${path}&limit=3&after=${first.next}`, { side, as: 'bob' })
      assert.deepEqual([...first.items, ...second.items], items)
    })

  it('says nothing about a package that the visitor may not see', async () => {
    const path = '/repositories/own/compare?package=closed&from=1.0.0&to=1.1.0'
    await assert.rejects(get(path, { as: 'bob' }), /own has no closed/)
  })
})
