/**
 * Garbage collection races with uploads, copies and restores. Each of them refers to bytes at the last moment at which they are offered, and
 * commits as late as it may, one grace period after that. The collector runs before, in between, and around the commit.
 */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { ListedBlob } from '../../protocol/stores/blobs/store.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { collectGarbage } from '../support/garbage.js'
import { MemoryBlobs } from '../support/memory-blobs.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const DAY_MS = 86_400_000
const GRACE_MS = DAY_MS
const RESTORE_MS = 30 * DAY_MS

/** A content store whose blobs have the times of the test's clock. */
class AgedBlobs extends MemoryBlobs {
  readonly #nowMs: () => number
  readonly #written = new Map<Digest, number>()
  /** Awaited before the next deletion. */
  beforeDeletion: (() => Promise<unknown>) | undefined

  constructor(nowMs: () => number) {
    super()
    this.#nowMs = nowMs
  }

  async store(text: string): Promise<StoredBlob> {
    const stored = await this.write(once(text), { limit: 1000 })
    this.#written.set(stored.digest, this.#nowMs())
    return stored
  }

  override async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    for await (const blob of super.list()) yield { ...blob, writtenAtMs: this.#written.get(blob.digest) ?? 0 }
  }

  override async delete(digest: Digest, writtenBeforeMs = 0): Promise<boolean> {
    const wait = this.beforeDeletion
    this.beforeDeletion = undefined
    await wait?.()
    return (this.#written.get(digest) ?? 0) < writtenBeforeMs && super.delete(digest)
  }
}

describe('garbage collection deletes nothing that …', () => {
  const { scope } = repositoryRecord('files')
  let nowMs = Date.parse('2026-01-01T00:00:00Z')
  const blobs = new AgedBlobs(() => nowMs)
  let database: TestDatabase
  let state: MetadataState
  let ledger: PostgresLedger

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date(nowMs).toISOString())
    const record = repositoryRecord('files', { redeploy: true })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'admin' })
  })
  after(async () => {
    await ledger.close()
    await database.close()
  })

  const collect = () =>
    collectGarbage({
      declared: DECLARED,
      pool: database.pool,
      blobs,
      metadata: state,
      graceMs: GRACE_MS,
      restoreMs: RESTORE_MS + GRACE_MS,
      perSecond: 1e9,
      nowMs: () => nowMs,
      keeps: () => false,
    })
  const commit = (...steps: Step[]) => ledger.commit({ scope, steps, by: 'x' })
  const publish = (path: string, stored: StoredBlob): Step => {
    const manifest = { package: path, version: '', files: [{ path, ...stored }], meta: '', publishedAt: '' }
    return { kind: 'publish', manifest }
  }
  const remove = (path: string): Step => ({ kind: 'remove', package: path, version: '' })
  const isWhole = async (path: string) => {
    const file = await state.file(scope, path)
    assert.ok(file && (await blobs.has(file.digest)), `the bytes of ${path} are gone`)
  }

  it('an upload stores and commits later', async () => {
    const stored = await blobs.store('uploaded')
    nowMs += GRACE_MS - 1
    await collect()
    await commit(publish('uploaded', stored))
    await isWhole('uploaded')
  })

  it('an upload stores again after the collector has found it unused', async () => {
    await blobs.store('known')
    nowMs += 2 * GRACE_MS
    blobs.beforeDeletion = async () => commit(publish('again', await blobs.store('known')))
    assert.equal((await collect()).deleted, 0)
    await isWhole('again')
  })

  it('a copy refers to, although its source is removed or replaced meanwhile', async () => {
    for (const end of ['removed', 'replaced']) {
      const stored = await blobs.store(`to be copied, and ${end}`)
      await commit(publish(`source ${end}`, stored))
      nowMs += 100 * DAY_MS
      const other = await blobs.store(`instead of ${end}`)
      await commit(end === 'removed' ? remove(`source ${end}`) : publish(`source ${end}`, other))
      nowMs += GRACE_MS - 1
      await collect()
      await commit(publish(`copy ${end}`, stored))
      await isWhole(`copy ${end}`)
    }
  })

  it('somebody restores at the end of the time for it', async () => {
    await commit(publish('restored', await blobs.store('restored')))
    await commit(remove('restored'))
    nowMs += RESTORE_MS
    assert.ok(await state.removed(scope, 'restored'))
    nowMs += GRACE_MS - 1
    await collect()
    await commit({ kind: 'restore', package: 'restored', version: '' })
    await isWhole('restored')
  })
})

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}
