/** Replies of REST about edge nodes. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const status = z.enum(['pending', 'online', 'offline', 'revoked', 'key'])

export const nodeShape = z
  .object({
    id: z.string(),
    name: z.string(),
    status,
    replaced_by: z.string().nullable().meta({
      description:
        'For an offline node: id of a node with the same name that joined later. The old node’s data was probably deleted',
    }),
    repositories: z.array(z.string()),
    witness: z.boolean().meta({ description: 'Whether the node cosigns checkpoints of the log' }),
    sync_policies: z.array(
      z.object({
        repository: z.string(),
        mode: z.string(),
        include: z.array(z.string()),
        exclude: z.array(z.string()),
        newest: z.number().optional(),
        platforms: z.array(z.string()).optional(),
        pin: z.boolean().optional(),
        window: z.string().optional(),
      }),
    ),
    created_at: time,
    last_heartbeat: time.nullable(),
    lag: z.number().nullable().meta({ description: 'Number of changes not yet applied at the last heartbeat' }),
    is_loading: z
      .boolean()
      .optional()
      .meta({ description: 'The node has not loaded all records yet, so it cannot serve without the primary' }),
    traffic: z
      .object({
        to_clients_bytes: z.number().nullable(),
        to_peers_bytes: z.number(),
        from_primary_bytes: z.number(),
        from_peers_bytes: z.number(),
      })
      .optional()
      .meta({ description: 'Bytes of files since the node last started. Those of upstreams count as the primary’s' }),
    recent_traffic: z
      .object({
        since: time,
        to_clients_bytes: z.number(),
        to_peers_bytes: z.number(),
        from_primary_bytes: z.number(),
        from_upstreams_bytes: z.number(),
        from_peers_bytes: z.number(),
        rebuilt_bytes: z.number().default(0).meta({ description: 'Bytes of files that the node rebuilt from patches' }),
        patch_bytes: z.number().default(0).meta({ description: 'Bytes of those patches. They count as fetched' }),
        saved_bytes: z
          .number()
          .meta({ description: 'Bytes to clients, less all that were fetched. It can be negative' }),
      })
      .nullish()
      .meta({ description: 'Bytes of files in up to 30 days before the last heartbeat. Null: the node does not tell' }),
    cache_used_bytes: z.number().nullable(),
    cache_limit_bytes: z.number().nullable(),
    peers: z.number().nullable(),
    site: z.string().nullable(),
    region: z.string().nullable(),
    is_hub: z.boolean(),
    url: z.string().nullable(),
    address: z
      .string()
      .nullable()
      .default(null)
      .meta({ description: 'The IP address that the last heartbeat came from' }),
    version: z.string().nullable(),
    // The console of a node may read these from an older primary.
    capability: z.number().nullable().default(null).meta({ description: 'A number that rises as nodes learn more' }),
    cannot_enforce: z
      .array(z.string())
      .default([])
      .meta({ description: 'The rules that are in use, and that the node cannot enforce until it is upgraded' }),
    sync_requested_at: time.nullable(),
    sync_warning: z
      .string()
      .nullable()
      .default(null)
      .meta({ description: 'Set while the sync policies want more than the cache holds' }),
    alarm: z
      .string()
      .nullable()
      .meta({ description: 'Set when the node cannot verify the log signed by the primary, or runs twice' }),
    join_key: z
      .object({ used: z.number(), uses: z.number().nullable(), expires_at: time })
      .nullable()
      .meta({ description: 'Set only for join keys of ephemeral nodes' }),
  })
  .meta({ id: 'EdgeNode' })

export const nodeList = pageOf(nodeShape)

export const joinTokenShape = z
  .object({ id: z.string(), join_token: z.string(), expires_at: time })
  .meta({ id: 'JoinToken' })
