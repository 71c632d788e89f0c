/** The doctor's checks of a primary that does not run. They try what its start tries, and change nothing. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { type Diagnosis, type DoctorChecks, failedWith, failure, ok, reasonOf } from '../../protocol/doctor/examine.js'
import { checkClock, skewOf } from '../../protocol/doctor/machine.js'
import { RegistryError } from '../../protocol/errors.js'
import type { PrimarySettings } from '../../protocol/settings.js'
import { withPool } from '../backups/database.js'
import { BackupWatch } from '../backups/jobs.js'
import { currentBinaries } from '../database/postgres/binaries.js'
import { refuseNewer } from '../database/postgres/migrate.js'
import { guard } from '../network/guard.js'
import { upstreamOptions } from '../packages/upstream/options.js'
import { DISK } from '../storage/content/place.js'
import { S3Bucket } from '../storage/s3/bucket.js'
import { OWNER } from '../storage/s3/keys.js'
import { bucketLocation } from '../storage/s3/location.js'
import { checkBackups, MEND_BUCKET } from './storage.js'
import { checkOutgoingProxy } from './upstreams.js'

/** `root`: the package's folder. */
export function stoppedPrimaryChecks(settings: PrimarySettings, root: string): DoctorChecks {
  const { databaseUrl } = settings
  return {
    database: () =>
      databaseUrl === undefined
        ? checkEmbedded().catch(failedWith('Install Postgres 18, or set CAIRN_DATABASE_URL'))
        : withPool(databaseUrl, (pool) => checkDatabase(pool, settings, root)).catch(unusable),
    bucket: () => checkBucket(settings).catch(failedWith(MEND_BUCKET)),
    backups: () => checkBackups(new BackupWatch(settings, Date.now), true),
    proxies: () => checkOutgoingProxy(settings),
    upstreams: () => upstreamOptions(settings).then(() => [], failedWith('Correct the setting')),
  }
}

async function checkEmbedded(): Promise<Diagnosis[]> {
  currentBinaries()
  return [ok('The programs of the embedded Postgres are installed')]
}

async function checkDatabase(pool: pg.Pool, { data, several }: PrimarySettings, root: string): Promise<Diagnosis[]> {
  const time = async () => (await pool.query<{ now: Date }>('select now()')).rows[0]?.now.getTime() ?? 0
  const clock = checkClock(await skewOf(time), 'this machine and the database').filter(({ state }) => state !== 'ok')
  const { rows } = await pool.query<{ read_only: string; is_used: boolean }>(
    "select current_setting('transaction_read_only') as read_only, to_regclass('head') is not null as is_used",
  )
  if (rows[0]?.read_only === 'on')
    return [failure('The database takes no writes', 'Let CAIRN_DATABASE_URL name the server that is no standby')]
  if (!rows[0]?.is_used) return [ok('The database answers, and is empty'), ...clock]
  await refuseNewer(pool, join(root, 'migrations'))
  const hasLog = (await pool.query('select from head where number > 0')).rowCount === 1
  if (hasLog && !several && !existsSync(join(data, 'keys'))) {
    const text = `The database belongs to a registry whose keys are not in ${data}`
    return [failure(text, 'Start the primary with its own data folder (--data), or restore a backup')]
  }
  return [ok('The database answers'), ...clock]
}

/** The words of Postgres name a wrong password, user or database, and never quote the password. */
function unusable(error: unknown): Diagnosis[] {
  const cause = error instanceof RegistryError && error.code === 'database_unavailable' ? error.cause : error
  const reason = cause instanceof pg.DatabaseError ? cause.message : reasonOf(cause)
  return [failure(`The database cannot be used: ${reason}`, 'Check Postgres, and CAIRN_DATABASE_URL')]
}

async function checkBucket({ storage: { place = DISK, allow } }: PrimarySettings): Promise<Diagnosis[]> {
  if (place === DISK) return []
  const bucket = await S3Bucket.open({ location: bucketLocation(place), guard: guard(allow), pauseMs: 20 })
  try {
    await bucket.text(OWNER)
    return [ok(`The bucket ${bucket.name} answers`)]
  } finally {
    bucket.close()
  }
}
