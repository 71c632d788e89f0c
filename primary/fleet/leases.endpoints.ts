/** REST endpoints for leases. */

import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import { endpointsOf } from '../../protocol/rest/resources/endpoints.js'
import { leaseResource, type ShownLease } from '../../protocol/rest/resources/lease.js'
import { pageFrom } from '../../protocol/rest/shapes/page.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Leases } from './leases.js'

type Records = Pick<Metadata, 'access' | 'scope'>

export function leaseEndpoints(parts: { leases: Leases; metadata: Records; nowMs: () => number }) {
  const { leases, metadata, nowMs } = parts
  const json = (lease: LeaseRecord) => leaseJson(lease, metadata, nowMs())
  return endpointsOf(leaseResource, {
    create: async ({ body, principal }) => json(await leases.create(body, principal.name)),
    list: async ({ query }) => {
      const order = ({ createdAt, id }: LeaseRecord) => `${createdAt} ${id}`
      const all = leases.list().sort((a, b) => (order(a) < order(b) ? -1 : 1))
      const { items, next } = pageFrom(all, order, query)
      return { items: items.map(json), next }
    },
    get: async ({ params }) => json(leases.get(params.id)),
    renew: async ({ params, body, principal }) => json(await leases.renew(params.id, body.days, principal.name)),
    end: async ({ params, principal }) => json(await leases.end(params.id, principal.name)),
    recover: async ({ params, principal }) => json(await leases.recover(params.id, principal.name)),
    void: async ({ params, body: { names, reason }, principal, note }) => {
      Object.assign(note, { names, reason })
      return json(await leases.void(params.id, { prefix: names.slice(0, -1), reason }, principal.name))
    },
  })
}

function leaseJson(lease: LeaseRecord, metadata: Records, nowMs: number): ShownLease {
  const { id, scope, node, prefixes, createdAt, until, copies = 0, closed, voided = [] } = lease
  return {
    id,
    repository: metadata.scope(scope)?.key ?? null,
    node,
    node_name: metadata.access('node', node)?.name ?? null,
    names: prefixes.map(pattern),
    status: closed ? 'closed' : Date.parse(until) > nowMs ? 'active' : 'ended',
    created_at: createdAt,
    until,
    copies,
    closed_at: closed?.at ?? null,
    closed_by: closed?.by ?? null,
    voided: voided.map(({ prefix, reason, at, by }) => ({ names: pattern(prefix), reason, at, by })),
  }
}

function pattern(prefix: string): string {
  return `${prefix}*`
}
