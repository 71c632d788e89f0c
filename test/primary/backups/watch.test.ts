/** What a primary says about its backups when it is started again without CAIRN_BACKUP. */

import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { BackupWatch, defineVaultJobs } from '../../../primary/backups/jobs.js'
import { PrimaryClock } from '../../../primary/database/log/clock.js'
import { Jobs } from '../../../primary/jobs/jobs.js'
import type { PrimaryStorage } from '../../../primary/storage/open.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { until } from '../../support/fleet.js'
import { type TestDatabase, testDatabase } from '../../support/postgres.js'

const nowMs = () => Date.parse('2026-12-22T12:00:00Z')
const SILENT = { info: () => undefined, warn: () => undefined }

let database: TestDatabase
before(async () => {
  database = await testDatabase()
})
after(() => database.close())

/** Opens jobs and backups as a primary does that is started with or without a place for backups. */
function start(backups: PrimarySettings['backups']) {
  const settings = { backups, storage: { allow: [] as string[] } } as unknown as PrimarySettings
  const jobs = new Jobs({ pool: database.pool, log: SILENT, nowMs })
  const watch = new BackupWatch(settings, nowMs)
  const storage = { pool: database.pool, clock: new PrimaryClock() } as PrimaryStorage
  defineVaultJobs(settings, watch, {
    workers: { run: () => assert.fail('No job runs here') },
    storage,
    jobs,
    version: '1',
    nowMs,
  })
  return { jobs, watch }
}

it('a primary that never had a place for backups raises no alarm, and says what to set', async () => {
  const { jobs, watch } = start(undefined)
  await watch.refresh()
  assert.deepEqual([watch.isWatched, watch.isLate], [false, false])
  for (const kind of ['backup', 'backup-verify', 'repository-restore'])
    await assert.rejects(jobs.add(kind, {}, 'admin'), { kind: 'invalid', message: /set CAIRN_BACKUP/ })
})

it('the alarm about backups survives a restart without the place for them, until their schedule is paused', async () => {
  const { jobs: before } = start({ place: '/none', keep: { days: 1, weeks: 0, months: 0 }, alarmHours: 36 })
  before.start()
  await until(async () => (await before.schedules()).length > 0)
  await before.close()

  const { jobs, watch } = start(undefined)
  await watch.refresh()
  assert.deepEqual([watch.isWatched, watch.isLate, watch.isOn], [true, true, false])
  await jobs.reschedule('backup', { isPaused: true })
  await watch.refresh()
  assert.equal(watch.isLate, false)
})
