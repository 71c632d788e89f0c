/** Finds blobs in the packs of a backup (sealed-packs.ts). Their tables are read when the first small blob is needed, into 24 bytes for each. */

import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { PACKED_BYTES } from '../../../protocol/stores/blobs/layout.js'
import { ENTRY_BYTES, HEADER_BYTES, positionAt } from '../../../protocol/stores/packs/format.js'
import { type IndexedPack, RecordIndex } from '../../../protocol/stores/packs/record-index.js'
import type { VaultFiles } from '../place/files.js'
import { blobPath } from '../vault.js'
import type { RecordedBlob } from './backup-contents.js'
import { checkSealedFile, sealedSize } from './sealed-file.js'
import { isPackPath, packsPath, partOf, tableOf } from './sealed-packs.js'

interface LoadedPack extends IndexedPack {
  path: string
  positions: Uint32Array
}

export class PackedBlobs {
  readonly #files: VaultFiles
  readonly #key: string
  #index: Promise<RecordIndex<LoadedPack>> | undefined

  /** `key`: the name of the recovery key. The caller must hold a lock on the place from the first use on, since pruning replaces packs. */
  constructor(files: VaultFiles, key: string) {
    this.#files = files
    this.#key = key
  }

  /** The sealed file of a blob, and its pack. undefined: no pack has an undamaged one. */
  async find({ digest, size }: RecordedBlob): Promise<{ sealed: Buffer; pack: string } | undefined> {
    if (size > PACKED_BYTES) return undefined
    this.#index ??= this.#load()
    for (const { pack, ordinal } of (await this.#index).find(digest)) {
      const sealed = await partOf(this.#files, pack.path, pack.positions[ordinal] ?? 0, sealedSize(size))
      // The checksum covers the path, so it also tells the record of another blob from the right one.
      const isIntact = await checkSealedFile(blobPath(this.#key, digest), singleChunk(sealed), size).then(
        () => true,
        () => false,
      )
      if (isIntact) return { sealed, pack: pack.path }
    }
    return undefined
  }

  async #load(): Promise<RecordIndex<LoadedPack>> {
    const packs = new Map<number, LoadedPack>()
    const index = new RecordIndex(packs)
    for await (const file of this.#files.list(packsPath(this.#key))) {
      if (!isPackPath(file.path)) continue
      const table = await tableOf(this.#files, file)
      const length = table.length / ENTRY_BYTES
      const positions = Uint32Array.from({ length }, (_, ordinal) => positionAt(table, ordinal) + HEADER_BYTES)
      const pack = { number: packs.size + 1, path: file.path, positions, isLive: () => true }
      packs.set(pack.number, pack)
      index.add(pack, table, 0)
    }
    return index
  }
}
