/**
 * Resolvers download the descriptions of many versions whose code they never ask for. Nobody uses such a version, so it is no gap for
 * who-uses or the overview. But an answer about the version itself must say that its code was not examined.
 */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export const ONLY_DESCRIBED = 'Nobody has downloaded its code here, so its contents have not been examined'

/** `files`: the stored files of a mirrored version. `held` serves only what is stored. */
export async function isOnlyDescribed(
  format: Format,
  held: Pick<Repository, 'open'>,
  files: readonly RecordedFile[],
): Promise<boolean> {
  if (files.length === 0) return false
  const archive = format.installed?.find((kind) => 'archive' in kind)
  if (!archive?.lacksCode) return files.every(({ path }) => format.grammar?.roleOf?.(path) !== undefined)
  try {
    return await archive.lacksCode({ files, open: (file) => held.open(file), reading: { client: 'inventory' } })
  } catch (error) {
    if (error instanceof RegistryError) return true
    throw error
  }
}
