/** The counts of stored versions by severity, with their history, for the page Protection, REST and the metrics. */

import { errorFields } from '../../../protocol/process/observe/log.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { tallyRequestsOf } from '../overview/observed.js'
import type { VersionTally } from '../overview/tally.js'
import type { RulesInForce } from '../rules/in-force.js'
import { type CensusParts, isCounted, SeverityCensus } from './census.js'
import { readDays } from './day-table.js'
import { severityEndpoints } from './severities.endpoints.js'

interface SeverityFeatureParts extends ProcessParts, Pick<CensusParts, 'formats' | 'advisories' | 'inventory'> {
  storage: PrimaryStorage
  versionTally: VersionTally
  rulesInForce: RulesInForce
}

/** The history gets its days also if nobody looks. */
const COUNT_MS = 600_000

function open(parts: SeverityFeatureParts): { severityCensus: SeverityCensus } {
  const { storage, formats, advisories, inventory, versionTally, rulesInForce, nowMs, life, log } = parts
  const { pool, state: metadata } = storage
  const severityCensus = new SeverityCensus({
    pool,
    metadata,
    formats,
    advisories,
    inventory,
    storedVersions: () =>
      versionTally.exactly(tallyRequestsOf({ repositories: metadata.repositories(), rules: rulesInForce.all() })),
    nowMs,
    ending: life.ending,
    onFault: (error) => log.warn(errorFields(error), 'the versions were not counted by severity'),
  })
  life.onClose(() => severityCensus.close())
  life.regularly(() => severityCensus.renew(), COUNT_MS, 'the versions were not counted by severity')
  return { severityCensus }
}

export const severitiesFeature = feature({
  open,
  endpoints: [severityEndpoints],
  observe: ({ severityCensus, storage }, metrics) =>
    metrics.auditorsGauge(
      'cairn_versions_by_severity',
      'Stored versions by the worst advisory about them or their contents, and those that were not examined.',
      async () => {
        await severityCensus.renewBriefly()
        const scopes = storage.state.repositories().flatMap((record) => (isCounted(record) ? record.scope : []))
        const [last] = await readDays(storage.pool, scopes, 1)
        return Object.entries(last?.counts ?? {}).map(([severity, value]) => ({ labels: { severity }, value }))
      },
    ),
  state: {
    tables: {
      severity_version: { is: 'derived', repository: 'deleted' },
      severity_day: { is: 'lost', as: 'the history of the counts by severity', repository: 'deleted' },
    },
  },
})
