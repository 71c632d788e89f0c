/**
 * Reads the OpenPGP keys that an administrator trusts: version 4, with RSA, Ed25519 or ECDSA. Dates of expiry and revocations are not
 * regarded, since the administrator decides which keys count.
 */
import { createHash, createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto'
import { PacketTag, uint16 } from './packets.js'
import { malformed, multiPrecisionAt, packetsIn, unarmour } from './read-packets.js'

export const KeyAlgorithm = { Rsa: 1, RsaSign: 3, Ecdsa: 19, EdDsa: 22, Ed25519: 27 } as const

export interface TrustedKey {
  /** The last eight bytes of the fingerprint, in hexadecimal. */
  id: string
  algorithm: number
  key: KeyObject
  /** A subkey has the owner of its primary key. */
  owner: KeyOwner
}

interface KeyOwner {
  /** In uppercase hexadecimal, as gpg prints it. */
  fingerprint: string
  userId?: string
}

const VERSION = 4
const PUBLIC_SUBKEY = 14
const LEAST_RSA_BYTES = 2048 / 8
/** Curves by their object identifiers (RFC 9580, section 9.2). */
const CURVES = new Map([
  ['2b06010401da470f01', 'Ed25519'],
  ['2a8648ce3d030107', 'P-256'],
  ['2b81040022', 'P-384'],
  ['2b81040023', 'P-521'],
])

/** Public keys in ASCII armour. Throws `invalid` if none of them can check a signature. */
export function parseKeys(armoured: string): TrustedKey[] {
  const keys: TrustedKey[] = []
  let owner: KeyOwner = { fingerprint: '' }
  for (const { tag, body } of packetsIn(unarmour(armoured, 'PUBLIC KEY BLOCK'))) {
    if (tag === PacketTag.UserId) owner.userId ??= body.toString('utf8', 0, 200)
    if ((tag !== PacketTag.PublicKey && tag !== PUBLIC_SUBKEY) || body[0] !== VERSION || body.length > 0xffff) continue
    const hashed = Buffer.concat([Buffer.from([0x99]), uint16(body.length), body])
    const fingerprint = createHash('sha1').update(hashed).digest('hex')
    if (tag === PacketTag.PublicKey) owner = { fingerprint: fingerprint.toUpperCase() }
    const algorithm = body[5] ?? 0
    const key = keyObject(webKey(algorithm, body.subarray(6)))
    if (key) keys.push({ id: fingerprint.slice(-16), algorithm, key, owner })
  }
  if (keys.length === 0)
    throw malformed('None of these keys can be used: they have to be RSA (2048 bits or more), Ed25519 or ECDSA')
  return keys
}

function keyObject(key: JsonWebKey | undefined): KeyObject | undefined {
  try {
    return key && createPublicKey({ key, format: 'jwk' })
  } catch {
    throw malformed('One of the OpenPGP keys is damaged')
  }
}

function webKey(algorithm: number, fields: Buffer): JsonWebKey | undefined {
  const text = (bytes: Buffer) => bytes.toString('base64url')
  if (algorithm === KeyAlgorithm.Rsa || algorithm === KeyAlgorithm.RsaSign) {
    const [n, next] = multiPrecisionAt(fields, 0)
    const [e] = multiPrecisionAt(fields, next)
    return n.length < LEAST_RSA_BYTES ? undefined : { kty: 'RSA', n: text(n), e: text(e) }
  }
  if (algorithm === KeyAlgorithm.Ed25519) return { kty: 'OKP', crv: 'Ed25519', x: text(fields.subarray(0, 32)) }
  if (algorithm !== KeyAlgorithm.EdDsa && algorithm !== KeyAlgorithm.Ecdsa) return undefined
  // The curve's identifier stands before the point, whose first byte marks its encoding.
  const end = 1 + (fields[0] ?? 0)
  const crv = CURVES.get(fields.subarray(1, end).toString('hex'))
  if (crv === undefined || (crv === 'Ed25519') !== (algorithm === KeyAlgorithm.EdDsa)) return undefined
  const point = multiPrecisionAt(fields, end)[0].subarray(1)
  if (crv === 'Ed25519') return { kty: 'OKP', crv, x: text(point) }
  return { kty: 'EC', crv, x: text(point.subarray(0, point.length / 2)), y: text(point.subarray(point.length / 2)) }
}
