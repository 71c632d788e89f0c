/** What an answer of who-uses may lack: contents that were not read, chains that end, and ecosystems for which a CVE could not be looked up. */
import type pg from 'pg'
import { idKey, packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { isAmong } from '../../database/postgres/among.js'
import type { Inventory } from '../inventory/inventory.js'
import type { UseQuestion } from './affected-packages.js'
import { missingDependencies, unknownDependencies } from './chain-ends.js'
import type { UseVisibility } from './visibility.js'

export interface UseGapParts {
  pool: Pick<pg.Pool, 'query'>
  /** Includes the ecosystems that have no repositories. */
  formats: readonly Format[]
  inventory: Pick<Inventory, 'backlog' | 'incomplete'>
  knownAdvisories: Pick<KnownAdvisories, 'coverage' | 'lists'>
}

export interface UseGaps {
  gaps: Gap[]
  /** Versions that wait to be read, or were not read whole. */
  unread: { images: number; packages: number }
  /** The dependencies of every stored version are known. */
  areDependenciesKnown: boolean
}

export const BEHIND: Gap = { kind: 'unread', reason: 'The newest versions are still being read; ask again soon' }

const MOST_NAMED = 5
/** In repositories of which the caller sees only a part, this many unread versions are checked. */
const MOST_CHECKED = 5000

/** `formats`: those whose chains of dependencies matter. `contents`: what was unread before the search began. */
export async function useGapsOf(
  parts: UseGapParts,
  question: UseQuestion,
  formats: readonly Format[],
  visibility: UseVisibility,
  contents: Pick<UseGaps, 'gaps' | 'unread'>,
): Promise<UseGaps> {
  const asked = new Set(question.packages.map(({ key }) => key))
  const [unknown, missing, uncovered] = await Promise.all([
    unknownDependencies(parts.pool, formats, visibility),
    missingDependencies(parts.pool, formats, visibility, asked),
    uncoveredEcosystems(parts, question, visibility),
  ])
  const mayBeInside = formats.some(({ installed }) => installed !== undefined)
  return {
    gaps: [...uncovered, ...(mayBeInside ? contents.gaps : []), ...unknown, ...missing],
    unread: contents.unread,
    areDependenciesKnown: unknown.length === 0,
  }
}

export async function unreadContents(
  { inventory, formats }: UseGapParts,
  visibility: UseVisibility,
): Promise<Pick<UseGaps, 'gaps' | 'unread'>> {
  const seen = new Map(visibility.repositories.map((one) => [one.record.scope, one]))
  const backlog = (await inventory.backlog()).filter(({ scope }) => seen.has(scope))
  const whole = backlog.filter(({ scope }) => seen.get(scope)?.isWhole)
  const first = (wanted: typeof backlog, most: number) =>
    wanted.length === 0
      ? []
      : inventory.incomplete(
          wanted.map(({ scope }) => scope),
          most,
        )
  const checked = await first(
    backlog.filter(({ scope }) => !seen.get(scope)?.isWhole),
    MOST_CHECKED,
  )
  const inParts = checked.filter(({ scope, path }) => {
    const record = seen.get(scope)?.record
    return record !== undefined && visibility.seesFile(record, path)
  })
  const unread = { images: 0, packages: 0 }
  for (const { scope, waiting, notWhole } of [
    ...whole,
    ...inParts.map(({ scope }) => ({ scope, waiting: 1, notWhole: 0 })),
  ]) {
    const format = formats.find(({ name }) => name === seen.get(scope)?.record.format)
    unread[format?.images ? 'images' : 'packages'] += waiting + notWhole
  }
  const named = [...(await first(whole, MOST_NAMED)), ...inParts].slice(0, MOST_NAMED)
  const reasons = named.map(
    ({ shown, scope, gaps }) => `${labelOf(shown)} in ${seen.get(scope)?.record.key}: ${gaps[0]?.reason}`,
  )
  const others = unread.images + unread.packages - named.length
  if (others > 0) reasons.push(`Further versions whose contents were not read whole: ${others}`)
  else if (checked.length === MOST_CHECKED)
    reasons.push('The contents of further versions may not have been read whole')
  return { unread, gaps: reasons.map((reason): Gap => ({ kind: 'unread', reason })) }
}

/** A CVE may also be about packages of an ecosystem that no source covers, such as the same library in a distribution. */
async function uncoveredEcosystems(
  { pool, formats, knownAdvisories }: UseGapParts,
  { asked }: UseQuestion,
  { repositories }: UseVisibility,
): Promise<Gap[]> {
  if (!asked || !idKey(asked.id).startsWith('CVE-')) return []
  const uncovered = asked.formats.flatMap(({ name, advisories }) => {
    const { gap } = advisories ? knownAdvisories.coverage(name, { releases: ['*'] }) : {}
    return gap ? { gap, prefix: packageKey(name, '') } : []
  })
  const { rows } = await pool.query<{ prefix: string }>(
    `select prefix from unnest($1::text[]) as prefix cross join lateral (
       select from ingredient where key > prefix collate "C" and key < (rtrim(prefix) || '!') collate "C" and ${isAmong('scope', '$2')}
       order by key limit 1) as used`,
    [
      uncovered.map(({ prefix }) => prefix),
      repositories.flatMap(({ record, isWhole }) => (isWhole ? record.scope : [])),
    ],
  )
  const isPartlySeen = (prefix: string) =>
    repositories.some(
      ({ record, isWhole }) =>
        !isWhole &&
        (packageKey(record.format, '') === prefix ||
          formats.some(({ name, images }) => images && name === record.format)),
    )
  return uncovered.flatMap(({ gap, prefix }) =>
    rows.some((row) => row.prefix === prefix) || isPartlySeen(prefix) ? gap : [],
  )
}
