/**
 * Renews a node's certificate at the primary: when it no longer verifies, when half of its lifetime has passed, when the log has a new key,
 * or when the node's repositories have changed. Lifetimes go by the signed time of the log, not by this machine's clock.
 */
import { isDeepStrictEqual } from 'node:util'
import { type Keyring, verifyCertificate } from '../../protocol/contract/trust/certificate.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeIdentity } from './identity.js'

export interface CertificateRenewalParts {
  link: Pick<PrimaryLink, 'json'>
  keyring: Keyring
  /** The newest signed time. */
  logTime: () => Date
  /** The newest key of the log, 32 bytes. */
  logKey: Uint8Array
}

interface CertificateClaims {
  /** When the certificate was issued and when it expires, in seconds since 1970. */
  iat: number
  exp: number
  repositories: string[]
}

/**
 * Returns the identity with a new certificate, or undefined if the present one is still good. `repositories` are those that it should name.
 */
export async function renewed(
  self: NodeIdentity,
  repositories: string[],
  { link, keyring, logTime, logKey: key }: CertificateRenewalParts,
): Promise<NodeIdentity | undefined> {
  const logKey = Buffer.from(key).toString('base64url')
  const isValid = await verifyCertificate(self.certificate, keyring, logTime()).then(Boolean, () => false)
  // The identity and the certificate are both compared with `repositories`. They differ from each other if the repositories changed again
  // during the last renewal, since the primary then wrote the newer ones into the certificate.
  const isIdentityCurrent = logKey === self.logKey && isDeepStrictEqual(self.repositories, repositories)
  if (isValid && isIdentityCurrent) {
    const claims = claimsOf(self.certificate)
    if (!isPastHalfLife(claims, logTime()) && isDeepStrictEqual(claims.repositories, repositories)) return undefined
  }
  const { certificate } = (await link.json('POST', '/fleet/v1/renew')) as { certificate: string }
  return { ...self, certificate, logKey, repositories }
}

/** Reads the payload of a certificate that has been verified. */
function claimsOf(certificate: string): CertificateClaims {
  return JSON.parse(Buffer.from(certificate.split('.')[1] ?? '', 'base64url').toString('utf8')) as CertificateClaims
}

function isPastHalfLife({ iat, exp }: CertificateClaims, now: Date): boolean {
  return now.getTime() / 1000 > (iat + exp) / 2
}
