/**
 * Verifies Sigstore bundles with Sigstore's own library, and compares their signers with a policy. A keyless signature needs every kind of
 * proof that the trust root has a service for. A signature by a trusted key needs none, but an entry of a trusted log must be right.
 */

import type { KeyObject } from 'node:crypto'
import { type Bundle, bundleFromJSON } from '@sigstore/bundle'
import { type SignedEntity, toSignedEntity, VerificationError, Verifier } from '@sigstore/verify'
import { isObject } from '../../../formats/text/json.js'
import { buildIn } from '../../../formats/text/signer.js'
import type { SigstoreSignature } from '../../../protocol/format/signatures.js'
import { Budget } from '../../../protocol/runtime/reading/budget.js'
import { withLogsOfItsTime } from './log-entries.js'
import { fitsPattern, plainSource } from './pattern.js'
import { type KeylessSigner, type KeySigner, nameOfKey } from './signers.js'
import { readClaim, readStatement, type SignedStatement } from './statement.js'
import { requireAbout } from './subject.js'
import type { TrustRoot } from './trust-root.js'
import { NO_TRUST_ROOT, unverified, type VerifiedSignature } from './verdict.js'

const NO_SERVICES = { certificateAuthorities: [], timestampAuthorities: [], tlogs: [], ctlogs: [] }

/** Messages for the library's error codes, keyed by the prefix of the code. */
const FAULTS = Object.entries({
  CERTIFICATE: 'The certificate is not from an authority of the trust root, or was not valid when it signed',
  TLOG: 'The entry of the transparency log is missing, was changed, or is not from a log of the trust root',
  TIMESTAMP: 'No log or timestamp authority of the trust root tells when it was signed',
  SIGNATURE: 'The signature does not fit its content',
})

/** undefined: the bundle vouches for nothing. Throws `invalid` with the reason why it does not count. */
export function verifySigstore(
  signature: SigstoreSignature,
  signers: readonly (KeylessSigner | KeySigner)[],
  root: TrustRoot | undefined,
): VerifiedSignature | undefined {
  const { bundle, entity } = parse(signature)
  const statement = statementOf(bundle, signature.claim)
  if (!statement) return undefined
  requireAbout(signature.subject, statement.subjects)
  const keyless = signers.filter((signer) => signer.keys === undefined)
  const keyed = signers.filter((signer) => signer.keys !== undefined)
  const key = keyed.flatMap(({ keys }) => keys).find((one) => entity.signature.verifySignature(one))
  if (key) return byKey(entity, statement, key, keyed, root)
  if (entity.key.$case === 'public-key') throw unverified('The signature was not made with a trusted key')
  if (keyless.length === 0) throw unverified('The signature is keyless, and the policy trusts only keys')
  if (!root) throw unverified(NO_TRUST_ROOT)
  if (root.fault) throw unverified(root.fault)
  const { material } = root
  const thresholds = {
    tlogThreshold: Math.min(1, material.tlogs.length),
    ctlogThreshold: Math.min(1, material.ctlogs.length),
  }
  const { identity } = explaining(() => new Verifier(withLogsOfItsTime(material, entity), thresholds).verify(entity))
  const certified = buildIn(entity.key.certificate)
  const signer = identity?.subjectAlternativeName ?? ''
  const found: VerifiedSignature = {
    scheme: 'sigstore',
    signer,
    isProvenance: statement.isProvenance,
    issuer: identity?.extensions?.issuer,
    builder: signer,
    ...sourceIn(
      certified.repository === undefined ? statement : { source: certified.repository, commit: certified.commit },
    ),
    loggedAt: timeOf(entity),
  }
  // If the certificate names no source, the statement's claim is used, but only from a builder that the policy names.
  const isBelieved = ({ builder }: KeylessSigner) => certified.repository !== undefined || builder !== undefined
  if (keyless.some((one) => fitsPattern(one.issuer, found.issuer) && isBelieved(one) && fitsBuild(one, found)))
    return found
  const source = certified.repository === undefined ? '' : ` for the source ${found.source}`
  throw unverified(`The policy does not trust ${signer} of the issuer ${found.issuer}${source}`)
}

function byKey(
  entity: SignedEntity,
  statement: SignedStatement,
  publicKey: KeyObject,
  signers: readonly KeySigner[],
  root: TrustRoot | undefined,
): VerifiedSignature {
  const material = { ...(root?.material ?? NO_SERVICES), publicKey: () => ({ publicKey, validFor: () => true }) }
  const tlogEntries = entity.tlogEntries.filter(({ logId }) =>
    material.tlogs.some(({ logID }) => logID.equals(logId.keyId)),
  )
  const timestamps = entity.timestamps.filter(
    (one) => one.$case === 'transparency-log' && tlogEntries.includes(one.tlogEntry),
  )
  const logged: SignedEntity = { ...entity, key: { $case: 'public-key', hint: '' }, tlogEntries, timestamps }
  explaining(() => new Verifier(material, { tlogThreshold: 0, timestampThreshold: 0 }).verify(logged))
  const { isProvenance, builder } = statement
  const signer = nameOfKey(publicKey)
  const found = {
    scheme: 'sigstore',
    signer,
    isProvenance,
    builder,
    ...sourceIn(statement),
    loggedAt: timeOf(logged),
  } as const
  if (signers.some((one) => one.keys.some((key) => key.equals(publicKey)) && fitsBuild(one, found))) return found
  if (!isProvenance)
    throw unverified('A signature names no source and no builder; the policy needs an attestation of the build')
  throw unverified(
    `The policy does not trust the builder ${builder ?? '(none)'} with the source ${found.source ?? '(none)'}`,
  )
}

function fitsBuild({ source, builder }: KeylessSigner | KeySigner, found: VerifiedSignature): boolean {
  const fitsSource = source === undefined || fitsPattern(plainSource(source), found.source)
  return fitsSource && (builder === undefined || fitsPattern(builder, found.builder))
}

function sourceIn({
  source,
  commit,
}: Pick<VerifiedSignature, 'source' | 'commit'>): Pick<VerifiedSignature, 'source' | 'commit'> {
  return { source: source && plainSource(source), commit }
}

function parse({ bundle: given, claim }: SigstoreSignature): { bundle: Bundle; entity: SignedEntity } {
  limitProofs(given)
  try {
    const bundle = bundleFromJSON(given)
    return { bundle, entity: toSignedEntity(bundle, claim) }
  } catch {
    throw unverified('The Sigstore bundle is malformed')
  }
}

/** The library parses and checks every certificate, log entry and timestamp in one call. Real bundles have one or two of each. */
function limitProofs(bundle: unknown): void {
  const material = isObject(bundle) && isObject(bundle.verificationMaterial) ? bundle.verificationMaterial : {}
  const { tlogEntries, timestampVerificationData: stamps } = material
  const budget = new Budget('The verification material of the Sigstore bundle', { bytes: 128 * 1024, proofs: 16 })
  for (const proofs of [tlogEntries, isObject(stamps) && stamps.rfc3161Timestamps])
    if (Array.isArray(proofs)) budget.spend('proofs', proofs.length)
  budget.spend('bytes', JSON.stringify(material).length)
}

function statementOf({ content }: Bundle, claim: Buffer | undefined): SignedStatement | undefined {
  if (content.$case === 'dsseEnvelope')
    return readStatement(content.dsseEnvelope.payloadType, content.dsseEnvelope.payload)
  if (claim) return readClaim(claim)
  throw unverified('The Sigstore bundle has no statement')
}

/** Call it after verification. The time in a log entry is signed only together with the log's promise. */
function timeOf({ timestamps }: SignedEntity): string | undefined {
  for (const one of timestamps) {
    if (one.$case === 'timestamp-authority') return one.timestamp.signingTime.toISOString()
    if (one.tlogEntry.inclusionPromise) return new Date(Number(one.tlogEntry.integratedTime) * 1000).toISOString()
  }
  return undefined
}

/** The library also throws errors of other classes for malformed entries and certificates. */
function explaining<T>(verify: () => T): T {
  try {
    return verify()
  } catch (error) {
    if (!(error instanceof VerificationError)) throw unverified('The Sigstore bundle is malformed')
    const [, sentence = 'The bundle cannot be verified'] = FAULTS.find(([code]) => error.code.startsWith(code)) ?? []
    throw unverified(`${sentence} (${error.message})`)
  }
}
