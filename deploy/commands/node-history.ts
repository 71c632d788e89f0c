/** `cairn node sites` and `cairn node history`: the figures that the console draws, as tables. */
import { OUTAGE_NAMES } from '../../protocol/rest/shapes/node-history.js'
import { printable } from '../client.js'
import type { ReplyOf } from '../routes.js'
import { type Columns, size, tableOf } from '../terminal.js'
import { type RestCommand, rest } from './rest.js'

type NodeHistory = ReplyOf<'GET /mesh/history'>
type Figures = NodeHistory['total']

const PERIOD = {
  '--period <period>': { about: 'a quarter has 90 days', choices: ['day', 'week', 'quarter'], default: 'week' },
}

const ms = (value: number | null | undefined) => (typeof value === 'number' ? `${value} ms` : undefined)
const signed = (bytes: number) => (bytes < 0 ? `-${size(-bytes)}` : size(bytes))

const FIGURES: Columns<{ figures: Figures }> = {
  REQUESTS: ({ figures }) => figures?.requests,
  HITS: ({ figures }) =>
    typeof figures?.hit_rate === 'number' ? `${Math.floor(100 * figures.hit_rate + 1e-9)} %` : undefined,
  CARRIED: ({ figures }) => figures && size(figures.line_bytes),
  SAVED: ({ figures }) => figures && signed(figures.saved_bytes),
  'WAIT 95 %': ({ figures }) => ms(figures?.wait_p95_ms),
  'ROUND TRIP': ({ figures }) => ms(figures?.round_trip_ms),
}

export function historyCommands(): RestCommand[] {
  return [
    rest('sites', 'GET /mesh/sites', {
      summary: 'list the sites with their figures, those in trouble first',
      options: PERIOD,
      says: siteWords,
    }),
    rest('history [node]', 'GET /mesh/history', {
      summary: 'show the traffic, waits and outages of all nodes, a site or one node',
      arguments: { node: 'the name or the id of a node' },
      options: { '--site <site>': 'only the nodes of this site', ...PERIOD },
      says: historyWords,
    }),
  ]
}

function siteWords({ sites, total }: ReplyOf<'GET /mesh/sites'>): string {
  const table = tableOf(
    { SITE: 'site', ONLINE: ({ online, nodes }) => `${online} of ${nodes}`, ...FIGURES, OUTAGES: 'outages' },
    sites,
  )
  const troubles = sites.flatMap(({ site, troubles: now, slowness }) =>
    [...now, ...(slowness === null ? [] : [`Slow in this period. ${slowness}`])].map((words) =>
      printable(`${site}: ${words}`),
    ),
  )
  return [table, total && `Saved in all: ${signed(total.saved_bytes)}`, troubles.join('\n')]
    .filter(Boolean)
    .join('\n\n')
}

function historyWords(history: NodeHistory): string {
  const { since, step_seconds, steps, total, slowness, outages, outages_since, uncounted_nodes: uncounted } = history
  const timeOf = (step: number) => new Date(Date.parse(since) + 1000 * step_seconds * step).toISOString()
  const rows = [...steps.map((figures, step) => ({ time: timeOf(step), figures })), { time: 'total', figures: total }]
  const parts = [
    total
      ? tableOf(
          { FROM: 'time', ...FIGURES },
          rows.filter(({ figures }) => figures),
        )
      : 'No figures were reported for this period.',
    uncounted > 0 && `Nodes that are too old to report figures: ${uncounted}`,
    slowness !== null && `Slow in this period. ${slowness}`,
    outages.length > 0 &&
      tableOf(
        { SITE: 'site', NODE: 'name', OUTAGE: ({ cause }) => OUTAGE_NAMES[cause], FROM: 'began_at', UNTIL: 'ended_at' },
        outages,
      ),
    `Outages since ${outages_since}: ${outages.length}`,
  ]
  return parts.filter(Boolean).join('\n\n')
}
