/**
 * Lists lag and lose entries, so a file that a listing lacks is not yet known to be deleted. Before a round removes it, the source is asked
 * for the file itself.
 */
import { eachOf, isInternalError } from '../../formats/text/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Destination } from './destination.js'
import type { Journal, JournalItem } from './journal.js'
import { FORCE_DELETIONS } from './listing.js'
import { type SourceItem, UNREADABLE } from './source.js'
import { digestOf } from './verify/bytes.js'

type ReadItem = (item: SourceItem) => AsyncIterable<Uint8Array>

const AT_ONCE = { requests: 4 }

/** Keeps the unlisted files whose bytes the source still serves, and those about which it cannot be asked. The report names them. */
export async function keepServed(destination: Destination, journal: Journal, read: ReadItem): Promise<void> {
  // Earlier commits serve the files that a later one has deleted.
  if (destination.support.revisions) return
  const command = `cairn import round ${journal.head.import} ${FORCE_DELETIONS}`
  const kept = eachOf(AT_ONCE, journal.inState('gone'), async (gone) => {
    const why = await whyKept(destination, journal, gone, read)
    return why === undefined ? [] : [{ id: gone.id, reason: `${why}. To remove it here: ${command}` }]
  })
  for await (const one of kept) await journal.settle([{ ...one, state: 'kept' }])
}

async function whyKept(
  { repository, format, signal }: Destination,
  journal: Journal,
  { group, item, recorded = '' }: JournalItem,
  read: ReadItem,
): Promise<string | undefined> {
  const file = item.exported ? undefined : await repository.file(recorded)
  // Registries serve layers until they collect their garbage. Here, a layer stays as long as a manifest needs it.
  if (!file || (format.parts?.packageOf(file.package) ?? file.package) !== file.package) return undefined
  // The file has moved, or has only left one of several suites.
  if (await journal.lists(group, [file.path])) return undefined
  try {
    // Other bytes come from an upstream of the source, or are a page that it shows for every address.
    return (await digestOf(read(item))) === file.digest
      ? 'The source no longer lists it, but still serves it'
      : undefined
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof RegistryError)) throw error
    // A refusal proves nothing: an account that has lost its right to a file sees it neither in the list nor at its address.
    if ((error.kind === 'missing' && error.code !== UNREADABLE) || isInternalError(error)) return undefined
    return `The source no longer lists it, and did not answer whether it still serves it. ${error.message}`
  }
}
