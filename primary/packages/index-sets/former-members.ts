/**
 * The index sets of a virtual repository that list the packages of a former member. Access to a set is decided by the present members, so
 * such a set would show private packages to everybody. It is removed wherever its replacement depends on an upstream, or never comes.
 * Elsewhere the next generation keeps none of its lists.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { BY, notesOf } from './generation.js'
import { recordedSets } from './packages.js'

export interface SetRemovalParts {
  record: RepositoryRecord
  metadata: Pick<Metadata, 'allVersions'>
  ledger: Pick<Ledger, 'commit'>
}

/** `meta`: the notes of a set. `members`: the scopes of the present members. undefined: the notes are too old to tell. */
export function listsFormerMember(meta: string, members: readonly string[]): boolean | undefined {
  const { members: earlier, absent = [], leftOut = [] } = notesOf(meta)
  return earlier?.some((scope) => ![...members, ...absent, ...leftOut].includes(scope))
}

/** `isChosen` gets the notes of each set. Default: all sets are removed. */
export async function removeSets(
  { record, metadata, ledger }: SetRemovalParts,
  isChosen: (meta: string) => boolean | undefined = () => true,
): Promise<void> {
  const steps: Step[] = []
  for await (const { package: set, meta } of recordedSets(metadata, record))
    if (isChosen(meta)) steps.push({ kind: 'remove', package: set, version: '' })
  if (steps.length > 0) await ledger.commit({ scope: record.scope, by: BY, steps })
}
