/**
 * A file as a list of 16-bit symbols. Outside deflate's blocks a symbol is a byte. Inside, only the Huffman coding is undone, so that
 * the literals and matches remain which the compressor chose. Equal content then gives equal symbols wherever it lies, and the file can
 * be put together again bit for bit without knowing the compressor.
 *
 *     0 … 255          a byte, or a literal
 *     LENGTH + n       a match of n + 3 bytes
 *     BITS + n         up to eight bits as they are: those of n below its highest one
 *     HEADER           the header of a block follows, as BITS
 *     CODED            that header is complete, and its codes apply
 *     END              the block ends
 *     DISTANCE + n     the match before lies n + 1 bytes back
 */
import { RegistryError } from '../../../runtime/errors.js'

export const LENGTH = 256
export const BITS = 512
export const HEADER = 1024
export const CODED = 1025
export const END = 1026
export const DISTANCE = 32_768

/** No stretch of a file has more symbols than this, or more bytes. */
export const MOST_SYMBOLS = 1_500_000
export const MOST_BYTES = 2_097_152

/** A file that can be read without waiting. `read` fills all of `into`. */
export interface SeekableFile {
  readonly size: number
  read(into: Uint8Array, position: number): void
}

export function damagedPatch(why: string): RegistryError {
  return new RegistryError('corrupt', `The patch is damaged: ${why}`, { code: 'damaged_patch' })
}
