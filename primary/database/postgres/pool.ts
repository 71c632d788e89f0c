/**
 * A connection pool that survives restarts of Postgres. A lost connection is reported and replaced; its queries fail with `unavailable` and
 * a sentence for users. Clients that `connect` returns fail with the driver's own errors. Every query has a deadline, since a machine that
 * has died closes no connections.
 */
import { Socket } from 'node:net'
import pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { backendPid, passOnPriority } from './backend.js'
import { withLibpqSslMode } from './tls.js'

export interface PoolOptions {
  url: string
  connections: number
  /** The deadline of each query. Default: one that suits a primary that serves requests. */
  answerMs?: number
  onLost: (error: Error) => void
  /** Closes all connections at once, and refuses new ones. */
  signal?: AbortSignal
  /** The reason why the server is unavailable, if it is known. It replaces the general sentence. */
  whyAway?: () => RegistryError | undefined
  admission?: PoolAdmission | undefined
}

/** Decides for each new connection whether this process may use the database. */
export interface PoolAdmission {
  /** The connections' `application_name`, which other processes see. It is set before `admit` runs. */
  readonly name: string
  /** Behind a pooler the connections get no name, and are used all the same. Default: they are refused there. */
  readonly mayBePooled?: boolean
  /** Throws to close the connection. */
  admit(client: pg.ClientBase): Promise<void>
}

const CONNECT_MS = 10_000
const IDLE_MS = 60_000
const RETRY_S = 2
/** Time after which an idle connection is probed. The system gives it up ten seconds later. */
const KEEP_ALIVE_MS = 10_000
/** Deadline for a query; those of requests take less. */
export const ANSWER_MS = 30_000
/** Options for a query that reads or changes a whole table. */
export const LONG_QUERY = { query_timeout: 3_600_000 }
const FULL_RETRY_S = 30
/** SQLSTATE disk_full. */
const DISK_FULL = '53100'

/**
 * Rows are looked up by key. Without statistics, or with those of a table that was small, the planner would scan the whole table, and a
 * cached plan would keep doing so; planning each query anew costs more than running it. Locks are waited for as long as answers.
 */
const SETTINGS = { enable_seqscan: 'off', plan_cache_mode: 'force_generic_plan', jit: 'off', lock_timeout: '30s' }

/**
 * Lifts the server's own limits, as pg_dump does: they are meant for requests, and would end long work. Queries here have deadlines of their
 * own. Older servers lack some of the limits. `isLocal`: for the current transaction only.
 */
export function withoutLimits(isLocal: boolean): string {
  return `select set_config(name, '0', ${isLocal}) from pg_settings where name in ('statement_timeout', 'lock_timeout',
    'transaction_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout')`
}

export function openPool({ url, connections, onLost, signal, whyAway, admission, answerMs }: PoolOptions): pg.Pool {
  const sockets = new Set<Socket>()
  const pool = new pg.Pool({
    connectionString: withLibpqSslMode(url),
    max: connections,
    connectionTimeoutMillis: CONNECT_MS,
    idleTimeoutMillis: IDLE_MS,
    query_timeout: answerMs ?? ANSWER_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
    stream: () => {
      const socket = new Socket()
      sockets.add(socket.once('close', () => sockets.delete(socket)))
      return socket
    },
    // The pool awaits this promise, although the published types do not say so.
    onConnect: (client) => prepare(client, admission) as unknown as undefined,
  })
  signal?.addEventListener('abort', () => {
    for (const socket of sockets) socket.destroy()
  })
  // An `error` event without a listener would end this process. The pool listens to idle connections only; on a connection in use,
  // the query fails by itself.
  pool.on('error', onLost)
  pool.on('connect', (client) => client.on('error', () => undefined))
  return new Proxy(pool, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name, target)
      if (typeof value !== 'function') return value
      if (signal?.aborted && (name === 'query' || name === 'connect'))
        return () => Promise.reject(unavailable(signal.reason))
      if (name === 'query') return (...args: unknown[]) => explained(value.apply(target, args), whyAway)
      if (name === 'connect' && whyAway)
        return () => target.connect().catch((error) => Promise.reject(whyAway() ?? error))
      return value.bind(target)
    },
  })
}

/** Prepares a new connection. */
async function prepare(client: pg.ClientBase, admission: PoolAdmission | undefined): Promise<void> {
  const settings = Object.entries(SETTINGS).map(([name, value]) => `set_config('${name}', '${value}', false)`)
  await client.query({ text: withoutLimits(false), query_timeout: CONNECT_MS } as pg.QueryConfig)
  const text = `select pg_backend_pid() as pid, ${settings.join(', ')}`
  const { rows } = await client.query<{ pid: number }>({ text, query_timeout: CONNECT_MS } as pg.QueryConfig)
  // Behind a pooler, each transaction may run in another server process, which lacks the prepared statements.
  const isPooled = rows[0]?.pid !== backendPid(client)
  if (isPooled && admission && !admission.mayBePooled)
    throw new RegistryError(
      'invalid',
      'Several primaries need a direct connection to Postgres, and so do further workers',
    )
  if (isPooled) disablePreparedStatements(client)
  else if (admission) {
    const naming = `select set_config('application_name', '${admission.name}', false)`
    await client.query({ text: naming, query_timeout: CONNECT_MS } as pg.QueryConfig)
  }
  await admission?.admit(client)
  await passOnPriority(client as pg.Client)
}

/** Removes the names of statements, since the driver prepares named statements only. */
function disablePreparedStatements(client: pg.ClientBase): void {
  const query = client.query.bind(client) as (...args: unknown[]) => unknown
  const nameless = (asked: unknown) =>
    typeof asked === 'object' && asked !== null && 'name' in asked ? { ...asked, name: undefined } : asked
  client.query = ((asked: unknown, ...rest: unknown[]) => query(nameless(asked), ...rest)) as typeof client.query
}

/** The driver's own message becomes the cause, which only the log shows. */
export function unavailable(cause: unknown): RegistryError {
  if (cause instanceof pg.DatabaseError && cause.code === DISK_FULL) return databaseDiskFull(cause)
  const sentence = isReadOnly(cause)
    ? 'The database takes no writes at the moment: it is a standby, or set to read only'
    : 'The database cannot be reached at the moment'
  return new RegistryError('unavailable', sentence, { retryAfter: RETRY_S, cause, code: 'database_unavailable' })
}

/** Refuses writes until there is space again. */
export function databaseDiskFull(cause: unknown): RegistryError {
  const sentence = 'The disk that holds the database is full; writes work again as soon as there is space'
  return new RegistryError('unavailable', sentence, { retryAfter: FULL_RETRY_S, cause, code: 'disk_full' })
}

async function explained(answer: unknown, whyAway: PoolOptions['whyAway']): Promise<unknown> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof RegistryError) throw error
    if (isAway(error)) throw whyAway?.() ?? unavailable(error)
    // Postgres cannot store NUL in text, so nothing can have such a name.
    if (error instanceof pg.DatabaseError && error.code === '22021')
      throw new RegistryError('invalid', 'The request holds characters that no name may have', { cause: error })
    throw error
  }
}

/**
 * SQLSTATE classes 08 (connection), 53 (resources, a full disk included), 57P0x (shutdown), 55P03 (lock not available) and 25006 (read
 * only). Errors without a state come from the connection.
 */
export function isAway(error: unknown): boolean {
  if (!(error instanceof pg.DatabaseError)) return error instanceof Error && !(error instanceof TypeError)
  return /^(08|53|57P0|55P03)/.test(error.code ?? '') || isReadOnly(error)
}

function isReadOnly(error: unknown): boolean {
  return error instanceof pg.DatabaseError && error.code === '25006'
}

/** A pool for a command such as a restore, whose queries may copy whole tables. */
export async function withPool<T>(
  url: string,
  use: (pool: pg.Pool) => Promise<T>,
  answerMs = LONG_QUERY.query_timeout,
): Promise<T> {
  const pool = openPool({ url, connections: 4, answerMs, onLost: () => undefined })
  try {
    return await use(pool)
  } finally {
    await pool.end()
  }
}

/** For work that needs a connection of its own, since those of the pool are tuned for requests. */
export function connectionUrlOf({ options }: Pick<pg.Pool, 'options'>): string {
  return options.connectionString ?? ''
}
