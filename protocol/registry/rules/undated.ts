/**
 * Versions for which the upstream's server tells no date. Their age can only count from when they were first seen here, so a minimum age
 * would refuse all of them on a new mirror. The administrator chooses whether they wait. A freeze always applies to them.
 */

import type { UndatedChoice } from '../../contract/records/safeguards.js'
import type { Format } from '../../format/format.js'
import type { ReasonSource } from '../../format/reason.js'
import { joinReasons, RejudgedReasons } from './derived.js'

/** Whether the usual upstreams of a format tell when they got a version. A single upstream may differ either way. */
export function tellsDates({ upstream }: Pick<Format, 'upstream'>): boolean {
  return upstream?.isUndated !== true
}

/** The same reasons, with the choice applied to every minimum age among them. */
export function withUndated(source: ReasonSource, undated: UndatedChoice): ReasonSource {
  const chosen = new RejudgedReasons(source, (name, ageMs) => {
    const judge = source.about(name, ageMs)
    return judge && ((judged, nowMs) => judge(judged.seenAt === undefined ? judged : { ...judged, undated }, nowMs))
  })
  // The second source only makes the choice a part of the digest.
  return joinReasons([chosen, { digest: undated, about: () => undefined }])
}
