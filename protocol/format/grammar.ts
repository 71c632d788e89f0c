import type { VersionKey } from '../contract/records/packages.js'
import type { Repackaging } from './repackaging.js'

/** How an ecosystem writes and compares names and versions. */
export interface Grammar {
  /**
   * The canonical spelling of a package name, or of a glob over names, where several spellings mean one package. Packages published here
   * are recorded under it; packages of an upstream keep the upstream's spelling. Default: the text itself.
   */
  name?(text: string): string
  /** Names have several segments, and access is checked in lowercase. A deny then holds in any case. Default: `name` spells its first segment. */
  readonly hasLowercasePaths?: true
  /** The prefix of all paths of a package, used to check access. undefined: it can have any path. Default: its name. */
  path?(name: string): string | undefined
  /** For ecosystems with further layouts: the patterns that cover there what a pattern covers in that of `path`. A deny holds for them, too. */
  inOtherLayouts?(pattern: string): readonly string[]
  /**
   * Negative if `a` comes before `b`. Short forms (`1.4`) are allowed. undefined: one of them is not a version. Default: versions have no
   * order.
   */
  compare?(a: string, b: string): number | undefined
  /**
   * For ecosystems that record each upload of a moving version under a version of its own: the moving one, such as Maven's `2.0-SNAPSHOT`.
   * A rule that names it covers all its uploads. undefined, and by default: the version stands for itself.
   */
  baseOf?(version: string): string | undefined
  /** Whether a dependency's requirement lets a version in; undefined: it cannot be told. Default: as in rules/requirement.ts. */
  admits?(requirement: string, version: string): boolean | undefined
  /** The one version that clients install for a requirement; undefined: they choose among several. Default: as in rules/requirement.ts. */
  pinned?(requirement: string): string | undefined
  /** A build gets one version of each package, and may override the pins of its dependencies. */
  readonly hasSoftPins?: true
  /** Whether a requirement is a URL, a Git repository or a file, so that clients ask no registry. Default: none is. */
  isElsewhere?(requirement: string): boolean
  /** Clients install optional and peer dependencies without being asked to. */
  readonly installsOptionalAndPeers?: true
  /** The tag that clients take for the newest version, and how to pick the newest of several versions. */
  readonly newest?: {
    readonly tag: string
    of(versions: Iterable<string>): string | undefined
    /** Whether an earlier version is a good substitute while the tagged one is withheld. The highest such version gets the tag. */
    canReplace?(earlier: { version: string; meta: string }, withheld: string): boolean
  }
  /**
   * For ecosystems whose versions have revisions, so that each version is recorded as a package: what such a package is a version of. Rules
   * name that, and a member of a virtual repository that has the name keeps later upstreams from answering for any of its versions.
   * Default: a package is no version of another one.
   */
  release?(name: string): VersionKey | undefined
  /**
   * For ecosystems in which clients ask for a part of a package as if it were a package: the names that this one may be a part of, or
   * another spelling of. If one of them is private (a local member has it, or it is reserved), no upstream is asked for this name either.
   * Default: none.
   */
  enclosing?(name: string): readonly string[]
  /** For ecosystems with several kinds of packages: the name without its kind. Reserving that reserves all kinds. Default: the name. */
  withoutKind?(name: string): string
  /**
   * The packages that a path names without being one of their files, such as the path of a checksum. If one of them is private, no upstream
   * is asked for the path. Default: none.
   */
  mentioned?(path: string): readonly string[]
  /**
   * What a file is, if it is no code. A `description` tells resolvers about a version, which they may then discard, so a vulnerability does
   * not withhold it; its checksums and signatures count as descriptions, too. A `pointer` belongs to no release and only tells clients
   * what to ask for, so it has no age either. Default: every file is code.
   */
  roleOf?(path: string): 'description' | 'pointer' | undefined
  /**
   * For ecosystems whose versions consist of builds that are installed independently: the build that a file belongs to. A block by digest
   * then withholds only that build. undefined, and by default: the file concerns its whole version.
   */
  buildOf?(path: string): string | undefined
  /** The reverse of `release`: the package with the revisions of a version. */
  revisions?(version: VersionKey): string | undefined
  /**
   * The version that people know, named in a version's entry, for ecosystems that record versions under a digest. Rules are about it.
   * Default: the version as recorded.
   */
  version?(meta: string): string | undefined
  /** The licence named in a version's entry. */
  licence?(meta: string): string | undefined
  /** Only versions that were published here have a known licence: neither the listings of upstreams nor `factsIn` tell one. */
  readonly upstreamHasNoLicences?: true
  /** The entry of a published version may lack a licence that its files name. Blocks then read it with `UpstreamProtocol.factsIn`. */
  readonly entriesMayLackLicence?: true
  /**
   * An upstream's listing never tells the SHA-256 of one file among several of a version, so a block by digest can judge a file without
   * the listing. Default: it may, and a node that lacks the listing does not serve what such a block may concern.
   */
  readonly listsNoSiblingDigests?: true
  /** Notices of malware in another ecosystem also block the packages that install it. Default: none do. */
  readonly repackaging?: Repackaging
  /** A sentence that says why no package can match a glob over names; undefined: one can. */
  whyNoName?(glob: string): string | undefined
  /** A sentence that says why a term of a range (rules/range.ts) can match no version; undefined: each can. */
  whyNoVersions?(range: string): string | undefined
}
