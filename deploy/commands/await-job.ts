/** Waits for a job of the primary, and shows its progress. */
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import type { ReplyOf } from '../routes.js'
import type { Terminal } from '../terminal.js'

export type JobWithLog = ReplyOf<'GET /jobs/{id}'>

const LOOK_MS = 1000

/** Throws `unavailable` if the job failed. */
export async function awaitJob(client: Client, id: string, terminal: Terminal): Promise<JobWithLog> {
  const job = await endOfJob(client, id, terminal)
  if (job.state === 'done') return job
  throw new RegistryError('unavailable', `Job ${id} ${job.state}: ${job.error ?? 'somebody cancelled it'}`)
}

/** Returns the job when it is done, has failed or was cancelled. */
export async function endOfJob(client: Client, id: string, terminal: Terminal): Promise<JobWithLog> {
  for (let shown = ''; ;) {
    const job = await client.call('GET /jobs/{id}', { id })
    if (job.state === 'done' || job.state === 'failed' || job.state === 'cancelled') return job
    const { done, total, unit } = job.progress ?? {}
    const progress = done === undefined ? shown : `${done}${typeof total === 'number' ? ` of ${total}` : ''} ${unit}`
    const now = job.state === 'waiting' && job.error ? `${job.error}; tries again at ${job.due_at}` : progress
    if (now !== shown) terminal.err.write(`${now}\n`)
    shown = now
    await delay(LOOK_MS)
  }
}

/** REST does not describe results, since each kind of job has its own. `Report` is the type that the job's own code returns. */
export function resultOf<Report extends object>({ result }: Pick<JobWithLog, 'result'>): Partial<Report> {
  return (result ?? {}) as Partial<Report>
}
