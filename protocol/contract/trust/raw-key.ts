/** Converts between the 32 bytes of an Ed25519 public key, as machines exchange it, and the key objects of Node. */
import { createPublicKey, type KeyObject } from 'node:crypto'

const ED25519_SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')

const keyObjects = new WeakMap<Uint8Array, KeyObject>()

/** The 32 raw bytes of an Ed25519 public key. */
export function rawPublicKey(key: KeyObject): Uint8Array {
  return key.export({ type: 'spki', format: 'der' }).subarray(ED25519_SPKI_PREFIX.length)
}

/**
 * Caches key objects, because creating one costs more than checking a signature, and a node checks hundreds of checkpoints with one key.
 * The bytes must not be changed.
 */
export function publicKeyObject(raw: Uint8Array): KeyObject {
  const known = keyObjects.get(raw)
  if (known) return known
  const key = createPublicKey({ key: Buffer.concat([ED25519_SPKI_PREFIX, raw]), format: 'der', type: 'spki' })
  keyObjects.set(raw, key)
  return key
}
