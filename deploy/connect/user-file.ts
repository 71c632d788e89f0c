/** Reads and writes a user's settings file. It is written in place, which keeps its links, owner and byte order mark. */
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
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'

export interface UserFile {
  path: string
  /** undefined: the file does not exist. */
  text: string | undefined
  /** Latin-1 keeps the bytes of every encoding that extends ASCII. */
  encoding: 'utf8' | 'latin1' | 'utf16le'
  bom: string
  /** Windows has no such mode, so this is false there. */
  isReadByOthers: boolean
}

const MAX_BYTES = 1024 * 1024
const BOM = '\uFEFF'
const FOR_ALL_ACCOUNTS =
  /^(?:(?:\/private|\/usr|\/usr\/local|\/opt\/homebrew)?\/etc\/|\/Library\/|[A-Z]:\\Program(?:Data| Files))/i

/** Throws if the file cannot be both read and written. */
export function openUserFile(path: string): UserFile {
  const stats = statSync(path, { throwIfNoEntry: false })
  accessSync(stats ? path : dirname(missingFolders(path).at(-1) ?? path), constants.W_OK)
  if (!stats) return { path, text: undefined, encoding: 'utf8', bom: '', isReadByOthers: false }
  if (!stats.isFile() || stats.size > MAX_BYTES)
    throw new RegistryError('invalid', 'it is not a regular file of at most 1 MiB')
  const bytes = readFileSync(path)
  // PowerShell 5.1 writes UTF-16. It can read that, but package clients cannot.
  const isWide = path.endsWith('.ps1') && bytes[0] === 0xff && bytes[1] === 0xfe
  if (!isWide && bytes.includes(0)) throw new RegistryError('invalid', 'it is binary or in UTF-16; save it in UTF-8')
  const encoding = isWide ? 'utf16le' : isUtf8(bytes) ? 'utf8' : 'latin1'
  const text = bytes.toString(encoding)
  if (text.includes('# SIG # Begin signature block')) throw new RegistryError('invalid', 'it is a signed script')
  if (/\r(?!\n)/.test(text)) throw new RegistryError('invalid', 'it has lines that end with CR alone')
  const bom = text.startsWith(BOM) ? BOM : ''
  const isReadByOthers = process.platform !== 'win32' && (stats.mode & 0o044) !== 0
  return { path, text: text.slice(bom.length), encoding, bom, isReadByOthers }
}

/** Throws if the file must get no token, because it cannot be made private, or other accounts would lose their settings by that. */
export function refuseSharedFile({ path, text, isReadByOthers }: UserFile): void {
  if (text === undefined) return
  const user = process.getuid?.() ?? 0
  const isForeign = user !== 0 && statSync(path).uid !== user
  if (isForeign || ((isReadByOthers || process.platform === 'win32') && FOR_ALL_ACCOUNTS.test(realpathSync(path))))
    throw new RegistryError('invalid', 'other accounts read it, too, so it must not hold your token')
}

/** An undefined text removes the file, but not a link to it. */
export function writeUserFile({ path, encoding, bom }: UserFile, text: string | undefined): void {
  if (text !== undefined) {
    mkdirSync(dirname(path), { recursive: true })
    // Windows refuses the flag `w` for a hidden file.
    const flag = existsSync(path) ? 'r+' : 'w'
    if (flag === 'r+') truncateSync(path)
    writeFileSync(path, bom + text, { encoding, flag, mode: 0o600, flush: true })
  } else if (existsSync(path)) rmSync(realpathSync(path))
}

/** The folders that writing the file would create, the innermost first. */
export function missingFolders(path: string): string[] {
  const folder = dirname(path)
  // On Windows, even the drive may be missing.
  return folder === path || existsSync(folder) ? [] : [folder, ...missingFolders(folder)]
}

export function removeEmptyFolders(folders: readonly string[]): void {
  for (const folder of folders.toSorted((a, b) => b.length - a.length))
    try {
      rmdirSync(folder)
    } catch {
      // The folder is gone, or has other files by now.
    }
}
