/**
 * The condition that no advisory of some severity, and no block, affects a release: its versions, their inventories and their pinned
 * dependencies. Exceptions count as they do in the target. A gap makes it unknown, unless the stage tolerates its kind or no source could
 * close it. Every gap is listed, also when the condition is met.
 */

import type { AdvisoryLists } from '../../../protocol/advisories/lists.js'
import { distinctGaps, type Gap, gapsIn, outcomeOf } from '../../../protocol/advisories/outcome.js'
import { recordsOf } from '../../../protocol/resources/release-records.js'
import type { StageConditions } from '../../../protocol/resources/stage.js'
import type { Assess, AssessedVersion, BlockFinding, VersionFinding } from '../../protection/assessment/assessment.js'
import { blocksIn, findingsIn } from '../../protection/assessment/json.js'
import { attachmentsOf, mayHavePackages } from './attachments.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'

export interface AdvisoryConditionParts {
  assess: Assess
  lists: AdvisoryLists
}

export interface AdvisoryDemand extends Pick<StageConditions, 'refuseUnrated' | 'toleratedGaps'> {
  least: NonNullable<StageConditions['advisoriesFrom']>
}

/** How long a check waits for inventories. Other promotions and rollbacks may be waiting behind it. */
const PATIENCE_MS = 10_000
const MOST_EXAMINED = 10

export async function advisoryCondition(
  parts: AdvisoryConditionParts,
  demand: AdvisoryDemand,
  versions: readonly CheckedVersion[],
): Promise<CheckedCondition> {
  const asked = [...versions.map(assessedVersion), ...versions.flatMap(attachedArtifacts)]
  const answers = await parts.assess(asked, demand.least, { readWithinMs: PATIENCE_MS })
  const assessments = answers.filter((one, at) => at < versions.length || mayHavePackages(one))
  // A version that is blocked itself is a problem of the promotion, whatever the conditions are.
  const blocked = assessments
    .flatMap(blocksIn)
    .filter(({ component }) => component.relation !== 'itself')
    .map(lineOf)
  const affected = assessments.flatMap(findingsIn).map(lineOf)
  const gaps = distinctGaps([...assessments.flatMap(gapsIn), ...listGaps(parts.lists)])
  const unsupported = new Set(assessments.flatMap((one) => one.unsupported.map(({ reason }) => reason)))
  const unrated = gaps.filter(({ kind }) => kind === 'unrated')
  const doubts = gaps.filter(
    ({ kind, reason }) => kind !== 'unrated' && !demand.toleratedGaps.includes(kind) && !unsupported.has(reason),
  )
  const excepted = assessments.flatMap((one) => one.excepted.map((finding) => `${lineOf(finding)} has an exception`))
  const reasons = [...(demand.refuseUnrated ? unrated : []), ...doubts, ...gaps].map(({ reason }) => reason)
  const counts = {
    blocked: blocked.length,
    affected: affected.length,
    doubts: doubts.length,
    unrated: unrated.length,
    gaps: gaps.length,
  }
  const verdict = verdictOf(demand, counts)
  return {
    kind: 'advisories',
    ...verdict,
    details: [...new Set([...blocked, ...affected, ...reasons, ...excepted])],
    outcome: outcomeOf([...blocked, ...affected], gaps, '').outcome,
    gaps,
    examined: verdict.state === 'met' ? summaryOf(assessments.map(({ compared }) => compared)) : null,
    unrated: unrated.length,
  }
}

function verdictOf(
  { least, refuseUnrated }: AdvisoryDemand,
  { blocked, affected, doubts, unrated, gaps }: Record<'blocked' | 'affected' | 'doubts' | 'unrated' | 'gaps', number>,
): Pick<CheckedCondition, 'state' | 'sentence'> {
  const what = least === 'malware' ? 'malware' : `${least} or higher severity`
  const notRated = `${unrated} ${unrated === 1 ? 'matching advisory is' : 'matching advisories are'} not rated`
  const also = unrated > 0 ? `, and ${notRated}` : ''
  if (affected > 0) return { state: 'unmet', sentence: `Advisories of ${what} affect the release${also}` }
  if (blocked > 0) return { state: 'unmet', sentence: `The release contains or needs a blocked package${also}` }
  if (refuseUnrated && unrated > 0) return { state: 'unmet', sentence: `The release is refused because ${notRated}` }
  if (doubts > 0)
    return { state: 'unknown', sentence: `It is not known whether advisories of ${what} affect the release${also}` }
  const limits = [
    ...(gaps > unrated ? ['advisories do not cover all of the release'] : []),
    ...(unrated > 0 ? [notRated] : []),
  ]
  if (limits.length === 0) return { state: 'met', sentence: `No advisory of ${what} is known` }
  return { state: 'met', sentence: `No advisory of ${what} was found, but ${limits.join(', and ')}` }
}

function listGaps(lists: AdvisoryLists): Gap[] {
  if (lists.digests().length > 0) return []
  const reason =
    lists.behind > 0
      ? 'No list of advisories can be read'
      : 'No source of advisories is known; add one with cairn advisory'
  return [{ kind: 'no_source', reason }]
}

function summaryOf(examined: readonly string[]): string | null {
  const more = examined.length - MOST_EXAMINED
  const rest = more > 0 ? [`${more} more versions were examined likewise`] : []
  return [...examined.slice(0, MOST_EXAMINED), ...rest].join('. ') || null
}

function assessedVersion({ released, records, source, target = source }: CheckedVersion): AssessedVersion {
  const record = records[0]?.record ?? { package: released.package, version: released.version, meta: '' }
  return { repository: source.record, record, shown: released.shown, target: target.record }
}

function attachedArtifacts(version: CheckedVersion): AssessedVersion[] {
  const { released, records, source } = version
  return attachmentsOf(assessedVersion(version), source.format, records.slice(recordsOf(released).length))
}

export function lineOf(finding: BlockFinding | VersionFinding): string {
  return `${finding.label}: ${'advisory' in finding ? `${finding.advisory.id} (${finding.advisory.severity})` : 'blocked by a rule'}`
}
