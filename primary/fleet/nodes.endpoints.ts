/** Edge nodes: join tokens, health, sync policies and removal. Only system administrators can change them. */

import { z } from 'zod'
import { capabilityOf } from '../../protocol/contract/wire/capability.js'
import type { RecentTraffic } from '../../protocol/contract/wire/node-traffic.js'
import { shortageSentence } from '../../protocol/contract/wire/sync-policy.js'
import { PLATFORM_ARCHITECTURES, PLATFORM_PATTERN } from '../../protocol/format/platform.js'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import { whereaboutsShape } from '../../protocol/rest/shapes/mesh.js'
import { joinTokenShape, nodeList, nodeShape, status } from '../../protocol/rest/shapes/nodes.js'
import { pageFrom, pageQuery } from '../../protocol/rest/shapes/page.js'
import { time } from '../../protocol/rest/shapes/records.js'
import { type NodeView, placeOf } from './node-views.js'
import type { Nodes } from './nodes.js'
import type { Whereabouts } from './whereabouts.js'

const glob = z.string().regex(/^[a-z0-9._*-]{1,63}$/, 'must be a repository key, or a pattern of such with "*"')
const repositories = z.array(glob).min(1).max(100)
const nodeName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._ -]{0,62}$/, 'must be 1 to 63 letters, digits, ".", "_", "-" and spaces')
const pathGlobs = z.array(z.string().min(1).max(512)).max(100)
const platform = z
  .string()
  .regex(PLATFORM_PATTERN, `must be like linux/amd64 or amd64, with one of ${PLATFORM_ARCHITECTURES.join(', ')}`)

const policyShape = z
  .strictObject({
    repository: glob,
    mode: z.enum(['on_demand', 'scheduled', 'eager']),
    include: pathGlobs.default([]).meta({ description: 'Globs over the paths of files, or over `image:tag`' }),
    exclude: pathGlobs.default([]),
    newest: z.int().min(1).max(1000).optional().meta({ description: 'Only this many versions of each package' }),
    platforms: z
      .array(platform)
      .max(32)
      .optional()
      .meta({ description: 'Leaves out what is only for other platforms' }),
    pin: z.boolean().optional().meta({ description: 'Files that match the policy are never evicted from the cache' }),
    window: z
      .string()
      .regex(/^(?:[01]\d|2[0-3]):[0-5]\d-(?:[01]\d|2[0-3]):[0-5]\d$/, 'must be HH:MM-HH:MM, UTC')
      .optional()
      .meta({ description: 'HH:MM-HH:MM in UTC; required for `scheduled`' }),
  })
  .refine((policy) => policy.mode !== 'scheduled' || policy.window !== undefined, 'a scheduled policy needs a window')

export function nodeEndpoints(parts: { nodes: Nodes; whereabouts: () => Promise<Whereabouts> }) {
  const { nodes, whereabouts } = parts
  return [
    endpoint({
      name: 'mesh.get',
      method: 'GET',
      path: `${API}/mesh`,
      summary: 'Shows where blobs are stored: the copies of each repository, and what would be lost with each place',
      access: 'auditor',
      reply: whereaboutsShape,
      handle: () => whereabouts(),
    }),
    endpoint({
      name: 'edge_nodes.create',
      method: 'POST',
      path: `${API}/edge-nodes`,
      summary: 'Creates a join token for one node, or a join key for ephemeral nodes. The token is shown only once',
      access: 'administrator',
      body: z.strictObject({
        name: nodeName.optional(),
        repositories: repositories.default(['*']),
        ephemeral: z
          .strictObject({
            uses: z.int().min(1).max(1_000_000).optional().meta({ description: 'Default: no limit' }),
            expires_in_days: z.int().min(1).max(3650).default(90),
          })
          .optional()
          .meta({
            description:
              'The token admits many nodes, which leave no record when they go. Without this field it admits one node, within a day',
          }),
      }),
      reply: joinTokenShape,
      status: 201,
      handle: async ({ body, note, response, principal }) => {
        const { name = '', repositories: held, ephemeral } = body
        const key = ephemeral && { uses: ephemeral.uses, days: ephemeral.expires_in_days }
        const draft = { name, repositories: held, ephemeral: key }
        const { id, joinToken, expiresAt } = await nodes.create(draft, principal.name)
        note.created = id
        response.headers.location = `${API}/edge-nodes/${id}`
        return { id, join_token: joinToken, expires_at: expiresAt }
      },
    }),
    endpoint({
      name: 'edge_nodes.list',
      method: 'GET',
      path: `${API}/edge-nodes`,
      summary: 'Lists all nodes with their health',
      access: 'auditor',
      query: pageQuery.extend({
        status: status.optional(),
        name: z
          .string()
          .max(256)
          .optional()
          .meta({ description: 'Part of the name, the site, the region, an address or the version' }),
        site: z.string().max(256).optional().meta({ description: 'A site, or the name of a node without a site' }),
      }),
      reply: nodeList,
      handle: async ({ query }) => {
        const order = ({ createdAt, id }: NodeView) => `${createdAt} ${id}`
        const all = (await nodes.list()).filter((node) => {
          const { status: state = node.state, site = placeOf(node) } = query
          return state === node.state && site === placeOf(node) && isNamed(node, query.name)
        })
        const sorted = all.sort((a, b) => (order(a) < order(b) ? -1 : 1))
        const { items, next } = pageFrom(sorted, order, query)
        return { items: items.map(nodeJson), next }
      },
    }),
    endpoint({
      name: 'edge_nodes.get',
      method: 'GET',
      path: `${API}/edge-nodes/{id}`,
      summary: 'Returns one node',
      access: 'auditor',
      reply: nodeShape,
      handle: async ({ params }) => nodeJson(await nodes.get(params.id)),
    }),
    endpoint({
      name: 'edge_nodes.update',
      method: 'PATCH',
      path: `${API}/edge-nodes/{id}`,
      summary: 'Changes the repositories that a node may hold, its sync policies, and whether it cosigns checkpoints',
      access: 'administrator',
      body: z.strictObject({
        name: nodeName.optional(),
        repositories: repositories.optional(),
        sync_policies: z.array(policyShape).max(100).optional(),
        witness: z.boolean().optional(),
      }),
      reply: nodeShape,
      handle: async ({ params, body, principal }) => {
        const changes = {
          name: body.name,
          repositories: body.repositories,
          policies: body.sync_policies,
          witness: body.witness,
        }
        return nodeJson(await nodes.update(params.id, changes, principal.name))
      },
    }),
    endpoint({
      name: 'edge_nodes.revoke',
      method: 'DELETE',
      path: `${API}/edge-nodes/{id}`,
      summary: 'Removes a node from the fleet and revokes its certificate and join token',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => nodes.revoke(params.id, principal.name),
    }),
    endpoint({
      name: 'edge_nodes.sync',
      method: 'POST',
      path: `${API}/edge-nodes/{id}/sync`,
      summary: 'Asks a node to run its sync policies now. The node learns of it with its next heartbeat',
      access: 'administrator',
      reply: z.object({ sync_requested_at: time }),
      status: 202,
      handle: async ({ params }) => ({ sync_requested_at: await nodes.requestSync(params.id) }),
    }),
  ]
}

function isNamed({ id, name, heartbeat, remote }: NodeView, part = ''): boolean {
  const texts = [id, name, heartbeat?.site, heartbeat?.region, heartbeat?.url, remote, heartbeat?.version]
  return texts.some((text) => text?.toLowerCase().includes(part.toLowerCase()))
}

export function nodeJson(node: NodeView): z.input<typeof nodeShape> {
  const { heartbeat } = node
  return {
    id: node.id,
    name: node.name,
    status: node.state,
    repositories: node.repositories,
    replaced_by: node.replacedBy ?? null,
    witness: node.witness,
    sync_policies: node.policies,
    created_at: node.createdAt,
    last_heartbeat: node.heardAt ?? null,
    lag: node.lag ?? null,
    is_loading: heartbeat?.isBorrowing === true,
    cache_used_bytes: heartbeat?.cache.used ?? null,
    cache_limit_bytes: heartbeat?.cache.limit ?? null,
    traffic: heartbeat?.traffic && {
      to_clients_bytes: heartbeat.traffic.toClients ?? null,
      to_peers_bytes: heartbeat.traffic.toPeers,
      from_primary_bytes: heartbeat.traffic.fromPrimary,
      from_peers_bytes: heartbeat.traffic.fromPeers,
    },
    recent_traffic: heartbeat?.recentTraffic ? trafficJson(heartbeat.recentTraffic) : null,
    peers: heartbeat?.peers ?? null,
    site: heartbeat?.site ?? null,
    region: heartbeat?.region ?? null,
    is_hub: heartbeat?.hub === true,
    url: heartbeat?.url ?? null,
    address: node.remote ?? null,
    version: heartbeat?.version ?? null,
    capability: heartbeat ? capabilityOf(heartbeat) : null,
    cannot_enforce: node.unenforced.map(({ what }) => what),
    sync_requested_at: node.syncRequestedAt ?? null,
    sync_warning: heartbeat?.syncShortage ? shortageSentence(heartbeat.syncShortage) : null,
    alarm: node.alarm ?? null,
    join_key: node.ephemeral
      ? { used: node.ephemeral.used, uses: node.ephemeral.uses ?? null, expires_at: node.ephemeral.expiresAt }
      : null,
  }
}

function trafficJson(traffic: RecentTraffic) {
  // A heartbeat that an earlier version stored says nothing of patches.
  const { since, toClients, toPeers, fromPrimary, fromUpstreams, fromPeers, rebuilt = 0, patches = 0 } = traffic
  return {
    since,
    to_clients_bytes: toClients,
    to_peers_bytes: toPeers,
    from_primary_bytes: fromPrimary,
    from_upstreams_bytes: fromUpstreams,
    from_peers_bytes: fromPeers,
    rebuilt_bytes: rebuilt,
    patch_bytes: patches,
    saved_bytes: toClients - fromPrimary - fromUpstreams - fromPeers,
  }
}
