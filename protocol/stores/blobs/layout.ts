/**
 * The folder structure of a blob store:
 *
 *     packs/<number>-<16 hex>  many blobs of up to 256 KiB (packs/format.ts)
 *     packs/spare              room for compacting packs on a full disk
 *     inventory/<pack's name>  says that the pack should exist, and how long it is (packs/inventory.ts)
 *     blobs/ab/ab12…           any other blob, named by its SHA-256 (64 hex), in a folder named by the first two digits. Earlier
 *                              releases kept small blobs here, too, and these stay
 *     blobs/ab/ab12….tree      its leaf hashes, 32 bytes each; only for blobs over 256 KiB, and created again when missing
 *     incoming/<32 hex>        bytes without a name yet, including incomplete transfers; emptied at start
 *     uploads/<1 to 64 hex>    an upload in several requests; survives a restart
 *
 * Files get their final names by rename, so all these folders must be in one file system. Only one process at a time may use them.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import type { Digest } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'

/** Blobs up to this size are read as a whole to verify them, so they need no leaf hashes on disk. */
export const TREE_ABOVE_BYTES = 256 * 1024

/** Blobs up to this size are kept in packs. They must be small enough to need no leaf hashes. */
export const PACKED_BYTES = 256 * 1024

export class BlobLayout {
  readonly packs: string
  readonly inventory: string
  readonly blobs: string
  readonly incoming: string
  readonly uploads: string
  readonly #process = randomBytes(8).toString('hex')
  #count = 0

  constructor(root: string) {
    this.packs = join(root, 'packs')
    this.inventory = join(root, 'inventory')
    this.blobs = join(root, 'blobs')
    this.incoming = join(root, 'incoming')
    this.uploads = join(root, 'uploads')
  }

  /** One of the 256 folders that blobs are distributed over. It is created when first needed. */
  fan(digest: string): string {
    return `${this.blobs}/${digest.slice(0, 2)}`
  }

  /** Throws `invalid` for malformed digests. They may come from a client and must not name another file. */
  blob(digest: string): string {
    if (!isDigest(digest)) throw new RegistryError('invalid', 'A blob is named by 64 lowercase hexadecimal digits')
    return `${this.fan(digest)}/${digest}`
  }

  tree(digest: string): string {
    return `${this.blob(digest)}.tree`
  }

  upload(id: string): string {
    if (!isUploadId(id))
      throw new RegistryError('invalid', 'An upload is named by 1 to 64 lowercase hexadecimal digits')
    return `${this.uploads}/${id}`
  }

  temporary(): string {
    this.#count++
    return `${this.incoming}/${this.#process}${this.#count.toString(16).padStart(16, '0')}`
  }
}

export function isDigest(text: string): text is Digest {
  return /^[0-9a-f]{64}$/.test(text)
}

export function isFan(name: string): boolean {
  return /^[0-9a-f]{2}$/.test(name)
}

export function isUploadId(text: string): boolean {
  return /^[0-9a-f]{1,64}$/.test(text)
}
