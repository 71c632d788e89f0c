/**
 * Finds the blobs of a backup in the packs of the primary's disk, which may belong to another process. The packs are read when the first
 * small blob is needed, and again when one is no longer where it was.
 */
import { join } from 'node:path'
import { BlobLayout, PACKED_BYTES } from '../../protocol/stores/blobs/layout.js'
import { type PackedPlace, PackFolder } from '../../protocol/stores/packs/folder.js'
import { PackInventory } from '../../protocol/stores/packs/inventory.js'
import type { RecordedBlob } from './contents/backup-contents.js'

export interface LocatedBlob extends RecordedBlob {
  /** Places in packs that may hold the blob. */
  places: PackedPlace[]
}

export class PackedPlaces {
  readonly #layout: BlobLayout
  #folder: Promise<PackFolder> | undefined

  /** `data`: the folder of the primary. */
  constructor(data: string) {
    this.#layout = new BlobLayout(join(data, 'store'))
  }

  async locate(blobs: readonly RecordedBlob[]): Promise<LocatedBlob[]> {
    if (blobs.some(({ size }) => size <= PACKED_BYTES)) this.#folder ??= this.#load()
    const folder = await this.#folder
    return blobs.map(({ digest, size }) => ({ digest, size, places: folder?.places(digest) ?? [] }))
  }

  /** The next call of `locate` reads the packs again. */
  forget(): void {
    this.#folder = undefined
  }

  async #load(): Promise<PackFolder> {
    const folder = new PackFolder(this.#layout.packs)
    const inventory = new PackInventory(this.#layout.inventory)
    try {
      await inventory.load()
      await folder.load({ expected: inventory.expected })
      return folder
    } finally {
      folder.close()
    }
  }
}
