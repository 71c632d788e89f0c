/**
 * How the chunks of rows in a backup are named and compressed. Brotli's fast level takes half the time of gzip's, for smaller files, but
 * earlier releases read only gzip. The same rows have another name with each, so such a release never relies on a chunk that it cannot read.
 */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompressSync, brotliDecompress, constants, gunzip, gzipSync } from 'node:zlib'
import type { Digest } from '../../../protocol/contract/records/files.js'

export type RowCompression = 'gzip' | 'brotli'

/** Brotli has no signature of its own. Rows in Postgres' text format never contain a zero. */
const BROTLI = Buffer.from('\0br')
const LIMIT = { maxOutputLength: 64 * 1024 * 1024 }

export function nameOfRows(rows: Uint8Array, compression: RowCompression): Digest {
  const hash = createHash('sha256')
  if (compression === 'brotli') hash.update(BROTLI)
  return hash.update(rows).digest('hex') as Digest
}

/** Blocks its thread, which keeps the work out of the thread pool that requests need. */
export function compressRows(rows: Uint8Array, compression: RowCompression): Buffer {
  if (compression === 'gzip') return gzipSync(rows, { level: 1 })
  return Buffer.concat([BROTLI, brotliCompressSync(rows, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } })])
}

export function decompressRows(bytes: Buffer): Promise<Buffer> {
  const isBrotli = bytes.subarray(0, BROTLI.length).equals(BROTLI)
  return isBrotli ? promisify(brotliDecompress)(bytes.subarray(BROTLI.length), LIMIT) : promisify(gunzip)(bytes, LIMIT)
}
