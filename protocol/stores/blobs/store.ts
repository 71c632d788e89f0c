/**
 * The interfaces of everything that stores blobs: disk, S3, memory and the caches of nodes. The contract suites in test/contracts define
 * what these signatures mean.
 */
import type { Digest, HashName, RecordedFile, StoredBlob } from '../../contract/records/files.js'
import type { Bytes } from '../../runtime/bytes.js'

export interface WriteOptions {
  /** Hashes to compute in addition to SHA-256 and the tree root. */
  hashes?: readonly HashName[]
  /** Maximum number of bytes; a longer body throws `too_large`. */
  limit: number
  /** Other bytes throw `corrupt`. The root of the tree tells, so their SHA-256 is not computed. An existing blob may be replaced. */
  expected?: StoredBlob
  signal?: AbortSignal
  /** The length of the body, if it was announced. A store in a bucket needs it for `onWriting`. */
  size?: number | undefined
  /** Called by stores that can read the beginning of a body while they write its rest. */
  onWriting?: ((read: ReadWritten) => void) | undefined
}

/** Fills `into` with unverified bytes of a body that is being written. Returns their number; 0: they cannot be read, or no longer. */
export type ReadWritten = (into: Uint8Array, position: number) => Promise<number>

/** An upload in several requests. It survives a restart of the process. */
export interface Upload {
  readonly id: string
  /** Bytes accepted so far. They are durable. */
  readonly offset: number
  append(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number>
  /** Turns the bytes into a blob. The upload no longer exists afterwards. */
  commit(options: { hashes?: readonly HashName[] }): Promise<StoredBlob>
  abort(): Promise<void>
}

export interface Blobs {
  /** Throws `corrupt` when the bytes do not match their digest and cannot be repaired, `unavailable` when no reachable machine has them. */
  open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes>
  /** Like `open`, for bytes that are available without waiting, such as small blobs on disk. undefined: use `open`. */
  ready?(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined
  has(digest: Digest): Promise<boolean>
  /** For stores that keep bytes as a side effect of reading them: resolves once the store has kept them, or has decided not to. */
  settled?(digest: Digest): Promise<void>
  /** The blob is durable when this returns. */
  write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob>
  begin(id?: string): Promise<Upload>
  resume(id: string): Promise<Upload | undefined>
}

/** A blob in a content store. */
export interface ListedBlob {
  digest: Digest
  /** Bytes. */
  size: number
  /** When the blob was last written, in milliseconds since 1970. Writing bytes that are there already renews it. */
  writtenAtMs: number
}

/** The store that has to keep every blob, below the caches: the primary's. */
export interface ContentStore extends Blobs {
  /** Throws `unavailable` if the service that keeps the bytes cannot be used. Absent: there is none but the machine's disk. */
  probe?(): Promise<void>
  /** The name of the pack that holds a blob, or of the damaged one that held it. Absent: the store has no packs. */
  packOf?(digest: Digest): string | undefined
  /** Leaf hashes, 32 bytes each, verified against the root. Throws `corrupt`, `unavailable`. */
  leaves(stored: StoredBlob): Promise<Uint8Array>
  /** Reads a blob from where it is kept, hashing all its bytes and repairing them if possible. Throws `unavailable`, `corrupt`. */
  check(stored: StoredBlob, scope: string, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Streams the bytes of a blob as they are stored, for copies of blobs whose record is not known. They may be damaged, so the reader must
   * compare their digest. Throws `unavailable`.
   */
  unverified(digest: Digest, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /** Unordered. Blobs that are written or deleted meanwhile may be missed, and in rare cases a blob is listed twice. */
  list(): AsyncIterable<ListedBlob>
  /**
   * Returns false if the blob does not exist, or was written at or after `writtenBeforeMs`. A garbage collector that passes the start of
   * its grace period therefore never deletes a blob that was just acknowledged.
   */
  delete(digest: Digest, writtenBeforeMs?: number): Promise<boolean>
  /** Removes uploads that have not grown since `beforeMs` (milliseconds since 1970), and returns their number. */
  expireUploads(beforeMs: number): Promise<number>
}
