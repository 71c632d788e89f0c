/**
 * Gives a test fleet sites with a generated past. Their nodes are stand-ins that join and report as real ones do. Only the outages are
 * written to the database, since the primary measures those with its own clock.
 */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { PrimaryLink } from '../../node/link/link.js'
import { identity } from '../../node/membership/identity.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import { CAPABILITY } from '../../protocol/contract/wire/capability.js'
import {
  addCounts,
  type CountedHour,
  MOST_REPORTED_HOURS,
  type NodeCounts,
  WAIT_BOUNDS_MS,
} from '../../protocol/contract/wire/node-history.js'
import { overviewShape } from '../../protocol/rest/shapes/overview.js'
import type { TestFleet } from './fleet.js'
import { query } from './shared-postgres.js'

export const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000]
const GIB = 1024 ** 3

export interface ReportingNode {
  id: string
  peer: string
  /** Sends a heartbeat with these fields. They stay for later ones, except `history`. */
  beat(fields?: object): Promise<void>
  report(hours: readonly CountedHour[]): Promise<void>
  close(): Promise<void>
}

export async function reportingNode(fleet: TestFleet, name: string, fields: object = {}): Promise<ReportingNode> {
  const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', { name })) as { join_token: string }
  const self = await identity(join(fleet.dir, name), join_token, name)
  const { url, pin, key, node } = self
  const link = new PrimaryLink({ url, pin, identity: { key, node, fleet: self.fleet }, now: Date.now })
  const { changes, version } = overviewShape.parse(await fleet.api('GET', '/api/v1/overview'))
  let status: object = {
    ...{
      position: { epoch: 1, number: changes },
      addresses: [],
      url: `https://${name}.acme.example`,
      peers: 0,
      downloads: [],
    },
    ...{ cache: { used: 0, limit: GIB }, version, capability: CAPABILITY, start: randomUUID(), history: {}, ...fields },
  }
  const beat = async (more: object = {}) => {
    const { changes: number } = overviewShape.parse(await fleet.api('GET', '/api/v1/overview'))
    const sent = { ...status, position: { epoch: 1, number }, ...more }
    status = { ...sent, history: Object(status).history }
    await link.json('POST', '/fleet/v1/heartbeat', sent)
  }
  const report = async (hours: readonly CountedHour[]) => {
    for (let from = 0; from < hours.length; from += MOST_REPORTED_HOURS)
      await beat({ history: { report: { id: randomUUID(), hours: hours.slice(from, from + MOST_REPORTED_HOURS) } } })
  }
  await beat()
  return { id: node, peer: peerIdOf(self.publicKey), beat, report, close: () => link.close() }
}

interface SiteDraft {
  site: string
  region: string
  /** Hours ahead of UTC. */
  zone: number
  /** Requests in a busy hour. */
  requests: number
  hitRate: number
  roundTripMs: number
  lineBytesPerMs: number
  cacheShare: number
}

const SITES: readonly SiteDraft[] = [
  {
    site: 'Berlin',
    region: 'europe',
    zone: 1,
    requests: 9000,
    hitRate: 0.97,
    roundTripMs: 9,
    lineBytesPerMs: 60_000,
    cacheShare: 0.6,
  },
  {
    site: 'Lisbon',
    region: 'europe',
    zone: 0,
    requests: 4000,
    hitRate: 0.94,
    roundTripMs: 48,
    lineBytesPerMs: 12_000,
    cacheShare: 0.4,
  },
  {
    site: 'Oslo',
    region: 'europe',
    zone: 1,
    requests: 1500,
    hitRate: 0.92,
    roundTripMs: 27,
    lineBytesPerMs: 25_000,
    cacheShare: 0.2,
  },
  {
    site: 'Singapore',
    region: 'pacific',
    zone: 8,
    requests: 5000,
    hitRate: 0.96,
    roundTripMs: 170,
    lineBytesPerMs: 6000,
    cacheShare: 0.5,
  },
  {
    site: 'Sydney',
    region: 'pacific',
    zone: 11,
    requests: 2500,
    hitRate: 0.52,
    roundTripMs: 290,
    lineBytesPerMs: 400,
    cacheShare: 0.97,
  },
]
const FILE_BYTES = 600_000

/** Lisbon was cut off on the last Tuesday from 09:12 to 13:40, Oslo's node was stopped once, and Sydney is slow. */
export async function generateSites(fleet: TestFleet, databaseUrl: string, days = 7): Promise<ReportingNode[]> {
  const nowMs = Date.now()
  const today = nowMs - (nowMs % DAY_MS)
  const tuesday = today - ((new Date(today).getUTCDay() + 5) % 7) * DAY_MS
  // On a Tuesday, the outage lies in the part of the day that has passed.
  const scale = Math.min(1, (nowMs - tuesday) / DAY_MS)
  const cut = { fromMs: tuesday + 9.2 * HOUR_MS * scale, toMs: tuesday + (13 + 2 / 3) * HOUR_MS * scale }

  const nodes: ReportingNode[] = []
  for (const { site, region, cacheShare } of SITES) {
    const cache = { used: Math.round(cacheShare * 200 * GIB), limit: 200 * GIB }
    nodes.push(await reportingNode(fleet, `${site.toLowerCase()}-1`, { site, region, cache }))
  }
  for (const [i, draft] of SITES.entries()) {
    const neighbour = nodes[SITES.findIndex((other) => other !== draft && other.region === draft.region)]
    const hours = Array.from({ length: 24 * days }, (_, back) => nowMs - (nowMs % HOUR_MS) - back * HOUR_MS).map(
      (startMs) => {
        const isCutOff = draft.site === 'Lisbon' && startMs >= cut.fromMs && startMs + HOUR_MS <= cut.toMs
        const counts = countsAt(draft, startMs, isCutOff)
        return { startMs, counts, senders: [[neighbour?.peer ?? '', counts.from_afar ?? 0]] } satisfies CountedHour
      },
    )
    await nodes[i]?.beat({ links: [{ node: neighbour?.id, rttMs: draft.region === 'europe' ? 20 + 9 * i : 94 }] })
    await nodes[i]?.report(hours)
  }
  const at = (ms: number) => `to_timestamp(${Math.round(ms / 1000)})`
  const stopMs = today - 1.1 * DAY_MS
  await query(
    databaseUrl,
    `update node_outage set ended = ${at(nowMs - days * DAY_MS)} where node = '' and began = 'epoch';
     insert into node_outage values ('${nodes[1]?.id}', ${at(cut.fromMs)}, ${at(cut.toMs)}, 'cut_off'),
       ('${nodes[2]?.id}', ${at(stopMs)}, ${at(stopMs + 0.4 * HOUR_MS)}, 'stopped')`,
  )
  for (const node of nodes) await node.beat()
  return nodes
}

function countsAt(site: SiteDraft, startMs: number, isCutOff: boolean): NodeCounts {
  const local = new Date(startMs + site.zone * HOUR_MS)
  const daylight = Math.exp(-(((local.getUTCHours() - 13) / 4.5) ** 2)) * (local.getUTCDay() % 6 === 0 ? 0.12 : 1)
  const ripple = Math.sin(startMs / HOUR_MS / 2.3 + site.zone)
  const requests = Math.round(site.requests * (0.04 + daylight) * (1 + 0.15 * ripple))
  const files = Math.round(0.6 * requests)
  const misses = Math.round(files * (1 - site.hitRate) * (1 + 0.3 * Math.cos(startMs / HOUR_MS / 5)))
  const missMs = site.roundTripMs + FILE_BYTES / site.lineBytesPerMs
  const share = (part: number) => (isCutOff ? 0 : Math.round(part * misses))
  const served = [
    ['cache', files - misses, 4],
    ['peer', share(0.15), 0.6 * missMs],
    ['primary', share(0.7), missMs],
    ['upstream', share(0.15), missMs + 300],
  ] as const
  const waits = (count: number, ms: number): NodeCounts => ({
    [`within_${WAIT_BOUNDS_MS.find((bound) => ms <= bound)}`]: count,
  })
  const [, fromAfar, fromPrimary, fromUpstreams] = served.map(([, count]) => count * FILE_BYTES)
  return [
    ...served.flatMap(([source, count, ms]) => [
      { [`${source}_files`]: count, [`${source}_bytes`]: count * FILE_BYTES, [`${source}_ms`]: Math.round(count * ms) },
      waits(count, ms),
    ]),
    { requests, failures: isCutOff ? misses : 0, other_ms: 2 * (requests - files), ...waits(requests - files, 2) },
    {
      from_primary: fromPrimary ?? 0,
      from_upstreams: fromUpstreams ?? 0,
      from_peers: fromAfar ?? 0,
      from_afar: fromAfar ?? 0,
    },
    isCutOff ? {} : { round_trips: 720, round_trip_ms: 720 * site.roundTripMs * (1 + 0.05 * ripple) },
  ].reduce((sum: NodeCounts, counts) => addCounts(sum, counts), {})
}
