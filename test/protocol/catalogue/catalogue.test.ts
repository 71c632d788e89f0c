/** The catalogue follows the records, whatever it missed. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, mock } from 'node:test'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { Format } from '../../../protocol/format/format.js'
import { Catalogue } from '../../../protocol/registry/catalogue/catalogue.js'
import { searchForClient } from '../../../protocol/registry/catalogue/client-search.js'
import { readEntry } from '../../../protocol/registry/catalogue/entry.js'
import { SortedLines } from '../../../protocol/registry/catalogue/lines.js'
import { RecordedRepository } from '../../../protocol/registry/kinds/recorded.js'
import {
  type CatalogueStore,
  LevelCatalogueStore,
  MemoryCatalogueStore,
} from '../../../protocol/stores/catalogue-store.js'
import { publish, repositoryRecord } from '../../contracts/metadata.js'
import { MemoryBlobs } from '../../support/memory-blobs.js'
import { MemoryLedger } from '../../support/memory-ledger.js'

const SCOPE = 'scope-of-files'
const format: Format = { name: 'generic', hashes: [], routes: [] }

describe('sorted lines', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-catalogue-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  const stores: Record<string, () => Promise<CatalogueStore>> = {
    memory: async () => new MemoryCatalogueStore(),
    LevelDB: () => LevelCatalogueStore.open(join(folder, 'lines')),
  }
  for (const [name, open] of Object.entries(stores))
    it(`lines stay sorted and complete in ${name} through many changes`, async () => {
      const store = await open()
      const lines = new SortedLines(store, 'text')
      const expected = new Map<string, string>()
      const [others, filler] = [new Map([['other', 'other\t1']]), 'x'.repeat(500)]
      await lines.replace('another-scope', others)
      for (let round = 0; round < 20; round++) {
        const changes = new Map<string, string | undefined>()
        for (let i = 0; i < 60; i++) {
          // Letters beyond the basic plane and below it show the order of bytes.
          const one = `${['a', 'ß', '\u{1f600}', '\uffee'][i % 4]}-${(i * 37 + round * 13) % 400}`
          const line = i % 5 === 0 ? undefined : `${one}\t${round}\t${filler}`
          changes.set(one, line)
          if (line === undefined) expected.delete(one)
          else expected.set(one, line)
        }
        await lines.replace(SCOPE, changes)
      }
      const found: string[] = []
      for await (const block of lines.blocks(SCOPE)) found.push(...block.split('\n').slice(0, -1))
      const inOrder = [...expected.values()].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
      assert.deepEqual(found, inOrder)
      const [some = '', line] = [...expected][100] ?? []
      assert.equal(await lines.find(SCOPE, some), line)
      assert.equal(await lines.find(SCOPE, 'absent'), undefined)
      const scopes: string[] = []
      for await (const scope of lines.scopes()) scopes.push(scope)
      assert.deepEqual(scopes, ['another-scope', SCOPE])
      await store.close()
    })

  it('a store whose files are damaged begins anew', async () => {
    const damaged = join(folder, 'damaged')
    const first = await LevelCatalogueStore.open(damaged)
    await first.write(new Map([['a', 'b']]))
    await first.close()
    await writeFile(join(damaged, 'CURRENT'), 'nonsense')
    const second = await LevelCatalogueStore.open(damaged)
    assert.equal(await second.get('a'), undefined)
    await second.close()
  })

  it('a store that another process uses is left alone', async () => {
    const used = join(folder, 'used')
    const first = await LevelCatalogueStore.open(used)
    await first.write(new Map([['a', 'b']]))
    await assert.rejects(LevelCatalogueStore.open(used))
    assert.equal(await first.get('a'), 'b')
    await first.close()
    const later = await LevelCatalogueStore.open(used)
    assert.equal(await later.get('a'), 'b')
    await later.close()
  })
})

describe('the catalogue', () => {
  async function world() {
    const ledger = await MemoryLedger.open(() => '2026-01-01T00:00:00.000Z')
    const record = repositoryRecord('files', { scope: SCOPE, format: 'generic' })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'test' })
    const { state } = ledger
    const blobs = new MemoryBlobs()
    const open = (store: CatalogueStore) => {
      const read: string[] = []
      const catalogue = new Catalogue({
        metadata: state,
        formats: [format],
        store,
        open: (one) => {
          const repository = new RecordedRepository(one, state, blobs)
          const original = repository.package.bind(repository)
          repository.package = (name) => {
            read.push(name)
            return original(name)
          }
          return repository
        },
        onError: (error) => assert.fail(String(error)),
        everyMs: 0,
      })
      state.onChange((change) => catalogue.note(change))
      catalogue.start()
      return { catalogue, read }
    }
    const put = (name: string) =>
      ledger.commit({ scope: SCOPE, steps: [publish(name, '1', [`${name}/file`])], by: 'test' })
    const remove = (name: string) =>
      ledger.commit({ scope: SCOPE, steps: [{ kind: 'remove', package: name, version: '1' }], by: 'test' })
    const release = (name: string, version: string, tags: string[] = []) =>
      ledger.commit({
        scope: SCOPE,
        steps: [publish(name, version, [`${name}/file-${version}`], tags)],
        by: 'test',
      })
    return { ledger, open, put, remove, release, repository: new RecordedRepository(record, state, blobs) }
  }

  async function linesOf({ texts }: Catalogue): Promise<string> {
    let all = ''
    for await (const block of texts.blocks(SCOPE)) all += block
    return all
  }

  async function names({ texts }: Catalogue): Promise<string[]> {
    const found: string[] = []
    for await (const block of texts.blocks(SCOPE))
      found.push(
        ...block
          .split('\n')
          .slice(0, -1)
          .map((line) => readEntry(line).name),
      )
    return found
  }

  it('after a change, the catalogue reads only the changed package', async () => {
    const { open, put, remove } = await world()
    for (const name of ['a', 'b', 'c']) await put(name)
    const { catalogue, read } = open(new MemoryCatalogueStore())
    await catalogue.settled()
    assert.deepEqual(await names(catalogue), ['a', 'b', 'c'])
    assert.equal(catalogue.isComplete, true)
    read.length = 0
    await put('bb')
    await remove('a')
    await catalogue.settled()
    assert.deepEqual(await names(catalogue), ['b', 'bb', 'c'])
    assert.deepEqual(new Set(read), new Set(['a', 'bb']))
  })

  it('after a restart, the catalogue reads only packages that changed in the meantime', async () => {
    const { open, put, remove } = await world()
    const store = new MemoryCatalogueStore()
    for (const name of ['a', 'b', 'c']) await put(name)
    const first = open(store)
    await first.catalogue.settled()
    await first.catalogue.close()
    await put('d')
    await remove('b')
    const second = open(store)
    await second.catalogue.settled()
    assert.deepEqual(await names(second.catalogue), ['a', 'c', 'd'])
    assert.deepEqual(new Set(second.read), new Set(['b', 'd']))
    await second.catalogue.close()
    const third = open(store)
    await third.catalogue.settled()
    assert.deepEqual(third.read, [])
    assert.equal(third.catalogue.isComplete, true)
  })

  it('after a restart, the catalogue compares no repository if only rights have changed since its last update', async () => {
    const { ledger, open, put } = await world()
    const store = new MemoryCatalogueStore()
    const first = open(store)
    await put('a')
    await first.catalogue.settled()
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'token', id: 'x', record: null }],
      by: 'test',
    })
    await first.catalogue.close()
    const listed = mock.method(ledger.state, 'packages')
    const second = open(store)
    await second.catalogue.settled()
    assert.deepEqual([listed.mock.callCount(), second.catalogue.isComplete], [0, true])
    assert.deepEqual(await names(second.catalogue), ['a'])
  })

  it('after an upgrade, the catalogue answers from its earlier entries until it has read all packages again', async () => {
    const { open, put } = await world()
    const store = new MemoryCatalogueStore()
    for (const name of ['a', 'b']) await put(name)
    const before = open(store)
    await before.catalogue.settled()
    await before.catalogue.close()
    const [version, epoch, number] = JSON.parse((await store.get('position')) ?? '')
    await store.write(new Map([['position', JSON.stringify([version - 1, epoch, number])]]))
    const after = open(store)
    assert.deepEqual(await names(after.catalogue), ['a', 'b'])
    assert.equal(after.catalogue.isComplete, false)
    await after.catalogue.settled()
    assert.deepEqual(await names(after.catalogue), ['a', 'b'])
    assert.deepEqual(new Set(after.read), new Set(['a', 'b']))
    assert.equal(after.catalogue.isComplete, true)
  })

  it('a search of a package client is told to try again while the catalogue is being made', async () => {
    const { open, put, repository } = await world()
    await put('leaf')
    const { catalogue } = open(new MemoryCatalogueStore())
    const asker = { mayRead: () => true, signal: new AbortController().signal }
    const search = () => searchForClient(catalogue, repository, { words: ['leaf'] }, asker)
    // The first search runs out of patience at once.
    const settled = mock.method(catalogue, 'settled', async () => undefined)
    await assert.rejects(search(), { kind: 'unavailable', retryAfter: 5 })
    settled.mock.restore()
    assert.equal((await search()).total, 1)
  })

  it('a catalogue made from many packages at once says the same as one that followed each change', async () => {
    const { open, remove, release } = await world()
    const followed = open(new MemoryCatalogueStore())
    await followed.catalogue.settled()
    for (let i = 0; i < 120; i++) {
      await release(`package-${i}`, '1', ['stable'])
      if (i % 3 === 0) await release(`package-${i}`, '2', ['latest'])
      if (i % 5 === 0) await remove(`package-${i}`)
    }
    await followed.catalogue.settled()
    const made = open(new MemoryCatalogueStore())
    await made.catalogue.settled()
    assert.deepEqual(made.read, [], 'no package was read by itself')
    assert.equal(await linesOf(made.catalogue), await linesOf(followed.catalogue))
    assert.equal((await names(made.catalogue)).length, 120 - 16)
  })
})
