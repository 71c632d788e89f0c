/**
 * The one assessment of a version, which promotion, pages and commands share. It applies advisories and their exceptions to the version's
 * components. Whatever could not be examined or decided is a gap, so that such a version is never clean.
 */
import { Advisor } from '../../../protocol/advisories/advisor.js'
import { bySeverity, isAtLeast, type Severity } from '../../../protocol/advisories/advisory.js'
import type { AdvisoryCoverage } from '../../../protocol/advisories/coverage.js'
import type { AdvisoryLists } from '../../../protocol/advisories/lists.js'
import { type Gap, outcomeOf } from '../../../protocol/advisories/outcome.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import type { AssessedVersion, Assessment, VersionFinding } from './assessment.js'
import { type Component, type ComponentParts, componentsOf, type VersionComponents } from './components.js'

export interface AssessParts extends ComponentParts {
  metadata: Metadata
  lists: AdvisoryLists
  nowMs: () => number
}

type AdvisorOf = (repository: RepositoryRecord, format: Format) => Advisor

export async function assess(
  parts: AssessParts,
  versions: readonly AssessedVersion[],
  least: Severity = 'unknown',
): Promise<Assessment[]> {
  const found = await componentsOf(parts, versions)
  const advisorOf = advisors(parts)
  const all: Assessment[] = []
  for (const [i, version] of versions.entries())
    all.push(await assessOne(advisorOf, version, found[i] ?? { components: [], gaps: [] }, least))
  return all
}

async function assessOne(
  advisorOf: AdvisorOf,
  version: AssessedVersion,
  { components, gaps: unread }: VersionComponents,
  least: Severity,
): Promise<Assessment> {
  const own = labelOf(version.shown)
  const findings: VersionFinding[] = []
  const excepted: VersionFinding[] = []
  const undecided: Gap[] = []
  const coverages = new Map<string, AdvisoryCoverage>()
  for (const component of components.filter(({ format }) => format.advisories)) {
    if (pace.isDue) await pace.rest()
    const { format, relation, subject, path, platform, isOptional } = component
    const advisor = advisorOf(version.exceptionsOf ?? version.repository, format)
    const ecosystem = `${format.name} ${subject.releases}`
    if (!coverages.has(ecosystem)) coverages.set(ecosystem, advisor.coverage(subject, least))
    for (const { advisory, isCertain } of advisor.findingsOn(component.package, subject)) {
      const isUnrated = advisory.severity === 'unknown' && least !== 'unknown'
      if (!isUnrated && !isAtLeast(advisory.severity, least)) continue
      const label = labelIn(component, own)
      const line = `${label}: ${advisory.id} (${advisory.severity})`
      const exception = advisor.exceptionFor(advisory, component.package)
      const affected = { format: format.name, package: component.package, version: component.version }
      const fixes = advisor.fixes(advisory, subject)
      const finding = { advisory, relation, affected, label, path, platform, fixes, exception }
      if (exception) excepted.push(finding)
      else if (!isCertain) undecided.push({ kind: 'uncertain', reason: `${line} cannot be evaluated for this version` })
      else if (isOptional) undecided.push({ kind: 'uncertain', reason: `${line} is an optional dependency` })
      else if (isUnrated) undecided.push({ kind: 'unrated', reason: `${label}: ${advisory.id} is not rated` })
      else findings.push(finding)
    }
  }
  const formats = [...new Set(components.map(({ format }) => format))]
  const unsupported = formats
    .filter(({ advisories }) => !advisories)
    .map(({ name }) => noSource(`Cairn reads no advisories about the ${name} packages in ${own}`))
  if (components.length === 0 && unread.length === 0)
    unsupported.push(noSource(`${own} has nothing that advisories name`))
  const uncovered = [...coverages.values()].flatMap(({ gap }) => gap ?? [])
  const compared = new Set([...coverages.values()].flatMap((one) => (one.gap ? [] : one.examined)))
  const gaps = [...unread, ...uncovered, ...unsupported, ...undecided]
  const sorted = findings.sort((a, b) => bySeverity(a.advisory, b.advisory))
  const distinct = [...new Map(gaps.map((gap) => [gap.reason, gap])).values()]
  return { ...outcomeOf(sorted, distinct, [examined(components, own), ...compared].join('. ')), excepted, unsupported }
}

function labelIn(component: Component, own: string): string {
  if (component.relation === 'itself') return own
  return `${labelOf(component)}${component.relation === 'pins' ? ', pinned by' : ' in'} ${own}`
}

function noSource(reason: string): Gap {
  return { kind: 'no_source', reason }
}

function examined(components: readonly Component[], own: string): string {
  const count = (wanted: Component['relation']) => components.filter(({ relation }) => relation === wanted).length
  return `Advisories were compared with ${own}, its inventory (${count('contains')}) and its pinned dependencies (${count('pins')})`
}

function advisors({ metadata, lists, nowMs }: AssessParts): AdvisorOf {
  const made = new Map<string, Advisor>()
  return (repository, format) => {
    const key = `${repository.scope} ${format.name}`
    const advisor = made.get(key) ?? new Advisor(repository, format, { lists, metadata, nowMs })
    made.set(key, advisor)
    return advisor
  }
}
