/**
 * A piece of work that a worker does for the primary. A feature lists its tasks in its entry, and starts one with `Workers.run`. A task may
 * be cut off at any moment and be started again, so repeating any part of it must do no harm.
 */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { Answers, Remote } from './channel.js'

/** What a worker has. It holds no key, and can write neither the log nor the content store by itself. */
export interface WorkerParts {
  /** Its connections end when the worker is superseded. */
  pool: pg.Pool
  /** These records are as new as the primary's were when the task began, and as any row that was looked up since. */
  metadata: MetadataState
  blobs: Blobs
  declared: DeclaredState
  formats: readonly Format[]
  lists: AdvisoryLists
  gate: Gate
  /** Its repositories can only be read, and ask no upstream. */
  registry: Pick<Registry, 'members' | 'recorded'>
  /** Opens a local or remote repository. With `writing`, a local one can be changed through that ledger. */
  open: (record: RepositoryRecord, writing?: { ledger: Ledger; restoreMs: number }) => SingleRepository
  /** The primary's clock. */
  nowMs: () => number
  /** Writes to the primary's log. */
  warn: (fields: Record<string, unknown>, message: string) => void
}

export interface TaskContext<Asks> extends WorkerParts {
  signal: AbortSignal
  /** The functions that the starter of the task has given. They are refused once the task has ended, or its worker was superseded. */
  primary: Remote<Asks>
}

export interface WorkerTask<Input, Result, Asks> {
  readonly name: string
  /** The task needs the primary's disk or credentials, so no further worker gets it. */
  readonly staysWithPrimary?: true
  run(input: Input, context: TaskContext<Asks>): Promise<Result>
}

export type AnyWorkerTask = WorkerTask<never, unknown, never>

/** What the primary tells a worker with each task, and regularly. */
export interface PrimaryPulse {
  head: Position
  nowMs: number
  requestsPerSecond: number
}

export interface TaskOrder {
  /** Tells this run from all others of the worker. */
  run: number
  task: string
  input: unknown
  pulse: PrimaryPulse
}

export function workerTask<Input, Result, Asks extends Answers<Asks> = Record<never, never>>(
  task: WorkerTask<Input, Result, Asks>,
): WorkerTask<Input, Result, Asks> {
  return task
}
