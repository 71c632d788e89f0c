/** A file of a commit, and the ids by which Git and the hub know it. */
import { createHash } from 'node:crypto'

/** `oid`: Git's id of the bytes, or of their LFS pointer. Only files in LFS have `sha256`, and their `oid` may be left to `gitIdOf`. */
export type TreeFile = { path: string; size: number } & (
  | { oid: string; sha256?: undefined }
  | { oid?: string | undefined; sha256: string }
)

/** Stands for the id of a file that an upstream lists without a usable hash or size. */
export const UNKNOWN_ID = 'f'.repeat(40)

/** The hub's ETag for the file, which clients use as its name in their cache. */
export function blobId(file: TreeFile): string {
  return file.sha256 === undefined ? file.oid : file.sha256
}

export function gitIdOf(file: TreeFile): string {
  return file.sha256 === undefined ? file.oid : (file.oid ?? gitId(lfsPointer(file.sha256, file.size)))
}

/** The same as `git hash-object`. */
export function gitId(content: Uint8Array | string): string {
  return createHash('sha1')
    .update(`blob ${Buffer.byteLength(content)}\0`)
    .update(content)
    .digest('hex')
}

export function lfsPointer(sha256: string, size: number): string {
  return `version https://git-lfs.github.com/spec/v1\noid sha256:${sha256}\nsize ${size}\n`
}
