/** Real nodes in 8 sites and 2 regions, behind thin and slow lines. Two cores cannot time 64 nodes, so times are taken with 16. */
import type { Bench, Context, Row } from '../bench.js'
import { copyRows } from '../fleet/copies.js'
import { idleRows } from '../fleet/idle.js'
import { outageRows } from '../fleet/outages.js'
import { refusalRows } from '../fleet/refusals.js'
import { type WideFleet, wideFleet } from '../fleet/wide-fleet.js'

type FleetMeasurement = (fleet: WideFleet, context: Context) => Promise<Row[]>

export const fleetBytes: Bench = {
  name: 'fleet-bytes',
  title: '64 nodes in 8 sites and 2 regions: what they cost while idle, and the copies of an image that all pull',
  run: (context) => measure(context, context.quick ? 2 : 8, [idleRows, copyRows]),
}

export const fleetTimes: Bench = {
  name: 'fleet-times',
  title: '16 nodes in 8 sites and 2 regions: a revocation, a block, a restart of the primary, a region that returns',
  run: (context) => measure(context, 2, [refusalRows, outageRows]),
}

async function measure(context: Context, nodesPerSite: number, all: readonly FleetMeasurement[]): Promise<Row[]> {
  const fleet = await wideFleet(context.rig, nodesPerSite)
  if ('missing' in fleet) return [{ what: 'a fleet behind slow lines', skipped: fleet.missing }]
  const rows: Row[] = []
  for (const measurement of all) rows.push(...(await measurement(fleet, context)))
  return rows
}
