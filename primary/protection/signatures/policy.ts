/** Checks that a policy can work in a repository, so that a mistake is refused when it is made and not with the next publish. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SignaturePolicy } from '../../../protocol/contract/records/signature-policy.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Signature } from '../../../protocol/format/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { parseSigners } from './signers.js'

export interface PolicyOffer {
  schemes: Signature['scheme'][]
  /** Why there are none. */
  whyNot?: string
}

const SIGNED_WITH = {
  sigstore: 'Sigstore (an issuer, or a public key in PEM)',
  notation: 'notation (certificates of authorities)',
  openpgp: 'OpenPGP keys',
}

export async function offerFor({ key, type }: RepositoryRecord, format: Format | undefined): Promise<PolicyOffer> {
  const none = (whyNot: string) => ({ schemes: [], whyNot })
  if (type === 'virtual') return none(`${key} is virtual; its members have their own signature policies`)
  const support = await format?.signatures?.()
  if (!support) return none(`Cairn verifies no signatures in the format of ${key}`)
  if (type === 'remote' && support.isLocalOnly)
    return none(`The upstream of ${key} signs its indexes, not its packages; set the keys for them as upstream_keys`)
  return { schemes: [...support.schemes] }
}

/** Throws `invalid`. */
export function checkPolicy({ signers, needsProvenance }: SignaturePolicy, { schemes, whyNot }: PolicyOffer): void {
  if (whyNot !== undefined) throw invalid(whyNot)
  for (const { scheme } of parseSigners(signers)) {
    if (!schemes.includes(scheme))
      throw invalid(
        `Versions here are signed with ${schemes.map((one) => SIGNED_WITH[one]).join(' or ')}, not with ${SIGNED_WITH[scheme]}`,
      )
    if (needsProvenance && scheme !== 'sigstore')
      throw invalid(`A signature with ${SIGNED_WITH[scheme]} is no provenance`)
  }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'policy_invalid' })
}
