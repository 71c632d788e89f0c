/** Every node pulls a new image at the same moment, and the kernel counts the bytes on each line. */
import type { Context, Row } from '../bench.js'
import type { OfficeProcess } from '../rig/office.js'
import { withPriority } from '../rig/proc.js'
import { metric } from '../rig/rest.js'
import { pause } from '../rig/until.js'
import { median } from '../statistics.js'
import { growthOf } from './growth.js'
import { pullImage, pushImage } from './images.js'
import type { WideFleet } from './wide-fleet.js'

const LAYER_BYTES = [28, 12, 6, 1.875, 0.125].map((mebibytes) => mebibytes * 2 ** 20)
const RETRY_MS = 10_000

/** The lists of numbers, and `primary`, are bytes ÷ the image's size. */
interface PullRound {
  intoSites: number[]
  outOfSites: number[]
  intoRegions: number[]
  primary: number
  /** Pieces from peers, as each node counts them. */
  pieces: number[]
  seconds: number
  failures: string[]
}

export async function copyRows(fleet: WideFleet, { quick, say }: Context): Promise<Row[]> {
  const rounds: PullRound[] = []
  for (let at = 1; at <= (quick ? 1 : 3); at++) {
    say(`everybody pulls image ${at}`)
    // This process is the client of every node. With an equal share, it stalls for longer than a node keeps a silent connection.
    rounds.push(await withPriority(() => pullRound(fleet, `pulled-${at}`, say)))
  }
  const what = `${fleet.nodes.length} nodes pull one image of 48 MiB`
  const worst = rounds.map(({ intoSites }) => Math.max(...intoSites))
  const primary = rounds.map((round) => round.primary)
  const aim = { unit: 'x', must: { be: 'at most', value: 1.1 } } as const
  const failures = rounds.flatMap((round) => round.failures)
  return [
    {
      what: `${what}: pulls that failed at first`,
      value: failures.length,
      unit: 'x',
      must: { be: 'at most', value: 0 },
      raw: {},
      notes: failures.slice(0, 5),
    },
    {
      what: `${what}: copies into a site, on the worst line`,
      value: median(worst),
      ...aim,
      raw: {
        'the worst line': worst,
        'into each site': rounds.flatMap(({ intoSites }) => intoSites),
        'into each region': rounds.flatMap(({ intoRegions }) => intoRegions),
        'pieces that each node received from peers': rounds.flatMap(({ pieces }) => pieces),
        'seconds until the last has it': rounds.map(({ seconds }) => seconds),
      },
      notes: ['With the headers of IP, TCP and TLS, a single copy counts as 1.04.'],
    },
    {
      what: `${what}: copies out of a site to other sites, on the worst line`,
      value: median(rounds.map(({ outOfSites }) => Math.max(...outOfSites))),
      unit: 'x',
      raw: { 'out of each site': rounds.flatMap(({ outOfSites }) => outOfSites) },
      notes: ['Only hubs send to other sites: one copy to each site of the region.'],
    },
    {
      what: `${what}: copies out of the primary, for each region`,
      value: median(primary) / fleet.network.regions.length,
      ...aim,
      raw: { 'copies out of the primary': primary },
      notes: [],
    },
  ]
}

async function pullRound(fleet: WideFleet, name: string, say: Context['say']): Promise<PullRound> {
  const image = await pushImage(fleet, name, LAYER_BYTES)
  const { primary, regions } = fleet.network
  const sites = regions.flatMap((region) => region.sites)
  const pieces = await growthOf(fleet.nodes, (node) =>
    twice(node, (url) => metric(url, 'cairn_peer_received_bytes_total'), say),
  )
  const intoSites = await growthOf(sites, ({ line }) => line.received())
  const outOfSites = await growthOf(sites, ({ line }) => line.sent())
  const intoRegions = await growthOf(regions, ({ backbone }) => backbone.received())
  const sentBefore = await primary.sent()
  const startedAt = performance.now()
  const failures: string[] = []
  // A failed pull is a result of its own. It is repeated, since the copies count only if every node has the image.
  await Promise.all(
    fleet.nodes.map((node) =>
      twice(
        node,
        (url) => pullImage(url, image, fleet.rest.authorization),
        (why) => failures.push(why),
      ),
    ),
  )
  const copies = (grown: number[]) => grown.map((bytes) => bytes / image.bytes)
  return {
    failures,
    seconds: (performance.now() - startedAt) / 1000,
    intoSites: copies(await intoSites()),
    outOfSites: copies(await outOfSites()),
    intoRegions: copies(await intoRegions()),
    primary: ((await primary.sent()) - sentBefore) / image.bytes,
    pieces: copies(await pieces()),
  }
}

/** Asks a node once more after a failure. Both failures are described with their cause, and with what the node last printed. */
async function twice<T>(
  { url, process }: OfficeProcess,
  ask: (url: string) => Promise<T>,
  onFailure: (why: string) => unknown,
): Promise<T> {
  const describe = (error: unknown, lines: number): string => {
    const cause = error instanceof Error && error.cause ? ` (${error.cause})` : ''
    return `${url}: ${error}${cause}; the node's last words: ${process.lastWords().split('\n').slice(-lines).join('\n')}`
  }
  try {
    return await ask(url)
  } catch (error) {
    onFailure(describe(error, 1))
  }
  await pause(RETRY_MS)
  return ask(url).catch((error: unknown) => Promise.reject(new Error(describe(error, 30))))
}
