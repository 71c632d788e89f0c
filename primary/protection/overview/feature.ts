/** The rows and inbox items of the area Protection that follow from rules, advisories and validators, and the step that starts protection. */

import type { Format } from '../../../protocol/format/format.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import { feature, type ProcessParts, type ProtectionQuestion } from '../../feature.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { RulesInForce } from '../rules/in-force.js'
import { type AdvisoryGuardParts, advisoryGuards } from './advisory-guards.js'
import { type ArrivalGuardParts, arrivalGuards } from './arrival-guards.js'
import { checkProtection, type ProtectionCheckParts } from './checks.js'
import { type InboxParts, protectionInbox } from './inbox.js'
import { type ObservedParts, withObserved } from './observed.js'
import { type OfflineNodeParts, withOfflineNodes } from './offline-nodes.js'
import { type RuleGuardParts, ruleGuards } from './rule-guards.js'
import { type ScannerDatabaseParts, withOutdatedDatabases } from './scanner-databases.js'
import { protectionStartEndpoint } from './start.endpoints.js'
import { type StoppedParts, withStopped } from './stopped.js'
import { VersionTally } from './tally.js'
import { unreadEndpoint } from './unread.endpoints.js'

type OverviewParts = AdvisoryGuardParts &
  ArrivalGuardParts &
  ObservedParts &
  OfflineNodeParts &
  RuleGuardParts &
  ScannerDatabaseParts &
  StoppedParts & { rulesInForce: RulesInForce; storage: PrimaryStorage }

interface TallyFeatureParts extends ProcessParts, Pick<OpenRepositories, 'registry'> {
  storage: PrimaryStorage
  formats: readonly Format[]
}

const endpoints = [protectionStartEndpoint, unreadEndpoint] as const

export const protectionOverviewFeature = feature<
  Omit<OverviewParts, 'versionTally'> & InboxParts & ProtectionCheckParts & TallyFeatureParts,
  { versionTally: VersionTally },
  typeof endpoints
>({
  open: (parts) => ({ versionTally: openTally(parts) }),
  endpoints,
  checks: (parts) => ({ protection: () => checkProtection(parts) }),
  guards,
  inbox: protectionInbox,
  state: {
    tables: {
      package_tally: { is: 'derived', repository: 'deleted' },
      package_tally_position: { is: 'derived', repository: 'deleted' },
    },
  },
})

function openTally({ storage: { pool, state }, formats, registry, life, log }: TallyFeatureParts): VersionTally {
  const tally = new VersionTally({
    pool,
    metadata: state,
    formats,
    recorded: (record) => registry.recorded(record),
    ending: life.ending,
    onFault: (error) => log.warn(errorFields(error), 'the stored versions were not counted'),
  })
  life.onClose(() => tally.close())
  return tally
}

async function guards(parts: OverviewParts, { only, repositories }: ProtectionQuestion): Promise<GuardRow[]> {
  const guarded = { repositories, rules: only ? parts.rulesInForce.of(only) : parts.rulesInForce.all() }
  const rows = [
    ...(await advisoryGuards(parts, guarded)),
    ...ruleGuards(parts, guarded),
    ...arrivalGuards(parts, guarded),
  ]
  const whole = only ? { repositories: parts.storage.state.repositories(), rules: parts.rulesInForce.all() } : guarded
  const observed = await withOutdatedDatabases(parts, await withObserved(parts, rows, guarded, whole), repositories)
  return withStopped(parts, await withOfflineNodes(parts, observed, repositories), repositories)
}
