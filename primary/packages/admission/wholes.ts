/**
 * An upstream's image arrives piece by piece: its index first, and its platforms and signatures when clients ask for them. A reviewer
 * decides about the image once, so these pieces need no approval of their own. Validators still judge each of them.
 */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Composition } from '../../../protocol/format/composition.js'
import { AWAITS_APPROVAL } from '../../../protocol/registry/rules/review.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'

/** Whether a usable version contains the one that arrives with these tags, or is described by it. */
export async function belongsToUsable(
  context: AdmissionContext,
  arrived: VersionRecord,
  tags: readonly string[],
): Promise<boolean> {
  const composition = compositionOf(context)
  if (!composition) return false
  const subjects = subjectsOf(composition, arrived, tags)
  for await (const whole of context.metadata.versions(context.repository.scope, arrived.package)) {
    if (withholds(whole.review)) continue
    if (subjects.includes(whole.version)) return true
    if (whole.meta.includes(arrived.version) && composition.linksOf(whole).contains.includes(arrived.version))
      return true
  }
  return false
}

/** Whether a description gets a tag that people use. It is a version of its own from then on, which no reviewer may have seen. */
export async function becomesVersion(
  context: AdmissionContext,
  recorded: VersionRecord,
  newTags: readonly string[],
): Promise<boolean> {
  const composition = context.repository.rules?.holdsNew ? compositionOf(context) : undefined
  if (!composition || newTags.every((tag) => composition.subjectOf(tag) !== undefined)) return false
  const all = Object.entries(await context.metadata.tags(context.repository.scope, recorded.package))
  const own = all.flatMap(([tag, version]) => (version === recorded.version ? [tag] : []))
  const former = recorded.formerTags?.map(({ tag }) => tag) ?? []
  return subjectsOf(composition, recorded, [...own, ...former]).length > 0
}

/** The pieces of a version that arrived while it was quarantined, and wait for nothing but an approval. */
export async function waitingPieces(context: AdmissionContext, whole: VersionRecord): Promise<VersionRecord[]> {
  const composition = compositionOf(context)
  if (!composition) return []
  const { contains } = composition.linksOf(whole)
  const waiting: VersionRecord[] = []
  for await (const one of context.metadata.versions(context.repository.scope, whole.package)) {
    const { state, reasons = [], tags = [] } = one.review ?? {}
    if (state !== 'held' || reasons.some(({ reason }) => reason !== AWAITS_APPROVAL.reason)) continue
    if (contains.includes(one.version) || subjectsOf(composition, one, tags).includes(whole.version)) waiting.push(one)
  }
  return waiting
}

function compositionOf({ repository, format }: AdmissionContext): Composition | undefined {
  return repository.type === 'remote' ? format.parts?.composition : undefined
}

/** Empty unless the version is a mere description. One that contains others is none, since they would pass with it. */
function subjectsOf(composition: Composition, version: VersionRecord, tags: readonly string[]): string[] {
  const { subject, contains, isUsable } = composition.linksOf(version)
  const tagged = tags.map(composition.subjectOf)
  if (isUsable || contains.length > 0 || tagged.includes(undefined)) return []
  return [subject, ...tagged].filter((one) => one !== undefined)
}
