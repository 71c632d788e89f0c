/** What a kind of job is, and what a running job can do. */
import type { z } from 'zod'

export type JobState = 'waiting' | 'running' | 'done' | 'failed' | 'cancelled'

/** Results, positions and inputs are stored as JSON. */
export type JobData = Readonly<Record<string, unknown>>

/**
 * Work that takes long or is due regularly. A job may be interrupted at any moment, by a crash too, and is then run again, so repeating
 * any part of it must do no harm.
 */
export interface JobKind<I extends z.ZodObject = z.ZodObject> {
  readonly name: string
  /** One sentence for people who see the job in a list. */
  readonly summary: string
  readonly input: I
  /** Initial schedule. An administrator may have changed it since. Default: only runs when somebody asks for it. */
  readonly schedule?: JobTiming & { firstSeconds?: number }
  /** The job deletes things that are old, so its scheduled runs are left out while the clock is in doubt. */
  readonly deletesByAge?: true
  /**
   * The result is shown to administrators, as are the messages of `RegistryError`s. A job that throws `unavailable` runs again soon, a few
   * times.
   */
  run(input: z.output<I>, job: RunningJob): Promise<JobData>
}

export interface JobTiming {
  everySeconds: number
  /** Minutes after midnight (UTC) at which a run begins. Default: counted from the last run. */
  atMinute?: number | undefined
}

export interface JobProgress {
  done: number
  /** undefined: nobody knows yet. */
  total?: number | undefined
  /** What is counted, such as `files`. */
  unit: string
}

export interface RunningJob {
  readonly id: string
  /** Name of the user who asked for the job, or `schedule`. */
  readonly by: string
  /** Aborted when the job is cancelled, and when the process ends. The job then throws. */
  readonly signal: AbortSignal
  /** The last position that an interrupted run of this job reported. */
  readonly position: JobData | undefined
  /** Result of the last job of this kind that was done. */
  readonly previous: JobData | undefined
  /** `position`: everything before it is done, whatever happens next. */
  progress(progress: JobProgress, position?: JobData): void
  /** Adds a line for administrators to the job's log. */
  log(line: string): void
}

/** Checks the types of a kind's input and run function, which lists of kinds cannot express. */
export function jobKind<I extends z.ZodObject>(kind: JobKind<I>): JobKind {
  return kind as unknown as JobKind
}
