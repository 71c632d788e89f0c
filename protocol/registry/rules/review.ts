/**
 * Versions that wait for a reviewer, or that were rejected. The reason is in the version's own record, so it arrives at a node in the same
 * change as the version, and any number of versions can wait.
 *
 * Nodes from before reviews must refuse such versions, too. For them, the record has a mark among its files with a digest that no file
 * has (metadata/review-mark.ts), and the repository has one rule that blocks this digest. The rule is added before the first version is
 * quarantined, and stays. Newer programs do not show it, and take it as the sign that versions may have reviews.
 */

import type { ReviewReason, VersionKey, VersionReview } from '../../contract/records/packages.js'
import {
  type BlockRule,
  NO_RULES,
  type RepositoryRecord,
  type RepositoryRules,
} from '../../contract/records/repositories.js'
import { labelOf, type ReasonSource, type VersionJudge, type VersionRefusal } from '../../format/reason.js'
import { RegistryError } from '../../runtime/errors.js'
import { withoutInherited } from '../../stores/metadata/inherited-rules.js'
import { REVIEW_DIGEST, withholds } from '../../stores/metadata/review-mark.js'

const REVIEW_RULE: BlockRule = { digest: REVIEW_DIGEST, reason: 'it is held for review, or was rejected' }

/** Reviews store these two sentences and are searched for them, so the stored wording stays. `wordingOf` has the one that people read. */
export const AWAITS_APPROVAL: ReviewReason = { reason: 'every new version waits until it is released' }
export const NEEDS_QUARANTINED: ReviewReason = { reason: 'it needs a version that is held' }

/** Whether versions in the repository can have reviews. */
export function hasReviews({ rules }: Pick<RepositoryRecord, 'rules'>): boolean {
  return rules?.blocked[0]?.digest === REVIEW_DIGEST
}

/** The same rules for a repository whose versions can have reviews. */
export function withReviews(rules: RepositoryRules = NO_RULES): RepositoryRules {
  return { ...rules, blocked: [REVIEW_RULE, ...enforcedBlocks(rules)] }
}

/** The blocks that administrators and webhooks have made for this repository. */
export function ownBlocks(rules: RepositoryRules | undefined): BlockRule[] {
  return enforcedBlocks(rules && withoutInherited(rules))
}

/** The repository's own blocks, and those that it inherits. */
export function enforcedBlocks(rules: RepositoryRules | undefined): BlockRule[] {
  return rules?.blocked.filter(({ digest }) => digest !== REVIEW_DIGEST) ?? []
}

/** `key`: the local or remote repository. */
export function reviewReasons(key: string): ReasonSource {
  const judge: VersionJudge = (judged) =>
    withholds(judged.review) ? reviewRefusal(key, judged, judged.review) : undefined
  return { digest: 'review', about: () => judge }
}

export function reviewRefusal(key: string, shown: VersionKey, review: VersionReview): VersionRefusal {
  return review.state === 'rejected'
    ? { rule: 'rejected', reason: `${labelOf(shown)} was rejected in ${key}: ${reasonsOf(review)}` }
    : { rule: 'held', reason: `${labelOf(shown)} is quarantined in ${key}: ${reasonsOf(review)}` }
}

export function reasonsOf({ reasons }: Pick<VersionReview, 'reasons'>): string {
  return reasons.map(({ validator, reason }) => (validator ? `${validator}: ${reason}` : wordingOf(reason))).join('; ')
}

export function wordingOf(stored: string): string {
  if (stored === AWAITS_APPROVAL.reason) return 'every new version waits until it is approved'
  return stored === NEEDS_QUARANTINED.reason ? 'it needs a version that is quarantined' : stored
}

export function isReviewRefusal(error: unknown): error is RegistryError {
  return error instanceof RegistryError && (error.code === 'held' || error.code === 'rejected')
}
