/** Replies of REST about the places of the fleet, their connections, and the files that they hold. */
import { z } from 'zod'
import { pageOf } from './page.js'

const amount = { blobs: z.number(), bytes: z.number() }

export const whereaboutsShape = z
  .object({
    share: z
      .number()
      .meta({ description: 'Share of all blobs that was examined; if below 1, amounts are extrapolated' }),
    silent: z.number().meta({ description: 'Number of connected nodes that did not answer' }),
    places: z.array(
      z.object({
        place: z.string().meta({ description: '`primary`, a site, or a node without a site' }),
        nodes: z.number(),
        ...amount,
        only_here: z.object(amount).meta({ description: 'Blobs stored nowhere else' }),
      }),
    ),
    repositories: z.array(
      z.object({
        key: z.string(),
        ...amount,
        copies: z.number().meta({ description: 'Average number of copies per blob' }),
        single: z.object(amount).meta({ description: 'Blobs with a single copy' }),
        none: z.object(amount).meta({ description: 'Blobs without a copy; a remote repository fetches them again' }),
      }),
    ),
  })
  .meta({ id: 'Whereabouts' })

export const placeShape = z.object({
  place: z.string().meta({ description: 'A site, or the name of a node without a site' }),
  region: z.string().nullable(),
  nodes: z.array(z.object({ id: z.string(), name: z.string(), status: z.string(), is_hub: z.boolean() })),
  online: z.number(),
  lag: z.number().nullable().meta({ description: 'Changes that the slowest online node has not applied' }),
  cache_used_bytes: z.number(),
  cache_limit_bytes: z.number(),
  from_primary_bytes: z.number().meta({ description: 'Files that came from the primary since the nodes started' }),
  from_peers_bytes: z.number(),
  to_peers_bytes: z.number(),
})

export const mapShape = z
  .object({
    places: z.array(placeShape),
    links: z.array(
      z.object({
        places: z.tuple([z.string(), z.string()]),
        connections: z.number(),
        rtt_ms: z.number().nullable().meta({ description: 'Shortest round trip that was measured' }),
      }),
    ),
  })
  .meta({ id: 'MeshMap' })

export const lonelyFileList = pageOf(z.object({ repository: z.string(), path: z.string(), bytes: z.number() })).extend({
  silent: z.number().meta({ description: 'Number of connected nodes that did not answer' }),
})
