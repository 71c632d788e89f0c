/** What stages add to the area Protection: their row in the overview, and the approvals that wait in the inbox. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { hasConditions } from '../../../protocol/rest/resources/stage.js'
import type { GuardRow, InboxItem } from '../../../protocol/rest/shapes/protection.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { ProtectionQuestion } from '../../feature.js'
import { refusedBy, type StoppedParts } from '../../protection/overview/stopped.js'
import type { OpenReleases } from './open.js'

interface StageGuardParts {
  storage: { state: Pick<Metadata, 'accessAll'> }
  releases: OpenReleases
  refusals: StoppedParts['refusals']
}

export async function stageGuards(
  { storage, releases, refusals }: StageGuardParts,
  { principal, repositories }: ProtectionQuestion,
): Promise<GuardRow[]> {
  const keys = new Set(repositories.map(({ key }) => key))
  const stages = storage.state.accessAll('stage').filter((stage) => stage.repositories.some((key) => keys.has(key)))
  const guarded = stages.filter(hasConditions)
  const context = stages.length > 0 ? (await releases.load()).context : undefined
  const gaps = stages.flatMap((stage) =>
    (context?.gapsOf(stage, principal) ?? []).map((reason) => ({
      reason: `${reason}.`,
      page: `/admin/stages/${encodeURIComponent(stage.id)}`,
    })),
  )
  const names = someOf(guarded.map(({ id }) => id).sort())
  return [
    {
      guard: 'stages',
      title: 'Stages',
      page: '/admin/stages',
      state: guarded.length > 0 ? 'on' : 'off',
      summary: guarded.length > 0 ? `A release must meet conditions to enter ${names}.` : 'No stage has conditions.',
      repositories: guarded.flatMap((stage) => stage.repositories.filter((key) => keys.has(key))).sort(),
      stopped: await refusedBy(refusals, 'stage', repositories),
      gaps,
    },
  ]
}

export async function approvalItems({ releases }: StageGuardParts, principal: Principal): Promise<InboxItem[]> {
  const awaited = await releases.awaitingApproval(principal)
  return awaited.map(({ release, stage, since, withheld: [reason] }) => ({
    kind: 'approval',
    text:
      reason === undefined
        ? `The release ${release} waits for your approval to enter ${stage}.`
        : `The release ${release} cannot enter ${stage} even with your approval: ${reason.replace(/\.$/, '')}.`,
    since,
    page: `/admin/releases/${encodeURIComponent(release)}`,
  }))
}
