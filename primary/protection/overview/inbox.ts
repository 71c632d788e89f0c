/** The items of the inbox that come from advisories, safeguards and the quarantine. Each is shown only to those who can act on it. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { InboxItem } from '../../../protocol/rest/shapes/protection.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type ReviewQueueParts, reviewQueue } from '../../packages/admission/review-queue.js'
import { exceptFor } from '../rules/rule-rows.js'
import type { WhoUses } from '../who-uses/open.js'
import { counted, repositoryPage, SAFEGUARDS_PAGE } from './guard-row.js'
import { malwareItems } from './malware-items.js'

export type InboxParts = ReviewQueueParts & {
  gate: Gate
  metadata: Pick<Metadata, 'access'>
  whoUses: Pick<WhoUses, 'malwareInUse'>
}

const MOST_QUARANTINED = 50

export async function protectionInbox(parts: InboxParts, principal: Principal): Promise<InboxItem[]> {
  const quarantined = await quarantineItems(parts, principal)
  if (!parts.gate.mayAudit(principal)) return quarantined
  return [...(await malwareItems(parts.whoUses, principal)), ...emergencyStopItems(parts), ...quarantined]
}

function emergencyStopItems({ metadata }: InboxParts): InboxItem[] {
  const { frozenAt, exceptions = [] } = metadata.access('safeguards', 'registry') ?? {}
  if (frozenAt === undefined) return []
  const text = `The emergency stop is still on: nobody gets what other registries published after ${frozenAt.slice(0, 16).replace('T', ' ')} UTC${exceptFor(exceptions)}.`
  // The record has the time that the administrator chose, and not the time of that choice.
  return [{ kind: 'emergency_stop', text, since: null, page: SAFEGUARDS_PAGE }]
}

async function quarantineItems(parts: InboxParts, principal: Principal): Promise<InboxItem[]> {
  const { items, repositories } = await reviewQueue(parts, principal, { limit: MOST_QUARANTINED })
  return repositories.map(({ key, total: count }) => {
    const own = items.filter(({ repository }) => repository === key)
    const [only] = count === 1 ? own : []
    return {
      kind: 'quarantine',
      text: `${only ? `${only.label} waits` : `${counted(count, 'version')} ${count === 1 ? 'waits' : 'wait'}`} for a review in ${key}.`,
      since: own.length === count ? (own.map(({ since }) => since).sort()[0] ?? null) : null,
      page: repositoryPage(key, 'quarantine'),
    }
  })
}
