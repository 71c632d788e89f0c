/** Releases and rejects held versions. Each decision is one proposal, which nodes follow like any other. */

import { RegistryError } from '../../../protocol/errors.js'
import { markOf, REVIEW_PATH } from '../../../protocol/metadata/review-mark.js'
import type { Manifest, Step, VersionKey, VersionRecord, VersionReview } from '../../../protocol/records.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import { withholds } from '../../../protocol/rules/review.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { AdmissionContext } from './context.js'
import { oneLine } from './panel.js'
import { freeingSteps } from './parts.js'
import { listingSteps } from './revisions.js'
import { tagMoves } from './tags.js'
import { includesFile, noteOf, shownAs, storedFiles } from './versions.js'

export type ReviewedVersion = VersionRecord & { review: VersionReview }

export interface ReviewDecision {
  /** Name of the principal. */
  by: string
  reason: string
  /** The decision counts only if the version still has this `fingerprintOf`. */
  fingerprint?: string | undefined
}

/** Whether the version is held or rejected. */
export function isUnderReview(version: VersionRecord | undefined): version is ReviewedVersion {
  return version?.review?.state === 'held' || version?.review?.state === 'rejected'
}

/** Changes when the version gets other files. */
export function fingerprintOf({ files, review }: ReviewedVersion): string {
  const all = [...storedFiles(files), ...review.arrived].map(({ path, digest }) => `${digest} ${path}`)
  return sha256([...new Set(all)].sort().join('\n')).slice(0, 32)
}

/** The versions that a person means: by their recorded name, by the version that their tools show, or by a tag. */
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

/** Also releases a rejected version. The held versions that it consists of are released first. */
export async function release(context: AdmissionContext, key: VersionKey, decision: ReviewDecision): Promise<void> {
  const { review } = await current(context, key, decision)
  for (const version of review.needs ?? []) {
    const part = await context.metadata.version(context.repository.scope, key.package, version)
    if (part?.review?.state === 'rejected')
      throw new RegistryError(
        'conflict',
        `${labelOf(key)} needs ${labelOf(part)}, which was rejected: release that first`,
      )
    if (isUnderReview(part)) await release(context, part, { ...decision, fingerprint: undefined })
  }
  await decide(context, key, decision, (version) => releaseSteps(context, version, decision))
}

/** A version that was usable before it got other files returns to what it was. Any other stays, and is refused with the reason. */
export function reject(context: AdmissionContext, key: VersionKey, decision: ReviewDecision): Promise<void> {
  return decide(context, key, decision, async (version) => {
    const { before } = version.review
    const review = decided(context, version, 'rejected', decision)
    const note = noteOf(context.format, version, review)
    if (before && (await isRestorable(context, before, version))) return [{ kind: 'publish', manifest: before, note }]
    return [{ kind: 'add', package: version.package, version: version.version, files: [markOf(review)], note }]
  })
}

/** Commits the steps that `stepsFor` makes for the version as it is when nothing else changes it. */
export function decide(
  context: AdmissionContext,
  key: VersionKey,
  decision: ReviewDecision,
  stepsFor: (version: ReviewedVersion) => Promise<Step[]>,
): Promise<void> {
  const { repository, locks, ledger } = context
  return locks.run(repository.scope, [key], async () => {
    const version = await current(context, key, decision)
    await locks.run(repository.scope, version.review.parts ?? [], async () => {
      const steps = await stepsFor(version)
      if (steps.length > 0) await ledger.commit({ scope: repository.scope, steps, by: decision.by, redeploy: true })
    })
  })
}

export async function releaseSteps(
  context: AdmissionContext,
  version: ReviewedVersion,
  decision: ReviewDecision,
): Promise<Step[]> {
  const key = { package: version.package, version: version.version }
  const review = decided(context, version, 'released', decision)
  const note = noteOf(context.format, version, review)
  // The release of an upstream's file must be known when the file is requested again.
  const isRecorded = review.arrived.every((file) => includesFile(version.files, file))
  const own: Step = isRecorded
    ? { kind: 'withdraw', ...key, path: REVIEW_PATH, note, freed: note.files }
    : { kind: 'add', ...key, files: [markOf(review)], note }
  const parts = await freeingSteps(context, review.parts ?? [])
  return [...parts, own, ...(await tagMoves(context, version)), ...(await listingSteps(context, key))]
}

function decided(
  { now }: AdmissionContext,
  { review: { arrived, tags = [], needs = [], parts = [] } }: ReviewedVersion,
  state: 'released' | 'rejected',
  { by, reason }: ReviewDecision,
): VersionReview {
  return { state, reasons: [{ reason: oneLine(reason) }], since: now(), by, arrived, tags, needs, parts }
}

async function current(
  context: AdmissionContext,
  key: VersionKey,
  { fingerprint }: ReviewDecision,
): Promise<ReviewedVersion> {
  const version = await context.metadata.version(context.repository.scope, key.package, key.version)
  if (!isUnderReview(version)) throw notHeld(context, key)
  if (fingerprint === undefined || fingerprint === fingerprintOf(version)) return version
  throw new RegistryError('conflict', `${labelOf(key)} has got other files meanwhile: review it again`, {
    code: 'changed',
  })
}

/** Bytes that were replaced may be garbage by now. Writing them again keeps the collector from deleting them. */
async function isRestorable({ blobs }: AdmissionContext, before: Manifest, now: Manifest): Promise<boolean> {
  for (const { path, ...expected } of storedFiles(before.files)) {
    if (includesFile(now.files, { path, digest: expected.digest })) continue
    if (!(await blobs.has(expected.digest))) return false
    await blobs.write(blobs.unverified(expected.digest), { limit: expected.size, expected })
  }
  return true
}

/** Whether a version that this one consists of is withheld. */
export async function needsHeld(
  { metadata, repository }: AdmissionContext,
  { package: name, review }: ReviewedVersion,
): Promise<boolean> {
  const parts = await Promise.all((review.needs ?? []).map((part) => metadata.version(repository.scope, name, part)))
  return parts.some((part) => withholds(part?.review))
}

export function notHeld({ repository }: AdmissionContext, key: VersionKey): RegistryError {
  return new RegistryError('missing', `${labelOf(key)} is not held in ${repository.key}`, { code: 'not_held' })
}
