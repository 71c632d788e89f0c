/** REST endpoints for the home pages: hourly traffic of the whole fleet, the versions that were published last, and popular packages. */
import { z } from 'zod'
import { type PopularParts, popularPackages } from '../../../protocol/registry/catalogue/popular.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { popularList, publishList, trafficList } from '../../../protocol/rest/shapes/activity.js'
import { type RecentPublishesParts, recentPublishes } from './recent-publishes.js'
import type { FleetTraffic } from './traffic.js'

const MOST_HOURS = 24 * 400
const MOST_PUBLISHES = 100

export type ActivityEndpointsParts = RecentPublishesParts & PopularParts & { traffic: FleetTraffic }

export function activityEndpoints(parts: ActivityEndpointsParts) {
  return [
    endpoint({
      name: 'traffic.list',
      method: 'GET',
      path: `${API}/traffic`,
      summary: 'Returns the files that clients downloaded in each hour, and where their bytes came from',
      access: 'authenticated',
      query: z.strictObject({ hours: z.coerce.number().int().min(1).max(MOST_HOURS).default(24) }),
      reply: trafficList,
      handle: async ({ query }) => ({ items: await parts.traffic.since(query.hours) }),
    }),
    endpoint({
      name: 'publishes.list',
      method: 'GET',
      path: `${API}/publishes`,
      summary: 'Returns what was published most recently, the newest first. An image counts once, under its tag',
      access: 'anyone',
      query: z.strictObject({ limit: z.coerce.number().int().min(1).max(MOST_PUBLISHES).default(10) }),
      reply: publishList,
      handle: async ({ query, principal }) => ({
        items: (await recentPublishes(parts, principal, query.limit)).map((one) => ({
          repository: one.repository.key,
          format: one.repository.format,
          package: one.package,
          title: one.title,
          version: one.version,
          published_at: one.at,
          published_by: one.by ?? null,
          ...(one.review && { review: one.review }),
        })),
      }),
    }),
    endpoint({
      name: 'popular.list',
      method: 'GET',
      path: `${API}/popular-packages`,
      summary: 'Returns the packages with the most downloads, from the repositories that you may see whole',
      access: 'anyone',
      query: z.strictObject({ limit: z.coerce.number().int().min(1).max(MOST_PUBLISHES).default(10) }),
      reply: popularList,
      handle: async ({ query, principal }) => ({
        items: (await popularPackages(parts, principal, query.limit)).map(({ record, entry, downloads }) => ({
          repository: record.key,
          format: record.format,
          package: entry.name,
          title: entry.written ?? entry.name,
          description: entry.description || null,
          downloads,
        })),
      }),
    }),
  ]
}
