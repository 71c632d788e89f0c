/**
 * How a node identifies itself to the primary: with a short-lived JWT that its own Ed25519 key signs (EdDSA; iss: node id, aud: fleet,
 * valid for at most ten minutes), sent as `X-Cairn-Node`. An ephemeral node, whose key is not in any record, includes its certificate in
 * the claim `crt`. The connection itself uses TLS with the key pinned by the join token.
 */
import type { KeyObject } from 'node:crypto'
import { decodeJwt, jwtVerify, SignJWT } from 'jose'
import { RegistryError } from '../../runtime/errors.js'
import { publicKeyObject } from '../trust/raw-key.js'

export const NODE_HEADER = 'x-cairn-node'
/** Log position of a write, `epoch.number`, in replies to requests that change something. */
export const POSITION_HEADER = 'x-cairn-position'
/** Origin of the node that forwards a request, for absolute URLs in the reply. Trusted only together with NODE_HEADER. */
export const ORIGIN_HEADER = 'x-cairn-origin'
/** The code by which the primary tells a node that an administrator has removed it. */
export const NODE_REVOKED = 'node_revoked'

const TYPE = 'cairn-identity+jwt'
const LIFETIME_S = 300
const MAX_LIFETIME_S = 600
const LEEWAY_S = 60
const MAX_CHARACTERS = 8192

export async function nodeIdentity(
  key: KeyObject,
  node: string,
  fleet: string,
  nowMs: number,
  certificate?: string,
): Promise<{ text: string; expiresMs: number }> {
  const seconds = Math.floor(nowMs / 1000)
  const text = await new SignJWT(certificate === undefined ? {} : { crt: certificate })
    .setProtectedHeader({ alg: 'EdDSA', typ: TYPE })
    .setIssuer(node)
    .setAudience(fleet)
    .setIssuedAt(seconds)
    .setExpirationTime(seconds + LIFETIME_S)
    .sign(key)
  return { text, expiresMs: nowMs + LIFETIME_S * 1000 }
}

export function nodeRevokedError(): RegistryError {
  return new RegistryError('unauthenticated', 'This node was removed from the fleet', { code: NODE_REVOKED })
}

export function nodeUnknownError(cause?: unknown): RegistryError {
  return new RegistryError('unauthenticated', 'This node is not a member of the fleet, or its clock is wrong', {
    cause,
    code: 'node_unknown',
  })
}

/** Returns the node's id. `keyOf` returns a node's raw public key, or undefined if the node is unknown or has another certificate. */
export async function verifyNodeIdentity(
  text: string,
  fleet: string,
  nowMs: number,
  keyOf: (node: string, certificate: string | undefined) => Promise<Uint8Array | undefined>,
): Promise<string> {
  try {
    if (text.length > MAX_CHARACTERS) throw new Error('too long')
    const { iss: node = '', crt } = decodeJwt(text)
    const key = await keyOf(node, typeof crt === 'string' ? crt : undefined)
    if (!key) throw new Error('unknown node')
    await jwtVerify(text, publicKeyObject(key), {
      algorithms: ['EdDSA'],
      typ: TYPE,
      issuer: node,
      audience: fleet,
      requiredClaims: ['iat', 'exp'],
      maxTokenAge: MAX_LIFETIME_S,
      clockTolerance: LEEWAY_S,
      currentDate: new Date(nowMs),
    })
    return node
  } catch (cause) {
    throw nodeUnknownError(cause)
  }
}
