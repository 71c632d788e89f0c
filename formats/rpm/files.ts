/** The paths that a package installs, grouped by folder, since most of a long list are the folders' names. */

import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { quoted } from '../text/quoted.js'
import { invalidRpm, type RpmHeader } from './header.js'

/** A folder with its slash at the end, and names in it. */
export type FolderEntries = [folder: string, ...names: string[]]

export const PATH_KINDS = ['file', 'dir', 'ghost'] as const
/** `ghost`: a file that belongs to the package and is not in it. Kinds without entries are absent. */
export type FileList = { [K in (typeof PATH_KINDS)[number]]?: FolderEntries[] }

const Tag = { Modes: 1030, Flags: 1037, FolderIndexes: 1116, Names: 1117, Folders: 1118 } as const
const [TYPE_BITS, FOLDER_TYPE] = [0o170000, 0o040000]
const GHOST = 1 << 6
/** Characters of all paths together. A short header can describe many long paths. */
const MAX_CHARACTERS = 64 * 1024 * 1024
const MOST_FILES = 500_000

export function readFiles(header: RpmHeader): FileList {
  const [names, folders] = [header.texts(Tag.Names), header.texts(Tag.Folders)]
  const [indexes, modes] = [header.numbers(Tag.FolderIndexes), header.numbers(Tag.Modes)]
  const flags = header.numbers(Tag.Flags)
  if (names.length > MOST_FILES) throw pastLimit('The package', MOST_FILES, 'files')
  if (indexes.length !== names.length) throw invalidRpm(`has ${names.length} files in ${indexes.length} folders`)
  const groups = { file: new Map(), dir: new Map(), ghost: new Map() } satisfies Record<string, Map<string, string[]>>
  let characters = 0
  for (const [i, name] of names.entries()) {
    const folder = folders[indexes[i] ?? -1]
    if (folder === undefined) throw invalidRpm(`has no folder for its file ${quoted(name)}`)
    characters += folder.length + name.length
    if (characters > MAX_CHARACTERS) throw invalidRpm(`has paths of more than ${MAX_CHARACTERS} characters`)
    const isFolder = ((modes[i] ?? 0) & TYPE_BITS) === FOLDER_TYPE
    const group: Map<string, string[]> = groups[isFolder ? 'dir' : ((flags[i] ?? 0) & GHOST) !== 0 ? 'ghost' : 'file']
    const known = group.get(folder)
    if (known) known.push(name)
    else group.set(folder, [name])
  }
  const list: FileList = {}
  for (const kind of PATH_KINDS)
    if (groups[kind].size > 0) list[kind] = [...groups[kind]].map(([folder, found]) => [folder, ...found])
  return list
}

export function* pathsOf(entries: readonly FolderEntries[] = []): Generator<string, void, undefined> {
  // Destructuring would copy up to half a million names.
  for (const entry of entries) for (let at = 1; at < entry.length; at++) yield `${entry[0]}${entry[at]}`
}

/** Paths that other packages commonly require. Clients find them without the whole list. */
export function isCommonlyRequired(path: string): boolean {
  return path.startsWith('/etc/') || path.includes('bin/') || path === '/usr/lib/sendmail'
}
