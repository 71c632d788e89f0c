/** The configuration of a repository, with its rules and its retention policy. */

import type { Digest, StoredBlob } from './files.js'
import type { SafeguardsRecord } from './safeguards.js'
import type { SignaturePolicy } from './signature-policy.js'

export type FormatSettings = Readonly<Record<string, string | number>>

export type RepositoryType = 'local' | 'remote' | 'virtual'

/** A repository's configuration. `scope` identifies its history: a repository that is deleted and created again gets a new scope. */
export interface RepositoryRecord {
  scope: string
  /** Its scopes before it was deleted and restored, the oldest first (metadata/restored-repository.ts). */
  formerScopes?: string[]
  key: string
  name: string
  format: string
  type: RepositoryType
  public: boolean
  /** Names that lead here wherever the key does. Rights go by the key alone. */
  formerNames?: string[]
  /** Hosts whose root is this repository: `name` for all its ports, `name:port`, or `*` for what is left over on every host. */
  hosts?: string[]
  /** Names of the registries that this repository stands in for, when a client asks Cairn as their mirror. */
  mirrorOf?: string[]
  /** Key of the project that the repository belongs to. */
  project?: string
  /** Whether a path may be overwritten with other bytes. */
  redeploy: boolean
  /** Globs for tags that can be set only once: they can neither be moved nor deleted. */
  immutableTags?: string[]
  /** Bytes; undefined: no limit. */
  quota?: number
  upstream?: string
  /** Alternative URLs, tried in order with the same paths while the upstream is unreachable. */
  mirrors?: string[]
  /** OpenPGP keys in ASCII armour, one of which must have signed the upstream's indexes. '' or undefined: they are not checked. */
  upstreamKeys?: string
  /** How long the upstream's listings are served without asking it again; undefined: one minute. */
  metadataTtlSeconds?: number
  /** How old a node's data may be before it stops serving this repository; undefined: no limit. Not for virtual repositories. */
  maxStalenessSeconds?: number
  /** The format's own settings, by their names in that format. Only the format interprets them. */
  settings?: FormatSettings
  description: string
  /** Keys of a virtual repository's members. Earlier members take precedence. */
  members: string[]
  /** Priority numbers of the members, in the same order; lower comes first. Only the REST API shows them. */
  priorities?: number[]
  /** A virtual repository shows the versions of all remote members for a name that no local member has. */
  mergesUpstreams?: true
  /** Key of the member that takes a virtual repository's publishes: a local one, or a virtual one that hands them on in turn. */
  publishTo?: string
  /** Restricts which versions may be used; undefined: no restrictions. */
  rules?: RepositoryRules
  /** The signers that new versions need; undefined: none. Not for virtual repositories. */
  signatures?: SignaturePolicy
  /** What is removed after some time; undefined: nothing. */
  retention?: RetentionPolicy
  /** Set if the repository keeps what another one offered at `createdAt`. */
  snapshot?: RepositorySnapshot
  createdAt: string
}

/** Names are globs, versions are ranges (rules/range.ts). */
export interface RepositoryRules {
  /** Minimum age of an upstream's version before it may be used. */
  cooldownDays: number
  /** Entries are `name` or `name@versions`. */
  cooldownExceptions: string[]
  blocked: BlockRule[]
  /** Names that are never looked up at an upstream. */
  reservedNames: string[]
  /** Names for which a virtual repository shows the versions of all members, whichever member publishes them. */
  mergedNames: string[]
  /** Every new version is quarantined until it is approved. Not for virtual repositories. */
  holdsNew?: true
  /** Fingerprints of the blocks and reserved names that are copies from the registry or the project (metadata/inherited-rules.ts). */
  inherited?: string[]
}

/** Blocks the versions that match all of the given fields. */
export interface BlockRule {
  name?: string
  versions?: string
  /** `versions` are digests of images, which are blocked under other names, too. Earlier versions of Cairn block them only under `name`. */
  isUnderAnyName?: true
  /** SHA-256 of any of the version's files. */
  digest?: Digest
  /** A glob for the licence in the version's entry (rules/licence.ts). */
  licence?: string
  /** Shown to clients that request a blocked version. */
  reason: string
}

/**
 * Says which versions are removed after some time. A version goes when one of the rules concerns it and has no reason to keep it. Only the
 * primary acts on it.
 */
export interface RetentionPolicy {
  /** Globs for tags whose versions always stay. */
  keepTags: string[]
  /** Packages that always stay: `name` or `name@versions`, as in other rules. */
  keepPackages: string[]
  rules: RetentionRule[]
}

/** The rule concerns versions that match all of `packages`, `versions` and `untagged`. Each of the other fields is a reason to keep one. */
export interface RetentionRule {
  name: string
  /** A glob over package names; undefined: all. */
  packages?: string
  /** A range (rules/range.ts); undefined: all. */
  versions?: string
  /** Only versions that no tag names. */
  untagged?: boolean
  /** Number of versions of a package that stay, the newest first. */
  newest: number
  /** Versions that are younger stay. */
  days?: number
  /** Versions that somebody downloaded within this time stay. */
  unusedDays?: number
}

export interface RepositorySnapshot {
  /** The repository that it was taken of, with the scope that it had then. */
  source: { key: string; scope: string; isDeleted?: true }
  /** Key of the snapshot of a virtual repository that this one was taken for, and is deleted with. */
  partOf?: string
  rows: PagedBlob
  /** Why versions were refused at that moment. Blocks that came later are in the record's own rules. */
  refusals: FrozenRefusals
  /** The source's bound. The record's own field is `NOT_FOR_OLDER_NODES`. */
  maxStalenessSeconds?: number
}

/** A blob as snapshots/pages.ts writes it. */
export interface PagedBlob extends StoredBlob {
  /** Offset of the index, which reaches to the end. */
  indexAt: number
}

export interface FrozenRefusals {
  rules?: RepositoryRules
  safeguards?: SafeguardsRecord
  /** The packages and versions that advisories blocked. */
  advised?: [name: string, versions: string[]][]
}

export const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}
