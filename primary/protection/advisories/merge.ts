/** Merges delivered advisories into the table of their source, and reports what has changed. Unchanged buckets are copied as they are. */
import { setImmediate } from 'node:timers/promises'
import type { AdvisoryCounts } from '../../../protocol/contract/records/advisories.js'
import { type Advisory, packageKey } from '../../../protocol/contract/records/advisory.js'
import {
  type AdvisoryTable,
  advisoryIn,
  BUCKETS_AT_ONCE,
  idIn,
  joinBuckets,
  packRows,
  unpackRows,
} from '../../../protocol/registry/advisories/table.js'

export interface MergedList {
  bytes: Buffer
  counts: AdvisoryCounts
  added: number
  changed: number
  removed: number
  /** The packages whose advisories have changed (`packageKey`). */
  packages: Set<string>
}

const NO_ADVISORIES: AdvisoryCounts = { advisories: 0, malware: 0, withdrawn: 0, partial: 0, named: {}, exclusive: {} }

/** `isComplete`: advisories that were not delivered are removed. Otherwise they stay, and so do those that were modified later. */
export async function mergeRows(
  before: { table: AdvisoryTable; counts: AdvisoryCounts } | undefined,
  delivered: readonly (readonly string[])[],
  isComplete: boolean,
): Promise<MergedList> {
  const counts = structuredClone(before?.counts ?? NO_ADVISORIES)
  const merged = { counts, added: 0, changed: 0, removed: 0, packages: new Set<string>() }
  const note = (row: string | undefined, sign: 1 | -1) => {
    if (row === undefined) return
    const advisory = advisoryIn(row)
    count(counts, advisory, sign)
    for (const { format, name } of advisory.affected) merged.packages.add(packageKey(format, name))
  }
  const buckets: Buffer[] = []
  for (const [number, rows] of delivered.entries()) {
    const bucket = before?.table.bucket(number) ?? packRows([])
    const old = new Map((isComplete || rows.length > 0 ? unpackRows(bucket) : []).map((row) => [idIn(row), row]))
    const now = newest(isComplete ? rows : [...old.values(), ...rows])
    const differing = [...new Set([...old.keys(), ...now.keys()])].filter((id) => old.get(id) !== now.get(id))
    for (const id of differing) {
      merged[old.has(id) ? (now.has(id) ? 'changed' : 'removed') : 'added']++
      note(old.get(id), -1)
      note(now.get(id), 1)
    }
    buckets.push(differing.length === 0 ? bucket : packRows([...now.values()]))
    if (number % BUCKETS_AT_ONCE === 0) await setImmediate()
  }
  return { ...merged, bytes: joinBuckets(buckets) }
}

/** Keeps the newest row for each id. If two rows have the same modification time, the later row wins. */
function newest(rows: readonly string[]): Map<string, string> {
  const byId = new Map<string, string>()
  for (const row of rows) {
    const other = byId.get(idIn(row))
    if (other === undefined || (other !== row && advisoryIn(row).modified >= advisoryIn(other).modified))
      byId.set(idIn(row), row)
  }
  return byId
}

function count(counts: AdvisoryCounts, { severity, withdrawn, affected }: Advisory, sign: 1 | -1): void {
  const formats = new Set(affected.map(({ format }) => format))
  // A source that has withdrawn all its advisories about a format still counts as covering that format.
  for (const tally of formats.size === 1 ? [counts.named, counts.exclusive] : [counts.named])
    for (const format of formats) {
      tally[format] = (tally[format] ?? 0) + sign
      if (tally[format] === 0) delete tally[format]
    }
  counts[withdrawn === undefined ? 'advisories' : 'withdrawn'] += sign
  if (withdrawn !== undefined) return
  if (severity === 'malware') counts.malware += sign
  if (affected.some(({ isPartial }) => isPartial)) counts.partial += sign
}
