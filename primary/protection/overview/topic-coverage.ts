/**
 * Finds out for which repositories Cairn has advisories about one topic, malware or vulnerabilities, and why it has none for the others.
 * The overview of protection and the doctor show the result.
 */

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
  /** The formats for which a database of advisories exists, but none of the configured sources provides it. An administrator can add one. */
  formatsWithoutSource: string[]
  /** The formats for which no database about this topic exists at all, so that no source would help. */
  formatsWithoutDatabase: string[]
  /** All other gaps. `isFault`: a list is stale or unreadable. */
  otherGaps: { reason: string; isFault: boolean }[]
}

export const SOURCES_PAGE = '/admin/advisories'
const ANY_RELEASE = ['*']

/** `stores`: the repositories that hold packages themselves, which virtual ones do not. */
export function coverageIn(
  parts: TopicCoverageParts,
  stores: readonly RepositoryRecord[],
  topic: TopicCoverage['topic'],
): TopicCoverage {
  const { metadata, nowMs, advisories } = parts
  const sources: CoverageParts = { metadata, nowMs, lists: advisories.known.lists }
  const least = topic === 'malware' ? topic : 'low'
  const withImages = hasImages(parts, stores)
  const found: TopicCoverage = {
    topic,
    covered: [],
    isAnyCovered: false,
    formatsWithoutSource: [],
    formatsWithoutDatabase: [],
    otherGaps: [],
  }
  for (const format of parts.formats.filter(({ images }) => !images)) {
    const keys = stores.filter((one) => one.format === format.name).map(({ key }) => key)
    // Images can hold installed packages of a format that has no repository here, and those need advisories, too.
    const isOnlyInImages = keys.length === 0 && withImages && format.installed !== undefined
    if (!hasDatabase(format, topic)) {
      if (keys.length > 0) found.formatsWithoutDatabase.push(format.name)
      continue
    }
    // Nearly all repositories of a format ask about the same releases.
    const answers = new Map<readonly string[] | undefined, ReturnType<typeof coverageOf>>()
    for (const key of isOnlyInImages ? [undefined] : keys) {
      const releases = releasesIn(parts, key)
      const answer = answers.get(releases) ?? coverageOf(sources, format, { least, releases })
      answers.set(releases, answer)
      if (!answer.gap) {
        found.isAnyCovered = true
        if (key !== undefined) found.covered.push(key)
      } else if (answer.gap.reason !== noSourceFor(format.name))
        found.otherGaps.push({ reason: answer.gap.reason, isFault: answer.isFault })
      else if (!found.formatsWithoutSource.includes(format.name)) found.formatsWithoutSource.push(format.name)
    }
  }
  return { ...found, covered: found.covered.sort() }
}

/** Databases of malware list no packages of distributions. */
function hasDatabase({ advisories }: Format, topic: TopicCoverage['topic']): boolean {
  return advisories !== undefined && !(advisories.distribution && topic === 'malware')
}

/**
 * Globs for the releases of a distribution that must be covered for a repository. Where the policy does not say which ones it holds, and
 * for packages inside images, which have no `key`, any release is enough.
 */
function releasesIn({ metadata }: TopicCoverageParts, key: string | undefined): readonly string[] | undefined {
  const { releases } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
  return key !== undefined && Object.hasOwn(releases, key) ? releases[key] : ANY_RELEASE
}

/** The sentences with which the overview explains what is not covered. */
export function coverageGaps(coverage: TopicCoverage): GuardGap[] {
  const { topic, formatsWithoutSource, formatsWithoutDatabase, otherGaps } = coverage
  return [
    ...gapAbout(formatsWithoutSource, SOURCES_PAGE, (names) => `${noSourceFor(names)}.`),
    ...[...new Set(otherGaps.map(({ reason }) => `${reason}.`))].map((reason) => ({ reason, page: SOURCES_PAGE })),
    ...gapAbout(
      formatsWithoutDatabase,
      '/docs/protection/advisories',
      (names) => `No database of ${topic} exists for ${names}.`,
    ),
  ]
}

export function noSourceFor(names: string): string {
  return `No source of advisories covers ${names}`
}

export function hasImages({ formats }: TopicCoverageParts, stores: readonly RepositoryRecord[]): boolean {
  return stores.some((record) => formats.some(({ name, images }) => images && name === record.format))
}
