/** The rows and inbox items of the area Protection that follow from rules, advisories and validators, and the step that starts protection. */

import type { GuardRow } from '../../../protocol/api/shapes/protection.js'
import { feature, type ProtectionQuestion } from '../../feature.js'
import type { RulesInForce } from '../rules/in-force.js'
import { type AdvisoryGuardParts, advisoryGuards } from './advisory-guards.js'
import { type ArrivalGuardParts, arrivalGuards } from './arrival-guards.js'
import { checkProtection, type ProtectionCheckParts } from './checks.js'
import { type InboxParts, protectionInbox } from './inbox.js'
import { type OfflineNodeParts, withOfflineNodes } from './offline-nodes.js'
import { type RuleGuardParts, ruleGuards } from './rule-guards.js'
import { protectionStartEndpoint } from './start.endpoints.js'
import { type StoppedParts, withStopped } from './stopped.js'
import { unreadEndpoint } from './unread.endpoints.js'

type OverviewParts = AdvisoryGuardParts &
  ArrivalGuardParts &
  OfflineNodeParts &
  RuleGuardParts &
  StoppedParts & { rulesInForce: RulesInForce }

const endpoints = [protectionStartEndpoint, unreadEndpoint] as const

export const protectionOverviewFeature = feature<
  OverviewParts & InboxParts & ProtectionCheckParts,
  unknown,
  typeof endpoints
>({
  endpoints,
  checks: (parts) => ({ protection: () => checkProtection(parts) }),
  guards,
  inbox: protectionInbox,
})

async function guards(parts: OverviewParts, { only, repositories }: ProtectionQuestion): Promise<GuardRow[]> {
  const guarded = { repositories, rules: only ? parts.rulesInForce.of(only) : parts.rulesInForce.all() }
  const rows = [
    ...(await advisoryGuards(parts, guarded)),
    ...ruleGuards(parts, guarded),
    ...arrivalGuards(parts, guarded),
  ]
  return withStopped(parts, await withOfflineNodes(parts, rows, repositories), repositories)
}
