/**
 * Lists who downloaded the affected versions. A version that was removed, or that only a snapshot keeps, may still be installed where it was
 * downloaded, so its downloaders are listed too, and leave the answer open.
 */
import type pg from 'pg'
import type { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { distinctGaps, type Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { whoUsesShape } from '../../../protocol/rest/shapes/who-uses.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UseQuestion } from './affected-packages.js'
import {
  type CountedScopes,
  downloadersOf,
  downloadersOfPaths,
  hasDownloaders,
  type VersionDownloader,
} from './download-stats.js'
import { deletedRepositories, removedVersions, versionsOfDeleted } from './former-versions.js'
import type { SnapshotUse } from './snapshot-versions.js'
import type { FoundUse } from './uses.js'
import type { UseVisibility } from './visibility.js'

interface DownloaderSearch {
  question: UseQuestion
  /** The formats that the question is most likely about. */
  meant: readonly Format[]
  visibility: UseVisibility
  stored: readonly FoundUse[]
  frozen: readonly SnapshotUse[]
  scopesOf: CountedScopes
}

type ListedDownloaders = NonNullable<z.input<typeof whoUsesShape>['downloaders']>

const MOST_NAMED = 5

export async function recordedDownloaders(
  parts: { pool: Pick<pg.Pool, 'query'>; metadata: Metadata },
  search: DownloaderSearch,
  limit: number,
): Promise<{ downloaders: ListedDownloaders; hasMore: boolean; gaps: Gap[] }> {
  const { pool, metadata } = parts
  const { question, stored, frozen, scopesOf } = search
  const removed = await removedVersions(parts, question, search.visibility)
  const repositories = await deletedRepositories(parts, metadata.access('safeguards', 'registry')?.downloaderDays ?? 0)
  const deleted = await versionsOfDeleted(parts, question, repositories)
  const former = [...removed.found, ...deleted.found]
  const versions = [...stored, ...former]
  const rows = await downloadersOf(pool, versions, scopesOf, limit + 1)
  const ofSnapshots = await downloadersOfPaths(pool, frozen, scopesOf, limit + 1)
  const downloaders = distinct([...listed(rows, versions), ...listed(ofSnapshots, frozen)])
  const gaps = rows
    .flatMap(({ version }) => former[version - stored.length] ?? [])
    .map(({ details, repository: { key, scope } }): Gap => {
      const fate = metadata.scope(scope) ? `was removed from ${key}` : `was deleted with the repository ${key}`
      return { kind: 'uncertain', reason: `${labelOf(details.shown)} ${fate}, but its downloaders may still use it` }
    })
  return {
    downloaders: downloaders.slice(0, limit),
    hasMore: [downloaders, rows, ofSnapshots].some(({ length }) => length > limit),
    gaps: [
      ...distinctGaps(gaps).slice(0, MOST_NAMED),
      ...removed.gaps,
      ...deleted.gaps,
      ...(await unknownSources(pool, repositories, search)),
    ],
  }
}

function listed(rows: readonly VersionDownloader[], versions: readonly FoundUse[]): ListedDownloaders {
  return rows.flatMap(({ user, address, version, count, lastAt }) => {
    const shown = versions[version]?.details.shown
    return shown ? { user: user || null, address, ...shown, count, downloaded_at: lastAt.toISOString() } : []
  })
}

/**
 * One download counts for every member of a virtual repository that has the version, and for a snapshot as well as its source. So the rows of
 * a downloader and a version become one, with the highest count rather than the sum. The newest comes first.
 */
function distinct(rows: ListedDownloaders): ListedDownloaders {
  const kept = new Map<string, ListedDownloaders[number]>()
  for (const row of rows.toSorted((a, b) => b.downloaded_at.localeCompare(a.downloaded_at))) {
    const key = JSON.stringify([row.user, row.address, row.package, row.version])
    const newest = kept.get(key) ?? row
    kept.set(key, { ...newest, count: Math.max(newest.count, row.count) })
  }
  return [...kept.values()]
}

/** Only the file of a mirrored package names its source package, and the files of a deleted repository are gone. */
async function unknownSources(
  pool: Pick<pg.Pool, 'query'>,
  deleted: readonly RepositoryRecord[],
  { meant, scopesOf }: DownloaderSearch,
): Promise<Gap[]> {
  const gaps: Gap[] = []
  for (const record of deleted) {
    const isMeant = meant.some(({ name, advisories }) => name === record.format && advisories?.distribution)
    if (record.type !== 'remote' || !isMeant || !(await hasDownloaders(pool, record, scopesOf))) continue
    const reason = `Downloads from the deleted repository ${record.key} were searched only by the names of binary packages, not by those of their sources`
    if (gaps.push({ kind: 'unread', reason }) === MOST_NAMED) break
  }
  return gaps
}
