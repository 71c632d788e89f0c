/**
 * The packs of a backup, in which small blobs share a file and its sync. They have the format of the store's packs
 * (protocol/stores/packs/format.ts). A record is named by the digest of its blob, and holds the sealed file that the blob would otherwise
 * have to itself, so each is checked and opened alone, and a flipped bit costs one blob at most.
 *
 * Like every file of a backup, a pack is written whole and never changed. A blob may be in several packs.
 */
import { hash, randomBytes } from 'node:crypto'
import { crc32 } from 'node:zlib'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import {
  blobAt,
  decodeFooter,
  ENTRY_BYTES,
  encodeFooter,
  encodeRecords,
  footerLength,
  HEADER_BYTES,
  type NewRecord,
  positionAt,
  scanRecords,
  TRAILER_BYTES,
} from '../../../protocol/stores/packs/format.js'
import type { ListedVaultFile, VaultFiles } from '../place/files.js'

/** A pack is written once it has this size. Pruning needs as much free space. */
const PACK_BYTES = 4 * 1024 * 1024
const PACK_PATH = /^[0-9a-f]{16}\/packs\/[0-9a-f]{32}$/

export interface SealedRecord {
  digest: Digest
  /** Where the sealed file begins in its pack, and its length. */
  position: number
  length: number
}

export function isPackPath(path: string): boolean {
  return PACK_PATH.test(path)
}

export function packsPath(key: string): string {
  return `${key}/packs`
}

export function keyOfPack(path: string): string {
  return path.slice(0, path.indexOf('/'))
}

/** Collects sealed files in memory, and writes them as packs. They are durable after `flush` and the next `settle` of the place. */
export class SealedPackWriter {
  readonly #files: VaultFiles
  readonly #key: string
  readonly #records: NewRecord[] = []
  #bytes = 0

  /** `key`: the name of the recovery key. */
  constructor(files: VaultFiles, key: string) {
    this.#files = files
    this.#key = key
  }

  async add(digest: Digest, sealed: Uint8Array): Promise<void> {
    this.#records.push({ digest, bytes: sealed, writtenAtMs: 0 })
    this.#bytes += HEADER_BYTES + sealed.length
    if (this.#bytes >= PACK_BYTES) await this.flush()
  }

  async flush(): Promise<void> {
    const records = this.#records.splice(0)
    this.#bytes = 0
    if (records.length === 0) return
    await writePack(this.#files, `${packsPath(this.#key)}/${randomBytes(16).toString('hex')}`, records)
  }
}

async function writePack(files: VaultFiles, path: string, records: readonly NewRecord[]): Promise<void> {
  await files.write(path, packOf(records, crc32(path)))
  failpoint('backup-pack-written')
}

async function* packOf(records: readonly NewRecord[], salt: number): AsyncGenerator<Uint8Array, void, undefined> {
  const { bytes, entries } = encodeRecords(records, 0, salt)
  yield bytes
  yield encodeFooter(entries, new Uint8Array(records.length), salt)
}

/** The entries of a pack. If its table is damaged, they are taken from the records. A pack that cannot be read has none. */
export async function tableOf(files: VaultFiles, { path, size }: ListedVaultFile): Promise<Buffer> {
  const salt = crc32(path)
  const last = (length: number) => partOf(files, path, size - length, length)
  if (size < TRAILER_BYTES) return Buffer.alloc(0)
  const length = footerLength(await last(TRAILER_BYTES))
  const footer = length !== undefined && length <= size ? decodeFooter(await last(length), salt) : undefined
  return footer?.table ?? (await scanRecords(await last(size), salt, false))
}

export function recordsIn(table: Buffer): SealedRecord[] {
  return Array.from({ length: table.length / ENTRY_BYTES }, (_, ordinal) => {
    const { digest, size: length } = blobAt(table, ordinal)
    return { digest, position: positionAt(table, ordinal) + HEADER_BYTES, length }
  })
}

/** Returns fewer bytes if the pack ends before, and none if it is gone or the disk cannot read them. */
export async function partOf(files: VaultFiles, path: string, start: number, length: number): Promise<Buffer> {
  try {
    return await collect(files.read(path, { start, end: start + length }))
  } catch (error) {
    if (error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind)) return Buffer.alloc(0)
    throw error
  }
}

/**
 * Replaces a pack by one without the records that are not needed, and returns their number. The old pack is removed only after the new one
 * is durable. `checkLock` throws if that is no longer allowed.
 */
export async function prunePack(
  files: VaultFiles,
  pack: ListedVaultFile,
  isNeeded: (digest: Digest) => boolean,
  checkLock: () => void,
): Promise<number> {
  const records = recordsIn(await tableOf(files, pack))
  const needed = records.filter(({ digest }) => isNeeded(digest))
  // A pack in which no record can be read stays, since the disk may recover.
  if (needed.length === records.length) return 0
  if (needed.length > 0) {
    const bytes = await partOf(files, pack.path, 0, pack.size)
    if (bytes.length < pack.size) return 0
    // A run that repeats an interrupted one chooses the same name, and so leaves no second copy.
    const name = hash('sha256', [pack.path, ...needed.map(({ digest }) => digest)].join()).slice(0, 32)
    const kept = needed.map(({ digest, position, length }) => ({
      digest,
      bytes: bytes.subarray(position, position + length),
      writtenAtMs: 0,
    }))
    await writePack(files, `${packsPath(keyOfPack(pack.path))}/${name}`, kept)
    await files.settle()
    failpoint('backup-pack-replaced')
  }
  checkLock()
  await files.delete(pack.path)
  return records.length - needed.length
}
