/**
 * The libp2p peer id of an Ed25519 key in its usual text form: base58 of an identity multihash of the key as libp2p encodes it. Each can
 * be computed from the other.
 */
const PREFIX = Buffer.from('002408011220', 'hex')
const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'

/** `publicKey`: 32 raw bytes. */
export function peerIdOf(publicKey: Uint8Array): string {
  let text = ''
  for (let rest = BigInt(`0x${Buffer.concat([PREFIX, publicKey]).toString('hex')}`); rest > 0n; rest /= 58n)
    text = BASE58.charAt(Number(rest % 58n)) + text
  // Stands for the zero byte at the beginning.
  return `1${text}`
}
