/** Checks OpenPGP signatures with trusted keys: version 4, and version 3 as older RPM packages have it, with SHA-2. */

import { createHash, createVerify, verify } from 'node:crypto'
import { amount } from '../../../protocol/amount.js'
import { PacketTag, uint32 } from './packets.js'
import { KeyAlgorithm, type TrustedKey } from './public-keys.js'
import { lengthAt, malformed, multiPrecisionAt, numberAt, packetsIn, unarmour } from './read-packets.js'

const HASHES = new Map([
  [8, 'sha256'],
  [9, 'sha384'],
  [10, 'sha512'],
])
const SIGNED_TYPES = { binary: 0, text: 1 } as const
const [ISSUER, ISSUER_FINGERPRINT] = [16, 33]
/** Bytes of each of the two numbers of a signature, by curve. */
const NUMBER_BYTES: Record<string, number> = { prime256v1: 32, secp384r1: 48, secp521r1: 66 }
const MOST_SIGNATURES = 16
/** One signature has about a kilobyte. */
const MOST_BYTES = 64 * 1024

type SignedType = keyof typeof SIGNED_TYPES

interface SignaturePacket {
  type: number | undefined
  algorithm: number | undefined
  /** undefined: too weak, or unknown. */
  hash: string | undefined
  /** The ids of the keys that it names. */
  issuers: string[]
  /** Hashed after the content. */
  trailer: Buffer
  fields: Buffer
}

/** Takes the signed content piece by piece. */
interface SignatureCheck {
  key: TrustedKey
  update(chunk: Uint8Array): unknown
  isGood(): boolean
}

/** Whether one of the keys made one of the signatures, which are in ASCII armour. */
export function isSignedBy(
  keys: readonly TrustedKey[],
  content: Uint8Array,
  signatures: string,
  type: SignedType,
): boolean {
  limitSize(signatures.length)
  const checks = checksOf(keys, signaturesIn(unarmour(signatures, 'SIGNATURE')), type)
  for (const check of checks) check.update(content)
  return checks.some((check) => check.isGood())
}

/** The key that made one of the signatures, which may be in ASCII armour. Throws `invalid` with the reason if there is none. */
export async function signingKeyOf(
  keys: readonly TrustedKey[],
  content: () => AsyncIterable<Uint8Array>,
  packets: Buffer,
  type: SignedType,
): Promise<TrustedKey> {
  limitSize(packets.length)
  const isBinary = ((packets[0] ?? 0) & 0x80) !== 0
  const signatures = signaturesIn(isBinary ? packets : unarmour(packets.toString('latin1'), 'SIGNATURE'))
  const checks = checksOf(keys, signatures, type)
  if (checks.length === 0) throw malformed(whyUnchecked(keys, signatures))
  for await (const chunk of content()) for (const check of checks) check.update(chunk)
  const good = checks.find((check) => check.isGood())
  if (good) return good.key
  throw malformed('The signature is about other bytes')
}

function limitSize(bytes: number): void {
  if (bytes > MOST_BYTES)
    throw malformed(`The OpenPGP signature has more than ${amount(MOST_BYTES)}, which is the limit`)
}

function whyUnchecked(keys: readonly TrustedKey[], signatures: readonly SignaturePacket[]): string {
  const [id] = signatures.flatMap(({ issuers }) => issuers)
  if (id === undefined) return 'There is no OpenPGP signature of version 3 or 4'
  const own = signatures.find(({ issuers }) => keys.some((key) => issuers.includes(key.id)))
  if (!own) return `The key ${id.toUpperCase()} is not trusted`
  return own.hash ? 'The signature is of another type' : 'The signature needs SHA-256, SHA-384 or SHA-512 as its hash'
}

function checksOf(keys: readonly TrustedKey[], signatures: SignaturePacket[], type: SignedType): SignatureCheck[] {
  return signatures.flatMap((signature) => {
    const { hash, algorithm, issuers } = signature
    if (hash === undefined || signature.type !== SIGNED_TYPES[type]) return []
    const named = keys.filter((key) => key.algorithm === algorithm && issuers.includes(key.id))
    return named.map((key) => checkOf(key, hash, signature))
  })
}

function checkOf(trusted: TrustedKey, hash: string, { trailer, fields }: SignaturePacket): SignatureCheck {
  const { key, algorithm } = trusted
  if (key.asymmetricKeyType === 'ed25519') {
    const digest = createHash(hash)
    const signature = algorithm === KeyAlgorithm.Ed25519 ? fields.subarray(0, 64) : numberPair(fields, 32)
    const isGood = () => verify(null, digest.update(trailer).digest(), key, signature)
    return { key: trusted, update: (chunk) => digest.update(chunk), isGood }
  }
  const { modulusLength, namedCurve = '' } = key.asymmetricKeyDetails ?? {}
  const signature = modulusLength
    ? padded(multiPrecisionAt(fields, 0)[0], modulusLength / 8)
    : numberPair(fields, NUMBER_BYTES[namedCurve] ?? 0)
  const verifier = createVerify(hash)
  const isGood = () => verifier.update(trailer).verify({ key, dsaEncoding: 'ieee-p1363' }, signature)
  return { key: trusted, update: (chunk) => verifier.update(chunk), isGood }
}

function signaturesIn(bytes: Buffer): SignaturePacket[] {
  const found: SignaturePacket[] = []
  for (const { tag, body } of packetsIn(bytes)) {
    if (tag === PacketTag.Signature && body[0] === 3) found.push(version3(body))
    if (tag === PacketTag.Signature && body[0] === 4) found.push(version4(body))
    if (found.length === MOST_SIGNATURES) break
  }
  return found
}

/** In both versions, two bytes of the digest stand before the fields. They only help to find errors early. */
function version3(body: Buffer): SignaturePacket {
  return {
    type: body[2],
    algorithm: body[15],
    hash: HASHES.get(body[16] ?? 0),
    issuers: [body.toString('hex', 7, 15)],
    trailer: body.subarray(2, 7),
    fields: body.subarray(19),
  }
}

function version4(body: Buffer): SignaturePacket {
  const hashedEnd = 6 + numberAt(body, 4, 2)
  const unhashedEnd = hashedEnd + 2 + numberAt(body, hashedEnd, 2)
  return {
    type: body[1],
    algorithm: body[2],
    hash: HASHES.get(body[3] ?? 0),
    issuers: [...issuersIn(body.subarray(6, hashedEnd)), ...issuersIn(body.subarray(hashedEnd + 2, unhashedEnd))],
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

function* issuersIn(subpackets: Buffer): Generator<string, void, undefined> {
  for (let at = 0; at < subpackets.length; ) {
    const [size, length] = lengthAt(subpackets, at)
    const [type = 0] = subpackets.subarray(at + size)
    const value = subpackets.subarray(at + size + 1, at + size + length)
    // The highest bit says that readers must understand the subpacket.
    if ([ISSUER, ISSUER_FINGERPRINT].includes(type & 0x7f)) yield value.toString('hex').slice(-16)
    at += size + length
  }
}
