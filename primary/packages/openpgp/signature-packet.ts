/** Reads one OpenPGP signature of version 4, or of version 3 as older RPM packages have it, and checks it with one key. */
import { createHash, createVerify, type KeyObject, verify } from 'node:crypto'
import { uint32 } from '../../../protocol/runtime/openpgp/packets.js'
import { lengthAt, malformed, multiPrecisionAt, numberAt } from './read-packets.js'

export const KeyAlgorithm = { Rsa: 1, RsaSign: 3, Ecdsa: 19, EdDsa: 22, Ed25519: 27 } as const

const HASHES = new Map([
  [2, 'sha1'],
  [3, 'ripemd160'],
  [8, 'sha256'],
  [9, 'sha384'],
  [10, 'sha512'],
  [11, 'sha224'],
  [12, 'sha3-256'],
  [14, 'sha3-512'],
])
const Subpacket = { Created: 2, Lifetime: 3, KeyLifetime: 9, Issuer: 16, IssuerFingerprint: 33 } as const
/** Bytes of each of the two numbers of a signature, by curve. */
const NUMBER_BYTES: Record<string, number> = { prime256v1: 32, secp384r1: 48, secp521r1: 66 }

export interface SignaturePacket {
  type: number | undefined
  algorithm: number | undefined
  /** undefined: the hash is unknown. */
  hash: string | undefined
  /** The ids of the keys that it names. */
  issuers: string[]
  createdMs: number
  /** Infinity: the signature does not expire. */
  expiresMs: number
  /** In a self-signature: how long the key lasts after its creation; 0: for ever. */
  keyLifetimeMs?: number | undefined
  /** Hashed after the content. */
  trailer: Buffer
  fields: Buffer
}

/** Takes the signed content piece by piece. */
export interface SignatureCheck {
  update(chunk: Uint8Array): unknown
  isGood(): boolean
}

/** undefined: the signature has another version. Throws `invalid`. */
export function readSignature(body: Buffer): SignaturePacket | undefined {
  return body[0] === 3 ? version3(body) : body[0] === 4 ? version4(body) : undefined
}

export function checkOf(key: KeyObject, hash: string, { algorithm, trailer, fields }: SignaturePacket): SignatureCheck {
  if (key.asymmetricKeyType === 'ed25519') {
    const digest = createHash(hash)
    const signature = algorithm === KeyAlgorithm.Ed25519 ? fields.subarray(0, 64) : numberPair(fields, 32)
    const isGood = () => verify(null, digest.update(trailer).digest(), key, signature)
    return { update: (chunk) => digest.update(chunk), isGood }
  }
  const { modulusLength, namedCurve = '' } = key.asymmetricKeyDetails ?? {}
  const signature = modulusLength
    ? padded(multiPrecisionAt(fields, 0)[0], modulusLength / 8)
    : numberPair(fields, NUMBER_BYTES[namedCurve] ?? 0)
  const verifier = createVerify(hash)
  const isGood = () => verifier.update(trailer).verify({ key, dsaEncoding: 'ieee-p1363' }, signature)
  return { update: (chunk) => verifier.update(chunk), isGood }
}

/** In both versions, two bytes of the digest stand before the fields. They only help to find errors early. */
function version3(body: Buffer): SignaturePacket {
  return {
    type: body[2],
    algorithm: body[15],
    hash: HASHES.get(body[16] ?? 0),
    issuers: [body.toString('hex', 7, 15)],
    createdMs: numberAt(body, 3, 4) * 1000,
    expiresMs: Number.POSITIVE_INFINITY,
    trailer: body.subarray(2, 7),
    fields: body.subarray(19),
  }
}

function version4(body: Buffer): SignaturePacket {
  const hashedEnd = 6 + numberAt(body, 4, 2)
  const unhashedEnd = hashedEnd + 2 + numberAt(body, hashedEnd, 2)
  const hashed = [...subpacketsIn(body.subarray(6, hashedEnd))]
  const all = [...hashed, ...subpacketsIn(body.subarray(hashedEnd + 2, unhashedEnd))]
  // Anybody can change the subpackets that are not hashed, so times are not read from them.
  const milliseconds = (wanted: number): number | undefined => {
    const found = hashed.findLast(({ type }) => type === wanted)
    return found && numberAt(found.value, 0, 4) * 1000
  }
  const createdMs = milliseconds(Subpacket.Created) ?? 0
  return {
    type: body[1],
    algorithm: body[2],
    hash: HASHES.get(body[3] ?? 0),
    issuers: all
      .filter(({ type }) => type === Subpacket.Issuer || type === Subpacket.IssuerFingerprint)
      .map(({ value }) => value.toString('hex').slice(-16)),
    createdMs,
    expiresMs: createdMs + (milliseconds(Subpacket.Lifetime) || Number.POSITIVE_INFINITY),
    keyLifetimeMs: milliseconds(Subpacket.KeyLifetime),
    trailer: Buffer.concat([body.subarray(0, hashedEnd), Buffer.from([4, 0xff]), uint32(hashedEnd)]),
    fields: body.subarray(unhashedEnd + 2),
  }
}

function numberPair(fields: Buffer, bytes: number): Buffer {
  const [r, next] = multiPrecisionAt(fields, 0)
  const pair = Buffer.concat([padded(r, bytes), padded(multiPrecisionAt(fields, next)[0], bytes)])
  if (pair.length !== 2 * bytes) throw malformed('The OpenPGP signature is damaged')
  return pair
}

/** Numbers lose their leading zeros in OpenPGP. */
function padded(number: Buffer, bytes: number): Buffer {
  return Buffer.concat([Buffer.alloc(Math.max(0, Math.ceil(bytes) - number.length)), number])
}

function* subpacketsIn(bytes: Buffer): Generator<{ type: number; value: Buffer }, void, undefined> {
  for (let at = 0; at < bytes.length;) {
    const [size, length] = lengthAt(bytes, at)
    // The highest bit says that readers must understand the subpacket.
    yield { type: (bytes[at + size] ?? 0) & 0x7f, value: bytes.subarray(at + size + 1, at + size + length) }
    at += size + length
  }
}
