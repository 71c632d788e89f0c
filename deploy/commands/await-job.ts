/** Waits for a job of the primary, and shows its progress. */
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, record } from '../client.js'
import type { Terminal } from '../terminal.js'

const LOOK_MS = 1000

/** Throws `unavailable` if the job failed. */
export async function awaitJob(client: Client, id: string, terminal: Terminal): Promise<Record<string, unknown>> {
  const job = await endOfJob(client, id, terminal)
  if (job.state === 'done') return job
  throw new RegistryError('unavailable', `Job ${id} ${job.state}: ${job.error ?? 'somebody cancelled it'}`)
}

/** Returns the job when it is done, has failed or was cancelled. */
export async function endOfJob(client: Client, id: string, terminal: Terminal): Promise<Record<string, unknown>> {
  for (let shown = ''; ; ) {
    const job = record(await client.json('GET', `/api/v1/jobs/${id}`))
    if (job.state === 'done' || job.state === 'failed' || job.state === 'cancelled') return job
    const { done, total, unit } = record(job.progress ?? {})
    const progress = done === undefined ? shown : `${done}${typeof total === 'number' ? ` of ${total}` : ''} ${unit}`
    const now = job.state === 'waiting' && job.error ? `${job.error}; tries again at ${job.due_at}` : progress
    if (now !== shown) terminal.err.write(`${now}\n`)
    shown = now
    await delay(LOOK_MS)
  }
}
