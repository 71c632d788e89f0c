/**
 * Reads from a file of an upstream what its listing does not tell, such as the licence of a wheel. A format may need other files for that,
 * as Maven needs POMs. Those are fetched and admitted like any other, so the caller must not hold the lock of a version.
 */
import { RegistryError } from '../../../protocol/errors.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import type { RecordedFile } from '../../../protocol/records/files.js'
import { isReviewRefusal } from '../../../protocol/rules/review.js'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { archiveOf } from './candidate.js'
import type { AdmissionContext } from './context.js'
import { MAX_READ_BYTES } from './validator.js'

/** Also ends the wait of two POMs that name each other as their parents. */
const READ_MS = 30_000

/** Reads nothing unless a validator of the repository needs the facts. */
export async function factsForPanel(context: AdmissionContext, file: RecordedFile): Promise<VersionFacts | undefined> {
  const isWanted = context.panel.of(context.repository).some(({ readsFacts }) => readsFacts)
  return isWanted ? factsInFile(context, file, 'upstream') : undefined
}

/**
 * undefined: the listing tells the facts, or the file only accompanies a package. A file that cannot be read has no facts at all, so no
 * validator takes it for a good one. `where`: `here` asks no upstream.
 */
export async function factsInFile(
  context: AdmissionContext,
  file: RecordedFile,
  where: 'here' | 'upstream',
): Promise<VersionFacts | undefined> {
  const { repository, format, reading } = context
  if (repository.type !== 'remote' || !format.upstream?.factsIn) return undefined
  const signal = deadline(READ_MS)
  const archive = archiveOf(file, repository, reading)
  const facts = format.upstream.factsIn({
    path: file.path,
    entry: async (wanted) => {
      const found = (await reading.contents.list(archive, signal))?.entries.find(({ path }) => wanted.test(path))
      return found && (await reading.contents.read(archive, found.path, MAX_READ_BYTES, signal))?.bytes
    },
    read: async (path) => {
      const found = path === file.path ? file : await otherFile(context, path, where)
      return found && collect((await reading.blobs.open(found, repository.scope)).read(), MAX_READ_BYTES)
    },
  })
  return abortable(facts, signal).catch((error: unknown) => {
    if (signal.aborted) throw new RegistryError('unavailable', `What describes ${file.path} did not arrive in time`)
    if (error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')) return {}
    throw error
  })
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
