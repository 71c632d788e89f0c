/** The state that features declare agrees with the database that the migrations make. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { DeclaredState } from '../../primary/database/declared-state.js'
import { DECLARED } from '../../primary/features.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('the declared state', () => {
  let database: TestDatabase
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  async function tablesWith(columns: string): Promise<string[]> {
    const { rows } = await database.pool.query<{ name: string }>(
      `select distinct table_name::text as name from information_schema.columns
       where table_schema = current_schema() and column_name ~ $1`,
      [`^(${columns})$`],
    )
    return rows.map(({ name }) => name).sort()
  }

  async function column(query: string): Promise<unknown[]> {
    return (await database.pool.query({ text: query, rowMode: 'array' })).rows.flat()
  }

  it('features declare every table of the database, and no other', async () => {
    assert.deepEqual([...DECLARED.tables.keys()].sort(), await tablesWith('.*'))
  })

  it('refuses a table that two features declare', () => {
    const state = { tables: { twice: { is: 'derived' } } } as const
    assert.throws(() => new DeclaredState([state, state]), /Two features declare the table twice/)
  })

  it('says for every table that names a user what happens when the user is removed', async () => {
    const silent = (await tablesWith('user_name|owner')).filter((name) => !DECLARED.tables.get(name)?.user)
    assert.deepEqual(silent, [], 'These tables need `user` in their declaration')
  })

  it('says for every table that names a repository what happens when the repository is removed', async () => {
    const silent = (await tablesWith('scope')).filter((name) => {
      const table = DECLARED.tables.get(name)
      return table?.is !== 'derived' && !table?.repository
    })
    assert.deepEqual(silent, [], 'These tables need `repository` in their declaration')
  })

  it('carries a table in a rescue only after the tables that it refers to', async () => {
    const { rows } = await database.pool.query<{ child: string; parent: string }>(
      `select conrelid::regclass::text as child, confrelid::regclass::text as parent from pg_constraint
       where contype = 'f' and connamespace = current_schema()::regnamespace`,
    )
    const order = DECLARED.carriedTables.map(({ name }) => name)
    const early = rows.filter(
      ({ child, parent }) => order.includes(child) && !order.slice(0, order.indexOf(child)).includes(parent),
    )
    assert.deepEqual(early, [])
  })

  it('has each loss of a rescue named in the manual', async () => {
    const page = await readFile(join(packageRoot(), 'admin/manual/operating/rescue.md'), 'utf8')
    const unnamed = DECLARED.losses.filter((words) => !page.includes(words))
    assert.deepEqual(unnamed, [], 'admin/manual/operating/rescue.md must name these losses')
  })

  it('deletes the credentials of a removed user, and keeps their downloads and the rows of others', async () => {
    await database.pool.query(`
      insert into password values ('ann', 'a'), ('ben', 'b');
      insert into totp values ('ann', '\\x01', true, 1);
      insert into recovery_code values ('ann', 'a');
      insert into passkey values ('p', 'ann', '\\x03', 9, 'a key', now(), now());
      insert into identity values ('corp', 's1', 'ann', '{}', false, now());
      insert into downloader values ('scope', 'a.tgz', current_date, 'ann', '192.0.2.1', 1, now())`)
    await DECLARED.forgetUser(database.pool, 'ann')
    const credentials = ['password', 'totp', 'recovery_code', 'passkey', 'identity']
    assert.deepEqual(await column(credentials.map((name) => `select user_name from ${name}`).join(' union ')), ['ben'])
    assert.deepEqual(await column('select user_name from downloader'), ['ann'])
  })

  it('deletes the upstream credential of a removed repository, and keeps its signing key', async () => {
    await database.pool.query(`
      insert into upstream_credential values ('gone', '\\x01'), ('other', '\\x02');
      insert into signing_key values ('gone', '\\x03')`)
    await DECLARED.forgetRepository(database.pool, 'gone')
    assert.deepEqual(await column('select scope from upstream_credential'), ['other'])
    assert.deepEqual(await column('select scope from signing_key'), ['gone'])
  })
})
