/** What a repository can say and do because it has an upstream (`Repository.upstream`). `View` is the type of the repository itself. */
import type { FileRecord, VersionReview } from '../contract/records/packages.js'
import type { Arrival } from '../stores/arrival.js'
import type { DatedFile, FileDates } from './file-dates.js'
import type { AWAY, OriginCheck, UpstreamFreshness } from './freshness.js'
import type { PackageIdentity } from './package-identity.js'
import type { JudgedVersion } from './reason.js'

/** The part that a virtual repository with a remote member has, too. */
export interface UpstreamView<View> {
  /** How fresh the data of a package is. */
  freshness(name: string, reference?: string): UpstreamFreshness | undefined
  /** The same repository for a client that demands revalidation with the upstream, whatever the time to live. */
  revalidating(): View
}

/** Implementations are plain objects, so that a wrapper can copy one and replace only what it restricts. */
export interface RemoteUpstream<View> extends UpstreamView<View> {
  /** The package that a file with this path would belong to; undefined: none. */
  packageOf(path: string): string | undefined
  /** Asks the origin about a package, or one reference of it, unless that happened recently. The answer is recorded when this resolves. */
  renew(name: string, reference?: string): Promise<OriginCheck>
  /** Waits for one of this repository's answers as a client who can do without it: not long, and hardly at all while the origin has problems. */
  unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY>
  /** Whether the upstream has never answered about an index (a set, or the list of all packages), and is silent about it now (kinds/silence.ts). */
  isSilent(name: string): Promise<boolean>
  /** Throws `forbidden` if the upstream has withdrawn the package with all its files. */
  refuseWithdrawn(name: string): Promise<void>
  /** The version of a stored file, as far as it is known without the upstream's listing. */
  withoutListing(path: string): Promise<JudgedVersion | undefined>
  /** Whether the file was admitted earlier, and the review of its version is about another one to which the tag has moved. */
  isExemptFrom(review: VersionReview, path: string): Promise<boolean>
  /** The dates of an upstream's file, from records alone. `version` is the result of `recorded`. `file` is absent before the file is requested. */
  datesOf(version: JudgedVersion, path: string, file?: DatedFile): Promise<FileDates>
  /**
   * Asks the origin for the dates that the listing of a package lacks, or for that of the recorded file at `path`. Returns undefined if that
   * was tried a moment ago, and never rejects for an outage. undefined: the origin records no dates, as that of a snapshot.
   */
  readonly askDates: ((name: string, path?: string) => Promise<void> | undefined) | undefined
  /**
   * Brings all sections up to date, so that a name which the repository does not know afterwards is in none of them. Throws if one has
   * never been read, and cannot be now. undefined: the upstream has no sections.
   */
  readonly readAllSections: (() => Promise<void>) | undefined
  /**
   * Returns what a file says about the package that it belongs to, whatever its path, if it says anything. undefined: in this format, the
   * path tells the package.
   */
  readonly identify: ((file: FileRecord | Arrival, path?: string) => Promise<PackageIdentity | undefined>) | undefined
}
