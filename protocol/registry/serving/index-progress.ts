/**
 * Makes sure that an acknowledged change, or an upstream's new index, is in the next index that a client reads. Index sets are built after
 * their changes, so that many uploads share one build. It is therefore the reader who waits, and only while a build is due. The primary knows
 * that from its indexer (primary/packages/index-sets/indexer.ts), and a node asks the primary (node/origin/index-progress.ts).
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { OUTDATED_INDEX } from '../../format/index-set.js'
import type { Reply } from '../../http/reply.js'
import { RegistryError } from '../../runtime/errors.js'

/** Bundler gives up after ten seconds. */
const PATIENCE_MS = 8000
/** A new repository has no earlier index to serve, and its first build may have to generate an RSA key. */
const FIRST_PATIENCE_MS = 25_000
const NEW_MS = 60_000

/** How many milliseconds a reader waits for a build. */
export function indexPatience(record: RepositoryRecord, nowMs: number): number {
  return isNew(record, nowMs) ? FIRST_PATIENCE_MS : PATIENCE_MS
}

/**
 * Throws `unavailable` in place of `missing` after a build was late. A new repository may have no index yet, and a 404 would tell the
 * client that its address is wrong. Older repositories keep the 404, because clients also ask for lists that are optional.
 */
export function refuseUnbuilt(error: unknown, record: RepositoryRecord, nowMs: number): void {
  if (error instanceof RegistryError && error.kind === 'missing' && isNew(record, nowMs))
    throw new RegistryError('unavailable', `The indexes of ${record.key} are not ready yet`, { retryAfter: 5 })
}

function isNew({ createdAt }: RepositoryRecord, nowMs: number): boolean {
  return nowMs - Date.parse(createdAt) < NEW_MS
}

export interface IndexProgress {
  /** Whether the index sets of the repository may lack a change that this machine knows. */
  isBehind(record: RepositoryRecord): boolean
  /** Waits until they have all changes so far. False: the build has failed or takes too long, or the primary did not answer. Never rejects. */
  listed(record: RepositoryRecord): Promise<boolean>
}

export function asOutdated(reply: Reply): Reply {
  return { ...reply, headers: { ...reply.headers, warning: `299 - "${OUTDATED_INDEX}"` } }
}

/** `path`: that of an index. undefined: its readers do not wait for builds. */
export function progressFor(
  progress: IndexProgress | undefined,
  format: Format | undefined,
  path: string,
): IndexProgress | undefined {
  return format?.indexSets && !format.indexSets.followsDocument?.(path) ? progress : undefined
}
