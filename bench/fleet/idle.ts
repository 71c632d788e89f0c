/** The processor time and the traffic of a fleet without clients. Only the kernel is asked, so measuring adds nothing to either. */
import type { Context, Row, Unit } from '../bench.js'
import { cpuSeconds, familySeconds } from '../rig/proc.js'
import { pause } from '../rig/until.js'
import { percentile } from '../statistics.js'
import { growthOf } from './growth.js'
import type { WideFleet } from './wide-fleet.js'

export async function idleRows({ nodes, primary }: WideFleet, { quick, say }: Context): Promise<Row[]> {
  const seconds = quick ? 30 : 120
  // A process collects the garbage of its start up to two minutes later.
  await pause(seconds * 1000)
  say(`idle for ${seconds} s`)
  const bytes = await growthOf(nodes, async ({ host }) => host && (await host.received()) + (await host.sent()))
  const primaryTime = await growthOf([primary.data], familySeconds)
  const nodeTime = await growthOf(nodes, ({ process }) => cpuSeconds(process.pid))
  await pause(seconds * 1000)
  const row = (what: string, grown: number[], factor: number, unit: Unit, most: number, share = 1): Row => {
    const each = grown.map((value) => (value * factor) / seconds)
    return {
      what: `${nodes.length} idle nodes: ${what}`,
      value: each.some(Number.isNaN) ? Number.NaN : percentile(each, share),
      unit,
      must: { be: 'at most', value: most },
      raw: { each },
      notes: [],
    }
  }
  const times = await nodeTime()
  return [
    row('processor time of the median node', times, 100, '% of a core', 0.5, 0.5),
    row('processor time of the busiest node', times, 100, '% of a core', 0.5),
    row('the primary and its Postgres, for each node', await primaryTime(), 100 / nodes.length, '% of a core', 0.1),
    row('traffic of the busiest node, in and out together', await bytes(), 1 / 1000, 'kB/s', 2),
  ]
}
