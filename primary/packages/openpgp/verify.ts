/** Checks OpenPGP signatures with trusted keys. A signature counts if it uses SHA-2, and neither it nor its key has lapsed. */

import { amount } from '../../../protocol/runtime/amount.js'
import { PacketTag } from '../../../protocol/runtime/openpgp/packets.js'
import { dayOf, lapseOf } from './key-validity.js'
import type { TrustedKey } from './public-keys.js'
import { malformed, packetsIn, unarmour } from './read-packets.js'
import { checkOf, readSignature, type SignatureCheck, type SignaturePacket } from './signature-packet.js'

const STRONG_HASHES = ['sha256', 'sha384', 'sha512']
const SIGNED_TYPES = { binary: 0, text: 1 } as const
const MOST_SIGNATURES = 16
/** One signature has about a kilobyte. */
const MOST_BYTES = 64 * 1024

type SignedType = keyof typeof SIGNED_TYPES

export interface GoodSignature {
  key: TrustedKey
  /** When the signature or its key expires; Infinity: never. */
  expiresMs: number
}

interface KeyCheck extends GoodSignature, SignatureCheck {
  /** Why the signature does not count even if it is right. */
  lapse: string | undefined
}

/** Why none of the signatures, which are in ASCII armour, counts; undefined: one of the keys made one that does. */
export function whyUnsigned(
  keys: readonly TrustedKey[],
  content: Uint8Array,
  armoured: string,
  type: SignedType,
  nowMs: number,
): string | undefined {
  limitSize(armoured.length)
  const signatures = signaturesIn(unarmour(armoured, 'SIGNATURE'))
  const checks = checksOf(keys, signatures, type, nowMs)
  if (checks.length === 0) return whyUnchecked(keys, signatures)
  for (const check of checks) check.update(content)
  const found = goodAmong(checks)
  return typeof found === 'string' ? found : undefined
}

/** Finds a signature that counts. The packets may be in ASCII armour. Throws `invalid` with the reason if there is none. */
export async function goodSignatureOf(
  keys: readonly TrustedKey[],
  content: () => AsyncIterable<Uint8Array>,
  packets: Buffer,
  type: SignedType,
  nowMs: number,
): Promise<GoodSignature> {
  limitSize(packets.length)
  const isBinary = ((packets[0] ?? 0) & 0x80) !== 0
  const signatures = signaturesIn(isBinary ? packets : unarmour(packets.toString('latin1'), 'SIGNATURE'))
  const checks = checksOf(keys, signatures, type, nowMs)
  if (checks.length === 0) throw malformed(whyUnchecked(keys, signatures))
  for await (const chunk of content()) for (const check of checks) check.update(chunk)
  const found = goodAmong(checks)
  if (typeof found === 'string') throw malformed(found)
  return found
}

/** Returns the reason if no signature counts. */
function goodAmong(checks: readonly KeyCheck[]): GoodSignature | string {
  const right = checks.filter((check) => check.isGood())
  return right.find(({ lapse }) => lapse === undefined) ?? right[0]?.lapse ?? 'The signature is about other bytes'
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
  return STRONG_HASHES.includes(own.hash ?? '')
    ? 'The signature is of another type'
    : 'The signature needs SHA-256, SHA-384 or SHA-512 as its hash'
}

function checksOf(
  keys: readonly TrustedKey[],
  signatures: SignaturePacket[],
  type: SignedType,
  nowMs: number,
): KeyCheck[] {
  return signatures.flatMap((signature) => {
    const { hash = '', algorithm, issuers, expiresMs } = signature
    if (!STRONG_HASHES.includes(hash) || signature.type !== SIGNED_TYPES[type]) return []
    const named = keys.filter((key) => key.algorithm === algorithm && issuers.includes(key.id))
    const expired = expiresMs <= nowMs ? `The signature expired on ${dayOf(expiresMs)}` : undefined
    return named.map((key): KeyCheck => {
      const lapse = lapseOf(key, nowMs)
      return {
        ...checkOf(key.key, hash, signature),
        key,
        expiresMs: Math.min(expiresMs, key.expiresMs),
        lapse: lapse === undefined ? expired : `The key ${key.id.toUpperCase()} ${lapse}`,
      }
    })
  })
}

function signaturesIn(bytes: Buffer): SignaturePacket[] {
  const found: SignaturePacket[] = []
  for (const { tag, body } of packetsIn(bytes)) {
    const signature = tag === PacketTag.Signature ? readSignature(body) : undefined
    if (signature) found.push(signature)
    if (found.length === MOST_SIGNATURES) break
  }
  return found
}
