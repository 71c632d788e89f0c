/** Approves and rejects quarantined versions. Each decision is one proposal, which nodes follow like any other. */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionKey, VersionRecord, VersionReview } from '../../../protocol/contract/records/packages.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { markOf, REVIEW_PATH, withholds } from '../../../protocol/stores/metadata/review-mark.js'
import { refuseSealed } from '../../../protocol/stores/metadata/sealed-stage.js'
import type { AdmissionContext } from './context.js'
import { oneLine } from './panel.js'
import { parentConflict } from './parents.js'
import { commitSurplus, fitInOneProposal, freeingSteps, partsOf, rowsOf } from './parts.js'
import { listingSteps } from './revisions.js'
import { tagMoves } from './tags.js'
import { includesFile, noteOf, shownAs, storedFiles } from './versions.js'
import { waitingPieces } from './wholes.js'

export type ReviewedVersion = VersionRecord & { review: VersionReview }

export interface ReviewDecision {
  /** Name of the principal. */
  by: string
  /** Empty if none was given. */
  reason: string
  /** The decision counts only if the version still has this `fingerprintOf`. */
  fingerprint?: string | undefined
}

/** Whether the version is quarantined or rejected. */
export function isUnderReview(version: VersionRecord | undefined): version is ReviewedVersion {
  return version?.review?.state === 'held' || version?.review?.state === 'rejected'
}

/** Changes when the version gets other files. */
export function fingerprintOf({ files, meta, review }: ReviewedVersion): string {
  const all = [...storedFiles(files), ...review.arrived].map(({ path, digest }) => `${digest} ${path}`)
  return sha256([...[...new Set(all)].sort(), meta].join('\n')).slice(0, 32)
}

/** Finds the versions that a person has named, whether by their recorded name, by the version that tools show, or by a tag. */
export async function findUnderReview(context: AdmissionContext, asked: VersionKey): Promise<ReviewedVersion[]> {
  const { repository, format, metadata } = context
  const name = repository.type === 'local' ? (format.grammar?.name?.(asked.package) ?? asked.package) : asked.package
  const exact = await metadata.version(repository.scope, name, asked.version)
  if (isUnderReview(exact)) return [exact]
  const revisions = format.grammar?.revisions?.({ package: name, version: asked.version })
  const all: ReviewedVersion[] = []
  for await (const one of metadata.versions(repository.scope, revisions ?? name)) if (isUnderReview(one)) all.push(one)
  const isMeant = (one: ReviewedVersion) =>
    shownAs(format, one).version === asked.version || one.review.tags?.includes(asked.version)
  return revisions === undefined ? all.filter(isMeant).slice(-1) : all.filter(({ review }) => review.state === 'held')
}

/** Also approves a rejected version. The quarantined versions that it consists of are approved first. */
export async function approve(context: AdmissionContext, key: VersionKey, decision: ReviewDecision): Promise<void> {
  const whole = await current(context, key, decision)
  const conflict = await parentConflict(context, whole)
  if (conflict) throw conflict
  for (const version of whole.review.needs ?? []) {
    const part = await context.metadata.version(context.repository.scope, key.package, version)
    if (part?.review?.state === 'rejected')
      throw new RegistryError(
        'conflict',
        `${labelOf(key)} needs ${labelOf(part)}, which was rejected: approve that first`,
      )
    if (isUnderReview(part)) await approve(context, part, { ...decision, fingerprint: undefined })
  }
  await decide(context, key, decision, (version) => approvalSteps(context, version, decision))
  for (const piece of await waitingPieces(context, whole))
    await approve(context, piece, { ...decision, fingerprint: undefined })
}

/**
 * Rejects a version. If it was usable before its files changed, it returns to that state. Otherwise it stays, and downloads are refused
 * with the reason. Throws `conflict` if the earlier files are lost.
 */
export function reject(context: AdmissionContext, key: VersionKey, decision: ReviewDecision): Promise<void> {
  return decide(context, key, decision, async (version) => {
    const { before } = version.review
    const review = decided(context, version, 'rejected', decision)
    const note = noteOf(context.format, version, review)
    if (!before)
      return [{ kind: 'add', package: version.package, version: version.version, files: [markOf(review)], note }]
    const replaced = storedFiles(before.files).filter((file) => !includesFile(version.files, file))
    await requireBytes(context, version, replaced, 'cannot return to what it was')
    return [{ kind: 'publish', manifest: before, note }]
  })
}

/** Commits the steps that `stepsFor` computes from the version's current state, while no other task can change it. */
export function decide(
  context: AdmissionContext,
  key: VersionKey,
  decision: ReviewDecision,
  stepsFor: (version: ReviewedVersion) => Promise<Step[]>,
): Promise<void> {
  const { repository, locks, ledger } = context
  return locks.run(repository.scope, [key], async () => {
    const version = await current(context, key, decision)
    await locks.run(repository.scope, partsOf(context, version), async () => {
      const steps = await stepsFor(version)
      const { importedBy: name } = version.review
      const origin = name === undefined ? {} : { imported: { name } }
      if (steps.length > 0)
        await ledger.commit({ scope: repository.scope, steps, by: decision.by, redeploy: true, ...origin })
    })
  })
}

export async function approvalSteps(
  context: AdmissionContext,
  version: ReviewedVersion,
  decision: ReviewDecision,
): Promise<Step[]> {
  const key = { package: version.package, version: version.version }
  // A remote repository fetches lost files again.
  if (context.repository.type === 'local')
    await requireBytes(context, version, await filesWithParts(context, version), 'cannot be approved')
  const review = decided(context, version, 'released', decision)
  const note = noteOf(context.format, version, review)
  // The approval of an upstream's file must be known when the file is requested again.
  const isRecorded = review.arrived.every((file) => includesFile(version.files, file))
  const own: Step = isRecorded
    ? { kind: 'withdraw', ...key, path: REVIEW_PATH, note, freed: note.files }
    : { kind: 'add', ...key, files: [markOf(review)], note }
  const freeing = await freeingSteps(context, partsOf(context, version))
  // The ledger would refuse the approval only after the surplus has been freed.
  if (!fitInOneProposal(freeing)) refuseSealed(context.repository, context.metadata)
  const parts = await commitSurplus(context, decision.by, freeing)
  return [...parts, own, ...(await tagMoves(context, version)), ...(await listingSteps(context, key))]
}

function decided(
  { now }: AdmissionContext,
  { review: { arrived, tags = [], needs = [], parts = [] } }: ReviewedVersion,
  state: 'released' | 'rejected',
  { by, reason }: ReviewDecision,
): VersionReview {
  // Clients are told a reason for a rejection in any case.
  const reasons = state === 'released' && reason === '' ? [] : [{ reason: oneLine(reason) }]
  return { state, reasons, since: now(), by, arrived, tags, needs, parts }
}

async function current(
  context: AdmissionContext,
  key: VersionKey,
  { fingerprint }: ReviewDecision,
): Promise<ReviewedVersion> {
  const version = await context.metadata.version(context.repository.scope, key.package, key.version)
  if (!isUnderReview(version)) throw notQuarantined(context, key)
  if (fingerprint === undefined || fingerprint === fingerprintOf(version)) return version
  throw new RegistryError('conflict', `${labelOf(key)} has got other files meanwhile: review it again`, {
    code: 'changed',
  })
}

/** The files of a version, and those of its layers or other parts. */
export async function filesWithParts(context: AdmissionContext, version: ReviewedVersion): Promise<RecordedFile[]> {
  const parts = (await rowsOf(context, partsOf(context, version))).filter(({ removedAt }) => !removedAt)
  return [version, ...parts].flatMap(({ files }) => storedFiles(files))
}

/** No node has the files of a quarantined version, so a rescue loses them. Throws `conflict`, and the version stays as it is. */
async function requireBytes(
  { blobs, format }: AdmissionContext,
  version: ReviewedVersion,
  files: readonly RecordedFile[],
  consequence: string,
): Promise<void> {
  for (const { path, digest } of files) {
    if (await blobs.has(digest)) continue
    throw new RegistryError(
      'conflict',
      `${labelOf(shownAs(format, version))} ${consequence}, because the bytes of ${path} are lost: upload them again, or delete the version`,
      { code: 'bytes_lost' },
    )
  }
}

/** Whether a version that this one consists of, or has inherited files from, is withheld. */
export async function needsQuarantined(context: AdmissionContext, version: ReviewedVersion): Promise<boolean> {
  const { metadata, repository } = context
  const { package: name, review } = version
  if (await parentConflict(context, version)) return true
  const parts = await Promise.all((review.needs ?? []).map((part) => metadata.version(repository.scope, name, part)))
  return parts.some((part) => withholds(part?.review))
}

export function notQuarantined({ repository }: AdmissionContext, key: VersionKey): RegistryError {
  return new RegistryError('missing', `${labelOf(key)} is not quarantined in ${repository.key}`, { code: 'not_held' })
}
