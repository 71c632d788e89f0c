/**
 * The condition that no advisory of some severity affects a release: its versions, and the packages that are installed in its images.
 * Exceptions count as they do for blocks in the target. An ecosystem without a source of advisories is never declared clean.
 */
import type pg from 'pg'
import { Advisor } from '../../protocol/advisories/advisor.js'
import { isAtLeast } from '../../protocol/advisories/advisory.js'
import { type AdvisorySubject, subjectOf } from '../../protocol/advisories/affects.js'
import type { AdvisoryLists } from '../../protocol/advisories/lists.js'
import { DEFAULT_POLICY } from '../../protocol/advisories/records.js'
import type { Format } from '../../protocol/format.js'
import type { Metadata } from '../../protocol/ports.js'
import type { RepositoryRecord } from '../../protocol/records.js'
import type { StageConditions } from '../../protocol/releases/records.js'
import { labelOf } from '../../protocol/rules/reason.js'
import type { IngredientDetails } from '../who-uses/ingredient-table.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'

export interface AdvisoryConditionParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  formats: readonly Format[]
  lists: AdvisoryLists
  /** Resolves when the images that were published so far are read, or are in line for that. */
  findIngredients: () => Promise<void>
  nowMs: () => number
}

type Threshold = NonNullable<StageConditions['advisoriesFrom']>

/** A package that advisories may name. */
interface AdvisedPackage {
  format: Format
  name: string
  subject: AdvisorySubject
  /** For sentences. */
  label: string
  repository: RepositoryRecord
}

export async function advisoryCondition(
  parts: AdvisoryConditionParts,
  least: Threshold,
  versions: readonly CheckedVersion[],
): Promise<CheckedCondition> {
  if (versions.some(({ source }) => source.format.parts)) await parts.findIngredients()
  const [affected, doubts, remarks] = [new Set<string>(), new Set<string>(), new Set<string>()]
  const advisorOf = advisors(parts, least)
  for (const version of versions) {
    const { packages, unread } = await packagesIn(parts, version)
    if (unread) doubts.add(unread)
    if (packages.length === 0 && !unread)
      remarks.add(`${labelOf(version.released.shown)} has nothing that advisories name`)
    for (const { format, name, subject, label, repository } of packages) {
      if (parts.lists.coverage(format.name) === 'none') doubts.add(`No source of advisories covers ${format.name}`)
      for (const { advisory, blocks, isCertain } of advisorOf(repository, format).findingsOn(name, subject, least)) {
        const line = `${label}: ${advisory.id} (${advisory.severity})`
        if (blocks) affected.add(line)
        else remarks.add(`${line} ${isCertain ? 'has an exception' : 'cannot be evaluated for this version'}`)
      }
    }
  }
  if (parts.lists.digests().length === 0) doubts.add('No source of advisories is known; add one with cairn advisory')
  const what = isAtLeast(least, 'malware') ? 'malware' : `${least} or higher severity`
  const details = [...affected, ...doubts, ...remarks]
  if (affected.size > 0)
    return { kind: 'advisories', state: 'unmet', sentence: `Advisories of ${what} affect the release`, details }
  if (doubts.size > 0)
    return {
      kind: 'advisories',
      state: 'unknown',
      sentence: `It is not known whether advisories of ${what} affect the release`,
      details,
    }
  return { kind: 'advisories', state: 'met', sentence: `No advisory of ${what} is known`, details }
}

/** Advisors whose policy blocks from this severity on, so that they apply exceptions to it. */
function advisors({ metadata, lists, nowMs }: AdvisoryConditionParts, blockFrom: Threshold) {
  const policy = { ...(metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY), blockFrom }
  const made = new Map<string, Advisor>()
  return (repository: RepositoryRecord, format: Format): Advisor => {
    const key = `${repository.scope} ${format.name}`
    const advisor = made.get(key) ?? new Advisor(repository, format, { lists, metadata, nowMs, policy })
    made.set(key, advisor)
    return advisor
  }
}

/** `unread`: why the packages in an image are not known. */
async function packagesIn(
  { pool, formats }: AdvisoryConditionParts,
  { released, records, source, target = source }: CheckedVersion,
): Promise<{ packages: AdvisedPackage[]; unread?: string }> {
  const [label, repository] = [labelOf(released.shown), target.record]
  if (source.format.advisories) {
    const subject = subjectOf(source.format, { ...released.shown, meta: records[0]?.record.meta ?? '' })
    return { packages: [{ format: source.format, name: released.shown.package, subject, label, repository }] }
  }
  if (!source.format.parts) return { packages: [] }
  const own = [source.record.scope, released.package, [released, ...released.parts].map(({ version }) => version)]
  const where = 'where scope = $1 and package = $2 and version = any($3)'
  const waiting = await pool.query<{ problem: string | null }>(`select problem from unread_image ${where}`, own)
  const { rows } = await pool.query<{ key: string; wanted: string; details: string }>(
    `select key, wanted, details from ingredient ${where} and kind = 'contains'`,
    own,
  )
  const packages = rows.flatMap(({ key, wanted, details }) => {
    const { releases, isUnadvised } = JSON.parse(details) as IngredientDetails
    const format = formats.find(({ name }) => key.startsWith(`${name} `))
    if (!format?.advisories || isUnadvised) return []
    const known = { package: key.slice(format.name.length + 1), version: wanted }
    const subject = { knownAs: [known], releases }
    return [{ format, name: known.package, subject, label: `${labelOf(known)} in ${label}`, repository }]
  })
  const [first] = waiting.rows
  return first
    ? {
        packages,
        unread: `The layers of ${label} ${first.problem ? `cannot be read: ${first.problem}` : 'have not been read yet'}`,
      }
    : { packages }
}
