/** The releases that wait for the approval of one principal. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import type { ReleaseContext } from './context.js'
import { withheldIn } from './findings.js'
import { hasApproved } from './history.js'
import { nextStages } from './promotion.js'

export interface AwaitedApproval {
  release: string
  /** The stage that the release is to enter. */
  stage: string
  /** When the release came into the stage before. ISO 8601. */
  since: string
  /** Why versions of the release are withheld, which stops its promotion. */
  withheld: string[]
}

/** Older releases of a stage are not looked at, since nobody is going to promote them any more. */
const NEWEST_PER_STAGE = 50

/** The newest come first. A release that was rolled back in the stage waits for nobody. */
export async function awaitedApprovals(context: ReleaseContext, principal: Principal): Promise<AwaitedApproval[]> {
  const { stages, history, rights } = context
  const awaited: AwaitedApproval[] = []
  for (const stage of stages.all()) {
    const { approvals: needed } = storedConditions(stage)
    if (needed === 0 || stage.after === undefined || !rights.seesStage(principal, stage)) continue
    const stays = (await history.staysIn(stage.after)).filter(({ endedBy }) => endedBy === undefined)
    for (const { entry } of stays.slice(-NEWEST_PER_STAGE)) {
      const release = await history.release(entry.release)
      if (!release || !rights.seesRelease(principal, release)) continue
      const isNext = nextStages(context, release).some((next) => next.stage.id === stage.id)
      const wasThere = release.entries.some(({ id, stage: name }) => id === 'rolled_back' && name === stage.id)
      const approvedBy = rights.approversOf(stage, release)
      if (!isNext || wasThere || approvedBy.length >= needed) continue
      if (rights.whyNoApprover(principal, stage, release) || hasApproved(principal, stage, release)) continue
      awaited.push({
        release: release.name,
        stage: stage.id,
        since: entry.at,
        withheld: await withheldIn(context, release, principal),
      })
    }
  }
  return awaited.sort((a, b) => b.since.localeCompare(a.since))
}
