/** Reads the history of some nodes for a period: their figures step by step, and their outages. */
import type { z } from 'zod'
import type { HistoryPeriod, nodeHistoryShape } from '../../../protocol/rest/shapes/node-history.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sumOf } from './counts.js'
import { figuresOf } from './figures.js'
import { PRIMARY } from './outages.js'
import { spanOf } from './periods.js'
import { type HistoryParts, hasFullCache, type RosterNode, readRoster, silentSinceMs } from './roster.js'
import { slownessOf } from './slowness.js'

/** With neither, the history is that of the whole fleet. */
interface HistorySubject {
  site?: string | undefined
  node?: string | undefined
}

const MOST_OUTAGES = 2000

/** Throws `missing` for a site or a node that is unknown, so that a typing error is not answered with "no outages". */
export async function historyOf(
  parts: HistoryParts,
  period: HistoryPeriod,
  subject: HistorySubject,
): Promise<z.input<typeof nodeHistoryShape>> {
  const roster = await readRoster(parts)
  const isWhole = subject.site === undefined && subject.node === undefined
  const chosen = [...roster.values()].filter((one) => isSubject(one, subject))
  if (!isWhole && chosen.length === 0) throw unknownError(subject)
  const ids = isWhole ? undefined : chosen.map(({ node }) => node)
  const members = chosen.flatMap(({ member }) => member ?? [])

  const span = spanOf(period, parts.nodeHistory.nowMs())
  const steps = await parts.nodeHistory.counts.steps(span, ids)
  const total = figuresOf(sumOf(steps))
  const ended = await parts.nodeHistory.outages.list(span.sinceMs, ids, MOST_OUTAGES + 1)
  const lasting = members.flatMap((member) => {
    const fromMs = silentSinceMs(member)
    return fromMs === undefined ? [] : [{ node: member.id, fromMs, toMs: undefined, cause: 'silent' as const }]
  })
  const beganMs = await parts.nodeHistory.outages.beganMs()
  return {
    period,
    since: iso(span.sinceMs),
    total,
    step_seconds: span.stepMs / 1000,
    steps: steps.map(figuresOf),
    slowness: isWhole ? null : slownessOf(total, hasFullCache(members)),
    uncounted_nodes: members.filter(({ heartbeat }) => heartbeat && !heartbeat.history).length,
    outages: [...lasting, ...ended.slice(0, MOST_OUTAGES)].map(({ node, fromMs, toMs, cause }) => ({
      node: node === PRIMARY ? null : node,
      name: node === PRIMARY ? null : (roster.get(node)?.name ?? node),
      site: roster.get(node)?.site ?? null,
      began_at: iso(fromMs),
      ended_at: toMs === undefined ? null : iso(toMs),
      cause,
    })),
    outages_since: iso(Math.max(span.sinceMs, beganMs, ended[MOST_OUTAGES]?.toMs ?? 0)),
  }
}

function isSubject(one: RosterNode, { site = one.site, node = one.node }: HistorySubject): boolean {
  return site === one.site && (node === one.node || node === one.name)
}

function unknownError({ site, node }: HistorySubject): RegistryError {
  const subject = [node !== undefined && `node ${node}`, site !== undefined && `site ${site}`].filter(Boolean)
  return new RegistryError('missing', `There is no ${subject.join(' at the ')} that has ever reported`)
}

function iso(ms: number): string {
  return new Date(ms).toISOString()
}
