/**
 * How a section of an upstream (format/sections.ts) is stored. Its packages are divided among shelves by the hash of their names. A shelf is
 * one blob with the compressed listing (listing.ts) of each of its packages, so a change at the upstream replaces few blobs, and a node
 * fetches only those that it needs. A directory names the shelves and the places in them.
 *
 * The directory is recorded as the listing of `SECTION/`, each shelf as that of `SECTION/NUMBER/`, and the names of all sections as the
 * notes of `ALL_PACKAGES`.
 */
import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'
import type { StoredBlob } from '../../../contract/records/files.js'
import { ALL_PACKAGES } from '../../../contract/records/listing.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { collect } from '../../../runtime/chunks.js'
import { hash32 } from '../../../runtime/hash32.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'

export const SHELVES = 256
/** Most listings are so short that handing them to a thread costs more than the work. */
const IN_PLACE = { text: 32 * 1024, packed: 8 * 1024 }
/** Each chunk of a result costs a trip to the thread pool. */
const IN_THREAD = { chunkSize: 96 * 1024 }

export interface SectionDirectory {
  /** The revision of the code that made the shelves. The first one is not recorded. */
  revision?: number
  /** The SHA-256 of the upstream's document. */
  source: string
  /** The same as in `Outline`. */
  about?: string | undefined
  /** The shelves by number. An empty shelf is absent. */
  shelves: Record<number, StoredShelf>
}

export interface StoredShelf {
  blob: StoredBlob
  /** The SHA-256 of the entries that it was made from. */
  source: string
  packages: ShelvedPackage[]
}

export interface ShelvedPackage {
  name: string
  /** From `SectionReader.read`. */
  digest: string
  /** The date of the newest file; 0 if none has a date. */
  newestMs: number
  /** The place of the listing in the shelf, and its size when unpacked. */
  start: number
  end: number
  size: number
}

export function shelfOf(name: string): number {
  return hash32(name) % SHELVES
}

export function shelfName(section: string, shelf: number | string): string {
  return `${section}${shelf}/`
}

export async function recordedSections(metadata: Pick<Metadata, 'package'>, scope: string): Promise<string[]> {
  return JSON.parse((await metadata.package(scope, ALL_PACKAGES))?.meta || '[]') as string[]
}

export async function readSectionDirectory(bytes: Bytes): Promise<SectionDirectory> {
  return JSON.parse(await unpackText(await collect(bytes.read()))) as SectionDirectory
}

export async function packText(text: string): Promise<Buffer> {
  return text.length < IN_PLACE.text
    ? deflateRawSync(text, { level: 1 })
    : promisify(deflateRaw)(text, { level: 1, ...IN_THREAD })
}

export async function unpackText(packed: Uint8Array): Promise<string> {
  return (
    packed.length < IN_PLACE.packed ? inflateRawSync(packed) : await promisify(inflateRaw)(packed, IN_THREAD)
  ).toString()
}
