/**
 * Reads one queued version in a worker. What is inside goes into the table of dependencies, where who-uses finds it by name. A version with
 * gaps stays in the queue's table, with them.
 */
import type pg from 'pg'
import type { Format } from '../../../protocol/format/format.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { workerTask } from '../../jobs/workers/task.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import type { AddingKeys } from '../who-uses/added-keys.js'
import {
  addDependencies,
  type DependencyRow,
  type DependencyRowDetails,
  type DependentVersion,
  namesOf,
} from '../who-uses/dependency-table.js'
import { LayerStore } from './layer-store.js'
import { lastPartOf } from './naming.js'
import { digestKey, forgetContents } from './queueing.js'
import { type InventoryPackage, readVersion, type VersionInventory } from './version-inventory.js'

export type QueuedVersion = SubjectKey & { details: string; priority: number; ticket: string }

const ROWS_AT_ONCE = 1000
const MOST_GAPS = 100

export const readingTask = workerTask<QueuedVersion, void, AddingKeys>({
  name: 'read-contents',
  run: async (queued, context) => {
    const { pool, formats, registry, signal: ending, primary } = context
    const key = { scope: queued.scope, package: queued.package, version: queued.version }
    const parts = {
      ...context,
      layers: new LayerStore({ pool, formats, ending }),
      recorded: registry.recorded.bind(registry),
    }
    const found = await readVersion(parts, key, { unread: '' })
    const owner = JSON.parse(queued.details) as DependentVersion
    const rows = found.packages.flatMap((one) => rowsOf(formats, key, owner, one))
    await primary.willAdd([...new Set(rows.map((row) => row.key))])
    await inTransaction(pool, async (client) => {
      if (!(await noteRead(client, queued, found))) return
      await forgetContents(client, [key])
      for (let at = 0; at < rows.length; at += ROWS_AT_ONCE)
        await addDependencies(client, rows.slice(at, at + ROWS_AT_ONCE))
    })
  },
})

/** Takes a version out of the queue, or notes its gaps there. Returns false if it was removed or queued again meanwhile. */
export async function noteRead(
  db: Pick<pg.Pool, 'query'>,
  queued: QueuedVersion,
  { gaps, problem }: Pick<VersionInventory, 'gaps' | 'problem'>,
): Promise<boolean> {
  const where = 'where scope = $1 and package = $2 and version = $3 and ticket = $4'
  const values = [queued.scope, queued.package, queued.version, queued.ticket]
  const { rowCount } = await (gaps[0] === undefined
    ? db.query(`delete from unread_image ${where}`, values)
    : db.query(`update unread_image set problem = $5, gaps = $6 ${where}`, [
        ...values,
        (problem ?? gaps[0].reason).replaceAll('\0', ''),
        JSON.stringify(gaps.slice(0, MOST_GAPS)),
      ]))
  return rowCount === 1
}

function rowsOf(
  formats: readonly Format[],
  key: SubjectKey,
  owner: DependencyRowDetails,
  found: InventoryPackage,
): DependencyRow[] {
  const { place, releases, digest, namedBy, guessed, isCertain } = found
  const format = formats.find(({ name }) => name === found.format)
  if (!format) return []
  const details = {
    ...owner,
    place,
    ...(releases && { releases }),
    ...(namedBy && { namedBy }),
    ...(!isCertain && { isUncertain: true as const }),
  }
  const { package: name, version, aliases = [] } = found
  // Who-uses looks for a package that is not certain by the last part of the name.
  const guesses = isCertain ? [] : [lastPartOf(name), ...aliases].filter((guess) => guess !== name)
  const names = [
    ...namesOf(format, found, details),
    ...guesses.flatMap((guess) =>
      namesOf(format, { package: guess, version }, { ...details, binary: { package: name, version } }),
    ),
  ]
  const rows = names.map((row): DependencyRow => ({ kind: 'contains', ...key, ...row }))
  // Readers who may not see the file that gives the name get what the jar itself tells.
  if (namedBy && guessed && !guessed.isUnpublished)
    return [
      ...rows,
      ...rowsOf(formats, key, { ...owner, unlessSeen: [namedBy.scope] }, { ...guessed, isCertain: false }),
    ]
  if (digest === undefined) return rows
  const { shown, path } = owner
  return [...rows, { kind: 'contains', ...key, key: digestKey(digest), wanted: '', details: { shown, path } }]
}
