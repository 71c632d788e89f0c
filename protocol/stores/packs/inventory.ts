/**
 * Records which packs should exist, so that a start notices one that was lost or shortened. Each pack has a small file of the same name:
 *
 *     entry     header, then the first bytes of each record's digest, which tell what a lost pack held
 *     header    length of the records (4), 1 if the pack is sealed (4), CRC-32(marks) (4), CRC-32 of these 12 bytes
 *
 * An entry never claims more than the disk holds: it is written after the pack is synced, and durably removed before the pack shrinks.
 * Writing one therefore needs no sync, and may fail. A pack without an entry, such as one of an earlier version, gets one at the start.
 */
import { closeSync, constants, openSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { crc32 } from 'node:zlib'
import type { Digest } from '../../contract/records/files.js'
import { closeFile, openFile, readFully, removeFile, writeFully } from '../blobs/descriptor.js'
import { ENTRY_BYTES, type PackExtent } from './format.js'
import { isPackName, type Pack } from './pack.js'
import { type IndexedPack, RecordIndex } from './record-index.js'

const HEADER_BYTES = 16
/** The record index looks at no more of a digest. */
const PREFIX_BYTES = 9
/** A torn entry still says that its pack exists. */
const EXISTS: PackExtent = { length: 0, marksChecksum: undefined }

export class PackInventory {
  readonly path: string
  /** The entries by the names of their packs. */
  readonly expected = new Map<string, PackExtent>()
  readonly #syncNames: () => Promise<void>

  constructor(path: string, syncNames: () => Promise<void> = async () => undefined) {
    this.path = path
    this.#syncNames = syncNames
  }

  async load(): Promise<void> {
    for (const name of (await readdir(this.path).catch(() => [])).filter(isPackName))
      this.expected.set(name, (await readHeader(`${this.path}/${name}`).catch(() => undefined)) ?? EXISTS)
  }

  /** Whether the entry of a pack is up to date. */
  knows({ name, extent }: Pack): boolean {
    return isDeepStrictEqual(this.expected.get(name), extent)
  }

  /** Records the present state of a pack, which must be durable. `entries`: its records from the ordinal `first` on. Never throws. */
  async note(pack: Pack, entries?: Buffer, first = 0): Promise<void> {
    const { extent } = pack
    const hasDigests = this.expected.get(pack.name)?.length === extent.length
    let descriptor: number | undefined
    try {
      const prefixes = hasDigests ? undefined : restride(entries ?? (await pack.table()), ENTRY_BYTES, PREFIX_BYTES)
      const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK
      descriptor = openSync(`${this.path}/${pack.name}`, flags, 0o640)
      this.expected.set(pack.name, EXISTS)
      await writeFully(descriptor, encodeHeader(extent), 0)
      if (prefixes) await writeFully(descriptor, prefixes, HEADER_BYTES + first * PREFIX_BYTES)
      this.expected.set(pack.name, extent)
    } catch {
      // The entry claims less than there is, until the next upkeep writes it.
    } finally {
      if (descriptor !== undefined) closeSync(descriptor)
    }
  }

  /** Must be called before a pack is shortened or removed. */
  async release(name: string): Promise<void> {
    if (!this.expected.has(name)) return
    await removeFile(`${this.path}/${name}`)
    await this.#syncNames()
    this.expected.delete(name)
  }

  /** Returns a function that tells which of these packs held a blob. */
  async contentsOf(names: readonly string[]): Promise<(digest: Digest) => string | undefined> {
    const packs = new Map<number, IndexedPack & { name: string }>()
    const index = new RecordIndex(packs)
    for (const name of names) {
      const entry = await readFile(`${this.path}/${name}`).catch(() => Buffer.alloc(0))
      const pack = { name, number: packs.size + 1, isLive: () => true }
      packs.set(pack.number, pack)
      index.add(pack, restride(entry.subarray(HEADER_BYTES), PREFIX_BYTES, ENTRY_BYTES), 0)
    }
    return (digest) => index.find(digest)[0]?.pack.name
  }
}

function encodeHeader({ length, marksChecksum }: PackExtent): Buffer {
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32LE(length, 0)
  header.writeUInt32LE(Number(marksChecksum !== undefined), 4)
  header.writeUInt32LE(marksChecksum ?? 0, 8)
  header.writeUInt32LE(crc32(header.subarray(0, 12)), 12)
  return header
}

async function readHeader(path: string): Promise<PackExtent | undefined> {
  const descriptor = await openFile(path, 'read')
  if (descriptor === undefined) return undefined
  const header = Buffer.alloc(HEADER_BYTES)
  await readFully(descriptor, header, 0).finally(() => closeFile(descriptor))
  if (crc32(header.subarray(0, 12)) !== header.readUInt32LE(12)) return undefined
  const isSealed = header.readUInt32LE(4) === 1
  return { length: header.readUInt32LE(0), marksChecksum: isSealed ? header.readUInt32LE(8) : undefined }
}

/** Copies the prefixes of digests from rows of one length into rows of another. */
function restride(rows: Buffer, from: number, to: number): Buffer {
  const count = Math.floor(rows.length / from)
  const copied = Buffer.alloc(count * to)
  for (let row = 0; row < count; row++) rows.copy(copied, row * to, row * from, row * from + PREFIX_BYTES)
  return copied
}
