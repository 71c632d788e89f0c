/**
 * Decides what a source covers. Only an archive of a whole ecosystem shows that a package has no advisory, and OSV's format does not say
 * whether a file is one, so Cairn judges by its size and address. An administrator's declaration overrides that judgement.
 */

import type {
  AdvisorySourceRecord,
  CoveredTopics,
  EcosystemArchive,
  ImportedList,
} from '../../contract/records/advisories.js'
import type { Advisory, AffectedPackage } from '../../contract/records/advisory.js'
import type { AdvisedFormat } from './affects.js'

/** The smallest public databases have several hundred advisories, and a file that somebody wrote by hand has a few. */
const LEAST_OF_ARCHIVE = 100
/** The archive of a distribution also has a few entries about releases that it no longer follows. */
const LEAST_OF_RELEASE = 10

/** The name under which coverage is kept: that of the format, or for a distribution its name in OSV, such as `AlmaLinux`. */
function ecosystemOf({ format, release }: AffectedPackage): string {
  return release === undefined ? format : distributionOf(release)
}

export function distributionOf(release: string): string {
  return release.replace(/:.*/s, '')
}

interface EcosystemCounts {
  vulnerabilities: number
  malware: number
  newest: string
  releases: Map<string, number>
}

/** Counts the advisories of one delivery by ecosystem. */
export class DeliveryTally {
  readonly #ecosystems = new Map<string, EcosystemCounts>()

  add({ affected, severity, modified, withdrawn }: Advisory): void {
    const [ecosystem, ...others] = new Set(affected.map(ecosystemOf))
    // The archive of one ecosystem contains the advisories that it shares with others, and says nothing else about those.
    if (ecosystem === undefined || others.length > 0 || withdrawn !== undefined) return
    const counts = this.#ecosystems.get(ecosystem) ?? {
      vulnerabilities: 0,
      malware: 0,
      newest: '',
      releases: new Map(),
    }
    this.#ecosystems.set(ecosystem, counts)
    counts[severity === 'malware' ? 'malware' : 'vulnerabilities']++
    if (modified > counts.newest) counts.newest = modified
    for (const release of new Set(affected.flatMap((entry) => entry.release ?? [])))
      counts.releases.set(release, (counts.releases.get(release) ?? 0) + 1)
  }

  /** `published`: the ecosystem whose archive OSV publishes at an address like the delivery's. It need not be large. */
  archives(at: string, published: string | undefined): Record<string, EcosystemArchive> {
    const archives: Record<string, EcosystemArchive> = {}
    for (const [ecosystem, counts] of this.#ecosystems) {
      const isPublished = ecosystem === published && counts.vulnerabilities > 0
      const covers = isPublished ? 'all' : topicsOf(counts, counts.releases.size > 0)
      if (covers === 'none') continue
      const followed = [...counts.releases].filter(([, count]) => isPublished || count >= LEAST_OF_RELEASE)
      const releases = counts.releases.size > 0 ? { releases: followed.map(([release]) => release).sort() } : {}
      archives[ecosystem] = { covers, at, newest: counts.newest, ...releases }
    }
    return archives
  }
}

/** The ecosystem whose archive OSV and its mirrors have at such an address: `…/PyPI/all.zip`. */
export function publishedAt(url: string, formats: readonly AdvisedFormat[]): string | undefined {
  const [folder = '', file] = new URL(url).pathname.replaceAll('%20', ' ').split('/').slice(-2)
  const [name = ''] = folder.split(/[:.]|%3A/i, 1)
  const format =
    file === 'all.zip' ? formats.find(({ advisories }) => advisories?.ecosystems.includes(name)) : undefined
  return format?.advisories?.distribution ? name : format?.name
}

/** Some ecosystems have had hardly any malware, and distributions report it like a vulnerability. */
function topicsOf(
  { vulnerabilities, malware }: Pick<EcosystemCounts, 'vulnerabilities' | 'malware'>,
  isDistribution: boolean,
): CoveredTopics {
  if (vulnerabilities >= LEAST_OF_ARCHIVE) return malware > 0 || isDistribution ? 'all' : 'vulnerabilities'
  return malware >= LEAST_OF_ARCHIVE ? 'malware' : 'none'
}

/** The archives that were imported into a list. Those of an earlier version of Cairn are estimated, but distributions cannot be. */
export function archivesIn({ archives, hasArchive, counts, at }: ImportedList): Record<string, EcosystemArchive> {
  if (archives || !hasArchive) return archives ?? {}
  const estimated = Object.entries(counts.exclusive).flatMap(([format, count]): [string, EcosystemArchive][] => {
    const elsewhere = counts.advisories + counts.withdrawn - count
    const covers = topicsOf({ vulnerabilities: count - counts.malware, malware: counts.malware - elsewhere }, false)
    return covers === 'none' || format === 'debian' || format === 'rpm' ? [] : [[format, { covers, at }]]
  })
  return Object.fromEntries(estimated)
}

/** Adds the archives of an upload to the earlier ones, whose advisories stay. The older date counts unless the upload replaces them. */
export function withArchives(
  before: Record<string, EcosystemArchive>,
  added: Record<string, EcosystemArchive>,
): Record<string, EcosystemArchive> {
  const all = { ...before }
  for (const [ecosystem, archive] of Object.entries(added)) {
    const old = before[ecosystem] ?? archive
    const releases = archive.releases && { releases: [...new Set([...(old.releases ?? []), ...archive.releases])] }
    const covers = old.covers === archive.covers ? old.covers : 'all'
    all[ecosystem] = { ...(archive.covers === 'malware' && covers === 'all' ? old : archive), ...releases, covers }
  }
  return all
}

/** What a source covers with this list, by ecosystem. A declared distribution is covered in all its releases. */
export function coveredBy({ declared = {} }: AdvisorySourceRecord, list: ImportedList): Map<string, EcosystemArchive> {
  const covered = new Map(Object.entries(archivesIn(list)))
  for (const [ecosystem, covers] of Object.entries(declared)) {
    if (covers === 'none') covered.delete(ecosystem)
    else covered.set(ecosystem, { covers, at: covered.get(ecosystem)?.at ?? list.at })
  }
  return covered
}
