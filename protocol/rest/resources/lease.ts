/** Leases: the exclusive right of one node to publish packages with certain names, even while it is cut off from the primary. */
import { z } from 'zod'
import { pageOf, pageQuery } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import type { ListedResource } from './resource.js'

const MAX_DAYS = 366
const MAX_COPIES = 16
const duration = z.number().positive().max(MAX_DAYS)
const days = { type: duration, option: '--days <count>', label: 'Days', hint: 'Duration of the lease' }
const pattern = z
  .string()
  .max(256)
  .regex(/^[^*\p{Cc}]*\*$/u, 'must be what names begin with, and a "*"')

const shape = z
  .object({
    id: z.string(),
    repository: z.string().nullable().meta({ description: 'Repository key; null if the repository was deleted' }),
    node: z.string().meta({ description: 'Id' }),
    node_name: z.string().nullable(),
    names: z.array(z.string()),
    status: z.enum(['active', 'ended', 'closed']).meta({
      description: '`ended`: the node accepts no more packages, and its names stay reserved until it has reported',
    }),
    created_at: time,
    until: time,
    copies: z
      .number()
      .meta({ description: 'Number of peers that must store a package before the upload is confirmed' }),
    closed_at: time.nullable(),
    closed_by: z.string().nullable(),
    voided: z.array(z.object({ names: z.string(), reason: z.string(), at: time, by: z.string() })),
  })
  .meta({ id: 'Lease' })

export type ShownLease = z.output<typeof shape>

export const leaseResource = {
  name: 'leases',
  noun: 'lease',
  path: '/leases',
  key: 'id',
  fields: {
    node: { type: z.string(), option: '--node <name>', label: 'Node', hint: 'Name or id of the node', names: 'node' },
    repository: { type: z.string(), label: 'Repository', names: 'repository' },
    names: {
      type: z.array(pattern).min(1).max(100),
      label: 'Package names',
      hint: 'Patterns that end with "*", such as @acme/*. A "*" alone matches all names',
    },
    days: { ...days, type: duration.default(30) },
    copies: {
      type: z.int().min(0).max(MAX_COPIES).default(0),
      option: '--copies <count>',
      label: 'Copies',
      hint: 'Number of peers that must store a package before the upload is confirmed',
    },
  },
  shape,
  list: pageOf(shape),
  columns: {
    ID: 'id',
    Repository: 'repository',
    Node: ({ node_name, node }) => node_name ?? node,
    Names: 'names',
    Status: ({ status, closed_by }) => (status === 'closed' ? `closed by ${closed_by}` : status),
    Until: 'until',
  },
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    create: 'Gives one node the exclusive right to publish packages with certain names, even while it is cut off',
    list: { summary: 'Lists all leases in order of creation', query: pageQuery },
    get: 'Returns one lease',
    renew: { summary: 'Extends a lease, counted from now', fields: { days } },
    end: 'Ends a lease. Its names become available once the node has heard of the end and reported',
    recover: 'Recovers packages that a removed node accepted, from copies at its peers',
    void: {
      summary: 'Discards packages that wait at the node, permanently. Discarding all of them closes the lease',
      fields: {
        names: {
          type: pattern,
          label: 'Packages still waiting at the node',
          hint: 'A pattern that ends with "*". A "*" alone discards all of them and closes the lease',
        },
        reason: {
          type: z.string().min(1).max(500),
          option: '--reason <text>',
          label: 'Reason',
          hint: 'The reason is recorded with the lease',
        },
      },
    },
  },
} as const satisfies ListedResource<ShownLease>
