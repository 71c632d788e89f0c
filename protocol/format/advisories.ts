/** How the advisories of OSV name the packages and versions of a format. Their order and spelling come from its grammar. */
import type { Manifest, VersionKey } from '../contract/records/packages.js'

export interface AdvisorySupport {
  /** Names of ecosystems in OSV, up to their first colon or dot. */
  readonly ecosystems: readonly string[]
  /** The ecosystems whose archives at OSV are offered as sources, by `cairn protection start` and in the console. Default: none. */
  readonly archives?: readonly string[]
  /** What the console calls the archive, if people do not know its name in OSV. */
  readonly archiveTitle?: string
  /** A version as it is compared with those in advisories, and the reverse. Default: as it is. */
  comparable?(version: string): string
  /** Names that differ only in case lead to the same code, although the format tells them apart. */
  readonly ignoresCase?: true
  /** For distributions, whose advisories are about one release each, and name source packages. */
  readonly distribution?: {
    /** The names and versions by which advisories know a package. Its entry may be ''. */
    knownAs(version: Pick<Manifest, 'package' | 'version' | 'meta'>): VersionKey[]
    /** Globs for the releases that a version or its entry says it was built for, such as `Debian:12`; undefined: it does not say. */
    releasesOf(version: string, meta?: string): string[] | undefined
    /** Globs for the releases whose advisories suffice for a version that does not say. Default: none does. */
    readonly presumed?: readonly string[]
  }
}
