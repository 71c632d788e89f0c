/** How much of Postgres a version takes: all tables and indexes, without the write-ahead log. */
import { queryStopped } from '../rig/stopped-database.js'
import type { CompanyPart } from './company.js'

const MOST_KB = 5
const NAMED_TABLES = 6
const SIZES =
  'select relname as name, pg_total_relation_size(relid)::float8 as bytes from pg_stat_user_tables order by bytes desc'

export const databaseSize: CompanyPart = {
  name: 'database',
  async run(company) {
    const { cairn, plan } = company
    await cairn.process.stop()
    const tables = await queryStopped<{ name: string; bytes: number }>(cairn, SIZES)
    await company.restart()
    const perVersion = (bytes: number) => bytes / 1000 / plan.sizes.versions
    return [
      {
        what: 'Postgres for each version',
        value: perVersion(tables.reduce((sum, { bytes }) => sum + bytes, 0)),
        unit: 'kB',
        must: { be: 'at most', value: MOST_KB },
        raw: Object.fromEntries(tables.slice(0, NAMED_TABLES).map(({ name, bytes }) => [name, [perVersion(bytes)]])),
        notes: [
          'Each table counts with its indexes. The write-ahead log does not grow with the registry.',
          'What the primary finds inside packages and images is left out, since the company skips that search.',
        ],
      },
    ]
  },
}
