/** The ways in which versions reach the clients of a stage without meeting its conditions. */

import type { StageRecord } from '../../../protocol/contract/records/releases.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { hasConditions } from '../../../protocol/rest/resources/stage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Stages } from './stages.js'

export interface StageGapParts {
  metadata: Pick<Metadata, 'repositories'>
  stages: Pick<Stages, 'get' | 'repositoriesOf'>
  /** The local and remote repositories that a virtual one serves, at any depth. */
  membersOf: (virtual: RepositoryRecord) => RepositoryRecord[]
  /** Whether a sentence may name the repository. */
  sees: (repository: RepositoryRecord) => boolean
}

/** One sentence for each way. A stage that is not sealed and has no conditions promises nothing, so it has no gaps. */
export function gapsOfStage(parts: StageGapParts, stage: StageRecord): string[] {
  if (!stage.sealed && !hasConditions(stage)) return []
  if (stage.after === undefined) return [`${stage.id} is a first stage, so its conditions are never checked`]
  const direct = `${stage.id} is not sealed, so whoever may promote to it can also publish there directly, past its conditions`
  return [
    ...(stage.sealed ? [] : [direct]),
    ...shortcuts(parts, stage),
    ...replacements(parts, stage),
    ...mixtures(parts, stage),
  ]
}

/** A release can be created in any stage, so an open stage in the middle is a way around the ones before it. */
function shortcuts({ stages }: StageGapParts, stage: StageRecord): string[] {
  const found: string[] = []
  for (let one = stages.get(stage.after ?? stage.id); one.after !== undefined; one = stages.get(one.after))
    if (!one.sealed)
      found.push(
        `${one.id} is not sealed, so a version that is published there can reach ${stage.id} without having been promoted from ${one.after}`,
      )
  return found
}

/** Clients go by keys, so they use a repository that was created under the key of a deleted one. */
function replacements({ metadata, stages, sees }: StageGapParts, stage: StageRecord): string[] {
  const own = new Set(stages.repositoriesOf(stage).map(({ key }) => key))
  return metadata
    .repositories()
    .filter((record) => stage.repositories.includes(record.key) && !own.has(record.key) && sees(record))
    .map(({ key }) => `${key} was deleted and created again, and the new repository does not belong to ${stage.id}`)
}

/** Virtual repositories that serve the stage together with versions that never entered it. */
function mixtures({ metadata, stages, membersOf, sees }: StageGapParts, stage: StageRecord): string[] {
  const own = new Set(stages.repositoriesOf(stage).map(({ key }) => key))
  return metadata
    .repositories()
    .filter((record) => record.type === 'virtual' && !record.snapshot && sees(record))
    .flatMap((virtual) => {
      const members = membersOf(virtual).filter(sees)
      const member = members.find(({ key }) => own.has(key))
      const others = members.filter(({ key }) => !own.has(key)).map(({ key }) => key)
      if (!member || others.length === 0) return []
      return `${virtual.key} serves ${member.key} together with ${others.join(', ')}, whose versions need not meet the conditions of ${stage.id}`
    })
}
