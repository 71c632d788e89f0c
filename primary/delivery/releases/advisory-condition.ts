/**
 * The condition that no advisory of some severity, and no block, affects a release: its versions, their inventories and their pinned
 * dependencies. Exceptions count as they do in the target. A gap makes it unknown, unless the stage tolerates its kind or no source could
 * close it. Every gap is listed, also when the condition is met. All stored files count for the verdict, but the reader is not told what
 * follows from files that it may not see, such as a private parent POM.
 */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { recordsOf } from '../../../protocol/contract/records/releases.js'
import { distinctGaps, type Gap, gapsIn, outcomeOf } from '../../../protocol/format/outcome.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import type { StageConditions } from '../../../protocol/rest/resources/stage.js'
import type {
  Assess,
  AssessedVersion,
  Assessment,
  BlockFinding,
  VersionFinding,
} from '../../protection/assessment/assessment.js'
import { blocksIn, findingsIn } from '../../protection/assessment/json.js'
import { attachmentsOf, mayHavePackages } from './attachments.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'

export interface AdvisoryConditionParts {
  assess: Assess
  lists: AdvisoryLists
  gate: Pick<Gate, 'mayAudit'>
}

export interface AdvisoryDemand extends Pick<StageConditions, 'refuseUnrated' | 'toleratedGaps'> {
  least: NonNullable<StageConditions['advisoriesFrom']>
}

/** How long a check waits for inventories. Other promotions and rollbacks may be waiting behind it. */
const PATIENCE_MS = 10_000
/** How long the assessment for the reader waits. The check has asked for the inventories already. */
const READER_PATIENCE_MS = 2000
const MOST_EXAMINED = 10
const HIDDEN =
  'Some findings or gaps follow from files that you may not see. An administrator or an auditor can read them'

export async function advisoryCondition(
  parts: AdvisoryConditionParts,
  demand: AdvisoryDemand,
  versions: readonly CheckedVersion[],
  reader: Principal,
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
  const ofLists = listGaps(parts.lists)
  const gaps = distinctGaps([...assessments.flatMap(gapsIn), ...ofLists])
  const unsupported = new Set(assessments.flatMap((one) => one.unsupported.map(({ reason }) => reason)))
  const unrated = gaps.filter(({ kind }) => kind === 'unrated')
  const doubts = gaps.filter(
    ({ kind, reason }) => kind !== 'unrated' && !demand.toleratedGaps.includes(kind) && !unsupported.has(reason),
  )
  const excepted = assessments.flatMap((one) => one.excepted.map(exceptionLineOf))
  const reasons = [...(demand.refuseUnrated ? unrated : []), ...doubts, ...gaps].map(({ reason }) => reason)
  const counts = {
    blocked: blocked.length,
    affected: affected.length,
    doubts: doubts.length,
    unrated: unrated.length,
    gaps: gaps.length,
  }
  const verdict = verdictOf(demand, counts)
  const details = [...blocked, ...affected, ...reasons, ...excepted]
  const seen =
    details.length === 0 || parts.gate.mayAudit(reader)
      ? details
      : linesIn(await parts.assess(asked, demand.least, { reader, readWithinMs: READER_PATIENCE_MS }))
  const visible = new Set([...seen, ...ofLists.map(({ reason }) => reason)])
  const shown = (line: string) => (visible.has(line) ? line : HIDDEN)
  return {
    kind: 'advisories',
    ...verdict,
    details: [...new Set(details.map(shown))],
    outcome: outcomeOf([...blocked, ...affected], gaps, '').outcome,
    gaps: distinctGaps(gaps.map(({ kind, reason }) => ({ kind, reason: shown(reason) }))),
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

function linesIn(assessments: readonly Assessment[]): string[] {
  return assessments.flatMap((one) => [
    ...[...blocksIn(one), ...findingsIn(one)].map(lineOf),
    ...gapsIn(one).map(({ reason }) => reason),
    ...one.excepted.map(exceptionLineOf),
  ])
}

function exceptionLineOf(finding: VersionFinding): string {
  return `${lineOf(finding)} has an exception`
}

export function lineOf(finding: BlockFinding | VersionFinding): string {
  return `${finding.label}: ${'advisory' in finding ? `${finding.advisory.id} (${finding.advisory.severity})` : 'blocked by a rule'}`
}
