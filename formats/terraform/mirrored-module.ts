/** Makes the archive that a remote repository records for a module. It is done once, at the primary, so all machines serve the same bytes. */

import { isRefusedInput } from '../../protocol/format/imported-file.js'
import type { LocatedFile } from '../../protocol/format/upstream.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { unpackBzip2 } from '../../protocol/runtime/bzip2.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { gzipped } from '../archive/pack-tgz.js'
import { unpackXz } from '../archive/xz.js'
import { topFolder, UNPACKING_MS } from './archive.js'
import { type AskedForge, hiddenDifference } from './forge-check.js'
import { readModuleArchive } from './module-archive.js'
import type { ArchiveEnding } from './name.js'
import type { TarCompression } from './source.js'

/** The decoder of xz takes an archive whole. */
const MOST_RECOMPRESSED = 32 * 1024 * 1024
const MOST_UNPACKED = 512 * 1024 * 1024

/**
 * An archive that stands in for a clone loses the forge's folder, unless clients have already got the version with it. `top`: the only
 * folder that is kept, in which a leading `*` stands for the folder that contains everything.
 */
export function converterFor(
  ending: ArchiveEnding,
  forge: AskedForge | undefined,
  top?: string,
): NonNullable<LocatedFile['convert']> {
  return async (bytes, held) => {
    const signal = deadline(UNPACKING_MS)
    try {
      const archive = await readModuleArchive(bytes, ending, signal)
      if (forge)
        requireLikeClone(archive.whyUnlikeClone ?? (await hiddenDifference(bytes, forge, archive.isReached, signal)))
      if (top !== undefined) return await archive.repack(top.replace(/^\*/, archive.onlyFolder))
      const unwraps = forge && (!held || (await topFolder(held, ending, signal)) === '')
      return unwraps || archive.hasLinks ? await archive.repack(unwraps ? archive.onlyFolder : '') : undefined
    } catch (error) {
      throw error instanceof RegistryError && isRefusedInput(error) ? unservable(error.message) : error
    }
  }
}

/** Other archives are recorded with gzip, which all readers here understand. Their links are resolved when they are read. */
export function recompressed(compression: TarCompression): NonNullable<LocatedFile['convert']> {
  return async (bytes) => {
    if (bytes.size > MOST_RECOMPRESSED) throw unservable(`Its archive has more than ${MOST_RECOMPRESSED} bytes`)
    return gzipped(tarIn(bytes, compression))
  }
}

async function* tarIn(bytes: Bytes, compression: TarCompression): AsyncGenerator<Uint8Array, void, undefined> {
  const budget = new Budget('The archive', { 'unpacked bytes': MOST_UNPACKED })
  const tar = compression === 'xz' ? unpackXz(await collect(bytes.read()), MOST_UNPACKED) : unpackBzip2(bytes.read())
  try {
    for await (const chunk of tar) {
      budget.spend('unpacked bytes', chunk.length)
      yield chunk
    }
  } catch (error) {
    throw error instanceof Error ? unservable(error.message) : error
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
