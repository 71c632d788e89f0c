/**
 * Nothing enters the repositories of a sealed stage, except by a promotion or a rollback. The primary's ledger decides that, so it holds
 * for every route, import, restore and lease. Versions can still be deleted, yanked or deprecated there, since that brings nothing in.
 */

import type { Step } from '../../contract/records/changes.js'
import { isIndexSet } from '../../contract/records/packages.js'
import type { StageRecord } from '../../contract/records/releases.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { rowKey } from '../../contract/records/rows.js'
import { RegistryError } from '../../runtime/errors.js'
import type { ChangeBatch } from './batch.js'
import type { Proposal } from './ledger.js'
import type { Metadata } from './metadata.js'
import { isMark } from './review-mark.js'

type StageRecords = Pick<Metadata, 'accessAll'>
type NamedRepository = Pick<RepositoryRecord, 'key' | 'type'>

/** The seal goes by the key, which is what clients use, so a repository that is deleted and created again is still sealed. */
export function sealedStageOf({ key, type }: NamedRepository, metadata: StageRecords): StageRecord | undefined {
  if (type !== 'local') return undefined
  return metadata.accessAll('stage').find(({ sealed, repositories }) => sealed && repositories.includes(key))
}

/** Throws `forbidden` for a repository of a sealed stage. This spares work that the ledger would refuse in the end, such as an upload. */
export function refuseSealed(repository: NamedRepository, metadata: StageRecords): void {
  const stage = sealedStageOf(repository, metadata)
  if (stage) throw sealedError(repository, stage)
}

/** Throws `forbidden` if the proposal would bring something into a sealed stage. */
export async function refuseIfSealed(
  proposal: Proposal,
  repository: RepositoryRecord,
  metadata: StageRecords,
  batch: Pick<ChangeBatch, 'before'>,
): Promise<void> {
  const stage = proposal.isOfRelease ? undefined : sealedStageOf(repository, metadata)
  if (!stage) return
  for (const step of proposal.steps) if (await bringsIn(step, proposal, batch)) throw sealedError(repository, stage)
}

async function bringsIn(step: Step, proposal: Proposal, batch: Pick<ChangeBatch, 'before'>): Promise<boolean> {
  switch (step.kind) {
    case 'access':
    case 'remove':
      return false
    case 'publish':
      // A rejection returns a quarantined version to the files that it had.
      return !isIndexSet(step.manifest.package) && step.note?.outcome !== 'rejected'
    case 'add':
      return !isIndexSet(step.package) && (step.note?.outcome === 'released' || !step.files.every(isMark))
    case 'withdraw':
      // The approval of a version that was published and quarantined before the stage was sealed.
      return step.note?.outcome === 'released'
    case 'amend':
      // Clients can change only marks and properties, but an import writes the whole entry of the index.
      return proposal.imported !== undefined
    case 'tag':
      return step.version !== null && !(await leavesRemovedVersion(step, proposal, batch))
    default:
      return true
  }
}

/** Whether the tag names a version that the proposal removes, as npm's `latest` may. It then moves to a version that stays. */
async function leavesRemovedVersion(
  { package: name, tag }: { package: string; tag: string },
  { scope, steps }: Proposal,
  batch: Pick<ChangeBatch, 'before'>,
): Promise<boolean> {
  const present = await batch.before(rowKey('tag', scope, name, tag))
  return steps.some((step) => step.kind === 'remove' && step.package === name && step.version === present?.version)
}

/** The status is not 409, which several clients take for "published already" and skip without an error. */
function sealedError({ key }: NamedRepository, { id }: StageRecord): RegistryError {
  return new RegistryError(
    'forbidden',
    `${key} belongs to the sealed stage ${id}, so versions enter it only by promotion. Publish in the first stage, and then run: cairn release promote PACKAGE@VERSION --to ${id}`,
    { code: 'stage_sealed' },
  )
}
