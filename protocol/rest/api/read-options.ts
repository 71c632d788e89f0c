/** What the primary and a node give to the endpoints that they answer in the same way (reads.ts). */

import type { Advisory } from '../../contract/records/advisory.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { ArchiveReader } from '../../format/archives.js'
import type { Format } from '../../format/format.js'
import type { Repository } from '../../format/repository.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import type { Gate } from '../../registry/access/gate.js'
import type { KnownAdvisories } from '../../registry/advisories/known.js'
import type { CatalogueParts } from '../../registry/catalogue/candidates.js'
import type { PackageUses } from '../../registry/catalogue/uses.js'
import type { Blobs } from '../../stores/blobs/store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Prover } from '../../stores/proofs/prover.js'
import type { ExplainContext } from './explain.js'
import type { ListedFindings } from './listed-findings.js'
import type { FindFiles, FindHolders } from './search.js'

/** Finds the packages of these advisories that a version which the principal may see contains or needs. Returns their `packageKey`s. */
export type FindUsedPackages = (principal: Principal, advisories: Advisory[]) => Promise<ReadonlySet<string>>

export interface ReadOptions extends ExplainContext {
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
  /** Opens a repository as the principal sees it. A virtual one includes only members that the principal may read. */
  open: (record: RepositoryRecord, principal: Principal) => Repository
  /** Creates the reply for a recorded file, the same as on the format's own route. */
  file: (repository: Repository, file: FileRecord, request: HttpRequest, principal: Principal) => Promise<Reply>
  /** Blobs on this machine. */
  blobs: Pick<Blobs, 'has' | 'settled'>
  /** Reads what is in archives. Default: archives are not opened. */
  contents?: ArchiveReader
  /** Finds where a digest is recorded, if the store has an index for that. */
  holders?: FindHolders
  /** Only at the primary. */
  findFiles?: FindFiles
  catalogue: CatalogueParts['catalogue']
  /** Default: none are known. */
  knownAdvisories?: KnownAdvisories
  /** Only at the primary. */
  packageUses?: PackageUses
  /** Only at the primary. */
  listedFindings?: ListedFindings
  /** Only at the primary. */
  findUsedPackages?: FindUsedPackages
  /** Finds out who made the change with a log number. */
  authorOf?: Prover['authorOf']
  /** Only at the primary. */
  usage?: (scope: string) => Promise<number>
  downloads?: (scope: string, path: string) => Promise<number>
  /** Whether this node may hold the repository. Default: it may. */
  holds?: (record: RepositoryRecord) => boolean
}
