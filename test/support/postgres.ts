/** A database of its own for a test, on the server that the run shares, or on an embedded one when a test file runs by itself. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type pg from 'pg'
import { packageRoot } from '../../deploy/root.js'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { migrate } from '../../primary/database/postgres/migrate.js'
import { openPool } from '../../primary/database/postgres/pool.js'
import { newDatabase } from './shared-postgres.js'

export interface TestDatabase {
  url: string
  pool: pg.Pool
  close(): Promise<void>
}

/** `isEmbedded`: the test needs a server of its own, which is reached through a socket. */
export async function testDatabase({ isEmbedded = false } = {}): Promise<TestDatabase> {
  const shared = isEmbedded ? undefined : await newDatabase()
  const own = shared === undefined ? await startOwn() : undefined
  const url = own?.url ?? shared ?? ''
  const pool = openPool({ url, connections: 10, onLost: () => undefined })
  await migrate(pool, join(packageRoot(), 'migrations'))
  return {
    url,
    pool,
    close: async () => {
      await pool.end()
      await own?.stop()
    },
  }
}

async function startOwn(): Promise<{ url: string; stop(): Promise<void> }> {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-pg-'))
  const server = await openEmbedded(dir)
  return {
    url: server.url,
    stop: async () => {
      await server.stop()
      await rm(dir, { recursive: true, force: true })
    },
  }
}
