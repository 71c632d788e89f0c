/** Decides whether a release may enter a stage, and with which steps. Nothing is committed here. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import { rowKey } from '../../../protocol/contract/records/rows.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { CheckedVersion } from './checked.js'
import { sourceVersion } from './contents.js'
import type { ReleaseContext } from './context.js'
import { type LoggedEntry, placesOf, type Release } from './history.js'
import { fixedEntries } from './index-entries.js'
import { type PromotionPlan, planPromotion } from './promotion-plan.js'
import { TargetAdmission } from './target-admission.js'

export interface PromotionParts {
  admission: Pick<Admission, 'contextOf'>
  validations: ParallelQueue
}

/** The stages that the release can enter next, each with the entry by which it came into the stage before. */
export function nextStages({ stages }: ReleaseContext, release: Release): { stage: StageRecord; from: LoggedEntry }[] {
  const places = placesOf(release)
  return places.flatMap((from) =>
    stages
      .following(from.stage)
      .filter(({ id }) => !places.some(({ stage }) => stage === id))
      .map((stage) => ({ stage, from })),
  )
}

/** The stage with this name, or else the only one that can come next. */
export function chosenStage(
  context: ReleaseContext,
  release: Release,
  name: string | undefined,
  principal: Principal,
): StageRecord {
  if (name !== undefined) return context.stage(name, principal)
  const next = nextStages(context, release).map(({ stage }) => stage)
  const [only, ...others] = next.filter((stage) => context.rights.seesStage(principal, stage))
  if (!only) throw new RegistryError('conflict', `There is no further stage for ${release.name} that you may see`)
  if (others.length === 0) return only
  throw new RegistryError('invalid', `Name the stage: ${[only, ...others].map(({ id }) => id).join(' or ')}`)
}

/** The entry by which the release came into the stage before this one. Throws `conflict` if it is not there. */
export function sourceOf(release: Release, { id, after }: StageRecord): LoggedEntry {
  const from = placesOf(release).find(({ stage }) => stage === after)
  if (from) return from
  const sentence =
    after === undefined
      ? `${id} is a first stage, so nothing is promoted to it`
      : `${release.name} must be in ${after} before it can enter ${id}`
  throw new RegistryError('conflict', sentence, { code: 'stage_skipped' })
}

/** Reads the versions of a release in the stage that it comes from. `problems`: sentences. */
export async function readSources(
  context: ReleaseContext,
  release: Release,
  from: LoggedEntry,
  stage: StageRecord,
): Promise<{ versions: CheckedVersion[]; problems: string[] }> {
  const [sources, targets] = [context.openScopes(from), context.open(context.repositoriesFor(release, stage))]
  const problems: string[] = []
  // A rescue loses the contents that were recorded in repositories which no node replicated.
  if (release.versions.length < release.entries[0].versions)
    problems.push(`A part of the contents of ${release.name} is lost`)
  const entries = await fixedEntries(context.history, release, from)
  const read = release.versions.map(async (released) => {
    const [source, target] = [sources, targets].map((all) => all.find(({ format }) => format.name === released.format))
    if (!target) problems.push(`The stage ${stage.id} has no ${released.format} repository`)
    if (source) return [{ ...(await sourceVersion(source, released, entries)), source, target }]
    problems.push(`The ${released.format} repository of ${from.stage} was removed`)
    return []
  })
  const versions = (await Promise.all(read)).flat()
  return { versions, problems: [...problems, ...versions.flatMap((version) => version.problems)] }
}

/** Throws unless the principal may read all files where they are, and publish them where they go. */
export function requirePromoter(
  { rights }: ReleaseContext,
  versions: readonly CheckedVersion[],
  principal: Principal,
): void {
  for (const { source, target, records } of versions) {
    const paths = records.flatMap(({ record }) => recordedFiles(record).map(({ path }) => path))
    rights.require(principal, 'read', source.record, paths)
    if (target) rights.require(principal, 'write', target.record, paths)
  }
}

/** One plan for each repository of the stage that gets something. */
export async function planAll(
  { history }: ReleaseContext,
  { admission, validations }: PromotionParts,
  { entries: [created], versions: released }: Release,
  versions: readonly CheckedVersion[],
  by: string,
): Promise<PromotionPlan[]> {
  const notesKey = (format: string, name: string) => rowKey('package', created.scopes[format] ?? '', name)
  const keys = released.flatMap((version) => recordsOf(version).map((one) => notesKey(version.format, one.package)))
  const past = await history.rowsAt(created, [...new Map(keys.map((key) => [key.text, key])).values()], created.number)
  const targets = new Set(versions.flatMap(({ target }) => target ?? []))
  return Promise.all(
    [...targets].map((target) => {
      const records = versions.flatMap((version) => (version.target === target ? version.records : []))
      const context = admission.contextOf(target.record)
      const notesOf = (name: string) => past(notesKey(target.format.name, name))?.meta ?? ''
      const judge = new TargetAdmission({ context, records, notesOf, by, validations })
      return planPromotion({
        target,
        admission: context,
        records,
        notesOf,
        objections: (...asked) => judge.objections(...asked),
      })
    }),
  )
}
