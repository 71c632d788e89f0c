/**
 * A restore in place that is killed (`kill -9`) at each of its steps leaves the old state or the new one, complete, and can be repeated. The
 * steps are those that the program names.
 */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { addBackup } from '../../primary/backups/create.js'
import { Vault } from '../../primary/backups/vault.js'
import { DECLARED } from '../../primary/features.js'
import { openStorage, type PrimaryStorage } from '../../primary/storage/open.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { newRecoveryKey, parseRecoveryKey, publicHalves } from '../../protocol/contract/recovery/key.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RESTORE_STEPS } from '../../protocol/runtime/failpoint.js'
import { Lifetime } from '../../protocol/runtime/lifetime.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { contentsOf } from '../support/database-contents.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { damageBlob, isStored, storedBytes } from '../support/stored-blobs.js'

const ARMED = new URL('../support/armed.js', import.meta.url).href
const RESTORING = fileURLToPath(new URL('../support/restoring.js', import.meta.url))
/** They begin anew with each restore. */
const CHANGING = /^(epoch|checkpoint|head)$/
const now = () => new Date().toISOString()

describe('a restore in place', () => {
  let dir: string
  let database: TestDatabase
  let settings: PrimarySettings
  let key: string
  let old: Map<string, string>
  const digests: Digest[] = []

  /** Runs as the primary does, with nobody to serve. */
  const withStorage = async (use: (storage: PrimaryStorage) => Promise<void>) => {
    const log = logger('primary', 'silent')
    const life = new Lifetime(() => undefined)
    try {
      await life.begin(async () =>
        use(await openStorage(settings, packageRoot(), { declared: DECLARED, log, life, now, role: undefined })),
      )
    } finally {
      await life.close()
    }
  }
  const publish = async ({ blobs, ledger }: PrimaryStorage, name: string): Promise<Digest> => {
    const stored = await blobs.write(singleChunk(randomBytes(100_000)), { limit: 1e6 })
    const manifest = { package: name, version: '', files: [{ path: name, ...stored }], meta: '', publishedAt: now() }
    await ledger.commit({ scope: repositoryRecord('files').scope, steps: [{ kind: 'publish', manifest }], by: 'x' })
    return stored.digest
  }
  const restore = async (step: string) => {
    const child = spawn(process.execPath, ['--import', ARMED, RESTORING, JSON.stringify(settings), dir], {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, CAIRN_RECOVERY: key, CAIRN_FAILPOINT: step === '' ? '' : `${step}:crash` },
    })
    return (await once(child, 'exit')) as [number | null, string | null]
  }
  const contents = async () => new Map([...(await contentsOf(database.url))].filter(([table]) => !CHANGING.test(table)))
  const paths = async () => {
    const { rows } = await database.pool.query<{ name: string }>(
      "select name from record where kind = 'file' and until is null order by 1",
    )
    return rows.map(({ name }) => name)
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-interrupted-'))
    database = await testDatabase()
    const storage = { place: 'disk', allow: [], cacheBytes: 1e9, redirects: false }
    settings = {
      data: join(dir, 'data'),
      databaseUrl: database.url,
      storage,
      reverifySeconds: 3600,
    } as unknown as PrimarySettings
    await withStorage(async (opened) => {
      const { ledger, keys, pool } = opened
      key = newRecoveryKey(keys.logPublic)
      const recovery = { id: 'key' as const, ...publicHalves(parseRecoveryKey(key)), createdAt: now() }
      const record = repositoryRecord('files')
      await ledger.commit({
        scope: FLEET,
        steps: [
          { kind: 'access', subject: 'recovery', id: 'key', record: recovery },
          { kind: 'repository', key: 'files', record },
        ],
        by: 'x',
      })
      for (const name of ['a', 'b']) digests.push(await publish(opened, name))
      const vault = await Vault.open(join(dir, 'place'), [])
      await addBackup(vault, {
        declared: DECLARED,
        settings,
        database: database.url,
        version: '1',
        isFull: true,
        now: () => new Date(),
        onProgress: () => undefined,
      })
      await publish(opened, 'c')
      // What has a signature is in the log for good.
      await untilDespiteErrors(async () => {
        const { rows } = await pool.query('select from checkpoint where number = (select number from head)')
        return rows.length > 0
      })
    })
    old = await contents()
  })
  after(async () => {
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const isNew = (step: (typeof RESTORE_STEPS)[number]) =>
    RESTORE_STEPS.indexOf(step) >= RESTORE_STEPS.indexOf('restored')

  for (const step of RESTORE_STEPS)
    it(`a restore that is killed at the step "${step}" leaves the ${isNew(step) ? 'new' : 'old'} state`, async () => {
      // Bytes that the registry has lost meanwhile come back.
      const blobs = new DiskBlobs(join(settings.data, 'store'))
      await blobs.start()
      for (const digest of digests) await blobs.delete(digest)
      await blobs.close()
      assert.deepEqual(await restore(step), [null, 'SIGKILL'])
      if (!isNew(step)) {
        assert.deepEqual(await contents(), old)
        return
      }
      assert.deepEqual(await paths(), ['a', 'b'])
      for (const digest of digests) assert.equal(await isStored(join(settings.data, 'store'), digest), true)
    })

  it('an interrupted restore is completed by repeating it, also replaces damaged files, and begins a new epoch', async () => {
    const [store, [digest = assert.fail()]] = [join(settings.data, 'store'), digests]
    const bytes = await storedBytes(store, digest)
    await damageBlob(store, digest)
    assert.deepEqual(await restore(''), [0, null])
    assert.deepEqual(await storedBytes(store, digest), bytes)
    await withStorage(async (storage) => {
      await publish(storage, 'd')
      assert.ok(storage.state.head.epoch > 1)
    })
    assert.deepEqual(await paths(), ['a', 'b', 'd'])
  })
})
