/** The time of a miss at a node that is far from its primary, and has to ask the one neighbour in its site. */
import type { Context, Row } from '../bench.js'
import { office } from '../rig/office.js'
import { wideNetwork } from '../rig/wide-network.js'
import { createCache, newSeries, nodeOf, sendEntries } from './setup.js'

const WHAT = 'p99 of a miss at a node 200 ms from its primary, with one neighbour'
const LINE = { mbit: 50, delayMs: 50 }
const WARM_UP = 500

export async function cacheMisses({ rig, quick }: Context): Promise<Row[]> {
  const network = await wideNetwork(rig, { backbones: [LINE], siteLine: LINE, sitesPerRegion: 1, hostsPerSite: 2 })
  if ('missing' in network) return [{ what: WHAT, skipped: network.missing }]
  const hosts = [network.primary, ...(network.regions[0]?.sites[0]?.hosts ?? [])]
  const fleet = await office(rig, { nodes: 2, hosts, locations: [{ site: 'office' }, { site: 'office' }] })
  const cache = await createCache(fleet, ['node-1'])
  const [neighbour, node] = [cache.at(nodeOf(fleet, 0)), cache.at(nodeOf(fleet, 1))]
  // These hits prove that the node asks its neighbour, and that a 404 is not its answer to the token.
  const shared = newSeries(20, 1000)
  await sendEntries(neighbour, 'write', shared)
  await sendEntries(node, 'compare', shared)
  const misses = (requests: number, clients: number) =>
    sendEntries(node, 'miss', newSeries(1e9, 100), { requests, clients })
  const first = await misses(WARM_UP, 1)
  const rows: Row[] = []
  for (const clients of [1, 8]) {
    const { requests, seconds, ms } = await misses(quick ? 1000 : 10_000, clients)
    rows.push({
      what: `${WHAT}, ${clients} at a time`,
      value: ms.p99,
      unit: 'ms',
      must: { be: 'at most', value: 10 },
      raw: {
        'median ms': [ms.median],
        'longest ms': [ms.longest],
        'misses/s': [requests / seconds],
        ...(clients === 1 && { [`p99 of the ${WARM_UP} misses before, ms`]: [first.ms.p99] }),
      },
      notes: [`${requests} misses without a pause, each for another key.`],
    })
  }
  return rows
}
