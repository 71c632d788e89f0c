/** Names the imported tags that somebody has moved or removed here. Copying misses them, because it looks only at what the source changed. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Destination } from './destination.js'
import type { RepositoryDifference } from './differences.js'
import type { Journal } from './journal.js'

export async function tagsChangedHere(destination: Destination, journal: Journal): Promise<RepositoryDifference[]> {
  const { repository, support, signal } = destination
  const found: RepositoryDifference[] = []
  if (!support.checkTag) return found
  for await (const { item, recorded = '' } of journal.tagged()) {
    signal.throwIfAborted()
    const file = await repository.file(recorded)
    if (!file) continue
    for (const tag of item.tags?.filter((one) => isValidTag(destination, one)) ?? []) {
      const here = await repository.tag(file.package, tag)
      if (here === file.version) continue
      found.push({
        repository: journal.head.source,
        path: `${file.package}/:tags/${tag}`,
        outcome: 'kept',
        reason: `The tag ${tag} is ${file.version} at the source, and ${here ?? 'was removed'} here`,
      })
    }
  }
  return found
}

/** An invalid tag was never copied, and the report says so already. */
function isValidTag({ support }: Destination, tag: string): boolean {
  try {
    support.checkTag?.(tag)
    return true
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}
