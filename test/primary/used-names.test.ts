/** The names that a search for similar ones looks at, read from a real database. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { namesInUse } from '../../primary/protection/who-uses/name-places.js'
import { UsedNames } from '../../primary/protection/who-uses/used-names.js'
import { repositoryRecord } from '../contracts/metadata.js'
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

  it('a name is in use if the caller may see only the last of its many versions', async () => {
    const [hidden, seen] = [repositoryRecord('hidden'), repositoryRecord('seen')]
    await database.pool.query(
      `insert into ingredient select case when n < 1300 then $1 else $2 end, 'large', n, 'is', 'npm large', n, '{}'
       from generate_series(1000, 1300) as n`,
      [hidden.scope, seen.scope],
    )
    const storedIn = async (...records: (typeof seen)[]) => {
      const repositories = records.map((record) => ({ record, isWhole: true }))
      const { used } = await namesInUse(
        { pool: database.pool, lockFiles: { naming: async () => [] } },
        { repositories, seesFile: () => true, seesLockFile: () => false },
        [{ key: 'npm large', format: 'npm', name: 'large', likeness: 'name' }],
        1,
      )
      return used.map((one) => one.stored_in)
    }
    assert.deepEqual(await storedIn(seen), [['seen']])
    assert.deepEqual(await storedIn(hidden), [['hidden']])
    assert.deepEqual(await storedIn(), [])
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
