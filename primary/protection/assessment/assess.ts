/**
 * The one assessment of a version, which promotion, pages and commands share. It applies blocks, advisories and their exceptions to the
 * version's components. Whatever could not be examined or decided is a gap, so that such a version is never clean.
 */

import { type Advisory, bySeverity, isAtLeast, type Severity } from '../../../protocol/contract/records/advisory.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { distinctGaps, type Gap, outcomeOf } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { hasTagsForVersions } from '../../../protocol/format/tagged.js'
import { Advisor, type AdvisorParts } from '../../../protocol/registry/advisories/advisor.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import type {
  AdvisedComponent,
  AssessedVersion,
  Assessment,
  AssessOptions,
  BlockFinding,
  VersionFinding,
} from './assessment.js'
import { type BlockJudgeParts, ComponentBlocks } from './blocks.js'
import type { VersionComponents } from './components.js'
import { type DependencyContentParts, withDependencyContents } from './dependency-contents.js'

export type AssessParts = DependencyContentParts & AdvisorParts & BlockJudgeParts

/** What advisories say about one package, wherever it occurs. */
interface PackageJudgement {
  advisories: (Pick<VersionFinding, 'advisory' | 'fixes' | 'exception'> & { isCertain: boolean })[]
  coverage: ReturnType<Advisor['coverage']>
}

type PackageJudge = (repository: RepositoryRecord, component: AdvisedComponent) => PackageJudgement

interface BlockVerdicts {
  findings: BlockFinding[]
  gaps: Gap[]
}

const NAMED_IN_GAP = 3
const RELATION_WORDS = { contains: ' in', pins: ', pinned by', needs: ', needed by' }

export async function assess(
  parts: AssessParts,
  versions: readonly AssessedVersion[],
  least: Severity = 'unknown',
  options: AssessOptions = {},
): Promise<Assessment[]> {
  const found = await withDependencyContents(parts, versions, options)
  const [judge, blocks] = [judgeOf(parts, least), new ComponentBlocks(parts, options.reader)]
  const all: Assessment[] = []
  for (const one of found) all.push(await assessOne(one, judge, await blocksOn(one, blocks), least))
  return all
}

async function assessOne(
  { recorded: { version, format }, components, ranges, followed, gaps: unread }: VersionComponents,
  judge: PackageJudge,
  blocked: BlockVerdicts,
  least: Severity,
): Promise<Assessment> {
  const own = labelOf(version.shown)
  const findings: VersionFinding[] = []
  const excepted: VersionFinding[] = []
  const undecided: Gap[] = []
  const uncovered: Gap[] = []
  const compared = new Set<string>()
  for (const component of [...components, ...ranges].filter(({ ecosystem }) => ecosystem.advisories)) {
    if (pace.isDue) await pace.rest()
    const { advisories, coverage } = judge(version.target ?? version.repository, component)
    const isRange = component.relation === 'needs'
    if (!isRange && coverage.gap) uncovered.push(coverage.gap)
    if (!isRange && !coverage.gap) compared.add(coverage.examined)
    for (const { isCertain, ...said } of advisories) {
      if (isRange && !(isCertain && said.advisory.severity === 'malware')) continue
      const finding = { ...said, component, label: labelIn(component, own) }
      const doubt = doubtAbout(finding, component, isCertain, least)
      if (said.exception) excepted.push(finding)
      else if (doubt) undecided.push(doubt)
      else findings.push(finding)
    }
  }
  const unsupported = unsupportedIn(components, own, unread.length > 0)
  if (format?.deploysImages?.(version.record))
    unsupported.push({ kind: 'no_source', reason: `Cairn does not examine the images that ${own} deploys` })
  const gaps = [
    ...blocked.gaps,
    ...unread,
    ...uncovered,
    ...unsupported,
    ...undecided,
    ...unidentified(components, own),
  ]
  findings.sort((a, b) => bySeverity(a.advisory, b.advisory))
  const examined = [examinedIn({ components, ranges, followed }, own), ...compared].join('. ')
  const outcome = outcomeOf([...blocked.findings, ...findings], distinctGaps(gaps), examined)
  return { ...outcome, excepted, unsupported, compared: examined, components }
}

async function blocksOn(
  { recorded, components, ranges }: VersionComponents,
  blocks: ComponentBlocks,
): Promise<BlockVerdicts> {
  const { version, format, parts } = recorded
  const own = labelOf(version.shown)
  const verdicts: BlockVerdicts = { findings: [], gaps: [] }
  for (const { record, platform } of parts) {
    const judged = format && hasTagsForVersions(format) ? record : { ...record, ...version.shown }
    const block = format && blocks.ofRecord(version, format, judged)
    if (!block) continue
    const component = { ...version.shown, format: format.name, relation: 'itself', platform } as const
    verdicts.findings.push({ component, label: own, reason: block.reason })
    break
  }
  for (const component of [...components, ...ranges].filter(({ relation }) => relation !== 'itself')) {
    if (pace.isDue) await pace.rest()
    const block = blocks.ofComponent(version, component)
    if (!block) continue
    const label = labelIn(component, own)
    const doubt = doubtAboutBlock(component, block.isCertain)
    if (doubt === undefined) verdicts.findings.push({ component, label, reason: block.reason })
    else verdicts.gaps.push({ kind: 'uncertain', reason: `${label}: ${doubt}` })
  }
  return verdicts
}

/** Says why a block that may apply is no finding. */
function doubtAboutBlock({ isOptional, isReplaceable }: AdvisedComponent, isCertain: boolean): string | undefined {
  if (isOptional) return 'This optional dependency is blocked'
  if (!isCertain) return 'A package like this one is blocked'
  return isReplaceable ? 'This dependency is blocked, unless the build replaces or excludes it' : undefined
}

/** Says why an advisory that may apply is no finding. */
function doubtAbout(
  { advisory, label }: VersionFinding,
  { isUncertain, isOptional, isReplaceable }: AdvisedComponent,
  isCertain: boolean,
  least: Severity,
): Gap | undefined {
  const uncertain = (why: string): Gap => ({
    kind: 'uncertain',
    reason: `${label}: ${advisory.id} (${advisory.severity}) ${why}`,
  })
  if (!isCertain) return uncertain('cannot be evaluated for this version')
  if (isUncertain) return uncertain('may apply, since it names a package like this one')
  if (isOptional) return uncertain('applies if this optional dependency is installed')
  if (isUnrated(advisory, least)) return { kind: 'unrated', reason: `${label}: ${advisory.id} is not rated` }
  return isReplaceable ? uncertain('applies unless the build replaces or excludes this dependency') : undefined
}

function isUnrated({ severity }: Advisory, least: Severity): boolean {
  return severity === 'unknown' && least !== 'unknown'
}

function labelIn(component: AdvisedComponent, own: string): string {
  if (component.relation === 'itself') return own
  const holder = component.through === undefined ? own : `${component.through}, a dependency of ${own}`
  return `${labelOf(component)}${RELATION_WORDS[component.relation]} ${holder}`
}

function unsupportedIn(components: readonly AdvisedComponent[], own: string, isUnread: boolean): Gap[] {
  const formats = new Set(components.flatMap(({ ecosystem }) => (ecosystem.advisories ? [] : ecosystem.name)))
  const reasons = [...formats].map((name) => `Cairn reads no advisories about the ${name} packages in ${own}`)
  if (components.length === 0 && !isUnread) reasons.push(`${own} has nothing that advisories name`)
  return reasons.map((reason) => ({ kind: 'no_source', reason }))
}

function unidentified(components: readonly AdvisedComponent[], own: string): Gap[] {
  const paths = [...new Set(components.flatMap((one) => (one.isUncertain ? (one.path ?? one.package) : [])))]
  if (paths.length === 0) return []
  const named = someOf(paths, NAMED_IN_GAP)
  return [{ kind: 'uncertain', reason: `${own}: These files do not tell for sure which package they are: ${named}` }]
}

function examinedIn(
  { components, ranges, followed }: Omit<VersionComponents, 'recorded' | 'gaps'>,
  own: string,
): string {
  const pins = components.filter(({ relation }) => relation === 'pins').length
  const inside = components.filter(({ relation, through }) => relation === 'contains' && through === undefined).length
  const closed = pins - followed.pins
  const open = ranges.length - followed.ranges
  const omitted = [
    ...(closed > 0
      ? [`the contents of pinned dependencies that were not found in a local repository (${closed})`]
      : []),
    ...(open > 0 ? [`the versions that clients choose for its other dependencies (${open})`] : []),
  ]
  const rest = omitted.length > 0 ? `, but not ${omitted.join(', or ')}` : ''
  const examined = [
    own,
    `the packages inside it (${inside})`,
    ...(followed.ranges > 0 ? [`the hosted versions that clients take for its ranges (${followed.ranges})`] : []),
  ]
  return `Examined ${examined.join(', ')} and its pinned dependencies (${pins})${rest}`
}

/** The images on one page share most of their packages, so each package is judged once. */
function judgeOf(parts: AssessParts, least: Severity): PackageJudge {
  const advisors = new Map<string, Advisor>()
  const advisorOf = (repository: RepositoryRecord, format: Format): Advisor => {
    const key = `${repository.scope} ${format.name}`
    const advisor = advisors.get(key) ?? new Advisor(repository, format, parts)
    advisors.set(key, advisor)
    return advisor
  }
  const coverages = new Map<string, PackageJudgement['coverage']>()
  const judgements = new Map<string, PackageJudgement>()
  return (repository, { ecosystem, package: name, subject }) => {
    const place = `${repository.scope} ${ecosystem.name} ${subject.releases}`
    const key = `${place} ${name} ${subject.knownAs.map(labelOf)}`
    const known = judgements.get(key)
    if (known) return known
    const advisor = advisorOf(repository, ecosystem)
    const coverage = coverages.get(place) ?? advisor.coverage(subject, least)
    const advisories = advisor
      .findingsOn(name, subject)
      .filter(({ advisory }) => isAtLeast(advisory.severity, least) || isUnrated(advisory, least))
      .map(({ advisory, isCertain }) => ({
        advisory,
        isCertain,
        fixes: advisor.fixes(advisory, subject),
        exception: advisor.exceptionFor(advisory, name),
      }))
    coverages.set(place, coverage)
    judgements.set(key, { advisories, coverage })
    return { advisories, coverage }
  }
}
