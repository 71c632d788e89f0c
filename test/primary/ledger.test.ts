import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { append } from '../../primary/database/postgres/append.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { metadataContract, publish, repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

async function open(database: TestDatabase) {
  const rows = new PostgresRows(database.pool)
  const { rows: head } = await database.pool.query('select epoch, number from head')
  const state = await MetadataState.open(rows, { epoch: Number(head[0].epoch), number: Number(head[0].number) })
  return { rows, state, ledger: new PostgresLedger(database.pool, state, () => new Date().toISOString()) }
}

metadataContract('Postgres', async () => {
  const database = await testDatabase()
  const { ledger, state } = await open(database)
  return { ledger, metadata: state, settle: async () => undefined, close: () => database.close() }
})

describe('the ledger in Postgres', () => {
  let database: TestDatabase
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  it('rows can be read as they were at an earlier position', async () => {
    const { ledger, rows } = await open(database)
    const record = repositoryRecord('past', { redeploy: true })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'past', record }], by: 'admin' })
    const commit = (version: string, tags: string[]) =>
      ledger.commit({ scope: record.scope, steps: [publish('p', version, [`p-${version}`], tags)], by: 'x' })
    const [one, two] = await Promise.all([commit('1', ['latest']), commit('2', ['latest'])])
    const key = rowKey('tag', record.scope, 'p', 'latest')
    assert.equal(two.number, one.number + 1)
    assert.equal((await rows.get(key, one.number))?.version, '1')
    assert.equal((await rows.get(key, two.number))?.version, '2')
    assert.equal(await rows.get(key, one.number - 1), undefined)
  })

  it('a scan for a prefix begins there, and does not walk through the files before it', async () => {
    const client = await database.pool.connect()
    try {
      await client.query(`begin; insert into record (kind, scope, name, sub, since, value)
        select 'file', 'wide', 'folder/' || n, '', 1, '{}' from generate_series(10000, 39999) as n; analyze record`)
      const blocksRead = async () =>
        Number((await client.query(`select pg_stat_get_xact_blocks_fetched('record_now'::regclass) as n`)).rows[0].n)
      const before = await blocksRead()
      const names: string[] = []
      for await (const { key } of new PostgresRows(client).scan('file', 'wide', { prefix: 'folder/3999', limit: 2 }))
        names.push(key.name)
      assert.deepEqual(
        names,
        Array.from({ length: 10 }, (_, i) => `folder/3999${i}`),
      )
      assert.ok((await blocksRead()) - before < 50)
    } finally {
      await client.query('rollback').finally(() => client.release())
    }
  })

  it('a batch finds the rows that it replaces by their keys, also if the table was small when its plan was made', async () => {
    const client = await database.pool.connect()
    const count = async (query: string) => Number((await client.query(`select ${query} as n`)).rows[0].n)
    const replace = async (names: string[]) => {
      const { rows } = await client.query('select epoch::int, number::int from head')
      const [number, bytes] = [rows[0].number + 1, Buffer.alloc(32)]
      const entry = { number, scope: 'grown', at: new Date().toISOString(), salt: bytes, leaf: bytes, body: bytes }
      const writes = names.map((name) => ({ key: rowKey('tag', 'grown', name, 'a'), number, value: { version: '2' } }))
      assert.equal(await append(client, rows[0], [entry], writes, new Map()), true)
    }
    try {
      await client.query('begin; analyze record')
      await replace(['first'])
      await client.query(`insert into record (kind, scope, name, sub, since, value)
        select 'tag', 'grown', n, 'a', 1, '{}' from generate_series(10000, 29999) as n`)
      const rowsRead = () =>
        count(`pg_stat_get_xact_tuples_returned('record'::regclass) + (
          select sum(pg_stat_get_xact_tuples_returned(indexrelid)) from pg_index where indrelid = 'record'::regclass)`)
      const before = await rowsRead()
      await replace(['10000', '20000', '29999'])
      assert.ok((await rowsRead()) - before < 20)
      assert.equal(await count(`(select count(*) from record where scope = 'grown' and until is not null)`), 3)
    } finally {
      await client.query('rollback').finally(() => client.release())
    }
  })

  it('a second process sees everything that the first one wrote before its start', async () => {
    const { state } = await open(database)
    assert.ok(state.repository('past'))
    assert.ok(state.head.number >= 3)
  })

  it('two processes that write at the same time produce one log without gaps, and both see all changes in order', async () => {
    const [one, two] = [await open(database), await open(database)]
    const heard: number[][] = [[], []]
    one.ledger.onCommit((entries) => heard[0]?.push(...entries.map(({ number }) => number)))
    two.ledger.onCommit((entries) => heard[1]?.push(...entries.map(({ number }) => number)))
    const { scope } = repositoryRecord('past')
    const first = one.state.head.number
    const outcomes = await Promise.allSettled(
      Array.from({ length: 60 }, (_, i) => {
        const { ledger } = i % 2 === 0 ? one : two
        // Both processes publish each version.
        const version = `9.${i >> 1}`
        return ledger.commit({ scope, steps: [publish(`q${i % 4}`, version, [`q-${version}-${i}`])], by: 'x' })
      }),
    )
    const numbers = outcomes.map((outcome) => (outcome.status === 'fulfilled' ? outcome.value.number : 0))
    assert.ok(
      numbers.every((number) => number > first),
      'none of them is in the way of another',
    )
    assert.deepEqual(
      numbers.sort((a, b) => a - b),
      Array.from({ length: 60 }, (_, i) => first + 1 + i),
    )
    // A process learns of the other's last changes with its own next write.
    await one.ledger.commit({ scope, steps: [publish('q', '1', ['q-1'])], by: 'x' })
    await two.ledger.commit({ scope, steps: [publish('q', '2', ['q-2'])], by: 'x' })
    await one.ledger.commit({ scope, steps: [publish('q', '3', ['q-3'])], by: 'x' })
    const all = Array.from({ length: 63 }, (_, i) => first + 1 + i)
    assert.deepEqual(heard[0], all)
    assert.deepEqual(heard[1], all.slice(0, -1))
  })

  it('of two processes that publish the same version, exactly one succeeds', async () => {
    const [one, two] = [await open(database), await open(database)]
    const strict = repositoryRecord('strict', { redeploy: false })
    await one.ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'repository', key: 'strict', record: strict }],
      by: 'admin',
    })
    await two.ledger.commit({ scope: FLEET, steps: [], by: 'admin' })
    for (let i = 0; i < 10; i++) {
      const outcomes = await Promise.allSettled(
        [one, two].map(({ ledger }, n) =>
          ledger.commit({ scope: strict.scope, steps: [publish('r', `${i}`, [`r-${i}-${n}`])], by: 'x' }),
        ),
      )
      assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
    }
  })

  it('every log entry holds the bytes that its leaf hash was computed from', async () => {
    const { rows } = await database.pool.query(
      'select count(*)::int as n, min(number)::int as low, max(number)::int as high from log where body is not null',
    )
    assert.deepEqual(rows[0], { n: rows[0].high, low: 1, high: rows[0].high })
  })
})
