/** The doctor's checks of the places where a running primary keeps things: disk, database, bucket and backups. */
import {
  advice,
  type Diagnosis,
  type DoctorChecks,
  failedWith,
  failure,
  ok,
  orOk,
  timeSpan,
  warning,
} from '../../protocol/doctor/examine.js'
import { checkClock, checkDisk, skewOf } from '../../protocol/doctor/machine.js'
import type { PrimarySettings } from '../../protocol/settings.js'
import type { BackupWatch } from '../backups/jobs.js'
import type { Jobs } from '../jobs/jobs.js'
import { DISK, placeName, readPlace } from '../storage/content/place.js'
import type { PrimaryStorage } from '../storage/open.js'
import { diskForecast } from '../storage/usage/disk-forecast.js'

export interface StorageParts {
  storage: PrimaryStorage
  backups: BackupWatch
  jobs: Jobs
  /** The checks of `/ready`. undefined: nothing is wrong. */
  databaseProblem: () => Promise<string | undefined>
  contentProblem: () => Promise<string | undefined>
}

export const PRIMARY_DISK = 'Enlarge the disk, or find what takes the space with `cairn usage` and set retention rules'
export const MEND_BUCKET = 'Check the S3 service, the AWS_* credentials and CAIRN_STORAGE_ALLOW'
const SOON_MS = 30 * 86_400_000
const USAGE = '/admin/usage'
const BACKUPS = '/admin/backups'

export function storageChecks({ data }: PrimarySettings, parts: StorageParts, isThorough: boolean): DoctorChecks {
  const { pool } = parts.storage
  const databaseTime = async () => (await pool.query<{ now: Date }>('select now()')).rows[0]?.now.getTime() ?? 0
  return {
    disk: async () => {
      const now = await checkDisk(data, PRIMARY_DISK, USAGE)
      const forecast = await diskForecast(pool, data, Date.now()).catch(() => undefined)
      const leftMs = (forecast?.fullAtMs ?? Number.POSITIVE_INFINITY) - Date.now()
      if (leftMs > SOON_MS || now[0]?.state === 'failure') return now
      return [warning(`The disk will be full in ${timeSpan(leftMs)}`, PRIMARY_DISK, USAGE)]
    },
    clock: async () => checkClock(await skewOf(databaseTime), 'the primary and the database'),
    database: () => checkDatabase(parts),
    bucket: () => checkContent(parts),
    backups: () => checkBackups(parts.backups, isThorough),
    consistency: () => checkConsistency(parts),
  }
}

/** `readsPlace`: look at the backups themselves first. */
export async function checkBackups(backups: BackupWatch, readsPlace: boolean): Promise<Diagnosis[]> {
  const begin = 'Run `cairn recovery create`, and start the primary with CAIRN_BACKUP'
  if (!backups.isWatched) return [advice('No backups are made', begin, BACKUPS)]
  if (!backups.isOn) return [failure('No more backups are made', 'Start the primary with CAIRN_BACKUP again', BACKUPS)]
  const remedy = 'Check the place that CAIRN_BACKUP names, and run `cairn backup create`'
  const unreadable = readsPlace && (await backups.refresh().catch(failedWith(remedy, BACKUPS)))
  if (unreadable) return unreadable.map((one) => ({ ...one, text: `The backups cannot be read: ${one.text}` }))
  const text =
    backups.newestAt === null
      ? 'There is no backup yet'
      : `The newest backup is ${timeSpan(backups.ageSeconds * 1000)} old`
  if (backups.isLate) return [failure(text, remedy, BACKUPS)]
  return [backups.newestAt === null ? advice(text, 'Run `cairn backup create`', BACKUPS) : ok(text)]
}

async function checkDatabase({ storage, databaseProblem }: StorageParts): Promise<Diagnosis[]> {
  const problem = await databaseProblem()
  if (problem !== undefined && !storage.ledger.isBehind)
    return [failure(problem, 'Check that Postgres runs, takes writes and has space; the log of the primary says more')]
  const { rows } = await storage.pool.query<{ name: string }>(
    "select name from pg_settings where name in ('fsync', 'full_page_writes') and setting = 'off'",
  )
  const unsafe = rows.map(({ name }) =>
    advice(`Postgres runs with ${name} off, so a power cut can damage the database`, `Set ${name} = on`),
  )
  return orOk(unsafe, 'The database answers')
}

async function checkContent({ storage, contentProblem }: StorageParts): Promise<Diagnosis[]> {
  const problem = await contentProblem()
  if (problem !== undefined) return [failure(problem, MEND_BUCKET)]
  const url = (await readPlace(storage.pool))?.url ?? DISK
  return [ok(url === DISK ? 'The files are on the disk' : `The bucket ${placeName(url)} answers`)]
}

async function checkConsistency({ storage, jobs }: StorageParts): Promise<Diagnosis[]> {
  if (storage.ledger.isBehind) {
    const remedy = 'Bring back the newer database, or stop the primary and run `cairn rescue --restored`'
    return [failure('The database lacks committed changes, so nothing can be written', remedy)]
  }
  const scrub = (await jobs.lastRuns()).find(({ kind }) => kind === 'scrub')
  if (scrub?.state === 'failed') {
    const remedy = 'The log of the job names the files. Restore their repositories, then run `cairn job run scrub`'
    return [failure(`The check of stored files failed: ${scrub.error}`, remedy, `/admin/jobs/${scrub.id}`)]
  }
  const files = scrub ? 'the last check found all files intact' : 'the files have not been read again yet'
  return [ok(`The database has all changes of the signed log, and ${files}`)]
}
