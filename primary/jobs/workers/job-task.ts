/** A task that does the work of a job. The primary plans, takes and records the job as any other, and the worker tells it the progress. */
import type { JobData, JobProgress, RunningJob } from '../job.js'
import type { Answers } from './channel.js'
import type { TaskContext, WorkerTask } from './task.js'
import type { Workers } from './workers.js'

interface JobOrder<Input> {
  input: Input
  job: Pick<RunningJob, 'id' | 'by' | 'position' | 'previous'>
}

interface JobAsks {
  progress(progress: JobProgress, position?: JobData): void
  log(line: string): void
}

export type JobTask<Input, Result, Asks> = WorkerTask<JobOrder<Input>, Result, Asks & JobAsks>

/** A message for each file would keep the primary busy. */
const PROGRESS_MS = 100

export function jobTask<Input, Result, Asks extends Answers<Asks> = Record<never, never>>(
  task: Omit<WorkerTask<Input, Result, Asks>, 'run'> & {
    run(input: Input, job: RunningJob, context: TaskContext<Asks>): Promise<Result>
  },
): JobTask<Input, Result, Asks> {
  const run: JobTask<Input, Result, Asks>['run'] = async ({ input, job }, context) => {
    const { primary, signal } = context as TaskContext<JobAsks>
    let untold: Parameters<JobAsks['progress']> | undefined
    const tell = (): void => {
      if (untold) primary.progress(...untold).catch(() => undefined)
      untold = undefined
    }
    const telling = setInterval(tell, PROGRESS_MS)
    const running: RunningJob = {
      ...job,
      signal,
      progress: (progress, position) => {
        // The job may go on changing the objects that it has passed.
        untold = [{ ...progress }, position ? structuredClone(position) : untold?.[1]]
      },
      log: (line) => void primary.log(line).catch(() => undefined),
    }
    try {
      return await task.run(input, running, context as TaskContext<Asks>)
    } finally {
      clearInterval(telling)
      tell()
    }
  }
  return { ...task, run }
}

export function runForJob<Input, Result, Asks>(
  workers: Pick<Workers, 'run'>,
  task: JobTask<Input, Result, Asks>,
  { input, job, answers }: { input: NoInfer<Input>; job: RunningJob; answers: NoInfer<Asks> },
): Promise<Result> {
  const { id, by, position, previous, signal } = job
  const told: JobAsks = { progress: (...now) => job.progress(...now), log: (line) => job.log(line) }
  return workers.run(task, { input, job: { id, by, position, previous } }, { signal, answers: { ...answers, ...told } })
}
