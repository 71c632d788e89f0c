/**
 * The packs in a folder, with an index of their records. It only reads, so another process may use it beside the one that owns the store.
 * Records move only to later places, and packs are read in that order, so loading misses no blob that exists all the while. A record may
 * have moved since, which its reader notices by the digest.
 */
import { readdir } from 'node:fs/promises'
import type { Digest } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'
import { diskError } from '../blobs/descriptor.js'
import { PackDescriptors } from './descriptors.js'
import { HEADER_BYTES, type PackExtent } from './format.js'
import { isPackName, newPackName, numberOfPack, Pack } from './pack.js'
import { type PackedRecord, RecordIndex } from './record-index.js'

/** Where the bytes of a blob lie. */
export interface PackedPlace {
  path: string
  position: number
  size: number
}

export interface PackLoading {
  /** Leaves out records with wrong bytes in packs that are not sealed, since a crash may have torn them. */
  verifies?: boolean
  /** The entries of the inventory. */
  expected?: ReadonlyMap<string, PackExtent>
}

export class PackFolder {
  readonly path: string
  /** The packs by their numbers, in ascending order. */
  readonly packs = new Map<number, Pack>()
  readonly index = new RecordIndex(this.packs)
  readonly #descriptors = new PackDescriptors()
  #lastNumber = 0

  constructor(path: string) {
    this.path = path
  }

  async load({ verifies = false, expected = new Map() }: PackLoading = {}): Promise<void> {
    let found = await this.#newPacks()
    let records = 0
    for (const pack of found) records += await pack.announcedCount().catch(() => 0)
    this.index.expect(records)
    for (; found.length > 0; found = await this.#newPacks())
      for (const pack of found) {
        if (pack.number === this.#lastNumber)
          throw new RegistryError('conflict', `Two packs in ${this.path} have the number ${pack.number}`)
        this.#lastNumber = pack.number
        const table = await pack.load(expected.get(pack.name), verifies)
        this.packs.set(pack.number, pack)
        this.index.add(pack, table, 0)
      }
    // A new pack does not take the number of a lost one, which may be put back.
    for (const name of expected.keys()) this.#lastNumber = Math.max(this.#lastNumber, numberOfPack(name))
  }

  close(): void {
    this.#descriptors.close()
  }

  /** A pack that comes after all others. The caller creates its file, and adds it to `packs`. */
  next(): Pack {
    return new Pack(this.path, newPackName(++this.#lastNumber), this.#descriptors)
  }

  /** The places that may hold a blob. Their bytes must be compared with the digest. */
  places(digest: Digest): PackedPlace[] {
    return this.index.find(digest).map(placeOf)
  }

  async #newPacks(): Promise<Pack[]> {
    const names = await readdir(this.path).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return []
      throw diskError(error)
    })
    const packs = names
      .filter(isPackName)
      .sort()
      .map((name) => new Pack(this.path, name, this.#descriptors))
    return packs.filter(({ number }) => number > this.#lastNumber)
  }
}

function placeOf({ pack, ordinal }: PackedRecord): PackedPlace {
  return { path: pack.path, position: pack.positionOf(ordinal) + HEADER_BYTES, size: pack.sizeOf(ordinal) }
}
