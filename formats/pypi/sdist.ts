/**
 * Extracts the PKG-INFO from a packed tar archive while it streams into the store. A broken or dangerous archive aborts the transfer.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Packing } from '../../protocol/runtime/unpacking.js'
import { type TgzLimits, watchTar } from '../archive/gunzip.js'
import type { TarFile } from '../archive/tar.js'
import { METADATA_LIMIT } from './metadata.js'

const LIMITS: TgzLimits = {
  inflate: { bytes: 16 * 1024 ** 3, ratio: 200, ratioFrom: 64 * 1024 * 1024 },
  tar: { entries: 500_000, name: 4096 },
}

export class SourceInspection {
  readonly #found: Buffer[] = []

  /** Yields the same bytes. The stream only ends normally when the archive is complete and valid. Throws `invalid`. */
  watch(body: AsyncIterable<Uint8Array>, packing: 'gz' | Packing): AsyncGenerator<Uint8Array, void, undefined> {
    // A second PKG-INFO is enough for the refusal, so further ones are not kept.
    const visitor = {
      file: ({ path, size }: TarFile) =>
        isPackageInfo(path) && this.#found.length < 2 ? checkedSize(size) : undefined,
      content: (_: TarFile, bytes: Buffer) => void this.#found.push(bytes),
    }
    return watchTar(body, packing, visitor, LIMITS)
  }

  /** Available after `watch` has finished. Throws `invalid`. */
  packageInfo(): Buffer {
    const [found, ...others] = this.#found
    if (!found || others.length > 0)
      throw invalid(`The source archive has ${found ? 'more than one' : 'no'} PKG-INFO in its top folder`)
    return found
  }
}

/** True for PKG-INFO in the archive's top folder, whatever that is called. */
export function isPackageInfo(path: string): boolean {
  return /^(?:\.\/)?[^/]+\/PKG-INFO$/.test(path)
}

function checkedSize(size: number): number {
  if (size > METADATA_LIMIT)
    throw invalid(`The PKG-INFO of the source archive is too large: more than ${METADATA_LIMIT} bytes`)
  return size
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_archive' })
}
