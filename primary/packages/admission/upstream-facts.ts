/**
 * Gives validators the facts that only the files of an upstream tell (protocol/registry/kinds/file-facts.ts). Other files that a format needs for
 * that are fetched and admitted like any other, so the caller must not hold the lock of a version.
 */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import { readFileFacts, type UpstreamFileSource } from '../../../protocol/registry/kinds/file-facts.js'
import { isReviewRefusal } from '../../../protocol/registry/rules/review.js'
import type { AdmissionContext } from './context.js'

/** Reads nothing unless a validator of the repository needs the facts. */
export async function factsForPanel(context: AdmissionContext, file: RecordedFile): Promise<VersionFacts | undefined> {
  const isWanted = context.panel.of(context.repository).some(({ readsFacts }) => readsFacts)
  return isWanted ? factsInFile(context, file, 'upstream') : undefined
}

/** `where`: `here` asks no upstream. */
export async function factsInFile(
  context: AdmissionContext,
  file: RecordedFile,
  where: 'here' | 'upstream',
): Promise<VersionFacts | undefined> {
  const { repository, format, reading } = context
  if (repository.type !== 'remote' || !format.upstream) return undefined
  const source: UpstreamFileSource = {
    record: repository,
    upstream: format.upstream,
    open: (one) => reading.blobs.open(one, repository.scope),
    find: (path) => otherFile(context, path, where),
  }
  return readFileFacts(reading.contents, source, file)
}

/** Also finds a file that is quarantined or was refused, while its bytes are stored. */
async function otherFile(
  { repository, format, metadata, recorded, blobs }: AdmissionContext,
  path: string,
  where: 'here' | 'upstream',
): Promise<RecordedFile | undefined> {
  if (where === 'here') return metadata.file(repository.scope, path)
  try {
    return await recorded.file(path)
  } catch (error) {
    if (!isReviewRefusal(error)) throw error
    const { listing } = format.upstream ?? {}
    const version = await metadata.version(
      repository.scope,
      listing?.packageOf(path) ?? '',
      listing?.unlisted?.(path) ?? '',
    )
    const withheld = version?.review?.arrived.find((one) => one.path === path)
    return withheld && (await blobs.has(withheld.digest)) ? withheld : undefined
  }
}
