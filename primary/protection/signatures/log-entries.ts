/** A check of the logs of Rekor v2 that Sigstore's library lacks. */
import type { SignedEntity, TrustMaterial } from '@sigstore/verify'

/**
 * Leaves out the logs whose keys were not valid when the signature was made. The library checks that only for entries with a time of their
 * own, and those of Rekor v2 have none. It verifies these timestamps in the same call that gets the result.
 */
export function withLogsOfItsTime(material: TrustMaterial, { timestamps }: SignedEntity): TrustMaterial {
  const times = timestamps.flatMap((one) => (one.$case === 'timestamp-authority' ? one.timestamp.signingTime : []))
  const tlogs = material.tlogs.filter(({ validFor: { start, end } }) => times.every((at) => start <= at && at <= end))
  return { ...material, tlogs }
}
