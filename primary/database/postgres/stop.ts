/** Stops an embedded Postgres, whichever process started it. */
import { rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { shortDirectory } from './endpoint.js'
import { ownerOf, readPostmaster } from './postmaster.js'
import { isRunning } from './process.js'

const STOP_MS = 60_000
const POLL_MS = 20

/**
 * Stops the server on `dir`, if one is running, and waits for its end. `immediate`: without a checkpoint, so the next start has to recover.
 */
export async function stopEmbedded(dir: string, options: { immediate?: boolean } = {}): Promise<void> {
  const home = resolve(dir)
  const data = join(home, 'data')
  const found = await readPostmaster(data)
  if (!found || (await ownerOf(found, data)) !== 'ours') return
  await stopServer(found.pid, home, options.immediate ? ['SIGQUIT'] : undefined)
}

/** SIGINT is Postgres' fast shutdown. If that takes too long, SIGQUIT ends it at once, and the next start has to recover. */
export async function stopServer(
  pid: number,
  home: string,
  signals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT'],
): Promise<void> {
  const isServer = async (): Promise<boolean> => (await readPostmaster(join(home, 'data')))?.pid === pid
  for (const signal of signals) {
    if (await isServer()) send(pid, signal)
    const until = Date.now() + STOP_MS
    while ((await isRunning(pid)) && Date.now() < until) await delay(POLL_MS)
    // It is no error if the directory is missing, or belongs to a server that was started in the meantime.
    if (!(await isRunning(pid))) return await rmdir(shortDirectory(home)).catch(() => undefined)
  }
  throw new RegistryError('unavailable', `Postgres (process ${pid}) does not end`)
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ESRCH') return
    throw new RegistryError('unavailable', `Postgres (process ${pid}) belongs to another user and cannot be ended`, {
      cause,
    })
  }
}
