/** Starts the primary's jobs, and prepares it for backups, as an administrator would. */

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Cairn, PROGRAM } from '../rig/cairn.js'
import { get } from '../rig/rest.js'
import { until } from '../rig/until.js'

const JOB_MS = 3_600_000
const run = promisify(execFile)

export interface JobReport {
  state: string
  error: string | null
  progress: { unit?: string } | null
  started_at: string
  ended_at: string
  result: Record<string, number>
}

/** Returns the id of the job. */
export async function startJob({ primary, rest }: Cairn, kind: string, input: object = {}): Promise<string> {
  const headers = { authorization: rest.authorization, 'content-type': 'application/json' }
  const reply = await fetch(`${primary}/api/v1/jobs`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ kind, input }),
  })
  if (!reply.ok) throw new Error(`the job ${kind} did not start: ${await reply.text()}`)
  return ((await reply.json()) as { id: string }).id
}

/** Does nothing to a job that has ended. */
export async function cancelJob({ rest }: Cairn, id: string): Promise<void> {
  await rest.send('POST', `/api/v1/jobs/${id}/cancel`, Buffer.from('{}'), 'application/json')
}

export async function untilJob(
  { primary, rest }: Cairn,
  id: string,
  isReached: (job: JobReport) => boolean,
): Promise<JobReport> {
  const read = async () =>
    JSON.parse(
      String((await get(`${primary}/api/v1/jobs/${id}`, { authorization: rest.authorization })).body),
    ) as JobReport
  await until(async () => isReached(await read()), { what: `the job ${id} going on`, deadlineMs: JOB_MS, everyMs: 500 })
  return await read()
}

export async function ended(cairn: Cairn, id: string): Promise<JobReport> {
  const job = await untilJob(cairn, id, hasEnded)
  if (job.state !== 'done') throw new Error(`a job went wrong: ${JSON.stringify(job)}`)
  return job
}

/** A job that is postponed has an error, and would wait for minutes. */
export function hasEnded({ state, error }: JobReport): boolean {
  return error !== null || !['waiting', 'running'].includes(state)
}

export function secondsOf({ started_at, ended_at }: JobReport): number {
  return (Date.parse(ended_at) - Date.parse(started_at)) / 1000
}

/** Keeps regular jobs from starting by themselves, also after a restart. Backups have a schedule only while they have a place. */
export async function pauseSchedules({ rest }: Cairn, kinds = ['scrub', 'garbage', 'retention']): Promise<void> {
  const paused = Buffer.from(JSON.stringify({ is_paused: true }))
  for (const kind of kinds) await rest.send('PATCH', `/api/v1/job-schedules/${kind}`, paused, 'application/json')
}

/** Creates the key that backups need, with its file in `folder`. A key of an earlier run stays in use. */
export async function ensureRecoveryKey(cairn: Cairn, folder: string): Promise<void> {
  await command(cairn, ['recovery', 'status']).catch(() =>
    command(cairn, ['recovery', 'create', '--out', join(folder, 'key')]),
  )
}

export async function command({ primary, rest }: Cairn, words: readonly string[]): Promise<void> {
  const env = { ...process.env, CAIRN_URL: primary, CAIRN_TOKEN: rest.authorization.slice('Bearer '.length) }
  await run(process.execPath, [PROGRAM, ...words], { env })
}
