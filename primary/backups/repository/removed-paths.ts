/**
 * Keeps the paths of removed files reserved for their bytes when a repository is created again. A `hold` step records the file as it is
 * given, so every release of Cairn makes a tombstone of it. Publishing and removing the file would announce it to webhooks instead.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import { type Rows, rowKey, type Tables } from '../../../protocol/contract/records/rows.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { BackedUpRepository } from './records.js'

export interface PathReservation {
  /** The scope of the repository that is being restored. */
  scope: string
  rows: Pick<Rows, 'get' | 'scan'>
  ledger: Pick<Ledger, 'commit'>
  by: string
  signal: AbortSignal
  onRefused: (sentence: string) => void
}

const AT_ONCE = 16
/** Neither the bytes nor the versions come back, so the files must not count as restorable. */
const LONG_AGO = '1970-01-01T00:00:00.000Z'

/** Paths that the repository already knows are left alone. */
export async function reserveRemovedPaths(
  { rows, record }: Pick<BackedUpRepository, 'rows' | 'record'>,
  into: PathReservation,
): Promise<void> {
  await reserveAll(
    rows.scan('file', record.scope, { containing: '"removedAt":' }),
    into,
    ({ removedAt }) => removedAt !== undefined,
  )
}

/** Reserves the paths that a removed repository used only after the backup. Its records stay in the database, under its `scopes`. */
export async function reserveLaterPaths(
  { rows, record }: Pick<BackedUpRepository, 'rows' | 'record'>,
  scopes: readonly string[],
  into: PathReservation,
): Promise<void> {
  const isLater = async ({ path }: Tables['file']) => !(await rows.get(rowKey('file', record.scope, path)))
  for (const scope of scopes) await reserveAll(into.rows.scan('file', scope, {}), into, isLater)
}

async function reserveAll(
  rows: AsyncIterable<{ value: Tables['file'] }>,
  into: PathReservation,
  isReserved: (file: Tables['file']) => boolean | Promise<boolean>,
): Promise<void> {
  const files: Tables['file'][] = []
  const flush = () => Promise.all(files.splice(0).map(async (file) => (await isReserved(file)) && reserve(file, into)))
  for await (const { value } of rows) {
    into.signal.throwIfAborted()
    if (!isIndexSet(value.package)) files.push(value)
    if (files.length === AT_ONCE) await flush()
  }
  await flush()
}

async function reserve(
  { package: name, version, path, digest, size, root, hashes }: Tables['file'],
  { scope, rows, ledger, by, onRefused }: PathReservation,
): Promise<void> {
  // The tombstone must not replace a file that a client publishes meanwhile.
  const unchanged = { package: name, last: (await rows.get(rowKey('package', scope, name)))?.last ?? 0 }
  if (await rows.get(rowKey('file', scope, path))) return
  const file = { path, digest, size, root, hashes, removedAt: LONG_AGO }
  const steps: Step[] = [{ kind: 'hold', package: name, version, file }]
  try {
    await ledger.commit({ scope, steps, by, unchanged })
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'conflict')) throw error
    onRefused(`The path of the removed file ${path} was not reserved: ${error.message}`)
  }
}
