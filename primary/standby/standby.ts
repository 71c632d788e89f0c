/**
 * Runs one of several primaries on one database and one bucket. Exactly one is active and does what a single primary does. The others stand
 * by: they pass requests on to it, and one of them takes over when it is gone. So state in memory, signing and jobs stay as simple as with one
 * primary, and a revoked token is refused everywhere at once.
 */

import { join } from 'node:path'
import { clientPort, ownPaths } from '../../protocol/process/app/app.js'
import { drainPorts } from '../../protocol/process/app/drain.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { Metrics } from '../../protocol/process/observe/metrics.js'
import { observePart } from '../../protocol/process/observe/part-metrics.js'
import type { PrimarySettings, SeveralPrimaries } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { PrimaryKeys } from '../database/log/keys.js'
import { migrate, refuseNewer } from '../database/postgres/migrate.js'
import { openPool, type PoolAdmission } from '../database/postgres/pool.js'
import type { Term } from '../database/term.js'
import { fleetAddress } from '../fleet/address.js'
import { clientsEngine, type Entrances, nodesPort } from '../listening.js'
import type { PrimaryProgram, PrimaryRunning } from '../running.js'
import { DISK, readPlace } from '../storage/content/place.js'
import { S3Bucket } from '../storage/s3/bucket.js'
import { ActiveTerms } from './active-terms.js'
import { Election } from './election.js'
import { StandbyPort } from './ports.js'
import { StandbyRelay, WAIT_MS } from './relay.js'
import { observeRole } from './role-metric.js'
import { shareKeys } from './shared-keys.js'
import { acceptStandbyRequests } from './standby-header.js'

/** What a primary needs besides its settings while it is the active one of several. */
export interface ActiveRole {
  /** Refuses connections to the database once another primary is active. */
  admission: PoolAdmission
  entrances: Entrances
  /** Copies new keys from the folder to the database, for the other primaries. */
  shareKeys: () => Promise<PrimaryKeys>
}

export interface StandbyParts {
  log: Logger
  life: Lifetime
  /** Starts the parts of an active primary. */
  compose: (role: ActiveRole, life: Lifetime) => Promise<PrimaryRunning>
}

const GRACE_MS = 5_000

export async function standBy(
  settings: PrimarySettings,
  { secret, address: named }: SeveralPrimaries,
  { root, version }: PrimaryProgram,
  { log, life, compose }: StandbyParts,
): Promise<PrimaryRunning> {
  const url = settings.databaseUrl
  if (url === undefined)
    throw new RegistryError('invalid', 'Several primaries need a Postgres of your own: set CAIRN_DATABASE_URL')
  const onLost = (error: Error) => log.warn(errorFields(error), 'a database connection was lost')
  const admission = { name: 'cairn standby', admit: async () => undefined }
  const pool = openPool({ url, connections: 2, onLost, admission })
  life.onClose(() => pool.end())
  const migrations = join(root, 'migrations')
  await prepareDatabase(pool, migrations)
  await demandBucket(settings, pool)
  const keyring = { pool, dir: join(settings.data, 'keys'), secret }
  const keys = await shareKeys(keyring)

  const trouble = new Repeated((error) => log.warn(errorFields(error), 'this primary cannot take over at the moment'))
  const address = fleetAddress(settings, named)
  const election = new Election({
    pool,
    url,
    address,
    check: () => refuseNewer(pool, migrations),
    onTrouble: (error) => trouble.report(error),
  })
  const relay = new StandbyRelay({ election, secret, pin: keys.tls.pin })
  const metrics = new Metrics('primary')
  observeRole(metrics, false)
  observePart(metrics, settings.data, { version, fleet: keys.fleet })
  const own = ownPaths({
    metrics,
    health: () => ({ part: 'primary', version, fleet: keys.fleet, role: 'standby', active: election.active?.address }),
    ready: async () => (election.silentMs < WAIT_MS ? undefined : 'No primary is active at the moment'),
  })
  const parts = { election, relay, ending: life.ending }
  const { engine } = await clientsEngine(settings)
  const nodes = await StandbyPort.open(
    { ...(await nodesPort(settings, keys.tls)), log: (line) => metrics.request(line.method, line.status, line.ms) },
    { ...parts, name: 'nodes', own: () => undefined },
  )
  life.onClose(() => nodes.close(0))
  life.onClose(() => relay.close())
  const clients = await StandbyPort.open(clientPort(settings, { engine, metrics, log, hot: () => undefined }), {
    ...parts,
    name: 'clients',
    own,
  })
  life.onClose(() => clients.close(GRACE_MS))

  election.start()
  life.onClose(() => election.close())
  const entrances = {
    clients: clients.serve,
    nodes: nodes.serve,
    admit: (ports: Parameters<Entrances['admit']>[0]) => acceptStandbyRequests(secret, ports),
  }
  const begin = (term: Term, own: Lifetime) =>
    compose({ admission: term, entrances, shareKeys: () => shareKeys(keyring) }, own)
  const terms = new ActiveTerms(election, begin, log)
  life.onClose(() => terms.close())
  await terms.start()
  log.info({ port: clients.url, active: election.active?.address ?? address }, 'one of several primaries is ready')
  return {
    url: clients.url,
    drain: () => drainPorts(clients, nodes),
    idle: async () => terms.running?.idle(),
    close: () => life.close(),
    listening: async (...wait) => (await terms.running?.listening(...wait)) ?? 0,
    fetchMissing: (onProgress) => {
      if (terms.running) return terms.running.fetchMissing(onProgress)
      throw new RegistryError('unavailable', 'Another primary is active')
    },
  }
}

/** Only an active primary migrates the database, since the one that runs may be of an earlier version. */
async function prepareDatabase(pool: ReturnType<typeof openPool>, migrations: string): Promise<void> {
  const { rows } = await pool.query<{ known: boolean }>("select to_regclass('active_primary') is not null as known")
  await (rows[0]?.known ? refuseNewer(pool, migrations) : migrate(pool, migrations))
}

async function demandBucket({ storage }: PrimarySettings, pool: ReturnType<typeof openPool>): Promise<void> {
  const place = (await readPlace(pool))?.url ?? storage.place ?? DISK
  if (place === DISK)
    throw new RegistryError(
      'invalid',
      'Several primaries need their files in a bucket: set CAIRN_STORAGE, or move the files there first with `cairn storage move`',
    )
  // The library is loaded in advance, so that a takeover does not wait for it.
  await S3Bucket.load()
}

/** Reports an error only if it differs from the previous one, because the election retries several times a second. */
class Repeated {
  readonly #report: (error: unknown) => void
  #last = ''

  constructor(report: (error: unknown) => void) {
    this.#report = report
  }

  report(error: unknown): void {
    const text = error === undefined ? '' : String(error)
    if (text !== this.#last && error !== undefined) this.#report(error)
    this.#last = text
  }
}
