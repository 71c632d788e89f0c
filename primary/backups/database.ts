/** Access to the primary's database from another process. An embedded Postgres that does not run is started for as long as it is needed. */
import { join } from 'node:path'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { openEmbedded } from '../database/postgres/embedded.js'

export async function withDatabase<T>(
  { data, databaseUrl }: Pick<PrimarySettings, 'data' | 'databaseUrl'>,
  use: (url: string) => Promise<T>,
): Promise<T> {
  if (databaseUrl !== undefined) return await use(databaseUrl)
  const server = await openEmbedded(join(data, 'postgres'))
  try {
    return await use(server.url)
  } finally {
    if (!server.adopted) await server.stop()
  }
}
