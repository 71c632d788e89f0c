/** Reads and writes a user's settings file. It is written in place, which keeps its links, owner, mode and byte order mark. */
import { isUtf8 } from 'node:buffer'
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'

export interface UserFile {
  path: string
  /** undefined: the file does not exist. */
  text: string | undefined
  /** Latin-1 keeps the bytes of every encoding that extends ASCII. */
  encoding: 'utf8' | 'latin1'
  bom: string
  isReadByOthers: boolean
}

const MAX_BYTES = 1024 * 1024
const BOM = '\uFEFF'

/** Throws if the file cannot be both read and written. */
export function openUserFile(path: string): UserFile {
  const stats = statSync(path, { throwIfNoEntry: false })
  accessSync(stats ? path : dirname(missingFolders(path).at(-1) ?? path), constants.W_OK)
  if (!stats) return { path, text: undefined, encoding: 'utf8', bom: '', isReadByOthers: false }
  if (!stats.isFile() || stats.size > MAX_BYTES)
    throw new RegistryError('invalid', 'it is not a regular file of at most 1 MiB')
  const bytes = readFileSync(path)
  if (bytes.includes(0)) throw new RegistryError('invalid', 'it is binary or in UTF-16; save it in UTF-8')
  const encoding = isUtf8(bytes) ? 'utf8' : 'latin1'
  const text = bytes.toString(encoding)
  if (/\r(?!\n)/.test(text)) throw new RegistryError('invalid', 'it has lines that end with CR alone')
  const bom = text.startsWith(BOM) ? BOM : ''
  return { path, text: text.slice(bom.length), encoding, bom, isReadByOthers: (stats.mode & 0o044) !== 0 }
}

/** An undefined text removes the file, but not a link to it. */
export function writeUserFile({ path, encoding, bom }: UserFile, text: string | undefined): void {
  if (text !== undefined) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, bom + text, { encoding, mode: 0o600, flush: true })
  } else if (existsSync(path)) rmSync(realpathSync(path))
}

/** The folders that writing the file would create, the innermost first. */
export function missingFolders(path: string): string[] {
  const folder = dirname(path)
  return existsSync(folder) ? [] : [folder, ...missingFolders(folder)]
}

export function removeEmptyFolders(folders: readonly string[]): void {
  for (const folder of folders.toSorted((a, b) => b.length - a.length))
    try {
      rmdirSync(folder)
    } catch {
      // The folder is gone, or has other files by now.
    }
}
