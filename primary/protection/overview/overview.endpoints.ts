/** REST endpoints for the overview of protection and for the inbox. Both are put together from the entries of features (feature.ts). */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  GUARDS,
  type GuardRow,
  guardList,
  INBOX_KINDS,
  type InboxItem,
  inboxList,
} from '../../../protocol/rest/shapes/protection.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { ProtectionQuestion } from '../../feature.js'

export interface ProtectionOverviewParts {
  metadata: Pick<Metadata, 'repository' | 'repositories'>
  members: (record: RepositoryRecord) => RepositoryMember[]
  protection: {
    guards: (question: ProtectionQuestion) => Promise<GuardRow[]>
    inbox: (principal: Principal) => Promise<InboxItem[]>
  }
}

export function protectionOverviewEndpoints(parts: ProtectionOverviewParts) {
  return [
    endpoint({
      name: 'protection.get',
      method: 'GET',
      path: `${API}/protection`,
      summary: 'Lists the guards: whether each is on, where, what it stopped lately, and what it does not cover',
      access: 'auditor',
      query: z.strictObject({
        repository: z.string().max(128).optional().meta({ description: 'Only this repository and its members' }),
      }),
      reply: guardList,
      handle: async ({ query, principal }) => {
        const rows = await parts.protection.guards(questionOf(parts, principal, query.repository))
        return { items: rows.sort((a, b) => GUARDS.indexOf(a.guard) - GUARDS.indexOf(b.guard)) }
      },
    }),
    endpoint({
      name: 'protection.inbox',
      method: 'GET',
      path: `${API}/protection/inbox`,
      summary: 'Lists what waits for a decision of the caller, the most urgent kind first',
      access: 'authenticated',
      reply: inboxList,
      handle: async ({ principal }) => {
        const items = await parts.protection.inbox(principal)
        return { items: items.sort((a, b) => INBOX_KINDS.indexOf(a.kind) - INBOX_KINDS.indexOf(b.kind)) }
      },
    }),
  ]
}

/** Throws `missing`. */
export function questionOf(
  { metadata, members }: Pick<ProtectionOverviewParts, 'metadata' | 'members'>,
  principal: Principal,
  key?: string,
): ProtectionQuestion {
  if (key === undefined) return { principal, only: undefined, repositories: metadata.repositories() }
  const only = metadata.repository(key)
  if (!only) throw noRepository(key)
  return { principal, only, repositories: [...new Set([only, ...members(only).map(({ record }) => record)])] }
}
