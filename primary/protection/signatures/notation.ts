/**
 * Verifies signatures of notation: the envelope, the chain of certificates up to a trusted authority, and the signer's subject. Every
 * certificate must be valid now. Timestamps are not read, and revocations are known only from the lists in the policy.
 */
import { constants, verify, X509Certificate } from 'node:crypto'
import { X509Certificate as ParsedCertificate } from '@sigstore/core'
import { isObject, parseJson, stringIn } from '../../../formats/text/json.js'
import type { NotationSignature } from '../../../protocol/format/signatures.js'
import { EXPIRY, type NotationEnvelope, readEnvelope, SIGNING_SCHEME } from './notation-envelope.js'
import { certificateId } from './revoked-certificates.js'
import { type AuthoritySigner, subjectOf } from './signers.js'
import { namedDigest, requireAbout } from './subject.js'
import { unverified, type VerifiedSignature } from './verdict.js'

const PAYLOAD_TYPE = 'application/vnd.cncf.notary.payload.v1+json'
const CODE_SIGNING = '1.3.6.1.5.5.7.3.3'
/** The key determines the algorithm: an RSA key by its size, any other key by its curve. */
const ALGORITHMS: Record<string, string> = {
  2048: 'PS256',
  3072: 'PS384',
  4096: 'PS512',
  prime256v1: 'ES256',
  secp384r1: 'ES384',
  secp521r1: 'ES512',
}

interface ChainLink {
  certificate: X509Certificate
  /** The maximum number of intermediate authorities between this certificate and the signer. */
  mostBelow: number
  maySign: boolean
  /** Its `certificateId`. */
  id: string
}

/** Throws `invalid` with the reason why the signature does not count. */
export function verifyNotation(
  signature: NotationSignature,
  signers: readonly AuthoritySigner[],
  nowMs: number,
): VerifiedSignature {
  const envelope = readEnvelope(signature)
  checkHeaders(envelope, nowMs)
  const chain = envelope.certificates.map(linkOf)
  const leaf = checkedLeaf(chain, nowMs)
  if (!isSignedBy(leaf, envelope)) throw unverified('The signature does not fit its content')
  const payload = parseJson(envelope.payload, 'The signed payload')
  const target = isObject(payload) && isObject(payload.targetArtifact) ? payload.targetArtifact : {}
  requireAbout(signature.subject, [namedDigest(undefined, stringIn(target.digest))])
  const signer = subjectOf(leaf)
  const certifying = signers.filter(({ authorities }) =>
    chain.some(({ certificate }) => authorities.some(({ raw }) => raw.equals(certificate.raw))),
  )
  if (certifying.length === 0) throw unverified(`The certificate of ${signer} is not from a trusted authority`)
  const revoked = chain.find(({ id }) => certifying.some((one) => one.revoked.has(id)))
  if (revoked) throw unverified(`The certificate of ${subjectOf(revoked.certificate)} is revoked`)
  const own = leaf.subject.split('\n')
  if (!certifying.some(({ nameParts }) => nameParts.every((part) => own.includes(part))))
    throw unverified(`The policy does not trust ${signer}`)
  const ends = chain.map(({ certificate }) => Date.parse(certificate.validTo))
  const expiresMs = Math.min(...ends, envelope.expiresMs ?? Number.POSITIVE_INFINITY)
  return { scheme: 'notation', signer, isProvenance: false, issuer: leaf.issuer.split('\n').join(', '), expiresMs }
}

function checkHeaders({ contentType, signingScheme, critical, expiresMs }: NotationEnvelope, nowMs: number): void {
  if (contentType !== PAYLOAD_TYPE || signingScheme !== 'notary.x509')
    throw unverified('The signature is not of the signing scheme notary.x509')
  if (critical.some((name) => name !== SIGNING_SCHEME && name !== EXPIRY))
    throw unverified('The signature has a critical header that only a plugin of notation understands')
  if (expiresMs !== undefined && expiresMs <= nowMs) throw unverified('The signature has expired')
}

function linkOf(der: Buffer): ChainLink {
  try {
    const certificate = new X509Certificate(der)
    const parsed = ParsedCertificate.parse(Buffer.from(der))
    const { extBasicConstraints, extKeyUsage } = parsed
    const mostBelow = Number(extBasicConstraints?.pathLenConstraint ?? Number.POSITIVE_INFINITY)
    // Reading the key throws if OpenSSL does not know its type.
    if (certificate.subject && certificate.issuer && certificate.publicKey)
      return { certificate, mostBelow, maySign: extKeyUsage?.digitalSignature === true, id: certificateId(parsed) }
  } catch {
    // Such a certificate is refused below, with the same message as one without names.
  }
  throw unverified('A certificate of the signature cannot be read')
}

/** Returns the signer's certificate, if each one is valid and was issued by the next. */
function checkedLeaf(chain: readonly ChainLink[], nowMs: number): X509Certificate {
  for (const [i, { certificate }] of chain.entries()) {
    const { validFrom, validTo } = certificate
    if (!(Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo)))
      throw unverified(`The certificate of ${subjectOf(certificate)} is only valid from ${validFrom} to ${validTo}`)
    const next = chain[i + 1]
    if (next && !(hasIssued(next.certificate, certificate) && i <= next.mostBelow))
      throw unverified('The certificates of the signature are no chain')
  }
  const [first] = chain
  const purposes = first?.certificate.keyUsage ?? [CODE_SIGNING]
  if (first?.maySign && !first.certificate.ca && purposes.includes(CODE_SIGNING)) return first.certificate
  throw unverified("The signer's certificate is not meant for signing code")
}

function hasIssued(authority: X509Certificate, certificate: X509Certificate): boolean {
  return authority.ca && certificate.checkIssued(authority) && certificate.verify(authority.publicKey)
}

function isSignedBy({ publicKey: key }: X509Certificate, { algorithm, signed, signature }: NotationEnvelope): boolean {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {}
  if (ALGORITHMS[modulusLength ?? namedCurve ?? ''] !== algorithm) return false
  const options = modulusLength ? { padding: constants.RSA_PKCS1_PSS_PADDING } : { dsaEncoding: 'ieee-p1363' as const }
  try {
    return verify(`sha${algorithm.slice(2)}`, signed, { key, ...options }, signature)
  } catch {
    return false
  }
}
