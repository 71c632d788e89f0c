/** Finds where the sources of advisories cover malware or vulnerabilities, for the overview and the doctor. */

import { DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { type CoverageParts, coverageOf } from '../../../protocol/registry/advisories/coverage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Advisories } from '../advisories/advisories.js'
import { type GuardGap, gapAbout } from './guard-row.js'

export interface TopicCoverageParts {
  metadata: Pick<Metadata, 'access' | 'accessAll'>
  formats: readonly Format[]
  advisories: Advisories
  nowMs: () => number
}

interface TopicCoverage {
  topic: 'malware' | 'vulnerabilities'
  /** The keys of the repositories that are covered. */
  covered: string[]
  /** True also if only packages inside images are covered. */
  isAnyCovered: boolean
  /** The formats that no source covers. */
  unsourced: Set<string>
  /** The formats that no database names. */
  unnamed: string[]
  /** All other gaps. `isFault`: a list is stale or unreadable. */
  others: { reason: string; isFault: boolean }[]
}

export const SOURCES_PAGE = '/admin/advisories'

/** Images can hold packages of every ecosystem, so a repository of images needs advisories about all of them. */
export function coverageIn(
  parts: TopicCoverageParts,
  stores: readonly RepositoryRecord[],
  topic: TopicCoverage['topic'],
): TopicCoverage {
  const { metadata, nowMs, advisories } = parts
  const sources: CoverageParts = { metadata, nowMs, lists: advisories.known.lists }
  const { releases: named } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
  const withImages = hasImages(parts, stores)
  const found: TopicCoverage = {
    topic,
    covered: [],
    isAnyCovered: false,
    unsourced: new Set(),
    unnamed: [],
    others: [],
  }
  for (const format of parts.formats.filter(({ images }) => !images)) {
    const keys = stores.filter((one) => one.format === format.name).map(({ key }) => key)
    if (keys.length === 0 && !(withImages && format.installed)) continue
    // Databases of malware name no packages of distributions.
    if (!format.advisories || (format.advisories.distribution && topic === 'malware')) {
      if (keys.length > 0) found.unnamed.push(format.name)
      continue
    }
    for (const key of keys.length > 0 ? keys : [undefined]) {
      const releases = key !== undefined && Object.hasOwn(named, key) ? named[key] : ['*']
      const answer = coverageOf(sources, format, { least: topic === 'malware' ? topic : 'low', releases })
      if (!answer.gap) {
        found.isAnyCovered = true
        if (key !== undefined) found.covered.push(key)
      } else if (answer.gap.reason === noSourceFor(format.name)) found.unsourced.add(format.name)
      else found.others.push({ reason: answer.gap.reason, isFault: answer.isFault })
    }
  }
  return { ...found, covered: found.covered.sort() }
}

export function coverageGaps({ topic, unsourced, others, unnamed }: TopicCoverage): GuardGap[] {
  return [
    ...gapAbout([...unsourced], SOURCES_PAGE, (names) => `${noSourceFor(names)}.`),
    ...[...new Set(others.map(({ reason }) => `${reason}.`))].map((reason) => ({ reason, page: SOURCES_PAGE })),
    ...gapAbout(unnamed, '/docs/protection/advisories', (names) => `No database of ${topic} exists for ${names}.`),
  ]
}

export function noSourceFor(names: string): string {
  return `No source of advisories covers ${names}`
}

export function hasImages({ formats }: TopicCoverageParts, stores: readonly RepositoryRecord[]): boolean {
  return stores.some((record) => formats.some(({ name, images }) => images && name === record.format))
}
