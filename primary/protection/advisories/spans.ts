/** Turns the events of a range in an OSV document into spans of versions, with the result of the evaluation that the OSV schema describes. */
import type { VersionSpan } from '../../../protocol/contract/records/advisory.js'
import type { VersionOrder } from '../../../protocol/registry/advisories/affects.js'

export const EVENT_KINDS = ['introduced', 'fixed', 'last_affected', 'limit'] as const

export interface RangeEvent {
  kind: (typeof EVENT_KINDS)[number]
  version: string
}

/** The events may be in any order. undefined: one of them names no version of the ecosystem, or none begins the range. */
export function spansOf(events: readonly RangeEvent[], order: VersionOrder): VersionSpan[] | undefined {
  const isFirst = ({ kind, version }: RangeEvent) => kind === 'introduced' && version === '0'
  const isEndless = ({ kind, version }: RangeEvent) => kind === 'limit' && version.includes('*')
  const placed = events.filter((event) => !isFirst(event) && !isEndless(event))
  if (!events.some(({ kind }) => kind === 'introduced')) return undefined
  if (placed.some(({ version }) => order(version, version) === undefined)) return undefined
  const compare = (a: string, b: string) => order(a, b) ?? 0
  placed.sort((a, b) => compare(a.version, b.version))
  const spans = walk(placed, events.some(isFirst), compare)
  const limit = events.some(isEndless) ? undefined : placed.findLast(({ kind }) => kind === 'limit')?.version
  return limit === undefined ? spans : spans.flatMap((span) => below(span, limit, compare))
}

type Compare = (a: string, b: string) => number

function walk(sorted: readonly RangeEvent[], isOpenAtFirst: boolean, compare: Compare): VersionSpan[] {
  const spans: VersionSpan[] = []
  let open: VersionSpan | undefined = isOpenAtFirst ? {} : undefined
  for (const { version, kinds } of byVersion(sorted, compare)) {
    // A version that is both introduced and fixed joins two spans, or is an empty one.
    if (kinds.has('introduced') && !kinds.has('fixed')) open ??= { from: version }
    const isFixed = kinds.has('fixed') && !kinds.has('introduced')
    if (!open || !(isFixed || kinds.has('last_affected'))) continue
    const goesOn: boolean = kinds.has('introduced') && open.from !== version
    if (goesOn) continue
    spans.push(isFixed ? { ...open, fixed: version } : { ...open, last: version })
    open = undefined
  }
  return open ? [...spans, open] : spans
}

function byVersion(sorted: readonly RangeEvent[], compare: Compare) {
  const groups: { version: string; kinds: Set<RangeEvent['kind']> }[] = []
  for (const { kind, version } of sorted) {
    const last = groups.at(-1)
    if (last && compare(last.version, version) === 0) last.kinds.add(kind)
    else groups.push({ version, kinds: new Set([kind]) })
  }
  return groups
}

function below(span: VersionSpan, limit: string, compare: Compare): VersionSpan[] {
  const { from, fixed, last } = span
  if (from !== undefined && compare(from, limit) >= 0) return []
  const endsBefore = fixed === undefined ? last !== undefined && compare(last, limit) < 0 : compare(fixed, limit) <= 0
  return [endsBefore ? span : from === undefined ? { limit } : { from, limit }]
}
