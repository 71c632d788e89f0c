/** The way back from an upgrade. The next release is this program with two more migrations, of which the second can be made to fail. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { cp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { claim } from '../../deploy/claim.js'
import { packageRoot } from '../../deploy/root.js'
import { withDatabase } from '../../primary/backups/database.js'
import { downgrade } from '../../primary/backups/downgrade/downgrade.js'
import { withPool } from '../../primary/database/postgres/pool.js'
import { copyBeforeUpgrade, dropOldCopy, readCopy } from '../../primary/database/upgrade-copy.js'
import { DECLARED } from '../../primary/features.js'
import { startPrimary } from '../../primary/main.js'
import { parseRecoveryKey, type RecoveryKey } from '../../protocol/contract/recovery/key.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { cairn } from '../deploy/scripted.js'
import { primaryAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { freePort } from '../support/ports.js'

const EXPAND = `create table next_thing (id bigint generated always as identity);
  create index audit_next on audit (action);
  alter table record add column next text;
  delete from password`

describe('a downgrade', () => {
  let fleet: TestFleet
  /** The local administrator's token, which lasts over restarts and downgrades. */
  let token: string
  let settings: PrimarySettings
  let next: string

  const command = (...words: string[]) =>
    cairn(words, {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token },
    })
  const inDatabase = <T>(use: Parameters<typeof withPool<T>>[1]) => withDatabase(settings, (url) => withPool(url, use))
  const rowsOf = (text: string) => inDatabase(async (pool) => (await pool.query(text)).rows)
  const startNext = () => startPrimary(settings, { root: next, version: 'next' })
  const back = (recovery?: RecoveryKey) =>
    downgrade(settings, {
      declared: DECLARED,
      migrations: join(next, 'migrations'),
      recovery,
      isDryRun: false,
      shareKeys: undefined,
      onEpoch: async () => undefined,
      now: () => new Date().toISOString(),
    })
  const put = async (name: string) => {
    const headers = { authorization: `Bearer ${token}` }
    const reply = await fetch(`${fleet.primaryUrl}/repository/files/${name}`, { method: 'PUT', headers, body: name })
    assert.equal(reply.status, 201)
  }
  const status = async (url: string | undefined, name: string) =>
    (await fetch(`${url}/repository/files/${name}`, { method: 'HEAD' })).status

  before(async () => {
    const primary = { databaseUrl: undefined, port: await freePort(), fleetPort: await freePort() }
    fleet = await testFleet({ nodes: 1, primary })
    settings = await primaryAt(fleet.dir, primary)
    token = (await readFile(join(settings.data, 'local-admin-token'), 'utf8')).trim()
    // The command marks a data folder as its own; the test's fleet does not.
    await (await claim(join(fleet.dir, 'empty'), 'primary')).release()
    await cp(join(fleet.dir, 'empty', 'version'), join(settings.data, 'version'))
    next = join(fleet.dir, 'next')
    await cp(join(packageRoot(), 'migrations'), join(next, 'migrations'), { recursive: true })
    await writeFile(join(next, 'migrations', '9998_expand.sql'), EXPAND)
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    await put('old')
    // The node must not see the changes that are taken back without a recovery key.
    await fleet.stopNode(0)
    await fleet.stopPrimary()
  })
  after(() => fleet?.close())

  it('undoes an upgrade that broke off twice, and leaves the tables of others alone', async () => {
    const passwords = await rowsOf('table password')
    assert.equal(passwords.length, 1)
    await writeFile(join(next, 'migrations', '9999_last.sql'), 'select 1 / 0')
    await assert.rejects(startNext(), /division by zero/)
    await assert.rejects(startNext(), /division by zero/)
    await rowsOf('create table not_ours as select 1 as one')
    assert.equal((await back()).nodes, 'nothing')
    assert.deepEqual(await rowsOf('table password'), passwords)
    assert.deepEqual(await rowsOf('table not_ours'), [{ one: 1 }])
    await assert.rejects(back(), { kind: 'missing' })
  })

  it('lists what was published since, and without a recovery key says that nodes cannot follow', async () => {
    await inDatabase(async (pool) => {
      const client = await pool.connect()
      await client.query('begin')
      await copyBeforeUpgrade(DECLARED, { warn: () => undefined })(client, [])
      await client.query('commit')
      client.release()
    })
    await fleet.startPrimary()
    await put('lost')
    await fleet.stopPrimary()
    const tried = await command('downgrade', '--data', settings.data, '--dry-run')
    assert.match(tried.out, /^files +lost\b[\s\S]*would be taken back[\s\S]*nodes must be joined again/m, tried.err)
    const done = await command('downgrade', '--data', settings.data)
    assert.match(done.out, /Start the earlier version now/, done.err)
    await fleet.startPrimary()
    assert.deepEqual([await status(fleet.primaryUrl, 'old'), await status(fleet.primaryUrl, 'lost')], [200, 404])
  })

  it('gives every small file a file of its own for a release that does not know packs', async () => {
    await fleet.stopPrimary()
    // The copy is made as if the upgrade had brought the migration of packs.
    await inDatabase(async (pool) => {
      const client = await pool.connect()
      await client.query("begin; delete from migration where name = '0061_packs.sql'")
      await copyBeforeUpgrade(DECLARED, { warn: () => undefined })(client, [])
      await client.query('commit')
      client.release()
    })
    const done = await command('downgrade', '--data', settings.data)
    assert.match(done.out, /Start the earlier version now/, done.err)
    const [store, digest] = [join(settings.data, 'store'), createHash('sha256').update('old').digest('hex')]
    assert.equal(await readFile(join(store, 'blobs', digest.slice(0, 2), digest), 'utf8'), 'old')
    assert.deepEqual(await readdir(join(store, 'packs')), [])
    await fleet.startPrimary()
    assert.equal(await (await fetch(`${fleet.primaryUrl}/repository/files/old`)).text(), 'old')
  })

  it('lets the earlier release go on, with nodes that take back what was published since', async () => {
    const [node] = fleet.nodeUrls
    await fleet.startNode(0)
    const keyFile = join(fleet.dir, 'recovery.key')
    const made = await command('recovery', 'create', '--out', keyFile)
    assert.equal(made.code, 0, made.err)
    await fleet.stopPrimary()
    await writeFile(join(next, 'migrations', '9999_last.sql'), 'select 1')
    const upgraded = await startNext()
    try {
      await put('new')
      await until(async () => (await status(node, 'new')) === 200)
    } finally {
      await upgraded.close()
    }
    await assert.rejects(fleet.startPrimary(), /cairn downgrade/)
    await assert.rejects(back(), /--recovery-key-file/)

    const { published } = await back(parseRecoveryKey(await readFile(keyFile, 'utf8')))
    assert.deepEqual(published, [{ repository: 'files', package: 'new', version: '' }])
    await fleet.startPrimary()
    await put('later')
    await until(async () => (await status(node, 'later')) === 200)
    for (const url of [fleet.primaryUrl, node])
      assert.deepEqual([await status(url, 'old'), await status(url, 'new')], [200, 404])
    assert.equal((await command('audit', 'verify')).code, 0)
  })

  it('a downgrade can be followed by the same upgrade, whose copy is removed after 30 days', async () => {
    await fleet.stopPrimary()
    await (await startNext()).close()
    await inDatabase(async (pool) => {
      await dropOldCopy(pool, Date.now() + 29 * 86_400_000)
      assert.ok(await readCopy(pool))
      await dropOldCopy(pool, Date.now() + 31 * 86_400_000)
      assert.equal(await readCopy(pool), undefined)
    })
  })
})
