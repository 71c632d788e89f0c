/**
 * Paths whose bytes may change at the upstream. When a download site replaces such a file, the bytes that it had stay recorded as an
 * earlier state: a further version of the same package, with its file at `PATH/@TIME`. TIME is when Cairn had fetched them.
 */
import type { FileRecord } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import { isIndexKind, siteOf } from './download-site.js'
import type { Repository } from './repository.js'
import type { UpstreamProtocol } from './upstream.js'

const EARLIER_STATE = /\/@\d{8}T\d{9}Z$/
/** More than are ever kept. */
const MOST_STATES = 64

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
  return path.endsWith('Z') && EARLIER_STATE.test(path)
}

/** Whether rules have put an earlier state in the place of the file that was asked for. */
export function isOfEarlierState({ version }: FileRecord): boolean {
  return isEarlierState(`/@${version}`)
}

/** The version and the path under which a file is kept once it is replaced. */
export function asEarlierState({ path, publishedAt }: FileRecord): { version: string; path: string } {
  const version = new Date(publishedAt).toISOString().replace(/[-:.]/g, '')
  return { version, path: `${path}/@${version}` }
}

/** The oldest comes first. */
export async function earlierStates(repository: Pick<Repository, 'files'>, path: string): Promise<FileRecord[]> {
  const below = await repository.files({ prefix: `${path}/@`, limit: MOST_STATES })
  return below.filter((file) => file.package === path && isEarlierState(file.path))
}
