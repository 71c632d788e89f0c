/** Replies of REST about what nodes and sites did in a period. */
import { z } from 'zod'
import { time } from './records.js'

export const HISTORY_PERIODS = ['day', 'week', 'quarter'] as const
export type HistoryPeriod = (typeof HISTORY_PERIODS)[number]

const about = (description: string) => z.number().meta({ description })
const unlessUnknown = (description: string) => z.number().nullable().meta({ description })
const bySource = { cache: z.number(), peer: z.number(), primary: z.number(), upstream: z.number() }

export const nodeFiguresShape = z
  .object({
    requests: about('Requests of package clients'),
    failed_requests: about('Those that were answered with 500 or above'),
    files: about('Files that clients received'),
    hit_rate: unlessUnknown('The share of those files that were in the cache of the node, from 0 to 1'),
    served_bytes: about('Bytes of those files'),
    served_from: z.object(bySource).meta({ description: 'The same bytes, by where the file came from' }),
    line_bytes: about('Bytes of files that reached the site from outside'),
    line_from: z.object({ primary: z.number(), upstreams: z.number(), other_sites: z.number() }),
    saved_bytes: about('served_bytes less line_bytes. It can be negative'),
    from_peers_bytes: z.number(),
    to_peers_bytes: z.number(),
    rebuilt_bytes: about('Bytes of files that were rebuilt from patches'),
    patch_bytes: about('Bytes of those patches. They count as fetched'),
    wait_median_ms: unlessUnknown('Half of all reads were complete within this time'),
    wait_p95_ms: unlessUnknown('95 % of all reads were complete within this time'),
    waited_ms: z
      .object({ ...bySource, other: z.number() })
      .meta({ description: 'The time that clients waited in all: for files by their source, and for other replies' }),
    round_trip_ms: unlessUnknown('The average round trip to the primary'),
  })
  .meta({ id: 'NodeFigures' })

export const OUTAGE_CAUSES = ['cut_off', 'stopped', 'primary_away', 'silent'] as const
/** What pages, commands and the manual call them. */
export const OUTAGE_NAMES: Record<(typeof OUTAGE_CAUSES)[number], string> = {
  cut_off: 'Cut off',
  stopped: 'Stopped',
  primary_away: 'Primary away',
  silent: 'Not heard from',
}

export const outageShape = z
  .object({
    node: z.string().nullable().meta({ description: 'Null: the primary was away, which concerns all nodes' }),
    name: z.string().nullable(),
    site: z.string().nullable(),
    began_at: time,
    ended_at: time.nullable().meta({ description: 'Null: the node has not returned' }),
    cause: z.enum(OUTAGE_CAUSES).meta({
      description:
        'cut_off: the node ran, but did not reach the primary. stopped: the node did not run. primary_away: the primary did not run. silent: the node has not told why',
    }),
  })
  .meta({ id: 'Outage' })

const period = {
  period: z.enum(HISTORY_PERIODS),
  since: time,
  total: nodeFiguresShape.nullable().meta({ description: 'Null: nothing was reported for this period' }),
}
const slowness = z.string().nullable().meta({ description: 'Set if clients waited long: what they waited for' })

export const nodeHistoryShape = z
  .object({
    ...period,
    step_seconds: z.number(),
    steps: z
      .array(nodeFiguresShape.nullable())
      .meta({ description: 'The figures of each step from `since` on. Null: nothing was reported' }),
    slowness,
    uncounted_nodes: about('Nodes whose version is too old to report figures'),
    outages: z.array(outageShape).meta({ description: 'The newest first' }),
    outages_since: time.meta({
      description: 'The list of outages is complete from here on. It is later than `since` if there were very many',
    }),
  })
  .meta({ id: 'NodeHistory' })

export const siteShape = z
  .object({
    site: z.string().meta({ description: 'A site, or the name of a node without a site' }),
    region: z.string().nullable(),
    nodes: z.number(),
    online: z.number(),
    troubles: z.array(z.string()).meta({
      description: 'A sentence for each node that needs attention now, or else one if many requests have failed',
    }),
    slowness,
    outages: about('Outages of its nodes in the period, except those in which the primary was away'),
    outage_seconds: about('Their length within the period, added up'),
    figures: nodeFiguresShape.nullable(),
  })
  .meta({ id: 'Site' })

export const sitesShape = z
  .object({
    ...period,
    sites: z.array(siteShape).meta({ description: 'Those in trouble first, and then the slowest' }),
    between: z
      .array(z.object({ sites: z.tuple([z.string(), z.string()]), bytes: z.number() }))
      .meta({ description: 'Bytes of files that two sites have sent each other' }),
  })
  .meta({ id: 'Sites' })
