/** Checks the digests that come with an upload: md5_digest, sha256_digest and blake2_256_digest. */
import { createBLAKE2b, type IHasher } from 'hash-wasm'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type FormFields, single } from '../text/form.js'

/**
 * Creates a BLAKE2b-256 hash if the upload may need one: the form has already named that digest, or has not named a SHA-256 yet. Node's
 * OpenSSL only has BLAKE2b with 64 bytes, and the first half of that is a different hash.
 */
export async function watchBlake2(fields: FormFields): Promise<IHasher | undefined> {
  return fields.has('blake2_256_digest') || !fields.has('sha256_digest') ? createBLAKE2b(256) : undefined
}

/** Throws `invalid` when a digest is wrong, or when the form has none. Returns the BLAKE2b-256 digest if it was computed. */
export function checkDigests(
  fields: FormFields,
  { digest, hashes }: StoredBlob,
  blake2: string | undefined,
): string | undefined {
  const expected = {
    sha256: single(fields, 'sha256_digest'),
    blake2_256: single(fields, 'blake2_256_digest'),
    md5: single(fields, 'md5_digest'),
  }
  const actual = { sha256: digest, blake2_256: blake2, md5: hashes.md5 }
  let checked = 0
  for (const name of ['sha256', 'blake2_256', 'md5'] as const) {
    const [wanted, got] = [expected[name]?.toLowerCase(), actual[name]]
    if (wanted === undefined || wanted === '') continue
    if (got === undefined) throw invalid(`The ${name}_digest must come before the file, or sha256_digest after it`)
    if (wanted !== got) throw invalid(`The bytes that arrived have the ${name} ${got}, not ${wanted.slice(0, 140)}`)
    checked++
  }
  if (checked === 0) throw invalid('The form needs at least one of sha256_digest, blake2_256_digest and md5_digest')
  return blake2
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'digest_mismatch' })
}
