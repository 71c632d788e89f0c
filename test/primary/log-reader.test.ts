/** The reader of the log: its followers, their positions, and the migration that carries earlier positions over. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import type { Follower } from '../../primary/events/follower.js'
import type { PageOfChanges } from '../../primary/events/log-pages.js'
import type { LogReader, LogReaderParts } from '../../primary/events/log-reader.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { logReaderOf } from '../support/log-reader.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const [quiet, busy] = [repositoryRecord('quiet'), repositoryRecord('busy')]
/** Two repositories, one publish to `quiet`, and the rest to `busy`: three pages. */
const CHANGES = 230
const ALL = Array.from({ length: CHANGES }, (_, i) => i + 1)
/** A follower with this pause runs only when the test asks it to. */
const ON_DEMAND_MS = 3_600_000

describe('the reader of the log', () => {
  let database: TestDatabase
  let ledger: PostgresLedger
  let state: MetadataState
  let readers: LogReader[] = []
  let failed: string[]

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    let nowMs = Date.UTC(2026, 0)
    const now = () => new Date(nowMs++).toISOString()
    ledger = new PostgresLedger(database.pool, state, now)
    for (const record of [quiet, busy])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'ann' })
    for (const number of ALL.slice(2)) {
      const manifest = { package: `p${number}`, version: '1', files: [], meta: '{}', publishedAt: now() }
      await ledger.commit({
        scope: (number === 3 ? quiet : busy).scope,
        steps: [{ kind: 'publish', manifest }],
        by: 'ann',
      })
    }
    await database.pool.query('create table copied (follower text, number integer)')
  })
  after(async () => {
    await ledger?.close()
    await database?.close()
  })
  beforeEach(async () => {
    failed = []
    await database.pool.query('truncate copied, log_position')
  })
  afterEach(async () => {
    await Promise.all(readers.map((reader) => reader.close()))
    readers = []
  })

  /** A process. */
  const open = (metadata: LogReaderParts['metadata'] = state) => {
    const reader = logReaderOf(database.pool, metadata, (_, follower) => failed.push(follower))
    readers.push(reader)
    return reader
  }
  interface Copying {
    name?: string
    version?: number
    gatherMs?: number
    /** Runs in the transaction of each page, after its rows were written. */
    onPage?: (page: PageOfChanges) => unknown
  }
  /** Copies the number of each change into a table. */
  const copy = (reader: LogReader, { name = 'copy', version = 1, gatherMs = ON_DEMAND_MS, onPage }: Copying = {}) =>
    reader.project<null>({
      name,
      version,
      gatherMs,
      reset: (db) => db.query('delete from copied where follower = $1', [name]).then(() => null),
      update: async (progress) => {
        for await (const page of progress.pages())
          await progress.save(page.end.number, {
            write: async (db) => {
              const numbers = page.changes.map(({ number }) => number)
              await db.query('insert into copied select $1, unnest($2::integer[])', [name, numbers])
              await onPage?.(page)
            },
          })
      },
    })
  const copied = async (name = 'copy') => {
    const { rows } = await database.pool.query('select number from copied where follower = $1 order by 1', [name])
    return rows.map(({ number }) => number)
  }
  const lags = (reader: LogReader) =>
    Object.fromEntries(reader.lags().map(({ labels, value }) => [labels.follower, value]))

  it('a follower that hangs or fails delays no other, and its lag says how far it is behind', async () => {
    const reader = open()
    let resume = () => {}
    const hanging = new Promise<void>((resolve) => {
      resume = resolve
    })
    let isBroken = true
    copy(reader, { name: 'slow', gatherMs: 1, onPage: () => hanging })
    copy(reader, { name: 'broken', gatherMs: 1, onPage: () => isBroken && assert.fail('broken') })
    copy(reader, { name: 'sound', gatherMs: 1 })
    try {
      await until(
        async () => lags(reader).slow === CHANGES && failed.length > 0 && (await copied('sound')).length === CHANGES,
      )
      await until(async () => lags(reader).sound === 0)
      assert.deepEqual(lags(reader), { slow: CHANGES, broken: CHANGES, sound: 0 })
      assert.deepEqual(new Set(failed), new Set(['broken']))
    } finally {
      resume()
    }
    isBroken = false
    reader.wake()
    await until(async () => reader.lags().every(({ value }) => value === 0))
    for (const name of ['slow', 'broken', 'sound']) assert.deepEqual(await copied(name), ALL)
  })

  it('a follower that fails before it has read its position counts as behind', async () => {
    const reader = open()
    const run = () => Promise.reject(new Error('no position'))
    await assert.rejects(reader.follow({ name: 'lost', gatherMs: ON_DEMAND_MS, run }).catchUp(), /no position/)
    assert.deepEqual(lags(reader), { lost: CHANGES })
  })

  it('a crash in the second page loses no change and repeats none', async () => {
    const crashing = copy(open(), { onPage: ({ end }) => end.number > 100 && assert.fail('crash') })
    await assert.rejects(crashing.catchUp(), /crash/)
    assert.deepEqual(await copied(), ALL.slice(0, 99))
    const first: (number | undefined)[] = []
    await copy(open(), { onPage: ({ changes }) => first.push(changes[0]?.number) }).catchUp()
    assert.equal(first[0], 100)
    assert.deepEqual(await copied(), ALL)
  })

  it('two processes that run the same follower never write a page twice', async () => {
    await assert.rejects(copy(open(), { onPage: () => assert.fail('crash') }).catchUp(), /crash/)
    await Promise.allSettled([copy(open()).catchUp(), copy(open()).catchUp()])
    await copy(open()).catchUp()
    assert.deepEqual(await copied(), ALL)
  })

  it('followers share decoded changes and events, also from the middle of a page', async () => {
    const reader = open()
    const firstPage = async (number: number) => {
      const pages: PageOfChanges[] = []
      const run = async (follower: Follower) => {
        for await (const page of follower.pages({ epoch: 1, number })) pages.push(page)
        return undefined
      }
      await reader.follow({ name: 'receiver', gatherMs: ON_DEMAND_MS, run }).catchUp()
      return pages[0] ?? assert.fail()
    }
    const [whole, rest] = [await firstPage(0), await firstPage(50)]
    assert.equal(rest.changes[0]?.number, 51)
    assert.equal(rest.changes[0], whole.changes[50])
    const [event] = await rest.events()
    assert.equal(event?.id, '1.51')
    assert.ok((await whole.events()).includes(event))
  })

  it('derived tables are rebuilt for a new epoch, a new version or a missing position, and not for a restart', async () => {
    const isRebuilt = async (reader: LogReader, version = 1) => {
      let hasRead = false
      const onPage = () => {
        hasRead = true
      }
      await copy(reader, { version, onPage }).catchUp()
      assert.deepEqual(await copied(), ALL)
      return hasRead
    }
    assert.equal(await isRebuilt(open()), true)
    assert.equal(await isRebuilt(open()), false)
    assert.equal(await isRebuilt(open(), 2), true)
    await database.pool.query('delete from log_position')
    assert.equal(await isRebuilt(open(), 2), true)
    assert.equal(await isRebuilt(open({ head: { epoch: 2, number: CHANGES }, scope: () => undefined }), 2), true)
  })

  it('a follower with effects outside continues at the same place in a new epoch', async () => {
    const reader = open({ head: { epoch: 2, number: CHANGES }, scope: (scope) => state.scope(scope) })
    const ids: string[] = []
    const run = async (follower: Follower) => {
      for await (const page of follower.pages({ epoch: 1, number: CHANGES - 2 }))
        ids.push(...(await page.events()).map(({ id }) => id))
      return undefined
    }
    await reader.follow({ name: 'receiver', gatherMs: ON_DEMAND_MS, run }).catchUp()
    assert.deepEqual(ids, [`2.${CHANGES - 1}`, `2.${CHANGES}`])
  })

  it('the migration carries over the positions of usage, advisories and dependencies', async () => {
    const { pool } = database
    const migration = await readFile(join(packageRoot(), 'migrations', '0056_log_position.sql'), 'utf8')
    const progress = { epoch: 1, number: 210, scopes: [busy.scope], basis: 'lists' }
    await pool.query('update usage_position set number = 200')
    await pool.query('insert into advisory_progress (progress) values ($1)', [JSON.stringify(progress)])
    await pool.query(
      "insert into ingredient_position values ($1, 1, 3, 'a'), ($2, 1, 220, 'b'), ('rescued', 0, 5, '')",
      [quiet.scope, busy.scope],
    )
    await pool.query(`drop table log_position; ${migration}`)
    const resumed = async (name: string) => {
      let found: unknown
      await open()
        .project({
          name,
          version: 1,
          gatherMs: ON_DEMAND_MS,
          reset: () => assert.fail(`${name} is rebuilt`),
          update: async ({ number, notes }) => {
            found = [number, notes]
          },
        })
        .catchUp()
      return found
    }
    assert.deepEqual(await resumed('usage'), [200, { hasDownloads: true }])
    assert.deepEqual(await resumed('advisories'), [210, { scopes: [busy.scope], basis: 'lists' }])
    assert.deepEqual(await resumed('dependencies'), [220, { [quiet.scope]: 'a', [busy.scope]: 'b' }])
  })
})
