/** Reads the signers of a policy: which scheme each is for, and its keys. */
import { createHash, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto'
import type { TrustedSigner } from '../../../protocol/contract/records/signature-policy.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lapsingKeys } from '../../packages/openpgp/lapsing-keys.js'
import { parseKeyExports, type TrustedKey } from '../../packages/openpgp/public-keys.js'
import { hasOpenName } from './pattern.js'
import { revokedIn } from './revoked-certificates.js'

export type ParsedSigner = KeylessSigner | KeySigner | OpenPgpSigner | AuthoritySigner

export interface KeylessSigner extends TrustedSigner {
  scheme: 'sigstore'
  issuer: string
  keys?: never
}

export interface KeySigner extends TrustedSigner {
  scheme: 'sigstore'
  keys: KeyObject[]
}

interface OpenPgpSigner extends TrustedSigner {
  scheme: 'openpgp'
  keys: TrustedKey[]
}

export interface AuthoritySigner extends TrustedSigner {
  scheme: 'notation'
  authorities: X509Certificate[]
  /** Such as 'O=Acme'. None: any subject. */
  nameParts: string[]
  /** See revoked-certificates.ts. */
  revoked: ReadonlySet<string>
}

const OPENPGP = '-----BEGIN PGP'

/**
 * Reads the signers of a policy. A newer export of a key, or a list of revoked certificates, also counts for the other signers. Throws
 * `invalid`.
 */
export function parseSigners(signers: readonly TrustedSigner[]): ParsedSigner[] {
  if (signers.some(({ key }) => key?.includes('PRIVATE KEY')))
    throw invalid('That is a private key; send the public one')
  const exported = parseKeyExports(signers.flatMap(({ key }) => (key?.includes(OPENPGP) ? key : [])))
  const revoked = new Set(signers.flatMap(({ key = '' }) => revokedIn(key)))
  return signers.map((signer) => parseSigner(signer, exported, revoked))
}

function parseSigner(
  signer: TrustedSigner,
  exported: ReadonlyMap<string, TrustedKey[]>,
  revoked: ReadonlySet<string>,
): ParsedSigner {
  const { issuer, source, builder, key, subject } = signer
  const open = [issuer, source, builder].find((pattern) => pattern !== undefined && hasOpenName(pattern))
  if (open !== undefined)
    throw invalid(
      `${open} also matches names that anybody can register; a * must stand for a whole part, as in https://git.example/team/*`,
    )
  if (key !== undefined && issuer !== undefined) throw invalid('A signer has either an issuer or a key')
  if (key?.includes('-----BEGIN CERTIFICATE-----')) return { ...authoritySigner(signer, key), revoked }
  if (subject !== undefined) throw invalid('A subject needs the certificates of authorities as its key')
  const keys = key === undefined ? undefined : exported.get(key)
  if (keys) return { ...withoutBuild(signer), scheme: 'openpgp', keys }
  if (key !== undefined) return { ...signer, scheme: 'sigstore', keys: blocksIn(key, 'PUBLIC KEY', createPublicKey) }
  if (issuer === undefined) throw invalid('A signer needs a key, or the issuer of its identity')
  if (source === undefined && builder === undefined)
    throw invalid(`Anybody with an account at ${issuer} could sign; name a source or a builder`)
  return { ...signer, scheme: 'sigstore', issuer }
}

/** The names by which people recognise the keys of a signer. */
export function keyNamesOf(signer: ParsedSigner): string[] {
  if (signer.scheme === 'notation') return signer.authorities.map(subjectOf)
  return signer.scheme === 'openpgp' ? [...new Set(signer.keys.map(ownerOf))] : (signer.keys?.map(nameOfKey) ?? [])
}

/** One sentence for each key or authority that has lapsed, or is about to. */
export function warningsOf(signer: ParsedSigner, nowMs: number): string[] {
  if (signer.scheme === 'openpgp') return lapsingKeys(signer.keys, nowMs)
  const authorities = signer.scheme === 'notation' ? signer.authorities : []
  return authorities
    .filter(({ validTo }) => Date.parse(validTo) < nowMs)
    .map((one) => `The certificate of ${subjectOf(one)} expired on ${one.validTo}`)
}

export function nameOfKey(key: KeyObject): string {
  const digest = createHash('sha256').update(key.export({ format: 'der', type: 'spki' }))
  return `key sha256:${digest.digest('hex')}`
}

export function ownerOf({ owner: { userId, fingerprint } }: TrustedKey): string {
  return userId === undefined ? fingerprint : `${userId} (${fingerprint})`
}

export function subjectOf({ subject = '' }: X509Certificate): string {
  return subject.split('\n').join(', ')
}

function authoritySigner(signer: TrustedSigner, key: string): Omit<AuthoritySigner, 'revoked'> {
  const { subject } = withoutBuild(signer)
  if (subject === undefined)
    throw invalid('Authorities need the subject that a signer must have, such as "C=US, ST=WA, O=Acme", or "*" for any')
  const parts = subject === '*' ? [] : subject.replace(/^x509\.subject:/, '').split(/(?<!\\),/)
  const nameParts = parts.map((part) =>
    part
      .trim()
      .replace(/(?<!\s)\s*=\s*/, '=')
      .replace(/^S=/, 'ST='),
  )
  if (!nameParts.every((part) => /^[A-Za-z]+=./.test(part))) throw invalid(`${subject} is no distinguished name`)
  const authorities = blocksIn(key, 'CERTIFICATE', (block) => new X509Certificate(block))
  return { ...signer, scheme: 'notation', authorities, nameParts }
}

function withoutBuild(signer: TrustedSigner): TrustedSigner {
  if (signer.source === undefined && signer.builder === undefined) return signer
  throw invalid('Signatures of OpenPGP and notation name no source and no builder')
}

function blocksIn<T>(pem: string, kind: string, parse: (block: string) => T): T[] {
  const blocks = pem.match(new RegExp(`-----BEGIN ${kind}-----[^-]+-----END ${kind}-----`, 'g'))
  if (!blocks) throw invalid('A key is a public key or a certificate in PEM, or an OpenPGP key in ASCII armour')
  try {
    return blocks.map((block) => parse(block))
  } catch {
    throw invalid(`The ${kind.toLowerCase()} is damaged`)
  }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'policy_invalid' })
}
