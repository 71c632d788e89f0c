/** Keeps a run from overwriting an emergency measure that somebody takes between the rehearsal and the change. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type BoundSection, isSameValue } from './bound-section.js'
import type { RehearsedCall } from './tasks.js'

/**
 * For the first call of a task. The result throws `conflict` if a measure that the task sends differs from what the rehearsal has seen.
 * undefined: the task sends none. `live`: the task's section at the registry itself.
 */
export function checkOfUnchanged(
  { task: { entry, stored, fields }, call }: RehearsedCall,
  live: BoundSection | undefined,
): (() => Promise<void>) | undefined {
  if (!entry || !stored || !live) return undefined
  const { measures = {}, sentAlong = [] } = live.declared
  const sent = new Set([...fields, ...Object.keys(Object(call.body))])
  const watched = [...Object.keys(measures).filter((field) => sent.has(field)), ...sentAlong]
  if (watched.length === 0) return undefined
  return async () => {
    const now = await live.readAgain(stored)
    const changed = now && watched.find((field) => !isSameValue(now.values[field], stored.values[field]))
    if (changed)
      throw new RegistryError(
        'conflict',
        `Somebody has changed ${changed} since this run checked it. Apply the file again`,
      )
  }
}
