/** A tag keeps pointing to the old version until the new version is approved, so that clients keep getting what they got before. */
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import { matchesWithExceptions } from '../../../protocol/runtime/glob.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'

/** The tags that the steps give to a version. */
export function tagsIn(steps: readonly Step[], key: VersionKey): string[] {
  return steps.flatMap((step) => {
    if (!isAbout(step, key)) return []
    return step.kind === 'tag' ? [step.tag] : step.kind === 'publish' ? (step.tags ?? []) : []
  })
}

export function versionOf(step: Step): VersionKey | undefined {
  if (step.kind === 'publish') return { package: step.manifest.package, version: step.manifest.version }
  const isRelevant = step.kind === 'add' || step.kind === 'tag'
  return isRelevant && step.version !== null ? { package: step.package, version: step.version } : undefined
}

/** Whether the step publishes the version, or gives it files or a tag. */
export function isAbout(step: Step, { package: name, version }: VersionKey): boolean {
  const own = versionOf(step)
  return own?.package === name && own.version === version
}

/**
 * Leaves out the moves of tags from usable versions to one that is withheld. Other tags are set, so that a client that asks for one is
 * told the reason. A move of an immutable tag stays, for the ledger to refuse.
 */
export async function withoutTagMoves(context: AdmissionContext, steps: Step[], key: VersionKey): Promise<Step[]> {
  const staying = new Set<string>()
  for (const tag of tagsIn(steps, key)) {
    const named = await namedBy(context, key.package, tag)
    if (named && named.version !== key.version && !withholds(named.review) && !isImmutable(context, tag))
      staying.add(tag)
  }
  return steps.flatMap((step): Step[] => {
    if (!isAbout(step, key)) return [step]
    if (step.kind === 'publish' && step.tags) return [{ ...step, tags: step.tags.filter((tag) => !staying.has(tag)) }]
    return step.kind === 'tag' && staying.has(step.tag) ? [] : [step]
  })
}

/** Returns the tag moves that were postponed until the approval. A tag that by now names a newer usable version is not moved. */
export async function tagMoves(context: AdmissionContext, approved: VersionRecord): Promise<Step[]> {
  const { package: name, version, first, review } = approved
  const steps: Step[] = []
  for (const tag of review?.tags ?? []) {
    const named = await namedBy(context, name, tag)
    const stays =
      named &&
      (named.version === version || isImmutable(context, tag) || (named.first > first && !withholds(named.review)))
    if (!stays) steps.push({ kind: 'tag', package: name, tag, version })
  }
  return steps
}

async function namedBy(
  { metadata, repository }: AdmissionContext,
  name: string,
  tag: string,
): Promise<VersionRecord | undefined> {
  const version = await metadata.tag(repository.scope, name, tag)
  return version === undefined ? undefined : metadata.version(repository.scope, name, version)
}

function isImmutable({ repository }: AdmissionContext, tag: string): boolean {
  return matchesWithExceptions(repository.immutableTags ?? [], tag)
}
