/** Reads the signer and the source repository that a Sigstore certificate names. The certificate itself is not verified. */
import { X509Certificate } from '@sigstore/core'
import type { Provenance } from '../../protocol/format/provenance.js'

const REPOSITORY = '1.3.6.1.4.1.57264.1.12'
const COMMIT = '1.3.6.1.4.1.57264.1.13'
const MAX_CERTIFICATE = 64 * 1024

/** Sigstore's verifier may have its own copy of the class. */
interface ExtendedCertificate {
  extension(id: string): { valueObj: { subs: { value: Buffer }[] } } | undefined
}

/** `certificate`: DER in base64. Returns nothing for anything else. */
export function signerIn(certificate: unknown): Omit<Provenance, 'checked'> {
  if (typeof certificate !== 'string' || certificate.length > MAX_CERTIFICATE) return {}
  try {
    const parsed = X509Certificate.parse(Buffer.from(certificate, 'base64'))
    const signer = parsed.subjectAltName
    return { ...(signer && { signer }), ...buildIn(parsed) }
  } catch {
    return {}
  }
}

export function buildIn(certificate: ExtendedCertificate): Pick<Provenance, 'repository' | 'commit'> {
  // Each of these extensions contains a UTF-8 string.
  const [repository, commit] = [REPOSITORY, COMMIT].map((id) =>
    certificate.extension(id)?.valueObj.subs[0]?.value.toString('utf8'),
  )
  return { ...(repository && { repository }), ...(commit && { commit }) }
}
