/** Brings repositories back from a backup into a running registry: a real database, ledger and content store, without processes. */

import assert from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtemp, rename, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { SealedBackup } from '../../../primary/backups/contents/sealed-backup.js'
import { addBackup } from '../../../primary/backups/create.js'
import { restoreRepository } from '../../../primary/backups/repository/restore.js'
import { manifestPath, rowsPath, Vault } from '../../../primary/backups/vault.js'
import { verifyBackup } from '../../../primary/backups/verify.js'
import { loadKeys } from '../../../primary/database/log/keys.js'
import { PostgresLedger } from '../../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../../primary/database/postgres/rows.js'
import { DECLARED } from '../../../primary/features.js'
import { Repositories } from '../../../primary/packages/repositories/repositories.js'
import { versionFiles } from '../../../primary/packages/repositories/version-files.js'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { VersionReview } from '../../../protocol/contract/records/packages.js'
import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import {
  newRecoveryKey,
  parseRecoveryKey,
  publicHalves,
  type RecoveryKey,
} from '../../../protocol/contract/recovery/key.js'
import { Gate } from '../../../protocol/registry/access/gate.js'
import { hasReviews } from '../../../protocol/registry/rules/review.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { markOf } from '../../../protocol/stores/metadata/review-mark.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { type TestDatabase, testDatabase } from '../../support/postgres.js'
import { damageBlob } from '../../support/stored-blobs.js'

const NOW = '2026-12-22T12:00:00.000Z'
const recovery = parseRecoveryKey(newRecoveryKey(randomBytes(32)))

describe('a repository in a backup', () => {
  let dir: string
  let database: TestDatabase
  let state: MetadataState
  let ledger: PostgresLedger
  let blobs: DiskBlobs
  let repositories: Repositories
  const refused: string[] = []

  const commit = (key: string, ...steps: Step[]) =>
    ledger.commit({ scope: state.repository(key)?.scope ?? assert.fail(), steps, by: 'alice' })
  const publish = async (key: string, name: string, version: string, text: string): Promise<Digest> => {
    const stored = await blobs.write(singleChunk(Buffer.from(text)), { limit: 1000 })
    const files = [{ path: `${name}/${version}`, ...stored }]
    const manifest = { package: name, version, files, meta: `"${version}"`, publishedAt: NOW }
    await commit(key, { kind: 'publish', manifest, tags: ['latest'] })
    return stored.digest
  }
  const backUp = async () =>
    addBackup(await Vault.open(join(dir, 'place'), []), {
      declared: DECLARED,
      settings: { data: dir },
      database: database.url,
      version: '1',
      isFull: false,
      now: () => new Date(),
      onProgress: () => undefined,
    })
  const restore = async (key: string, more: { as?: string; target?: { number: number } | { time: string } } = {}) => {
    const vault = await Vault.open(join(dir, 'place'), [])
    const backup = await vault.choose(undefined)
    refused.length = 0
    return await restoreRepository(
      {
        declared: DECLARED,
        pool: database.pool,
        rows: new PostgresRows(database.pool),
        metadata: state,
        ledger,
        blobs,
        pieceRequests: { fetch: async () => undefined, retry: () => undefined },
        repositories,
        openSingle: () => assert.fail('nothing is signed'),
      },
      {
        backup,
        contents: new SealedBackup(vault, backup, recovery),
        key,
        as: more.as,
        target: more.target,
        by: 'alice',
        signal: new AbortController().signal,
        onProgress: () => undefined,
        onRefused: (sentence) => refused.push(sentence),
      },
    )
  }
  /** Versions with their texts, tags and note of a package. */
  const contents = async (key: string, name: string) => {
    const scope = state.repository(key)?.scope ?? assert.fail()
    const found: [string, string][] = []
    for await (const { version, files } of state.versions(scope, name)) {
      const [file] = files
      assert.ok(file && !('offered' in file))
      found.push([version, (await collect(blobs.unverified(file.digest))).toString()])
    }
    return { versions: found, tags: await state.tags(scope, name), note: (await state.package(scope, name))?.meta }
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-repository-'))
    database = await testDatabase()
    await loadKeys(join(dir, 'keys'), new Date())
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date().toISOString())
    blobs = new DiskBlobs(join(dir, 'store'))
    await blobs.start()
    repositories = new Repositories({ metadata: state, ledger, formats: ['npm'], types: ['local', 'virtual'] })
    const record = { id: 'key' as const, ...publicHalves(recovery), createdAt: NOW }
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'recovery', id: 'key', record }], by: 'x' })
    await repositories.create({ key: 'tools', format: 'npm', type: 'local', description: 'ours' }, 'alice')
    for (const version of ['1', '2', '3']) await publish('tools', 'saw', version, `saw ${version}`)
    await commit('tools', { kind: 'amend', package: 'saw', version: null, meta: '"sharp"' })
  })
  after(async () => {
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const whole = {
    versions: [
      ['1', 'saw 1'],
      ['2', 'saw 2'],
      ['3', 'saw 3'],
    ],
    tags: { latest: '3' },
    note: '"sharp"',
  }

  it('a restored repository has its removed versions, tags and notes again, and keeps later publishes', async () => {
    await backUp()
    await commit('tools', { kind: 'remove', package: 'saw', version: '3' })
    await commit('tools', { kind: 'amend', package: 'saw', version: null, meta: '"blunt"' })
    await publish('tools', 'axe', '1', 'axe 1')
    const { created, versions, restored } = await restore('tools')
    assert.deepEqual([created, versions, restored, refused], [false, 3, 1, []])
    assert.deepEqual(await contents('tools', 'saw'), whole)
    assert.deepEqual((await contents('tools', 'axe')).versions, [['1', 'axe 1']])
    assert.equal((await restore('tools')).restored, 0)
  })

  it('a file that joined its version later keeps its date in a restored copy', async () => {
    const { scope } = await repositories.create({ key: 'grown', format: 'npm', type: 'local' }, 'alice')
    await publish('grown', 'saw', '1', 'handle')
    const files = [{ path: 'saw/1.blade', ...(await blobs.write(singleChunk(Buffer.from('blade')), { limit: 9 })) }]
    await commit('grown', { kind: 'add', package: 'saw', version: '1', files })
    await backUp()
    await restore('grown', { as: 'grown-copy' })
    const dates = async (scope = '') => {
      const version = (await state.version(scope, 'saw', '1')) ?? assert.fail()
      const holder = { repository: { scope, type: 'local' as const }, format: {} }
      const [found] = await versionFiles({ pool: database.pool, metadata: state }, holder, [version])
      return found?.stored.map(({ addedAt }) => addedAt)
    }
    assert.equal(new Set(await dates(scope)).size, 2)
    assert.deepEqual(await dates(state.repository('grown-copy')?.scope), await dates(scope))
  })

  it('a restore replaces damaged and missing files of versions that are still listed', async () => {
    await repositories.create({ key: 'worn', format: 'npm', type: 'local' }, 'alice')
    const [damaged, missing] = [
      await publish('worn', 'file', '1', 'file 1'),
      await publish('worn', 'file', '2', 'file 2'),
    ]
    await publish('worn', 'file', '3', 'file 3')
    const intact = await contents('worn', 'file')
    await backUp()
    await damageBlob(join(dir, 'store'), damaged)
    await blobs.delete(missing)
    assert.deepEqual([(await restore('worn')).restored, refused], [2, []])
    assert.deepEqual(await contents('worn', 'file'), intact)
  })

  it('a removed repository is restored, even if its bytes are gone and a later backup exists', async () => {
    await backUp()
    await repositories.remove('tools', 'alice')
    await backUp()
    for await (const { digest } of blobs.list()) await blobs.delete(digest)
    const { created, restored } = await restore('tools')
    assert.deepEqual([created, restored, refused], [true, 4, []])
    assert.deepEqual(await contents('tools', 'saw'), whole)
    assert.equal(state.repository('tools')?.description, 'ours')
  })

  it('a removed repository comes back with the paths and names of its removed files reserved', async () => {
    await repositories.create({ key: 'used', format: 'npm', type: 'local' }, 'alice')
    await publish('used', 'gone', '1', 'the first bytes')
    await commit('used', { kind: 'remove', package: 'gone', version: '1' })
    await backUp()
    await repositories.remove('used', 'alice')
    await restore('used')
    const scope = state.repository('used')?.scope ?? assert.fail()
    assert.deepEqual([await state.files(scope, { limit: 10 }), await ledger.usage(scope)], [[], 0])
    assert.equal((await state.package(scope, 'gone'))?.versions, 0)
    await assert.rejects(publish('used', 'gone', '1', 'other bytes'), { code: 'path_taken' })
    await publish('used', 'gone', '1', 'the first bytes')
    await restore('used')
    assert.ok(await state.file(scope, 'gone/1'))
  })

  it('a restore keeps bytes that garbage collection was about to delete', async () => {
    await repositories.remove('tools', 'alice')
    const beforeMs = Date.now()
    // Times of files may be a few milliseconds behind.
    while (Date.now() < beforeMs + 20);
    await restore('tools')
    const scope = state.repository('tools')?.scope ?? assert.fail()
    for (const { digest } of await state.files(scope, { limit: 10 }))
      assert.equal(await blobs.delete(digest, beforeMs), false)
  })

  it('a repository is copied beside the current one, as it was at an earlier log position or time', async () => {
    const number = state.head.number
    const time = new Date().toISOString()
    // The next change has a later time.
    while (new Date().toISOString() === time);
    await commit('tools', { kind: 'remove', package: 'saw', version: '1' })
    await backUp()
    for (const [as, target] of [
      ['by-number', { number }],
      ['by-time', { time }],
    ] as const) {
      await restore('tools', { as, target })
      assert.deepEqual(await contents(as, 'saw'), whole)
    }
    assert.equal((await contents('tools', 'saw')).versions.length, 2)
    await assert.rejects(restore('tools', { as: 'by-time' }), { kind: 'conflict' })
    await assert.rejects(restore('never'), { kind: 'missing' })
  })

  it('a copy of a repository knows which images a tag has named before', async () => {
    for (const digest of ['sha256:a', 'sha256:b']) await publish('tools', 'image', digest, digest)
    await backUp()
    await restore('tools', { as: 'images' })
    const earlier = await state.version(state.repository('images')?.scope ?? '', 'image', 'sha256:a')
    assert.equal(earlier?.formerTags?.[0]?.tag, 'latest')
  })

  it('a restore leaves paths alone that the repository does not allow to replace, and reports them', async () => {
    const record = state.repository('tools') ?? assert.fail()
    await repositories.remove('tools', 'alice')
    await repositories.recreate({ record, grants: [] }, 'tools', 'alice')
    await publish('tools', 'saw', '2', 'another saw')
    const report = await restore('tools')
    assert.equal(report.refused, 1)
    assert.match(refused.join(), /saw@2 is already published/)
    assert.deepEqual(
      (await contents('tools', 'saw')).versions.map(([, text]) => text),
      ['another saw', 'saw 3'],
    )
  })

  /** Whether bob, and a visitor without credentials, can read a file of the repository. */
  const readers = (key: string, path = 'saw/1') => {
    const gate = new Gate(state, { verify: async () => false })
    const bob = { name: 'bob', user: state.access('user', 'bob'), token: undefined }
    const record = state.repository(key) ?? assert.fail()
    return [bob, gate.anonymous].map((who) => gate.decide(who, 'read', record, path).allowed)
  }
  const grant = async (subject: string, repository: string, more: Partial<GrantRecord> = {}) => {
    const id = randomUUID()
    const record = { id, subject: { kind: 'user' as const, name: subject }, repository, path: '', actions: [], ...more }
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'grant', id, record }], by: 'alice' })
    return async () => {
      await ledger.commit({
        scope: FLEET,
        steps: [{ kind: 'access', subject: 'grant', id, record: null }],
        by: 'alice',
      })
    }
  }
  const deny: Partial<GrantRecord> = { effect: 'deny', denied: ['read'] }

  it('whoever was shut out of a repository stays so after its removal and restore, and is shut out of a copy', async () => {
    const record = { id: 'bob', name: 'bob', email: '', admin: false, disabled: false, groups: [], createdAt: NOW }
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'user', id: 'bob', record }], by: 'alice' })
    await grant('bob', '*', { role: 'reader' })
    await repositories.create({ key: 'safe', format: 'npm', type: 'local' }, 'alice')
    await publish('safe', 'saw', '1', 'a secret saw')
    await publish('safe', 'axe', '1', 'an axe')
    await grant('bob', 'safe', { ...deny, except: ['axe'] })
    const isShutOut = (key: string) => assert.deepEqual([readers(key)[0], readers(key, 'axe/1')[0]], [false, true], key)
    isShutOut('safe')
    await backUp()
    await restore('safe', { as: 'copy' })
    isShutOut('copy')
    await repositories.remove('safe', 'alice')
    await restore('safe', { as: 'other' })
    isShutOut('other')
    await restore('safe')
    isShutOut('safe')
    assert.equal(state.accessAll('grant').filter(({ repository }) => repository === 'safe').length, 1)
    // A restore of everything may have gone back to before the repository: then only the backup knows.
    await repositories.remove('safe', 'alice')
    await database.pool.query("delete from record where kind = 'repository' and name = 'safe'")
    await restore('safe')
    isShutOut('safe')
  })

  it('a restored repository is public only if it was public when it was removed', async () => {
    await repositories.create({ key: 'open', format: 'npm', type: 'local', public: true }, 'alice')
    await publish('open', 'saw', '1', 'a saw for everybody')
    await backUp()
    assert.equal((await restore('open', { as: 'open-copy' })).isPublic, false)
    await repositories.remove('open', 'alice')
    assert.equal((await restore('open')).isPublic, true)
    await repositories.update('open', { public: false }, 'alice')
    await repositories.remove('open', 'alice')
    assert.equal((await restore('open')).isPublic, false)
    assert.deepEqual(readers('open'), [true, false])
  })

  it('private contents are not restored into what others can read by now', async () => {
    const refuses = (more: { as?: string }, message: RegExp) =>
      assert.rejects(restore('safe', more), { kind: 'conflict', message })
    await repositories.update('safe', { public: true }, 'alice')
    await refuses({}, /safe is public now, and was private then/)
    await repositories.remove('safe', 'alice')
    await repositories.create({ key: 'safe', format: 'npm', type: 'local', public: true }, 'bob')
    await refuses({}, /Another repository has the key safe now: restore this one under a new key, with --as/)
    await repositories.remove('safe', 'alice')
    const undo = [
      await grant('anonymous', 'safe', { role: 'reader' }),
      await grant('anonymous', 'pub-*', { role: 'reader' }),
    ]
    await refuses({}, /gives user anonymous rights on safe/)
    await refuses({ as: 'pub-safe' }, /gives user anonymous rights on pub-safe/)
    for (const end of undo) await end()
    assert.equal((await restore('safe', { as: 'pub-safe' })).isPublic, false)
    assert.deepEqual(readers('pub-safe'), [false, false])
  })

  it('a backup that is damaged, incomplete or sealed to another key is refused before anything is restored', async () => {
    const place = join(dir, 'place')
    const vault = await Vault.open(place, [])
    const backup = await vault.choose(undefined)
    const verify = async (more: { recovery?: RecoveryKey } = {}) =>
      (await verifyBackup(vault, backup, { ...more, onProgress: () => undefined })).damaged
    assert.deepEqual(await verify({ recovery }), [])
    const other = parseRecoveryKey(newRecoveryKey(randomBytes(32)))
    await assert.rejects(verify({ recovery: other }), { kind: 'forbidden', code: 'sealed_to_another' })
    const { key, keys } = backup.manifest
    await rename(join(place, rowsPath(key, keys)), join(place, 'away'))
    assert.deepEqual(await verify(), [rowsPath(key, keys)])
    await rename(join(place, 'away'), join(place, rowsPath(key, keys)))
    await truncate(join(place, manifestPath(backup.id)), 1000)
    await assert.rejects(vault.backup(backup.id), { kind: 'corrupt' })
  })

  it('a version that was held in the backup is held in the restored repository', async () => {
    await repositories.create(
      { key: 'waiting', format: 'npm', type: 'local', rules: { ...NO_RULES, holdsNew: true } },
      'alice',
    )
    await publish('waiting', 'saw', '1', 'a new saw')
    const review: VersionReview = { state: 'held', reasons: [{ reason: 'new' }], since: NOW, by: 'alice', arrived: [] }
    await commit('waiting', { kind: 'add', package: 'saw', version: '1', files: [markOf(review)] })
    await backUp()
    await restore('waiting', { as: 'still-waiting' })
    const record = state.repository('still-waiting') ?? assert.fail()
    assert.ok(hasReviews(record))
    assert.deepEqual((await state.version(record.scope, 'saw', '1'))?.review, review)
    assert.equal((await restore('waiting')).restored, 0)
  })
})
