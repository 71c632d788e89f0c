/**
 * The Postgres server that all tests of a run share, each with databases of its own. It is not durable, and new databases are copied from
 * one that has the schema already: a database costs a tenth of a second. Tests of the embedded server start their own.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { packageRoot } from '../../deploy/root.js'
import { currentBinaries } from '../../primary/database/postgres/binaries.js'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { findLauncher } from '../../primary/database/postgres/launcher.js'
import { migrate } from '../../primary/database/postgres/migrate.js'
import { openPool } from '../../primary/database/postgres/pool.js'
import { neutralEnvironment, userOptions } from '../../primary/database/postgres/run.js'
import { serverSettings } from '../../primary/database/postgres/server-settings.js'
import { freePort } from './ports.js'

/** Names the server to the processes of a run. A server that somebody else runs may be named, too. */
const URL_VARIABLE = 'CAIRN_TEST_DATABASE_URL'
/** The database with the schema, on a server that this file started. */
const TEMPLATE_VARIABLE = 'CAIRN_TEST_DATABASE_TEMPLATE'
const TEMPLATE = 'template_of_tests'
const SETTINGS = {
  fsync: 'off',
  synchronous_commit: 'off',
  full_page_writes: 'off',
  wal_compression: 'off',
  wal_level: 'minimal',
  max_wal_senders: '0',
  max_wal_size: '4GB',
  checkpoint_timeout: '1h',
  max_connections: '500',
  // It would visit hundreds of databases each minute.
  autovacuum: 'off',
}

export interface SharedPostgres {
  /** What a process needs in its environment to use the server. */
  environment: NodeJS.ProcessEnv
  close(): Promise<void>
}

export async function startSharedPostgres(): Promise<SharedPostgres> {
  if (process.env[URL_VARIABLE] !== undefined) return { environment: {}, close: async () => undefined }
  const home = await mkdtemp(join(tmpdir(), 'cairn-pg-'))
  const port = await freePort()
  const made = await openEmbedded(home, { port })
  await made.stop()
  const server = await start(home, port)
  const close = async (): Promise<void> => {
    const ended = once(server, 'exit')
    server.kill('SIGQUIT')
    await ended
    await rm(home, { recursive: true, force: true })
  }
  try {
    await accepts(made.url)
    await query(made.url, `create database ${TEMPLATE}`)
    const pool = openPool({ url: withDatabase(made.url, TEMPLATE), connections: 1, onLost: () => undefined })
    await migrate(pool, join(packageRoot(), 'migrations'))
    await pool.end()
  } catch (error) {
    await close()
    throw error
  }
  return { environment: { [URL_VARIABLE]: made.url, [TEMPLATE_VARIABLE]: TEMPLATE }, close }
}

/** The URL of a new database on the run's server; undefined when there is none, as when a test file runs by itself. */
export async function newDatabase(): Promise<string | undefined> {
  const server = process.env[URL_VARIABLE]
  if (server === undefined) return undefined
  const template = process.env[TEMPLATE_VARIABLE]
  const name = `test_${randomBytes(6).toString('hex')}`
  await query(server, `create database ${name}${template === undefined ? '' : ` template ${template}`}`)
  return withDatabase(server, name)
}

/** Not by `new URL`: one that names a socket has no host before its path. */
export function withDatabase(url: string, name: string): string {
  return url.replace(/^(postgres(?:ql)?:\/\/[^/]*\/)[^?]*/, `$1${name}`)
}

export async function query(url: string, sql: string): Promise<void> {
  const client = new pg.Client({ connectionString: url })
  await client.connect()
  try {
    await client.query(sql)
  } finally {
    await client.end()
  }
}

async function start(home: string, port: number): Promise<ChildProcess> {
  const { postgres } = currentBinaries()
  const launcher = await findLauncher(home, postgres)
  const settings = Object.entries(SETTINGS).flatMap(([name, value]) => ['-c', `${name}=${value}`])
  const command = launcher.command(postgres, ['-D', join(home, 'data'), ...serverSettings({ port }), ...settings])
  const server = spawn(command.file, command.args, {
    ...userOptions(command),
    cwd: '/',
    stdio: 'ignore',
    env: neutralEnvironment(),
  })
  await once(server, 'spawn')
  return server
}

async function accepts(url: string): Promise<void> {
  for (let attempt = 0; ; attempt++)
    try {
      return await query(url, 'select 1')
    } catch (error) {
      if (attempt === 3000) throw error
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
}
