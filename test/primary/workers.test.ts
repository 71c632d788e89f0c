/** The parts that connect a primary with its workers, and one job in a real worker. test/faults/workers.test.ts has the faults. */
import assert from 'node:assert/strict'
import { createHash, randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { getPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { openPool } from '../../primary/database/postgres/pool.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { answerWith, remote, WorkerChannel } from '../../primary/jobs/workers/channel.js'
import { followState } from '../../primary/jobs/workers/following-state.js'
import { linePair } from '../../primary/jobs/workers/line.js'
import { Mailbox } from '../../primary/jobs/workers/mailbox.js'
import { WorkerSession } from '../../primary/jobs/workers/session.js'
import { PrimaryBlobs, type StoreAsks, storeAnswers } from '../../primary/jobs/workers/store-calls.js'
import { WorkerTable, workerAdmission } from '../../primary/jobs/workers/worker-table.js'
import { Workers } from '../../primary/jobs/workers/workers.js'
import { asStoreOwner } from '../../primary/packages/repositories/garbage.js'
import { withAddedKeys } from '../../primary/protection/who-uses/added-keys.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { waitForProcessorMs } from '../../protocol/process/priority.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { processFleet } from '../support/processes.js'
import { assertRetained, isGone, whileRetentionWaits, withOldVersions, workerOf } from '../support/workers.js'

const pulse = () => ({ head: { epoch: 1, number: 0 }, nowMs: 0, requestsPerSecond: 0 })

it('retention and its queries run with a lower priority, in a process that ends with the primary', async (t) => {
  const database = await testDatabase({ isEmbedded: true })
  const fleet = await processFleet({ primary: { databaseUrl: database.url } })
  t.after(() => fleet.close().then(() => database.close()))
  await withOldVersions(fleet, 'old')
  let worker = 0
  const id = await whileRetentionWaits(fleet, database.pool, 'old', async ({ backend }) => {
    worker = (await workerOf(fleet.primary.pid)) ?? assert.fail('There is no worker')
    assert.equal(getPriority(worker), Math.max(10, getPriority()))
    assert.equal(getPriority(backend), getPriority(worker))
    if (existsSync('/proc/self/schedstat')) assert.ok((await waitForProcessorMs(worker)) > 0)
    const { rows } = await database.pool.query<{ pid: number }>('select pg_backend_pid() as pid')
    assert.equal(getPriority(rows[0]?.pid), getPriority())
  })
  await assertRetained(fleet, database.pool, 'old', id)
  await fleet.primary.kill('SIGTERM')
  assert.ok(await isGone(worker))
})

describe('a session with a worker', () => {
  function sessionWith(run: (channel: WorkerChannel, number: number, signal: AbortSignal) => unknown) {
    const [near, far] = linePair()
    const channel: WorkerChannel = new WorkerChannel(far, (call, [order], signal) =>
      call === 'run' ? run(channel, (order as { run: number }).run, signal) : 1,
    )
    const session = new WorkerSession('one', near, {
      answers: {},
      pulse,
      patienceMs: () => 500,
      onEnded: async () => undefined,
    })
    return { session, channel }
  }

  it('refuses the proposals of a task that has ended', async (t) => {
    const { session, channel } = sessionWith((own, number) => own.call('ask', [number, 'commit', ['during']]))
    t.after(() => session.end())
    const committed: string[] = []
    await session.run('any', undefined, { commit: (what: string) => committed.push(what) }, t.signal)
    await assert.rejects(channel.call('ask', [1, 'commit', ['afterwards']]), /The task has ended/)
    assert.deepEqual(committed, ['during'])
  })

  it('replaces a worker that answers its pulse but does not end a cancelled task', async (t) => {
    const stop = new AbortController()
    const { session } = sessionWith(() => new Promise(() => stop.abort()))
    // The pulse does not keep a process alive.
    const alive = setInterval(() => undefined, 1000)
    t.after(() => clearInterval(alive))
    await assert.rejects(session.run('any', undefined, {}, stop.signal), {
      code: 'worker_lost',
      message: /did not end a task/,
    })
  })

  it('keeps a silent worker while it waits for a processor, and replaces it once it could have answered', async (t) => {
    const [near] = linePair()
    let beats = 0
    const line = { ...near, starvedMs: async () => 2000 * Math.min(++beats, 1) }
    const session = new WorkerSession('one', line, {
      answers: {},
      pulse,
      patienceMs: () => 500,
      onEnded: async () => undefined,
    })
    const alive = setInterval(() => undefined, 1000)
    t.after(() => clearInterval(alive))
    await assert.rejects(session.run('any', undefined, {}, t.signal), /has not answered/)
    assert.ok(beats > 1, `it was replaced after ${beats} beats`)
  })

  it('passes a cancellation on, and waits until the task has ended', async (t) => {
    const stop = new AbortController()
    const { session } = sessionWith(async (_, __, signal) => {
      stop.abort()
      await once(signal, 'abort')
      return 'tidied up'
    })
    t.after(() => session.end())
    assert.equal(await session.run('any', undefined, {}, stop.signal), 'tidied up')
  })
})

it('keys that a worker has named are passed on although it dies before it reports its commit', async () => {
  const told: string[][] = []
  const work = withAddedKeys(told.push.bind(told), async ({ willAdd }) => {
    await willAdd(['first'])
    assert.deepEqual(told, [], 'nobody looks for rows that are not committed yet')
    await willAdd(['second'])
    throw new Error('The worker was lost')
  })
  await assert.rejects(work, /lost/)
  assert.deepEqual(told, [['first'], ['second']])
})

describe('workers and the database', () => {
  const record = repositoryRecord('files')
  let database: TestDatabase
  let dir: string
  let blobs: DiskBlobs
  let state: MetadataState
  let ledger: PostgresLedger

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-workers-'))
    blobs = new DiskBlobs(dir)
    await blobs.start()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date().toISOString())
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'admin' })
  })
  after(async () => {
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const store = (text: string) => blobs.write(singleChunk(Buffer.from(text)), { limit: 100 })
  function publish(path: string, stored: StoredBlob) {
    const manifest = { package: path, version: '', files: [{ path, ...stored }], meta: '', publishedAt: '' }
    return ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }], by: 'admin' })
  }

  it('a superseded worker loses its open transaction, and gets no new connection', async (t) => {
    const [table, id] = [new WorkerTable(database.pool), randomUUID()]
    await table.add({ id, name: 'one', edition: 'any' })
    const pool = openPool({
      url: database.url,
      connections: 2,
      onLost: () => undefined,
      admission: workerAdmission(id, false),
    })
    t.after(() => pool.end())
    const client = await pool.connect()
    await client.query(`begin; insert into content_day values ('2027-01-01', 1)`)
    await table.supersede(id)
    await assert.rejects(client.query('commit')).finally(() => client.release(true))
    await assert.rejects(pool.query(`insert into content_day values ('2027-01-02', 1)`), { code: 'superseded' })
    assert.equal((await database.pool.query('select from content_day')).rowCount, 0)
  })

  it('messages cross Postgres in order, until the worker is superseded', async () => {
    const [table, id] = [new WorkerTable(database.pool), randomUUID()]
    await table.add({ id, name: 'one', edition: 'any' })
    const [near, far] = [new Mailbox(database.url, id, 'primary'), new Mailbox(database.url, id, 'worker')]
    const heard: unknown[] = []
    new WorkerChannel(far, (_, [value]) => heard.push(value) && value)
    const channel = new WorkerChannel(near, () => undefined)
    const sent = Array.from({ length: 200 }, (_, i) => ({ i, bytes: randomBytes(i * 100), kept: new Set(['a\0b']) }))
    assert.deepEqual(await Promise.all(sent.map((value) => channel.call('echo', [value]))), sent)
    assert.deepEqual(heard, sent)
    await table.supersede()
    for (const reason of await Promise.all([near.ended, far.ended])) assert.match(reason, /has lost its connection/)
  })

  it('a further worker of another version gets no work', async (t) => {
    const table = new WorkerTable(database.pool)
    const workers = new Workers({
      ...{ table, pulse, answers: {}, patienceMs: 60_000, edition: 'Cairn 2' },
      startWorker: () => assert.fail('No task runs here'),
      setup: { databaseUrl: database.url, folder: dir },
      log: { info: () => undefined, warn: () => undefined },
    })
    t.after(() => workers.close())
    await workers.fence()
    await table.add({ id: randomUUID(), name: 'old', edition: 'Cairn 1' })
    await workers.tend(true)
    assert.deepEqual([workers.sessions, workers.refused.map(({ name }) => name)], [[], ['old']])
  })

  it('a worker that is silent is replaced long before its time while something urgent waits for it', async (t) => {
    const workers = new Workers({
      ...{ table: new WorkerTable(database.pool), pulse, answers: {}, patienceMs: 3_600_000, edition: 'any' },
      startWorker: () => linePair()[0],
      setup: { databaseUrl: database.url, folder: dir },
      log: { info: () => undefined, warn: () => undefined },
    })
    t.after(() => workers.close())
    const running = workers.run({ name: 'any', run: async () => undefined }, undefined, {
      signal: t.signal,
      answers: {},
    })
    await assert.rejects(workers.urgently(running), /has not answered for 3 seconds/)
  })

  it("a worker's memory is as new as each row that it has read, and waits for the primary's", async () => {
    const awaited: number[] = []
    const { metadata } = await followState(database.pool, state.head, async (number) => awaited.push(number))
    assert.equal(await metadata.stamp(record.scope, 'late'), 0)
    const { number } = await publish('late', await store('late'))
    assert.equal((await metadata.package(record.scope, 'late'))?.last, number)
    assert.deepEqual([metadata.stamp(record.scope, 'late'), metadata.head.number, awaited], [number, number, [number]])
  })

  for (const size of [0, 1000, 512 * 1024, 1_500_000])
    it(`a worker writes and reads a blob of ${size} bytes through the primary`, async () => {
      const [near, far] = linePair()
      const answers = storeAnswers(blobs)
      new WorkerChannel(near, (name, input) => answerWith(answers, name, input))
      const channel = new WorkerChannel(far, () => undefined)
      const own = new PrimaryBlobs(remote<StoreAsks>((name, input) => channel.call(name, input)))
      const body = randomBytes(size)
      async function* chunks() {
        for (let at = 0; at < size; at += 70_000) yield body.subarray(at, at + 70_000)
      }
      const stored = await own.write(chunks(), { limit: size })
      assert.equal(stored.digest, createHash('sha256').update(body).digest('hex'))
      const bytes = await own.open(stored, record.scope)
      assert.deepEqual(await collect(bytes.read(), size), body)
      const [start, end] = [Math.floor(size / 5), Math.floor(size * 0.9)]
      assert.deepEqual(await collect(bytes.read({ start, end }), size), body.subarray(start, end))
    })

  it('the primary deletes no blob that a worker proposes unless it is unused', async () => {
    const [used, kept, unused] = [await store('used'), await store('kept'), await store('unused')]
    await publish('used', used)
    const times = { graceMs: 0, restoreMs: 0, nowMs: () => Date.now() + 60_000 }
    const parts = {
      ...times,
      pool: database.pool,
      metadata: state,
      blobs,
      keeps: (digest: string) => digest === kept.digest,
    }
    await asStoreOwner(parts, (owner) => owner.deleteUnused([used, kept, unused]))
    assert.deepEqual(await Promise.all([used, kept, unused].map(({ digest }) => blobs.has(digest))), [
      true,
      true,
      false,
    ])
  })
})
