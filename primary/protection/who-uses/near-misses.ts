/**
 * Finds packages in use that a question probably meant, but did not name as their format demands: a Maven artifact without its group, or a
 * version that the format cannot have. Each is a gap, so that a slip in the question does not look like an all-clear.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { keysEndingWith, occurrencesOf } from './dependency-table.js'
import { readVisibleRows, type UseVisibility } from './visibility.js'

type Queries = Pick<pg.Pool, 'query'>
type NearMiss = NonNullable<UseQuestion['unsearched']>[number]

const MOST_GROUPS = 10
const RELATIONS = ['is', 'contains', 'needs'] as const

export async function nearMisses(pool: Queries, question: UseQuestion, visibility: UseVisibility): Promise<Gap[]> {
  if (question.advisories.length > 0) return []
  const incomplete = question.packages.filter(
    ({ format, name }) => !name.includes(':') && format.grammar?.whyNoName?.(name),
  )
  const grouped = await Promise.all(incomplete.map((one) => withGroups(pool, one, visibility)))
  const gaps: Gap[] = []
  for (const { key, reason } of [...(question.unsearched ?? []), ...grouped.flat()])
    if (await isInUse(pool, key, visibility)) gaps.push({ kind: 'uncertain', reason })
  return gaps
}

/** This goes through all names of the format, so callers ask only when nothing else was found. */
async function withGroups(
  pool: Queries,
  { format, name }: AffectedPackage,
  { repositories }: UseVisibility,
): Promise<NearMiss[]> {
  const prefix = packageKey(format.name, '')
  const scopes = repositories.map(({ record }) => record.scope)
  const keys = await keysEndingWith(pool, { prefix, suffix: `:${name}` }, scopes, MOST_GROUPS)
  return keys.map((key) => ({
    key,
    reason: `The ${format.name} package ${key.slice(prefix.length)} was not searched for: ask for it with its group`,
  }))
}

async function isInUse(pool: Queries, key: string, visibility: UseVisibility): Promise<boolean> {
  const occurrences = await Promise.all(RELATIONS.map((kind) => occurrencesOf(pool, [key], kind)))
  const { found } = await readVisibleRows(pool, visibility, occurrences.flat(), 1, (row) => row)
  return found.length > 0
}
