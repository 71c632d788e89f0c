/** Lets a worker do the updates of a projection. The primary still wakes it, takes its turns, and knows how far it is. */
import type { Answers } from '../jobs/workers/channel.js'
import type { TaskContext, WorkerTask } from '../jobs/workers/task.js'
import type { Workers } from '../jobs/workers/workers.js'
import { LogPages } from './log-pages.js'
import { type ProjectionInWorker, type ProjectionProgress, progressOf, type StoredProgress } from './projection.js'

interface PositionAsks {
  isAt(number: number | undefined): void
}

type ProjectionTask<Notes, Asks> = WorkerTask<
  StoredProgress<Notes>,
  Awaited<ReturnType<ProjectionInWorker<Notes>['update']>>,
  Asks & PositionAsks
>

/** `name`: that of the projection. */
export function projectionTask<Notes, Asks extends Answers<Asks>>(
  name: string,
  update: (progress: ProjectionProgress<Notes>, context: TaskContext<Asks>) => Promise<number | undefined>,
): ProjectionTask<Notes, Asks> {
  const run: ProjectionTask<Notes, Asks>['run'] = async (stored, context) => {
    const { signal, primary } = context as TaskContext<PositionAsks>
    const pages = new LogPages(context)
    const isAt = (number: number | undefined): void => void primary.isAt(number).catch(() => undefined)
    const follower = {
      name,
      isAt,
      get isOpen() {
        return !signal.aborted
      },
      pages: (from: Parameters<LogPages['from']>[0]) => pages.from(from, { signal, isAt }),
    }
    const progress = progressOf(follower, stored, context)
    const waitMs = await update(progress, context as TaskContext<Asks>)
    return { waitMs, notes: progress.notes === stored.notes ? undefined : progress.notes }
  }
  return { name, run }
}

/** `answering` gives each run the primary's answers. */
export function projectInWorker<Notes, Asks>(
  workers: Pick<Workers, 'run' | 'prepare'>,
  task: ProjectionTask<Notes, Asks>,
  answering: <T>(run: (answers: NoInfer<Asks>) => Promise<T>) => Promise<T>,
): ProjectionInWorker<Notes> {
  return {
    prepare: () => workers.prepare(),
    update: (stored, follower) => {
      const position: PositionAsks = { isAt: (number) => follower.isAt(number) }
      return answering((answers) =>
        workers.run(task, stored, { signal: follower.signal, answers: { ...answers, ...position } }),
      )
    },
  }
}
