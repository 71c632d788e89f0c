/**
 * Lets a validator revise its verdict about a quarantined version. The version is approved when no other reason for the quarantine remains.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { ReviewReason } from '../../../protocol/contract/records/packages.js'
import { NEEDS_QUARANTINED, reasonsOf } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { markOf } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { approvalSteps, decide, fingerprintOf, needsQuarantined, type ReviewedVersion } from './decisions.js'
import { oneLine } from './panel.js'

export interface SecondLook {
  validator: string
  holds: boolean
  /** The reason for keeping the version in quarantine, or for letting it out. */
  reason: string
}

/** `seen`: the version as the validator saw it. Nothing happens if it has other files by now, or was decided about. */
export async function reconsider(context: AdmissionContext, seen: ReviewedVersion, look: SecondLook): Promise<void> {
  const decision = { by: look.validator, reason: look.reason, fingerprint: fingerprintOf(seen) }
  const stepsFor = async (version: ReviewedVersion): Promise<Step[]> => {
    const { review } = version
    if (review.state !== 'held') return []
    const reasons = await reasonsAfter(context, version, look)
    if (reasons.length === 0) return approvalSteps(context, version, decision)
    if (reasonsOf({ reasons }) === reasonsOf(review)) return []
    return [
      { kind: 'add', package: version.package, version: version.version, files: [markOf({ ...review, reasons })] },
    ]
  }
  await decide(context, seen, decision, stepsFor).catch((error: unknown) => {
    if (!(error instanceof RegistryError && ['changed', 'not_held'].includes(error.code))) throw error
  })
}

async function reasonsAfter(
  context: AdmissionContext,
  version: ReviewedVersion,
  { validator, holds, reason }: SecondLook,
): Promise<ReviewReason[]> {
  const others = version.review.reasons.filter(
    (one) => one.validator !== validator && one.reason !== NEEDS_QUARANTINED.reason,
  )
  const isWaiting = others.every((one) => one.validator !== undefined) && (await needsQuarantined(context, version))
  return [
    ...(isWaiting ? [NEEDS_QUARANTINED] : []),
    ...others,
    ...(holds ? [{ validator, reason: oneLine(reason) }] : []),
  ]
}
