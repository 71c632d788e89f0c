/** Rebuilds a file of an export from its patch. The export and the import run this same check. */
import { createHash } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'
import { applyPatch, type PatchInput } from '../deltas/patches.js'
import type { ExportedFile } from './manifest.js'

/** Throws `corrupt`, at the latest after the last chunk. The error does not name the digest of wrong bytes, which may be the base's. */
export async function* rebuiltFile(
  { size, sha256 }: ExportedFile,
  base: PatchInput,
  patch: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const hash = createHash('sha256')
  for await (const part of applyPatch(base, patch, { size, signal })) {
    if (typeof part === 'number') break
    hash.update(part)
    yield part
  }
  if (hash.digest('hex') !== sha256) throw new RegistryError('corrupt', 'The patch gives other bytes than were signed')
}
