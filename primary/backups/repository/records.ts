/**
 * Reads the records of one repository from a backup, as they were at one position of the log. They go into a temporary table that stands
 * for the table `record` on its own connection, so the same code reads them as the records in use.
 */
import { pipeline } from 'node:stream/promises'
import type pg from 'pg'
import { from as copyFrom } from 'pg-copy-streams'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Rows } from '../../../protocol/contract/records/rows.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { columnsOf, withClient } from '../../database/postgres/contents.js'
import { PostgresRows } from '../../database/postgres/rows.js'
import { grantsAt } from '../../packages/repositories/former.js'
import type { SealedBackup } from '../contents/sealed-backup.js'
import { type LogPoint, logPoint, type RestoreTarget, tableIn } from '../restored/log-point.js'
import { dropOutdated } from '../restored/schema.js'
import type { VaultBackup } from '../vault.js'

export interface BackedUpRepository {
  record: RepositoryRecord
  /** All grants of the registry. */
  grants: GrantRecord[]
  /** Has this repository only. */
  metadata: MetadataState
  /** The rows behind `metadata`, with those of removed files. */
  rows: Rows
  /** The connection on which the table `record` has these rows. All other tables are those in use. */
  client: Pick<pg.Pool, 'query'>
  point: LogPoint
}

export interface RepositoryQuestion {
  backup: VaultBackup
  contents: SealedBackup
  /** Key of the repository. */
  key: string
  /** undefined: the end of the backup, or just before the repository was removed. */
  target: RestoreTarget | undefined
}

const LINE_END = 10

/** Throws `missing` if the backup has no such repository at that moment. */
export async function withBackedUpRepository<T>(
  url: string,
  question: RepositoryQuestion,
  use: (found: BackedUpRepository) => Promise<T>,
): Promise<T> {
  const { manifest } = question.backup
  return await withClient(url, async (client) => {
    await client.query('create temp table record (like record)')
    // A key has no character that Postgres would escape.
    await copyRecords(
      client,
      question,
      [...new Set([question.key, 'grant'])].map((name) => `\t${FLEET}\t${name}\t`),
    )
    const { record, point } = await repositoryIn(client, question)
    const { number } = point
    const grants = await grantsAt(client, number)
    await client.query('delete from record where name <> $1 or kind <> $2', [question.key, 'repository'])
    await copyRecords(client, question, [`\t${record.scope}\t`])
    await client.query('delete from record where since > $1 or until <= $1', [number])
    await client.query('update record set until = null where until is not null')
    await client.query('create index on record (kind, scope, name, sub)')
    await client.query('analyze record')
    const rows = new PostgresRows(client)
    const metadata = await MetadataState.open(rows, { epoch: manifest.epoch, number })
    return await use({ record, grants, metadata, rows, client, point })
  })
}

async function copyRecords(
  client: pg.Client,
  { backup: { manifest }, contents }: RepositoryQuestion,
  columns: readonly string[],
): Promise<void> {
  const table = tableIn(manifest, 'record')
  const lines = async function* (): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const rows of contents.rows(table))
      for (const wanted of columns) yield* linesWith(rows, Buffer.from(wanted))
  }
  await pipeline(lines(), client.query(copyFrom(`copy ${columnsOf(table)} from stdin`)))
  await dropOutdated(client, table.name)
}

/** Tabs separate columns, and those within a value are escaped. */
function* linesWith(rows: Buffer, columns: Buffer): Generator<Uint8Array, void, undefined> {
  for (let at = rows.indexOf(columns); at >= 0;) {
    const end = rows.indexOf(LINE_END, at) + 1
    yield rows.subarray(rows.lastIndexOf(LINE_END, at) + 1, end)
    at = rows.indexOf(columns, end)
  }
}

async function repositoryIn(
  client: pg.Client,
  { key, backup, contents, target }: RepositoryQuestion,
): Promise<Pick<BackedUpRepository, 'record' | 'point'>> {
  const wanted = target && (await logPoint(backup.manifest, contents, target))
  const { rows } = await client.query<{ value: string; until: string | null }>(
    `select value, until from record where kind = 'repository' and name = $1
       and ($2::bigint is null or (since <= $2 and (until is null or until > $2)))
     order by since desc limit 1`,
    [key, wanted?.number ?? null],
  )
  const [row] = rows
  if (!row) throw new RegistryError('missing', `The backup ${backup.id} has no repository ${key} at that moment`)
  const { number: _, ...record } = JSON.parse(row.value) as RepositoryRecord & { number?: number }
  const last = row.until === null ? undefined : { number: Number(row.until) - 1 }
  return { record, point: wanted ?? (await logPoint(backup.manifest, contents, last)) }
}
