/** The parts of an OpenPGP key and its signatures that depend on the algorithm (RFC 9580, sections 5.2.3 and 5.5.5). */
import {
  constants,
  createPrivateKey,
  createPublicKey,
  generateKeyPair,
  type KeyObject,
  privateEncrypt,
  sign,
} from 'node:crypto'
import { promisify } from 'node:util'
import { multiPrecision } from './packets.js'

export type SigningKeyType = 'ed25519' | 'rsa'

export interface KeyMaterial {
  /** Number of the algorithm. */
  readonly algorithm: number
  readonly publicFields: Uint8Array
  /** `digest`: SHA-512. */
  sign(digest: Uint8Array): Uint8Array
}

const [RSA, EDDSA] = [1, 22]
const RSA_BITS = 3072
/** Length and object identifier of the curve (RFC 9580, section 9.2). */
const ED25519 = Buffer.from('092b06010401da470f01', 'hex')
/** Marks a point in its native encoding. */
const NATIVE_POINT = 0x40
/** Says before a digest that it is SHA-512 (RFC 8017, section 9.2). */
const SHA512_INFO = Buffer.from('3051300d060960864801650304020305000440', 'hex')

const generate = promisify(generateKeyPair)

/** Returns a new private key as PKCS #8. An RSA key takes some tenths of a second in a thread of its own. */
export async function createKeyMaterial(type: SigningKeyType): Promise<Buffer> {
  const { privateKey } = await (type === 'rsa' ? generate('rsa', { modulusLength: RSA_BITS }) : generate('ed25519'))
  return privateKey.export({ format: 'der', type: 'pkcs8' })
}

/** `bytes`: PKCS #8. */
export function openKeyMaterial(bytes: Buffer): KeyMaterial {
  const key = createPrivateKey({ key: bytes, format: 'der', type: 'pkcs8' })
  return key.asymmetricKeyType === 'rsa' ? rsa(key) : ed25519(key)
}

function rsa(key: KeyObject): KeyMaterial {
  const { n = '', e = '' } = createPublicKey(key).export({ format: 'jwk' })
  return {
    algorithm: RSA,
    publicFields: Buffer.concat([n, e].map((number) => multiPrecision(Buffer.from(number, 'base64url')))),
    sign: (digest) =>
      multiPrecision(
        privateEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, Buffer.concat([SHA512_INFO, digest])),
      ),
  }
}

function ed25519(key: KeyObject): KeyMaterial {
  const { x = '' } = createPublicKey(key).export({ format: 'jwk' })
  const point = Buffer.concat([Buffer.from([NATIVE_POINT]), Buffer.from(x, 'base64url')])
  return {
    algorithm: EDDSA,
    publicFields: Buffer.concat([ED25519, multiPrecision(point)]),
    sign: (digest) => {
      const signature = sign(null, digest, key)
      return Buffer.concat([multiPrecision(signature.subarray(0, 32)), multiPrecision(signature.subarray(32))])
    },
  }
}
