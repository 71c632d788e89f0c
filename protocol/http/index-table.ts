/**
 * The table of the file of rendered indexes (index-file.ts), as bytes. It says where each record lies. The file may have gone on since, so
 * a place is only a hint: every record has its own checksum and key.
 *
 *     CRC-32 of the rest (4 bytes) | length of the head (4 bytes) | head, as JSON | places (8 bytes each) | hashes (4 bytes each)
 */
import { crc32 } from 'node:zlib'
import { z } from 'zod'

export interface IndexTable {
  era: string
  /** Where the next record goes. */
  position: number
  /** For each record, oldest first: the hash of its key, and its position and length. */
  hashes: Int32Array
  places: Float64Array
}

const PREFIX_BYTES = 8
const RECORD_BYTES = Float64Array.BYTES_PER_ELEMENT + Int32Array.BYTES_PER_ELEMENT
const HEAD = z.object({ era: z.string(), position: z.int().nonnegative(), basis: z.unknown() })

/** `basis`: what the records are valid for, as a value for JSON. */
export function encodeTable({ era, position, hashes, places }: IndexTable, basis: unknown): Buffer {
  const head = Buffer.from(JSON.stringify({ era, position, basis }))
  const bytes = Buffer.concat([
    Buffer.alloc(PREFIX_BYTES),
    head,
    Buffer.copyBytesFrom(places),
    Buffer.copyBytesFrom(hashes),
  ])
  bytes.writeUInt32LE(head.length, 4)
  bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0)
  return bytes
}

/** Throws if the bytes are damaged, or are no such table. */
export function decodeTable(bytes: Buffer): { table: IndexTable; basis: unknown } {
  if (crc32(bytes.subarray(4)) !== bytes.readUInt32LE(0)) throw new Error('the table of indexes is damaged')
  const placesAt = PREFIX_BYTES + bytes.readUInt32LE(4)
  const { era, position, basis } = HEAD.parse(JSON.parse(bytes.toString('utf8', PREFIX_BYTES, placesAt)))
  // The copy begins at a multiple of eight bytes, as typed arrays require.
  const { buffer } = new Uint8Array(bytes.subarray(placesAt))
  const places = new Float64Array(buffer, 0, buffer.byteLength / RECORD_BYTES)
  return { table: { era, position, places, hashes: new Int32Array(buffer, places.byteLength) }, basis }
}
