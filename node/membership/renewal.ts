/** Renews a node's certificate well before it expires, and when its contents are outdated. */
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

/**
 * Returns the identity with a new certificate, or undefined if the present one is still good. `repositories` are those that it should name.
 */
export async function renewed(
  self: NodeIdentity,
  repositories: string[],
  { link, keyring, logTime, logKey: key }: CertificateRenewalParts,
): Promise<NodeIdentity | undefined> {
  const logKey = Buffer.from(key).toString('base64url')
  const isGood = await verifyCertificate(self.certificate, keyring, logTime()).then(Boolean, () => false)
  // The certificate may be ahead of the identity, if the repositories changed again during the last renewal.
  const isCurrent = logKey === self.logKey && isDeepStrictEqual(self.repositories, repositories)
  if (isGood && isCurrent && !isOld(self.certificate, logTime(), repositories)) return undefined
  const { certificate } = (await link.json('POST', '/fleet/v1/renew')) as { certificate: string }
  return { ...self, certificate, logKey, repositories }
}

/** True past half of the certificate's lifetime by log time, or if it names the wrong repositories. */
function isOld(text: string, now: Date, repositories: string[]): boolean {
  const claims = JSON.parse(Buffer.from(text.split('.')[1] ?? '', 'base64url').toString('utf8')) as {
    iat: number
    exp: number
    repositories: string[]
  }
  return now.getTime() / 1000 > (claims.iat + claims.exp) / 2 || !isDeepStrictEqual(claims.repositories, repositories)
}
