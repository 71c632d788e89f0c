/**
 * Decides which entries a listing must have, in ecosystems where each entry costs a request (`DocumentSource.needsEntry`). A version that is
 * cached needs its entry for the console, for SBOMs and for the comparison of checksums. All versions need theirs if a rule judges by what
 * only the entry tells, because clients must not see a version that they would then be refused, and if an older node depends on them.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import { namesPackage } from '../../../protocol/registry/rules/minimum-age.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface NeededEntriesParts {
  metadata: Pick<Metadata, 'file' | 'repositories'>
  /** Whether quarantine or validators judge the files of a package. Default: never. */
  isJudged?: (repository: RepositoryRecord, name: string) => boolean
  /** Whether a node that is in use has a lower capability. Default: none has. */
  hasNodeBefore?: (capability: number) => Promise<boolean>
}

const ON_DEMAND_SINCE = 6

/** The result serves one check of the package. */
export function neededEntries(
  { metadata, isJudged, hasNodeBefore }: NeededEntriesParts,
  repository: RepositoryRecord,
  name: string,
  grammar: Grammar = {},
): (path: string) => Promise<boolean> {
  const mayRule = ({ scope, type, format }: RepositoryRecord) =>
    scope === repository.scope || (type === 'virtual' && format === repository.format)
  const judgesEntries = ({ rules }: RepositoryRecord) =>
    rules?.blocked.some((block) => (block.licence ?? block.digest) && namesPackage(block.name ?? '*', name, grammar))
  const areAllNeeded = async () =>
    isJudged?.(repository, name) ||
    metadata.repositories().filter(mayRule).some(judgesEntries) ||
    hasNodeBefore?.(ON_DEMAND_SINCE)
  let all: Promise<boolean | undefined> | undefined
  return async (path) => {
    all ??= areAllNeeded()
    return (await all) || (await metadata.file(repository.scope, path)) !== undefined
  }
}
