/**
 * What the entry of a feature declares about its state: its tables, and the blobs that it keeps alive. Backup, restore, rescue, garbage
 * collection and the removal of users and repositories know features only by these declarations (declared-state.ts).
 */
import type pg from 'pg'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

type Queryable = Pick<pg.Pool, 'query'>

export interface FeatureState {
  /** A test fails for a table that no feature declares. A table that refers to another one comes after it. */
  tables?: Readonly<Record<string, DeclaredTable>>
  blobs?: BlobKeeper
}

export type DeclaredTable = (DerivedTable | RebuiltTable | CarriedTable | LostTable) & TableReferences

/** The table follows from the log or from files. Backups leave it out, and a restored primary fills it again. */
interface DerivedTable {
  is: 'derived'
}

/** Backups have the table. After a rescue, the primary fills it again, or its rows mattered only while the earlier primary ran. */
interface RebuiltTable {
  is: 'rebuilt'
}

/** Backups have the table, and nodes keep its rows in sealed parcels, so that a rescue brings them back. */
export interface CarriedTable {
  is: 'carried'
  /** The kind of parcel, such as 'user'. It is part of ids in the log, so it never changes. */
  parcel: string
  /** The column or expression that says which parcel of that kind a row belongs to. Nodes can read its value. */
  by: string
  /** Columns that only record use, with their initial values. They are reset, so that use alone changes no parcel. */
  reset?: Record<string, unknown>
  /** A condition for the rows that are written back, if they refer to another parcel, which may be lost. */
  where?: string
  /** Runs after the rows were written back. */
  afterRescue?: (database: Queryable, nowMs: number) => Promise<void>
}

/** Backups have the table, and a rescue loses it. */
interface LostTable {
  is: 'lost'
  /** The words with which the report of a rescue and the manual name the loss. */
  as: string
}

interface TableReferences {
  /** The table says where this installation keeps its files. A restore leaves it as it is. */
  isPlace?: true
  /** Required with a column `user_name` or `owner`: what happens to the rows when the user is removed. Only `user_name` can be deleted. */
  user?: 'deleted' | 'kept'
  /**
   * Required with a column `scope`, unless the table is derived: what happens to the rows when the repository is removed. Adopted rows are
   * kept, and pass to the repository when it is restored under a new scope. `adopted` lists the columns that are unique within a scope.
   */
  repository?: 'deleted' | 'kept' | { adopted: readonly string[] }
}

/** Blobs that a feature needs although no current record of a file names them. */
export interface BlobKeeper {
  /** Blobs that are named by the records in memory. They are restored and fetched first, because `list` may read them. */
  first?: (metadata: KeepingMetadata) => KeptBlob[]
  others?: OtherBlobs
}

/** Three views of the same blobs. They stand together so that none can be forgotten. */
interface OtherBlobs {
  /** For restore, rescue and the search for damage. A blob may come several times. */
  list: (database: Queryable, metadata: KeepingMetadata, options: KeptBlobsOptions) => AsyncIterable<KeptBlob>
  /** For everything that deletes blobs: returns a function that says whether a blob must stay. */
  keeper: (database: Queryable, metadata: KeeperMetadata, within: KeeperLimits) => Promise<(digest: Digest) => boolean>
  /** Blobs that a backup up to the position `after` of the log has may be left out. */
  forBackup: (database: Queryable, after: number) => Promise<KeptBlob[]>
}

export type KeepingMetadata = Pick<Metadata, 'snapshots' | 'repositories' | 'accessAll'>
export type KeeperMetadata = Pick<Metadata, 'snapshots'>

export interface KeptBlob {
  stored: StoredBlob
  scope: string
  /** The path of a file, the name of a listing, or what else the blob is. */
  name: string
  /** The package of a file; undefined: the blob is no file. */
  package?: string
}

/** The name of the blob that holds the rows of a snapshot. */
export const WHOLE_SNAPSHOT = '(the whole snapshot)'

export interface KeptBlobsOptions {
  /** Receives a name for something whose blobs cannot be listed now, such as 'The snapshot march'. */
  onUnreadable: (name: string) => void
  /** Whether a blob is wanted even if another record names it, too. Default: none is. */
  isWanted?: (digest: Digest) => boolean
}

export interface KeeperLimits {
  /** The scopes of the repositories that count. Default: all that ever existed. */
  scopes?: readonly string[]
  /** Versions that were removed after this time (ISO 8601) count, too. */
  removedSince?: string
}

/** The `reset` of a follower's position: after a rescue, the follower receives only what happens from then on. */
export const AT_THE_END = { epoch: Number.MAX_SAFE_INTEGER, number: Number.MAX_SAFE_INTEGER }

/** A `by` for values that nodes must not read. */
export function hashOf(expression: string): string {
  return `left(encode(sha256(convert_to(${expression}, 'UTF8')), 'hex'), 32)`
}
