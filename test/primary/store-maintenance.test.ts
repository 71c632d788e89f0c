/** The daily check of all files, as a job that is interrupted. */

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import { Jobs } from '../../primary/jobs/jobs.js'
import { maintainStore } from '../../primary/packages/repositories/store-maintenance.js'
import { StoreAlarm } from '../../primary/storage/content/alarm.js'
import { PieceRequests } from '../../primary/storage/content/piece-requests.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { diskError } from '../../protocol/stores/blobs/descriptor.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { testDatabase } from '../support/postgres.js'
import { damageBlob } from '../support/stored-blobs.js'

it('the check of all files goes on where it was interrupted, and fails if files are unreadable, damaged or missing', async (t) => {
  const database = await testDatabase()
  const dir = await mkdtemp(join(tmpdir(), 'cairn-check-'))
  const blobs = new DiskBlobs(join(dir, 'store'), { reverifyMs: 0 })
  await blobs.start()
  const state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
  const ledger = new PostgresLedger(database.pool, state, () => new Date().toISOString())
  t.after(async () => {
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })
  const record = repositoryRecord('files')
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'admin' })
  const digests: Digest[] = []
  for (let i = 0; i < 30; i++) {
    const stored = await blobs.write(once(`file ${i}`), { limit: 100 })
    const manifest = { package: `f${i}`, version: '', files: [{ path: `f${i}`, ...stored }], meta: '', publishedAt: '' }
    await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest } satisfies Step], by: 'x' })
    digests.push(stored.digest)
  }
  digests.sort()
  const checked: Digest[] = []
  let onCheck = (): void => undefined
  const watched = new Proxy(blobs, {
    get: (target, name) => {
      if (name !== 'check') return Reflect.get(target, name).bind(target)
      return (...asked: Parameters<DiskBlobs['check']>) => {
        checked.push(asked[0].digest)
        onCheck()
        return target.check(...asked)
      }
    },
  })
  const open = () => {
    const jobs = new Jobs({
      pool: database.pool,
      log: { info: () => undefined, warn: () => undefined },
      nowMs: Date.now,
    })
    const storage = {
      pool: database.pool,
      blobs: watched,
      ledger,
      state,
      pieceRequests: new PieceRequests(),
      content: { alarm: new StoreAlarm(blobs) },
    }
    maintainStore({ scrubRate: 1e9, restoreDays: 30, garbageRate: 100 } as PrimarySettings, {
      declared: DECLARED,
      storage,
      keeps: () => false,
      jobs,
      workers: { run: () => assert.fail('No garbage is collected here') },
    })
    jobs.start()
    return jobs
  }

  const first = open()
  let closed: Promise<void> | undefined
  onCheck = () => {
    if (checked.length === 20) closed = first.close()
  }
  const { id } = await first.add('scrub', {}, 'admin')
  await until(async () => closed !== undefined)
  await closed
  const second = open()
  await until(async () => (await second.get(id)).state === 'done')
  assert.deepEqual([...new Set(checked)], digests)
  assert.ok(checked.length <= digests.length + 8, 'at most the interrupted group of files is read twice')
  const { blobs: files } = (await second.get(id)).result as { blobs: number }
  assert.equal(files, digests.length, 'the files that were checked before the interruption count')

  onCheck = () => {
    if (checked.at(-1) === digests[2]) throw diskError(Object.assign(new Error('read'), { code: 'EIO' }))
  }
  const failing = await second.add('scrub', {}, 'admin')
  await until(async () => ['done', 'failed'].includes((await second.get(failing.id)).state))
  assert.equal((await second.get(failing.id)).error, '1 of 30 files could not be read')

  await damageBlob(join(dir, 'store'), digests[0] as Digest)
  await blobs.delete(digests[1] as Digest)
  const again = await second.add('scrub', {}, 'admin')
  await until(async () => (await second.get(again.id)).state === 'failed')
  assert.equal((await second.get(again.id)).error, '1 damaged and 1 missing files could not be repaired')
  const log = (await second.lines(again.id)).map(({ line }) => line).join('\n')
  assert.match(log, new RegExp(`^files: \\S+ with the SHA-256 ${digests[0]} is damaged`, 'm'))
  assert.match(log, new RegExp(`^files: \\S+ with the SHA-256 ${digests[1]} is missing; no node is connected`, 'm'))
  await second.close()
})

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}
