/**
 * Repositories whose history contains a kind of change that this version does not know. Their later changes are not applied, so that none
 * is skipped. They are still stored in the log, and a newer version replays them. The fleet's own history contains the access rules, so an
 * unknown change there stops the whole replica, and its knowledge becomes stale.
 *
 * An unknown change that is marked as optional stops nothing. It is skipped, and its kind is noted, so that a newer version replays it too.
 */

import { decodeChange, type LogItem } from '../../protocol/contract/log/entry.js'
import { type Change, FLEET } from '../../protocol/contract/records/changes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isKnownChange } from '../../protocol/stores/metadata/reduce.js'

/** The first change that this node did not understand, for each scope. */
export type StoppedRepositories = Readonly<Record<string, { number: number; kind: string }>>

/** The changes that this version has not applied. Both fields are missing in records of older versions. */
export interface UnknownChanges {
  stopped?: StoppedRepositories
  /** The kinds of the optional changes that were skipped. */
  skipped?: readonly string[]
}

export type ChangeInLog = { change: Change; number: number }

/** The changes of those entries that this node may read. It has only the leaves of the others. */
export function changesIn(items: readonly LogItem[]): ChangeInLog[] {
  return items.flatMap((item) => ('leaf' in item ? [] : [{ number: item.number, change: decodeChange(item.body) }]))
}

/** Returns the changes that may be applied, and what was left out so far. Throws `unavailable` for an unknown change that the fleet needs. */
export function understood(
  changes: readonly ChangeInLog[],
  before: UnknownChanges,
): { changes: ChangeInLog[]; unknown: Required<UnknownChanges> } {
  let { stopped = {}, skipped = [] } = before
  const known = changes.filter(({ change, number }) => {
    if (Object.hasOwn(stopped, change.scope)) return false
    if (isKnownChange(change)) return true
    const kind = change.kind.slice(0, 64)
    if (change.optional === true) skipped = [...new Set([...skipped, kind])]
    else if (change.scope !== FLEET) stopped = { ...stopped, [change.scope]: { number, kind } }
    else
      throw new RegistryError('unavailable', `Change ${number} of the fleet is of an unknown kind; update this node`, {
        code: 'unknown_change',
      })
    return false
  })
  return { changes: known, unknown: { stopped, skipped } }
}

/** True if this version knows a change that an earlier one left out. */
export function needsReplay({ stopped = {}, skipped = [] }: UnknownChanges): boolean {
  return Object.values(stopped).some(isKnownChange) || skipped.some((kind) => isKnownChange({ kind }))
}
