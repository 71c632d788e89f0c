/** Restores to a moment, and the way back from them, by the commands of the program on a stopped primary. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../../deploy/root.js'
import { pruneVault } from '../../../primary/backups/prune.js'
import { listPath, manifestPath, rowsPath, Vault } from '../../../primary/backups/vault.js'
import { DECLARED } from '../../../primary/features.js'
import { openStorage, type PrimaryStorage } from '../../../primary/storage/open.js'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import { newRecoveryKey, parseRecoveryKey, publicHalves } from '../../../protocol/contract/recovery/key.js'
import { logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { repositoryRecord } from '../../contracts/metadata.js'
import { cairn } from '../../deploy/scripted.js'
import { type TestDatabase, testDatabase } from '../../support/postgres.js'

const DAY_MS = 86_400_000

describe('a restore in place', () => {
  let dir: string
  let database: TestDatabase
  let data: string
  /** Time of the last change before `b` was published. */
  let moment: string
  /** Command that leads back, as the program names it. */
  let back: string[]

  const withStorage = async (use: (storage: PrimaryStorage) => Promise<void>) => {
    const storage = { place: 'disk', allow: [], cacheBytes: 1e9, redirects: false }
    const settings = { data, databaseUrl: database.url, storage, reverifySeconds: 3600 } as unknown as PrimarySettings
    const [log, now] = [logger('primary', 'silent'), () => new Date().toISOString()]
    const life = new Lifetime(() => undefined)
    try {
      await life.begin(async () =>
        use(await openStorage(settings, packageRoot(), { declared: DECLARED, log, life, now, role: undefined })),
      )
    } finally {
      await life.close()
    }
  }
  const publish = (name: string) =>
    withStorage(async ({ blobs, ledger }) => {
      const stored = await blobs.write(singleChunk(randomBytes(100)), { limit: 1e6 })
      const publishedAt = new Date().toISOString()
      const manifest = { package: name, version: '', files: [{ path: name, ...stored }], meta: '', publishedAt }
      await ledger.commit({ scope: repositoryRecord('files').scope, steps: [{ kind: 'publish', manifest }], by: 'x' })
    })
  const paths = async () => {
    const { rows } = await database.pool.query<{ name: string }>(
      "select name from record where kind = 'file' and until is null order by 1",
    )
    return rows.map(({ name }) => name).join('')
  }
  const run = (...args: string[]) =>
    cairn(['backup', ...args], {
      folder: dir,
      environment: { CAIRN_BACKUP: join(dir, 'place'), CAIRN_DATA: data, CAIRN_DATABASE_URL: database.url },
    })
  const restore = (...more: string[]) => run('restore', '--recovery-key-file', 'key', '--in-place', ...more)

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-way-back-'))
    data = join(dir, 'data')
    database = await testDatabase()
    await mkdir(data)
    await writeFile(join(data, 'version'), 'cairn primary 1\n')
    await withStorage(async ({ ledger, keys }) => {
      const key = newRecoveryKey(keys.logPublic)
      await writeFile(join(dir, 'key'), key)
      const record = { id: 'key' as const, ...publicHalves(parseRecoveryKey(key)), createdAt: new Date().toISOString() }
      const steps = [
        { kind: 'access', subject: 'recovery', id: 'key', record } as const,
        { kind: 'repository', key: 'files', record: repositoryRecord('files') } as const,
      ]
      await ledger.commit({ scope: FLEET, steps, by: 'x' })
    })
    await publish('a')
    const { rows } = await database.pool.query<{ at: Date }>('select max(at) as at from log')
    moment = rows[0]?.at.toISOString() ?? assert.fail()
    await publish('b')
    const made = await run('create')
    assert.equal(made.code, 0, made.err)
    await publish('c')
  })
  after(async () => {
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('a restore refuses times that it might misread, and moments outside of what was backed up', async () => {
    const tomorrow = new Date(Date.now() + DAY_MS).toISOString()
    const now = new Date().toISOString()
    for (const [time, code, message] of [
      ['10.12.2026', 2, /--to-time takes a time such as 2026-12-22T14:30:00Z, not 10.12.2026/],
      ['12', 2, /such as/],
      ['2020-12-23T02:10:00Z', 2, /The first change was made at 20\S+Z; there is nothing before it/],
      [tomorrow, 2, /is in the future/],
      [now, 3, /The backup \S+ ends with change 4, at \S+; `cairn backup create` adds what has happened since/],
    ] as const) {
      const { code: found, err } = await restore('--to-time', time)
      assert.deepEqual([found, message.test(err)], [code, true], err)
    }
    assert.equal((await restore('--to-number', '0')).code, 2)
    assert.equal(await paths(), 'abc')
  })

  it('a restore says which moment it gives back and what it takes back, and names a backup of the state before', async () => {
    const typed = moment.replace('T', ' ').replace('Z', '')
    const { code, out, err } = await restore('--to-time', typed)
    assert.equal(code, 0, err)
    const said = `State at ${moment} (UTC): 3 changes, the last one made at ${moment}; 2 later changes are taken back, made from `
    assert.ok(out.includes(said), out)
    assert.ok(err.includes(`Restoring up to change 3 of ${moment}, which takes back 2 later changes`), err)
    assert.doesNotMatch(err, /^State/m)
    assert.equal(await paths(), 'a')
    back =
      /go back to the state before: cairn (backup restore --in-place --backup-id \S+ --recovery-key-file key)\n$/
        .exec(out)?.[1]
        ?.split(' ') ?? []
    assert.ok(back.length > 0, out)
  })

  it('a restore that is repeated takes the same backup again, not the one that it made first', async () => {
    assert.equal((await restore()).code, 0)
    assert.equal(await paths(), 'ab')
  })

  it('the time between a backup and its restore is an outage of the primary, so that no node counts as cut off', async () => {
    const { rows } = await database.pool.query<{ began: Date; ended: Date }>(
      "select began, ended from node_outage where node = '' and cause = 'primary_away'",
    )
    const vault = await Vault.open(join(dir, 'place'), [])
    const times = await Promise.all((await vault.ids()).map(async (id) => (await vault.backup(id)).manifest.at))
    const [backedUp, ...later] = times.sort()
    assert.deepEqual(
      rows.map(({ began, ended }) => [began.toISOString(), later.every((at) => at <= ended.toISOString())]),
      [[backedUp, true]],
    )
  })

  it('regular backups after a restore do not remove the one that holds what the restore took back', async () => {
    await publish('d')
    const vault = await Vault.open(join(dir, 'place'), [])
    const [newest = ''] = await vault.ids()
    const { manifest } = await vault.backup(newest)
    // The schedule makes such backups later on this day, and a week later.
    const later = [1, 8 * DAY_MS].map((ms) => new Date(Date.now() + ms).toISOString())
    const ids: string[] = []
    // A backup with a date in the future is placed by its position in the log.
    for (const [i, at] of later.entries())
      ids.push(await vault.add({ ...manifest, reason: 'schedule', epoch: 9, number: manifest.number + 1000 + i, at }))
    const { removed } = await pruneVault(vault, { days: 7, weeks: 4, months: 12 })
    assert.ok(removed.length > 0)
    for (const id of ids) await vault.files.delete(manifestPath(id))
    const { code, err } = await run(...back.slice(1))
    assert.equal(code, 0, err)
    assert.equal(await paths(), 'abc')
  })

  it("a trial copy has none of the original's subscriptions, and its webhooks and integrations are off", async (t) => {
    const plugin = (name: string) => JSON.stringify({ isEnabled: true, manifest: { functions: [name] } })
    await database.pool.query(`insert into webhook values ('ci', '{}', '', true, now(), 1, 1);
      insert into subscription values ('one', '{}');
      insert into plugin values ('judges', '', '${plugin('validate')}', ''), ('tells', '', '${plugin('onEvent')}', '')`)
    assert.equal((await run('create')).code, 0)
    const copy = await testDatabase()
    t.after(() => copy.close())
    const { code, err } = await cairn(['backup', 'restore', '--recovery-key-file', 'key', '--trial'], {
      folder: dir,
      environment: { CAIRN_BACKUP: join(dir, 'place'), CAIRN_DATA: join(dir, 'trial'), CAIRN_DATABASE_URL: copy.url },
    })
    assert.equal(code, 0, err)
    const { rows } =
      await copy.pool.query(`select name from webhook where is_enabled union all select id from subscription
      union all select name from plugin where record::json ->> 'isEnabled' = 'true'`)
    assert.deepEqual(rows, [{ name: 'judges' }])
  })

  it('a full backup replaces the damaged files that it would share with earlier ones', async () => {
    const vault = await Vault.open(join(dir, 'place'), [])
    assert.equal((await run('create', '--full')).code, 0)
    const { key, keys, blobs } = (await vault.choose(undefined)).manifest
    for (const path of [rowsPath(key, keys), listPath(blobs.lists[0] ?? assert.fail())]) {
      await truncate(join(dir, 'place', path), 10)
      assert.equal((await run('verify')).code, 7)
      assert.equal((await run('create', '--full')).code, 0)
      assert.equal((await run('verify')).code, 0)
    }
  })

  it('a restore in place does not begin if the present state cannot be backed up, unless told to discard it', async () => {
    await publish('e')
    const vault = await Vault.open(join(dir, 'place'), [])
    const { id, manifest } = await vault.choose(undefined)
    const before = await paths()
    // A backup of another registry in the same place.
    const at = new Date(Date.now() + DAY_MS).toISOString()
    await vault.add({ ...manifest, fleet: 'another', reason: 'restore', number: manifest.number + 1000, at })
    const refused = await restore('--backup-id', id)
    assert.equal(refused.code, 5)
    assert.match(refused.err, /could not be backed up first \(.*another primary.*\)\. --discard gives it up/)
    assert.equal(await paths(), before)
    const { code, out } = await restore('--backup-id', id, '--discard')
    assert.deepEqual([code, (await paths()) === before, /go back/.test(out)], [0, false, false])
  })
})
