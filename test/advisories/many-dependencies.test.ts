/** What who-uses says, and how much it reads, if the table of dependencies is large. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type pg from 'pg'
import { formats } from '../../formats/index.js'
import { parseQuestion } from '../../primary/protection/who-uses/affected-packages.js'
import { missingDependencies } from '../../primary/protection/who-uses/chain-ends.js'
import {
  addDependencies,
  type DependencyRelation,
  type DependencyRow,
} from '../../primary/protection/who-uses/dependency-table.js'
import { latestDownloadsOf } from '../../primary/protection/who-uses/download-stats.js'
import { SavedLockFiles } from '../../primary/protection/who-uses/lock-files.js'
import { certainUses } from '../../primary/protection/who-uses/uses.js'
import type { UseVisibility } from '../../primary/protection/who-uses/visibility.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const record = { ...repositoryRecord('main'), format: 'npm' }
const visibility: UseVisibility = {
  repositories: [{ record, isWhole: true }],
  seesFile: () => true,
  seesLockFile: () => true,
}

function row(kind: DependencyRelation, key: string, scope = record.scope): DependencyRow {
  const shown = { package: 'app', version: '1.0.0' }
  return { ...shown, scope, kind, key, wanted: '1.0.0', details: { shown, path: 'app.tgz', place: 'development' } }
}

describe('a large table of dependencies', () => {
  let database: TestDatabase
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  async function batchesOf(text: string, visible: UseVisibility, limit: number) {
    const parts = { pool: database.pool, lockFiles: new SavedLockFiles(database.pool, () => undefined) }
    const question = parseQuestion(text, formats, () => [], false)
    const batches = []
    for await (const batch of certainUses(parts, question, visible, limit)) batches.push(batch)
    return batches
  }

  it('a requirement is met by a version among many, wherever it stands in their order', async (t) => {
    t.after(() => database.pool.query(`delete from ingredient where key = 'npm lib'`))
    const rowsOf = (kind: DependencyRelation, versions: string[]) =>
      versions.map((wanted) => ({ ...row(kind, 'npm lib'), wanted }))
    const stored = Array.from({ length: 9 }, (_, i) => `${i + 1}.0.0`)
    await addDependencies(database.pool, [...rowsOf('is', stored), ...rowsOf('needs', ['^1', '^5', '^9', '^10'])])
    const npm = formats.filter(({ name }) => name === 'npm')
    assert.deepEqual(
      (await missingDependencies(database.pool, npm, visibility, new Set())).map(({ reason }) => reason),
      ['app@1.0.0 in main needs lib ^10, which is not stored here, so the chain ends there'],
    )
  })

  it('says after a few queries that there are too many to check, and never that all are stored', async () => {
    let queries = 0
    const query = (text: string, values: unknown[]) => {
      queries++
      return database.pool.query(text, values)
    }
    const npm = formats.filter(({ name }) => name === 'npm')
    const reasons = async () =>
      (await missingDependencies({ query } as pg.Pool, npm, visibility, new Set())).map(({ reason }) => reason)
    const addLibraries = (prefix: string, length: number) =>
      addDependencies(
        database.pool,
        Array.from({ length }, (_, i) => [row('is', `npm ${prefix}${i}`), row('needs', `npm ${prefix}${i}`)]).flat(),
      )
    await addLibraries('few-', 600)
    assert.deepEqual(await reasons(), [])

    await addLibraries('many-', 5000)
    await addDependencies(database.pool, [row('needs', 'npm absent')])
    queries = 0
    assert.deepEqual(await reasons(), [
      'app@1.0.0 in main needs absent 1.0.0, which is not stored here, so the chain ends there',
      'There are too many npm dependencies to check that all are stored here',
    ])
    assert.ok(queries < 10, `${queries} queries`)
  })

  it('yields the uses in all repositories in bounded batches, also those that follow from another repository', async () => {
    const repositories = ['a', 'b', 'c'].map((scope) => ({ record: { ...record, scope }, isWhole: true }))
    const inherited = (scope: string): DependencyRow => {
      const own = row('needs', 'npm worm', scope)
      return { ...own, wanted: '^1.5.0', details: { ...own.details, onlyIfSeen: ['c'] } }
    }
    await addDependencies(database.pool, [
      ...['a', 'b'].map((scope) => row('is', 'npm worm', scope)),
      // The only version that the requirement admits lies beyond the limit.
      { ...row('is', 'npm worm', 'c'), wanted: '1.5.1' },
      ...['a', 'b', 'c'].map((scope) => row('contains', 'npm worm', scope)),
      ...['a', 'a', 'a', 'b', 'b', 'c'].map(inherited),
    ])
    const batches = await batchesOf('worm <2.0.0', { ...visibility, repositories }, 2)
    const scopes = (list: 'stored' | 'containing' | 'dependents') =>
      batches.flatMap((batch) => batch[list]?.map(({ scope }) => scope).join('') ?? [])
    assert.deepEqual(scopes('stored'), ['a', 'bc'])
    assert.deepEqual(scopes('containing'), ['a', 'bc'])
    assert.deepEqual(scopes('dependents'), ['aa', 'bb', 'c'])
  })

  it('reads only the latest download of each user, so that the addresses of CI displace nobody', async () => {
    const { pool } = database
    await addDependencies(
      pool,
      ['1', '2'].map((version) => ({ ...row('is', 'npm app'), version })),
    )
    await pool.query(
      `insert into record (scope, kind, name, sub, since, value)
       select $1, 'file', v, '', 1, json_build_object('package', 'app', 'version', v) from unnest(array['1', '2']) as v`,
      [record.scope],
    )
    await pool.query(
      `insert into downloader select $1, path, to_timestamp(at), name, at, 1, to_timestamp(at) from (
         values ('1', 'dora', 1), ('2', 'dora', 2) union all select '1', 'ci', generate_series(3, 20003)) as t(path, name, at)`,
      [record.scope],
    )
    const [batch] = await batchesOf('app', visibility, 2)
    assert.deepEqual(
      await latestDownloadsOf(pool, batch?.stored ?? [], ({ scope }) => [
        { scope, key: '', createdAt: '', untilMs: Number.POSITIVE_INFINITY },
      ]),
      [
        { user: 'ci', version: 0, lastAt: new Date(20_003_000) },
        { user: 'dora', version: 1, lastAt: new Date(2_000) },
      ],
    )
  })
})
