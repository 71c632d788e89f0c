/** Where the handler of a write stores bytes and commits steps: the content store and the ledger, as one repository may use them. */
import type { Position, Step } from '../contract/records/changes.js'
import type { StoredBlob } from '../contract/records/files.js'
import type { RemovedFile, VersionKey } from '../contract/records/packages.js'
import type { Principal } from '../contract/records/principal.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { SigningKeyType } from '../runtime/openpgp/key-material.js'
import type { SignatureWithKey } from '../runtime/openpgp/signing-key.js'
import type { WriteReceipt } from './blobs/receipt.js'
import type { Upload, WriteOptions } from './blobs/store.js'

export interface PublishTarget {
  readonly record: RepositoryRecord
  /** Reads the records of a version and its file in one question, so that the checks of a publish and the ledger find them in memory. */
  lookUp(name: string, version: string, path: string): Promise<void>
  /**
   * Stores bytes before any name refers to them. They are durable when this returns. Throws `over_quota`, before or during the transfer,
   * when the quota is exceeded.
   */
  receive(body: AsyncIterable<Uint8Array>, options: WriteOptions & { length?: number }): Promise<StoredBlob>
  /**
   * Like `receive`, for the bytes of a recorded file, which the content store may have lost or damaged. They need no room in the quota. The
   * body must throw instead of ending if it has other bytes.
   */
  receiveAgain(known: StoredBlob, body: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void>
  /** Whether the content store lacks the bytes of a recorded file. Always false at a node, which holds only some files. */
  hasLost(file: StoredBlob): Promise<boolean>
  /** The same target for bodies that may be a blob of the content store: `receive` does not write that blob again. */
  knowing(stored: StoredBlob): PublishTarget
  /** The same target, which tells the listener why a version that it has committed is quarantined. Format modules know this name. */
  telling(onQuarantined: (sentence: string) => void): PublishTarget
  /** The same target, which shows the steps of each commit to `check` first. Nothing is committed if that throws. */
  checking(check: (steps: readonly Step[]) => Promise<void>): PublishTarget
  /** The same target, which notes in the receipt what it stores. */
  noting(receipt: WriteReceipt | undefined): PublishTarget
  /** Starts an upload in several requests, under an id that the caller chooses (at most 64 hexadecimal digits). */
  begin(id: string): Promise<Upload>
  resume(id: string): Promise<Upload | undefined>
  /** Throws `over_quota` when the repository has no room for this many more bytes. */
  checkRoom(bytes: number): Promise<void>
  /**
   * Commits all steps or none, at consecutive places of the log.
   * `unchanged` is an optimistic lock: the package's stamp number as the writer read it. Throws `conflict` if it has changed.
   * `present`: versions that must exist; otherwise throws `missing`.
   * Throws `conflict` (with a sentence) for a version or path that is taken, `over_quota`, `missing`.
   */
  commit(
    steps: Step[],
    by: Principal,
    unchanged?: { package: string; last: number },
    present?: readonly VersionKey[],
  ): Promise<Position>
  /** A file that was removed, however long ago. */
  removed(path: string): Promise<RemovedFile | undefined>
  /** A removed file that is still within its retention period, so that a `restore` of its version brings it back. */
  restorable(path: string): Promise<RemovedFile | undefined>
  /** Signs a text with the repository's newest OpenPGP key. A node has no such key, and uses a temporary one. */
  sign(text: string, type: SigningKeyType): Promise<SignatureWithKey>
  /** The time that commits record, in ISO 8601. Formats have no clock of their own. */
  now(): string
}
