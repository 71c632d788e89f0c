/** The first half of a round: writes what the source holds into the journal, and notes what it no longer holds. */

import type { ImportSupport } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { RoundInput } from './job-inputs.js'
import { type Journal, VANISHED } from './journal.js'
import { groupKey, type PlacedItem, placeItem } from './placed-item.js'
import type { RoundProgress } from './progress.js'
import { fileCountOf, type Source, type SourceRepository } from './source.js'

export interface ListingParts {
  source: Source
  repository: SourceRepository
  journal: Journal
  support: ImportSupport
  progress: RoundProgress
  /** The plan's setting. */
  deletions: boolean
  signal: AbortSignal
}

/** The journal is searched for this option to find the files whose deletion is not confirmed yet. */
export const FORCE_DELETIONS = '--force-deletions'
const BATCH = 500
/**
 * If a source seems to have lost more than half of its files, and more than this many, the import's account has probably lost the right to
 * see them.
 */
const FEW_DELETIONS = 20

/** A listing that fails is noted as the repository's problem, and deletes nothing. */
export async function listRepository(parts: ListingParts, input: RoundInput): Promise<void> {
  const { journal, signal } = parts
  try {
    await journal.setListed(input.round, await list(parts, input), undefined)
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof RegistryError)) throw error
    await journal.setListed(input.round, undefined, `It could not be listed: ${error.message}`)
  }
}

/**
 * Handles a repository that the source no longer shows. It may have been renamed, or hidden from the import's account, so its files go only
 * on demand.
 */
export async function listVanished(journal: Journal, deletions: boolean, input: RoundInput): Promise<void> {
  const isEmpty = (await journal.counts()).length === 0 && journal.head.listed > 0 && journal.head.problem === null
  const isForced = deletions && input.force_deletions === true
  if (isForced) await journal.markUnlisted(input.round, undefined)
  const removing = deletions ? `. To remove its files here: cairn import round ${input.name} --force-deletions` : ''
  const problem = `${VANISHED}. If it was renamed, change \`from\` in the plan${removing}`
  await journal.setListed(input.round, undefined, isEmpty || isForced ? undefined : problem)
}

/** Returns the source's mark. */
async function list(parts: ListingParts, input: RoundInput): Promise<string | undefined> {
  const { source, repository, journal, support, progress, signal } = parts
  const { changes } = source
  const { mark: before } = journal.head
  const mark = await changes?.mark(repository)
  // A list of changes cannot make up for a complete listing that has failed.
  const changed =
    input.quick && before !== null && journal.head.problem === null ? changes?.since(repository, before) : undefined
  const batch: PlacedItem[] = []
  const write = async () => {
    await journal.addListed(input.round, batch)
    const bytes = batch.reduce((sum, { item }) => sum + (item.size ?? 0), 0)
    const files = batch.splice(0).reduce((sum, { item }) => sum + fileCountOf(item), 0)
    progress.listed(files, bytes)
  }
  for await (const item of changed ?? source.items(repository, (group) => journal.copiedFiles(groupKey(group)))) {
    signal.throwIfAborted()
    const placed = placeItem(item, support)
    if (placed && batch.push(placed) === BATCH) await write()
  }
  await write()
  if (!changed) await journal.markUnlisted(input.round, await whyKept(parts, input))
  return mark
}

async function whyKept(
  { repository, journal, deletions }: ListingParts,
  input: RoundInput,
): Promise<string | undefined> {
  if (!deletions) return 'The source has deleted it, and the plan does not follow deletions'
  if (input.force_deletions) return undefined
  const command = `cairn import round ${input.name} ${FORCE_DELETIONS}`
  if (repository.isCache) return `The cache no longer has it. To remove it here too: ${command}`
  const { unlisted, all } = await journal.countUnlisted(input.round)
  if (unlisted <= Math.max(FEW_DELETIONS, all / 2)) return undefined
  return `The source no longer lists most of this repository. If that is right: ${command}`
}
