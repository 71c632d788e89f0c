/** An assessment as REST describes it. A finding that several platforms of an index share counts once. */
import type { z } from 'zod'
import { SEVERITIES } from '../../../protocol/advisories/advisory.js'
import type { assessmentShape, BriefAssessment } from '../../../protocol/api/shapes/assessment.js'
import type { Assessment, VersionFinding } from './assessment.js'

type FindingJson = z.output<typeof assessmentShape>['findings'][number]

const GAPS_IN_BRIEF = 3

export function briefJson(assessment: Assessment, mostGaps = GAPS_IN_BRIEF): BriefAssessment {
  const gaps = assessment.outcome === 'clean' ? [] : assessment.gaps
  return {
    outcome: assessment.outcome,
    gaps: gaps.slice(0, mostGaps),
    gap_count: gaps.length,
    examined: assessment.outcome === 'clean' ? assessment.examined : null,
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

export function findingsIn(assessment: Assessment): readonly VersionFinding[] {
  return assessment.outcome === 'found' ? assessment.findings : []
}

export function findingsJson(findings: readonly VersionFinding[]): FindingJson[] {
  const distinct = new Map<string, FindingJson>()
  for (const { advisory, affected, relation, path = null, platform, fixes, exception } of findings) {
    const { id, summary, severity } = advisory
    const key = JSON.stringify([id, affected])
    const more = { relation, path, platforms: [], fixed_in: fixes, excepted_until: exception?.until ?? null }
    const json: FindingJson = distinct.get(key) ?? { id, summary, severity, ...affected, ...more }
    if (platform !== undefined && !json.platforms.includes(platform)) json.platforms.push(platform)
    distinct.set(key, json)
  }
  return [...distinct.values()]
}
