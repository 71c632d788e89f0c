/** The names that a search for similar ones looks at, read from a real database. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { UsedNames } from '../../primary/protection/who-uses/used-names.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('the names in use', () => {
  let database: TestDatabase
  const keysLike = async (names: UsedNames, typed: string) =>
    (await names.resembling(typed, ['npm', 'swift', 'sha256:'])).names.map(({ key }) => key)
  const numbered = Array.from({ length: 2500 }, (_, i) => `npm tool-${1000 + i}`)

  before(async () => {
    database = await testDatabase()
    const keys = [...numbered, ...numbered, 'sha256: 00-tool', 'sha256: ff-tool', 'swift old-tool']
    await database.pool.query(`insert into ingredient select 's', 'p', '1', 'is', unnest($1::text[]), '1', '{}'`, [
      keys,
    ])
    await database.pool.query(
      `with saved as (insert into lock_file (scope, owner, name, saved_at) values ('s', 'ann', 'app', now()) returning id)
       insert into lock_entry select id, unnest(array['npm tool', 'npm tool-1000']), '1' from saved`,
    )
  })
  after(() => database.close())

  it('every name of versions and lock files is found once, across pages, and no digest of an image', async () => {
    assert.deepEqual(await keysLike(new UsedNames(database.pool), 'tool'), ['npm tool', 'swift old-tool', ...numbered])
  })

  it('a name that is added before, during or after the reading is found once', async () => {
    const names = new UsedNames(database.pool)
    names.add(['npm tool-1001', 'npm a-tool'])
    const reading = names.read()
    names.add(['npm tool-3499', 'npm b-tool'])
    await reading
    names.add([...numbered, 'npm c-tool', 'npm c-tool', 'sha256: 11-tool'])
    const added = ['npm a-tool', 'npm b-tool', 'npm c-tool']
    assert.deepEqual(await keysLike(names, 'tool'), ['npm tool', ...added, 'swift old-tool', ...numbered])
  })

  it('a search goes on with a reading that has failed', async (t) => {
    const pool = { query: database.pool.query.bind(database.pool) }
    const names = new UsedNames(pool)
    const query = t.mock.method(pool, 'query')
    query.mock.mockImplementationOnce(() => Promise.reject(new Error('the database is away')), 1)
    await assert.rejects(names.read(), /away/)
    assert.equal((await keysLike(names, 'tool')).length, numbered.length + 2)
  })
})
