/**
 * Learns from the signatures on OpenPGP keys when the keys expire, and whether they are revoked. A key may occur several times, as an old
 * and a new export: a revocation in any copy counts, and so does the newest self-signature. Cairn asks no key server.
 */
import type { KeyObject } from 'node:crypto'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { checkOf, readSignature, type SignaturePacket } from './signature-packet.js'

const SignatureType = { SubkeyBinding: 0x18, DirectKey: 0x1f, KeyRevocation: 0x20, SubkeyRevocation: 0x28 } as const
const CERTIFICATIONS = [0x10, 0x11, 0x12, 0x13]

export interface KeyValidity {
  /** Infinity: the key does not expire. */
  expiresMs: number
  isRevoked: boolean
  /** False for a subkey that its primary key has not signed. */
  isBound: boolean
}

export interface KeyPacket {
  id: string
  createdMs: number
  algorithm: number
  /** undefined: Cairn cannot compute with a key of this kind. */
  key: KeyObject | undefined
  /** The packet as signatures hash it. */
  hashed: Buffer
}

/** What a signature packet follows. `userId`: the packet as signatures hash it. */
export interface SignedPart {
  primary?: KeyPacket | undefined
  subkey?: KeyPacket | undefined
  userId?: Buffer | undefined
}

export class KeyStatements {
  readonly #revoked = new Set<string>()
  /** The newest self-signature or binding, by the id of its key. */
  readonly #newest = new Map<string, SignaturePacket>()

  /** Signatures that cannot be read are skipped, since key servers add those of strangers. */
  add(body: Buffer, part: SignedPart): void {
    try {
      const signature = readSignature(body)
      if (signature) this.#note(signature, part)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
    }
  }

  validityOf(own: KeyPacket, primary: KeyPacket): KeyValidity {
    return {
      expiresMs: Math.min(this.#expiryOf(own), this.#expiryOf(primary)),
      isRevoked: this.#revoked.has(own.id) || this.#revoked.has(primary.id),
      isBound: own === primary || this.#newest.has(own.id),
    }
  }

  /** Revocations are not verified: the administrator has handed them in, and they can only take trust away. */
  #note(signature: SignaturePacket, { primary, subkey, userId }: SignedPart): void {
    const { type = 0, issuers, keyLifetimeMs } = signature
    // A revocation certificate is a block of its own, which names its key only as the issuer.
    if (type === SignatureType.KeyRevocation)
      for (const id of primary && !userId && !subkey ? [primary.id] : issuers) this.#revoked.add(id)
    if (!primary || !issuers.includes(primary.id)) return
    if (subkey) {
      if (type === SignatureType.SubkeyRevocation) this.#revoked.add(subkey.id)
      if (type === SignatureType.SubkeyBinding) this.#renew(subkey, signature, primary, [subkey.hashed])
    } else if (userId && CERTIFICATIONS.includes(type)) this.#renew(primary, signature, primary, [userId])
    else if (type === SignatureType.DirectKey && keyLifetimeMs !== undefined)
      this.#renew(primary, signature, primary, [])
  }

  #renew({ id }: KeyPacket, signature: SignaturePacket, primary: KeyPacket, signed: readonly Buffer[]): void {
    const isNewest = signature.createdMs >= (this.#newest.get(id)?.createdMs ?? 0)
    if (isNewest && !isForged(signature, primary, signed)) this.#newest.set(id, signature)
  }

  #expiryOf({ id, createdMs }: KeyPacket): number {
    const { keyLifetimeMs, expiresMs = Number.POSITIVE_INFINITY } = this.#newest.get(id) ?? {}
    return Math.min(createdMs + (keyLifetimeMs || Number.POSITIVE_INFINITY), expiresMs)
  }
}

/** Why a key does not count, such as 'is revoked'; undefined: it counts. */
export function lapseOf({ isRevoked, isBound, expiresMs }: KeyValidity, nowMs: number): string | undefined {
  if (isRevoked) return 'is revoked'
  if (!isBound) return 'is not signed by its primary key'
  return expiresMs <= nowMs ? `expired on ${dayOf(expiresMs)}` : undefined
}

export function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10)
}

/** The self-signatures of a key that Cairn cannot compute with, such as one of DSA, are believed. Anybody could name an unknown hash. */
function isForged(
  signature: SignaturePacket,
  { key, algorithm, hashed }: KeyPacket,
  signed: readonly Buffer[],
): boolean {
  if (!key) return false
  if (signature.hash === undefined || signature.algorithm !== algorithm) return true
  const check = checkOf(key, signature.hash, signature)
  for (const bytes of [hashed, ...signed]) check.update(bytes)
  return !check.isGood()
}
