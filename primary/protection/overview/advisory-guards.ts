/** The rows of the overview for the guards that need advisories: malware, vulnerabilities, and the inventory that finds packages inside others. */
import { DEFAULT_POLICY, type ImportedList } from '../../../protocol/contract/records/advisories.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { Inventory } from '../inventory/inventory.js'
import { counted, type GuardedRepositories, type GuardGap, gapAbout } from './guard-row.js'
import { coverageGaps, coverageIn, hasImages, SOURCES_PAGE, type TopicCoverageParts } from './topic-coverage.js'

export interface AdvisoryGuardParts extends TopicCoverageParts {
  inventory: Inventory
}

const NOT_READING: GuardGap = {
  reason: 'CAIRN_READ_IMAGES is off, so nothing is known about the packages inside images and other packages.',
  page: '/docs/protection/inventory',
}
const BEHIND: GuardGap = { reason: 'The newest versions are not counted yet.', page: '/admin/who-uses' }

export async function advisoryGuards(parts: AdvisoryGuardParts, guarded: GuardedRepositories): Promise<GuardRow[]> {
  const stores = guarded.repositories.filter(({ type }) => type !== 'virtual')
  return [malwareRow(parts, stores), await vulnerabilityRow(parts, guarded, stores), await inventoryRow(parts, stores)]
}

function malwareRow(parts: AdvisoryGuardParts, stores: readonly RepositoryRecord[]): GuardRow {
  const coverage = coverageIn(parts, stores, 'malware')
  const known = listsInUse(parts).reduce((sum, { counts }) => sum + counts.malware, 0)
  const isOn = known > 0 || coverage.covered.length > 0
  const inside =
    'Malware inside an image or another package is shown and can stop a promotion, but does not withhold it.'
  return {
    guard: 'malware',
    title: 'Malware',
    page: SOURCES_PAGE,
    state: isOn ? 'on' : 'off',
    summary: isOn
      ? `Cairn has ${counted(known, 'notice')} of malware, and refuses the packages that they name. An image or package with malware inside is marked, and served until you block it.`
      : 'Cairn knows of no malware, so it blocks none.',
    repositories: coverage.covered,
    stopped: [],
    gaps: [
      ...coverageGaps(coverage),
      ...(isOn && hasImages(parts, stores) ? [{ reason: inside, page: '/admin/stages' }] : []),
    ],
  }
}

async function vulnerabilityRow(
  parts: AdvisoryGuardParts,
  { rules }: GuardedRepositories,
  stores: readonly RepositoryRecord[],
): Promise<GuardRow> {
  const coverage = coverageIn(parts, stores, 'vulnerabilities')
  const { blockFrom } = parts.metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
  const hasAny = listsInUse(parts).some(({ counts }) => counts.advisories > counts.malware)
  const trial = rules.find(({ kind, only_reports }) => kind === 'advisories' && only_reports)
  const effect =
    blockFrom === 'malware'
      ? 'Known vulnerabilities are shown, and block nothing.'
      : `Nobody gets versions with a vulnerability of ${blockFrom} severity or higher.`
  return {
    guard: 'vulnerabilities',
    title: 'Vulnerabilities',
    page: '/advisories',
    state: !hasAny ? 'off' : blockFrom === 'malware' ? 'reports' : 'on',
    summary: hasAny
      ? `${effect}${trial ? ` Only reports: ${trial.sentence}` : ''}`
      : 'Cairn knows of no vulnerabilities.',
    repositories: coverage.covered,
    stopped: [],
    gaps: [
      ...coverageGaps(coverage),
      ...(blockFrom === 'malware' ? [] : await unratedGaps(parts, stores)),
      ...exceptionGaps(parts),
    ],
  }
}

/** A list that cannot be read blocks nothing, whatever its record says. */
function listsInUse({ advisories: { sources, known } }: AdvisoryGuardParts): ImportedList[] {
  return sources.all().flatMap(({ id }) => known.lists.listOf(id) ?? [])
}

/** No threshold blocks an advisory that has no severity. */
async function unratedGaps(
  { advisories }: AdvisoryGuardParts,
  stores: readonly RepositoryRecord[],
): Promise<GuardGap[]> {
  const unrated = await advisories.countUnrated(stores)
  const reason = `Stored versions have advisories that nobody has rated (${unrated}), and these block nothing.`
  return unrated === 0 ? [] : [{ reason, page: '/advisories' }]
}

function exceptionGaps({ metadata, nowMs }: AdvisoryGuardParts): GuardGap[] {
  const running = metadata.accessAll('advisoryException').filter(({ until }) => Date.parse(until) > nowMs())
  const ids = running.flatMap(({ advisories: [id] }) => id ?? [])
  return gapAbout(ids, SOURCES_PAGE, (names) => `There are exceptions for ${names}.`)
}

export async function unreadGaps(parts: AdvisoryGuardParts, stores: readonly RepositoryRecord[]): Promise<GuardGap[]> {
  if (!parts.inventory.isOn) return [NOT_READING]
  const byScope = new Map(stores.map((record) => [record.scope, record]))
  return (await parts.inventory.backlog()).flatMap(({ scope, waiting, notWhole }) => {
    const record = byScope.get(scope)
    if (!record) return []
    const noun = hasImages(parts, [record]) ? 'image' : 'version'
    const page = `/admin/protection/unread/${encodeURIComponent(record.key)}`
    return [
      ...(notWhole > 0 ? [{ reason: `${record.key}: ${counted(notWhole, noun)} not read whole.`, page }] : []),
      ...(waiting > 0 ? [{ reason: `${record.key}: ${counted(waiting, noun)} not read yet.`, page }] : []),
    ]
  })
}

async function inventoryRow(parts: AdvisoryGuardParts, stores: readonly RepositoryRecord[]): Promise<GuardRow> {
  const { inventory } = parts
  const isCurrent = !inventory.isOn || (await inventory.catchUpBriefly())
  const gaps = await unreadGaps(parts, stores)
  return {
    guard: 'inventory',
    title: 'Looking inside',
    page: '/admin/who-uses',
    state: inventory.isOn ? 'on' : 'off',
    summary: inventory.isOn
      ? 'Cairn finds the packages inside images and other packages, and compares them with the advisories.'
      : 'Cairn does not look inside images and other packages.',
    repositories: [],
    stopped: [],
    gaps: isCurrent ? gaps : [...gaps, BEHIND],
  }
}
