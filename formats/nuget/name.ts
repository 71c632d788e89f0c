/** Package ids, and the paths of a version's files. Ids that differ only in case mean the same package; records have them in lowercase. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

const MAX_ID = 100
const ID = /^[A-Za-z0-9_]+(?:[.-][A-Za-z0-9_]+)*$/

export function isId(text: string): boolean {
  return text.length <= MAX_ID && ID.test(text)
}

/** Upstreams have ids with other letters, and older ones that break today's rules. */
export function isMirroredId(text: string): boolean {
  return text.length <= 2 * MAX_ID && /^[\p{L}\p{N}_][\p{L}\p{M}\p{N}_.+-]*$/u.test(text)
}

/** Throws `invalid`. */
export function checkId(text: string): void {
  if (!isId(text))
    throw new RegistryError(
      'invalid',
      `${quoted(text, MAX_ID)} is not a package id: at most ${MAX_ID} letters, digits and "_", with single "." and "-" between them`,
      { code: 'invalid_id' },
    )
}

/** The id in records, the same for all spellings. */
export function idOf(text: string): string {
  return text.toLowerCase()
}

/** `version`: as in records. */
export function packagePath(id: string, version: string): string {
  return `${id}/${version}/${id}.${version}.nupkg`
}

export function nuspecPath(id: string, version: string): string {
  return `${id}/${version}/${id}.nuspec`
}

export function symbolsPath(id: string, version: string): string {
  return `${id}/${version}/${id}.${version}.snupkg`
}
