/**
 * Lets nodes join without a token, by a secret that they share with the primary. The secret itself is never sent. The primary proves with
 * it which keys are its own, and the node then proves, over a connection that is pinned to those keys, that its own key may join.
 */
import { createHmac } from 'node:crypto'
import { sha256 } from '../../runtime/sha256.js'
import type { JoinToken } from './join-token.js'

export type PinnedKeys = Pick<JoinToken, 'logKey' | 'tlsPin'>

const ID_PREFIX = 'self-'
const ID_DIGITS = 31

/** The id of a node that joins this way. It depends only on the key, so the node gets the same one whenever it joins. */
export function selfJoinedId(publicKey: string): string {
  return ID_PREFIX + sha256(publicKey).slice(0, ID_DIGITS)
}

export function hasJoinedItself(id: string): boolean {
  return id.startsWith(ID_PREFIX)
}

export function primaryProof(secret: string, { logKey, tlsPin }: PinnedKeys): string {
  return proof(secret, `cairn primary ${logKey} ${tlsPin}`)
}

/** Takes the place of the secret in a join token. It admits no other key. */
export function nodeProof(secret: string, publicKey: string): string {
  return proof(secret, `cairn node ${publicKey}`)
}

function proof(secret: string, statement: string): string {
  return createHmac('sha256', secret).update(statement).digest('base64url')
}
