/**
 * The primary restarts, and regions are cut off and return, while a client at every node keeps pulling a cached image. bench/README.md
 * says how the hour of an outage is shortened.
 */
import { randomBytes } from 'node:crypto'
import type { Context, Row } from '../bench.js'
import { untilMeshed, untilSettled } from '../rig/fleet-state.js'
import type { OfficeProcess } from '../rig/office.js'
import { metric } from '../rig/rest.js'
import { pause } from '../rig/until.js'
import { pullEverywhere, pullImage, pushImage } from './images.js'
import type { WideFleet } from './wide-fleet.js'

/** An hour with one publish a second. */
const CHANGES = 3600
const WRITERS = 8
/** A cached pull that takes longer counts as failed. */
const PULL_MS = 5000
const DEADLINE_MS = 300_000

export async function outageRows(fleet: WideFleet, context: Context): Promise<Row[]> {
  const image = await pushImage(fleet, 'cached', [65_536])
  await pullEverywhere(fleet, image)
  const failures: string[] = []
  let pulls = 0
  let isOver = false
  const clients = fleet.nodes.map(async ({ url }) => {
    for (; !isOver; pulls++) {
      await pullImage(url, image, fleet.rest.authorization, PULL_MS).catch((error) => failures.push(`${url}: ${error}`))
      await pause(1000)
    }
  })
  const rows: Row[] = []
  try {
    rows.push(await restartRow(fleet, context), ...(await returnRows(fleet, context)))
  } finally {
    isOver = true
    await Promise.all(clients)
  }
  return rows.concat({
    what: 'pulls of a cached image that failed during these outages',
    value: failures.length,
    unit: 'x',
    must: { be: 'at most', value: 0 },
    raw: { pulls: [pulls] },
    notes: failures.slice(0, 5),
  })
}

/** The time runs from the signal until every node has a change that was made after the restart. */
async function restartRow(fleet: WideFleet, { say }: Context): Promise<Row> {
  const seconds: number[] = []
  for (const signal of ['SIGTERM', 'SIGKILL']) {
    say(`the primary restarts after ${signal}`)
    const startedAt = performance.now()
    process.kill(fleet.primary.process.pid, signal)
    await fleet.primary.process.ended
    await fleet.restart()
    await fleet.rest.put(`${fleet.base}/${signal}`, randomBytes(16))
    seconds.push(await secondsUntilCurrent(fleet, fleet.nodes, startedAt))
  }
  return timeRow(`the primary is stopped or killed, and restarts: all ${fleet.nodes.length} nodes are current`, seconds)
}

/** The first region loses its backbone and stays connected within. In the second, every site loses its own line. */
async function returnRows(fleet: WideFleet, { quick, full, say }: Context): Promise<Row[]> {
  const minutes = full ? 60 : quick ? 1 : 3
  const { regions } = fleet.network
  const lines = regions.flatMap(({ backbone, sites }, at) => (at === 0 ? [backbone] : sites.map(({ line }) => line)))
  await fleet.rest.createRepository('missed', 'generic', false)
  await fleet.settled()
  say(`both regions are cut off for ${minutes} min`)
  await Promise.all(lines.map((line) => line.plugged(false)))
  const writers = Array.from({ length: WRITERS }, async (_, first) => {
    for (let at = first; at < CHANGES; at += WRITERS)
      await fleet.rest.put(`/repository/missed/${at}/file`, randomBytes(16))
  })
  await Promise.all([...writers, pause(minutes * 60_000)])
  for (const { url } of fleet.nodes)
    if ((await metric(url, 'cairn_primary_reachable')) !== 0) throw new Error(`${url} did not notice the outage`)
  const startedAt = performance.now()
  await Promise.all(lines.map((line) => line.plugged(true)))
  const returned = regions.map(async (region, at) => {
    const nodes = fleet.nodesOf(region)
    const current = await secondsUntilCurrent(fleet, nodes, startedAt)
    await untilMeshed(
      nodes.map(({ url }) => url),
      DEADLINE_MS,
    )
    const meshed = (performance.now() - startedAt) / 1000
    const what = `${at === 0 ? 'a region' : 'each site of a region'} returns after ${minutes} min and 3,600 publishes`
    return timeRow(`${what}: its nodes are current`, [current], { 'seconds until they are all connected': [meshed] })
  })
  return Promise.all(returned)
}

async function secondsUntilCurrent(fleet: WideFleet, nodes: readonly OfficeProcess[], since: number): Promise<number> {
  const urls = nodes.map(({ url }) => url)
  await untilSettled(fleet.primary.url, urls, DEADLINE_MS)
  return (performance.now() - since) / 1000
}

function timeRow(what: string, seconds: number[], more: Record<string, number[]> = {}): Row {
  const must = { be: 'at most', value: 30 } as const
  return { what, value: Math.max(...seconds), unit: 's', must, raw: { seconds, ...more }, notes: [] }
}
