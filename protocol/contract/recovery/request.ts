/**
 * How the holder of the recovery key requests a node's copy of the data when there is no primary. The node issues a challenge, and each
 * request carries a signature of it. Every answer is encrypted to the recovery key, so the connection need not be trusted.
 *
 *     POST /rescue/v1/challenge             -> {challenge, fleet, node, name, epoch, number}
 *     GET  /rescue/v1/log?after             -> sealed frames (wire/feed.ts): beginnings, entries, a checkpoint; 404: nothing newer
 *          X-Cairn-Rescue: <challenge> <signature, base64url>
 */
import { type KeyObject, sign, verify } from 'node:crypto'
import { publicKeyObject } from '../trust/raw-key.js'

export const RESCUE = '/rescue/v1/'
export const RESCUE_HEADER = 'x-cairn-rescue'
/** Context with which answers are sealed. */
export const RESCUE_LOG = 'rescue log'

/** A challenge, and the node that issued it. */
export interface Challenge {
  fleet: string
  /** Id of the node. It prevents a node from using the signature at another node. */
  node: string
  challenge: string
}

export function signChallenge(challenge: Challenge, signing: KeyObject): string {
  return sign(null, words(challenge), signing).toString('base64url')
}

/** `signing`: 32 raw bytes, base64url. */
export function isSigned(challenge: Challenge, signature: string, signing: string): boolean {
  const bytes = Buffer.from(signature, 'base64url')
  return (
    bytes.length === 64 && verify(null, words(challenge), publicKeyObject(Buffer.from(signing, 'base64url')), bytes)
  )
}

function words({ fleet, node, challenge }: Challenge): Buffer {
  return Buffer.from(`cairn rescue\n${fleet}\n${node}\n${challenge}\n`)
}
