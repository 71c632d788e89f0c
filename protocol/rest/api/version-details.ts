/** What a list of versions tells only on request, because it takes a look into the log for each of them. */

import type { FileRecord, VersionRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { GuideTarget } from '../../format/client-guide.js'
import { installLineOf } from '../../format/client-lines.js'
import { holderOf } from '../../registry/catalogue/holder.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import { type CatalogueView, ignoreRefusal } from '../../registry/catalogue/view.js'
import type { BriefAssessment } from '../shapes/assessment.js'
import type { ReadOptions } from './read-options.js'

interface VersionDetails {
  published_by: string | null
  downloads: number | null
  install: string | null
  assessment?: BriefAssessment
}

/** Cached files of one package that are looked at, where an upstream lists versions without their files. */
const MOST_CACHED = 2000
const NOT_ASSESSED: BriefAssessment = {
  outcome: 'unknown',
  gaps: [
    {
      kind: 'unread',
      reason: 'This version has too many files to be examined for a list. Open it to see its advisories.',
    },
  ],
  gap_count: 1,
  block_count: 0,
  severities: [],
  excepted: [],
  examined: null,
}

export async function versionDetails(
  reads: ReadOptions,
  view: CatalogueView,
  versions: readonly ShownVersion[],
  { target, principal }: { target: GuideTarget; principal: Principal },
): Promise<VersionDetails[]> {
  const cached = await cachedFiles(reads, view, versions)
  const seen = (files: readonly { path: string }[]) =>
    files.map(({ path }) => path).filter((path) => view.maySeeMetadata(path))
  const countedOf = ({ record }: ShownVersion) =>
    seen([...record.files, ...cached.filter(({ version }) => version === record.version)])
  // Assessing a large data set reads its whole list of files, which a page cannot do for each commit. Its own page has the assessment.
  const hasTrees = view.format?.parts?.composition?.treeOf !== undefined
  const assessed = versions.filter(({ isAbridged }) => !(hasTrees && isAbridged))
  const [counts, assessments] = await Promise.all([
    reads.packageUses?.ofFiles(countingScopes(reads, view, principal), versions.flatMap(countedOf)),
    reads.listedFindings?.ofVersions(view, assessed, principal),
  ])
  const details: VersionDetails[] = []
  for (const version of versions) {
    const assessment = assessments && (assessments[assessed.indexOf(version)] ?? NOT_ASSESSED)
    const { record, label, refusal } = version
    const files = seen(record.files)
    const asked = { ...target, package: { name: record.package, version: label, files } }
    details.push({
      published_by: (await publisherOf(reads, view, record)).published_by,
      // One installation may fetch several files of a version, so the most wanted file counts.
      downloads: counts ? Math.max(0, ...countedOf(version).map((path) => counts.get(path) ?? 0)) : null,
      install: (!refusal && view.format && installLineOf(view.format, asked)) || null,
      ...(assessment && { assessment }),
    })
  }
  return details
}

/** A version that an upstream lists has no entry in the log. */
export async function publisherOf(
  { authorOf }: Pick<ReadOptions, 'authorOf'>,
  view: CatalogueView,
  record: VersionRecord,
): Promise<Record<'published_by' | 'published_from', string | null>> {
  const { type } = await holderOf(view, record)
  if (type === 'remote') return { published_by: 'upstream', published_from: null }
  const author = await authorOf?.(record.first)
  return { published_by: author?.by ?? null, published_from: author?.node ?? null }
}

/** A download is counted in the repository that the client has asked, which may be a virtual one around this one. */
function countingScopes({ metadata, gate, members }: ReadOptions, view: CatalogueView, principal: Principal): string[] {
  const { record: own, virtual } = view.repository
  const within = virtual?.members ?? []
  const around = metadata
    .repositories()
    .filter((record) => record.type === 'virtual' && gate.maySeeMetadataBelow(principal, record, '') === true)
    .filter((record) => members(record).some((member) => member.record.scope === own.scope))
  return [own, ...within.map(({ record }) => record), ...around].map(({ scope }) => scope)
}

async function cachedFiles(
  { packageUses }: ReadOptions,
  { format, repository }: CatalogueView,
  versions: readonly ShownVersion[],
): Promise<FileRecord[]> {
  const name = versions.find(({ record }) => record.files.length === 0)?.record.package
  const prefix = name === undefined ? undefined : format?.grammar?.path?.(name)
  if (!packageUses || prefix === undefined) return []
  const files = await repository
    .held()
    .files({ prefix: prefix.endsWith('/') ? prefix : `${prefix}/`, limit: MOST_CACHED })
    .catch(ignoreRefusal)
  return files?.filter((file) => file.package === name) ?? []
}
