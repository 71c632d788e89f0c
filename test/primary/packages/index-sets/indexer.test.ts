/** Index sets of a made-up format: a list for each letter, and a document that names the lists. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { Indexer } from '../../../../primary/packages/index-sets/indexer.js'
import { packagesOf, proposedMember } from '../../../../primary/packages/index-sets/packages.js'
import { RepositoryIndex } from '../../../../primary/packages/index-sets/repository-index.js'
import { FLEET, type Step } from '../../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import type { IndexSetSupport } from '../../../../protocol/format/index-set.js'
import { HostedRepository } from '../../../../protocol/registry/kinds/hosted.js'
import { collect } from '../../../../protocol/runtime/chunks.js'
import type { Metadata } from '../../../../protocol/stores/metadata/metadata.js'
import { MemoryBlobs } from '../../../support/memory-blobs.js'
import { MemoryLedger } from '../../../support/memory-ledger.js'

const support: IndexSetSupport = {
  lists: () => ['lists/a.gz'],
  entries: (versions) =>
    versions.map(({ package: name, version }) => ({ list: `lists/${name[0]}.gz`, content: `${name} ${version}\n` })),
  setOf: () => 'lists/',
  files: (lists, { at, signer }) => [
    { path: 'lists/all', content: `${at}\n${lists.map(({ path, entries }) => `${path} ${entries}\n`).join('')}` },
    { path: 'lists/key', content: signer.publicKey },
    ...lists.flatMap(({ path, blob }) => [
      { path, content: blob },
      { path: `lists/by-digest/${blob.digest}`, content: blob, isNamedByDigest: true },
    ]),
  ],
}
const record: RepositoryRecord = {
  scope: 'scope',
  key: 'made-up',
  name: 'made-up',
  format: 'made-up',
  type: 'local',
  public: true,
  redeploy: false,
  description: '',
  members: [],
  createdAt: '2026-01-01T00:00:00.000Z',
}
const signer = {
  publicKey: 'key',
  publicKeys: ['key'],
  publicKeyBytes: new Uint8Array(),
  clearSign: String,
  pemKeys: () => [],
  sign: String,
}

describe('the indexes of a repository', () => {
  it('exist before the first package, follow each change, and keep a list that has lost its last entry', async () => {
    const { index, publish, remove, read, list } = await world()
    await index.build([])
    assert.match(await read('lists/all'), /Z\nlists\/a\.gz 0\n$/)
    await publish('ab', '1', 'ab', '2', 'ba', '1')
    await index.build(['ab', 'ba'])
    assert.match(await read('lists/all'), /Z\nlists\/a\.gz 2\nlists\/b\.gz 1\n$/)
    assert.equal(await list('lists/a.gz'), 'ab 1\nab 2\n')
    await remove('ba', '1')
    await index.build(['ba'])
    assert.match(await read('lists/all'), /lists\/b\.gz 0\n$/)
    assert.equal(await list('lists/b.gz'), '')
  })

  it('are dated again after they were built while the clock was ahead', async () => {
    let time = '2036-01-01T00:00:00.000Z'
    const { index, open, read } = await world({}, () => time)
    await index.build([])
    time = '2026-01-01T00:00:00.000Z'
    await open().build([])
    assert.match(await read('lists/all'), /2026-01-01T00:00:00/)
  })

  it('forget what was proposed with a change that the ledger refuses', async () => {
    const [{ index, publish, read, list }, proposed] = [await world(), await world()]
    await publish('ab', '1')
    await proposed.publish('ab', '2', 'ba', '1')
    const refused = index.propose(['ab', 'ba'], proposed.ledger.state, async (sets) => {
      throw new Error(`refused with ${JSON.stringify(sets).includes('lists/b.gz') ? 'the new' : 'no new'} list`)
    })
    await assert.rejects(refused, /refused with the new list/)
    await index.build([])
    assert.match(await read('lists/all'), /Z\nlists\/a\.gz 1\n$/)
    assert.equal(await list('lists/a.gz'), 'ab 1\n')
  })

  it('never have the same second in two generations, so that a question for changes since a second has one answer', async () => {
    const { index, publish, file } = await world()
    const seconds = new Set<string>()
    for (let version = 0; version < 5; version++) {
      await publish('ab', String(version))
      await index.build(['ab'])
      seconds.add(new Date((await file('lists/all'))?.publishedAt ?? 0).toUTCString())
    }
    assert.equal(seconds.size, 5)
  })

  it('replace files by name at once, while those named by their digests stay readable', async () => {
    const { index, publish, file } = await world()
    await publish('ab', '1')
    await index.build([])
    const before = await file('lists/a.gz')
    await publish('ab', '2')
    await index.build(['ab'])
    assert.notEqual((await file('lists/a.gz'))?.digest, before?.digest)
    assert.equal((await file(`lists/by-digest/${before?.digest}`))?.digest, before?.digest)
    for (let version = 3; version < 40; version++) {
      await publish('ab', String(version))
      await index.build(['ab'])
    }
    assert.equal(await file(`lists/by-digest/${before?.digest}`), undefined)
  })

  it('the files of one index set always agree', async () => {
    const { index, ledger, publish, remove, file, read, list } = await world()
    const commit = ledger.commit.bind(ledger)
    const generations = new Set<string>()
    ledger.commit = async (proposal) => {
      const position = await commit(proposal)
      const document = (await file('lists/all')) ? await read('lists/all') : ''
      for (const [, path = '', entries] of document.matchAll(/^(lists\/\S+) (\d+)$/gm))
        assert.equal((await list(path)).split('\n').length - 1, Number(entries), path)
      generations.add(document)
      return position
    }
    for (const [name, version] of [
      ['ab', '1'],
      ['ba', '1'],
      ['ab', '2'],
    ] as const) {
      await publish(name, version)
      await index.build([name])
    }
    await remove('ba', '1')
    await index.build(['ba'])
    assert.equal(generations.size, 5)
  })

  it('are not recorded again after a restart, and lose what was removed meanwhile', async () => {
    const { index, publish, remove, read, open, ledger } = await world()
    await publish('ab', '1', 'ba', '1')
    await index.build([])
    const { number } = ledger.state.head
    await open().build([])
    assert.equal(ledger.state.head.number, number)
    await remove('ba', '1')
    await open().build([])
    assert.match(await read('lists/all'), /Z\nlists\/a\.gz 1\nlists\/b\.gz 0\n$/)
  })

  it('are no packages, and do not count towards the quota', async () => {
    const { index, publish, ledger } = await world({ quota: 30 })
    await publish('ab', '1')
    await index.build([])
    assert.deepEqual(
      (await ledger.state.packages(record.scope, { limit: 10 })).map(({ name }) => name),
      ['ab'],
    )
    assert.equal(await ledger.usage(record.scope), 4)
  })
})

const A_MINUTE = 60_000

describe('the indexer', () => {
  const indexerOf = (build: (changed: Iterable<string>) => Promise<void>, everyMs = 20, errors: unknown[] = []) =>
    new Indexer({
      open: () => ({ build, include: async () => true, propose: (_names, _records, commit) => commit([]), bytes: 0 }),
      repositories: () => [record],
      covering: () => [record],
      merging: () => [],
      onError: (error) => void errors.push(error),
      everyMs,
    })
  const changed = (name: string) => ({ ...tagged(name), scope: record.scope, at: '', by: '' })

  it('builds once for changes that come together, and lacks none', async () => {
    const builds: string[][] = []
    const indexer = indexerOf(async (names) => void builds.push([...names]))
    indexer.start()
    for (let i = 0; i < 100; i++) indexer.note(changed(`p${i}`))
    await indexer.settled()
    assert.equal(new Set(builds.flat()).size, 100)
    assert.ok(builds.length <= 3, `${builds.length} builds`)
    await indexer.close()
  })

  it('a client waits for the build that lists its change, and for no pause between builds', async () => {
    const builds: string[][] = []
    const indexer = indexerOf(async (names) => {
      await setImmediate()
      builds.push([...names])
    }, A_MINUTE)
    indexer.note(changed('first'))
    await indexer.built(record.scope)
    assert.deepEqual(builds, [['first']])
    indexer.note(changed('second'))
    await indexer.built(record.scope)
    assert.equal(builds.length, 1)
    await indexer.close()
  })

  it('a reader waits for the build that is due, which all changes before it share', async () => {
    const builds: string[][] = []
    const indexer = indexerOf(async (names) => void builds.push([...names]))
    indexer.note(changed('first'))
    await indexer.built(record.scope)
    assert.equal(indexer.isBehind(record), false)
    for (const name of ['second', 'third']) indexer.note(changed(name))
    assert.equal(indexer.isBehind(record), true)
    assert.equal(await indexer.listed(record), true)
    assert.deepEqual(builds, [['first'], ['second', 'third']])
    await indexer.close()
  })

  it('a reader does not wait for the repetition of a build that has failed', async () => {
    const errors: unknown[] = []
    const indexer = indexerOf(() => Promise.reject(new Error('the disk is full')), 20, errors)
    indexer.note(changed('first'))
    assert.deepEqual([await indexer.listed(record), await indexer.listed(record), errors.length], [false, false, 1])
    await indexer.close()
  })

  it('builds for a new configuration although the builds for the previous one keep failing', async () => {
    const built: string[] = []
    const mended = { ...record, description: 'mended' }
    let current = record
    const indexer = new Indexer({
      open: (opened) => ({
        build: async () =>
          void (opened === mended ? built.push(opened.description) : assert.fail('the upstream is down')),
        include: () => assert.fail(),
        propose: () => assert.fail(),
        bytes: 0,
      }),
      repositories: () => [current],
      covering: () => [current],
      merging: () => [],
      onError: () => undefined,
      everyMs: 0,
    })
    indexer.start()
    assert.equal(await indexer.listed(record), false)
    current = mended
    indexer.start()
    assert.equal(await indexer.listed(mended), true)
    assert.deepEqual(built, ['mended'])
    await indexer.close()
  })

  it('ignores changes to the index sets themselves', async () => {
    const builds: string[][] = []
    const indexer = indexerOf(async (names) => void builds.push([...names]))
    indexer.note(changed('lists/'))
    await indexer.settled()
    assert.deepEqual(builds, [])
  })

  it('repeats a build that failed, with everything that has changed since', async () => {
    const builds: string[][] = []
    const errors: unknown[] = []
    const indexer = indexerOf(
      async (names) => {
        builds.push([...names])
        if (builds.length === 1) throw new Error('the disk is full')
      },
      undefined,
      errors,
    )
    indexer.note(changed('first'))
    indexer.note(changed('second'))
    await indexer.settled()
    assert.equal(errors.length, 1)
    assert.deepEqual(builds.at(-1)?.sort(), ['first', 'second'])
  })
})

function tagged(name: string): Step {
  return { kind: 'tag', package: name, tag: 'latest', version: null }
}

async function world(more: Partial<RepositoryRecord> = {}, now = () => new Date().toISOString()) {
  const ledger = await MemoryLedger.open()
  const blobs = new MemoryBlobs()
  const own = { ...record, ...more }
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: own.key, record: own }], by: 'test' })
  const parts = { blobs, ledger, now, maxUploadBytes: 1e9, restoreMs: 0 }
  const repository = new HostedRepository(own, ledger.state, parts)
  const members = [{ record: own, repository }]
  const packages = packagesOf(own, { metadata: ledger.state, members, merges: () => false })
  const signing = {
    keys: async () => ({ fingerprints: ['key'], signer: () => signer }),
    metadata: ledger.state,
    blobs,
    ledger,
    now,
  }
  const packagesIn = (metadata: Metadata) =>
    packagesOf(own, {
      metadata,
      members: members.map((one) => proposedMember(one, metadata, blobs)),
      merges: () => false,
    })
  const open = () => new RepositoryIndex({ record: own, support, packages, packagesIn, ...signing })
  const read = async (path: string) => {
    const file = await repository.file(path)
    assert.ok(file, path)
    return Buffer.from(await collect((await repository.open(file)).read()))
  }
  return {
    ledger,
    open,
    index: open(),
    file: (path: string) => repository.file(path),
    read: async (path: string) => String(await read(path)),
    list: async (path: string) => String(gunzipSync(await read(path))),
    publish: async (...pairs: string[]) => {
      for (let i = 0; i < pairs.length; i += 2) {
        const [name = '', version = ''] = pairs.slice(i)
        const blob = await blobs.write(once(`${name}-${version}`), { limit: 100 })
        const files = [{ path: `pool/${name}-${version}`, ...blob }]
        const manifest = { package: name, version, files, meta: '{}', publishedAt: now() }
        await ledger.commit({ scope: own.scope, steps: [{ kind: 'publish', manifest }], by: 'test' })
      }
    },
    remove: (name: string, version: string) =>
      ledger.commit({ scope: own.scope, steps: [{ kind: 'remove', package: name, version }], by: 'test' }),
  }
}

async function* once(text: string): AsyncGenerator<Uint8Array, void, undefined> {
  yield Buffer.from(text)
}
