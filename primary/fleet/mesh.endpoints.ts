/** The mesh as a map: places with their nodes, and the connections between them. */
import type { z } from 'zod'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import { lonelyFileList, mapShape, type placeShape } from '../../protocol/rest/shapes/mesh.js'
import { pageQuery } from '../../protocol/rest/shapes/page.js'
import { isMember, type NodeView, placeOf } from './node-views.js'
import type { Nodes } from './nodes.js'
import type { onlyAt } from './whereabouts.js'

type Place = z.input<typeof placeShape>
type Link = z.input<typeof mapShape>['links'][number]

export type FindLonelyFiles = (
  place: string,
  page: { after?: string | undefined; limit: number },
) => ReturnType<typeof onlyAt>

export function meshEndpoints(parts: { nodes: Pick<Nodes, 'list'>; onlyAt: FindLonelyFiles }) {
  const { nodes, onlyAt } = parts
  return [
    endpoint({
      name: 'mesh.map',
      method: 'GET',
      path: `${API}/mesh/map`,
      summary: 'Shows the places of the fleet, and how their nodes are connected',
      access: 'auditor',
      reply: mapShape,
      handle: async () => {
        const members = (await nodes.list()).filter(isMember)
        return { places: placesOf(members), links: linksOf(members) }
      },
    }),
    endpoint({
      name: 'mesh.only',
      method: 'GET',
      path: `${API}/mesh/places/{place}/only`,
      summary:
        'Lists files that only this place has, the largest first. In a large registry, only a sample of the files is checked',
      access: 'auditor',
      query: pageQuery,
      reply: lonelyFileList,
      handle: async ({ params, query }) => onlyAt(params.place, query),
    }),
  ]
}

function placesOf(members: readonly NodeView[]): Place[] {
  const places = new Map<string, NodeView[]>()
  for (const node of members) places.set(placeOf(node), [...(places.get(placeOf(node)) ?? []), node])
  return [...places]
    .map(([place, there]): Place => {
      const online = there.filter(({ state }) => state === 'online')
      const sum = (figure: (node: NodeView) => number | undefined) =>
        there.reduce((total, node) => total + (figure(node) ?? 0), 0)
      return {
        place,
        region: there.find(({ heartbeat }) => heartbeat?.region)?.heartbeat?.region ?? null,
        nodes: there.map(({ id, name, state, heartbeat }) => ({
          id,
          name: name || id,
          status: state,
          is_hub: heartbeat?.hub === true,
        })),
        online: online.length,
        lag: online.length === 0 ? null : Math.max(...online.map(({ lag }) => lag ?? 0)),
        cache_used_bytes: sum(({ heartbeat }) => heartbeat?.cache.used),
        cache_limit_bytes: sum(({ heartbeat }) => heartbeat?.cache.limit),
        from_primary_bytes: sum(({ heartbeat }) => heartbeat?.traffic?.fromPrimary),
        from_peers_bytes: sum(({ heartbeat }) => heartbeat?.traffic?.fromPeers),
        to_peers_bytes: sum(({ heartbeat }) => heartbeat?.traffic?.toPeers),
      }
    })
    .sort((a, b) => (a.place < b.place ? -1 : 1))
}

/** Both ends report a connection, which counts once. */
function linksOf(members: readonly NodeView[]): Link[] {
  const online = new Map(members.filter(({ state }) => state === 'online').map((node) => [node.id, node]))
  const seen = new Set<string>()
  const links = new Map<string, Link>()
  for (const node of online.values())
    for (const { node: peer, rttMs } of node.heartbeat?.links ?? []) {
      const other = online.get(peer)
      const pair = [node.id, peer].sort().join(' ')
      if (!other || seen.has(pair)) continue
      seen.add(pair)
      const [from = '', to = ''] = [placeOf(node), placeOf(other)].sort()
      if (from === to) continue
      const key = JSON.stringify([from, to])
      const link = links.get(key) ?? { places: [from, to], connections: 0, rtt_ms: null }
      const rtt = rttMs === undefined ? null : Math.round(rttMs * 10) / 10
      links.set(key, {
        places: link.places,
        connections: link.connections + 1,
        rtt_ms: rtt === null ? link.rtt_ms : Math.min(rtt, link.rtt_ms ?? rtt),
      })
    }
  return [...links.values()]
}
