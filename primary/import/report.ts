/**
 * The report of an import: every known difference from the source, those of whole repositories first, and remarks about files that came.
 * The status and the last round count the same lines, so the three always agree.
 */
import { z } from 'zod'
import type { ImportReportLine, ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { firstPage } from '../../protocol/rest/shapes/page.js'
import { cursorAt, placeOf } from '../../protocol/runtime/cursor.js'
import { command } from '../../protocol/runtime/shell-command.js'
import type { RepositoryDifference } from './differences.js'
import { DIFFERING, IS_OPEN, type ItemState, type Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import { acceptedIn, type ImportPlan, isAccepted } from './plan.js'

export interface ListPage {
  limit: number
  after?: string | undefined
}

export interface ReportParts extends Pick<ImportParts, 'pool'> {
  plan: Pick<ImportPlan, 'name' | 'accept'>
  journals: readonly Journal[]
  differences: readonly RepositoryDifference[]
}

export type DifferenceCounts = ImportStatus['differences'] & {
  /** The numbers of open differences, by the names of repositories at the source. */
  openIn: Map<string, number>
}

type ReportRow = Record<'repository' | 'turn' | 'path' | 'reason', string> & { state: ItemState }

export const cursorText = z.string().regex(/^[^\0]*$/)
/** The number of differences that a status names. */
const FIRST = 10

export async function reportOf(
  parts: ReportParts,
  { limit, after }: ListPage,
): Promise<{ items: ImportReportLine[]; next: string | null }> {
  const sources = new Map(parts.journals.map(({ head }) => [head.id, head.source]))
  // The place of a repository's line has no journal, and counts the lines up to it.
  const [journal, turn] = after === undefined ? ['', ''] : placeOf(after, z.tuple([cursorText, cursorText]))
  const { rows } = await parts.pool.query<ReportRow>(
    `select repository, turn, path, state, reason from import_item
     where repository = any($1) and (repository, turn) > ($2, $3) and ${IS_OPEN} and reason is not null
       and state = any($4) order by repository, turn limit $5`,
    [[...sources.keys()], journal, turn, ['done', ...DIFFERING], limit + 1],
  )
  const whole = journal === '' ? repositoryLines(parts).map((line, i) => ({ line, place: ['', `${i + 1}`] })) : []
  const files = rows.map((row) => ({
    line: fileLine(parts, sources.get(row.repository) ?? '', row),
    place: [row.repository, row.turn],
  }))
  const page = firstPage([...whole.slice(Number(turn)), ...files], limit, ({ place }) => cursorAt(place))
  return { items: page.items.map(({ line }) => line), next: page.next }
}

export async function countDifferences(parts: ReportParts): Promise<DifferenceCounts> {
  const counts: DifferenceCounts = { open: 0, accepted: 0, first: [], openIn: new Map() }
  const add = (repository: string, all: number, open: number, lines: ImportReportLine[]) => {
    counts.open += open
    counts.accepted += all - open
    counts.openIn.set(repository, (counts.openIn.get(repository) ?? 0) + open)
    counts.first.push(...lines.slice(0, Math.min(open, FIRST - counts.first.length)))
  }
  for (const line of repositoryLines(parts)) add(line.repository, 1, line.difference?.is_accepted ? 0 : 1, [line])
  for (const { head } of parts.journals) {
    const { rows } = await parts.pool.query<ReportRow & { all: number; open: number }>(
      `select *, count(*) over ()::int as all, count(*) filter (where not is_accepted) over ()::int as open from (
         select repository, turn, path, state, reason, (path || '/') ^@ any($3) as is_accepted from import_item
         where repository = $1 and ${IS_OPEN} and reason is not null and state = any($2)
       ) as differing order by is_accepted, turn limit ${FIRST}`,
      [head.id, DIFFERING, acceptedIn(parts.plan, head.source)],
    )
    const lines = rows.map((row) => fileLine(parts, head.source, row))
    add(head.source, rows[0]?.all ?? 0, rows[0]?.open ?? 0, lines)
  }
  return counts
}

function repositoryLines(parts: ReportParts): ImportReportLine[] {
  const problems = parts.journals.flatMap(({ head: { source, problem } }): RepositoryDifference[] =>
    problem === null ? [] : [{ repository: source, path: '', outcome: 'failed', reason: problem }],
  )
  return [...problems, ...parts.differences].map((one) => ({
    ...one,
    retry: null,
    difference: differenceAt(parts, one.repository, one.path),
  }))
}

function fileLine(parts: ReportParts, repository: string, { path, state, reason }: ReportRow): ImportReportLine {
  const isKept = state === 'gone' || state === 'kept'
  return {
    repository,
    path,
    outcome: state === 'done' || state === 'diverged' ? 'marked' : isKept ? 'kept' : 'failed',
    reason,
    retry: state === 'done' || isKept ? null : command`cairn import retry -- ${parts.plan.name} ${repository} ${path}`,
    difference: state === 'done' ? null : differenceAt(parts, repository, path),
  }
}

function differenceAt({ plan }: ReportParts, repository: string, path: string): ImportReportLine['difference'] {
  return { name: path === '' ? repository : `${repository}/${path}`, is_accepted: isAccepted(plan, repository, path) }
}
