/** What a machine gives to a remote repository: the origin, the upstream's protocol, caches, a clock and limits. */

import type { StoredBlob } from '../../../contract/records/files.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { UpstreamProtocol } from '../../../format/upstream.js'
import type { Bytes } from '../../../runtime/bytes.js'
import type { UpstreamChecks } from '../checks.js'
import type { FileLicences } from '../file-facts.js'
import type { RepositoryOrigin } from '../origin.js'
import type { Absences } from './absences.js'
import type { DraftViews } from './drafts.js'
import type { ListingCache } from './listings.js'

export interface RemoteParts {
  origin: RepositoryOrigin
  upstream: UpstreamProtocol
  listings: Pick<ListingCache, 'read'>
  /** Opens the listing of a package. Default: like any other blob. */
  openListing?: ((scope: string, name: string, blob: StoredBlob) => Promise<Bytes>) | undefined
  /** Default: the repository has its own. */
  checks?: UpstreamChecks | undefined
  /** The repository answers guesses (guessing.ts), so it must fill no cache that clients read. */
  isForGuesses?: true
  /** Default: only recorded listings and files are read. */
  drafts?: DraftViews | undefined
  /** Default: the origin's "absent" is forgotten after `absentMs`. */
  absences?: Pick<Absences, 'has' | 'note'> | undefined
  /** Default: no file is read for its licence. */
  licences?: Pick<FileLicences, 'of'> | undefined
  nowMs: () => number
  /** How long an answer that something does not exist is cached. */
  absentMs?: number
  /** How long a client waits for the origin if it could be served from the cache. */
  patienceMs?: number
  /** Maximum number of package names to remember. */
  remembered?: number
  /** Called with the reason when recorded data could not be refreshed. */
  onFault?: ((error: unknown, repository: RepositoryRecord, name: string) => void) | undefined
  /** Called when a request needs a recorded listing. */
  onListingRead?: ((scope: string, name: string) => void) | undefined
}

/** The default of `remembered`. */
export const REMEMBERED = 100_000
/** The default of `absentMs`. */
export const ABSENT_MS = 60_000

/** A release must not take longer to appear because a client has asked for it too early. */
export function absentMsOf({ metadataTtlSeconds }: RepositoryRecord, { absentMs = ABSENT_MS }: RemoteParts): number {
  return Math.min(absentMs, (metadataTtlSeconds ?? Number.POSITIVE_INFINITY) * 1000)
}
