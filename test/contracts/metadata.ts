/** The contract of all ledgers and of Metadata on top of them. Run by memory, Postgres, and a node's replica of either. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

export interface Subject {
  ledger: Ledger
  metadata: Metadata
  /** Waits until `metadata` includes everything that the ledger has acknowledged. */
  settle(): Promise<void>
  close(): Promise<void>
}

export function metadataContract(name: string, make: () => Promise<Subject>): void {
  describe(`metadata: ${name}`, () => {
    let subject: Subject
    let counter = 0
    before(async () => {
      subject = await make()
    })
    after(() => subject.close())

    async function repository(settings: Partial<RepositoryRecord> = {}): Promise<RepositoryRecord> {
      const record = repositoryRecord(`repo-${++counter}`, settings)
      await subject.ledger.commit({
        scope: FLEET,
        steps: [{ kind: 'repository', key: record.key, record }],
        by: 'admin',
      })
      return record
    }
    async function commit(record: RepositoryRecord, ...steps: Step[]) {
      const position = await subject.ledger.commit({ scope: record.scope, steps, by: 'ann' })
      await subject.settle()
      return position
    }

    it('a published version can be read with its files, tags and metadata', async () => {
      const record = await repository()
      const position = await commit(record, publish('left', '1.0.0', ['left/-/left-1.0.0.tgz'], ['latest']))
      const { metadata } = subject
      assert.equal(metadata.head.number, position.number)
      assert.equal((await metadata.version(record.scope, 'left', '1.0.0'))?.meta, '{"v":"1.0.0"}')
      assert.deepEqual(await metadata.tags(record.scope, 'left'), { latest: '1.0.0' })
      assert.equal(await metadata.tag(record.scope, 'left', 'latest'), '1.0.0')
      assert.equal(await metadata.tag(record.scope, 'left', 'next'), undefined)
      assert.equal((await metadata.file(record.scope, 'left/-/left-1.0.0.tgz'))?.version, '1.0.0')
      assert.equal(await metadata.stamp(record.scope, 'left'), position.number)
      assert.equal((await metadata.package(record.scope, 'left'))?.versions, 1)
    })

    it('the listing of an upstream replaces the previous one, and storing one of its files does not change it', async () => {
      const record = await repository({ type: 'remote' })
      const { metadata } = subject
      const blob = (text: string) => ({ digest: digestOf(text), size: 5, root: digestOf('root'), hashes: {} })
      assert.equal(await metadata.listing(record.scope, 'far'), undefined)
      await commit(record, { kind: 'listing', package: 'far', blob: blob('one') })
      const { number } = await commit(record, { kind: 'listing', package: 'far', blob: blob('two') })
      assert.deepEqual((await metadata.listing(record.scope, 'far'))?.blob, blob('two'))
      const file: RecordedFile = { path: 'far/-/far-1.0.0.tgz', ...blob('file') }
      await commit(record, { kind: 'hold', package: 'far', version: '1.0.0', file })
      assert.equal(await metadata.stamp(record.scope, 'far'), number)
      assert.equal((await metadata.package(record.scope, 'far'))?.last, number)
      const held = await metadata.file(record.scope, file.path)
      assert.deepEqual([held?.digest, held?.package, held?.version], [file.digest, 'far', '1.0.0'])
      const other: RecordedFile = { ...file, digest: digestOf('other') }
      await assert.rejects(
        commit(record, { kind: 'hold', package: 'far', version: '1.0.0', file: other }),
        isKind('conflict'),
      )
    })

    it('log numbers have no gaps, even after a refused proposal', async () => {
      const record = await repository()
      const first = await commit(record, publish('gap', '1.0.0', ['gap-1']))
      await assert.rejects(commit(record, publish('gap', '1.0.0', ['gap-1'], [], 'other')), isKind('conflict'))
      const second = await commit(record, publish('gap', '2.0.0', ['gap-2']))
      assert.equal(second.number, first.number + 1)
    })

    it('a published path cannot be overwritten with other bytes', async () => {
      const record = await repository()
      await commit(record, publish('a', '1', ['same/path']))
      await assert.rejects(commit(record, publish('b', '1', ['same/path'], [], 'other')), isKind('conflict'))
      assert.equal(await subject.metadata.package(record.scope, 'b'), undefined)
    })

    it('a repository that allows redeploys accepts other bytes under the same path', async () => {
      const record = await repository({ redeploy: true })
      await commit(record, publish('a', '', ['p'], [], 'one'))
      await commit(record, publish('a', '', ['p'], [], 'two'))
      assert.equal((await subject.metadata.file(record.scope, 'p'))?.digest, digestOf('two:p'))
      assert.equal((await subject.metadata.package(record.scope, 'a'))?.versions, 1)
      assert.equal(await subject.ledger.usage(record.scope), 100)
    })

    it("leased names accept only proposals of the lease's node: once, in order, with their original time and author", async () => {
      const record = await repository({ quota: 150 })
      const { metadata } = subject
      const lease = (id: string, prefixes: string[], more: Partial<LeaseRecord> = {}): Step => {
        const until = '2027-01-01T00:00:00.000Z'
        const made = { id, node: 'n1', scope: record.scope, prefixes, createdAt: at(), until, promised: until, ...more }
        return { kind: 'access', subject: 'lease', id, record: made }
      }
      const configure = (step: Step) => subject.ledger.commit({ scope: FLEET, steps: [step], by: 'admin' })
      const mine = `${record.key}-mine`
      await commit(record, publish('acme-old', '1', ['acme-old-1']))
      // If a lease and a publish arrive together, the first one wins.
      const [made, late] = await Promise.allSettled([
        configure(lease(mine, ['acme-', 'tools/'])),
        subject.ledger.commit({ scope: record.scope, steps: [publish('acme-x', '1', ['x'], [], 'late')], by: 'ann' }),
      ])
      assert.equal(made.status, 'fulfilled')
      assert.ok(late.status === 'rejected' && isCode('leased')(late.reason))
      for (const step of [
        publish('acme-', '1', ['p1']),
        publish('tools/a', '', ['tools/a']),
        { kind: 'remove', package: 'acme-old', version: '1' } as const,
        { kind: 'tag', package: 'acme-old', tag: 'latest', version: '1' } as const,
      ])
        await assert.rejects(commit(record, step), isCode('leased'))
      await assert.rejects(configure(lease('other', ['acme-x'])), isCode('leased'))
      await assert.rejects(configure(lease('other', [''])), isCode('leased'))
      await assert.rejects(configure(lease('other', ['b', 'tools/a/b'])), isCode('leased'))
      await configure(lease(`${record.key}-other`, ['acmf']))

      const took = { id: mine, number: 7, at: '2026-01-02T03:04:05.000Z' }
      const back = (step: Step, returned = took) =>
        subject.ledger.commit({ scope: record.scope, steps: [step], by: 'bob', returned })
      await back(publish('acme-x', '1', ['acme-x-1'], ['latest']))
      await subject.settle()
      assert.equal((await metadata.package(record.scope, 'acme-x'))?.created, took.at)
      await assert.rejects(back(publish('acme-x', '1', ['acme-x-1'], ['latest'])), isCode('returned'))
      await assert.rejects(back(publish('acme-x', '0', ['y']), { ...took, number: 6 }), isCode('out_of_order'))
      await assert.rejects(back(publish('b', '1', ['z']), { ...took, number: 8 }), isCode('lease_closed'))
      await assert.rejects(
        back(publish('acme-x', '1', ['acme-x-1'], [], 'o'), { ...took, number: 8 }),
        isKind('conflict'),
      )
      // Proposals that a node has acknowledged are accepted even over quota; new publishes are not.
      await assert.rejects(commit(record, publish('b', '1', ['b-1'])), isKind('over_quota'))

      await configure(lease(mine, ['acme-', 'tools/'], { closed: { at: at(), by: 'node:n1' } }))
      await assert.rejects(back(publish('acme-x', '2', ['w']), { ...took, number: 9 }), isCode('lease_closed'))
      await commit(record, { kind: 'remove', package: 'acme-x', version: '1' })
      await configure(lease('other', ['acme-x']))
    })

    it('of ten concurrent publishes of one version exactly one wins', async () => {
      const record = await repository()
      const tries = Array.from({ length: 10 }, (_, i) =>
        subject.ledger.commit({ scope: record.scope, steps: [publish('race', '1', ['race'], [], `b${i}`)], by: 'x' }),
      )
      const results = await Promise.allSettled(tries)
      assert.equal(results.filter((result) => result.status === 'fulfilled').length, 1)
      for (const result of results) if (result.status === 'rejected') assert.ok(isKind('conflict')(result.reason))
    })

    it('a removed version disappears, its path accepts no other bytes, and a restore brings it back', async () => {
      const record = await repository()
      await commit(record, publish('r', '1', ['r-1']))
      await commit(record, { kind: 'remove', package: 'r', version: '1' })
      assert.equal(await subject.metadata.file(record.scope, 'r-1'), undefined)
      assert.ok(await subject.metadata.removed(record.scope, 'r-1'))
      assert.deepEqual(await subject.metadata.packages(record.scope, { limit: 10 }), [])
      await assert.rejects(commit(record, publish('r', '1', ['r-1'], [], 'other')), isKind('conflict'))
      await assert.rejects(commit(record, publish('r', '2', ['r-1'], [], 'other')), isKind('conflict'))
      await commit(record, { kind: 'restore', package: 'r', version: '1' })
      assert.equal((await subject.metadata.file(record.scope, 'r-1'))?.digest, digestOf('x:r-1'))
      assert.equal((await subject.metadata.package(record.scope, 'r'))?.versions, 1)
    })

    it('a removed version can be published again with the same bytes, and is then listed once, as the newest', async () => {
      const record = await repository()
      const { metadata } = subject
      for (const version of ['1', '2']) await commit(record, publish('back', version, [`back-${version}`]))
      await commit(record, { kind: 'remove', package: 'back', version: '1' })
      await commit(record, publish('back', '1', ['back-1']))
      const seen: string[] = []
      for await (const { version } of metadata.versions(record.scope, 'back')) seen.push(version)
      assert.deepEqual(seen, ['2', '1'])
      assert.equal((await metadata.package(record.scope, 'back'))?.versions, 2)
      assert.equal((await metadata.file(record.scope, 'back-1'))?.digest, digestOf('x:back-1'))
      assert.equal(await metadata.removed(record.scope, 'back-1'), undefined)
      assert.equal(await subject.ledger.usage(record.scope), 200)
      await assert.rejects(commit(record, publish('back', '1', ['back-1'])), isKind('conflict'))
    })

    it('publishing a removed version again does not bring back its old tags and notes', async () => {
      const record = await repository()
      const { metadata } = subject
      const notes: Step = { kind: 'amend', package: 'anew', version: null, meta: '{"owner":"ann"}' }
      const removal: Step = { kind: 'remove', package: 'anew', version: '1' }
      const state = async () => [
        await metadata.tags(record.scope, 'anew'),
        (await metadata.package(record.scope, 'anew'))?.meta,
      ]
      await commit(record, publish('anew', '1', ['anew-1'], ['latest', 'old']), notes)
      await commit(record, removal)
      assert.equal((await metadata.package(record.scope, 'anew'))?.meta, '')
      await commit(record, { kind: 'restore', package: 'anew', version: '1' })
      assert.deepEqual(await state(), [{ latest: '1', old: '1' }, notes.meta])
      await commit(record, removal)
      await commit(record, publish('anew', '1', ['anew-1'], ['latest']))
      assert.deepEqual(await state(), [{ latest: '1' }, ''])
    })

    it('the tags of removed versions are hidden among more than a thousand tagged versions', async () => {
      const record = await repository()
      const versions = Array.from({ length: 1100 }, (_, i) => String(i))
      await commit(record, ...versions.map((version) => publish('wide', version, [], [`v${version}`])))
      const removed = ['0', '500', '999']
      await commit(record, ...removed.map((version): Step => ({ kind: 'remove', package: 'wide', version })))
      const tags = await subject.metadata.tags(record.scope, 'wide')
      assert.deepEqual(
        versions.filter((version) => tags[`v${version}`] !== version),
        removed,
      )
    })

    it('after a removal, a signature may return with other bytes, but the artifact may not', async () => {
      const record = await repository()
      const signed = (artifact: string, signature: string): Step => {
        const [one, two] = [publish('s', '1', ['s-1'], [], artifact), publish('s', '1', ['s-1.sig'], [], signature)]
        assert.ok(one.kind === 'publish' && two.kind === 'publish')
        return { ...one, manifest: { ...one.manifest, files: [...one.manifest.files, ...two.manifest.files] } }
      }
      await commit(record, signed('bytes', 'by ann'))
      await commit(record, { kind: 'remove', package: 's', version: '1' })
      await assert.rejects(commit(record, signed('others', 'by ann')), isCode('path_taken'))
      await commit(record, signed('bytes', 'by bob'))
      assert.equal((await subject.metadata.file(record.scope, 's-1.sig'))?.digest, digestOf('by bob:s-1.sig'))
    })

    it('an immutable tag whose version was removed can be set again', async () => {
      const record = await repository({ immutableTags: ['v*'] })
      await commit(record, publish('fixed', '1', ['fixed-1'], ['v1']), publish('fixed', '2', ['fixed-2']))
      const move: Step = { kind: 'tag', package: 'fixed', tag: 'v1', version: '2' }
      await assert.rejects(commit(record, move), isCode('tag_immutable'))
      await commit(record, { kind: 'remove', package: 'fixed', version: '1' })
      await commit(record, move)
      assert.deepEqual(await subject.metadata.tags(record.scope, 'fixed'), { v1: '2' })
    })

    it('a withdrawn file disappears, its path accepts no other bytes, and the other files of its version stay', async () => {
      const record = await repository()
      await commit(record, publish('w', '1', ['w-1', 'w-2']))
      await commit(record, { kind: 'withdraw', package: 'w', version: '1', path: 'w-1' })
      assert.equal(await subject.metadata.file(record.scope, 'w-1'), undefined)
      assert.ok(await subject.metadata.removed(record.scope, 'w-1'))
      const version = await subject.metadata.version(record.scope, 'w', '1')
      assert.deepEqual(
        version?.files.map(({ path }) => path),
        ['w-2'],
      )
      const other = publish('w', '1', ['w-1'], [], 'other')
      const files = other.kind === 'publish' ? other.manifest.files : []
      await assert.rejects(commit(record, { kind: 'add', package: 'w', version: '1', files }), isKind('conflict'))
      for (const path of ['w-1', 'w-9'])
        await assert.rejects(commit(record, { kind: 'withdraw', package: 'w', version: '1', path }), isKind('missing'))
    })

    it('a proposal is applied completely or not at all', async () => {
      const record = await repository()
      await assert.rejects(
        commit(record, publish('n', '1', ['n-1']), { kind: 'remove', package: 'n', version: 'none' }),
        isKind('missing'),
      )
      assert.equal(await subject.metadata.package(record.scope, 'n'), undefined)
    })

    it('versions are ordered by publication, not by name', async () => {
      const record = await repository()
      for (const version of ['2.0.0', '10.0.0', '1.0.0']) await commit(record, publish('o', version, [`o-${version}`]))
      await commit(record, { kind: 'amend', package: 'o', version: '2.0.0', meta: '{"deprecated":true}' })
      const seen: string[] = []
      for await (const version of subject.metadata.versions(record.scope, 'o')) seen.push(version.version)
      assert.deepEqual(seen, ['2.0.0', '10.0.0', '1.0.0'])
      assert.equal((await subject.metadata.version(record.scope, 'o', '2.0.0'))?.meta, '{"deprecated":true}')
    })

    it('pages of names and paths are in byte order and respect prefix and after', async () => {
      const record = await repository()
      for (const name of ['b', 'a/x', 'a-x', 'a', 'é', 'a/y', 'B'])
        await commit(record, publish(name, '1', [`files/${name}`]))
      const names = async (page: { prefix?: string; after?: string; limit: number }) =>
        (await subject.metadata.packages(record.scope, page)).map((row) => row.name)
      assert.deepEqual(await names({ limit: 10 }), ['B', 'a', 'a-x', 'a/x', 'a/y', 'b', 'é'])
      assert.deepEqual(await names({ limit: 2, after: 'a' }), ['a-x', 'a/x'])
      assert.deepEqual(await names({ limit: 10, prefix: 'a/' }), ['a/x', 'a/y'])
      assert.deepEqual(await names({ limit: 10, prefix: 'a/', after: 'a/x' }), ['a/y'])
      assert.deepEqual(
        (await subject.metadata.files(record.scope, { limit: 10, prefix: 'files/a/' })).map((file) => file.path),
        ['files/a/x', 'files/a/y'],
      )
    })

    it('all versions and tags are listed, of several packages at once and however many there are', async () => {
      const record = await repository()
      const counts = { a: 49, b: 50, c: 51, d: 120 }
      for (const [name, count] of Object.entries(counts))
        await commit(
          record,
          ...Array.from({ length: count }, (_, i) => publish(name, `${i}`, [`${name}/${i}`], [`tag-${i}`])),
        )
      const listed = async (name: string) => {
        const tags = subject.metadata.tags(record.scope, name)
        const versions: string[] = []
        for await (const { version } of subject.metadata.versions(record.scope, name)) versions.push(version)
        return { versions, tags: Object.keys(await tags).length }
      }
      const found = await Promise.all([...Object.keys(counts), 'a', 'none'].map(listed))
      const all = [...Object.values(counts), counts.a, 0]
      const expected = all.map((tags) => ({ versions: Array.from({ length: tags }, (_, i) => `${i}`), tags }))
      assert.deepEqual(found, expected)
    })

    it('versions with entries of megabytes are all listed, though a store reads few of them at once', async () => {
      const record = await repository()
      const [versions, meta] = [['3', '1', '4', '2', '5'], 'x'.repeat(1_100_000)]
      for (const version of versions) {
        const manifest = { package: 'heavy', version, files: [], meta, publishedAt: '2025-01-01T00:00:00.000Z' }
        await commit(record, { kind: 'publish', manifest })
      }
      const found: string[] = []
      for await (const one of subject.metadata.versions(record.scope, 'heavy')) found.push(one.version)
      for await (const one of subject.metadata.allVersions(record.scope)) found.push(one.version)
      assert.deepEqual(found, [...versions, ...versions.toSorted()])
    })

    it('names that differ in capital letters only are found together', async () => {
      const record = await repository()
      for (const name of ['json', 'JSONstream', 'Json', 'jsons'])
        await commit(record, publish(name, '1', [`files/${name}`]))
      const names = async (anyCase: string) =>
        (await subject.metadata.packages(record.scope, { anyCase, limit: 10 })).map((row) => row.name)
      assert.deepEqual(await names('jSON'), ['Json', 'json'])
      assert.deepEqual(await names('jsonStream'), ['JSONstream'])
      assert.deepEqual(await names('jso'), [])
    })

    it('a lost optimistic lock is a conflict', async () => {
      const record = await repository()
      const { number } = await commit(record, publish('l', '1', ['l-1']))
      await commit(record, { kind: 'tag', package: 'l', tag: 'beta', version: '1' })
      const late = subject.ledger.commit({
        scope: record.scope,
        steps: [{ kind: 'tag', package: 'l', tag: 'latest', version: '1' }],
        by: 'x',
        unchanged: { package: 'l', last: number },
      })
      await assert.rejects(late, isKind('conflict'))
    })

    it('a tag can be moved, and is deleted with null', async () => {
      const record = await repository()
      await commit(record, publish('t', '1', ['t-1'], ['latest']), publish('t', '2', ['t-2'], ['latest']))
      assert.deepEqual(await subject.metadata.tags(record.scope, 't'), { latest: '2' })
      await commit(record, { kind: 'tag', package: 't', tag: 'latest', version: null })
      assert.deepEqual(await subject.metadata.tags(record.scope, 't'), {})
    })

    it('of fifty concurrent publishes into a quota with room for one exactly one succeeds', async () => {
      const record = await repository({ quota: 150 })
      const tries = Array.from({ length: 50 }, (_, i) =>
        subject.ledger.commit({ scope: record.scope, steps: [publish(`q${i}`, '1', [`q${i}`])], by: 'x' }),
      )
      const results = await Promise.allSettled(tries)
      assert.equal(results.filter((result) => result.status === 'fulfilled').length, 1)
      assert.equal(await subject.ledger.usage(record.scope), 100)
    })

    it('removing a version frees its share of the quota', async () => {
      const record = await repository({ quota: 150 })
      await commit(record, publish('one', '1', ['one']))
      await commit(record, { kind: 'remove', package: 'one', version: '1' })
      await commit(record, publish('two', '1', ['two']))
      assert.equal(await subject.ledger.usage(record.scope), 100)
    })

    it('access records and configuration take effect at once, and null deletes them', async () => {
      const user = { id: 'u1', name: 'zoe', email: '', admin: false, disabled: false, groups: [], createdAt: at() }
      const before = subject.metadata.configured
      await subject.ledger.commit({
        scope: FLEET,
        steps: [{ kind: 'access', subject: 'user', id: 'u1', record: user }],
        by: 'admin',
      })
      await subject.settle()
      assert.equal(subject.metadata.access('user', 'u1')?.name, 'zoe')
      assert.ok(subject.metadata.configured > before)
      await subject.ledger.commit({
        scope: FLEET,
        steps: [{ kind: 'access', subject: 'user', id: 'u1', record: null }],
        by: 'admin',
      })
      await subject.settle()
      assert.equal(subject.metadata.access('user', 'u1'), undefined)
    })

    it('a log-in leaves decisions based on the configuration valid, a log-out does not', async () => {
      const token = { id: 't1', user: 'zoe', name: '', hash: 'h', scopes: [], use: 'session' as const, createdAt: at() }
      const record = async (kept: typeof token | null) => {
        await subject.ledger.commit({
          scope: FLEET,
          steps: [{ kind: 'access', subject: 'token', id: 't1', record: kept }],
          by: 'zoe',
        })
        await subject.settle()
        return subject.metadata.configured
      }
      const before = subject.metadata.configured
      assert.equal(await record(token), before)
      assert.equal(subject.metadata.access('token', 't1')?.user, 'zoe')
      assert.ok((await record(token)) > before)
      assert.ok((await record(null)) > before + 1)
    })
  })
}

export function repositoryRecord(key: string, settings: Partial<RepositoryRecord> = {}): RepositoryRecord {
  return {
    scope: `${key}~test`,
    key,
    name: key,
    format: 'generic',
    type: 'local',
    public: true,
    redeploy: false,
    description: '',
    members: [],
    createdAt: at(),
    ...settings,
  }
}

/** Each file has 100 bytes, and a digest derived from `bytes` and its path. */
export function publish(name: string, version: string, paths: string[], tags: string[] = [], bytes = 'x'): Step {
  const files = paths.map(
    (path): RecordedFile => ({
      path,
      digest: digestOf(`${bytes}:${path}`),
      size: 100,
      root: digestOf('root'),
      hashes: {},
    }),
  )
  return {
    kind: 'publish',
    manifest: { package: name, version, files, meta: JSON.stringify({ v: version }), publishedAt: at() },
    tags,
  }
}

export function digestOf(text: string): Digest {
  return Buffer.from(text).toString('hex').padEnd(64, '0').slice(0, 64) as Digest
}

function at(): string {
  return '2026-01-01T00:00:00.000Z'
}

function isCode(code: string): (error: unknown) => boolean {
  return (error) => error instanceof RegistryError && error.code === code
}

function isKind(kind: string): (error: unknown) => boolean {
  return (error) => error instanceof RegistryError && error.kind === kind
}
