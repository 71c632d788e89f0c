/** Finds the promotion that a rollback takes back, and plans that for each of its repositories. Nothing is committed here. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ReleaseContext } from './context.js'
import type { LoggedEntry, Release, StageStay } from './history.js'
import { pathsOf } from './rights.js'
import { planRollback, type RollbackPlan, readPromotion } from './rollback-plan.js'

export interface PreparedRollback {
  release: Release
  promotion: LoggedEntry
  plans: RollbackPlan[]
  /** One sentence for each thing that is not restored to its earlier state, with the reason. */
  remarks: string[]
}

/** `name`: the release's name. Default: the release that was promoted to the stage last. */
export async function prepareRollback(
  context: ReleaseContext,
  stage: StageRecord,
  name: string | undefined,
  principal: Principal,
): Promise<PreparedRollback> {
  const { history, rights } = context
  const stays = await history.staysIn(stage.id)
  const present = stays.flatMap(({ entry, endedBy }) => (endedBy === undefined ? [entry] : []))
  const promotion = present.findLast(({ id, release }) => id === 'promoted' && (name ?? release) === release)
  const release = promotion && (await history.release(promotion.release))
  if (!promotion || !release || !rights.seesRelease(principal, release)) {
    const sentence =
      name === undefined
        ? `${stage.id} has no promotion to take back`
        : `${stage.id} has no promotion of ${name} to take back`
    throw new RegistryError('conflict', `${sentence}, as far as you may see`, { code: 'nothing_to_roll_back' })
  }
  const targets = context.openScopes(promotion)
  for (const { record } of targets)
    rights.require(principal, 'delete', record, pathsOf(release.versions, record.format))
  const gone = removedRepositories(context, stage, promotion)
  const undone = withLeftovers(promotion, stays)
  const oldest = undone.at(-1) ?? promotion
  const others = present.filter((entry) => entry !== promotion && entry.number > oldest.number)
  const needed = (await Promise.all(others.map((entry) => history.release(entry.release)))).flatMap(
    (one) => one?.versions ?? [],
  )
  const promotions = await Promise.all(undone.map((entry) => readPromotion(history, entry)))
  const plans = await Promise.all(
    targets.map((target) => {
      const own = needed.filter(({ format }) => format === target.format.name)
      return planRollback({ target, promotions, needed: own.flatMap(recordsOf) })
    }),
  )
  for (const { target, removedPaths } of plans) rights.require(principal, 'delete', target.record, removedPaths)
  return { release, promotion, plans, remarks: [...gone, ...plans.flatMap(({ remarks }) => remarks)] }
}

/**
 * Returns remarks about the deleted repositories of a promotion. Throws `conflict` if one still belongs to the stage, because it may be
 * restored.
 */
function removedRepositories(
  { metadata, stages }: ReleaseContext,
  stage: StageRecord,
  { release, scopes }: LoggedEntry,
): string[] {
  const formats = Object.entries(scopes).flatMap(([format, scope]) => (metadata.scope(scope) ? [] : format))
  if (formats.length > 0 && stages.repositoriesOf(stage).length < stage.repositories.length)
    throw new RegistryError(
      'conflict',
      `Only a part of ${release} can be taken back, because the ${formats.join(' and the ')} repository of ${stage.id} was removed: restore it, or name the repositories of the stage anew`,
      { code: 'repository_removed' },
    )
  return formats.map(
    (format) =>
      `Nothing is taken back in the ${format} repository that ${release} was promoted to, because it was removed`,
  )
}

/**
 * Returns the promotion, and the earlier ones that were rolled back while it was in the stage, newest first. Those rollbacks had to leave
 * the records that it needed, and could not restore the tags that it had moved.
 */
function withLeftovers(promotion: LoggedEntry, stays: readonly StageStay[]): LoggedEntry[] {
  const found = [promotion]
  let oldest = promotion.number
  for (const { entry, endedBy = 0 } of stays.toReversed())
    if (entry.number < oldest && endedBy > oldest) {
      found.push(entry)
      oldest = entry.number
    }
  return found
}
