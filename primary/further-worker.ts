/**
 * Runs a worker on another machine than the primary's: `cairn worker`. This process puts the worker on the list in Postgres, starts it as a
 * child, and carries its messages to whichever primary adopts it. A worker that has died or was superseded is replaced by a new one.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { formats } from '../formats/index.js'
import { errorFields, type Logger } from '../protocol/process/observe/log.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { openPool } from './database/postgres/pool.js'
import type { StartWorker, WorkerSetup } from './jobs/workers/child.js'
import { Mailbox } from './jobs/workers/mailbox.js'
import { editionOf, WorkerTable } from './jobs/workers/worker-table.js'
import { DISK, readPlace } from './storage/content/place.js'

export interface FurtherWorkerOptions extends Omit<WorkerSetup, 'id'> {
  name: string
  version: string
  startWorker: StartWorker
  log: Logger
  /** Ends the worker. */
  signal: AbortSignal
}

const RENEW_MS = 10_000
const PAUSE_MS = 3_000
const SUPERSEDED = 'was ended by the primary, whose log and doctor say why'

/** Resolves after the signal. Throws `invalid` if the registry keeps its files on the primary's disk. */
export async function runFurtherWorker(options: FurtherWorkerOptions): Promise<void> {
  const { databaseUrl: url, log, signal } = options
  const pool = openPool({ url, connections: 1, onLost: () => undefined })
  try {
    while (!signal.aborted) {
      try {
        if (((await readPlace(pool))?.url ?? DISK) === DISK) await refuseDisk(pool)
        const reason = await runOnce(new WorkerTable(pool), options)
        if (!signal.aborted) log.warn({ reason }, 'the worker has ended; a new one takes its place')
      } catch (error) {
        if (error instanceof RegistryError && error.kind === 'invalid') throw error
        log.warn(errorFields(error), 'the worker cannot begin yet')
      }
      await delay(PAUSE_MS, undefined, { signal }).catch(() => undefined)
    }
  } finally {
    await pool.end()
  }
}

/** A primary that starts together with its workers has not chosen its place yet. */
async function refuseDisk(pool: Pick<ReturnType<typeof openPool>, 'query'>): Promise<never> {
  const { rows } = await pool.query<{ known: boolean }>("select to_regclass('checkpoint') is not null as known")
  if (!rows[0]?.known || (await pool.query('select from checkpoint limit 1')).rowCount === 0)
    throw new RegistryError('unavailable', 'No primary has used this database yet')
  throw new RegistryError(
    'invalid',
    'Further workers need the files in a bucket: move them there first with `cairn storage move`. The primary has a worker of its own',
  )
}

/** Returns why the worker has ended. */
async function runOnce(table: WorkerTable, options: FurtherWorkerOptions): Promise<string> {
  const { name, version, startWorker, databaseUrl, folder, storage, log, signal } = options
  const id = randomUUID()
  await table.add({ id, name, edition: editionOf(version, formats, databaseUrl) })
  const mailbox = new Mailbox(databaseUrl, id, 'worker')
  const child = startWorker({ id, databaseUrl, folder, storage })
  mailbox.onMessage((message) => child.send(message))
  child.onMessage((message) => mailbox.send(message))
  const end = (): void => child.end()
  const renewing = setInterval(() => table.renew(id).then((isListed) => isListed || end(), end), RENEW_MS)
  signal.addEventListener('abort', end)
  if (signal.aborted) end()
  log.info({ name }, 'the worker waits for tasks')
  try {
    const reason = await Promise.race([mailbox.ended, child.ended])
    return (await table.renew(id).catch(() => true)) ? reason : SUPERSEDED
  } finally {
    clearInterval(renewing)
    signal.removeEventListener('abort', end)
    child.end()
    mailbox.end()
    await Promise.all([child.ended, mailbox.ended])
    // This also ends the primary's side of the line, so that it need not wait for the silence.
    await table.supersede(id).catch(() => undefined)
  }
}
