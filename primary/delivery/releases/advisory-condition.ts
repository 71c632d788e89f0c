/**
 * The condition that no advisory of some severity affects a release: its versions, their inventories and their pinned dependencies.
 * Exceptions count as they do for blocks in the target. An ecosystem without a source of advisories is never declared clean.
 */
import { setTimeout } from 'node:timers/promises'
import { isAtLeast } from '../../../protocol/advisories/advisory.js'
import type { AdvisoryLists } from '../../../protocol/advisories/lists.js'
import type { StageConditions } from '../../../protocol/resources/stage.js'
import type { Assess, AssessedVersion, VersionFinding } from '../../protection/assessment/assessment.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'

export interface AdvisoryConditionParts {
  assess: Assess
  lists: AdvisoryLists
  /** Finds the packages in the images that were published so far. */
  readImages: () => Promise<void>
}

type Threshold = NonNullable<StageConditions['advisoriesFrom']>

/** How long a check waits for images to be read. Other promotions and rollbacks may be waiting behind it. */
const PATIENCE_MS = 10_000

export async function advisoryCondition(
  parts: AdvisoryConditionParts,
  least: Threshold,
  versions: readonly CheckedVersion[],
): Promise<CheckedCondition> {
  await Promise.race([parts.readImages(), setTimeout(PATIENCE_MS, undefined, { ref: false })])
  const affected = new Set<string>()
  const doubts = new Set<string>()
  const uncovered = new Set<string>()
  const remarks = new Set<string>()
  for (const assessment of await parts.assess(versions.map(assessedVersion), least)) {
    for (const finding of assessment.outcome === 'found' ? assessment.findings : []) affected.add(lineOf(finding))
    for (const finding of assessment.excepted) remarks.add(`${lineOf(finding)} has an exception`)
    for (const { kind, reason } of assessment.outcome === 'clean' ? [] : assessment.gaps) {
      if (assessment.unsupported.some((gap) => gap.reason === reason)) uncovered.add(reason)
      else if (kind === 'unrated' || kind === 'uncertain') remarks.add(reason)
      else doubts.add(reason)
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

function assessedVersion({ released, records, source, target = source }: CheckedVersion): AssessedVersion {
  const record = records[0]?.record ?? { package: released.package, version: released.version, meta: '' }
  return { repository: source.record, record, shown: released.shown, exceptionsOf: target.record }
}

function lineOf({ label, advisory }: VersionFinding): string {
  return `${label}: ${advisory.id} (${advisory.severity})`
}
