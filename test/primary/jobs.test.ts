/** Jobs in a real database, by processes that come and go, on a clock that the test moves. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, it } from 'node:test'
import { z } from 'zod'
import { type JobKind, jobKind, type RunningJob } from '../../primary/jobs/job.js'
import { Jobs } from '../../primary/jobs/jobs.js'
import { nextRun } from '../../primary/jobs/timing.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const DAY_S = 86_400
const DAY_MS = DAY_S * 1000
const SILENT = { info: () => undefined, warn: () => undefined }

describe('jobs', () => {
  let database: TestDatabase
  let nowMs = Date.parse('2026-03-01T12:00:00Z')
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  const open = async (kinds: JobKind[], clock = () => nowMs) => {
    const jobs = new Jobs({ pool: database.pool, log: SILENT, nowMs: clock })
    for (const kind of kinds) jobs.define(kind)
    jobs.start()
    return jobs
  }
  const ends = (jobs: Jobs, id: string, state: string) => until(async () => (await jobs.get(id)).state === state)

  it('a daily job runs every day on a primary that is restarted every day', async () => {
    let runs = 0
    const daily = kindOf('daily', async () => ({ run: ++runs }), { everySeconds: DAY_S })
    for (let day = 0; day < 4; day++) {
      const jobs = await open([daily])
      await until(async () => (await jobs.list({ kind: 'daily', state: 'done', limit: 10 })).length === day)
      await jobs.close()
      nowMs += DAY_MS
    }
    assert.equal(runs, 3)
  })

  it('schedules and waiting jobs return from the future when the clock is set back', async () => {
    const kinds = [kindOf('hourly', async () => ({}), { everySeconds: 3600 }), kindOf('asked', async () => ({}))]
    const ahead = await open(kinds, () => nowMs + 3650 * DAY_MS)
    await until(async () => (await ahead.schedules()).some(({ kind }) => kind === 'hourly'))
    await ahead.close()
    const { id } = await ahead.add('asked', {}, 'admin')
    const jobs = await open(kinds)
    await ends(jobs, id, 'done')
    const hourly = (await jobs.schedules()).find(({ kind }) => kind === 'hourly')
    await jobs.close()
    assert.equal(hourly?.nextAt, new Date(nowMs + 3_600_000).toISOString())
  })

  it('a job that deletes by age runs only on request while the clock is in doubt', async () => {
    const jobs = new Jobs({ pool: database.pool, log: SILENT, nowMs: () => nowMs, clock: { mayDelete: false } })
    jobs.define({ ...kindOf('deleting', async () => ({})), deletesByAge: true })
    jobs.start()
    await ends(jobs, (await jobs.add('deleting', {}, 'schedule')).id, 'cancelled')
    await ends(jobs, (await jobs.add('deleting', {}, 'admin')).id, 'done')
    await jobs.close()
  })

  it('a job that a stopping process interrupts continues from its last position in the next one', async () => {
    const seen: unknown[] = []
    const begun = new EventTarget()
    const counting = kindOf('counting', async (job) => {
      seen.push(job.position)
      if (job.position) return { from: job.position.at }
      job.progress({ done: 7, total: 10, unit: 'steps' }, { at: 7 })
      job.log('seven steps are done')
      begun.dispatchEvent(new Event('begun'))
      await aborted(job)
      return {}
    })
    const first = await open([counting])
    const waiting = once(begun, 'begun')
    const { id } = await first.add('counting', {}, 'admin')
    await waiting
    assert.deepEqual((await first.get(id)).progress, { done: 7, total: 10, unit: 'steps' })
    await first.close()
    const second = await open([counting])
    await ends(second, id, 'done')
    assert.deepEqual((await second.get(id)).result, { from: 7 })
    assert.deepEqual(
      (await second.lines(id)).map(({ line }) => line),
      ['seven steps are done'],
    )
    assert.deepEqual(seen, [undefined, { at: 7 }])
    await second.close()
  })

  it('the job of a process that died is run by another one, and given up if it ends one after the other', async () => {
    let runs = 0
    const deadly = kindOf('deadly', async (job) => {
      runs++
      await aborted(job)
      return {}
    })
    const dead: Jobs[] = []
    const start = nowMs
    const first = await open([deadly], () => start)
    const { id } = await first.add('deadly', {}, 'admin')
    dead.push(first)
    for (let run = 1; run <= 5; run++) {
      await until(async () => runs === run)
      // A process whose clock stands still does not prolong its claim, like one that is dead.
      const later = start + run * 120_000
      dead.push(await open([deadly], () => later))
    }
    const last = dead.at(-1) ?? first
    await ends(last, id, 'failed')
    assert.match((await last.get(id)).error ?? '', /ended several times while it ran this job/)
    await Promise.all(dead.map((one) => one.close()))
    assert.equal((await last.get(id)).state, 'failed')
  })

  it('a cancelled job ends, and continues when it is retried', async () => {
    let runs = 0
    const long = kindOf('long', async (job) => {
      if (++runs === 1) await aborted(job)
      return { runs }
    })
    const jobs = await open([long])
    const { id } = await jobs.add('long', {}, 'admin')
    await until(async () => runs === 1)
    await jobs.cancel(id)
    await ends(jobs, id, 'cancelled')
    await jobs.retry(id)
    await ends(jobs, id, 'done')
    await assert.rejects(jobs.retry(id), /only a failed or cancelled job can be retried/)
    const later = await jobs.add('long', {}, 'admin', new Date(nowMs + DAY_MS).toISOString())
    assert.equal((await jobs.cancel(later.id)).state, 'cancelled')
    await jobs.close()
  })

  it('many processes run each job once, and one job of a kind at a time', async () => {
    const runs: string[] = []
    let running = 0
    let most = 0
    const busy = kindOf('busy', async (job) => {
      runs.push(job.id)
      most = Math.max(most, ++running)
      await new Promise((resolve) => setImmediate(resolve))
      running--
      return {}
    })
    const processes = await Promise.all(Array.from({ length: 4 }, () => open([busy])))
    const added = await Promise.all(
      Array.from({ length: 12 }, (_, i) => processes[i % 4]?.add('busy', { text: String(i) }, 'admin')),
    )
    const [first] = processes
    await until(async () => {
      for (const one of processes) one.wake()
      return (await first?.list({ kind: 'busy', state: 'done', limit: 100 }))?.length === added.length
    })
    assert.deepEqual(runs.sort(), added.map((job) => job?.id).sort())
    assert.equal(most, 1)
    await Promise.all(processes.map((one) => one.close()))
  })

  it('a failed job tells administrators what they can do about it, and no inner details', async () => {
    const failing = kindOf('failing', async () => {
      throw new RegistryError('conflict', 'The folder is not empty')
    })
    const buggy = kindOf('buggy', async () => {
      throw new Error('password=hunter2')
    })
    const jobs = await open([failing, buggy])
    const [a, b] = [await jobs.add('failing', {}, 'admin'), await jobs.add('buggy', {}, 'admin')]
    await Promise.all([ends(jobs, a.id, 'failed'), ends(jobs, b.id, 'failed')])
    assert.equal((await jobs.get(a.id)).error, 'The folder is not empty')
    assert.match((await jobs.get(b.id)).error ?? '', /^An unexpected error/)
    assert.equal(await jobs.failing(), 2)
    await jobs.close()
  })

  it('a job that finds something unavailable runs again, later each time, and fails in the end', async () => {
    let runs = 0
    const patient = kindOf('patient', async () => {
      if (++runs !== 3) throw new RegistryError('unavailable', 'The bucket cannot be reached')
      return {}
    })
    const jobs = await open([patient])
    const next = async (id: string) => {
      const before = runs
      const { dueAt } = await jobs.get(id)
      const waitMs = Date.parse(dueAt) - nowMs
      nowMs = Date.parse(dueAt)
      jobs.wake()
      await until(async () => runs > before && (await jobs.get(id)).state !== 'running')
      return waitMs / 1000
    }
    const first = await jobs.add('patient', {}, 'admin')
    await until(async () => (await jobs.get(first.id)).error !== undefined)
    assert.deepEqual([await next(first.id), await next(first.id)], [30, 60])
    assert.equal((await jobs.get(first.id)).state, 'done')
    const second = await jobs.add('patient', { text: 'again' }, 'admin')
    await until(async () => (await jobs.get(second.id)).error !== undefined)
    for (let i = 0; i < 4; i++) await next(second.id)
    assert.equal((await jobs.get(second.id)).state, 'failed')
    await jobs.close()
  })

  it('a job that fails while the database restarts continues from its last position, before its claim has run out', async () => {
    let refusals = 0
    const query = (text: string, values: unknown[]) =>
      refusals-- > 0 ? Promise.reject(new Error('connection refused')) : database.pool.query(text, values)
    const jobs = new Jobs({ pool: { query } as typeof database.pool, log: SILENT, nowMs: () => nowMs })
    const cutOff = kindOf('cut-off', async (job) => {
      if (job.position) return job.position
      job.progress({ done: 7, unit: 'steps' }, { at: 7 })
      refusals = 3
      throw new Error('the connection has ended')
    })
    const watching = await open([])
    jobs.define(cutOff)
    const { id } = await jobs.add('cut-off', {}, 'admin')
    jobs.start()
    await until(async () => (await watching.get(id)).error === 'The database could not be reached')
    nowMs += 2000
    jobs.wake()
    await ends(watching, id, 'done')
    assert.deepEqual((await watching.get(id)).result, { at: 7 })
    await Promise.all([jobs.close(), watching.close()])
  })

  it('refuses unknown kinds, inputs and ids', async () => {
    const jobs = await open([kindOf('known', async () => ({}))])
    await assert.rejects(jobs.add('unknown', {}, 'admin'), /There is no job unknown/)
    await assert.rejects(jobs.add('known', { text: 3 }, 'admin'), /The input of known is wrong: text/)
    for (const id of ['0', 'x', '9'.repeat(30)]) await assert.rejects(jobs.get(id), /There is no job/)
    await jobs.close()
  })

  it('a paused schedule rests until it is resumed', async () => {
    let runs = 0
    const hourly = kindOf('hourly', async () => ({ run: ++runs }), { everySeconds: 3600 })
    const jobs = await open([hourly])
    await jobs.reschedule('hourly', { isPaused: true })
    nowMs += DAY_MS
    jobs.wake()
    assert.equal((await jobs.schedules()).find(({ kind }) => kind === 'hourly')?.isPaused, true)
    const { nextAt } = await jobs.reschedule('hourly', { isPaused: false, everySeconds: 7200 })
    assert.equal(nextAt, new Date(nowMs + 7_200_000).toISOString())
    assert.equal(runs, 0)
    nowMs += 7_200_000
    jobs.wake()
    await until(async () => runs === 1)
    await jobs.close()
  })
})

it('regular jobs keep their time of day, also after a late run', () => {
  const at = (now: string, everySeconds: number, atMinute?: number) =>
    new Date(nextRun({ everySeconds, atMinute }, Date.parse(now))).toISOString()
  assert.equal(at('2026-03-01T12:00:00Z', DAY_S), '2026-03-02T12:00:00.000Z')
  assert.equal(at('2026-03-01T01:00:00Z', DAY_S, 120), '2026-03-01T02:00:00.000Z')
  assert.equal(at('2026-03-01T02:00:05Z', DAY_S, 120), '2026-03-02T02:00:00.000Z')
  assert.equal(at('2026-03-01T02:00:05Z', DAY_S / 4, 120), '2026-03-01T08:00:00.000Z')
  assert.equal(at('2026-03-01T02:00:05Z', 7 * DAY_S, 120), '2026-03-08T02:00:00.000Z')
  assert.equal(at('2026-03-01T09:00:00Z', 7 * DAY_S, 120), '2026-03-08T02:00:00.000Z')
})

function kindOf(
  name: string,
  run: (job: RunningJob) => Promise<Record<string, unknown>>,
  schedule?: { everySeconds: number },
): JobKind {
  const input = z.strictObject({ text: z.string().optional() })
  return jobKind({
    name,
    summary: 'A job of the tests',
    input,
    ...(schedule ? { schedule } : {}),
    run: (_, job) => run(job),
  })
}

async function aborted({ signal }: RunningJob): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort')
  signal.throwIfAborted()
}
