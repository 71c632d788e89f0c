/** Sums up each site for a period, and puts those that need attention first. */
import type { z } from 'zod'
import type { HistoryPeriod, siteShape, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { troubleOf } from '../../../protocol/rest/shapes/node-trouble.js'
import type { NodeView } from '../node-views.js'
import { nodeJson } from '../nodes.endpoints.js'
import { type SentBytes, sumOf } from './counts.js'
import { figuresOf, type NodeFigures } from './figures.js'
import { spanOf } from './periods.js'
import { type HistoryParts, hasFullCache, type RosterNode, readRoster, silentSinceMs } from './roster.js'
import { slownessOf } from './slowness.js'

type Sites = z.output<typeof sitesShape>
type Site = z.output<typeof siteShape>

/** A site needs attention if so many of its requests have failed, both as a number and as a share. */
const MANY_FAILURES = { count: 20, share: 0.05 }

/** The traffic between sites takes longer than all the rest, and is left out unless `withBetween` is true. */
export async function sitesOf(parts: HistoryParts, period: HistoryPeriod, withBetween: boolean): Promise<Sites> {
  const nowMs = parts.nodeHistory.nowMs()
  const span = spanOf(period, nowMs)
  const [roster, counts, outages, sent] = await Promise.all([
    readRoster(parts),
    parts.nodeHistory.counts.byNode(span).then(byNode),
    parts.nodeHistory.outages.byNode(span.sinceMs).then(byNode),
    withBetween ? parts.nodeHistory.counts.bySender(span) : [],
  ])

  const sites = [...Map.groupBy(roster.values(), ({ site }) => site)].map(([site, there]): Site => {
    const members = there.flatMap(({ member }) => member ?? [])
    const figures = figuresOf(sumOf(there.map(({ node }) => counts.get(node))))
    const lasting = members
      .flatMap((member) => silentSinceMs(member) ?? [])
      .map((fromMs) => ({ outages: 1, ms: Math.max(0, nowMs - Math.max(fromMs, span.sinceMs)) }))
    const all = [...there.flatMap(({ node }) => outages.get(node) ?? []), ...lasting]
    const troubles = nodeTroubles(members)
    return {
      site,
      region: members.find(({ heartbeat }) => heartbeat?.region)?.heartbeat?.region ?? null,
      nodes: members.length,
      online: members.length - lasting.length,
      troubles: troubles.length > 0 || members.length === 0 ? troubles : failureTroubles(figures),
      slowness: members.length === 0 ? null : slownessOf(figures, hasFullCache(members)),
      outages: all.reduce((sum, one) => sum + one.outages, 0),
      outage_seconds: Math.round(all.reduce((sum, { ms }) => sum + ms, 0) / 1000),
      figures,
    }
  })
  return {
    period,
    since: new Date(span.sinceMs).toISOString(),
    total: figuresOf(sumOf([...counts.values()])),
    sites: sites.filter(({ nodes, figures }) => nodes > 0 || figures !== null).sort(byTrouble),
    between: betweenSites(parts, sent, roster),
  }
}

function byNode<T extends { node: string }>(rows: readonly T[]): Map<string, T> {
  return new Map(rows.map((row) => [row.node, row]))
}

/** Offline nodes come first, since a page names only the first trouble of a site. */
function nodeTroubles(members: readonly NodeView[]): string[] {
  return members
    .toSorted((a, b) => Number(b.state === 'offline') - Number(a.state === 'offline'))
    .flatMap((member) => {
      const trouble = troubleOf(nodeJson(member))
      return trouble === '' ? [] : [`The node ${member.name} ${trouble}`]
    })
}

/** Failures are answered fast, so a site that serves nothing would otherwise look well. */
function failureTroubles(figures: NodeFigures | null): string[] {
  const { requests = 0, failed_requests: failed = 0 } = figures ?? {}
  if (failed < Math.max(MANY_FAILURES.count, MANY_FAILURES.share * requests)) return []
  return [`${Math.floor((100 * failed) / requests)} % of the requests in this period failed`]
}

function byTrouble(a: Site, b: Site): number {
  const rank = ({ nodes, online, troubles, slowness }: Site) =>
    [nodes > 0 && online === 0, online < nodes, troubles.length > 0, slowness !== null, nodes > 0, true].indexOf(true)
  const waitOf = ({ figures }: Site) => figures?.wait_p95_ms ?? -1
  return rank(a) - rank(b) || waitOf(b) - waitOf(a) || (a.site < b.site ? -1 : 1)
}

function betweenSites(
  { metadata }: HistoryParts,
  sent: readonly SentBytes[],
  roster: ReadonlyMap<string, RosterNode>,
): Sites['between'] {
  const siteOfPeer = new Map(metadata.accessAll('node').map(({ id, peer }) => [peer, roster.get(id)?.site]))
  const pairs = new Map<string, Sites['between'][number]>()
  for (const { node, peer, bytes } of sent) {
    const [one, other] = [roster.get(node)?.site, siteOfPeer.get(peer)].sort()
    if (one === undefined || other === undefined || one === other) continue
    const key = JSON.stringify([one, other])
    pairs.set(key, { sites: [one, other], bytes: bytes + (pairs.get(key)?.bytes ?? 0) })
  }
  return [...pairs.values()]
}
