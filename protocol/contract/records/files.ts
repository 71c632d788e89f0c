/** Blobs, and the paths under which clients see them. */

/** SHA-256 as 64 lowercase hexadecimal digits. It names a blob. */
export type Digest = string & { readonly sha256: unique symbol }

/** Further hashes of a blob, in lowercase hexadecimal. Each format says which ones it needs when a file is accepted. */
export interface Hashes {
  md5?: string
  sha1?: string
  sha512?: string
}
export type HashName = keyof Hashes

/** A blob in the content store, with everything that was computed while its bytes were stored. */
export interface StoredBlob {
  digest: Digest
  /** Bytes. */
  size: number
  /** Root of the hash tree over 64 KiB leaves (merkle.ts), in lowercase hexadecimal. Any aligned piece can be verified on its own. */
  root: string
  hashes: Hashes
}

/** A path whose digest is recorded. Blobs knows where the bytes are. */
export interface RecordedFile extends StoredBlob {
  path: string
  /**
   * ISO 8601: the date that the upstream's server gave for the file; '': it gave none. Absent for files that were published here, and in
   * records that earlier versions wrote.
   */
  upstreamAt?: string
  /** ISO 8601: the date that the publisher chose, where the server gave none. It may have been set back. */
  declaredAt?: string
  /** ISO 8601: when the file joined its version, if an import or a restore recorded it later. Otherwise the log has that time. */
  addedAt?: string
}

/** A path, with the scope of the repository that records it. */
export interface ScopedPath {
  scope: string
  path: string
}

/** Hashes that the upstream announces for a file, in lowercase hexadecimal. */
export type PromisedHashes = Hashes & { sha256?: string }

/** A path that the upstream offers and that no client has requested yet. */
export interface UpstreamFile {
  path: string
  offered: true
  promised?: PromisedHashes
  /** ISO 8601. Set if the file joined its version later. */
  publishedAt?: string
  /** The file is stored here, but the upstream does not list it, so the entry of its version describes only other files. */
  isUnlisted?: true
}

export type PackageFile = RecordedFile | UpstreamFile
