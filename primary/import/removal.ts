/** Removes the files that the source has deleted. They can be restored like any other. What something else needs is kept and reported. */
import { RegistryError } from '../../protocol/errors.js'
import type { Step } from '../../protocol/records.js'
import type { Destination } from './destination.js'
import type { Journal, JournalItem } from './journal.js'
import { followState } from './version-state.js'

/** Returns the number of files that were removed. */
export async function removeGone(destination: Destination, journal: Journal): Promise<number> {
  let removed = 0
  for await (const gone of journal.inState('gone')) {
    destination.signal.throwIfAborted()
    try {
      await remove(destination, journal, gone)
      await journal.forget(gone.id)
      removed++
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind === 'unavailable') throw error
      // A removal that was interrupted before the journal knew of it.
      if (error.kind === 'missing') await journal.forget(gone.id)
      else await journal.settle([{ id: gone.id, state: 'kept', reason: `The source has deleted it. ${error.message}` }])
    }
  }
  return removed
}

async function remove(destination: Destination, journal: Journal, gone: JournalItem): Promise<void> {
  const { repository, support, format } = destination
  const { group, item, recorded = '' } = gone
  const file = await repository.file(recorded)
  if (!file) return
  const { send, commit } = destination.session()
  if (support.remove) return send(support.remove(file, item))
  // The file has only moved at the source.
  if (await journal.lists(group, [file.path])) return
  const { package: name, version, path } = file
  const last = (await repository.package(name))?.last ?? 0
  const paths = (await repository.version(name, version))?.files.map((one) => one.path) ?? []
  if (await journal.lists(group, paths)) return commit([{ kind: 'withdraw', package: name, version, path }])
  const steps: Step[] = [...((await format.removedWith?.(repository, file)) ?? [])]
  await commit([...steps, { kind: 'remove', package: name, version }], { package: name, last })
  if (item.tags?.length)
    await followState(destination, { file, before: { path, tags: item.tags }, now: { path, tags: [] } })
}
