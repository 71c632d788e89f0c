/** Makes the archive that a remote repository records for a module. It is done once, at the primary, so all machines serve the same bytes. */

import { isRefusedInput } from '../../protocol/format/imported-file.js'
import type { LocatedFile } from '../../protocol/format/upstream.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { topFolder, UNPACKING_MS } from './archive.js'
import { type AskedForge, hiddenDifference } from './forge-check.js'
import { readModuleArchive } from './module-archive.js'
import type { ArchiveEnding } from './name.js'

/** An archive that stands in for a clone loses the forge's folder, unless clients have already got the version with it. */
export function converterFor(
  ending: ArchiveEnding,
  forge: AskedForge | undefined,
): NonNullable<LocatedFile['convert']> {
  return async (bytes, held) => {
    const signal = deadline(UNPACKING_MS)
    try {
      const archive = await readModuleArchive(bytes, ending, signal)
      if (forge)
        requireLikeClone(archive.whyUnlikeClone ?? (await hiddenDifference(bytes, forge, archive.isReached, signal)))
      const unwraps = forge && (!held || (await topFolder(held, ending, signal)) === '')
      return unwraps || archive.hasLinks ? await archive.repack(unwraps ? archive.onlyFolder : '') : undefined
    } catch (error) {
      throw error instanceof RegistryError && isRefusedInput(error) ? unservable(error.message) : error
    }
  }
}

/** Throws `invalid`. */
export function requireLikeClone(whyUnlikeClone: string | undefined): void {
  if (whyUnlikeClone !== undefined)
    throw new RegistryError('invalid', `The forge's archive differs from a clone: ${whyUnlikeClone}`)
}

/** Clients print the reason only with a status below 500. */
export function unservable(reason: string): RegistryError {
  const sentence = `Cairn cannot serve the files of this module as its origin has them. ${reason}`
  return new RegistryError('conflict', sentence, { code: 'module_refused' })
}
