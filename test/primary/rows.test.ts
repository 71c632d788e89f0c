/** How much Postgres reads for a lookup, by its own counters. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { testDatabase } from '../support/postgres.js'

it('finds the spellings of a name without reading the other packages of the repository', async (t) => {
  const database = await testDatabase()
  const client = await database.pool.connect()
  t.after(async () => {
    client.release(true)
    await database.close()
  })
  const spellings = async (anyCase: string) => {
    const names: string[] = []
    for await (const { key } of new PostgresRows(client).scan('package', 's', { anyCase })) names.push(key.name)
    return names
  }
  const rowsRead = async () => {
    const { rows } = await client.query<{ count: string }>(
      `select seq_tup_read + idx_tup_fetch as count from pg_stat_xact_user_tables where relname = 'record'`,
    )
    return Number(rows[0]?.count)
  }

  await client.query('begin')
  // The connection keeps the plan that it made for an empty table.
  assert.deepEqual(await spellings('NAME-7'), [])
  await client.query(`insert into record (kind, scope, name, sub, since, value)
                      select 'package', 's', 'name-' || i, '', i, '{}' from generate_series(1, 500) as i`)
  const before = await rowsRead()
  assert.deepEqual(await spellings('NAME-7'), ['name-7'])
  assert.equal((await rowsRead()) - before, 1)
})
