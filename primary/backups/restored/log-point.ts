/** Finds the change of a backed up log to which a restore goes back. */

import { decodeChange } from '../../../protocol/contract/log/entry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BackupContents } from '../contents/backup-contents.js'
import type { VaultManifest, VaultTable } from '../contents/manifest.js'

/** A position in the log, or the time at which it had been reached. */
export type RestoreTarget = { number: number } | { time: string }

export interface LogPoint {
  /** Position in the log. */
  number: number
  /** Time of the change at this position, ISO 8601. */
  at: string
}

/** `contents`: in chunks of whole lines. `target`: undefined for the end of the backup. Throws `invalid` if nothing had happened by then. */
export async function logPoint(
  manifest: VaultManifest,
  contents: Pick<BackupContents, 'rows'>,
  target: RestoreTarget | undefined,
): Promise<LogPoint> {
  const table = tableIn(manifest, 'log')
  const [numberAt, timeAt] = [table.columns.indexOf('number'), table.columns.indexOf('at')]
  const bodyAt = table.columns.indexOf('body')
  let first: LogPoint | undefined
  // The newest changes are in the last chunks.
  for await (const rows of contents.rows({ ...table, chunks: table.chunks.toReversed() }))
    for (const line of rows.toString('latin1').split('\n').slice(0, -1).reverse()) {
      const columns = line.split('\t')
      first = { number: Number(columns[numberAt]), at: isoOf(columns[timeAt] ?? '') }
      if (!target || ('time' in target && first.at <= target.time)) return first
      if ('number' in target && first.number <= target.number && !isWithinGroup(first, columns[bodyAt])) return first
    }
  throw nothingBefore(first?.at ?? manifest.at)
}

/** A restore never ends in the middle of a promotion. `body`: the change as Postgres copies bytes, in hexadecimal after a prefix. */
function isWithinGroup({ number }: LogPoint, body = ''): boolean {
  const bytes = Buffer.from(body.slice(body.indexOf('x') + 1), 'hex')
  return bytes.length > 0 && (decodeChange(bytes).groupEnd ?? number) > number
}

/** `at`: time of the first change. */
export function nothingBefore(at: string): RegistryError {
  return new RegistryError('invalid', `The first change was made at ${at}; there is nothing before it`, {
    code: 'usage',
  })
}

/** From Postgres' form, such as `2026-12-22 14:30:00.123+00`. */
function isoOf(text: string): string {
  return new Date(text.replace(' ', 'T').replace(/\+00$/, 'Z')).toISOString()
}

export function tableIn(manifest: VaultManifest, name: string): VaultTable {
  const table = manifest.tables.find((one) => one.name === name)
  if (table) return table
  throw new RegistryError('corrupt', `The backup lacks the table ${name}`)
}
