/** The contents of one backup, whether it is sealed (sealed-backup.ts) or an unencrypted copy (earlier-copy.ts). */
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { KeyFiles } from '../rescue/key-files.js'
import type { VaultTable } from './manifest.js'

export interface RecordedBlob {
  digest: Digest
  /** Bytes. */
  size: number
}

/** What a restore and a verification read. Everything throws `missing` and `corrupt`. */
export interface BackupContents {
  /** Rows in the text format of Postgres. */
  rows(table: VaultTable): AsyncIterable<Buffer>
  blob(blob: RecordedBlob): AsyncGenerator<Uint8Array, void, undefined>
  keys(): Promise<KeyFiles>
  /** All files, with a function that reads one to find damage. */
  files(): AsyncIterable<[path: string, check: () => Promise<void>]>
}
