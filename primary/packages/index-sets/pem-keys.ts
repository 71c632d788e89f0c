/** RSA keys in PEM and their bare signatures (PKCS #1 v1.5), for ecosystems that sign indexes without OpenPGP. */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import { promisify } from 'node:util'
import type { PemSignedDocument, PemSigningKey } from '../../../protocol/format/index-set.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const BEGIN = '-----BEGIN PUBLIC KEY-----'
const MOST_KEYS = 64
const LEAST_BITS = 2048

/** `privateKey`: PKCS #8 in base64, as all signing keys of repositories are stored. */
export function pemSigningKey(privateKey: string, fingerprint: string): PemSigningKey {
  const key = createPrivateKey({ key: Buffer.from(privateKey, 'base64'), format: 'der', type: 'pkcs8' })
  return {
    fingerprint,
    publicKey: createPublicKey(key).export({ format: 'pem', type: 'spki' }).toString(),
    sign: (content) => promisify(sign)('sha256', content, key),
  }
}

export function hasPemKeys(text: string): boolean {
  return text.includes(BEGIN)
}

/** Throws `invalid` unless all blocks of the text are public RSA keys. */
export function parsePemKeys(text: string): KeyObject[] {
  const blocks = text.split(/(?=-----BEGIN )/).filter((block) => block.startsWith('-----BEGIN '))
  if (blocks.length === 0 || blocks.length > MOST_KEYS || !blocks.every(hasPemKeys))
    throw new RegistryError('invalid', `Give 1 to ${MOST_KEYS} public RSA keys, each of which begins with ${BEGIN}`)
  return blocks.map((block, i) => {
    const key = publicKeyIn(block)
    if (key?.asymmetricKeyType === 'rsa' && (key.asymmetricKeyDetails?.modulusLength ?? 0) >= LEAST_BITS) return key
    throw new RegistryError('invalid', `Key ${i + 1} is damaged, or is no RSA key of at least ${LEAST_BITS} bits`)
  })
}

function publicKeyIn(block: string): KeyObject | undefined {
  try {
    return createPublicKey(block)
  } catch {
    return undefined
  }
}

/** Whether one of the keys has made one of the signatures. */
export async function isSignedByAny(
  keys: readonly KeyObject[],
  { content, signatures }: PemSignedDocument,
): Promise<boolean> {
  for (const { hash, bytes } of signatures)
    for (const key of keys) if (await promisify(verify)(hash, content, key, bytes).catch(() => false)) return true
  return false
}
