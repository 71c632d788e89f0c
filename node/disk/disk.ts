/**
 * The disk for data that a node must not lose or roll back: its records, small files beside them, and received publishes. It is an
 * argument, so that a simulation can take away what was not synced.
 */
import type { DiskBlobs } from '../../protocol/stores/disk/disk.js'

/** The operations of LevelDB that a node uses, and how they behave on a disk that accepts no writes (resilient-database.ts). */
export interface Database {
  /** Why nothing can be written at the moment, as a sentence. Reading still works. */
  readonly refusal: string | undefined
  /** Writes again if the disk allows it; each write tries this first. */
  resume(): Promise<void>
  get(key: string): Promise<string | undefined>
  /** Set while the database is reopened. Reads wait for it by themselves, except `getSync`. */
  readonly reopening?: Promise<void> | undefined
  getSync(key: string): string | undefined
  getMany(keys: string[]): Promise<(string | undefined)[]>
  getBytes(key: string): Promise<Uint8Array | undefined>
  /** Atomic. With `sync`, the batch is durable when this returns; without, when the next synced batch is. */
  batch(operations: readonly DatabaseOperation[], options?: { sync: boolean }): Promise<void>
  iterator(range: KeyRange): AsyncIterable<[string, string]>
  /** The same for binary values. */
  bytes(range: KeyRange): AsyncIterable<[string, Uint8Array]>
  keys(range: KeyRange): AsyncIterable<string>
  clear(range: KeyRange): Promise<void>
  close(): Promise<void>
}

export type DatabaseOperation = { type: 'put'; key: string; value: string | Uint8Array } | { type: 'del'; key: string }

export interface KeyRange {
  gt?: string
  gte?: string
  lt?: string
  lte?: string
  reverse?: boolean
  limit?: number
}

export type OwnBlobs = Pick<
  DiskBlobs,
  'start' | 'close' | 'has' | 'open' | 'write' | 'begin' | 'resume' | 'list' | 'delete' | 'expireUploads'
>

export interface Disk {
  /** Returns undefined if there is no such file. */
  read(path: string): Promise<string | undefined>
  /** Replaces a file atomically and durably. Throws a refusal (disk-refusal.ts). */
  replace(path: string, content: string | Iterable<Uint8Array>): Promise<void>
  /** Replaces the target. */
  move(from: string, to: string): Promise<void>
  database(path: string): Promise<Database>
  blobs(path: string): OwnBlobs
}
