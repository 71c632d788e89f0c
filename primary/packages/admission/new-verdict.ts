/**
 * Asks the validators again about a version of an upstream that they refused or quarantined. What a person or a webhook has rejected
 * stays rejected. If they no longer object, their verdict is withdrawn rather than turned into an approval, so the next download meets
 * the validators of that moment. A version whose files are recorded already, such as an image, does not arrive again, so it is judged
 * whenever that validator changes.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey, VersionRecord, VersionReview } from '../../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import { AWAITS_APPROVAL, reasonsOf } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { markOf, withholds } from '../../../protocol/stores/metadata/review-mark.js'
import { manifestOf } from './arrivals.js'
import type { AdmissionContext } from './context.js'
import { approvalSteps, decide, fingerprintOf, type ReviewDecision, type ReviewedVersion } from './decisions.js'
import type { PanelVerdict } from './panel.js'
import { factsForPanel } from './upstream-facts.js'
import { includesFile, noteOf, storedFiles } from './versions.js'

const NO_OBJECTION: PanelVerdict = { refusals: [], holds: [] }

/** Whether the validator is one of the reasons why the version is withheld. The reason of a person names no validator. */
export function objectsTo({ review }: ReviewedVersion, validator: string): boolean {
  return review.reasons.some((one) => one.validator === validator)
}

/** Whether the version is usable only because the validator has withdrawn its verdict, and no download will ask it again. */
export function wasFreedBy({ review, files }: VersionRecord, validator: string): boolean {
  return (
    review?.state === 'released' &&
    review.by === `plugin:${validator}` &&
    review.arrived.length === 0 &&
    files.length > 0
  )
}

/** Returns whether the version is withheld now. Throws what a validator throws. */
export async function judgeAgain(
  context: AdmissionContext,
  seen: ReviewedVersion,
  validator: string,
): Promise<boolean> {
  if (seen.review.state === 'released') return judgeFreed(context, seen, validator)
  const decision = {
    by: `plugin:${validator}`,
    reason: `${validator} no longer objects`,
    fingerprint: fingerprintOf(seen),
  }
  const file = unrecordedFileOf(seen)
  // Garbage collection removes the bytes of a refused file. The next download fetches and judges them again.
  const isLost = file !== undefined && !(await context.blobs.has(file.digest))
  const facts = file && !isLost ? await factsForPanel(context, file) : undefined
  let isWithheld = true
  await decide(context, seen, decision, async (version) => {
    if (!objectsTo(version, validator)) return []
    const review = reviewAfter(context, version, isLost ? NO_OBJECTION : await verdictNow(context, version, facts))
    isWithheld = review !== undefined
    if (!review) return withdrawalSteps(context, version, decision)
    const isSame = review.state === version.review.state && reasonsOf(review) === reasonsOf(version.review)
    return isSame ? [] : [markStep(context, version, review)]
  }).catch((error: unknown) => {
    if (!(error instanceof RegistryError && ['changed', 'not_held'].includes(error.code))) throw error
  })
  return isWithheld
}

function judgeFreed(context: AdmissionContext, key: VersionKey, validator: string): Promise<boolean> {
  const { repository, metadata, ledger, locks } = context
  return locks.run(repository.scope, [key], async () => {
    const found = await metadata.version(repository.scope, key.package, key.version)
    if (!found?.review || !wasFreedBy(found, validator)) return withholds(found?.review)
    const version = { ...found, review: { ...found.review, arrived: storedFiles(found.files), by: 'upstream' } }
    const verdict = await verdictNow(context, version, undefined)
    const review = verdict.refusals.length + verdict.holds.length > 0 && reviewAfter(context, version, verdict)
    if (!review) return false
    const steps = [markStep(context, version, review)]
    await ledger.commit({ scope: repository.scope, steps, by: `plugin:${validator}`, redeploy: true })
    return true
  })
}

/** undefined: nothing withholds the version any more. */
function reviewAfter(
  context: AdmissionContext,
  { review }: ReviewedVersion,
  { refusals, holds }: PanelVerdict,
): VersionReview | undefined {
  const since = (state: VersionReview['state']) => (state === review.state ? review.since : context.now())
  if (refusals.length > 0) return { ...review, state: 'rejected', reasons: refusals, since: since('rejected') }
  const awaited = context.repository.rules?.holdsNew ? [AWAITS_APPROVAL] : []
  const own = review.state === 'held' ? review.reasons.filter((one) => one.validator === undefined) : awaited
  const reasons = [...own, ...holds.filter(({ waits }) => !waits)]
  return reasons.length === 0 ? undefined : { ...review, state: 'held', reasons, since: since('held') }
}

/** The file that waits in the review, where files are recorded only when they are admitted. */
function unrecordedFileOf({ files, review }: ReviewedVersion): RecordedFile | undefined {
  return review.arrived.find((one) => !includesFile(files, one))
}

async function verdictNow(
  context: AdmissionContext,
  version: ReviewedVersion,
  factsInFile: VersionFacts | undefined,
): Promise<PanelVerdict> {
  const { repository, format, panel, recorded } = context
  const { arrived, tags = [] } = version.review
  const file = unrecordedFileOf(version)
  const manifest: Manifest = file
    ? await manifestOf(context, { package: version.package, version: version.version, file })
    : version
  const notes = await recorded
    .held()
    .package(version.package)
    .catch(() => undefined)
  return panel.ask({ repository, format, manifest, notes, arrived, tags, publisher: '', factsInFile })
}

async function withdrawalSteps(
  context: AdmissionContext,
  version: ReviewedVersion,
  decision: ReviewDecision,
): Promise<Step[]> {
  const { by, reason } = decision
  const withdrawn: VersionReview = { state: 'released', reasons: [{ reason }], since: context.now(), by, arrived: [] }
  if (unrecordedFileOf(version)) return [markStep(context, version, withdrawn)]
  const files = [markOf({ ...withdrawn, tags: version.review.tags ?? [] })]
  const approval = await approvalSteps(context, version, decision)
  return [...approval, { kind: 'add', package: version.package, version: version.version, files }]
}

function markStep({ format }: AdmissionContext, version: ReviewedVersion, review: VersionReview): Step {
  const note = noteOf(format, version, { ...review, arrived: version.review.arrived })
  return { kind: 'add', package: version.package, version: version.version, files: [markOf(review)], note }
}
