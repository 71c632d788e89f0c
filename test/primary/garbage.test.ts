/** Garbage collection with real records and files, and a clock that the test moves. */

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { markOf } from '../../protocol/stores/metadata/review-mark.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { collectGarbage } from '../support/garbage.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const DAY_MS = 86_400_000
const GRACE_MS = DAY_MS
const RESTORE_MS = 30 * DAY_MS

describe('a blob is deleted only when it is unreferenced, in no running transfer, and past its restore window', () => {
  const { scope } = repositoryRecord('files')
  let database: TestDatabase
  let dir: string
  let blobs: DiskBlobs
  let ledger: PostgresLedger
  let state: MetadataState
  const startedMs = Date.now()
  let nowMs = startedMs

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-collect-'))
    blobs = new DiskBlobs(join(dir, 'store'))
    await blobs.start()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date(nowMs).toISOString())
    const record = repositoryRecord('files', { redeploy: true })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'admin' })
  })
  after(async () => {
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const write = (text: string) => blobs.write(once(text), { limit: 1e7 })
  const commit = (...steps: Step[]) => ledger.commit({ scope, steps, by: 'x' })
  const run = async (days: number, keeps: (digest: Digest) => boolean = () => false) => {
    nowMs = startedMs + days * DAY_MS
    const { deleted } = await collectGarbage({
      declared: DECLARED,
      pool: database.pool,
      blobs,
      graceMs: GRACE_MS,
      restoreMs: RESTORE_MS,
      nowMs: () => nowMs,
      keeps,
      metadata: state,
      perSecond: 1e6,
    })
    return deleted
  }

  it('garbage collection deletes an upload that no record names after the grace period', async () => {
    const named = await write('named')
    const orphan = await write('orphan')
    await commit(publish('a', '1', 'a-1', named))
    assert.equal(await run(0.5), 0)
    assert.equal(await run(2), 1)
    assert.equal(await blobs.has(orphan.digest), false)
    assert.equal(await blobs.has(named.digest), true)
  })

  it('garbage collection deletes old lists of an index set after the grace period', async () => {
    const [old, current] = [await write('old list'), await write('new list')]
    await commit(publish('lists/', '', 'lists/old', old))
    await commit(publish('lists/', '', 'lists/new', current))
    assert.equal(await run(2.5), 0)
    assert.equal(await run(4), 1)
    assert.equal(await blobs.has(old.digest), false)
    assert.equal(await blobs.has(current.digest), true)
  })

  it('garbage collection keeps the newest list of a source of advisories, and deletes the one before', async () => {
    const [old, current] = [await write('old advisories'), await write('new advisories')]
    for (const blob of [old, current])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'listing', package: 'advisories/osv', blob }], by: 'x' })
    assert.equal(await run(6), 1)
    assert.deepEqual([await blobs.has(old.digest), await blobs.has(current.digest)], [false, true])
  })

  it('garbage collection keeps removed files as long as they can be restored, and then deletes them', async () => {
    const bytes = await write('to be removed')
    await commit(publish('b', '1', 'b-1', bytes))
    await commit({ kind: 'remove', package: 'b', version: '1' })
    assert.equal(await run(20), 0)
    await commit({ kind: 'restore', package: 'b', version: '1' })
    assert.equal(await run(100), 0)
    await commit({ kind: 'remove', package: 'b', version: '1' })
    assert.equal(await run(129), 0)
    assert.equal(await run(131), 1)
    assert.equal(await blobs.has(bytes.digest), false)
  })

  it('garbage collection keeps bytes that two paths share while one of them exists', async () => {
    const bytes = await write('shared')
    await commit(publish('c', '1', 'c-1', bytes))
    await commit(publish('d', '1', 'd-1', bytes))
    await commit({ kind: 'remove', package: 'c', version: '1' })
    assert.equal(await run(400), 0)
    assert.equal(await blobs.has(bytes.digest), true)
  })

  it('garbage collection deletes replaced bytes once they were unreferenced for the grace period', async () => {
    const first = await write('first')
    await commit(publish('e', '1', 'e-1', first))
    assert.equal(await run(500), 0)
    const second = await write('second')
    await commit(publish('e', '1', 'e-1', second))
    assert.equal(await run(500.5), 0)
    assert.equal(await run(502), 1)
    assert.equal(await blobs.has(first.digest), false)
    assert.equal(await blobs.has(second.digest), true)
  })

  it('garbage collection keeps what a rejection brings back as long as the removed version can be restored', async () => {
    const [released, waiting] = [await write('released'), await write('waiting')]
    const before = manifestOf('g', '1', 'g-1', released)
    const held = manifestOf('g', '1', 'g-1', waiting)
    const mark = markOf({ state: 'held', reasons: [], since: before.publishedAt, by: 'x', arrived: [], before })
    await commit({ kind: 'publish', manifest: before })
    await commit({ kind: 'publish', manifest: { ...held, files: [...held.files, mark] } })
    await commit({ kind: 'remove', package: 'g', version: '1' })
    assert.equal(await run(531), 0)
    assert.equal(await run(533), 2)
  })

  it('garbage collection deletes the files of a deleted repository once it cannot be restored', async () => {
    const bytes = await write('in a repository that goes')
    const record = repositoryRecord('going')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'going', record }], by: 'admin' })
    await ledger.commit({ scope: record.scope, steps: [publish('f', '1', 'f-1', bytes)], by: 'x' })
    assert.equal(await run(540), 0)
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'going', record: null }], by: 'admin' })
    assert.equal(await run(569), 0)
    assert.equal(await run(571), 1)
    assert.equal(await blobs.has(bytes.digest), false)
  })

  it('garbage collection keeps an unreferenced blob that the primary needs for something else', async () => {
    const { digest } = await write('a baseline for new nodes')
    assert.equal(await run(600, (one) => one === digest), 0)
    assert.equal(await run(600), 1)
  })

  it('a download that has begun gets the whole blob, even if it is deleted meanwhile', async () => {
    const text = 'a long text '.repeat(300_000)
    const stored = await write(text)
    const chunks = (await blobs.open(stored, scope)).read()[Symbol.asyncIterator]()
    const received = [Buffer.from((await chunks.next()).value ?? [])]
    assert.equal(await run(700), 1)
    for (let next = await chunks.next(); !next.done; next = await chunks.next()) received.push(Buffer.from(next.value))
    assert.ok(Buffer.concat(received).equals(Buffer.from(text)))
  })
})

function manifestOf(name: string, version: string, path: string, stored: StoredBlob): Manifest {
  const files: RecordedFile[] = [{ path, ...stored }]
  return { package: name, version, files, meta: '{}', publishedAt: '2026-01-01T00:00:00.000Z' }
}

function publish(name: string, version: string, path: string, stored: StoredBlob): Step {
  return { kind: 'publish', manifest: manifestOf(name, version, path, stored), tags: [] }
}

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}
