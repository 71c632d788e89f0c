import assert from 'node:assert/strict'
import { it } from 'node:test'
import { addHoldings } from '../../../primary/storage/usage/blob-holders.js'
import { testDatabase } from '../../support/postgres.js'

const FILES = 1000

for (const atFirst of [0, 10, 100])
  it(`usage finds the holders of new blobs by their digests, although its plan was made for ${atFirst} files`, async () => {
    const database = await testDatabase()
    const client = await database.pool.connect()
    const addFiles = (first: number, last: number) =>
      client.query(
        `insert into record (kind, scope, name, sub, since, value)
         select 'file', 'one', 'file-' || n, '', 1, json_build_object('package', 'p', 'size', 1, 'digest', 'old-' || n)::text
         from generate_series($1::int, $2::int) as n`,
        [first, last],
      )
    const addBlob = (digest: string) =>
      addHoldings(client, [{ digest, scope: 'one', package: 'p', files: 1, size: 1 }], { scopes: ['one'], after: 1 })
    const entriesRead = async () => {
      const { rows } = await client.query(
        `select sum(pg_stat_get_xact_tuples_returned(indexrelid)) as n from pg_index where indrelid = 'record'::regclass`,
      )
      return Number(rows[0].n)
    }
    try {
      await client.query('begin')
      await addFiles(1, atFirst)
      await addBlob('first')
      await addFiles(atFirst + 1, FILES)
      const before = await entriesRead()
      await addBlob('second')
      const read = (await entriesRead()) - before
      assert.ok(read < 10, `${read} entries of indexes were read`)
    } finally {
      await client.query('rollback')
      client.release()
      await database.close()
    }
  })
