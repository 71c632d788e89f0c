/**
 * The workers of a primary, and the choice among them. The primary starts its own worker when the first task comes, and ends it after some
 * idle minutes, which gives its memory back. With a bucket, it also adopts the further workers that have put themselves on the list.
 *
 * The primary hands the tasks out, and workers do not take them from a table. So one process still decides what is due, whether the clock
 * may be trusted with deletions, and when a follower has caught up. README.md in this folder has the whole design.
 */
import { randomUUID } from 'node:crypto'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { StartWorker, WorkerSetup } from './child.js'
import type { WorkerLine } from './line.js'
import { Mailbox } from './mailbox.js'
import { NO_START, type SessionParts, WorkerSession } from './session.js'
import type { WorkerTask } from './task.js'
import type { ListedWorker, WorkerTable } from './worker-table.js'

export interface WorkersParts extends Pick<SessionParts, 'answers' | 'pulse'> {
  /** How long a worker may be silent. */
  patienceMs: number
  table: WorkerTable
  startWorker: StartWorker
  setup: Omit<WorkerSetup, 'id'>
  edition: string
  log: Pick<Logger, 'info' | 'warn'>
}

const OWN = 'of the primary'
const IDLE_MS = 300_000
const URGENT_PATIENCE_MS = 3_000

export class Workers {
  /** The number of workers that have died, hung or run out of memory since the start. */
  losses = 0
  /** The sentence about the last such worker, until a task has succeeded, or a worker that could not start has started. */
  problem: string | undefined
  /** The further workers that are of another edition, and so get no tasks. */
  refused: ListedWorker[] = []
  readonly #parts: WorkersParts
  readonly #further = new Map<string, WorkerSession>()
  /** The workers that may still be able to write although they have ended here. undefined: all workers of an earlier primary. */
  readonly #unfenced = new Set<string | undefined>([undefined])
  #fencing: Promise<void> | undefined
  #own: WorkerSession | undefined
  #starting: Promise<WorkerSession> | undefined
  #urgent = 0
  #isOpen = true

  constructor(parts: WorkersParts) {
    this.#parts = parts
  }

  /** What a further worker must be to get tasks. */
  get edition(): string {
    return this.#parts.edition
  }

  /** The workers that run now. */
  get sessions(): WorkerSession[] {
    return [this.#own, ...this.#further.values()].filter((one): one is WorkerSession => one?.isOpen === true)
  }

  /** The number of workers that share the tasks which may run anywhere. */
  get count(): number {
    return Math.max(1, this.further.length)
  }

  /** Throws what the task throws, and `unavailable` with the code `worker_lost` if its worker was superseded. */
  async run<Input, Result, Asks>(
    task: WorkerTask<Input, Result, Asks>,
    input: NoInfer<Input>,
    { signal, answers }: { signal: AbortSignal; answers: NoInfer<Asks> },
  ): Promise<Result> {
    signal.throwIfAborted()
    await this.fence()
    const session = (task.staysWithPrimary ? undefined : this.#leastBusy()) ?? (await this.#ownWorker())
    const result = await session.run(task.name, input, answers as object, signal)
    this.problem = undefined
    return result as Result
  }

  /** Resolves when a task would not have to wait for a worker to start. */
  async prepare(): Promise<void> {
    await this.fence()
    await (this.#leastBusy() ?? (await this.#ownWorker())).ready
  }

  /** For what must not wait long for a worker that hangs, such as a block: while `waiting` is pending, silent workers are replaced sooner. */
  async urgently<T>(waiting: Promise<T>): Promise<T> {
    this.#urgent++
    try {
      return await waiting
    } finally {
      this.#urgent--
    }
  }

  /** Supersedes the workers that have ended, if the database could not be told before. No task begins until that has succeeded. */
  async fence(): Promise<void> {
    while (this.#unfenced.size > 0) {
      const [id] = this.#unfenced
      this.#fencing ??= this.#parts.table
        .supersede(id)
        .then(() => void this.#unfenced.delete(id))
        .finally(() => {
          this.#fencing = undefined
        })
      await this.#fencing
    }
  }

  /** Ends an idle worker of the primary, and looks for further ones. `mayBeFurther`: the files are where other machines can read them. */
  async tend(mayBeFurther: boolean): Promise<void> {
    if (this.#own && this.#own.idleMs > IDLE_MS) this.#own.end()
    this.refused = []
    if (!mayBeFurther) {
      for (const session of this.#further.values()) session.end()
      return
    }
    const { table, edition, setup, log } = this.#parts
    await this.fence()
    for (const listed of await table.further()) {
      const { id, name } = listed
      if (this.#further.has(id) || this.#unfenced.has(id) || !this.#isOpen) continue
      if (listed.isGone) await table.supersede(id)
      else if (listed.edition !== edition) this.refused.push(listed)
      else if (await table.adopt(id)) {
        this.#further.set(id, this.#begin(id, name, new Mailbox(setup.databaseUrl, id, 'primary')))
        log.info({ worker: name }, 'a further worker has joined')
      }
    }
  }

  async close(): Promise<void> {
    this.#isOpen = false
    await this.#starting?.catch(() => undefined)
    for (const session of this.sessions) session.end()
    await Promise.all([this.#own, ...this.#further.values()].map(async (session) => session?.ended))
  }

  /** The further workers that take tasks. */
  get further(): WorkerSession[] {
    return [...this.#further.values()].filter(({ isOpen, isReady }) => isOpen && isReady)
  }

  /** Further workers come first, since they leave the processor of the primary to its requests. */
  #leastBusy(): WorkerSession | undefined {
    return this.further.toSorted((a, b) => a.tasks - b.tasks)[0]
  }

  async #ownWorker(): Promise<WorkerSession> {
    if (this.#own?.isOpen) return this.#own
    this.#starting ??= this.#startOwn().finally(() => {
      this.#starting = undefined
    })
    return this.#starting
  }

  async #startOwn(): Promise<WorkerSession> {
    const { table, startWorker, setup } = this.#parts
    await this.#own?.ended
    if (!this.#isOpen) throw new RegistryError('unavailable', 'The primary is stopping')
    const id = randomUUID()
    await table.add({ id, name: OWN, edition: null })
    this.#own = this.#begin(id, OWN, startWorker({ ...setup, id }))
    return this.#own
  }

  #begin(id: string, name: string, line: WorkerLine): WorkerSession {
    const { log } = this.#parts
    const onEnded = async (reason: string | undefined, wasIdle: boolean): Promise<void> => {
      if (wasIdle && name !== OWN) log.info({ worker: name, reason }, 'a further worker has left')
      else if (reason !== undefined && this.#isOpen) {
        this.losses++
        this.problem = `The worker ${name} ${reason}`
        log.warn({ worker: name, reason }, 'a worker was lost; its tasks will be repeated')
      }
      this.#unfenced.add(id)
      this.#further.delete(id)
      await this.fence().catch((error: unknown) => log.warn(errorFields(error), 'a worker is not superseded yet'))
    }
    const patienceMs = (): number =>
      Math.min(this.#parts.patienceMs, this.#urgent > 0 ? URGENT_PATIENCE_MS : Number.POSITIVE_INFINITY)
    const session = new WorkerSession(name, line, { ...this.#parts, patienceMs, onEnded })
    const onReady = (): void => {
      if (this.problem?.startsWith(`The worker ${name} ${NO_START}`)) this.problem = undefined
    }
    session.ready.then(onReady, () => undefined)
    return session
  }
}
