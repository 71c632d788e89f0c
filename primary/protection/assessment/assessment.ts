/** What is asked, and what is answered, when a version is assessed. */
import type { Advisory, Severity } from '../../../protocol/advisories/advisory.js'
import type { Gap, Outcome } from '../../../protocol/advisories/outcome.js'
import type { AdvisoryExceptionRecord } from '../../../protocol/advisories/records.js'
import type { Principal } from '../../../protocol/ports.js'
import type { Manifest, VersionKey } from '../../../protocol/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'

export interface AssessedVersion {
  /** The local or remote repository, or the snapshot of one, in which the version is recorded. */
  repository: RepositoryRecord
  record: Pick<Manifest, 'package' | 'version' | 'meta'>
  /** The version's display name. */
  shown: VersionKey
  /** The repository whose exceptions count, such as the target of a promotion. Default: `repository`. */
  exceptionsOf?: RepositoryRecord
}

/** `itself`: the version. `contains`: a package in its inventory. `pins`: a dependency that names one version. */
export type FindingRelation = 'itself' | 'contains' | 'pins'

/** A package that advisories may name. */
export interface VersionComponent extends VersionKey {
  format: string
  relation: FindingRelation
  /** The file inside the version that names the package. */
  path?: string | undefined
  /** The platform of the image that contains it, if the version is an index. */
  platform?: string | undefined
  /** The file does not tell the whole name, or the version. */
  isUncertain?: boolean
}

export interface VersionFinding {
  advisory: Advisory
  component: VersionComponent
  relation: FindingRelation
  /** The package that the advisory is about. */
  affected: VersionKey & { format: string }
  /** The affected package in messages, such as `debug@4.3.4 in shop@1.0`. */
  label: string
  /** The file inside the version that names the affected package. */
  path?: string | undefined
  /** The platform of the image that contains it, if the version is an index. */
  platform?: string | undefined
  fixes: string[]
  exception?: AdvisoryExceptionRecord | undefined
}

/** Findings come in the order of their severity, the most severe one first. */
export type Assessment = Outcome<VersionFinding> & {
  /** Advisories that would be findings, if an administrator had not made an exception. */
  excepted: readonly VersionFinding[]
  /** Those of the gaps that no source can close, because Cairn reads no advisories about such packages. */
  unsupported: readonly Gap[]
  /** What was compared with which data. Unlike `examined`, it is also there when there are findings or gaps. */
  compared: string
  /** Everything that was looked at. */
  components: readonly VersionComponent[]
}

export interface AssessOptions {
  /** The principal that will see the answer. What only files that it may not see tell becomes a gap. Default: all files count. */
  reader?: Principal | undefined
  /** Reads contents that have not been read yet, and waits at most this long. Default: no blob is read, and one query is sent. */
  readWithinMs?: number | undefined
}

/**
 * Returns one assessment for each version. Advisories below `least` are left out, and unrated ones are gaps unless `least` is `unknown`,
 * which is the default. Callers pass only versions that their reader may see.
 */
export type Assess = (
  versions: readonly AssessedVersion[],
  least?: Severity,
  options?: AssessOptions,
) => Promise<Assessment[]>
