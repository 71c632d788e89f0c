/**
 * Reads the lists of revoked certificates (RFC 5280, section 5) that an administrator has put beside the authorities of a policy. Their
 * signatures are not verified, since a list can only take trust away.
 */
import { ASN1Obj, type X509Certificate } from '@sigstore/core'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const LIST = /-----BEGIN X509 CRL-----([^-]+)-----END X509 CRL-----/g

/** Returns the `certificateId` of each certificate in the lists of a PEM text. Throws `invalid`. */
export function revokedIn(pem: string): string[] {
  try {
    return [...pem.matchAll(LIST)].flatMap(([, encoded = '']) => entriesOf(Buffer.from(encoded, 'base64')))
  } catch (cause) {
    throw new RegistryError('invalid', 'The list of revoked certificates is damaged', { code: 'policy_invalid', cause })
  }
}

export function certificateId({ issuer, serialNumber }: Pick<X509Certificate, 'issuer' | 'serialNumber'>): string {
  return `${issuer.toString('hex')} ${serialNumber.toString('hex')}`
}

/** The version, the time of the next update and the entries are all optional. */
function entriesOf(der: Buffer<ArrayBuffer>): string[] {
  const fields = ASN1Obj.parseBuffer(der).subs[0]?.subs ?? []
  const [, issuer, , ...rest] = fields[0]?.tag.isInteger() ? fields.slice(1) : fields
  if (!issuer) throw new Error('The list has no issuer')
  const entries = rest.find(({ tag }) => tag.isUniversal() && tag.constructed)?.subs ?? []
  return entries.flatMap(({ subs: [serial] }) =>
    serial ? certificateId({ issuer: issuer.value, serialNumber: serial.value }) : [],
  )
}
