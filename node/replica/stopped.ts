/**
 * Repositories whose history contains a kind of change that this version does not know. Their later changes are not applied, so that none
 * is skipped. They are still stored in the log, and a newer version replays them. The fleet's own history contains the access rules, so an
 * unknown change there stops the whole replica, and its knowledge becomes stale.
 */
import { RegistryError } from '../../protocol/errors.js'
import { isKnownChange } from '../../protocol/metadata/reduce.js'
import { type Change, FLEET } from '../../protocol/records/changes.js'

/** The first change that this node did not understand, for each scope. */
export type StoppedRepositories = Readonly<Record<string, { number: number; kind: string }>>

type NumberedChange = { change: Change; number: number }

/**
 * Returns the changes that may be applied, and the repositories that have stopped. Throws `unavailable` for an unknown change of the fleet.
 */
export function understood(
  changes: readonly NumberedChange[],
  before: StoppedRepositories,
): { changes: NumberedChange[]; stopped: StoppedRepositories } {
  let stopped = before
  const known = changes.filter(({ change, number }) => {
    if (!Object.hasOwn(stopped, change.scope) && isKnownChange(change)) return true
    if (change.scope === FLEET)
      throw new RegistryError('unavailable', `Change ${number} of the fleet is of an unknown kind; update this node`, {
        code: 'unknown_change',
      })
    if (!Object.hasOwn(stopped, change.scope))
      stopped = { ...stopped, [change.scope]: { number, kind: String(change.kind).slice(0, 64) } }
    return false
  })
  return { changes: known, stopped }
}

/** True if this version knows a change that an earlier one did not. */
export function canGoOn(stopped: StoppedRepositories): boolean {
  return Object.values(stopped).some(isKnownChange)
}
