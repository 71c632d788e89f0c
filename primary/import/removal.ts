/** Removes the files that the source has deleted. They can be restored like any other. What something else needs is kept and reported. */

import type { Step } from '../../protocol/contract/records/changes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Destination } from './destination.js'
import type { Journal, JournalItem } from './journal.js'
import { followState } from './version-state.js'

/**
 * Returns the number of files that were removed. A file may be needed by another one that is removed later, so passes repeat until one
 * removes nothing.
 */
export async function removeGone(destination: Destination, journal: Journal): Promise<number> {
  let removed = 0
  for (let before = -1; removed > before;) {
    before = removed
    for await (const gone of journal.inState('gone')) {
      const reason = await refusalOf(destination, journal, gone)
      if (reason === undefined) removed++
      await (reason === undefined ? journal.forget(gone.id) : journal.settle([{ id: gone.id, state: 'gone', reason }]))
    }
  }
  return removed
}

/** undefined: the file was removed. */
async function refusalOf(destination: Destination, journal: Journal, gone: JournalItem): Promise<string | undefined> {
  destination.signal.throwIfAborted()
  try {
    await remove(destination, journal, gone)
    return undefined
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind === 'unavailable') throw error
    // A removal that was interrupted before the journal knew of it.
    return error.kind === 'missing' ? undefined : `The source has deleted it. ${error.message}`
  }
}

async function remove(destination: Destination, journal: Journal, gone: JournalItem): Promise<void> {
  const { repository, support, format } = destination
  const { group, item, recorded = '' } = gone
  const file = await repository.file(recorded)
  if (!file) return
  // The file has only moved at the source.
  if (await journal.lists(group, [file.path], item.fields)) return
  const { send, commit } = destination.session()
  const { package: name, version, path } = file
  const last = (await repository.package(name))?.last ?? 0
  const paths = (await repository.version(name, version))?.files.map((one) => one.path) ?? []
  const isLast = !(await journal.lists(group, paths))
  const request = support.remove?.(file, item, isLast)
  if (request) return send(request)
  if (!isLast) return commit([{ kind: 'withdraw', package: name, version, path }])
  const steps: Step[] = [...((await format.removedWith?.(repository, file)) ?? [])]
  await commit([...steps, { kind: 'remove', package: name, version }], { package: name, last })
  if (item.tags?.length)
    await followState(destination, { file, before: { path, tags: item.tags }, now: { path, tags: [] } })
}
