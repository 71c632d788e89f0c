/**
 * Runs jobs: takes those that are due, reports their progress, and ends them when they are cancelled or the process stops. An interrupted
 * job continues where it last reported a position, in the next process that takes it. Different kinds of jobs run side by side.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Execution } from './execution.js'
import type { JobData, JobKind } from './job.js'
import { type JobFilter, type JobRecord, type JobSchedule, JobTable } from './job-table.js'
import { nextRun } from './timing.js'

export interface JobsOptions {
  pool: Pick<pg.Pool, 'query'>
  log: Pick<Logger, 'info' | 'warn'>
  nowMs: () => number
  /** Default: the clock is never in doubt. */
  clock?: { readonly mayDelete: boolean }
}

const DAY_MS = 86_400_000
/** How long ended jobs are listed. */
const KEPT_MS = 90 * DAY_MS
/** Also finds jobs that other processes added or lost. */
const LOOK_MS = 30_000
const SOONEST_MS = 50
const MAX_LINES = 10_000
const CLOSE_MS = 10_000
const IN_DOUBT = 'This run was left out, because the clock may be wrong. `cairn doctor` says more'

export class Jobs {
  readonly #options: JobsOptions
  readonly #table: JobTable
  readonly #kinds = new Map<string, JobKind>()
  readonly #missing = new Map<string, string>()
  readonly #runner = randomUUID()
  readonly #running = new Map<string, Execution>()
  #timer: NodeJS.Timeout | undefined
  #looking: Promise<void> | undefined
  #mustLookAgain = false
  #isOpen = false
  #isPlanned = false

  constructor(options: JobsOptions) {
    this.#options = options
    this.#table = new JobTable(options.pool)
  }

  /** A kind may also be defined while jobs run, when its feature is switched on. */
  define(kind: JobKind): void {
    this.#kinds.set(kind.name, kind)
    this.#isPlanned = false
    this.wake()
  }

  /** Withdraws a kind of job, and tells whoever asks for it why there is none here, such as a setting that is missing. */
  explain(kind: string, why: string): void {
    this.#kinds.delete(kind)
    this.#missing.set(kind, why)
  }

  get kinds(): JobKind[] {
    return [...this.#kinds.values()]
  }

  /** Does not wait for the database, which may take no writes at the moment. */
  start(): void {
    this.#isOpen = true
    this.wake()
  }

  /** Interrupts running jobs. The next process continues them. */
  async close(): Promise<void> {
    this.#isOpen = false
    clearTimeout(this.#timer)
    await this.#looking
    const ended = Promise.all([...this.#running.values()].map((execution) => execution.interrupt()))
    // A job that does not listen must not keep the process from ending.
    await Promise.race([ended, delay(CLOSE_MS, undefined, { ref: false })])
  }

  /** Looks for jobs that are due. */
  wake(): void {
    if (!this.#isOpen) return
    this.#mustLookAgain = true
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
      if (this.#mustLookAgain) this.wake()
    })
  }

  /** Throws `invalid` for an unknown kind or an input that does not fit. */
  async add(kind: string, input: unknown, by: string, dueAt?: string): Promise<JobRecord> {
    const at = this.#now()
    const job = await this.#table.add({ kind, input: this.#checked(kind, input), by, dueAt: dueAt ?? at, at })
    this.wake()
    return job
  }

  list(filter: JobFilter): Promise<JobRecord[]> {
    return this.#table.list(filter)
  }

  /** Throws `missing`. */
  async get(id: string): Promise<JobRecord> {
    const job = isId(id) ? await this.#table.get(id) : undefined
    const progress = this.#running.get(id)?.newestProgress
    return progress ? { ...existing(job, id), progress } : existing(job, id)
  }

  lines(id: string): Promise<{ at: string; line: string }[]> {
    return this.#table.lines(id, MAX_LINES)
  }

  /** Throws `missing`. A running job ends soon after; one that has ended stays as it is. */
  async cancel(id: string): Promise<JobRecord> {
    const job = existing(isId(id) ? await this.#table.cancel(id, this.#now()) : undefined, id)
    this.#running.get(id)?.cancel()
    return job
  }

  /** Throws `conflict` unless the job failed or was cancelled. */
  async retry(id: string): Promise<JobRecord> {
    const { kind, state } = await this.get(id)
    if (!this.#kinds.has(kind)) throw this.#unknown(kind)
    const job = await this.#table.retry(id, this.#now())
    if (!job)
      throw new RegistryError('conflict', `Job ${id} is ${state}; only a failed or cancelled job can be retried`)
    this.wake()
    return job
  }

  /** Number of kinds whose last run failed. */
  async failing(): Promise<number> {
    return (await this.lastRuns()).filter(({ state }) => state === 'failed').length
  }

  /** The last complete run of each kind. */
  lastRuns(): Promise<JobRecord[]> {
    return this.#table.lastRuns([...this.#kinds.keys()])
  }

  schedules(): Promise<JobSchedule[]> {
    return this.#table.schedules()
  }

  /** Also creates the schedule if the kind has none. The next run is planned anew when the timing changes. */
  async reschedule(
    kind: string,
    changes: { [K in 'everySeconds' | 'atMinute' | 'isPaused']?: JobSchedule[K] | undefined } & { input?: unknown },
  ): Promise<JobSchedule> {
    const before = await this.#table.schedule(kind)
    // A schedule can be paused although its job is not there at the moment.
    const input = before && changes.input === undefined ? before.input : this.#checked(kind, changes.input ?? {})
    const known = before ?? this.#kinds.get(kind)?.schedule
    const timing = {
      everySeconds: changes.everySeconds ?? known?.everySeconds ?? DAY_MS / 1000,
      atMinute: 'atMinute' in changes ? changes.atMinute : known?.atMinute,
    }
    const isMoved =
      !before || before.isPaused || timing.everySeconds !== before.everySeconds || timing.atMinute !== before.atMinute
    const schedule = {
      kind,
      input,
      ...timing,
      isPaused: changes.isPaused ?? before?.isPaused ?? false,
      nextAt: isMoved ? iso(nextRun(timing, this.#options.nowMs())) : before.nextAt,
    }
    await this.#table.replan(schedule)
    this.wake()
    return schedule
  }

  async #look(): Promise<void> {
    let waitMs = LOOK_MS
    while (this.#mustLookAgain && this.#isOpen) {
      this.#mustLookAgain = false
      try {
        await this.#planNew()
        await this.#enqueueDue()
        await this.#takeDue()
        const nextAt = await this.#table.nextAt([...this.#kinds.keys()])
        if (nextAt !== undefined) waitMs = Math.min(LOOK_MS, Date.parse(nextAt) - this.#options.nowMs())
      } catch (error) {
        this.#options.log.warn(errorFields(error), 'jobs that are due were not looked for')
      }
    }
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.wake(), Math.max(SOONEST_MS, waitMs)).unref()
  }

  /** Gives kinds that this database has not seen their first schedule. */
  async #planNew(): Promise<void> {
    if (this.#isPlanned) return
    for (const { name, schedule } of this.#kinds.values()) {
      if (!schedule) continue
      const nowMs = this.#options.nowMs()
      const { firstSeconds } = schedule
      const firstMs = firstSeconds === undefined ? nextRun(schedule, nowMs) : nowMs + firstSeconds * 1000
      await this.#table.plan({ kind: name, input: {}, ...schedule, isPaused: false, nextAt: iso(firstMs) })
    }
    this.#isPlanned = true
  }

  async #enqueueDue(): Promise<void> {
    const at = this.#now()
    for (const schedule of await this.#table.schedules()) {
      const { kind, input, isPaused, nextAt, everySeconds } = schedule
      // Such a run was planned while the clock was ahead.
      if (Date.parse(nextAt) > Date.parse(at) + everySeconds * 1000 + DAY_MS)
        await this.#table.advance(schedule, iso(nextRun(schedule, Date.parse(at))))
      if (isPaused || nextAt > at || !this.#kinds.has(kind)) continue
      // The job is added first: if the process ends in between, the job exists already and is not added twice.
      await this.#table.add({ kind, input, by: 'schedule', dueAt: at, at })
      await this.#table.advance(schedule, iso(nextRun(schedule, this.#options.nowMs())))
      if (this.#mayDelete) await this.#table.forget(iso(this.#options.nowMs() - KEPT_MS))
    }
  }

  async #takeDue(): Promise<void> {
    await this.#table.bringBack(this.#now())
    await this.#table.release(this.#now())
    const kinds = [...this.#kinds.keys()]
    while (this.#isOpen) {
      const nowMs = this.#options.nowMs()
      const job = await this.#table.take(kinds, this.#runner, iso(nowMs), iso(nowMs + Execution.CLAIM_MS))
      const kind = job && this.#kinds.get(job.kind)
      if (!job || !kind) return
      if (kind.deletesByAge && job.createdBy === 'schedule' && !this.#mayDelete) {
        await this.#table.end(job.id, this.#runner, { state: 'cancelled', at: iso(nowMs), error: IN_DOUBT })
        continue
      }
      const { log, nowMs: clock } = this.#options
      const execution = new Execution(job, kind, { table: this.#table, runner: this.#runner, log, nowMs: clock })
      this.#running.set(job.id, execution)
      void execution.run().then(() => {
        this.#running.delete(job.id)
        this.wake()
      })
    }
  }

  get #mayDelete(): boolean {
    return this.#options.clock?.mayDelete !== false
  }

  #checked(name: string, input: unknown): JobData {
    const kind = this.#kinds.get(name)
    if (!kind) throw this.#unknown(name)
    const parsed = kind.input.safeParse(input)
    if (parsed.success) return parsed.data
    const { path, message } = parsed.error.issues[0] ?? { path: [], message: 'invalid' }
    throw new RegistryError('invalid', `The input of ${name} is wrong: ${[...path, message].join(': ')}`)
  }

  #unknown(kind: string): RegistryError {
    return new RegistryError('invalid', this.#missing.get(kind) ?? `There is no job ${kind}`, { code: 'job_unknown' })
  }

  #now(): string {
    return iso(this.#options.nowMs())
  }
}

function existing(job: JobRecord | undefined, id: string): JobRecord {
  if (job) return job
  throw new RegistryError('missing', `There is no job ${id}`)
}

/** Ids are PostgreSQL's bigint. */
function isId(text: string): boolean {
  return /^\d{1,18}$/.test(text)
}

function iso(ms: number): string {
  return new Date(ms).toISOString()
}
