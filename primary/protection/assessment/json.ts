/** An assessment as REST describes it. A finding that several platforms of an index share counts once. */
import type { z } from 'zod'
import { SEVERITIES } from '../../../protocol/contract/records/advisory.js'
import { gapsIn } from '../../../protocol/format/outcome.js'
import type { assessmentShape, BriefAssessment } from '../../../protocol/rest/shapes/assessment.js'
import type { Assessment, BlockFinding, VersionFinding } from './assessment.js'

type AssessmentJson = z.output<typeof assessmentShape>
type ComponentJson = Omit<AssessmentJson['blocks'][number], 'reason'>

const GAPS_IN_BRIEF = 3

export function briefJson(assessment: Assessment, mostGaps = GAPS_IN_BRIEF): BriefAssessment {
  const gaps = gapsIn(assessment)
  return {
    outcome: assessment.outcome,
    gaps: gaps.slice(0, mostGaps),
    gap_count: gaps.length,
    examined: assessment.outcome === 'clean' ? assessment.examined : null,
    block_count: blocksJson(assessment).length,
    severities: countsOf(findingsIn(assessment)),
    excepted: countsOf(assessment.excepted),
  }
}

function countsOf(findings: readonly VersionFinding[]): BriefAssessment['severities'] {
  const distinct = findingsJson(findings)
  return SEVERITIES.toReversed()
    .map((severity) => ({ severity, count: distinct.filter((one) => one.severity === severity).length }))
    .filter(({ count }) => count > 0)
}

export function findingsIn(assessment: Assessment): VersionFinding[] {
  return assessment.outcome === 'found' ? assessment.findings.filter((one) => 'advisory' in one) : []
}

export function blocksIn(assessment: Assessment): BlockFinding[] {
  return assessment.outcome === 'found' ? assessment.findings.filter((one) => 'reason' in one) : []
}

export function findingsJson(findings: readonly VersionFinding[]): AssessmentJson['findings'] {
  return acrossPlatforms(findings, ({ advisory: { id, summary, severity }, fixes, exception }) => ({
    id,
    summary,
    severity,
    fixed_in: fixes,
    excepted_until: exception?.until ?? null,
  }))
}

export function blocksJson(assessment: Assessment): AssessmentJson['blocks'] {
  return acrossPlatforms(blocksIn(assessment), ({ reason = null }) => ({ reason }))
}

function acrossPlatforms<Finding extends BlockFinding | VersionFinding, Fields>(
  findings: readonly Finding[],
  fieldsOf: (finding: Finding) => Fields,
): (Fields & ComponentJson)[] {
  const distinct = new Map<string, Fields & ComponentJson>()
  for (const finding of findings) {
    const { format, package: name, version, relation, path = null, through = null, platform } = finding.component
    const key = JSON.stringify(['advisory' in finding && finding.advisory.id, format, name, version])
    const json = distinct.get(key) ?? {
      ...fieldsOf(finding),
      format,
      package: name,
      version,
      relation,
      path,
      through,
      platforms: [],
    }
    const platforms: string[] = json.platforms
    if (platform !== undefined && !platforms.includes(platform)) platforms.push(platform)
    distinct.set(key, json)
  }
  return [...distinct.values()]
}
