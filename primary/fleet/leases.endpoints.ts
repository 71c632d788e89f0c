/**
 * Leases: the exclusive right of a node to publish packages with certain names while it is cut off. Only system administrators
 * can change them.
 */
import { z } from 'zod'
import { type ApiEndpoint, endpoint } from '../../protocol/api/endpoint.js'
import { pageFrom, pageQuery } from '../../protocol/api/page.js'
import { API } from '../../protocol/api/reads.js'
import { leaseList, leaseShape } from '../../protocol/api/shapes/leases.js'
import type { Metadata } from '../../protocol/ports.js'
import type { LeaseRecord } from '../../protocol/records/fleet.js'
import type { Leases } from './leases.js'

const PATH = `${API}/leases` as const
const MAX_DAYS = 366
const MAX_COPIES = 16
const days = z.number().positive().max(MAX_DAYS)
const name = z
  .string()
  .max(256)
  .regex(/^[^*\p{Cc}]*\*$/u, 'must be what names begin with, and a "*"')

type Records = Pick<Metadata, 'access' | 'scope'>

export function leaseEndpoints(parts: { leases: Leases; metadata: Records; nowMs: () => number }): ApiEndpoint[] {
  const { leases, metadata, nowMs } = parts
  const json = (lease: LeaseRecord) => leaseJson(lease, metadata, nowMs())
  return [
    endpoint({
      name: 'leases.create',
      method: 'POST',
      path: PATH,
      summary: 'Gives one node the exclusive right to publish packages with certain names, even while it is cut off',
      access: 'administrator',
      body: z.strictObject({
        repository: z.string(),
        node: z.string().meta({ description: 'Id or name' }),
        names: z
          .array(name)
          .min(1)
          .max(100)
          .meta({ description: 'Patterns of package names, such as `@acme/*`; `*` matches all' }),
        days: days.default(30),
        copies: z
          .int()
          .min(0)
          .max(MAX_COPIES)
          .default(0)
          .meta({ description: 'Number of peers that must store a package before the upload is confirmed' }),
      }),
      reply: leaseShape,
      status: 201,
      handle: async ({ body, principal, note, response }) => {
        const lease = await leases.create(body, principal.name)
        note.created = lease.id
        response.headers.location = `${PATH}/${lease.id}`
        return json(lease)
      },
    }),
    endpoint({
      name: 'leases.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists all leases in order of creation',
      access: 'auditor',
      query: pageQuery,
      reply: leaseList,
      handle: async ({ query }) => {
        const order = ({ createdAt, id }: LeaseRecord) => `${createdAt} ${id}`
        const all = leases.list().sort((a, b) => (order(a) < order(b) ? -1 : 1))
        const { items, next } = pageFrom(all, order, query)
        return { items: items.map(json), next }
      },
    }),
    endpoint({
      name: 'leases.get',
      method: 'GET',
      path: `${PATH}/{id}`,
      summary: 'Returns one lease',
      access: 'auditor',
      reply: leaseShape,
      handle: async ({ params }) => json(leases.get(params.id)),
    }),
    endpoint({
      name: 'leases.renew',
      method: 'POST',
      path: `${PATH}/{id}/renew`,
      summary: 'Extends a lease, counted from now',
      access: 'administrator',
      body: z.strictObject({ days }),
      reply: leaseShape,
      handle: async ({ params, body, principal }) => json(await leases.renew(params.id, body.days, principal.name)),
    }),
    endpoint({
      name: 'leases.end',
      method: 'POST',
      path: `${PATH}/{id}/end`,
      summary: 'Ends a lease. Its names become available once the node has heard of the end and reported',
      access: 'administrator',
      reply: leaseShape,
      handle: async ({ params, principal }) => json(await leases.end(params.id, principal.name)),
    }),
    endpoint({
      name: 'leases.recover',
      method: 'POST',
      path: `${PATH}/{id}/recover`,
      summary: 'Recovers packages that a removed node accepted, from copies at its peers',
      access: 'administrator',
      reply: leaseShape,
      handle: async ({ params, principal }) => json(await leases.recover(params.id, principal.name)),
    }),
    endpoint({
      name: 'leases.void',
      method: 'POST',
      path: `${PATH}/{id}/void`,
      summary: 'Discards packages that wait at the node. Discarding all of them closes the lease',
      access: 'administrator',
      body: z.strictObject({
        names: name.meta({ description: 'Pattern of package names; `*` matches all waiting packages' }),
        reason: z.string().min(1).max(500),
      }),
      reply: leaseShape,
      handle: async ({ params, body, principal, note }) => {
        note.names = body.names
        note.reason = body.reason
        const prefix = body.names.slice(0, -1)
        return json(await leases.void(params.id, { prefix, reason: body.reason }, principal.name))
      },
    }),
  ]
}

function leaseJson(lease: LeaseRecord, metadata: Records, nowMs: number): z.input<typeof leaseShape> {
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
