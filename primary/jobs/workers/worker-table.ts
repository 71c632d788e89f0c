/**
 * The list of workers in Postgres, and the fence around each. Every connection of a worker carries its id, and is closed at once unless the
 * list has that id. The primary supersedes a worker by deleting its row and then ending its connections. From that moment the worker can
 * write nothing, even if it was only paused or cut off. A primary that starts or takes over does this to all workers.
 */
import pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PoolAdmission } from '../../database/postgres/pool.js'
import { withLibpqSslMode } from '../../database/postgres/tls.js'

export interface ListedWorker {
  id: string
  name: string
  /** See `editionOf`. null: the primary has started this worker itself. */
  edition: string | null
}

const NAME = 'cairn worker '
/** How long a connection may take to end. */
const END_MS = 5_000

export class WorkerTable {
  readonly #db: Pick<pg.Pool, 'query'>

  constructor(db: Pick<pg.Pool, 'query'>) {
    this.#db = db
  }

  async add({ id, name, edition }: ListedWorker): Promise<void> {
    await this.#db.query('insert into worker (id, name, edition) values ($1, $2, $3)', [id, name, edition])
  }

  /** Notes that a further worker is still there. Returns false if it was superseded. */
  async renew(id: string): Promise<boolean> {
    return (await this.#db.query('update worker set seen_at = now() where id = $1', [id])).rowCount === 1
  }

  /** Returns false if a primary has adopted this further worker already, or has superseded it. */
  async adopt(id: string): Promise<boolean> {
    const adopting = 'update worker set is_adopted = true where id = $1 and not is_adopted'
    return (await this.#db.query(adopting, [id])).rowCount === 1
  }

  /** `isGone`: the worker has not renewed its row for a minute. */
  async further(): Promise<(ListedWorker & { isGone: boolean })[]> {
    const { rows } = await this.#db.query<ListedWorker & { isGone: boolean }>(
      `select id, name, edition, seen_at < now() - interval '1 minute' as "isGone" from worker where edition is not null order by name`,
    )
    return rows
  }

  /** Default: all workers. Their open transactions are rolled back. Throws if some of their connections remain. */
  async supersede(id?: string): Promise<void> {
    await this.#db.query('delete from worker where $1::uuid is null or id = $1', [id ?? null])
    const connections = `from pg_stat_activity where datname = current_database() and starts_with(application_name, $1)
      and not exists (select from worker where application_name = $1 || worker.id)`
    await this.#db.query(`select pg_terminate_backend(pid, ${END_MS}) ${connections}`, [NAME])
    const { rowCount } = await this.#db.query(`select ${connections} and xact_start is not null`, [NAME])
    if (rowCount !== 0) throw new RegistryError('unavailable', 'Connections of a superseded worker do not end')
  }
}

/** Behind a pooler, connections cannot be told apart. That leaves the primary's own worker, which the primary kills instead. */
export function workerAdmission(id: string, isOwn: boolean): PoolAdmission {
  return {
    name: NAME + id,
    mayBePooled: isOwn,
    admit: async (client) => {
      const { rowCount } = await client.query('select from worker where id = $1', [id])
      if (rowCount !== 1) throw new RegistryError('unavailable', 'This worker was superseded', { code: 'superseded' })
    },
  }
}

/**
 * Everything in which a further worker must equal its primary, in words. Node counts because it encodes their messages, and the database
 * user because a primary may not be allowed to end the connections of another one.
 */
export function editionOf(version: string, formats: readonly { name: string }[], databaseUrl: string): string {
  const { user } = new pg.Client({ connectionString: withLibpqSslMode(databaseUrl) })
  const names = formats.map(({ name }) => name).sort()
  return `Cairn ${version} on Node ${process.versions.node.split('.')[0]} with the database user ${user} and the formats ${names.join(', ')}`
}
