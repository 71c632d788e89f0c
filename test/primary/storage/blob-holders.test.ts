import assert from 'node:assert/strict'
import { it } from 'node:test'
import type pg from 'pg'
import { addHoldings } from '../../../primary/storage/usage/blob-holders.js'
import { testDatabase } from '../../support/postgres.js'

const FILES = 1000

// Postgres may plan a statement again at any time, so the plan must be right for every size.
for (const atFirst of [0, 10, 100, 500, FILES])
  it(`usage finds the holders of new blobs by their digests, although its plan was made for ${atFirst} files`, () =>
    inTransaction(async (client) => {
      await addFiles(client, 1, atFirst)
      await entriesReadForBlob(client, 'first')
      await addFiles(client, atFirst + 1, FILES)
      const read = await entriesReadForBlob(client, 'second')
      assert.ok(read < 10, `${read} entries of indexes were read`)
    }))

it('usage finds the holders of blobs by their digests in a registry where most replaced rows are no files', () =>
  inTransaction(async (client) => {
    await addFiles(client, 1, 5 * FILES)
    await client.query(
      `insert into record (kind, scope, name, sub, since, until, value)
       select 'package', 'one', 'package-' || n, '', 1, 2, json_build_object('meta', repeat('x', 500))::text
       from generate_series(1, $1::int) as n`,
      [20 * FILES],
    )
    await client.query(`update record set until = 2 where kind = 'file' and name = 'file-1'`)
    await client.query('analyze record')
    const read = await entriesReadForBlob(client, 'old-1')
    assert.ok(read < 10, `${read} entries of indexes were read`)
  }))

it('usage finds the holders of blobs by their digests when many packages share one layer', () =>
  inTransaction(async (client) => {
    await client.query(
      `insert into shared_blob (digest, scope, package, files, size)
       select 'base', 'scope-' || n / 10, 'image-' || n, 1, 1 from generate_series(1, $1::int) as n`,
      [FILES],
    )
    await client.query('analyze shared_blob')
    const read = await entriesReadForBlob(client, 'new')
    assert.ok(read < 10, `${read} entries of indexes were read`)
  }))

async function inTransaction(work: (client: pg.PoolClient) => Promise<void>): Promise<void> {
  const database = await testDatabase()
  const client = await database.pool.connect()
  try {
    await client.query('begin')
    await work(client)
  } finally {
    await client.query('rollback')
    client.release()
    await database.close()
  }
}

async function addFiles(client: pg.PoolClient, first: number, last: number): Promise<void> {
  await client.query(
    `insert into record (kind, scope, name, sub, since, value)
     select 'file', 'one', 'file-' || n, '', 1, json_build_object('package', 'p', 'size', 1, 'digest', 'old-' || n)::text
     from generate_series($1::int, $2::int) as n`,
    [first, last],
  )
}

/** Adds a file with this digest, and returns the number of index entries that were read for it. */
async function entriesReadForBlob(client: pg.PoolClient, digest: string): Promise<number> {
  const entriesRead = async () => {
    const { rows } = await client.query(
      `select sum(pg_stat_get_xact_tuples_returned(indexrelid)) as n from pg_index
       where indrelid in ('record'::regclass, 'shared_blob'::regclass)`,
    )
    return Number(rows[0].n)
  }
  const before = await entriesRead()
  await addHoldings(client, [{ digest, scope: 'one', package: 'p', files: 1, size: 1 }], { scopes: ['one'], after: 1 })
  return (await entriesRead()) - before
}
