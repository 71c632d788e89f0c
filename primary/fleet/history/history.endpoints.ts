/** The history of the fleet, of a site or of a node, and all sites side by side. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { HISTORY_PERIODS, nodeHistoryShape, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { historyOf } from './history.js'
import type { HistoryParts } from './roster.js'
import { sitesOf } from './sites.js'

const period = z
  .enum(HISTORY_PERIODS)
  .default('week')
  .meta({ description: 'day: the last 24 hours. week and quarter: 7 and 90 days of UTC, which end with today' })

export function historyEndpoints(parts: HistoryParts) {
  return [
    endpoint({
      name: 'mesh.history',
      method: 'GET',
      path: `${API}/mesh/history`,
      summary: 'Shows the traffic, the waits and the outages of all nodes, of one site or of one node over time',
      access: 'auditor',
      query: z.object({
        period,
        site: z.string().max(256).optional(),
        node: z.string().max(256).optional().meta({ description: 'The id or the name of a node' }),
      }),
      reply: nodeHistoryShape,
      handle: ({ query }) => historyOf(parts, query.period, query),
    }),
    endpoint({
      name: 'mesh.sites',
      method: 'GET',
      path: `${API}/mesh/sites`,
      summary: 'Lists the sites with their troubles and their figures for a period',
      access: 'auditor',
      query: z.object({
        period,
        between: z
          .enum(['true', 'false'])
          .default('true')
          .meta({ description: 'false leaves `between` empty, which is faster' }),
      }),
      reply: sitesShape,
      handle: ({ query }) => sitesOf(parts, query.period, query.between === 'true'),
    }),
  ]
}
