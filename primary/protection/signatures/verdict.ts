/** The result of verifying the signatures of a version. */

import type { Signature } from '../../../protocol/format/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** `unchecked`: there is no policy, or the version needs no signature. */
export type VerdictState = 'verified' | 'missing' | 'failed' | 'unchecked'

export interface SignatureVerdict {
  state: VerdictState
  sentence: string
  files: FileVerdict[]
}

export interface FileVerdict {
  path: string
  sha256: string
  state: Exclude<VerdictState, 'unchecked'>
  sentence: string
  signature?: VerifiedSignature
  /** SHA-256 of the stored files whose signatures failed. */
  failedIn?: string[]
}

export interface VerifiedSignature {
  scheme: Signature['scheme']
  /** A workflow, a person, a key or the subject of a certificate. */
  signer: string
  /** The signature is an attestation of the build. */
  isProvenance: boolean
  issuer?: string | undefined
  source?: string | undefined
  commit?: string | undefined
  builder?: string | undefined
  /** ISO 8601: when a transparency log or a timestamp authority saw the signature. */
  loggedAt?: string | undefined
  /** When the signature, its key or a certificate expires; undefined: never. */
  expiresMs?: number | undefined
}

export function hasExpired(signature: VerifiedSignature | undefined, nowMs: number): boolean {
  return signature?.expiresMs !== undefined && signature.expiresMs <= nowMs
}

export const NO_TRUST_ROOT =
  'Keyless signatures need a trust root, and none is pinned. Make trusted_root.json with "cosign trusted-root create", or get it from TUF on a connected machine; then an administrator runs "cairn trust-root set trusted_root.json"'

/** The error for a signature that does not count. Any other error means that verification could not be finished. */
export function unverified(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'signature_invalid' })
}
