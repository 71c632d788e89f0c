/**
 * Backups that earlier programs made of registries with two small files: an encrypted one (commit b8b5000), and a single unencrypted copy
 * (commit bd085ff8). Their keys are no secrets: the seed of the recovery key is the hash of a sentence.
 */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, it } from 'node:test'
import { packageRoot } from '../../../deploy/root.js'
import { ownKey } from '../../../primary/backups/contents/folder-key.js'
import { openBackup } from '../../../primary/backups/contents/sealed-backup.js'
import { addBackup } from '../../../primary/backups/create.js'
import { restoreFromVault } from '../../../primary/backups/restore.js'
import { Vault } from '../../../primary/backups/vault.js'
import { verifyBackup } from '../../../primary/backups/verify.js'
import { DECLARED } from '../../../primary/features.js'
import { parseRecoveryKey, publicHalves, type RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { type TestDatabase, testDatabase } from '../../support/postgres.js'
import { storedBytes } from '../../support/stored-blobs.js'

const FIXTURES = join(packageRoot(), 'test', 'primary', 'backups')
let dir: string
let database: TestDatabase
before(async () => {
  dir = await mkdtemp(join(tmpdir(), 'cairn-earlier-'))
})
after(async () => {
  await rm(dir, { recursive: true, force: true })
})

/** Verifies the only backup in a folder, and restores it. Returns the primary's settings. */
async function restored(name: string, recovery: RecoveryKey | undefined, changes: number): Promise<PrimarySettings> {
  const vault = await Vault.open(join(dir, name), [])
  const backup = await vault.choose(undefined)
  const { damaged } = await verifyBackup(vault, backup, { recovery, onProgress: () => undefined })
  assert.deepEqual(damaged, [])
  const storage = { place: 'disk', allow: [], cacheBytes: 1e9, redirects: false }
  const data = join(dir, `${name}-data`)
  const settings = { data, databaseUrl: database.url, storage, reverifySeconds: 3600 } as unknown as PrimarySettings
  const report = await restoreFromVault(settings, {
    declared: DECLARED,
    vault,
    backup,
    target: undefined,
    recovery,
    isInPlace: false,
    begin: async () => void (await mkdir(settings.data)),
    migrations: join(packageRoot(), 'migrations'),
    log: logger('primary', 'silent'),
    now: () => new Date().toISOString(),
    onProgress: () => undefined,
  })
  assert.deepEqual([report.changes, report.blobs.missing], [changes, []])
  const { rows } = await database.pool.query<{ name: string; digest: string }>(
    "select name, digest from record where kind = 'file' and until is null and name like 's/%' order by name",
  )
  assert.deepEqual(
    rows.map((row) => row.name),
    ['s/0/0', 's/1/1'],
  )
  for (const { digest } of rows) {
    const bytes = await storedBytes(join(data, 'store'), digest)
    assert.equal(createHash('sha256').update(bytes).digest('hex'), digest)
  }
  return settings
}

it('an encrypted backup of an earlier release is verified, restored with every file, and continued', async (t) => {
  database = await testDatabase()
  t.after(() => database.close())
  const text = await readFile(join(FIXTURES, 'earlier-backup.json'), 'utf8')
  const { logKey, files } = JSON.parse(text) as { logKey: string; files: Record<string, string> }
  for (const [path, bytes] of Object.entries(files)) {
    await mkdir(dirname(join(dir, 'sealed', path)), { recursive: true })
    await writeFile(join(dir, 'sealed', path), Buffer.from(bytes, 'base64url'))
  }
  const halves = Buffer.concat([
    createHash('sha256').update('a registry of the tests').digest(),
    Buffer.from(logKey, 'base64url'),
  ])
  const check = createHash('sha256').update(halves).digest().subarray(0, 4)
  const recovery = parseRecoveryKey(`cairn_recovery_${Buffer.concat([halves, check]).toString('base64url')}`)
  const settings = await restored('sealed', recovery, 8)

  // The next backup shares the blobs of the earlier one.
  const backUp = async (name: string) => {
    const vault = await Vault.open(join(dir, name), [])
    const made = { declared: DECLARED, settings, database: database.url, version: '1', isFull: false }
    const { id, added } = await addBackup(vault, { ...made, now: () => new Date(), onProgress: () => undefined })
    const backup = await vault.backup(id)
    assert.deepEqual((await verifyBackup(vault, backup, { recovery, onProgress: () => undefined })).damaged, [])
    const { key, tables } = backup.manifest
    const table = tables.find((one) => one.name === 'head') ?? assert.fail()
    const rows = await collect(openBackup(vault, backup, recovery).rows(table))
    const isGzip = table.chunks[0] === createHash('sha256').update(rows).digest('hex')
    return { added, isGzip, folders: (await readdir(join(dir, name, key))).sort() }
  }
  assert.deepEqual(await backUp('sealed'), { added: 0, isGzip: false, folders: ['blobs', 'rows'] })
  assert.deepEqual(await backUp('new'), { added: 2, isGzip: false, folders: ['packs', 'rows'] })
  // Before the upgrade of its database, a registry gets backups that the earlier release can read.
  await database.pool.query("delete from migration where name >= '0062'")
  assert.deepEqual(await backUp('not-upgraded'), { added: 2, isGzip: true, folders: ['blobs', 'rows'] })
})

it('an unencrypted copy of an earlier release is verified, restored, and replaced by the next backup', async (t) => {
  database = await testDatabase()
  t.after(() => database.close())
  execFileSync('tar', ['-xzf', join(FIXTURES, 'earlier-copy.tar.gz'), '-C', dir])
  const settings = await restored('copy', undefined, 5)

  // The next backup takes from the copy what the primary has lost.
  await rm(join(settings.data, 'store'), { recursive: true })
  const vault = await Vault.open(join(dir, 'copy'), [])
  const own = (await ownKey(vault)) ?? assert.fail()
  const { added, absent } = await addBackup(vault, {
    declared: DECLARED,
    settings,
    database: database.url,
    version: '1',
    isFull: false,
    sealing: publicHalves(own).sealing,
    now: () => new Date(),
    onProgress: () => undefined,
  })
  assert.deepEqual([added, absent], [2, 0])
  const left = await readdir(join(dir, 'copy'), { recursive: true, withFileTypes: true })
  assert.deepEqual(
    left.filter((entry) => entry.isFile() && /records|store|backup\.json/.test(join(entry.parentPath, entry.name))),
    [],
  )
})
