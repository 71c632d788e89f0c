/**
 * Lets webhooks that are plugins decide about a quarantined version. It is approved when each of them has allowed each of its new files, unless a
 * validator quarantines it, too. One that blocks it rejects it.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { AWAITS_APPROVAL } from '../../../protocol/registry/rules/review.js'
import { markOf } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { approvalSteps, decide, findUnderReview, needsQuarantined, type ReviewedVersion, reject } from './decisions.js'

export interface WebhookAnswer extends VersionKey {
  webhook: string
  verdict: 'allow' | 'block'
  reason: string
  /** SHA-256 of the files that the event named. */
  digests: string[]
  /** Names of all webhooks that are asked about such versions. */
  asked: string[]
}

export async function obeyWebhook(context: AdmissionContext, answer: WebhookAnswer): Promise<void> {
  const decision = { by: `webhook:${answer.webhook}`, reason: `${answer.webhook}: ${answer.reason}` }
  // An answer about files that were replaced meanwhile decides nothing.
  const isMeant = ({ review: { arrived } }: ReviewedVersion) =>
    arrived.length === 0 || arrived.some(({ digest }) => answer.digests.includes(digest))
  for (const found of (await findUnderReview(context, answer)).filter(isMeant)) {
    if (answer.verdict === 'allow')
      await decide(context, found, decision, (version) => allowSteps(context, version, answer))
    else if (found.review.state === 'held') await reject(context, found, decision)
  }
}

async function allowSteps(context: AdmissionContext, version: ReviewedVersion, answer: WebhookAnswer): Promise<Step[]> {
  const { review } = version
  if (review.state !== 'held') return []
  const own = answer.digests.map((digest) => `${answer.webhook} ${digest}`)
  const allowed = [...new Set([...(review.allowed ?? []), ...own])]
  const isAllowed = answer.asked.every((webhook) =>
    review.arrived.every(({ digest }) => allowed.includes(`${webhook} ${digest}`)),
  )
  const isFree =
    review.reasons.every(({ validator }) => validator === undefined) && !(await needsQuarantined(context, version))
  if (isAllowed && isFree)
    return approvalSteps(context, version, {
      by: `webhook:${answer.webhook}`,
      reason: `allowed by ${answer.asked.join(', ')}`,
    })
  if (allowed.length === review.allowed?.length) return []
  // A validator that ends its own quarantine, as when a signature arrives, then approves the version.
  const others = review.reasons.filter(({ reason }) => reason !== AWAITS_APPROVAL.reason)
  const isLast = isAllowed && others.length > 0 && others.every(({ validator }) => context.panel.reconsiders(validator))
  const mark = markOf({ ...review, allowed, reasons: isLast ? others : review.reasons })
  return [{ kind: 'add', package: version.package, version: version.version, files: [mark] }]
}
