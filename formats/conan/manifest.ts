/**
 * conanmanifest.txt: a time, and the MD5 of each file of a recipe or package. It arrives last, and makes the revision visible.
 *
 *     1700000000
 *     conanfile.py: 0123456789abcdef0123456789abcdef
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isPlainPath } from '../archive/tar.js'
import { quoted } from '../text/quoted.js'

export const MANIFEST = 'conanmanifest.txt'
/** In bytes. Enough for 150,000 files. */
export const MANIFEST_LIMIT = 16 * 1024 * 1024

const MOST_LINES = 250_000

export type Sums = ReadonlyMap<string, string>

/** Throws `invalid`. */
export async function parseManifest(bytes: Uint8Array): Promise<Sums> {
  if (pace.isDue) await pace.rest()
  const [time = '', ...lines] = decode(bytes).split(/\r?\n/, MOST_LINES + 2)
  if (lines.length > MOST_LINES) throw pastLimit(MANIFEST, MOST_LINES, 'lines')
  if (!/^\d{1,15}$/.test(time)) throw invalid('does not begin with a time')
  const sums = new Map<string, string>()
  for (const line of lines) {
    if (pace.isDue) await pace.rest()
    if (line === '') continue
    const at = line.lastIndexOf(': ')
    const [path, sum] = [line.slice(0, at), line.slice(at + 2)]
    if (at < 0 || !/^[0-9a-f]{32}$/.test(sum)) throw invalid(`has a line without an MD5: ${quoted(line)}`)
    if (!isPlainPath(path)) throw invalid(`names a file outside of the package: ${quoted(path)}`)
    if (sums.has(path)) throw invalid(`names a file twice: ${quoted(path)}`)
    sums.set(path, sum)
  }
  if (sums.size === 0) throw invalid('names no files')
  return sums
}

/** The time does not count. */
export function haveSameFiles(a: Sums, b: Sums): boolean {
  return a.size === b.size && [...a].every(([path, sum]) => b.get(path) === sum)
}

function decode(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch (cause) {
    throw new RegistryError('invalid', `${MANIFEST} is not UTF-8`, { cause, code: 'invalid_manifest' })
  }
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `${MANIFEST} ${how}`, { code: 'invalid_manifest' })
}
