/** Migrations that are interrupted, and programs of different versions on one database. */
import assert from 'node:assert/strict'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { withSnapshot } from '../../primary/database/postgres/contents.js'
import { migrate } from '../../primary/database/postgres/migrate.js'
import { openPool } from '../../primary/database/postgres/pool.js'
import { contentsOf } from '../support/database-contents.js'
import { until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const LOCK = 1234

describe('migrating a database', () => {
  let dir: string
  let database: TestDatabase
  const older = join(packageRoot(), 'migrations')

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-migrations-'))
    await cp(older, dir, { recursive: true })
    // The next release moves passwords to another table, and waits there for the test.
    const steps = [
      'create table moved as select * from password',
      `select pg_advisory_xact_lock(${LOCK})`,
      'alter table password add column next text',
    ]
    await writeFile(join(dir, '9999_next.sql'), steps.join(';\n'))
    database = await testDatabase()
    await database.pool.query("insert into password (user_name, hash) values ('alice', 'secret')")
  })
  after(async () => {
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('a migration that is cut off leaves every row as it was, and the older program goes on', async () => {
    const rows = await contentsOf(database.url)
    const holder = await database.pool.connect()
    await holder.query('select pg_advisory_lock($1)', [LOCK])
    const cut = assert.rejects(migrate(database.pool, dir))
    await until(async () => {
      const { rowCount } = await database.pool.query(
        `select pg_terminate_backend(pid) from pg_locks where locktype = 'advisory' and objid = ${LOCK} and not granted`,
      )
      return (rowCount ?? 0) > 0
    })
    await cut
    await holder.query('select pg_advisory_unlock($1)', [LOCK])
    holder.release()
    assert.deepEqual(await contentsOf(database.url), rows)
    await migrate(database.pool, older)
  })

  it('the next start completes an interrupted migration, and the older program is refused from then on', async () => {
    await migrate(database.pool, dir)
    await migrate(database.pool, dir)
    const { rows } = await database.pool.query('select user_name as name, next from password')
    assert.deepEqual(rows, [{ name: 'alice', next: null }])
    await assert.rejects(migrate(database.pool, older), { kind: 'invalid', message: /newer version.*9999_next/ })
  })

  it('refuses a migration that was changed after it had been applied', async () => {
    await writeFile(join(dir, '9999_next.sql'), 'select 1')
    await assert.rejects(migrate(database.pool, dir), { kind: 'invalid', message: /9999_next.sql differs/ })
  })
})

it('migrations, backups and long queries do not obey the limits that a server sets for requests', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-limits-'))
  const database = await testDatabase()
  const pool = openPool({ url: database.url, connections: 1, onLost: () => undefined })
  try {
    const { rows } = await database.pool.query<{ name: string }>('select current_database() as name')
    // The statement that lifts the limits is still subject to them, so they must outlast the pauses of a busy machine.
    for (const limit of ['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout'])
      await database.pool.query(`alter database ${rows[0]?.name} set ${limit} = '10min'`)
    const limits =
      "select name, setting from pg_settings where name ~ '^(statement|lock|transaction|idle.*)_timeout$' and setting <> '0'"
    await cp(join(packageRoot(), 'migrations'), dir, { recursive: true })
    await writeFile(join(dir, '9999_limits.sql'), `create table limits_of_migration as ${limits}`)
    await migrate(pool, dir)
    assert.deepEqual((await pool.query('select * from limits_of_migration')).rows, [])
    // The pool sets a limit of its own for locks.
    assert.deepEqual((await pool.query(limits)).rows, [{ name: 'lock_timeout', setting: '30000' }])
    assert.deepEqual((await withSnapshot(database.url, (client) => client.query(limits))).rows, [])
  } finally {
    await pool.end()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  }
})
