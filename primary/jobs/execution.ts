/**
 * One run of a job. While it runs, the process reports progress and prolongs its claim to the job. If the claim cannot be prolonged in
 * time, another process may have taken the job, so this run ends.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { JobData, JobKind, JobProgress, JobState, RunningJob } from './job.js'
import type { JobRecord, JobTable } from './job-table.js'
import { WORKER_LOST } from './workers/session.js'

export interface ExecutionParts {
  table: JobTable
  runner: string
  log: Pick<Logger, 'info' | 'warn'>
  nowMs: () => number
}

const REPORT_MS = 5_000
const RECORD_AGAIN_MS = 500
/** The first pause after a cause that usually passes at once. */
const SOON_S = 2
const NO_DATABASE = 'The database could not be reached'
/** Lines beyond this number are counted, not kept. */
const MAX_LINES = 5_000
const MAX_LINE_CHARACTERS = 1_000

type Outcome =
  { state: JobState; result?: JobData; error?: string } | { state: 'postponed'; error: string; firstPauseS: number }
type Interruption = 'cancelled' | 'stopped' | 'lost'

export class Execution implements RunningJob {
  /** How long a silent process keeps a job. */
  static readonly CLAIM_MS = 60_000

  readonly id: string
  readonly by: string
  readonly position: JobData | undefined
  previous: JobData | undefined
  readonly #job: JobRecord
  readonly #kind: JobKind
  readonly #parts: ExecutionParts
  readonly #abort = new AbortController()
  #interruption: Interruption | undefined
  #isStopping = false
  #progress: JobProgress | undefined
  #position: JobData | undefined
  #lines: { at: string; line: string }[] = []
  #written = 0
  #claimedMs: number
  #running: Promise<void> | undefined

  constructor(job: JobRecord, kind: JobKind, parts: ExecutionParts) {
    this.id = job.id
    this.by = job.createdBy
    this.position = job.position
    this.#job = job
    this.#kind = kind
    this.#parts = parts
    this.#claimedMs = parts.nowMs()
  }

  get signal(): AbortSignal {
    return this.#abort.signal
  }

  get newestProgress(): JobProgress | undefined {
    return this.#progress
  }

  progress(progress: JobProgress, position?: JobData): void {
    this.#progress = progress
    this.#position = position ?? this.#position
  }

  log(line: string): void {
    this.#written++
    if (this.#written > MAX_LINES) return
    const text = this.#written === MAX_LINES ? 'Further lines are not kept' : line.slice(0, MAX_LINE_CHARACTERS)
    this.#lines.push({ at: this.#now(), line: text.replaceAll('\0', '') })
  }

  /** Never rejects. */
  run(): Promise<void> {
    this.#running ??= this.#run()
    return this.#running
  }

  /** Asks the job to end for good. */
  cancel(): void {
    this.#stop('cancelled')
  }

  /** Asks the job to end so that the next process continues it, and waits until it has. */
  async interrupt(): Promise<void> {
    this.#isStopping = true
    this.#stop('stopped')
    await this.#running
  }

  #stop(why: Interruption): void {
    this.#interruption ??= why
    this.#abort.abort(new RegistryError('unavailable', `The job was ${this.#interruption}`))
  }

  async #run(): Promise<void> {
    const { id, kind } = this.#job
    const done = new AbortController()
    const reporting = this.#reportRegularly(done.signal)
    const ended = await this.#outcome()
    done.abort()
    await reporting
    await this.#record(ended).catch((error) => this.#recordLater(ended, error))
    if (ended.state === 'done') this.#parts.log.info({ job: id, kind, result: ended.result }, 'a job is done')
  }

  async #record(ended: Outcome): Promise<void> {
    const { table, runner } = this.#parts
    await this.#report()
    if (ended.state === 'postponed') await table.postpone(this.id, runner, { at: this.#now(), ...ended })
    else await table.end(this.id, runner, { at: this.#now(), ...ended })
  }

  /** Waits for a database that restarts. A job that failed meanwhile has probably failed for that reason, so it runs again. */
  async #recordLater(ended: Outcome, first: unknown): Promise<void> {
    const hasFailed = ended.state === 'failed' || ended.state === 'postponed'
    if (ended.state === 'failed') this.log(`Postponed: ${NO_DATABASE}`)
    const outcome: Outcome = hasFailed ? { state: 'postponed', error: NO_DATABASE, firstPauseS: SOON_S } : ended
    let error = first
    while (!this.#isStopping && this.#hasClaim) {
      try {
        return await this.#record(outcome)
      } catch (again) {
        error = again
      }
      await delay(RECORD_AGAIN_MS)
    }
    // The claim runs out, and the job is run again.
    const fields = { job: this.id, kind: this.#job.kind, ...errorFields(error) }
    this.#parts.log.warn(fields, 'the end of a job could not be recorded')
  }

  /** Whether the claim lasts long enough for another write. */
  get #hasClaim(): boolean {
    return this.#parts.nowMs() - this.#claimedMs <= Execution.CLAIM_MS - 2 * REPORT_MS
  }

  async #outcome(): Promise<Outcome> {
    try {
      const [last] = await this.#parts.table.list({ kind: this.#kind.name, state: 'done', limit: 1 })
      this.previous = last?.result
      return { state: 'done', result: await this.#kind.run(this.#job.input, this) }
    } catch (error) {
      if (this.#interruption === 'cancelled') return { state: 'cancelled' }
      if (this.#interruption !== undefined) return { state: 'waiting' }
      const fields = { job: this.id, kind: this.#job.kind, ...errorFields(error) }
      if (error instanceof RegistryError && error.kind === 'unavailable') {
        this.#parts.log.warn(fields, 'a job failed for now, and will be tried again')
        this.log(`Postponed: ${error.message}`)
        return { state: 'postponed', error: error.message, firstPauseS: error.code === WORKER_LOST ? SOON_S : 30 }
      }
      this.#parts.log.warn(fields, 'a job failed')
      const sentence =
        error instanceof RegistryError ? error.message : 'An unexpected error; the log of the primary says more'
      return { state: 'failed', error: sentence }
    }
  }

  async #reportRegularly(done: AbortSignal): Promise<void> {
    while (!done.aborted) {
      await delay(REPORT_MS, undefined, { signal: done, ref: false }).catch(() => undefined)
      if (done.aborted) return
      try {
        await this.#report()
      } catch (error) {
        this.#parts.log.warn({ job: this.id, ...errorFields(error) }, 'the progress of a job could not be recorded')
        if (!this.#hasClaim) this.#stop('lost')
      }
    }
  }

  async #report(): Promise<void> {
    const { table, runner, nowMs } = this.#parts
    const startedMs = nowMs()
    const aliveUntil = new Date(startedMs + Execution.CLAIM_MS).toISOString()
    const mine = await table.report(this.id, runner, { progress: this.#progress, position: this.#position, aliveUntil })
    if (!mine) return this.#stop('lost')
    this.#claimedMs = startedMs
    if (mine.isCancelled) this.#stop('cancelled')
    const lines = this.#lines
    await table.write(this.id, lines)
    this.#lines = this.#lines.slice(lines.length)
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }
}
