/**
 * Where versions have revisions (`Grammar.release`), the revisions are quarantined, and a record without files lists the version. That record is
 * withheld until one of the revisions may be used.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey, VersionReview } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { markOf, REVIEW_PATH } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { isAbout } from './tags.js'

/** Withholds the listing record if the steps publish it together with a withheld revision. */
export function withListingQuarantined(
  { grammar }: Format,
  steps: Step[],
  revision: VersionKey,
  review: VersionReview,
): Step[] {
  const listed = grammar?.release?.(revision.package)
  if (!listed) return steps
  const { reasons, since, by } = review
  const files = [markOf({ state: 'follows', reasons, since, by, arrived: [] })]
  return steps.map((step) =>
    step.kind === 'publish' && isAbout(step, listed) ? { ...step, manifest: { ...step.manifest, files } } : step,
  )
}

/** The steps that list a version when one of its revisions may be used. */
export async function listingSteps(
  { format, metadata, repository }: AdmissionContext,
  revision: VersionKey,
): Promise<Step[]> {
  const listed = format.grammar?.release?.(revision.package)
  const record = listed && (await metadata.version(repository.scope, listed.package, listed.version))
  return listed && record?.review ? [{ kind: 'withdraw', ...listed, path: REVIEW_PATH }] : []
}
