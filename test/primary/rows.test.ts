/** How much Postgres reads for a lookup, by its own counters. */
import assert from 'node:assert/strict'
import { it, type TestContext } from 'node:test'
import type pg from 'pg'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { ImportedRecords } from '../../primary/import/imported-records.js'
import { Journal, type JournalHead } from '../../primary/import/journal.js'
import { testDatabase } from '../support/postgres.js'

/** A connection in a transaction, whose counters nobody else changes. */
async function begin(t: TestContext): Promise<pg.PoolClient> {
  const database = await testDatabase()
  const client = await database.pool.connect()
  t.after(async () => {
    client.release(true)
    await database.close()
  })
  await client.query('begin')
  return client
}

async function rowsRead(client: pg.PoolClient, work: () => Promise<void>): Promise<number> {
  const count = async () => {
    const { rows } = await client.query<{ count: string }>(
      `select seq_tup_read + idx_tup_fetch as count from pg_stat_xact_user_tables where relname = 'record'`,
    )
    return Number(rows[0]?.count)
  }
  const before = await count()
  await work()
  return (await count()) - before
}

it('finds the spellings of a name without reading the other packages of the repository', async (t) => {
  const client = await begin(t)
  const spellings = async (anyCase: string) => {
    const names: string[] = []
    for await (const { key } of new PostgresRows(client).scan('package', 's', { anyCase })) names.push(key.name)
    return names
  }
  // The connection keeps the plan that it made for an empty table.
  assert.deepEqual(await spellings('NAME-7'), [])
  await client.query(`insert into record (kind, scope, name, sub, since, value)
                      select 'package', 's', 'name-' || i, '', i, '{}' from generate_series(1, 500) as i`)
  assert.equal(await rowsRead(client, async () => assert.deepEqual(await spellings('NAME-7'), ['name-7'])), 1)
})

it('an import reads each file once in a repository that the statistics do not know yet', async (t) => {
  const client = await begin(t)
  const files = 500
  await client.query(`insert into record (kind, scope, name, sub, since, value)
                      select kind, 's', i, '', i, '{}' from generate_series(1, ${files}) as i, unnest('{file,version}'::text[]) as kind`)
  await client.query(`insert into import_item (repository, id, path, item_group, turn, is_part, item, seen, state, recorded)
                      select 'r', i, i, i, i, false, '{}', 1, 'done', i from generate_series(1, ${files + 1}) as i`)
  const journal = new Journal(client as unknown as pg.Pool, { id: 'r', scope: 's', import: 'old' } as JournalHead)
  assert.equal(await rowsRead(client, async () => assert.equal(await journal.reopenRemoved(), 1)), files)
  assert.equal(await rowsRead(client, () => journal.reopenOverwritten()), files)
  const imported = new ImportedRecords(client, 's')
  assert.equal(await rowsRead(client, async () => assert.equal(await imported.hasFiles([`${files}`]), false)), 1)
})
