/** Reads which packages of another ecosystem a file installs (format/repackaging.ts). Each machine reads for itself, and records nothing. */

import type { RecordedFile } from '../../../contract/records/files.js'
import type { PackagesInFile } from '../../../format/reason.js'
import type { Repackaging } from '../../../format/repackaging.js'
import type { Repository } from '../../../format/repository.js'
import { abortable } from '../../../runtime/abortable.js'
import { deadline } from '../../../runtime/deadline.js'
import { RegistryError } from '../../../runtime/errors.js'
import { lru } from '../../../runtime/lru.js'
import { isNotGuessed } from '../not-guessed.js'

const READ_MS = 50_000
/** The results by digest, for the whole process. Requests for one file share one reading. */
const known = lru<Promise<PackagesInFile>>(1000)

/** Throws `unavailable` if the file cannot be had in time. */
export function packagesInFile(
  repackaging: Repackaging,
  repository: Pick<Repository, 'open'>,
  file: RecordedFile,
): Promise<PackagesInFile> {
  const key = `${file.digest} ${file.path}`
  const remembered = known.get(key)
  // A client does not share the failure of a guess.
  if (remembered)
    return remembered.catch((error: unknown) => {
      if (!isNotGuessed(error)) throw error
      return packagesInFile(repackaging, repository, file)
    })
  const signal = deadline(READ_MS)
  const reading = repository.open(file).then((bytes) => repackaging.packagesIn(file.path, bytes, signal))
  const result = abortable(reading, signal).catch((error: unknown): PackagesInFile => {
    const isLasting = error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')
    if (isLasting && !signal.aborted) return 'unreadable'
    known.delete(key)
    throw signal.aborted ? new RegistryError('unavailable', `${file.path} could not be examined in time`) : error
  })
  known.set(key, result)
  return result
}
