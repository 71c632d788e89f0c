/** Starts the primary's jobs, and prepares it for backups, as an administrator would. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Cairn, PROGRAM } from '../rig/cairn.js'

const run = promisify(execFile)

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
