/**
 * Remembers which large files a chain of exports has carried. Only those may be the base of a patch. The log cannot tell, because rights,
 * blocks and the choice of repositories change from one export to the next. So each manifest with deltas repeats the list for the next one.
 */
import { createHash } from 'node:crypto'
import { LEAST_PATCHED_BYTES } from '../../contract/wire/patch.js'
import { FINGERPRINT_LENGTH, MOST_CROSSED } from './manifest.js'
import type { ReadLine } from './read-manifest.js'

export function crossingFingerprint(repository: string, path: string, sha256: string): string {
  return createHash('sha256').update(`${repository}/${path} ${sha256}`).digest('base64url').slice(0, FINGERPRINT_LENGTH)
}

/** The fingerprints of the files that have crossed with this export or before it. The earliest are forgotten first. */
export async function crossedWith(manifest: AsyncIterable<ReadLine>): Promise<string[]> {
  let crossed = new Set<string>()
  for await (const { line } of manifest) {
    if (line.kind === 'export') crossed = new Set(line.deltas?.crossed)
    if (line.kind !== 'version') continue
    for (const { path, size, sha256 } of line.files)
      if (size >= LEAST_PATCHED_BYTES) crossed.add(crossingFingerprint(line.repository, path, sha256))
  }
  return [...crossed].slice(-MOST_CROSSED)
}
