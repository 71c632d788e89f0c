/**
 * Records that the primary and its nodes share. A version's index entry (`meta`) is kept as the format's JSON text, byte for byte.
 * Everything that happens is a Change; rows hold the resulting state.
 */

import type { AdvisoryRecords, FindingsStep } from './advisories/records.js'
import type { Workload } from './builds.js'
import type { ReleaseContentsStep, ReleaseRecords } from './releases/records.js'
import type { SignaturePolicy, TrustRootRecord } from './rules/signature-policy.js'
import type { RepositorySnapshot } from './snapshots/snapshot.js'

/** SHA-256 as 64 lowercase hexadecimal digits. It names a blob. */
export type Digest = string & { readonly sha256: unique symbol }

/** Further hashes of a blob, in lowercase hexadecimal. Each format says which ones it needs when a file is accepted. */
export interface Hashes {
  md5?: string
  sha1?: string
  sha512?: string
}
export type HashName = keyof Hashes

/** A blob in the content store, with everything that was computed while its bytes were stored. */
export interface StoredBlob {
  digest: Digest
  /** Bytes. */
  size: number
  /** Root of the hash tree over 64 KiB leaves (merkle.ts), in lowercase hexadecimal. Any aligned piece can be verified on its own. */
  root: string
  hashes: Hashes
}

/** A path whose digest is recorded. Blobs knows where the bytes are. */
export interface HeldFile extends StoredBlob {
  path: string
}

/** Hashes that the upstream announces for a file, in lowercase hexadecimal. */
export type PromisedHashes = Hashes & { sha256?: string }

/** A path that the upstream offers and that no client has requested yet. */
export interface UpstreamFile {
  path: string
  offered: true
  promised?: PromisedHashes
}

export type PackageFile = HeldFile | UpstreamFile

/** One version of one package. `version` is '' in ecosystems without versions (generic files). */
export interface Manifest {
  package: string
  version: string
  /** The artifact first, then the files that accompany it, such as extracted metadata or a signature. */
  files: PackageFile[]
  /** JSON text: the version's entry in the ecosystem's own index, verbatim. */
  meta: string
  /** ISO 8601, UTC. */
  publishedAt: string
}

export type VersionKey = Pick<Manifest, 'package' | 'version'>

/** A manifest as the metadata store returns it. */
export interface VersionRecord extends Manifest {
  /** Log number of the change that published it. Versions of a package are ordered by it. */
  first: number
  /** Absent if nothing has held the version, or if it was published here and released. */
  review?: VersionReview
}

/** Why a version waits for a reviewer, and what was decided. It is stored as a mark among the files (metadata/review-mark.ts). */
export interface VersionReview {
  /**
   * `released` is recorded only for versions of upstreams. Two kinds of records are withheld while only withheld versions
   * need them: `follows` lists a version that has revisions (`Grammar.release`), and `part` is a layer or the like (`Format.parts`).
   */
  state: 'held' | 'rejected' | 'released' | 'follows' | 'part'
  reasons: ReviewReason[]
  /** ISO 8601: when the version got this state. */
  since: string
  /** The account that published the held version, or that decided about it. */
  by: string
  /** The files that nobody could download yet. A file of an upstream is recorded only here until it is admitted. */
  arrived: HeldFile[]
  /** Tags that will name the version when it is released. */
  tags?: string[]
  /** Held versions of the same package that this one consists of, such as the images of an index. They are released with it. */
  needs?: string[]
  /** Its layers, or other parts that it shares with other versions. */
  parts?: VersionKey[]
  /** The version as it could be used before it got other files. A rejection brings that back. */
  before?: Manifest
  /** What webhooks have allowed so far: the name of one and the digest of a file, with a space between. */
  allowed?: string[]
}

export interface ReviewReason {
  /** Name of the validator; absent if the reason is the repository's or a reviewer's. */
  validator?: string
  reason: string
}

/** Tells readers of the log what a step means for a review. Rows do not depend on it. */
export interface ReviewNote {
  outcome: 'held' | 'released' | 'rejected'
  /** The version as people know it. */
  shown: VersionKey
  reason: string
  tags: string[]
  files: HeldFile[]
}

/** A package, without its versions. */
export interface Package {
  name: string
  /** Log number of the newest change to anything in the package. Never decreases. */
  last: number
  /** Number of visible versions. 0: all were removed, and the name is free. */
  versions: number
  /** ISO 8601: time of the first publish and of the newest change. */
  created: string
  modified: string
  /** JSON text set by an `amend` step without a version; '' if it was never set. */
  meta: string
}

/** A file and the version that it belongs to. */
export interface FileRecord extends HeldFile {
  package: string
  version: string
  publishedAt: string
  /** Log number of the change that recorded the file, where its proof begins. Records written by older versions lack it. */
  number?: number
}

export interface RemovedFile extends FileRecord {
  /** ISO 8601. */
  removedAt: string
}

export type FormatSettings = Readonly<Record<string, string | number>>

export type RepositoryType = 'local' | 'remote' | 'virtual'

/** A repository's configuration. `scope` identifies its history: a repository that is deleted and created again gets a new scope. */
export interface RepositoryRecord {
  scope: string
  /** Its scopes before it was deleted and restored, the oldest first (restored-repository.ts). */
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
  /** Every new version is held until it is released. Not for virtual repositories. */
  holdsNew?: true
}

/** Blocks the versions that match all of the given fields. */
export interface BlockRule {
  name?: string
  versions?: string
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

/** `admin` includes the other actions. `audit` allows reading the configuration and the metadata of artifacts, but not their bytes. */
export type Action = 'read' | 'write' | 'delete' | 'admin' | 'audit'

export interface UserRecord {
  /** Same as `name`, which makes names unique. */
  id: string
  name: string
  email: string
  admin: boolean
  disabled: boolean
  /** Group names. A group needs no record of its own to have members, because identity providers name groups too. */
  groups: string[]
  /** Key of the project that owns the account. Such an account is a service account: it has tokens and no password. */
  project?: string
  /** Set if an import created the account. */
  imported?: ImportedUser
  createdAt: string
}

export interface ImportedUser {
  /** Address or folder of the old registry. */
  source: string
  /** The name as the old registry spells it. */
  name: string
  /** Key of the identity provider whose user of that name gets the account at the first log-in. */
  provider?: string
  /** The account belongs to a program, so nobody is asked to choose a password for it. */
  robot?: true
}

/** Describes a group. Its members are listed in their own user records. */
export interface GroupRecord {
  name: string
  description: string
  createdAt: string
}

/** A custom set of actions, in addition to the built-in roles (access/roles.ts). */
export interface RoleRecord {
  name: string
  description: string
  actions: Action[]
  createdAt: string
}

/** Repositories that belong together, the members' roles in them, and their common quota. */
export interface ProjectRecord {
  key: string
  name: string
  description: string
  members: ProjectMember[]
  /** Maximum number of bytes in all of the project's repositories together; undefined: no limit. */
  quota?: number
  /** Applies to each of the project's repositories, besides their own. */
  retention?: RetentionPolicy
  createdAt: string
}

export interface ProjectMember {
  kind: 'user' | 'group'
  name: string
  role: string
}

export interface TokenRecord {
  /** The first 32 characters of `hash`, so that a token can be found by its text with one look-up. */
  id: string
  /** Lowercase hexadecimal SHA-256 of the token's text. */
  hash: string
  name: string
  /** Name of the user that the token acts for. */
  user: string
  /** `*`, `action`, `action:pattern` or `action:pattern/path` (access/scope.ts). */
  scopes: string[]
  createdAt: string
  /** ISO 8601; undefined: never. */
  expiresAt?: string
  /** Id of the token that replaced this one, which is valid for a while longer. */
  replacedBy?: string
  /**
   * The token comes from another registry (access/imported.ts). With `pbkdf2` (SHA-256, the key in hexadecimal) its text was never known
   * here, and `hash` matches nothing.
   */
  imported?: { pbkdf2?: { rounds: number; salt: string; key: string } }
  /**
   * How the token was created: by the user, by a log-in, or by exchanging a workload's token. Tokens of the last two kinds are short-lived
   * and are not listed.
   */
  use: 'api' | 'session' | 'exchanged'
  /** The job whose token was exchanged for this one, or for the one that created it. */
  workload?: Workload
}

export interface Subject {
  kind: 'user' | 'group' | 'token'
  name: string
}

/**
 * Allows or forbids a user, group or token to act on repositories whose key matches `repository` (a glob), on paths that begin with `path`
 * ('' means every path; `*` matches any run of characters). Whatever the user `anonymous` is allowed, everybody is allowed. For tokens,
 * only grants that forbid something have an effect.
 */
export interface GrantRecord {
  id: string
  subject: Subject
  repository: string
  path: string
  /**
   * The path names one file, folder or package, and no other whose name begins alike. An older replica takes it for a prefix. It therefore
   * ends with a slash if the grant allows, and without one if it denies, so that nobody gains rights there.
   */
  exact?: true
  /**
   * The allowed actions. Empty if a role names them. Also empty in a deny, because an older replica that does not know `effect` would read
   * them as allowed.
   */
  actions: Action[]
  role?: string
  /** undefined: the grant allows. */
  effect?: 'deny'
  /** The actions that a deny without a role forbids. */
  denied?: Action[]
}

/** A node of the fleet. Peers trust its certificate until this record is `revoked`. */
export interface NodeRecord {
  id: string
  name: string
  /** libp2p peer id in text form; '' for ephemeral nodes. */
  peer: string
  /** Ed25519 public key, base64url of the 32 raw bytes; '' for ephemeral nodes. */
  publicKey: string
  /** The record is a join key for many short-lived nodes. Each of them is known only by its certificate and has no record. */
  ephemeral?: true
  /** Globs for the keys of the repositories that the node may hold. */
  repositories: string[]
  /** The node cosigns checkpoints. A cosignature says only that the node saw the checkpoint. */
  witness?: boolean
  revoked: boolean
  createdAt: string
}

/**
 * Gives one node the exclusive right to publish certain names in a repository, even while it is cut off. The names stay closed to
 * everybody else until the lease is closed. The node stops at `until` by signed time, minus the allowed clock drift.
 */
export interface LeaseRecord {
  id: string
  /** Id of the node that holds the lease. */
  node: string
  /** Scope of the repository. */
  scope: string
  /** Prefixes of the package names that are leased; '' means every name. */
  prefixes: string[]
  /** ISO 8601. */
  createdAt: string
  /** ISO 8601. An operator who ends the lease moves this to the current time. */
  until: string
  /** ISO 8601. The latest end that the node was told. The node may go on until then if it has not heard of an earlier end. */
  promised: string
  /** Number of peers that must have a proposal on disk before the node acknowledges it; undefined: none. */
  copies?: number
  /** Set after the node was removed: the primary still wants the proposals that peers have copies of. */
  recovery?: { at: string; by: string }
  /** Names whose unreturned proposals an operator gave up. */
  voided?: VoidedPrefix[]
  /** The node has returned all its proposals, or an operator gave up the rest. */
  closed?: { at: string; by: string }
}

export interface VoidedPrefix {
  /** Prefix of the package names. */
  prefix: string
  reason: string
  /** ISO 8601. */
  at: string
  by: string
}

/** Public halves of the operator's recovery key (recovery/key.ts), base64url of 32 raw bytes each. */
export interface RecoveryRecord {
  /** Always 'key': a fleet has one recovery key. */
  id: 'key'
  /** Ed25519 key that signs the beginning of an epoch. */
  signing: string
  /** X25519 key that data for the operator is encrypted to. */
  sealing: string
  /** Signature of the previous recovery key over both halves, base64url; undefined for the first key. */
  endorsement?: string
  createdAt: string
}

/** Replaces the key that signs the log. */
export interface SuccessionRecord {
  /** The old key, base64url of 32 raw bytes. Each key has one successor. */
  id: string
  /** A note that both keys signed (log/keys.ts). */
  note: string
}

/** Data that the primary would lose together with its disk and database, encrypted to the recovery key (recovery/sealed.ts). */
export interface EscrowRecord {
  /** `keys`, or a kind of data and its owner, such as `user/alice`. */
  id: string
  /** base64. */
  sealed: string
  /** ISO 8601. */
  at: string
}

/** Rules of the whole registry (rules/safeguards.ts). */
export interface SafeguardsRecord {
  /** Always 'registry'. */
  id: 'registry'
  minimumAgeDays: number
  /** Entries are `name` or `name@versions`, without comparisons. */
  exceptions: string[]
  /** ISO 8601. Versions that upstreams published later are refused. */
  frozenAt?: string
  /** For how long it is recorded who downloads. 0: it is not. */
  downloaderDays: number
}

export interface AccessRecords extends AdvisoryRecords, ReleaseRecords {
  user: UserRecord
  token: TokenRecord
  grant: GrantRecord
  node: NodeRecord
  group: GroupRecord
  role: RoleRecord
  project: ProjectRecord
  lease: LeaseRecord
  recovery: RecoveryRecord
  succession: SuccessionRecord
  escrow: EscrowRecord
  safeguards: SafeguardsRecord
  trustRoot: TrustRootRecord
}
export type AccessKind = keyof AccessRecords

/** A change to a scope, before it has a place in the log. */
export type Step =
  | { kind: 'publish'; manifest: Manifest; tags?: string[]; note?: ReviewNote }
  /** `files` are in the same order as in a manifest. */
  | { kind: 'add'; package: string; version: string; files: PackageFile[]; note?: ReviewNote }
  /** With `version: null`, amends the package. */
  | { kind: 'amend'; package: string; version: string | null; meta: string }
  | { kind: 'remove'; package: string; version: string }
  /** Removes one file of a version that has others. Only the same bytes may be stored under its path again. `freed`: files that may be used from now on. */
  | { kind: 'withdraw'; package: string; version: string; path: string; note?: ReviewNote; freed?: HeldFile[] }
  | { kind: 'restore'; package: string; version: string }
  | { kind: 'tag'; package: string; tag: string; version: string | null }
  | { kind: 'hold'; package: string; version: string; file: HeldFile }
  | { kind: 'listing'; package: string; blob: StoredBlob }
  /** Only in the scope `fleet`. `record: null` deletes the repository. */
  | { kind: 'repository'; key: string; record: RepositoryRecord | null }
  | { [K in AccessKind]: { kind: 'access'; subject: K; id: string; record: AccessRecords[K] | null } }[AccessKind]
  | FindingsStep
  | ReleaseContentsStep

/** Identifies a proposal that a node accepted under a lease. Numbers only grow. */
export interface LeasedProposal {
  id: string
  number: number
}

/** The import that made a change. `quiet`: the change causes no event. */
export interface ImportOrigin {
  name: string
  quiet?: true
}

/** One step in the history of a scope, as hashed into the log. `at`: ISO 8601; `by`: name of the principal. */
export type Change = Step & {
  scope: string
  at: string
  by: string
  lease?: LeasedProposal
  imported?: ImportOrigin
  /** Log number of the last change of the group that this one belongs to (log/groups.ts). */
  groupEnd?: number
}

/** The scope that holds access records and the configuration of repositories. */
export const FLEET = 'fleet'

/** A place in the log: the number of changes up to and including this one, and the epoch. Only restoring a primary starts a new epoch. */
export interface Position {
  epoch: number
  number: number
}
