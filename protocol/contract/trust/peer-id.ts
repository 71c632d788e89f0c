/**
 * Computes the libp2p peer id of an Ed25519 key in its usual text form: base58 of an identity multihash of the key as libp2p encodes it.
 * An identity multihash contains its input unchanged, so the key can also be read back from the id.
 */

/**
 * `00 24` begins an identity multihash of 36 bytes. The rest begins libp2p's protobuf message for a public key: `08 01` says that the type
 * is Ed25519, and `12 20` that 32 bytes of key follow.
 */
const PREFIX = Buffer.from('002408011220', 'hex')
const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'

/** `publicKey`: 32 raw bytes. */
export function peerIdOf(publicKey: Uint8Array): string {
  let text = ''
  for (let rest = BigInt(`0x${Buffer.concat([PREFIX, publicKey]).toString('hex')}`); rest > 0n; rest /= 58n)
    text = BASE58.charAt(Number(rest % 58n)) + text
  // The number has lost the prefix's leading zero byte, which base58 writes as "1".
  return `1${text}`
}
