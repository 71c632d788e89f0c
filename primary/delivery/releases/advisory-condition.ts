/**
 * The condition that no advisory of some severity affects a release: its versions, and the packages that are installed in its images.
 * Exceptions count as they do for blocks in the target. An ecosystem without a source of advisories is never declared clean.
 */
import { setTimeout } from 'node:timers/promises'
import type pg from 'pg'
import { Advisor } from '../../../protocol/advisories/advisor.js'
import { isAtLeast } from '../../../protocol/advisories/advisory.js'
import { type AdvisorySubject, subjectOf } from '../../../protocol/advisories/affects.js'
import { type AdvisoryLists, sourcesCovering } from '../../../protocol/advisories/lists.js'
import { DEFAULT_POLICY } from '../../../protocol/advisories/records.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { recordsOf } from '../../../protocol/resources/release-records.js'
import type { StageConditions } from '../../../protocol/resources/stage.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import type { DependencyRowDetails } from '../../protection/who-uses/dependency-table.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'

export interface AdvisoryConditionParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  formats: readonly Format[]
  lists: AdvisoryLists
  /** Finds the packages in the images that were published so far. */
  readImages: () => Promise<void>
  nowMs: () => number
}

type Threshold = NonNullable<StageConditions['advisoriesFrom']>

/**
 * A package in an image. A row of the kind `unread` stands for an image that has not been read, and `details` then says why it cannot be.
 */
type ImageRow = Record<'version' | 'kind' | 'key' | 'wanted' | 'details', string>

/** A package that advisories may name. */
interface AdvisedPackage {
  format: Format
  name: string
  subject: AdvisorySubject
  /** The package's name in messages. */
  label: string
  repository: RepositoryRecord
}

/** How long a check waits for images to be read. Other promotions and rollbacks may be waiting behind it. */
const PATIENCE_MS = 10_000

export async function advisoryCondition(
  parts: AdvisoryConditionParts,
  least: Threshold,
  versions: readonly CheckedVersion[],
): Promise<CheckedCondition> {
  if (versions.some(({ source }) => source.format.images))
    await Promise.race([parts.readImages(), setTimeout(PATIENCE_MS, undefined, { ref: false })])
  const affected = new Set<string>()
  const doubts = new Set<string>()
  const uncovered = new Set<string>()
  const remarks = new Set<string>()
  const advisorOf = advisors(parts, least)
  for (const version of versions) {
    const { packages, unread } = await packagesIn(parts, version)
    if (unread) doubts.add(unread)
    const own = labelOf(version.released.shown)
    if (packages.length === 0 && !unread) uncovered.add(`${own} has nothing that advisories name`)
    for (const { format, name, subject, label, repository } of packages) {
      if (pace.isDue) await pace.rest()
      if (!format.advisories) {
        uncovered.add(`Cairn reads no advisories about the ${format.name} packages in ${own}`)
        continue
      }
      if (parts.lists.coverage(format.name) === 'none')
        doubts.add(
          sourcesCovering(parts.metadata, format.name).length > 0
            ? `A list of advisories about ${format.name} packages cannot be read`
            : `No source of advisories covers ${format.name}`,
        )
      for (const { advisory, blocks, isCertain } of advisorOf(repository, format).findingsOn(name, subject, least)) {
        const line = `${label}: ${advisory.id} (${advisory.severity})`
        if (blocks) affected.add(line)
        else remarks.add(`${line} ${isCertain ? 'has an exception' : 'cannot be evaluated for this version'}`)
      }
    }
  }
  if (parts.lists.digests().length === 0)
    doubts.add(
      parts.lists.behind > 0
        ? 'No list of advisories can be read'
        : 'No source of advisories is known; add one with cairn advisory',
    )
  const what = isAtLeast(least, 'malware') ? 'malware' : `${least} or higher severity`
  const details = [...affected, ...doubts, ...uncovered, ...remarks]
  if (affected.size > 0)
    return { kind: 'advisories', state: 'unmet', sentence: `Advisories of ${what} affect the release`, details }
  if (doubts.size > 0)
    return {
      kind: 'advisories',
      state: 'unknown',
      sentence: `It is not known whether advisories of ${what} affect the release`,
      details,
    }
  const limit = uncovered.size > 0 ? ', but advisories do not cover all of the release' : ''
  return { kind: 'advisories', state: 'met', sentence: `No advisory of ${what} is known${limit}`, details }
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
  const images = records
    .slice(0, recordsOf(released).length)
    .flatMap(({ record }) => (source.format.facts?.(record, undefined).layers?.length ? [record.version] : []))
  if (images.length === 0) return { packages: [] }
  // One statement, because an image moves from one table to the other when it has been read.
  const where = 'where scope = $1 and package = $2 and version = any($3)'
  const { rows } = await pool.query<ImageRow>(
    `select version, kind, key, wanted, details from ingredient ${where}
     union all select version, 'unread', '', '', coalesce(problem, '') from unread_image ${where}`,
    [source.record.scope, released.package, images],
  )
  const packages = rows.flatMap(({ kind, key, wanted, details }) => {
    const format = kind === 'contains' ? formats.find(({ name }) => key.startsWith(`${name} `)) : undefined
    const { releases, isUnadvised } = format ? (JSON.parse(details) as DependencyRowDetails) : {}
    if (!format || isUnadvised) return []
    const known = { package: key.slice(format.name.length + 1), version: wanted }
    const subject = { knownAs: [known], releases }
    return [{ format, name: known.package, subject, label: `${labelOf(known)} in ${label}`, repository }]
  })
  const unread = rows.find(({ kind }) => kind === 'unread')
  if (unread?.details) return { packages, unread: `The layers of ${label} cannot be read: ${unread.details}` }
  const isRead = !unread && images.every((image) => rows.some(({ version }) => version === image))
  if (isRead) return { packages }
  return { packages, unread: `The layers of ${label} have not been read yet, or CAIRN_READ_IMAGES is off` }
}
