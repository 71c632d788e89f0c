/**
 * Opens the storage of a primary: its keys, the database with its records, the content store, and the signed log. Each part needs those
 * that were opened before it, and registers with `life` to be closed. A database whose log was signed with other keys is refused.
 */

import { join } from 'node:path'
import type pg from 'pg'
import { formats } from '../../formats/index.js'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import { realMs } from '../../protocol/contract/log/signed-time.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { Tracing } from '../../protocol/process/observe/tracing.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../database/declared-state.js'
import { PrimaryClock } from '../database/log/clock.js'
import { LEAP_REMEDY, leapSentence } from '../database/log/clock-checks.js'
import { loadKeys, type PrimaryKeys } from '../database/log/keys.js'
import { restoreLog } from '../database/log/restore.js'
import { Signer } from '../database/log/signer.js'
import { SigningKeys } from '../database/log/signing.js'
import { LogTail } from '../database/log/tail.js'
import { newestCheckpoint } from '../database/postgres/contents.js'
import { type LocalLog, PostgresLedger } from '../database/postgres/ledger.js'
import { migrate } from '../database/postgres/migrate.js'
import { openPool, type PoolAdmission } from '../database/postgres/pool.js'
import { RecentRows } from '../database/postgres/recent-rows.js'
import { PostgresRows } from '../database/postgres/rows.js'
import { Supervisor } from '../database/postgres/supervisor.js'
import { credentialKey } from '../database/sealing.js'
import { refuseIfShared } from '../database/term.js'
import { copyBeforeUpgrade, dropOldCopy } from '../database/upgrade-copy.js'
import { LogReader } from '../events/log-reader.js'
import { type OpenedContent, openContent } from './content/open.js'
import { PieceRequests } from './content/piece-requests.js'
import { followTiles } from './tile-follower.js'
import { packagesOf } from './usage/known-packages.js'
import { StoredUsage } from './usage/stored-usage.js'

const POOL_CONNECTIONS = 16
/** How often the primary checks whether the backup of the last upgrade is old enough to be removed. */
const UPGRADE_BACKUP_CHECK_MS = 3_600_000
/** How long requests and tasks may go on after the primary begins to stop. Then the connections to the database are cut. */
const STOP_MS = 10_000
const LOG_RESTORED_ALARM =
  'the database had lost its last changes, as after a failover; they were written back. Passwords, second factors, sign-on links and sessions that changed just before may be as they were'

export interface PrimaryStorage {
  /** Folder of the keys. */
  keysDir: string
  keys: PrimaryKeys
  /** Encrypts the credentials for upstreams and identity providers in the database. */
  sealingKey: Uint8Array
  pool: pg.Pool
  rows: PostgresRows
  state: MetadataState
  ledger: PostgresLedger
  /** Everything that follows the log registers here. */
  logReader: LogReader
  usage: StoredUsage
  /** Fetches pieces of blobs that are missing or damaged here from the connected nodes. */
  pieceRequests: PieceRequests
  blobs: OpenedContent['blobs']
  /** The content store together with its possible places: the disk and buckets. */
  content: OpenedContent
  signing: SigningKeys
  signer: Signer
  clock: PrimaryClock
  /** When a primary last ran before this start, within seconds. undefined: the registry is new. */
  lastRanMs: number | undefined
}

/** What differs when several primaries share a database. */
interface SharedDatabase {
  admission: PoolAdmission
  /** Copies new keys from the folder to the database for the other primaries, and returns the keys. */
  shareKeys: () => Promise<PrimaryKeys>
}

export interface OpenStorageParts {
  declared: DeclaredState
  log: Logger
  life: Lifetime
  /** Default: a new one. */
  clock?: PrimaryClock
  now: () => string
  /** undefined: this primary has the database to itself. */
  role: SharedDatabase | undefined
  tracing?: Tracing | undefined
}

/** `root` is the folder in which Cairn is installed, which contains `migrations/`. */
export async function openStorage(
  settings: PrimarySettings,
  root: string,
  { declared, log, life, clock = new PrimaryClock(), now, role, tracing }: OpenStorageParts,
): Promise<PrimaryStorage> {
  const keysDir = join(settings.data, 'keys')
  const keys = await (role?.shareKeys() ?? loadKeys(keysDir, new Date()))
  const sealingKey = await credentialKey(join(keysDir, 'upstreams.key'))

  const database = await openDatabase(settings, root, { declared, log, life }, role?.admission)
  const pool = tracing?.database(database) ?? database
  // The signer checks the keys too, but only after `openContent` has claimed a bucket for the fleet that they name.
  const lastSigned = parseNote(await newestCheckpoint(pool))
  if (lastSigned && lastSigned.fleet !== keys.fleet) throw foreignKeysError(keysDir)
  life.regularly(
    clock.whenSure(() => dropOldCopy(pool, clock.nowMs())),
    UPGRADE_BACKUP_CHECK_MS,
    'the backup of the last upgrade was not removed',
  )

  const recent = new RecentRows()
  const rows = new PostgresRows(pool, recent)
  const state = await MetadataState.open(rows, await readHead(pool))
  const signing = SigningKeys.open({
    dir: keysDir,
    fleet: keys.fleet,
    first: keys.logPublic,
    metadata: state,
    onNewKey: role?.shareKeys,
  })
  const tail = await LogTail.open(join(settings.data, 'log'), keys.fleet)
  const lastRanMs = lastSigned && realMs(lastSigned.time, state.access('clock', 'correction'))
  await clock.resume({
    file: join(settings.data, 'log', 'clock.json'),
    lastMs: lastRanMs,
    onLeap: (leapMs) => log.error({ alarm: true }, `${leapSentence(leapMs)}. ${LEAP_REMEDY}`),
    onError: (error) => log.warn(errorFields(error), 'the time that the clock has skipped was not written down'),
  })
  life.onClose(() => clock.close())

  const logReader = new LogReader({
    pool,
    metadata: state,
    formats,
    onError: (error, follower) =>
      life.ending.aborted ||
      log.warn({ follower, ...errorFields(error) }, 'a follower of the log has failed, and will be retried'),
  })
  life.onClose(() => logReader.close())
  life.following(() => logReader.idle())
  followTiles(logReader)
  const usage = new StoredUsage({ pool, logReader, metadata: state, packageOf: packagesOf(state), nowMs: clock.nowMs })

  // If the database has lost its newest changes, the ledger writes them back from the tail of the log on this machine's disk.
  const localLog: LocalLog = {
    end: () => tail.end?.checkpoint,
    restore: async () => {
      const changes = await restoreLog({ pool, tail, keys: signing.publicKeys, metadata: state })
      if (changes.length > 0) log.error({ alarm: true, from: changes[0], to: changes.at(-1) }, LOG_RESTORED_ALARM)
      return changes.length > 0
    },
  }
  const ledger = new PostgresLedger(pool, state, now, localLog, usage, recent)
  life.onClose(() => ledger.close())
  await ledger
    .check()
    .catch((error: unknown) => log.error({ alarm: true, ...errorFields(error) }, 'writes are refused'))

  const pieceRequests = new PieceRequests()
  const content = await openContent(settings, {
    fleet: keys.fleet,
    pool,
    log,
    tracing,
    repair: (...damage) => pieceRequests.fetch(...damage),
  })
  life.onClose(() => content.places.close())
  state.snapshots.readFrom(content.blobs)

  const signer = new Signer({
    pool,
    keys: signing,
    tail,
    metadata: state,
    now,
    onError: (error) => log.error(errorFields(error), 'signing failed'),
  })
  await signer.start(ledger).catch((cause: unknown) => {
    if (!(cause instanceof RegistryError && cause.code === 'foreign_log')) throw cause
    throw foreignKeysError(keysDir, cause)
  })
  life.onClose(() => signer.close())
  signer.onBatch(({ items }) => {
    if (items.length > 0) logReader.wake()
  })
  return {
    lastRanMs,
    keysDir,
    keys,
    sealingKey,
    pool,
    rows,
    state,
    ledger,
    logReader,
    usage,
    pieceRequests,
    blobs: content.blobs,
    content,
    signing,
    signer,
    clock,
  }
}

function foreignKeysError(keysDir: string, cause?: unknown): RegistryError {
  const sentence = `The database belongs to a registry whose keys are not in ${keysDir}. Start the primary with its own data folder (--data), or restore a backup`
  return new RegistryError('corrupt', sentence, { cause, code: 'foreign_log' })
}

/**
 * Connects to the database, and migrates it to this program's schema. If the settings name no database, the embedded one is started.
 * Only a primary that shares its database passes `admission`. Without it, a database that such primaries are using is refused.
 */
export async function openDatabase(
  settings: PrimarySettings,
  root: string,
  { declared, log, life }: Pick<OpenStorageParts, 'declared' | 'log' | 'life'>,
  admission?: PoolAdmission,
): Promise<pg.Pool> {
  const migrations = join(root, 'migrations')
  const supervisor =
    settings.databaseUrl === undefined ? await startEmbeddedPostgres(settings, migrations, log, life) : undefined
  const url = supervisor?.url ?? settings.databaseUrl ?? ''
  const onLost = (error: Error) => log.warn(errorFields(error), 'a database connection was lost')
  // A database server that does not answer must not keep this process from ending.
  const stopDeadline = new AbortController()
  life.ending.addEventListener('abort', () => setTimeout(() => stopDeadline.abort(), STOP_MS).unref())
  const pool = openPool({
    url,
    connections: POOL_CONNECTIONS,
    onLost,
    signal: stopDeadline.signal,
    admission,
    ...(supervisor && { whyAway: () => supervisor.failure }),
  })
  life.onClose(() => pool.end())
  await migrate(pool, migrations, copyBeforeUpgrade(declared, log)).catch((cause: unknown) => {
    if (cause instanceof RegistryError) throw cause
    const sentence = `The database cannot be used: ${cause instanceof Error ? cause.message : String(cause)}`
    throw new RegistryError('unavailable', sentence, { cause, code: 'database_unavailable' })
  })
  if (!admission) await refuseIfShared(pool)
  return pool
}

/** The embedded Postgres runs for as long as the primary does. */
async function startEmbeddedPostgres(
  settings: PrimarySettings,
  migrations: string,
  log: Logger,
  life: Pick<Lifetime, 'onClose'>,
): Promise<Supervisor> {
  const supervisor = await Supervisor.start(join(settings.data, 'postgres'), {
    migrations,
    onUpgrade: (major) =>
      log.warn({ from: major }, 'the embedded Postgres is of a new major version; its data is copied'),
    onRunning: ({ adopted, pid }) => log.info({ adopted, postgres: pid }, 'embedded Postgres runs'),
    onEnded: (pid) => log.error({ postgres: pid }, 'embedded Postgres has ended; it is started again'),
    onFailure: (error) => log.error(errorFields(error), 'embedded Postgres could not be started again'),
  })
  life.onClose(() => supervisor.stop())
  return supervisor
}

async function readHead(pool: pg.Pool): Promise<{ epoch: number; number: number }> {
  const { rows } = await pool.query<{ epoch: string; number: string }>('select epoch, number from head')
  return { epoch: Number(rows[0]?.epoch ?? 1), number: Number(rows[0]?.number ?? 0) }
}
