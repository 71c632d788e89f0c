/**
 * The keys of objects, below the bucket's prefix. The bucket alone tells where each blob is, so that rows which the database has lost can
 * be made again:
 *
 *     blobs/ab/ab12…-<object>         a blob of one part, named by its SHA-256
 *     blobs/ab/ab12…-<object>.tree    leaf hashes of a blob whose bytes are in parts/
 *     parts/4f/4f56….0, .1, …         its bytes, written before the digest was known
 *     owner                           the registry that the bucket belongs to
 *     user                            the database that may delete from it (sole-use.ts)
 */
import { randomBytes } from 'node:crypto'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { isDigest } from '../../../protocol/stores/blobs/layout.js'

export const BLOBS = 'blobs/'
export const PARTS = 'parts/'
/** Names the fleet whose files these are. */
export const OWNER = 'owner'
export const USER = 'user'

/** A blob as it lies in the bucket. */
export interface PlacedBlob {
  digest: Digest
  /** Distinguishes several writes of the same bytes. */
  object: string
  /** Bytes. */
  size: number
  /** Sizes of the objects below parts/; null: one object, named by the digest. */
  parts: number[] | null
}

/** An object with bytes of a blob. */
export interface PlacedPart {
  key: string
  size: number
}

export function newObject(): string {
  return randomBytes(16).toString('hex')
}

export function blobKey({ digest, object }: Pick<PlacedBlob, 'digest' | 'object'>): string {
  return `${blobPrefix(digest)}${object}`
}

export function treeKey(blob: Pick<PlacedBlob, 'digest' | 'object'>): string {
  return `${blobKey(blob)}.tree`
}

export function partKey(object: string, index: number): string {
  return `${partPrefix(object)}${index}`
}

/** Everything that belongs to one digest begins with this. */
export function blobPrefix(digest: Digest): string {
  return `${BLOBS}${digest.slice(0, 2)}/${digest}-`
}

export function partPrefix(object: string): string {
  return `${PARTS}${object.slice(0, 2)}/${object}.`
}

export function partsOf(blob: PlacedBlob): PlacedPart[] {
  if (!blob.parts) return [{ key: blobKey(blob), size: blob.size }]
  return blob.parts.map((size, index) => ({ key: partKey(blob.object, index), size }))
}

export function keysOf(blob: PlacedBlob): string[] {
  return [...partsOf(blob).map(({ key }) => key), ...(blob.parts ? [treeKey(blob)] : [])]
}

/** What a key says about its object. undefined: Cairn did not write it. */
export function readKey(key: string): { object: string; digest?: Digest; isTree: boolean } | undefined {
  const [, digest, named, tree] = /^blobs\/[0-9a-f]{2}\/([0-9a-f]{64})-([0-9a-f]{32})(\.tree)?$/.exec(key) ?? []
  if (digest !== undefined && named !== undefined && isDigest(digest))
    return { object: named, digest, isTree: tree !== undefined }
  const [, object] = /^parts\/[0-9a-f]{2}\/([0-9a-f]{32})\.\d+$/.exec(key) ?? []
  return object === undefined ? undefined : { object, isTree: false }
}
