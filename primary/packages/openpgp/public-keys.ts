/** Reads the OpenPGP keys that an administrator trusts: version 4, with RSA, Ed25519 or ECDSA. */
import { createHash, createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto'
import { PacketTag, uint16, uint32 } from '../../../protocol/runtime/openpgp/packets.js'
import { type KeyPacket, KeyStatements, type KeyValidity, type SignedPart } from './key-validity.js'
import { malformed, multiPrecisionAt, numberAt, packetsIn, unarmour } from './read-packets.js'
import { KeyAlgorithm } from './signature-packet.js'

export interface TrustedKey extends KeyValidity {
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

interface ListedKey {
  own: KeyPacket
  primary: KeyPacket
  owner: KeyOwner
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

/** Reads public keys in ASCII armour. Throws `invalid` if none of them is of a kind that can check a signature. */
export function parseKeys(armoured: string): TrustedKey[] {
  const statements = new KeyStatements()
  return usableKeys(readBlocks(armoured, statements), statements)
}

/** Like `parseKeys`, for several exports at once. The revocations and renewals in each count for the keys of all. */
export function parseKeyExports(exported: readonly string[]): Map<string, TrustedKey[]> {
  const statements = new KeyStatements()
  const read = exported.map((armoured) => [armoured, readBlocks(armoured, statements)] as const)
  return new Map(read.map(([armoured, listed]) => [armoured, usableKeys(listed, statements)]))
}

function usableKeys(listed: readonly ListedKey[], statements: KeyStatements): TrustedKey[] {
  const keys = listed.flatMap(({ own, primary, owner }): TrustedKey[] => {
    const { id, algorithm, key } = own
    return key ? [{ id, algorithm, key, owner, ...statements.validityOf(own, primary) }] : []
  })
  if (keys.length > 0) return keys
  throw malformed(
    listed.length === 0
      ? 'There is no OpenPGP key of version 4. A revocation certificate must be in one file with its key'
      : 'None of these keys can be used: they have to be RSA (2048 bits or more), Ed25519 or ECDSA',
  )
}

/** Returns the keys and subkeys, and hands the signatures on them to `statements`. */
function readBlocks(armoured: string, statements: KeyStatements): ListedKey[] {
  const listed: ListedKey[] = []
  let owner: KeyOwner = { fingerprint: '' }
  let part: SignedPart = {}
  for (const { tag, body } of packetsIn(unarmour(armoured, 'PUBLIC KEY BLOCK'))) {
    const { primary } = part
    if (tag === PacketTag.Signature) statements.add(body, part)
    else if (tag === PacketTag.UserId) {
      owner.userId ??= body.toString('utf8', 0, 200)
      part = { primary, userId: Buffer.concat([Buffer.from([0xb4]), uint32(body.length), body]) }
    } else if (tag === PacketTag.PublicKey) {
      const own = keyPacket(body)
      owner = { fingerprint: own?.fingerprint.toUpperCase() ?? '' }
      part = { primary: own }
      if (own) listed.push({ own, primary: own, owner })
    } else if (tag === PUBLIC_SUBKEY) {
      const own = keyPacket(body)
      part = { primary, subkey: own }
      if (own && primary) listed.push({ own, primary, owner })
    }
  }
  return listed
}

function keyPacket(body: Buffer): (KeyPacket & { fingerprint: string }) | undefined {
  if (body[0] !== VERSION || body.length > 0xffff) return undefined
  const hashed = Buffer.concat([Buffer.from([0x99]), uint16(body.length), body])
  const fingerprint = createHash('sha1').update(hashed).digest('hex')
  const algorithm = body[5] ?? 0
  const key = keyObject(webKey(algorithm, body.subarray(6)))
  return { id: fingerprint.slice(-16), fingerprint, createdMs: numberAt(body, 1, 4) * 1000, algorithm, key, hashed }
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
