/** What promotions and rollbacks have in common: they change several packages of a repository, and leave each one consistent. */
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { StageRepository } from './stage-repository.js'

/** The steps for one repository. */
export interface RepositoryChange {
  target: StageRepository
  steps: Step[]
  /** The packages that were read, each with the number of its newest change. The steps are refused if one has changed since. */
  locks: { package: string; last: number }[]
}

/** The step that gives a package these notes, as far as they fit the versions that it will have. */
export function notesSteps(
  { format }: StageRepository,
  name: string,
  versions: readonly VersionRecord[],
  notes: { present: string; wanted: string },
): Step[] {
  if (versions.length === 0) return []
  const meta = format.promotion?.notes?.(versions, notes.wanted) ?? notes.wanted
  return meta === notes.present ? [] : [{ kind: 'amend', package: name, version: null, meta }]
}

export function groupBy<T>(items: Iterable<T>, keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>()
  for (const item of items) {
    const group = groups.get(keyOf(item))
    if (group) group.push(item)
    else groups.set(keyOf(item), [item])
  }
  return groups
}
