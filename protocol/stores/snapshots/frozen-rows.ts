/**
 * The rows of one snapshot, read from its blob. They are those of the source (records/rows.ts), with two differences. A published file
 * only names its version, which has the hashes already. And one more table, `blob`, finds files and listings by the beginning of their
 * digest.
 */

import type { Digest, StoredBlob } from '../../contract/records/files.js'
import type { FileRecord, VersionKey } from '../../contract/records/packages.js'
import { isInScan, type RowKey, type RowScan, rowKey, type Table, type Tables } from '../../contract/records/rows.js'
import type { Bytes } from '../../runtime/bytes.js'
import type { PageReader } from './pages.js'
import type { SnapshotRecord } from './snapshot.js'

/** Digits of a digest in the table `blob`. They fit into a number. */
export const DIGEST_DIGITS = 13

export function frozenKey(table: Table | 'blob', name: string, sub: string): string {
  return `${table}\0${name}\0${sub}`
}

export class FrozenRows {
  readonly record: SnapshotRecord
  readonly #pages: PageReader
  readonly #open: () => Promise<Bytes>

  constructor(record: SnapshotRecord, pages: PageReader, open: () => Promise<Bytes>) {
    this.record = record
    this.#pages = pages
    this.#open = open
  }

  async get<T extends Table>(table: T, name: string, sub = ''): Promise<Tables[T] | undefined> {
    const wanted = frozenKey(table, name, sub)
    for await (const [key, json] of this.#entries(wanted))
      return key === wanted ? this.#parse(table, name, json) : undefined
    return undefined
  }

  async *scan<T extends Table>(table: T, scan: RowScan): AsyncGenerator<{ key: RowKey<T>; value: Tables[T] }> {
    const prefix = scan.name === undefined ? `${table}\0${scan.prefix ?? ''}` : frozenKey(table, scan.name, '')
    for await (const [text, json] of this.#entries(prefix, frozenKey(table, scan.after ?? '', ''))) {
      const [, name = '', sub] = text.split('\0')
      const key = rowKey(table, this.record.scope, name, sub)
      const value = isInScan(key, scan) ? await this.#parse(table, name, json) : undefined
      if (value) yield { key, value }
    }
  }

  /** The files with these bytes. */
  async files(digest: Digest): Promise<FileRecord[]> {
    const files: FileRecord[] = []
    for await (const path of this.#holders(digest)) {
      const file = await this.get('file', path)
      if (file?.digest === digest) files.push(file)
    }
    return files
  }

  /** undefined: the snapshot does not keep the blob. */
  async blob(digest: Digest): Promise<StoredBlob | undefined> {
    const { rows } = this.record.snapshot
    if (digest === rows.digest) return rows
    for await (const name of this.#holders(digest)) {
      const found = [await this.get('file', name), (await this.get('listing', name))?.blob]
      const stored = found.find((one) => one?.digest === digest)
      if (stored) return stored
    }
    return undefined
  }

  /** The beginnings of the digests of all blobs that the snapshot keeps. */
  async *digests(): AsyncGenerator<string, void, undefined> {
    yield this.record.snapshot.rows.digest.slice(0, DIGEST_DIGITS)
    for await (const [key] of this.#entries('blob\0')) yield key.split('\0')[1] ?? ''
  }

  /** Paths of files and names of listings that may have the digest. */
  async *#holders(digest: Digest): AsyncGenerator<string, void, undefined> {
    const prefix = frozenKey('blob', digest.slice(0, DIGEST_DIGITS), '')
    for await (const [key] of this.#entries(prefix)) yield key.slice(prefix.length)
  }

  #entries(prefix: string, from?: string): ReturnType<PageReader['entries']> {
    return this.#pages.entries(this.record.snapshot.rows, this.#open, prefix, from)
  }

  async #parse<T extends Table>(table: T, name: string, json: string): Promise<Tables[T] | undefined> {
    const value = JSON.parse(json) as Tables[T]
    if (table !== 'file' || 'digest' in value) return value
    return (await this.#published(name, value as VersionKey)) as Tables[T] | undefined
  }

  async #published(path: string, owner: VersionKey): Promise<FileRecord | undefined> {
    const version = await this.get('version', owner.package, owner.version)
    const file = version?.files.find((one) => one.path === path)
    return version && file && 'digest' in file ? { ...owner, publishedAt: version.publishedAt, ...file } : undefined
  }
}
