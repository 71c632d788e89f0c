/** What is asked, and what is answered, when a version is assessed. */

import type { AdvisoryExceptionRecord } from '../../../protocol/contract/records/advisories.js'
import type { Advisory, Severity } from '../../../protocol/contract/records/advisory.js'
import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap, Outcome } from '../../../protocol/format/outcome.js'
import type { AdvisorySubject } from '../../../protocol/registry/advisories/affects.js'

export interface AssessedVersion {
  /** The local or remote repository, or the snapshot of one, in which the version is recorded. */
  repository: RepositoryRecord
  record: Pick<Manifest, 'package' | 'version' | 'meta'>
  /** The version's display name. */
  shown: VersionKey
  /** The repository that a promotion brings it to. Its exceptions count instead of those of `repository`, and its blocks count as well. */
  target?: RepositoryRecord
  /** The repository that was asked about it, which may be a virtual one. Its blocks count as well. */
  asked?: RepositoryRecord
}

/**
 * `itself`: the version. `contains`: a package in its inventory. `pins`: a dependency that names one version. `needs`: a dependency with a
 * range, which stands in place of its version. Such a dependency is a finding only if every version of it is malware or blocked.
 */
type FindingRelation = 'itself' | 'contains' | 'pins' | 'needs'

/** A package that advisories and blocks may name. */
export interface VersionComponent extends VersionKey {
  format: string
  relation: FindingRelation
  /** The file inside the version that names the package. */
  path?: string | undefined
  /** The platform of the image that contains it, if the version is an index. */
  platform?: string | undefined
  /** The file does not tell the whole name, or the version. */
  isUncertain?: boolean
  /** The hosted package among the dependencies that `relation` and `path` refer to, such as `lib@1.0`. Default: the version. */
  through?: string
}

export interface AdvisedComponent extends VersionComponent {
  ecosystem: Format
  subject: AdvisorySubject
  /** Clients install the dependency only on request. */
  isOptional?: boolean
  /** A build may choose another version of this indirect dependency, or exclude it. */
  isReplaceable?: boolean
}

export interface ComponentList {
  components: AdvisedComponent[]
  gaps: Gap[]
}

interface ComponentFinding {
  component: VersionComponent
  /** The component in messages, such as `debug@4.3.4 in shop@1.0`. */
  label: string
}

export interface BlockFinding extends ComponentFinding {
  /** undefined: the reader may not see it, or there is no reader. */
  reason: string | undefined
}

export interface VersionFinding extends ComponentFinding {
  advisory: Advisory
  fixes: string[]
  exception?: AdvisoryExceptionRecord | undefined
}

/** Blocks come first, and then the advisories, the most severe one first. */
export type Assessment = Outcome<BlockFinding | VersionFinding> & {
  /** Advisories that would be findings, if an administrator had not made an exception. */
  excepted: readonly VersionFinding[]
  /** The gaps that no source can close, as when Cairn reads no advisories about such packages. */
  unsupported: readonly Gap[]
  /** What was compared with which data. Unlike `examined`, it is also there when there are findings or gaps. */
  compared: string
  /** Everything that was looked at. */
  components: readonly VersionComponent[]
}

export interface AssessOptions {
  /** The principal that will see the answer. What only files that it may not see tell becomes a gap. Default: all files count. */
  reader?: Principal | undefined
  /** Reads contents that have not been read yet, and waits at most this long. Default: no blob is read. */
  readWithinMs?: number | undefined
}

/**
 * Returns one assessment for each version. Advisories below `least` are left out, and unrated ones are gaps unless `least` is `unknown`,
 * which is the default. Blocks always count. Callers pass only versions that their reader may see.
 */
export type Assess = (
  versions: readonly AssessedVersion[],
  least?: Severity,
  options?: AssessOptions,
) => Promise<Assessment[]>
