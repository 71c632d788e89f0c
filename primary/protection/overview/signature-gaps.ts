/** Finds the signers that a policy names in vain: keyless ones without a trust root, and keys that have lapsed or are about to. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SignaturePolicy } from '../../../protocol/contract/records/signature-policy.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type ParsedSigner, parseSigners, warningsOf } from '../signatures/signers.js'
import { type GuardGap, gapAbout, repositoryPage } from './guard-row.js'

export interface SignatureGapParts {
  metadata: Pick<Metadata, 'access'>
  nowMs: () => number
}

/** The console asks the doctor all the time, and reading a key verifies its self-signatures. */
const parsed = new WeakMap<SignaturePolicy, ParsedSigner[]>()

export function signatureGaps(
  { metadata, nowMs }: SignatureGapParts,
  repositories: readonly RepositoryRecord[],
): GuardGap[] {
  const keyless = repositories.filter(({ signatures }) =>
    signatures?.signers.some(({ issuer }) => issuer !== undefined),
  )
  const rootless = gapAbout(
    metadata.access('trustRoot', 'sigstore') ? [] : keyless.map(({ key }) => key),
    '/admin/trust-root',
    (names) => `There is no trust root, so no keyless signature can be verified in ${names}.`,
  )
  const lapsing = repositories.flatMap(({ key, signatures }) => {
    const warnings = signatures ? warningsAbout(signatures, nowMs()) : []
    return [...new Set(warnings)].map((one) => ({ reason: `${key}: ${one}.`, page: repositoryPage(key, 'signatures') }))
  })
  return [...rootless, ...lapsing]
}

function warningsAbout(policy: SignaturePolicy, nowMs: number): string[] {
  try {
    const signers = parsed.get(policy) ?? parseSigners(policy.signers)
    parsed.set(policy, signers)
    return signers.flatMap((signer) => warningsOf(signer, nowMs))
  } catch (error) {
    // An earlier version of Cairn may have accepted a policy that this one cannot read.
    if (error instanceof RegistryError) return [error.message]
    throw error
  }
}
