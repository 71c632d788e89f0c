/** Retention in a worker, which judges the packages. The primary knows the nodes, the releases and the newest downloads, and it deletes. */
import { keyText, type VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { JobData } from '../../jobs/job.js'
import { jobTask } from '../../jobs/workers/job-task.js'
import { type LedgerAsks, ledgerOf } from '../../jobs/workers/ledger-calls.js'
import { DownloadWays } from '../repositories/download-ways.js'
import type { CachedFilesParts } from './cached-files.js'
import { RetentionRun } from './run.js'
import { type CountingNode, Uses } from './uses.js'
import type { VictimsParts } from './victims.js'

export interface RetentionAsks extends LedgerAsks, Pick<CachedFilesParts, 'deleteExpired'> {
  nodes(): Promise<CountingNode[]>
  flushDownloads(): Promise<void>
  /** The versions that releases need, by `keyText`. */
  keptIn(repository: RepositoryRecord): Promise<ReadonlySet<string>>
  /** Whether the primary has all lists of advisories. */
  hasAdvisories(): boolean
}

export const retentionTask = jobTask<{ only: string | undefined; restoreMs: number }, JobData, RetentionAsks>({
  name: 'retention',
  run: async ({ only, restoreMs }, job, { pool, metadata, formats, registry, lists, open, nowMs, primary }) => {
    // Without a list that clients are refused by, blocked versions would displace the last usable ones.
    if (lists.behind > 0 && (await primary.hasAdvisories()))
      throw new RegistryError('unavailable', 'The worker could not read a list of advisories')
    const writing = { ledger: ledgerOf(primary), restoreMs }
    const downloadWays = new DownloadWays(pool, metadata)
    const uses = new Uses({
      pool,
      downloadWays,
      downloads: { flush: primary.flushDownloads },
      nodes: primary.nodes,
      nowMs,
    })
    /** The answer for a repository stays until the configuration changes. */
    let kept: { basis: string; versions: Promise<ReadonlySet<string>> } | undefined
    const keptIn = (record: RepositoryRecord): Promise<ReadonlySet<string>> => {
      const basis = `${record.scope} ${metadata.configured}`
      if (kept?.basis !== basis) kept = { basis, versions: primary.keptIn(record) }
      return kept.versions
    }
    const run = new RetentionRun({
      ...{ pool, metadata, formats, uses, restoreMs, nowMs, ...protectedBy(registry, keptIn) },
      open: (record) => open(record, writing),
      deleteExpired: primary.deleteExpired,
    })
    return run.apply(only, job)
  },
})

/** How rules, advisories and releases bear on retention. The job and its preview must agree on that. */
export function protectedBy(
  registry: Pick<Registry, 'members'>,
  keptIn: RetentionAsks['keptIn'],
): Required<Pick<VictimsParts, 'refuses' | 'keptIn'>> {
  return {
    refuses: (record, version) => registry.members(record).some(({ repository }) => repository.screen?.judge(version)),
    keptIn: async (record) => {
      const kept = await keptIn(record)
      return (version: VersionKey) => kept.has(keyText(version))
    },
  }
}
