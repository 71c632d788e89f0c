/**
 * Answers whether the absence of advisories means anything: it says which data of what age a package was compared with, or why nobody
 * may call the package clean. Everybody may read its sentences, so they name no source.
 */

import type { AdvisorySourceRecord, EcosystemArchive } from '../../contract/records/advisories.js'
import type { Severity } from '../../contract/records/advisory.js'
import type { Gap } from '../../format/outcome.js'
import { matches } from '../../runtime/glob.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { AdvisedFormat } from './affects.js'
import { coveredBy, distributionOf } from './archives.js'
import type { AdvisoryLists } from './lists.js'

export interface CoverageParts {
  lists: Pick<AdvisoryLists, 'listOf' | 'failing'>
  metadata: Pick<Metadata, 'accessAll'>
  nowMs: () => number
}

export interface CoverageQuestion {
  /** The lowest severity of interest. `malware` needs a source of malware, and any other one of vulnerabilities. Default: all. */
  least?: Severity | undefined
  /**
   * For a distribution's packages: globs for the releases that they may belong to, each of which must be covered. `['*']` asks whether any
   * is. undefined: the release is not known.
   */
  releases?: readonly string[] | undefined
}

/** `isFault`: a source would cover the packages, but its list is unreadable or stale. */
export type AdvisoryCoverage = { examined: string; gap?: undefined } | { gap: Gap; isFault: boolean }

/** A source with a URL no longer covers anything when it has not been updated for this long. */
export const STALE_DAYS = 7
const DAY_MS = 86_400_000

interface CoveringArchive extends EcosystemArchive {
  ecosystem: string
  isStale: boolean
}

export function coverageOf(
  parts: CoverageParts,
  format: AdvisedFormat,
  { least, releases }: CoverageQuestion = {},
): AdvisoryCoverage {
  const { name, advisories } = format
  if (!advisories) return noSource(`No database of advisories names ${name} packages`)
  const sources = parts.metadata.accessAll('advisorySource')
  const naming = sources.filter(({ list }) => list?.counts.named[name])
  if (naming.some(({ id }) => !parts.lists.listOf(id) || parts.lists.failing.includes(id)))
    return noSource(`A list of advisories about ${name} packages cannot be read`, true)
  const ecosystems = advisories.distribution ? advisories.ecosystems : [name]
  const archives = sources.flatMap((one) => archivesOf(parts, one)).filter((one) => ecosystems.includes(one.ecosystem))
  const wanted = advisories.distribution ? (releases ?? advisories.distribution.presumed) : [name]
  if (!wanted?.length) {
    if (archives.length === 0) return noSource(`No source of advisories covers ${name}`)
    const reason = `It is not known for which distribution the ${name} packages were built`
    return { gap: { kind: 'uncertain', reason }, isFault: false }
  }
  const used: CoveringArchive[] = []
  for (const glob of wanted) {
    const label = glob === '*' ? name : glob.replace(/[:*]+/g, ' ').trim()
    const about = archives.filter((archive) => includes(archive, glob))
    const fitting = about.filter(({ covers }) => covers !== (least === 'malware' ? 'vulnerabilities' : 'malware'))
    const [newest] = fitting.sort((a, b) => Number(a.isStale) - Number(b.isStale) || (a.at < b.at ? 1 : -1))
    if (!newest) return noSource(uncovered(label, about, naming))
    if (newest.isStale)
      return noSource(`The advisories about ${label} have not been updated since ${dayOf(newest.at)}`, true)
    used.push(...(glob === '*' ? fitting.filter(({ isStale }) => !isStale) : [newest]))
  }
  const hasMalware = archives.some(({ covers, isStale }) => covers !== 'vulnerabilities' && !isStale)
  return { examined: examined(used, hasMalware) }
}

/** When a source with a URL was last found to be up to date, within a day. undefined: it has no URL, or no list. */
function confirmedAt({ url, confirmed, list }: AdvisorySourceRecord): string | undefined {
  return url === undefined ? undefined : (confirmed ?? list?.at)
}

export function isStale(source: AdvisorySourceRecord, nowMs: number): boolean {
  const at = confirmedAt(source)
  return at !== undefined && nowMs - Date.parse(at) > STALE_DAYS * DAY_MS
}

function archivesOf({ lists, nowMs }: CoverageParts, source: AdvisorySourceRecord): CoveringArchive[] {
  const list = lists.listOf(source.id)
  return [...(list ? coveredBy(source, list) : [])].map(([ecosystem, archive]) => ({
    ...archive,
    ecosystem,
    at: confirmedAt(source) ?? archive.at,
    isStale: isStale(source, nowMs()),
  }))
}

function includes({ ecosystem, releases }: CoveringArchive, glob: string): boolean {
  return releases ? releases.some((release) => matches(glob, release)) : matches(distributionOf(glob), ecosystem)
}

function uncovered(label: string, about: readonly CoveringArchive[], naming: readonly AdvisorySourceRecord[]): string {
  const none = `No source of advisories covers ${label}`
  if (about[0]) return `The sources of advisories cover only ${about[0].covers} in ${label}`
  const isOld = naming.some(({ list }) => list?.hasArchive && !list.archives)
  return isOld ? `${none}; an archive that an earlier version of Cairn imported may have to be imported again` : none
}

function examined(used: readonly CoveringArchive[], hasMalware: boolean): string {
  const names = [...new Set(used.map(({ ecosystem }) => ecosystem))].join(', ')
  const { at, newest } = used.reduce((oldest, one) => (one.at < oldest.at ? one : oldest))
  const age = newest === undefined ? dayOf(at) : `${dayOf(at)} (the newest is of ${dayOf(newest)})`
  return `Compared with the advisories about ${names} as of ${age}${hasMalware ? '' : ', which do not cover malware'}`
}

function noSource(reason: string, isFault = false): AdvisoryCoverage {
  return { gap: { kind: 'no_source', reason }, isFault }
}

function dayOf(time: string): string {
  return time.slice(0, 10)
}
