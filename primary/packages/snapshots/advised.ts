/** Finds the versions of a repository that advisories block at the moment. */

import type { FrozenRefusals } from '../../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import type { ReasonSource } from '../../../protocol/format/reason.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { ScreenedRepository } from '../../../protocol/registry/kinds/screened/screened.js'
import { usableVersions } from '../../../protocol/registry/kinds/usable.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface AdvisedParts {
  metadata: Pick<Metadata, 'allVersions' | 'names'>
  advisor: ReasonSource
  grammar: Grammar
  nowMs: () => number
}

/** `recorded`: the repository without its rules. No upstream is asked. */
export async function advisedVersions(
  recorded: SingleRepository,
  { metadata, advisor, grammar, nowMs }: AdvisedParts,
): Promise<NonNullable<FrozenRefusals['advised']>> {
  const blocked = new Map<string, Set<string>>()
  // Judges get versions under the names that rules are written for, and the snapshot's judge will get the same ones.
  const noting: ReasonSource = {
    digest: advisor.digest,
    about: (name) => {
      const judge = advisor.about(name)
      if (!judge) return undefined
      return (judged, atMs) => {
        if (judge(judged, atMs)) blocked.set(name, (blocked.get(name) ?? new Set<string>()).add(judged.version))
        return undefined
      }
    },
  }
  const screened = new ScreenedRepository(recorded.held(), noting, grammar, nowMs)
  const { scope, type } = recorded.record
  for await (const version of metadata.allVersions(scope)) screened.screen?.judge(version)
  if (type === 'remote')
    for await (const name of metadata.names(scope))
      if (screened.screen?.concerns(name)) await usableVersions(screened, name, ['forbidden', 'unavailable'])
  return [...blocked].map(([name, versions]) => [name, [...versions]])
}
