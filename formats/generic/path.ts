/**
 * Rules for file names. A name is accepted only if all common systems and tools can hold it, so that every stored file can also be
 * downloaded, mirrored and unpacked. Names that differ only in case are different files. Names must be in Unicode normalisation form C.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

/** In bytes. A database index cannot hold longer keys. */
const MAX_PATH = 1024
/** The first path segment of the registry's own routes, such as the one for unfinished uploads (upload.ts). */
const RESERVED = '-'

/**
 * Throws `invalid` unless a file may be stored under `path`, which has no leading slash. `devices`: allow segments that are device names on
 * Windows, for ecosystems whose own names may look like that.
 */
export function checkPath(path: string, { devices = false } = {}): void {
  if (path === '' || path.endsWith('/')) throw invalid('A file needs a name: the path ends with a slash')
  if (Buffer.byteLength(path) > MAX_PATH) throw invalid(`The path is longer than ${MAX_PATH} bytes`)
  if (path.normalize('NFC') !== path)
    throw invalid('The path is not in Unicode normalisation form C; some systems write "é" as two characters')
  if (INVISIBLE.test(path)) throw invalid('The path holds characters that cannot be seen')
  const segments = path.split('/')
  for (const segment of segments) {
    checkSegment(segment)
    if (!devices && DEVICE.test(segment))
      throw invalid(`${JSON.stringify(segment)} is the name of a device on some systems`)
  }
  if (/^[A-Za-z]:/.test(path)) throw invalid('The path begins with a drive letter')
  if (segments[0] === RESERVED) throw invalid('Paths below "-/" are taken by the registry itself')
}

// Control, format (direction marks, zero-width), surrogate, private-use and unassigned characters, line and paragraph separators, and the
// backslash.
const INVISIBLE = /[\p{C}\p{Zl}\p{Zp}\\]/u
/** Windows opens a device for these names, whatever the extension. */
const DEVICE = /^(?:con|prn|aux|nul|com[0-9¹²³]|lpt[0-9¹²³])(?:\.|$)/i

function checkSegment(segment: string): void {
  if (segment === '' || segment === '.' || segment === '..') throw invalid('The path has an empty or relative segment')
  if (/[. ]$/.test(segment) || segment.startsWith(' '))
    throw invalid(`${JSON.stringify(segment)} begins or ends with a space, or ends with a dot`)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_path' })
}
