/**
 * What nodes and the primary tell each other about builds (ahead/past-builds.ts). A list of paths travels as lines, compressed with
 * Brotli, since the paths of one build repeat each other.
 *
 *     POST /fleet/v1/builds?scope   the latest paths of a running build  -> the paths of a past one, or none
 *     PUT  /fleet/v1/builds?scope   the paths of a build that has ended  -> 204
 *
 * A primary that does not look ahead answers 404.
 */
import { promisify } from 'node:util'
import { brotliCompress, brotliDecompress, constants } from 'node:zlib'
import { collect } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'

/** A longer build is learned in parts. */
export const MOST_PATHS = 4000

const LONGEST_PATH = 400

export function isLearnable(path: string): boolean {
  return path.length <= LONGEST_PATH && /^\/[\x21-\x7e]*$/.test(path)
}

const MOST_BYTES = MOST_PATHS * (LONGEST_PATH + 1)

export function encodePaths(paths: readonly string[]): Promise<Buffer> {
  return promisify(brotliCompress)(paths.join('\n'), { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } })
}

/** Throws `invalid` or `too_large`. */
export async function decodePaths(body: AsyncIterable<Uint8Array>): Promise<string[]> {
  const packed = await collect(body, MOST_BYTES)
  const text = await promisify(brotliDecompress)(packed, { maxOutputLength: MOST_BYTES }).catch((cause: unknown) => {
    throw new RegistryError('invalid', 'That is no list of paths', { cause })
  })
  return text.toString('latin1').split('\n', MOST_PATHS).filter(isLearnable)
}
