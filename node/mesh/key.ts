/** Converts a node's Ed25519 key between the stored seed and a key object. */
import { createPrivateKey, type KeyObject } from 'node:crypto'

const ED25519_PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')

/** `seed`: 32 raw bytes. */
export function privateKeyOf(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([ED25519_PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' })
}

export function seedOf(key: KeyObject): Buffer {
  return key.export({ type: 'pkcs8', format: 'der' }).subarray(ED25519_PKCS8_PREFIX.length)
}
