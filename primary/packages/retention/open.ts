/** The retention of a running primary, with its jobs. */

import { formats } from '../../../formats/index.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { Jobs } from '../../jobs/jobs.js'
import { runForJob } from '../../jobs/workers/job-task.js'
import { ledgerAnswers } from '../../jobs/workers/ledger-calls.js'
import type { Workers } from '../../jobs/workers/workers.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { OpenRepositories } from '../repositories/open.js'
import { restorableMs } from '../repositories/store-maintenance.js'
import { deleteExpired } from './cached-files.js'
import { Retentions } from './retentions.js'
import { protectedBy, type RetentionAsks, retentionTask } from './task.js'
import { type CountingNode, Uses } from './uses.js'

export interface OpenRetentionsParts
  extends Pick<OpenRepositories, 'openSingle' | 'downloads' | 'downloadWays' | 'registry'> {
  declared: DeclaredState
  storage: Pick<PrimaryStorage, 'pool' | 'state' | 'blobs' | 'clock'>
  admission: Ledger
  knownAdvisories: { lists: AdvisoryLists }
  nodes: { list(): Promise<CountingNode[]> }
  jobs: Jobs
  workers: Pick<Workers, 'run'>
  releases: Pick<RetentionAsks, 'keptIn'>
}

export function openRetentions(
  { restoreDays }: Pick<PrimarySettings, 'restoreDays'>,
  parts: OpenRetentionsParts,
): Retentions {
  const { declared, downloads, downloadWays, registry, nodes, jobs, workers, releases } = parts
  const { pool, state: metadata, blobs, clock } = parts.storage
  const { nowMs } = clock
  const restoreMs = restorableMs(restoreDays)
  const shared = { pool, declared, metadata, blobs, restoreMs, nowMs }
  const answers: RetentionAsks = {
    ...ledgerAnswers(parts.admission),
    deleteExpired: (scope, files) => deleteExpired(shared, scope, files),
    nodes: async () => (await nodes.list()).map(countingPartOf),
    flushDownloads: () => downloads.flush(),
    keptIn: releases.keptIn,
    hasAdvisories: () => parts.knownAdvisories.lists.behind === 0,
  }
  const retentions = new Retentions({
    ...shared,
    ...protectedBy(registry, releases.keptIn),
    formats,
    open: parts.openSingle,
    uses: new Uses({ pool, downloads, downloadWays, nodes: answers.nodes, nowMs }),
    deleteExpired: answers.deleteExpired,
    restoreDays,
    applyRules: (only, job) => runForJob(workers, retentionTask, { input: { only, restoreMs }, job, answers }),
  })
  for (const kind of retentions.jobs()) jobs.define(kind)
  return retentions
}

function countingPartOf({ name, state, replacedBy, repositories, heardAt, heartbeat }: CountingNode): CountingNode {
  const reported = heartbeat && { hasMoreDownloads: heartbeat.hasMoreDownloads }
  return { name, state, replacedBy, repositories, heardAt, heartbeat: reported }
}
