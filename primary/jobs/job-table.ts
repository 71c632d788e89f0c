/** Jobs and their schedules in Postgres. Several processes can take jobs from the table; each job is taken by one of them. */
import type pg from 'pg'
import type { JobData, JobProgress, JobState, JobTiming } from './job.js'

type Queryable = Pick<pg.Pool, 'query'>

export interface JobRecord {
  id: string
  kind: string
  input: JobData
  state: JobState
  createdBy: string
  createdAt: string
  dueAt: string
  startedAt: string | undefined
  endedAt: string | undefined
  isCancelled: boolean
  progress: JobProgress | undefined
  position: JobData | undefined
  result: JobData | undefined
  error: string | undefined
}

export interface JobSchedule extends JobTiming {
  kind: string
  input: JobData
  isPaused: boolean
  nextAt: string
}

export interface JobFilter {
  kind?: string | undefined
  state?: JobState | undefined
  /** Id of the last job of the previous page. */
  after?: string | undefined
  limit: number
}

type JobRow = Record<'id' | 'kind' | 'input' | 'created_by', string> & {
  state: JobState
  is_cancelled: boolean
} & Record<'created_at' | 'due_at', Date> &
  Record<'started_at' | 'ended_at', Date | null> &
  Record<'progress' | 'position' | 'result' | 'error', string | null>

interface ScheduleRow {
  kind: string
  input: string
  every_seconds: string
  at_minute: number | null
  is_paused: boolean
  next_at: Date
}

/**
 * After this many attempts that were interrupted without reaching a new position, the job has failed. Either something that it needs was
 * unavailable, or the process ended, perhaps because of the job.
 */
const MAX_INTERRUPTIONS = 5
const LOST = 'The primary ended several times while it ran this job'

export class JobTable {
  readonly #db: Queryable

  constructor(db: Queryable) {
    this.#db = db
  }

  /** Adds a job, or returns one that waits already for the same input and is due no later. */
  async add(job: { kind: string; input: JobData; by: string; dueAt: string; at: string }): Promise<JobRecord> {
    const input = JSON.stringify(job.input)
    const waiting = await this.#jobs(
      `select * from job where kind = $1 and input = $2 and state = 'waiting' and due_at <= $3 order by id limit 1`,
      [job.kind, input, job.dueAt],
    )
    if (waiting[0]) return waiting[0]
    const added = await this.#jobs(
      `insert into job (kind, input, state, created_by, created_at, due_at) values ($1, $2, 'waiting', $3, $4, $5) returning *`,
      [job.kind, input, job.by, job.at, job.dueAt],
    )
    return known(added[0])
  }

  /** Newest first. */
  list({ kind, state, after, limit }: JobFilter): Promise<JobRecord[]> {
    return this.#jobs(
      `select * from job where ($1::text is null or kind = $1) and ($2::text is null or state = $2) and ($3::bigint is null or id < $3)
       order by id desc limit $4`,
      [kind ?? null, state ?? null, after ?? null, limit],
    )
  }

  async get(id: string): Promise<JobRecord | undefined> {
    return (await this.#jobs('select * from job where id = $1', [id]))[0]
  }

  /** Oldest first. */
  async lines(id: string, limit: number): Promise<{ at: string; line: string }[]> {
    const { rows } = await this.#db.query<{ at: Date; line: string }>(
      'select at, line from job_log where job = $1 order by id limit $2',
      [id, limit],
    )
    return rows.map(({ at, line }) => ({ at: at.toISOString(), line }))
  }

  /** Takes a job that is due, unless another job of the same kind is running. */
  async take(kinds: readonly string[], runner: string, at: string, aliveUntil: string): Promise<JobRecord | undefined> {
    const taken = await this.#jobs(
      `update job set state = 'running', runner = $2, alive_until = $4, started_at = coalesce(started_at, $3)
       where id = (
         select id from job where state = 'waiting' and due_at <= $3 and kind = any($1)
           and not exists (select from job as other where other.kind = job.kind and other.state = 'running')
         order by due_at, id limit 1 for update skip locked)
       returning *`,
      [kinds, runner, at, aliveUntil],
    ).catch((error: { code?: string }) => {
      // Another process has just taken a job of the same kind (unique index job_running).
      if (error.code === '23505') return []
      throw error
    })
    return taken[0]
  }

  /** Stores the progress of a running job and prolongs the runner's claim. Returns undefined if the job does not belong to the runner any more. */
  async report(
    id: string,
    runner: string,
    {
      progress,
      position,
      aliveUntil,
    }: { progress?: JobProgress | undefined; position?: JobData | undefined; aliveUntil: string },
  ): Promise<{ isCancelled: boolean } | undefined> {
    const { rows } = await this.#db.query<{ is_cancelled: boolean }>(
      `update job set alive_until = $3, progress = coalesce($4, progress), position = coalesce($5, position),
         losses = case when coalesce($5, position) is distinct from position then 0 else losses end
       where id = $1 and runner = $2 and state = 'running' returning is_cancelled`,
      [id, runner, aliveUntil, progress ? JSON.stringify(progress) : null, position ? JSON.stringify(position) : null],
    )
    return rows[0] && { isCancelled: rows[0].is_cancelled }
  }

  /** Ends a run. With the state 'waiting', another process continues the job. */
  async end(
    id: string,
    runner: string,
    { state, at, result, error }: { state: JobState; at: string; result?: JobData; error?: string },
  ): Promise<void> {
    await this.#db.query(
      `update job set state = $3, ended_at = case when $3 = 'waiting' then null else $4::timestamptz end, result = $5, error = $6,
         runner = null, alive_until = null
       where id = $1 and runner = $2 and state = 'running'`,
      [id, runner, state, at, result ? JSON.stringify(result) : null, error ?? null],
    )
  }

  /** Puts a job back, to be run again after a pause that grows each time. After several attempts it has failed. */
  async postpone(
    id: string,
    runner: string,
    { at, error, firstPauseS }: { at: string; error: string; firstPauseS: number },
  ): Promise<void> {
    await this.#db.query(
      `update job set losses = losses + 1, runner = null, alive_until = null, error = $4,
         state = case when losses + 1 >= $5 then 'failed' else 'waiting' end,
         ended_at = case when losses + 1 >= $5 then $3::timestamptz end,
         due_at = $3::timestamptz + interval '1 second' * $6 * power(2, losses)
       where id = $1 and runner = $2 and state = 'running'`,
      [id, runner, at, error, MAX_INTERRUPTIONS, firstPauseS],
    )
  }

  /** Adds lines to the log of a job. */
  async write(id: string, lines: readonly { at: string; line: string }[]): Promise<void> {
    if (lines.length === 0) return
    await this.#db.query(
      'insert into job_log (job, at, line) select $1, a, l from unnest($2::timestamptz[], $3::text[]) as t(a, l)',
      [id, lines.map(({ at }) => at), lines.map(({ line }) => line)],
    )
  }

  /** A waiting job is cancelled at once, a running one when its process next reports its progress. Returns undefined if there is no such job. */
  async cancel(id: string, at: string): Promise<JobRecord | undefined> {
    const changed = await this.#jobs(
      `update job set is_cancelled = true, ended_at = case when state = 'waiting' then $2::timestamptz end,
         state = case when state = 'waiting' then 'cancelled' else state end
       where id = $1 and state in ('waiting', 'running') returning *`,
      [id, at],
    )
    return changed[0] ?? this.get(id)
  }

  /** Runs a failed or cancelled job again, from where it stopped. Returns undefined if it has neither failed nor been cancelled. */
  async retry(id: string, at: string): Promise<JobRecord | undefined> {
    const changed = await this.#jobs(
      `update job set state = 'waiting', due_at = $2, is_cancelled = false, started_at = null, ended_at = null, error = null, losses = 0
       where id = $1 and state in ('failed', 'cancelled') returning *`,
      [id, at],
    )
    return changed[0]
  }

  /** Moves the times of jobs that were added or taken while the clock was ahead back to the present. */
  async bringBack(at: string): Promise<void> {
    await this.#db.query(
      `update job set due_at = due_at - greatest(created_at - $1, interval '0'), created_at = least(created_at, $1),
         alive_until = case when alive_until is not null then $1::timestamptz + interval '1 minute' end
       where state in ('waiting', 'running') and greatest(created_at, alive_until) > $1::timestamptz + interval '10 minutes'`,
      [at],
    )
  }

  /** Lets others take the jobs of processes that have been silent for too long. */
  async release(at: string): Promise<void> {
    await this.#db.query(
      `update job set runner = null, alive_until = null, losses = losses + 1,
         state = case when is_cancelled then 'cancelled' when losses + 1 >= $2 then 'failed' else 'waiting' end,
         ended_at = case when is_cancelled or losses + 1 >= $2 then $1::timestamptz end,
         error = case when not is_cancelled and losses + 1 >= $2 then $3 end
       where state = 'running' and alive_until < $1`,
      [at, MAX_INTERRUPTIONS, LOST],
    )
  }

  /** The last complete run of each kind that has one. */
  lastRuns(kinds: readonly string[]): Promise<JobRecord[]> {
    return this.#jobs(
      `select run.* from unnest($1::text[]) as t(k),
         lateral (select * from job where kind = t.k and state in ('done', 'failed') order by id desc limit 1) run`,
      [kinds],
    )
  }

  async forget(before: string): Promise<void> {
    await this.#db.query(`delete from job where ended_at < $1 and state not in ('waiting', 'running')`, [before])
  }

  /** When the next job or schedule is due; undefined: nothing is planned. */
  async nextAt(kinds: readonly string[]): Promise<string | undefined> {
    const { rows } = await this.#db.query<{ at: Date | null }>(
      `select least(
         (select min(due_at) from job where state = 'waiting' and kind = any($1)
            and not exists (select from job as other where other.kind = job.kind and other.state = 'running')),
         (select min(next_at) from job_schedule where not is_paused and kind = any($1))) as at`,
      [kinds],
    )
    return rows[0]?.at?.toISOString()
  }

  /** Adds a schedule, unless there is one for this kind of job. */
  async plan({ kind, input, everySeconds, atMinute, nextAt }: JobSchedule): Promise<void> {
    await this.#db.query(
      `insert into job_schedule (kind, input, every_seconds, at_minute, next_at) values ($1, $2, $3, $4, $5) on conflict do nothing`,
      [kind, JSON.stringify(input), everySeconds, atMinute ?? null, nextAt],
    )
  }

  async schedules(): Promise<JobSchedule[]> {
    const { rows } = await this.#db.query<ScheduleRow>('select * from job_schedule order by kind')
    return rows.map(scheduleOf)
  }

  async schedule(kind: string): Promise<JobSchedule | undefined> {
    const { rows } = await this.#db.query<ScheduleRow>('select * from job_schedule where kind = $1', [kind])
    return rows[0] && scheduleOf(rows[0])
  }

  /** Adds a schedule, or replaces the one for this kind of job. */
  async replan({ kind, input, everySeconds, atMinute, isPaused, nextAt }: JobSchedule): Promise<void> {
    await this.#db.query(
      `insert into job_schedule (kind, input, every_seconds, at_minute, is_paused, next_at) values ($1, $2, $3, $4, $5, $6)
       on conflict (kind) do update set input = excluded.input, every_seconds = excluded.every_seconds,
         at_minute = excluded.at_minute, is_paused = excluded.is_paused, next_at = excluded.next_at`,
      [kind, JSON.stringify(input), everySeconds, atMinute ?? null, isPaused, nextAt],
    )
  }

  /** Moves a schedule on to its next time. Returns false if another process has done so already. */
  async advance({ kind, nextAt }: JobSchedule, to: string): Promise<boolean> {
    const { rowCount } = await this.#db.query(
      'update job_schedule set next_at = $3 where kind = $1 and next_at = $2 and not is_paused',
      [kind, nextAt, to],
    )
    return rowCount === 1
  }

  async #jobs(text: string, values: unknown[]): Promise<JobRecord[]> {
    const { rows } = await this.#db.query<JobRow>(text, values)
    return rows.map(jobOf)
  }
}

function known<T>(row: T | undefined): T {
  if (row === undefined) throw new Error('the database returned no row')
  return row
}

function jobOf(row: JobRow): JobRecord {
  return {
    id: row.id,
    kind: row.kind,
    input: parsed(row.input) ?? {},
    state: row.state,
    createdBy: row.created_by,
    createdAt: row.created_at.toISOString(),
    dueAt: row.due_at.toISOString(),
    startedAt: row.started_at?.toISOString(),
    endedAt: row.ended_at?.toISOString(),
    isCancelled: row.is_cancelled,
    progress: parsed(row.progress),
    position: parsed(row.position),
    result: parsed(row.result),
    error: row.error ?? undefined,
  }
}

function scheduleOf(row: ScheduleRow): JobSchedule {
  return {
    kind: row.kind,
    input: parsed(row.input) ?? {},
    everySeconds: Number(row.every_seconds),
    atMinute: row.at_minute ?? undefined,
    isPaused: row.is_paused,
    nextAt: row.next_at.toISOString(),
  }
}

function parsed<T>(text: string | null): T | undefined {
  return text === null ? undefined : (JSON.parse(text) as T)
}
