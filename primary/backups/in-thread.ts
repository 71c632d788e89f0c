/**
 * Runs the work of the primary's backup jobs in a thread of low priority (job-thread.ts), so that requests never wait while tables are
 * compressed or lists are compared. The thread ends with its task, which also gives its memory back.
 */
import { Worker } from 'node:worker_threads'
import pg from 'pg'
import { shareRequestCount } from '../../protocol/runtime/giving-way.js'
import type { KeptBlob } from '../database/feature-state.js'
import { withSnapshot } from '../database/postgres/contents.js'
import type { VaultCreateOptions, VaultReport } from './create.js'
import type { KeptBackups, PruneReport } from './prune.js'
import { errorOf, failureOf, type ThreadFailure } from './thread-failure.js'
import { THREAD_LIMITS } from './threads.js'
import type { Vault } from './vault.js'
import type { VerifyReport } from './verify.js'

export type VaultTask =
  | ({ kind: 'add'; at: Date; derivedTables: string[]; placeTables: string[] } & Pick<
      VaultCreateOptions,
      'settings' | 'database' | 'version' | 'isFull' | 'reason'
    >)
  | { kind: 'prune'; keep: KeptBackups }
  | { kind: 'verify'; backup: string }

export interface VaultTaskReports {
  add: VaultReport
  prune: PruneReport
  verify: VerifyReport
}

export interface JobThreadData extends Pick<Vault, 'place' | 'allow' | 'credentials'> {
  task: VaultTask
}

/** The thread does not load the features, so it asks which blobs they need in its snapshot of the database. */
export interface KeptBlobsQuestion {
  snapshot: string
  after: number
}

export type ToJobThread = 'stop' | { kept: KeptBlob[] } | { failure: ThreadFailure }
export type FromJobThread =
  { done: number; unit: 'tables' | 'files' } | KeptBlobsQuestion | { report: unknown } | { failure: ThreadFailure }

export interface VaultTaskOptions extends Pick<VaultCreateOptions, 'declared' | 'database' | 'onProgress'> {
  signal: AbortSignal
}

/** Returns after the thread has ended, also if the signal is aborted. */
export async function inThread<T extends VaultTask>(
  { place, allow, credentials }: Vault,
  task: T,
  options: VaultTaskOptions,
): Promise<VaultTaskReports[T['kind']]> {
  const { signal, onProgress } = options
  signal.throwIfAborted()
  shareRequestCount()
  const workerData: JobThreadData = { place, allow, credentials, task }
  const thread = new Worker(new URL('./job-thread.js', import.meta.url), { workerData, resourceLimits: THREAD_LIMITS })
  const send = (message: ToJobThread) => thread.postMessage(message)
  const stop = () => send('stop')
  const outcome: { report?: unknown; error?: unknown } = {}
  signal.addEventListener('abort', stop)
  thread.on('error', (error) => {
    outcome.error = error
  })
  thread.on('message', (message: FromJobThread) => {
    if ('done' in message) onProgress(message.done, message.unit)
    else if ('snapshot' in message) void keptBlobs(message, options).then(send)
    else {
      Object.assign(outcome, 'report' in message ? message : { error: errorOf(message.failure) })
      void thread.terminate()
    }
  })
  await new Promise((resolve) => thread.once('exit', resolve))
  signal.removeEventListener('abort', stop)
  if ('report' in outcome) return outcome.report as VaultTaskReports[T['kind']]
  signal.throwIfAborted()
  throw outcome.error ?? new Error('the thread of a backup ended before its task')
}

/** Never rejects. */
async function keptBlobs(
  { snapshot, after }: KeptBlobsQuestion,
  { declared, database }: VaultTaskOptions,
): Promise<ToJobThread> {
  try {
    return await withSnapshot(database, async (client) => {
      await client.query(`set transaction snapshot ${pg.escapeLiteral(snapshot)}`)
      return { kept: await declared.blobsForBackup(client, after) }
    })
  } catch (error) {
    return { failure: failureOf(error) }
  }
}
