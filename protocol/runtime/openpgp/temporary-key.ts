/**
 * The key of a process that has none of the repositories' keys, such as a node that publishes under a lease. It is never stored. That is
 * enough only for clients that get the public key together with each signature.
 */
import type { SigningKeyType } from './key-material.js'
import { SigningKey } from './signing-key.js'

/** Verifiers refuse a signature that is older than its key, whatever the clocks did in between. */
const CREATED = '2020-01-01T00:00:00.000Z'
const made: Partial<Record<SigningKeyType, Promise<SigningKey>>> = {}

export function temporaryKey(type: SigningKeyType): Promise<SigningKey> {
  made[type] ??= SigningKey.create('Cairn node', CREATED, type).then((stored) => new SigningKey(stored))
  return made[type]
}
