/**
 * Writes changes that the database has lost back to it, from the part of the signed log that the primary keeps on its own disk (tail.ts).
 * The log is the same afterwards, so nodes notice nothing. Tables that do not follow from the log stay as old as the database.
 */
import type pg from 'pg'
import { isSuccession, type LogKeys } from '../../../protocol/contract/log/keys.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { RescuedLog } from './rescued-log.js'
import type { LogTail } from './tail.js'

export interface LogRestoreOptions {
  pool: pg.Pool
  tail: LogTail
  keys: LogKeys
  metadata: Pick<MetadataState, 'access'>
}

/**
 * Longest loss that is repaired here if there is a recovery key. After a longer one, accounts may have changed too, and only a rescue with
 * the recovery key brings them back (`cairn rescue --restored`).
 */
const RECENT_MS = 10 * 60_000

/** Returns the numbers of the changes that were written back. An empty database is left alone: it is a new one, or everything is lost. */
export async function restoreLog({ pool, tail, keys, metadata }: LogRestoreOptions): Promise<readonly number[]> {
  const log = await RescuedLog.open(pool, keys)
  const { end } = tail
  if (log.number === 0 || log.epoch !== end?.checkpoint.epoch) return []
  const restored: number[] = []
  for await (const part of tail.after(log.number)) {
    const numbers = part.items.map(({ number }) => number).filter((number) => number > log.number)
    if (numbers.length === 0) continue
    keys.learnAll(part.beginnings.filter(isSuccession))
    const ageMs = Date.parse(end.checkpoint.time) - Date.parse(keys.verify(part.note).checkpoint.time)
    if (restored.length === 0 && ageMs > RECENT_MS && metadata.access('recovery', 'key')) return []
    try {
      await log.take(part)
    } catch (error) {
      // Entries in between are not kept here, or the database has newer changes of its own.
      if (error instanceof RegistryError && error.kind === 'corrupt') break
      throw error
    }
    restored.push(...numbers)
  }
  return restored
}
