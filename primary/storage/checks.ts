/** The doctor's checks of the primary's disk and database. */

import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import {
  advice,
  type Diagnosis,
  failedWith,
  failure,
  ok,
  orOk,
  reasonOf,
  timeSpan,
  warning,
} from '../../protocol/process/doctor/examine.js'
import { checkClock, checkDisk, skewOf } from '../../protocol/process/doctor/machine.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { abortable } from '../../protocol/runtime/abortable.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fleetIn } from '../database/log/keys.js'
import { currentBinaries } from '../database/postgres/binaries.js'
import { newestCheckpoint } from '../database/postgres/contents.js'
import { refuseNewer } from '../database/postgres/migrate.js'
import { ANSWER_MS, withPool } from '../database/postgres/pool.js'
import type { PrimaryStorage } from './open.js'
import { diskForecast } from './usage/disk-forecast.js'

export const PRIMARY_DISK = 'Enlarge the disk, or find what takes the space with `cairn usage` and set retention rules'
export const DATABASE_SILENT = 'The database does not answer'
const DATABASE_REMEDY = 'Check that Postgres runs, takes writes and has space; the log of the primary says more'
/** How much longer than `/ready` the doctor waits. A page waits for the quick check. */
const PATIENCE_MS = { quick: 2_000, thorough: 15_000 }
const SOON_MS = 30 * 86_400_000
const USAGE = '/admin/usage'

/** The folder with the files of packages may be on a disk of its own. */
export async function checkPrimaryDisk({ pool }: PrimaryStorage, data: string): Promise<Diagnosis[]> {
  const store = join(data, 'store')
  const isSeparate = existsSync(store) && statSync(store).dev !== statSync(data).dev
  const ofStore = isSeparate ? await checkDisk(store, PRIMARY_DISK, USAGE) : []
  return [...(await checkDataDisk(pool, data)), ...ofStore.map((one) => ({ ...one, text: `${store}: ${one.text}` }))]
}

async function checkDataDisk(pool: pg.Pool, data: string): Promise<Diagnosis[]> {
  const now = await checkDisk(data, PRIMARY_DISK, USAGE)
  const forecast = await diskForecast(pool, data, Date.now()).catch(() => undefined)
  const leftMs = forecast?.full_at ? Date.parse(forecast.full_at) - Date.now() : Infinity
  if (leftMs > SOON_MS || now[0]?.state === 'failure') return now
  return [warning(`The disk will be full in ${timeSpan(leftMs)}`, PRIMARY_DISK, USAGE)]
}

/** `between`: words for the two clocks. */
export async function checkDatabaseClock(pool: pg.Pool, between: string): Promise<Diagnosis[]> {
  const time = async () => (await pool.query<{ now: Date }>('select now()')).rows[0]?.now.getTime() ?? 0
  return checkClock(await skewOf(time), between)
}

/** `problem`: what `/ready` has found. */
export async function checkDatabase(
  storage: PrimaryStorage,
  problem: string | undefined,
  isThorough: boolean,
): Promise<Diagnosis[]> {
  if (problem === DATABASE_SILENT && !storage.ledger.isBehind) return [await slowOrDead(storage, isThorough)]
  if (problem !== undefined && !storage.ledger.isBehind) return [failure(problem, DATABASE_REMEDY)]
  const { rows } = await storage.pool.query<{ name: string }>(
    "select name from pg_settings where name in ('fsync', 'full_page_writes') and setting = 'off'",
  )
  const unsafe = rows.map(({ name }) =>
    advice(`Postgres runs with ${name} off, so a power cut can damage the database`, `Set ${name} = on`),
  )
  return orOk(unsafe, 'The database answers')
}

/** `/ready` gives up after two seconds, which a busy database can exceed. */
async function slowOrDead({ pool, ledger }: PrimaryStorage, isThorough: boolean): Promise<Diagnosis> {
  const signal = deadline(PATIENCE_MS[isThorough ? 'thorough' : 'quick'])
  const [read, write] = await Promise.allSettled([
    abortable(pool.query('select 1'), signal),
    abortable(ledger.check(), signal),
  ])
  const remedy =
    'Check the load of Postgres and its disk, and look for locks in pg_stat_activity. Meanwhile /ready fails'
  if (write.status === 'fulfilled') return warning('The database is slow: a write took more than 2 seconds', remedy)
  if (write.reason !== signal.reason)
    return failure(`The database takes no writes: ${reasonOf(write.reason)}`, DATABASE_REMEDY)
  if (read.status === 'rejected') return failure(`${DATABASE_SILENT} in time`, DATABASE_REMEDY)
  return (isThorough ? failure : warning)(
    'The database is slow: it answers reads, but a write is still waiting',
    remedy,
  )
}

/** For a primary that does not run. `root`: the package's folder. */
export function checkUnopenedDatabase(settings: PrimarySettings, root: string): Promise<Diagnosis[]> {
  const { databaseUrl } = settings
  return databaseUrl === undefined
    ? checkEmbedded().catch(failedWith('Install Postgres 18, or set CAIRN_DATABASE_URL'))
    : withPool(databaseUrl, (pool) => tryDatabase(pool, settings, root), ANSWER_MS).catch(unusable)
}

async function checkEmbedded(): Promise<Diagnosis[]> {
  currentBinaries()
  return [ok('The programs of the embedded Postgres are installed')]
}

async function tryDatabase(pool: pg.Pool, { data, several }: PrimarySettings, root: string): Promise<Diagnosis[]> {
  const clock = (await checkDatabaseClock(pool, 'this machine and the database')).filter(({ state }) => state !== 'ok')
  const { rows } = await pool.query<{ read_only: string; is_used: boolean }>(
    "select current_setting('transaction_read_only') as read_only, to_regclass('head') is not null as is_used",
  )
  if (rows[0]?.read_only === 'on')
    return [failure('The database takes no writes', 'Let CAIRN_DATABASE_URL name the server that is no standby')]
  if (!rows[0]?.is_used) return [ok('The database answers, and is empty'), ...clock]
  await refuseNewer(pool, join(root, 'migrations'))
  const hasLog = (await pool.query('select from head where number > 0')).rowCount === 1
  if (hasLog && !several && !(await hasKeysOf(pool, data))) {
    const text = `The database belongs to a registry whose keys are not in ${data}`
    return [failure(text, 'Start the primary with its own data folder (--data), or restore a backup')]
  }
  return [ok('The database answers'), ...clock]
}

/** A start that fails leaves new keys in an empty folder, so their presence proves nothing. */
async function hasKeysOf(pool: pg.Pool, data: string): Promise<boolean> {
  const own = await fleetIn(join(data, 'keys'))
  const signed = parseNote(await newestCheckpoint(pool))
  return own !== undefined && (signed === undefined || signed.fleet === own)
}

/** The words of Postgres name a wrong password, user or database, and never quote the password. */
function unusable(error: unknown): Diagnosis[] {
  const cause = error instanceof RegistryError && error.code === 'database_unavailable' ? error.cause : error
  const reason = cause instanceof pg.DatabaseError ? cause.message : reasonOf(cause)
  return [failure(`The database cannot be used: ${reason}`, 'Check Postgres, and CAIRN_DATABASE_URL')]
}
