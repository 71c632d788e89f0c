/**
 * Crate names. Names that differ only in case, or in "-" and "_", mean the same crate. Records use the lowercase name with "-", and clients
 * see the spelling of the first publish. The rules are those of the Cargo book (chapter "Index Format").
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

const NAME = /^[A-Za-z][A-Za-z0-9_-]{0,63}$/
/** Names that Windows does not allow for folders, and crates that come with the compiler. */
const RESERVED = /^(?:con|prn|aux|nul|com\d|lpt\d|std|core|alloc|proc-macro|test)$/

/** Throws `invalid` unless a crate may have this name. */
export function checkName(name: string): void {
  if (!NAME.test(name))
    throw new RegistryError(
      'invalid',
      `${quoted(name)} is not a crate name: a letter, then at most 63 letters, digits, "-" and "_"`,
    )
  if (RESERVED.test(idOf(name))) throw new RegistryError('invalid', `${name} is a reserved name`)
}

/** The name in records, the same for all spellings. */
export function idOf(name: string): string {
  return name.toLowerCase().replaceAll('_', '-')
}

/** The path of a crate's index file: "1/a", "2/ab", "3/a/abc", "ab/cd/abcd". */
export function indexPath(name: string): string {
  const lower = name.toLowerCase()
  return `${indexFolder(lower)}/${lower}`
}

export function indexFolder(name: string): string {
  if (name.length < 3) return String(name.length)
  return name.length === 3 ? `3/${name.charAt(0)}` : `${name.slice(0, 2)}/${name.slice(2, 4)}`
}

export function cratePath(name: string, version: string): string {
  return `${idOf(name)}/${name}-${version}.crate`
}
