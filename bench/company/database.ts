/**
 * How much of Postgres a version takes: all tables and indexes, without the write-ahead log.
 *
 * The result misses its aim. An average version of the company has 1.8 files, 2.1 entries in the log and 4.6 rows of dependencies:
 *
 *     2.4 kB   the log, with the exact bytes that were signed
 *     3.3 kB   the current rows of versions, files and tags. A file's hashes are in its own row and in that of its version
 *     1.4 kB   replaced rows, from which histories, restores to an earlier moment and `cairn downgrade` are made
 *     0.3 kB   free space in the pages of the rows
 *     1.8 kB   the indexes of the rows: 0.6 by key, 0.6 for replaced rows, 0.4 for searches, 0.2 by position in the log
 *     1.4 kB   dependencies, for who-uses
 *     0.5 kB   the audit trail
 *     0.2 kB   usage, and everything else
 *
 * Postgres compresses no row below 2 kB, whatever a table's settings are, and nearly all of these rows are smaller. Cairn could compress
 * them itself, but queries and indexes read the JSON of the rows, and every publish would pay for it. The aim therefore needs another
 * layout of the rows, and an upgrade that rewrites them all.
 *
 * The company is signed in large batches. Where publishes come one at a time, each also leaves a checkpoint of about 0.9 kB.
 */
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
