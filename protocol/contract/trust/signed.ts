/** JSON signed by the key of a node or of the log. It is stored and sent as the exact text that was signed. */
import { type KeyObject, sign, verify } from 'node:crypto'
import { publicKeyObject } from './raw-key.js'

export interface SignedJson {
  /** JSON. */
  text: string
  /** Ed25519 over the context and the text, base64url. */
  signature: string
}

/** `context`: the purpose of the signature, so that it cannot be used for anything else. */
export function signed(context: string, value: object, key: KeyObject): SignedJson {
  return signText(context, JSON.stringify(value), key)
}

/** The same for a value that is JSON already. */
export function signText(context: string, text: string, key: KeyObject): SignedJson {
  return { text, signature: sign(null, Buffer.from(context + text), key).toString('base64url') }
}

/** `publicKey`: 32 raw bytes. */
export function isSigned(context: string, { text, signature }: SignedJson, publicKey: Uint8Array): boolean {
  return verify(null, Buffer.from(context + text), publicKeyObject(publicKey), Buffer.from(signature, 'base64url'))
}
