/** Sends one statement to the embedded Postgres of a primary that is stopped. */
import { join } from 'node:path'
import pg from 'pg'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import type { CairnSite } from './cairn.js'

export async function queryStopped<Row extends pg.QueryResultRow>({ dir }: CairnSite, text: string): Promise<Row[]> {
  const server = await openEmbedded(join(dir, 'primary', 'postgres'))
  const client = new pg.Client({ connectionString: server.url })
  try {
    await client.connect()
    return (await client.query<Row>(text)).rows
  } finally {
    await client.end()
    await server.stop()
  }
}
