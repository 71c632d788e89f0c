/** Keeps the notes on a package right when an administrator removes or restores one of its versions. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { PackageRecords, Repository } from '../../protocol/format/repository.js'
import { readArchive } from './archive.js'
import { packagePath } from './name.js'
import { notesAfter, notesSteps, readNotes, writeNotes } from './notes.js'

export function removedWith(repository: PackageRecords, { package: id, version }: FileRecord): Promise<Step[]> {
  return notesSteps(repository, id, (each) => (each.version === version ? undefined : each.meta))
}

/** Counts the version as listed, which is what its package says. Searches look at the version itself before they show it. */
export async function restoredWith(repository: Repository, { package: id, version }: FileRecord): Promise<Step[]> {
  const removed = await repository.target?.restorable(packagePath(id, version))
  if (!removed) return []
  const { nuspec } = await readArchive(await repository.open(removed))
  const known = await repository.package(id)
  const notes = notesAfter(known && readNotes(known), nuspec.entry)
  return [{ kind: 'amend', package: id, version: null, meta: writeNotes(notes) }]
}
