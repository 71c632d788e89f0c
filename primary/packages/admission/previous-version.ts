/** Finds what a reviewer compares a quarantined version with. */

import type { Manifest, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import type { ReviewedVersion } from './decisions.js'
import { storedVersion } from './stored.js'
import { shownAs } from './versions.js'

/** Most versions that an upstream lists are not stored here. */
const MOST_TRIED = 200

/**
 * The version's own earlier state, or else the highest usable version below it whose files are stored. Where versions have no order, it is
 * the one that was published last. `usable`: the repository with its rules, so that a comparison never opens what they withhold.
 */
export async function previousVersion(
  context: AdmissionContext,
  usable: Pick<Repository, 'versions'>,
  reviewed: ReviewedVersion,
): Promise<Manifest | undefined> {
  const { format } = context
  if (reviewed.review.before) return reviewed.review.before
  const order = (a: VersionRecord, b: VersionRecord) =>
    format.grammar?.compare?.(shownAs(format, a).version, shownAs(format, b).version) ?? a.first - b.first
  const earlier: VersionRecord[] = []
  try {
    for await (const one of usable.versions(reviewed.package))
      if (!withholds(one.review) && order(one, reviewed) < 0) earlier.push(one)
  } catch (error) {
    // A package whose versions are all withheld is refused as a whole.
    if (!(error instanceof RegistryError && error.kind === 'forbidden')) throw error
  }
  for (const one of earlier.sort((a, b) => order(b, a)).slice(0, MOST_TRIED)) {
    // The listings of some upstreams name no files.
    const paths = reviewed.review.arrived.map(({ path }) => path.replaceAll(reviewed.version, () => one.version))
    const stored = await storedVersion(context, one, paths)
    if (stored) return stored
  }
  return undefined
}
