/** The reasons of a repository as they apply to single records, in formats whose versions have parts (screened/composed.ts). */

import { firstOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'
import { RejudgedReasons } from './derived.js'

const BEGINNING = new Date(0).toISOString()

/** The same reasons without the minimum age and the freeze. */
export function atAnyAge(source: ReasonSource): ReasonSource {
  return new RejudgedReasons(source, (name) => {
    const judge = source.about(name, Number.POSITIVE_INFINITY)
    return judge && ((judged, nowMs) => judge({ ...judged, publishedAt: BEGINNING, seenAt: undefined }, nowMs))
  })
}

/** The same reasons, but rules and exceptions that name a package also apply to the records that hold its parts. */
export function withPartsAsVersions(source: ReasonSource, packageOf: (recorded: string) => string): ReasonSource {
  const ageless = atAnyAge(source)
  return new RejudgedReasons(source, (recorded, ageMs) => {
    const name = packageOf(recorded)
    const judge = source.about(name, ageMs)
    if (name === recorded) return judge
    const asVersion: VersionJudge | undefined = judge && ((judged, nowMs) => judge({ ...judged, package: name }, nowMs))
    return firstOf([ageless.about(recorded), asVersion].filter((one) => one !== undefined))
  })
}
