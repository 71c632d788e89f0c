/** Certificates and envelopes as the Notary Project specifies them. The JWS comes from jose; the COSE envelope is written out byte by byte. */
import { KeyObject, sign, webcrypto } from 'node:crypto'
import { FlattenedSign } from 'jose'

const CONTENT_TYPE = 'application/vnd.cncf.notary.payload.v1+json'
const SCHEME = 'io.cncf.notary.signingScheme'
const ALGORITHMS = {
  ES256: { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  PS256: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256', modulusLength: 2048, publicExponent: new Uint8Array([1, 0, 1]) },
}
const DAY_MS = 86_400_000

export interface CertifiedKey {
  name: string
  algorithm: keyof typeof ALGORITHMS
  keys: webcrypto.CryptoKeyPair
  pem: string
  /** DER, its own first. */
  chain: Buffer[]
}

export interface CertificateDraft {
  by?: CertifiedKey
  isAuthority?: true
  algorithm?: CertifiedKey['algorithm']
  isExpired?: true
  /** The object identifier of its purpose. Default: signing code. */
  purpose?: string
}

export async function certified(name: string, draft: CertificateDraft): Promise<CertifiedKey> {
  const { by, isAuthority = false, algorithm = 'ES256', isExpired, purpose = '1.3.6.1.5.5.7.3.3' } = draft
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const keys = await webcrypto.subtle.generateKey(ALGORITHMS[algorithm], true, ['sign', 'verify'])
  const extensions = isAuthority
    ? [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      ]
    : [
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([purpose]),
      ]
  const made = await x509.X509CertificateGenerator.create(
    {
      subject: name,
      issuer: by?.name ?? name,
      notBefore: new Date(Date.now() - 2 * DAY_MS),
      notAfter: new Date(Date.now() + (isExpired ? -DAY_MS : DAY_MS)),
      publicKey: keys.publicKey,
      signingKey: (by?.keys ?? keys).privateKey,
      signingAlgorithm: ALGORITHMS[by?.algorithm ?? algorithm],
      extensions,
    },
    webcrypto as Parameters<typeof x509.X509CertificateGenerator.create>[1],
  )
  return { name, algorithm, keys, pem: made.toString('pem'), chain: [Buffer.from(made.rawData), ...(by?.chain ?? [])] }
}

/** A list of revoked certificates in PEM. */
export async function revocationList(by: CertifiedKey, revoked: CertifiedKey): Promise<string> {
  const x509 = await import('@peculiar/x509')
  const list = await x509.X509CrlGenerator.create(
    {
      issuer: by.name,
      nextUpdate: new Date(Date.now() + DAY_MS),
      signingKey: by.keys.privateKey,
      signingAlgorithm: ALGORITHMS[by.algorithm],
      entries: [{ serialNumber: new x509.X509Certificate(revoked.pem).serialNumber }],
    },
    webcrypto as Parameters<typeof x509.X509CrlGenerator.create>[1],
  )
  return `-----BEGIN X509 CRL-----\n${list.toString('base64')}\n-----END X509 CRL-----\n`
}

const payloadOf = (digest: string) => Buffer.from(JSON.stringify({ targetArtifact: { digest } }))

/** `critical`: further headers that a verifier must understand. */
export async function jwsEnvelope(
  { algorithm, keys, chain }: CertifiedKey,
  digest: string,
  critical: Record<string, string> = {},
): Promise<string> {
  const own = { [SCHEME]: 'notary.x509', ...critical }
  const envelope = await new FlattenedSign(payloadOf(digest))
    .setProtectedHeader({
      alg: algorithm,
      cty: CONTENT_TYPE,
      crit: Object.keys(own),
      'io.cncf.notary.signingTime': new Date().toISOString(),
      ...own,
    })
    .setUnprotectedHeader({ x5c: chain.map((one) => one.toString('base64')) })
    .sign(KeyObject.from(keys.privateKey), { crit: Object.fromEntries(Object.keys(own).map((name) => [name, true])) })
  return JSON.stringify(envelope)
}

/** With ES256, and a chain of two certificates. */
export function coseEnvelope({ keys, chain }: CertifiedKey, digest: string): Buffer {
  const join = (...parts: (string | Buffer)[]) =>
    Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'hex') : part)))
  const text = (words: string) =>
    join(Buffer.from(words.length < 24 ? [0x60 + words.length] : [0x78, words.length]), Buffer.from(words))
  const bytes = (content: Buffer) =>
    join(
      Buffer.from(content.length < 256 ? [0x58, content.length] : [0x59, content.length >> 8, content.length & 255]),
      content,
    )
  const head = bytes(
    join(
      'a5',
      '0126',
      '0281',
      text(SCHEME),
      '03',
      text(CONTENT_TYPE),
      text('io.cncf.notary.signingTime'),
      'c11a6553f100',
      text(SCHEME),
      text('notary.x509'),
    ),
  )
  const payload = bytes(payloadOf(digest))
  const signed = join('84', text('Signature1'), head, '40', payload)
  const signature = sign('sha256', signed, { key: KeyObject.from(keys.privateKey), dsaEncoding: 'ieee-p1363' })
  return join('d284', head, 'a1182182', ...chain.map(bytes), payload, bytes(signature))
}
