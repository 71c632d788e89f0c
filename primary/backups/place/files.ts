/** The place that holds backups, as a port: files that are written whole, never changed, and listed by folder. */
import { collect } from '../../../protocol/runtime/chunks.js'

export interface ListedVaultFile {
  path: string
  /** In bytes. It is less for a file that needs several objects of a bucket. */
  size: number
  /** Milliseconds since 1970, by the clock of the place. */
  writtenAtMs: number
}

/** In bytes; `end` is exclusive. */
export interface VaultRange {
  start: number
  end: number
}

export interface VaultFiles {
  /** Replaces a file of the same name. An interrupted write leaves no file. A small file may appear only with the next `settle`. */
  write(path: string, bytes: AsyncIterable<Uint8Array>): Promise<void>
  /** Throws `missing`. A chunk is valid until the next one is requested. `range`: only for files as small as packs. */
  read(path: string, range?: VaultRange): AsyncIterable<Uint8Array>
  has(path: string): Promise<boolean>
  /** Everything below a folder, in the order of the names. */
  list(folder: string): AsyncIterable<ListedVaultFile>
  /** Does nothing if there is no such file. */
  delete(path: string): Promise<void>
  /** When this resolves, all files that `write` has written or `has` has found are durable. */
  settle(): Promise<void>
  close(): Promise<void>
}

export async function textOf(files: Pick<VaultFiles, 'read'>, path: string): Promise<string> {
  return (await collect(files.read(path))).toString('utf8')
}
