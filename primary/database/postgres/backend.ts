/** The server's process behind one connection. */
import { readFile } from 'node:fs/promises'
import { getPriority } from 'node:os'
import type pg from 'pg'
import { setProcessPriority } from '../../../protocol/process/priority.js'

/** The id that the server named when the connection began. */
export function backendPid(client: pg.ClientBase): number {
  return (client as unknown as { processID: number }).processID
}

/**
 * Most of a job's work is done by Postgres. So a client with a low priority, such as a worker, passes it on to its backend, if that is on
 * this machine. The id may be that of a process in another container, so the title of the process must name this connection's user, database
 * and socket. Never rejects.
 */
export async function passOnPriority(client: pg.Client): Promise<void> {
  const [pid, nice] = [backendPid(client), getPriority()]
  if (nice <= 0 || !client.host.startsWith('/')) return
  const title = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  if (title.startsWith(`postgres: ${client.user} ${client.database} [local] `)) await setProcessPriority(pid, nice)
}
