/** The retention of a running primary, with its jobs. */

import { formats } from '../../../formats/index.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { OpenRepositories } from '../repositories/open.js'
import { restorableMs } from '../repositories/store-maintenance.js'
import { Retentions } from './retentions.js'
import { type CountingNode, Uses } from './uses.js'
import type { VictimsParts } from './victims.js'

export interface OpenRetentionsParts
  extends Pick<OpenRepositories, 'openSingle' | 'downloads' | 'downloadWays' | 'registry'> {
  declared: DeclaredState
  storage: Pick<PrimaryStorage, 'pool' | 'state' | 'blobs' | 'clock'>
  nodes: { list(): Promise<CountingNode[]> }
  jobs: Jobs
  releases: { keptIn: NonNullable<VictimsParts['keptIn']> }
}

export function openRetentions(
  { restoreDays }: Pick<PrimarySettings, 'restoreDays'>,
  {
    storage: { pool, state, blobs, clock },
    declared,
    openSingle,
    downloads,
    downloadWays,
    registry,
    nodes,
    jobs,
    releases,
  }: OpenRetentionsParts,
): Retentions {
  const { nowMs } = clock
  const uses = new Uses({ pool, downloads, downloadWays, nodes: () => nodes.list(), nowMs })
  const restoreMs = restorableMs(restoreDays)
  const retentions = new Retentions({
    pool,
    declared,
    metadata: state,
    blobs,
    formats,
    open: openSingle,
    refuses: (record, version) => registry.members(record).some(({ repository }) => repository.screen?.judge(version)),
    uses,
    keptIn: releases.keptIn,
    restoreDays,
    restoreMs,
    nowMs,
  })
  for (const kind of retentions.jobs()) jobs.define(kind)
  return retentions
}
