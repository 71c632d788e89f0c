/**
 * A log that was rescued from the copies of nodes ends with the newest change that a node had. The primary's disk may have newer ones
 * (log/tail.ts), which are added here. Changes that follow a gap cannot be added; they are reported to the operator as lost.
 */
import type pg from 'pg'
import { decodeChange, type LogItem } from '../../../protocol/contract/log/entry.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { RescuedLog } from '../../database/log/rescued-log.js'
import type { LogTail } from '../../database/log/tail.js'
import { PostgresRows } from '../../database/postgres/rows.js'

/** A change that was acknowledged to a client, but is lost. */
export interface LostChange {
  number: number
  /** ISO 8601. */
  at: string
  by: string
  kind: Change['kind']
  /** Key of the repository. null: the change is not about a repository, or its repository is lost too. */
  repository: string | null
  /** Name and version of the package, or the name of the user, group or setting that was changed. */
  name: string
}

export async function recoverTail(log: RescuedLog, tail: LogTail, pool: pg.Pool): Promise<LostChange[]> {
  if (tail.end?.checkpoint.epoch !== log.epoch) return []
  const lost = new Map<number, Change>()
  for await (const part of tail.after(log.number)) {
    if ((part.items.at(-1)?.number ?? 0) <= log.number) continue
    try {
      await log.take(part)
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'corrupt') throw error
      for (const [number, change] of changesIn(part.items)) if (number > log.number) lost.set(number, change)
    }
  }
  if (lost.size === 0) return []
  const state = await MetadataState.open(new PostgresRows(pool), log)
  return [...lost].map(([number, change]) => {
    const { at, by, kind, scope } = change
    return { number, at, by, kind, repository: state.scope(scope)?.key ?? null, name: nameOf(change) }
  })
}

function changesIn(items: readonly LogItem[]): [number, Change][] {
  return items.flatMap((item) => ('body' in item ? [[item.number, decodeChange(item.body)]] : []))
}

function nameOf(change: Change): string {
  if (change.kind === 'repository') return change.key
  if (change.kind === 'access') return `${change.subject} ${change.id}`
  const { package: name, version = null } = change.kind === 'publish' ? change.manifest : { version: null, ...change }
  return version === null ? name : `${name}@${version}`
}
