/** The tables that say what repositories occupy, compared with a count of all files, and quotas that count shared bytes once. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { formats } from '../../formats/index.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import type { LogReader } from '../../primary/events/log-reader.js'
import { Downloads } from '../../primary/packages/repositories/downloads.js'
import { packageUses } from '../../primary/storage/usage/package-uses.js'
import { StoredUsage } from '../../primary/storage/usage/stored-usage.js'
import { usageEndpoints } from '../../primary/storage/usage/usage.endpoints.js'
import { UsageReports } from '../../primary/storage/usage/usage-reports.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { Action, UserRecord } from '../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { RecordedRepository } from '../../protocol/registry/kinds/recorded.js'
import { serveApi } from '../../protocol/rest/api/serve.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { digestOf, repositoryRecord } from '../contracts/metadata.js'
import { logReaderOf } from '../support/log-reader.js'
import { access, grant, user } from '../support/memory-fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { Random } from '../support/random.js'
import { bodyOf, requestOf } from '../support/request.js'

const SEED = Number(process.env.CAIRN_SEED ?? Math.floor(Math.random() * 2 ** 32))
const DAY_MS = 86_400_000

describe(`the use of space (CAIRN_SEED=${SEED})`, () => {
  let database: TestDatabase
  let state: MetadataState
  let stored: StoredUsage
  let logReader: LogReader
  let ledger: PostgresLedger
  let reports: UsageReports
  let nowMs = Date.parse('2026-01-01T12:00:00Z')

  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())
  afterEach(() => logReader.close())
  beforeEach(async () => {
    const { pool } = database
    const rows = new PostgresRows(pool)
    const { head } = await rows.current([])
    state = await MetadataState.open(rows, head)
    logReader = logReaderOf(pool, state)
    stored = new StoredUsage({
      pool,
      logReader,
      metadata: state,
      packageOf: (_, name) => name.replace(/\/_blobs$/, ''),
      nowMs: () => nowMs,
    })
    ledger = new PostgresLedger(pool, state, () => new Date(nowMs).toISOString(), undefined, stored)
    const open = (record: RepositoryRecord) => new RecordedRepository(record, state, {} as Blobs)
    reports = new UsageReports({ pool, metadata: state, stored, formats, open, nowMs: () => nowMs })
  })

  const create = async (key: string, more: Partial<RepositoryRecord> = {}) => {
    const record = repositoryRecord(key, { redeploy: true, ...more })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key, record }], by: 'admin' })
    return record
  }
  const publish = (name: string, version: string, blobs: string[]): Step => {
    const files = blobs.map((text, i) => {
      const digest = digestOf(text) as Digest
      return { path: `${name}/${version}/${i}`, digest, size: 100 + text.length, root: digest, hashes: {} }
    })
    return {
      kind: 'publish',
      manifest: { package: name, version, files, meta: '{}', publishedAt: new Date(nowMs).toISOString() },
    }
  }

  it('gives its connection back when the database fails', async () => {
    let isReleased = false
    const client = {
      query: () => Promise.reject(new Error('the connection is lost')),
      release: () => {
        isReleased = true
      },
    }
    const pool = { connect: async () => client, query: async () => ({ rows: [] }) } as never
    logReader = await logReader.close().then(() => logReaderOf(pool, state))
    const lost = new StoredUsage({ pool, logReader, metadata: state, packageOf: (_, name) => name, nowMs: () => nowMs })
    await assert.rejects(lost.catchUp())
    assert.equal(isReleased, true)
  })

  it('the counted use is the same as a count of all files, whatever happened to them', async () => {
    const random = new Random(SEED)
    const records = [await create('one'), await create('two'), await create('three')]
    for (let round = 0; round < 12; round++) {
      for (let i = 0; i < 15; i++) {
        const { scope } = random.pick(records)
        const [name, version] = [random.pick(['a', 'b', 'b/_blobs', 'index/']), random.pick(['1', '2'])]
        const blobs = Array.from({ length: 1 + random.below(3) }, () => 'x'.repeat(random.below(random.pick([8, 32]))))
        const step = random.pick<Step>([
          publish(name, version, blobs),
          publish(name, version, blobs),
          { kind: 'remove', package: name, version },
          { kind: 'restore', package: name, version },
          { kind: 'withdraw', package: name, version, path: `${name}/${version}/0` },
        ])
        await ledger.commit({ scope, steps: [step], by: 'x' }).catch((error: unknown) => {
          assert.ok(error instanceof RegistryError, String(error))
        })
      }
      if (round === 8) {
        await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'three', record: null }], by: 'admin' })
        records.pop()
      }
      const found = await reports.repositories(
        records.map(({ scope }) => scope),
        30,
      )
      const held = await Promise.all(records.map(({ scope }) => state.files(scope, { limit: 1000 })))
      const visible = held.map((files) => files.filter(({ package: name }) => !name.endsWith('/')))
      for (const [i, { scope, key }] of records.entries()) {
        const files = visible[i] ?? []
        const digests = new Map(files.map(({ digest, size }) => [digest, size]))
        const others = new Set(visible.flatMap((some, j) => (j === i ? [] : some.map(({ digest }) => digest))))
        const own = [...digests].filter(([digest]) => !others.has(digest))
        const expected = [
          files.length,
          sum(files.map(({ size }) => size)),
          sum([...digests.values()]),
          sum(own.map(([, size]) => size)),
        ]
        const { files: count = 0, bytes = 0, storedBytes = 0, ownBytes = 0 } = found.get(scope) ?? {}
        assert.deepEqual([count, bytes, storedBytes, ownBytes], expected, `${key} in round ${round}`)
        const { items } = await reports.packages(repositoryRecord(key, { format: 'oci' }), {
          order: 'largest',
          limit: 10,
        })
        for (const use of items) {
          const mine = files.filter((file) => file.package.replace(/\/_blobs$/, '') === use.package)
          assert.equal(use.bytes, sum(mine.map(({ size }) => size)), `${use.package} of ${key}`)
          const needed = new Set(visible.flat().flatMap((file) => (mine.includes(file) ? [] : file.digest)))
          const freed = new Map(mine.flatMap(({ digest, size }) => (needed.has(digest) ? [] : [[digest, size]])))
          assert.equal(use.ownBytes, sum([...freed.values()]), `what only ${use.package} of ${key} has`)
        }
      }
    }
  })

  it('stores no row for a blob that only one file has', async () => {
    const { scope } = await create('single')
    await ledger.commit({
      scope,
      steps: [publish('a', '1', ['alone', 'twice']), publish('b', '1', ['twice'])],
      by: 'x',
    })
    await stored.catchUp()
    const { rows } = await database.pool.query('select digest, package from shared_blob where scope = $1 order by 2', [
      scope,
    ])
    assert.deepEqual(
      rows,
      ['a', 'b'].map((name) => ({ digest: digestOf('twice'), package: name })),
    )
  })

  it('an upgrade takes over the shared blobs as they were at the position of the follower', async () => {
    const { pool } = database
    const { scope } = await create('upgraded')
    const commit = (...steps: Step[]) => ledger.commit({ scope, steps, by: 'x' })
    await commit(
      publish('a', '1', ['both', 'both', 'mine']),
      publish('b', '1', ['both']),
      publish('set/', '1', ['both']),
    )
    await stored.catchUp()
    const sharedNow = async () =>
      (await pool.query('select * from shared_blob where scope = $1 order by 1, 3', [scope])).rows
    const expected = await sharedNow()
    assert.equal(expected.length, 2)
    await logReader.close()
    await commit({ kind: 'remove', package: 'b', version: '1' }, publish('c', '1', ['both', 'mine']))
    const migration = await readFile(join(packageRoot(), 'migrations', '0062_large_registry.sql'), 'utf8')
    await pool.query(
      `insert into blob_use (scope, digest, files, size) select scope, digest, sum(files), max(size) from shared_blob group by 1, 2;
       insert into blob_use values ('${scope}', '${digestOf('mine')}', 1, 104);
       drop table shared_blob, log_tile; drop index ingredient_contained; ${migration}`,
    )
    assert.deepEqual(await sharedNow(), expected)
  })

  it('tells what a package and a version share with others', async () => {
    const record = await create('shared', { format: 'npm' })
    const steps = [
      publish('left', '1', ['base', 'own']),
      publish('left', '2', ['base']),
      publish('right', '1', ['base', 'r']),
    ]
    await ledger.commit({ scope: record.scope, steps, by: 'x' })
    const packages = await pagesOf((after) => reports.packages(record, { order: 'largest', after, limit: 1 }))
    assert.deepEqual(
      packages.map(({ package: name, bytes, ownBytes }) => [name, bytes, ownBytes]),
      [
        ['left', 311, 103],
        ['right', 205, 101],
      ],
    )
    const versions = await pagesOf((after) => reports.versions(record, 'left', { after, limit: 1 }))
    assert.deepEqual(
      versions.map(({ version, bytes, ownBytes }) => [version, bytes, ownBytes]),
      [
        ['2', 104, 0],
        ['1', 207, 103],
      ],
    )
  })

  it('whoever may audit one repository cannot find out which bytes private repositories have', async () => {
    const [mine, theirs] = [await create('mine', { format: 'npm' }), await create('theirs', { public: false })]
    const owner = user('owner')
    const actions: Action[] = ['read', 'audit']
    await ledger.commit({ scope: FLEET, steps: [access(owner), grant('owner', 'mine', { actions })], by: 'x' })
    await ledger.commit({ scope: mine.scope, steps: [publish('guess', '1', ['secret'])], by: 'x' })
    const gate = new Gate(state, { verify: async () => false })
    const jobs = { list: async () => [] }
    const api = serveApi(usageEndpoints({ reports, metadata: state, gate, jobs }), { metadata: state, gate })
    const ownBytes = async (by: UserRecord) =>
      Promise.all(
        ['usage', 'usage/versions?package=guess'].map(async (path) => {
          const principal = { name: by.name, user: by, token: undefined }
          const reply = await api(requestOf('GET', `/api/v1/repositories/mine/${path}`), principal)
          assert.ok(reply)
          return JSON.parse(String(await bodyOf(reply))).items[0].own_bytes
        }),
      )
    assert.deepEqual(await ownBytes(owner), [106, 106])
    await ledger.commit({ scope: theirs.scope, steps: [publish('known', '1', ['secret'])], by: 'x' })
    assert.deepEqual(await ownBytes(owner), [106, 106])
    assert.deepEqual(await ownBytes({ ...owner, admin: true }), [0, 0])
  })

  it('knows growth and the packages that nobody uses', async () => {
    const record = await create('growing', { format: 'npm' })
    const downloads = new Downloads(database.pool, () => nowMs, stored)
    await ledger.commit({ scope: record.scope, steps: [publish('a', '1', ['a'])], by: 'x' })
    await stored.catchUp()
    nowMs += 40 * DAY_MS
    await ledger.commit({
      scope: record.scope,
      steps: [publish('b', '1', ['bb']), publish('c', '1', ['ccc'])],
      by: 'x',
    })
    downloads.count(record.scope, 'b/1/0')
    await downloads.flush()
    nowMs += 2 * DAY_MS
    downloads.count(record.scope, 'a/1/0')
    await downloads.flush()
    const use = (await reports.repositories([record.scope], 30)).get(record.scope)
    assert.deepEqual([use?.grownBytes, use?.usedAt], [205, new Date(nowMs).toISOString()])
    const uses = packageUses(database.pool, stored)
    const files = await uses.ofFiles([record.scope], ['a/1/0', 'b/1/0', 'c/1/0'])
    assert.deepEqual([...files].sort(), [
      ['a/1/0', 1],
      ['b/1/0', 1],
    ])
    const page = { by: 'downloads', isDescending: true, prefix: '', after: undefined, limit: 2 } as const
    const most = await uses.sorted([record.scope], page)
    assert.deepEqual(
      most.map(({ name, downloads, bytes }) => [name, downloads, bytes]),
      [
        ['b', 1, 102],
        ['a', 1, 101],
      ],
    )
    const rest = await uses.sorted([record.scope], { ...page, after: { value: 1, name: 'a' } })
    assert.deepEqual(
      rest.map(({ name }) => name),
      ['c'],
    )
    const least = await pagesOf((after) => reports.packages(record, { order: 'least_used', after, limit: 1 }))
    assert.deepEqual(
      least.map(({ package: name }) => name),
      ['c', 'b', 'a'],
    )
  })

  it('a quota counts bytes that several files share once, and holds exactly', async () => {
    const record = await create('limited', { quota: 350 })
    const commit = (...steps: Step[]) => ledger.commit({ scope: record.scope, steps, by: 'x' })
    await stored.catchUp()
    for (const version of ['1', '2', '3', '4']) await commit(publish('same', version, ['base', 'base']))
    await commit(publish('other', '1', ['other']))
    await commit(publish('more', '1', ['more!', 'base']))
    await assert.rejects(
      commit(publish('full', '1', ['something'])),
      /grow to 423 bytes, which exceeds its quota of 350 bytes/,
    )
    await commit(publish('full', '1', ['more!']))
    await commit({ kind: 'remove', package: 'other', version: '1' })
    await commit(publish('full', '2', ['something']))
    await ledger.recount()
    assert.equal(await ledger.usage(record.scope), 104 + 105 + 109)
  })
})

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** All items, read page by page. */
async function pagesOf<T>(
  read: (after: string | undefined) => Promise<{ items: T[]; next: string | null }>,
): Promise<T[]> {
  const all: T[] = []
  for (let after: string | undefined; ;) {
    const { items, next } = await read(after)
    all.push(...items)
    if (next === null) return all
    after = next
  }
}
