/** Supplies two things about the logs of Rekor v2 that the version of Sigstore's library for Node.js 20 lacks. */
import { createHash } from 'node:crypto'
import type { Bundle } from '@sigstore/bundle'
import { dsse } from '@sigstore/core'
import type { SignedEntity, TrustMaterial } from '@sigstore/verify'

/**
 * Rekor v2 logs an envelope as a hashed record, whose digest is that of the signed bytes (the pre-authentication encoding of DSSE). The
 * library compares every entry with the digest of the payload, as the kinds of Rekor v1 have it.
 */
export function withHashedEnvelope(entity: SignedEntity, { content }: Bundle): SignedEntity {
  const isHashed = entity.tlogEntries.map(({ kindVersion }) => kindVersion?.kind === 'hashedrekord')
  if (content.$case !== 'dsseEnvelope' || !isHashed.includes(true)) return entity
  const { payloadType, payload } = content.dsseEnvelope
  const signed = createHash('sha256').update(dsse.preAuthEncoding(payloadType, payload)).digest()
  const own = entity.signature
  return {
    ...entity,
    signature: {
      signature: own.signature,
      compareSignature: (other) => own.compareSignature(other),
      verifySignature: (key) => own.verifySignature(key),
      compareDigest: (digest) => digest.equals(signed) || (isHashed.includes(false) && own.compareDigest(digest)),
    },
  }
}

/**
 * Leaves out the logs whose keys were not valid when the signature was made. The library checks that only for entries with a time of their
 * own, and those of Rekor v2 have none. It verifies these timestamps in the same call that gets the result.
 */
export function withLogsOfItsTime(material: TrustMaterial, { timestamps }: SignedEntity): TrustMaterial {
  const times = timestamps.flatMap((one) => (one.$case === 'timestamp-authority' ? one.timestamp.signingTime : []))
  const tlogs = material.tlogs.filter(({ validFor: { start, end } }) => times.every((at) => start <= at && at <= end))
  return { ...material, tlogs }
}
