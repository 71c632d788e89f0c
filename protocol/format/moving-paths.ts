/**
 * Paths whose bytes may change at the upstream. When a download site replaces such a file, the bytes that it had stay recorded as an
 * earlier state: a further version of the same package, with its file at `PATH/@earlier-N`. The numbers are used again, so a path
 * that changes every minute leaves no more records than one that changes every month.
 */
import type { FileRecord } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import { isIndexKind, siteOf } from './download-site.js'
import type { Repository } from './repository.js'
import type { UpstreamProtocol } from './upstream.js'

const EARLIER_STATE = /\/@earlier-\d{1,2}$/
/** There are more of these versions than a minimum age needs. */
export const EARLIER_VERSIONS: readonly string[] = Array.from({ length: 16 }, (_, at) => `earlier-${at + 1}`)

/** Whether the upstream cannot be relied on to send the same bytes again. The repository's settings or the format say so. */
export function isMutable(
  record: RepositoryRecord,
  { upstream }: { upstream?: UpstreamProtocol | undefined },
  path: string,
): boolean {
  if (record.redeploy || (record.type !== 'local' && upstream?.mutable?.(path))) return true
  const kind = siteOf(record, upstream)?.kindOf(path)
  return kind !== undefined && (kind === 'moving' || isIndexKind(kind) || isEarlierState(path))
}

export function isEarlierState(path: string): boolean {
  return path.includes('@') && EARLIER_STATE.test(path)
}

/** The path of which this one is an earlier state. Any other path stays as it is. */
export function withoutState(path: string): string {
  return path.replace(EARLIER_STATE, '')
}

/** Whether rules have put an earlier state in the place of the file that was asked for. */
export function isOfEarlierState({ version }: FileRecord): boolean {
  return EARLIER_VERSIONS.includes(version)
}

export function pathOfState(path: string, version: string): string {
  return `${path}/@${version}`
}

/** The oldest comes first. */
export async function earlierStates(repository: Pick<Repository, 'files'>, path: string): Promise<FileRecord[]> {
  const below = await repository.files({ prefix: pathOfState(path, 'earlier-'), limit: EARLIER_VERSIONS.length })
  return below.filter((file) => file.package === path).sort((a, b) => (a.number ?? 0) - (b.number ?? 0))
}
