/**
 * Finds a file by its checksum, so that the client need not send it. Looks only among the files of the same reference: a checksum must not
 * let a client copy a file that it may not read.
 */

import type { PackageFile, RecordedFile } from '../../protocol/contract/records/files.js'
import type { Repository } from '../../protocol/format/repository.js'
import { type Digests, digestsOf } from '../../protocol/http/digests.js'
import { type Reference, textOf, uploadsOf } from './reference.js'

export async function fileWithDigests(
  repository: Repository,
  reference: Reference,
  wanted: Digests,
): Promise<RecordedFile | undefined> {
  if (wanted.sha256 === undefined && wanted.sha1 === undefined) return undefined
  for (const name of [textOf(reference), uploadsOf(reference)])
    for await (const { files } of repository.versions(name)) {
      const found = files.find((file): file is RecordedFile => hasDigests(file, wanted))
      if (found) return found
    }
  return undefined
}

function hasDigests(file: PackageFile, wanted: Digests): boolean {
  if ('offered' in file) return false
  const known = new Map(Object.entries(digestsOf(file)))
  return Object.entries(wanted).every(([algorithm, hex]) => known.get(algorithm) === hex)
}
