/** The steps by which a move removes versions from its source. They remove no file that the move does not bring to the target. */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { changedFiles } from '../../../protocol/registry/access/denied-files.js'
import { retainable } from '../../../protocol/registry/retention/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { refuseIfImmutable } from '../../packages/repositories/artifacts.endpoints.js'
import type { ReleaseContext } from './context.js'
import { groupBy, type RepositoryChange } from './package-change.js'
import type { StageRepository } from './stage-repository.js'
import { pathsIn, type TransferredVersion } from './transfer-contents.js'

/** Throws unless the principal may delete all those files. The steps are refused if a package has changed since it was read. */
export async function planRemoval(
  { metadata, rights }: ReleaseContext,
  source: StageRepository,
  versions: readonly TransferredVersion[],
  principal: Principal,
): Promise<RepositoryChange> {
  const { key, scope } = source.record
  const packages = groupBy(versions, ({ record }) => record.package)
  const steps: Step[] = []
  for (const [name, own] of packages) {
    const found = await retainable(source.format, source.recorded, name)
    const removals = await found?.removal(new Set(own.map(({ record }) => record.version)))
    for (const { record } of own) {
      if (!removals?.has(record.version))
        throw new RegistryError(
          'conflict',
          `${labelOf(record)} cannot be removed from ${key} by itself. Copy it instead`,
        )
      await refuseIfImmutable(source.record, metadata, record)
    }
    steps.push(...[...(removals?.values() ?? [])].flat())
  }
  const removed = (await changedFiles(steps, scope, metadata)).map(({ path }) => path)
  rights.require(principal, 'delete', source.record, removed)
  const copied = new Set(pathsIn(versions.flatMap(({ leaving }) => leaving)))
  const lost = removed.find((path) => !copied.has(path))
  if (lost !== undefined)
    throw new RegistryError(
      'conflict',
      `The move would remove ${lost} from ${key} without bringing it along. Copy instead`,
    )
  return { target: source, steps, locks: [...packages.values()].flatMap(([first]) => first?.lock ?? []) }
}
