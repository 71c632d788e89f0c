/** What a remote repository asks of its origin, and what it learns about the age of its data. The primary and nodes each implement it. */

import type { FileRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { OriginCheck, UpstreamFreshness } from '../../format/freshness.js'
import type { OwningVersion } from '../../format/upstream.js'
import type { Arrival } from '../../stores/arrival.js'

/** A file that a remote repository requests from its origin. */
export interface OriginFileRequest {
  path: string
  /** The package that the file would belong to. */
  package: string
  /**
   * Looks the file up in the upstream's listing; undefined: the listing does not have it. An origin that knows the answer itself need not
   * call this.
   */
  owner: () => Promise<OwningVersion | undefined>
  /** The recorded file under this path, which may be outdated. */
  held: FileRecord | undefined
  /** The upstream's index describes the held file with other sums, which `owner` gives. The fetched file takes its place. */
  isReplaced?: true
  /** The client demands that the upstream is asked now. */
  mustRevalidate?: boolean
}

/** Where a remote repository gets what it does not hold: the upstream if this is the primary, the primary if this is a node. */
export interface RepositoryOrigin {
  /** The origin is known to be unreachable: clients that can be served from the cache do not wait for it. */
  readonly isUnreachable?: boolean
  /** Whether a request about the name has waited long for the upstream to begin its reply (silence.ts). Never rejects. */
  isSilent?(repository: RepositoryRecord, name: string): Promise<boolean>
  /**
   * Asks the origin about a package, or about one reference of it. When this resolves, the answer is recorded here: the newest listing of
   * the package, or the version behind the reference. `mustRevalidate`: the client demands that the upstream is asked now.
   */
  check(repository: RepositoryRecord, name: string, reference?: string, mustRevalidate?: boolean): Promise<OriginCheck>
  /** Only for guesses: makes a draft of a listing that is not recorded (remote/drafts.ts). */
  draft?(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<void>
  /**
   * Asks the upstream for the dates that the listing of a package lacks, or for that of the recorded file at `path`. When this resolves,
   * the answer is recorded here. Absent: nothing can be recorded any more.
   */
  askDates?(repository: RepositoryRecord, name: string, path?: string): Promise<void>
  /**
   * Fetches a file. Returns the arriving file, whose record is committed before `done` resolves, or the freshness of the held file if it
   * is still current. undefined: the origin has no such file. Throws `unavailable` when the origin cannot be asked.
   */
  fetch(repository: RepositoryRecord, wanted: OriginFileRequest): Promise<Arrival | UpstreamFreshness | undefined>
}
