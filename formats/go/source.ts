/**
 * Chooses the files of an archive that make up a module. They are the same files that the go command takes from a version control system
 * (golang.org/x/mod/zip), so that both compute the same checksum. Folders, links, vendored packages and nested modules are left out. The
 * module can be in a folder of the archive, as in its repository.
 */

import { isRefusedInput } from '../../protocol/format/imported-file.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { checkTotals, readDirectory, type ZipEntry } from '../archive/zip.js'
import { readEntry } from '../archive/zip-content.js'
import type { ZipCopy } from '../archive/zip-copy.js'
import { quoted } from '../text/quoted.js'
import { Collisions } from './collisions.js'
import type { GoMod } from './go-mod.js'
import { readGoMod } from './go-mod.reader.js'
import { faultOfFile, foldersOf } from './path.js'
import { CONTENT_LIMITS, DIRECTORY_LIMITS } from './sum.js'

export interface ModuleSource {
  /** In the order of the archive. A LICENSE from the top folder of the repository comes last. */
  files: ZipCopy[]
  /** Everything in the archive, under its own name. */
  entries: ZipCopy[]
  /** undefined when the module has no go.mod. */
  goMod: Buffer | undefined
  /** True when the archive contains exactly these files under these names. */
  isModuleZip: boolean
}

/** `prefix`: 'module@version/', with which all names in the archive must begin. Throws `invalid`. */
export async function readSource(
  bytes: Bytes,
  module: string,
  prefix: string,
  signal: AbortSignal,
): Promise<ModuleSource> {
  const entries = await readDirectory(bytes, { ...DIRECTORY_LIMITS, irregular: true }, signal)
  const all = filesBelow(prefix, entries)
  const top = await goModIn(bytes, all, '', signal)
  const folder = (await tryGoMod(top))?.module === module ? '' : await folderOf(bytes, all, module, signal)
  const own = inFolder(all, folder)
  const goMod = folder === '' ? top : await goModIn(bytes, own, '', signal)
  const kept = await choose(own, await tryGoMod(goMod))
  checkTotals(
    kept.map(({ entry }) => entry),
    bytes.size,
    CONTENT_LIMITS,
  )
  return {
    files: kept.map(({ path, entry }) => ({ name: `${prefix}${path}`, entry })),
    entries: entries.map((entry) => ({ name: entry.name, entry })),
    goMod,
    isModuleZip: folder === '' && kept.length === entries.length,
  }
}

/** A file or link, with its path relative to the module's top folder. */
interface SourceFile {
  path: string
  entry: ZipEntry
}

const DOCUMENT_LIMIT = 16 * 1024 * 1024
/** Each folder on the way to a file is looked up by its whole path. */
const MOST_LEVELS = 100
const LICENSE = 'LICENSE'

function filesBelow(prefix: string, entries: readonly ZipEntry[]): SourceFile[] {
  return entries.flatMap((entry) => {
    if (!entry.name.startsWith(prefix)) throw invalid(`has an entry that is not below ${prefix}: ${quoted(entry.name)}`)
    return entry.isFolder ? [] : [{ path: entry.name.slice(prefix.length), entry }]
  })
}

async function goModIn(
  bytes: Bytes,
  files: readonly SourceFile[],
  folder: string,
  signal: AbortSignal,
): Promise<Buffer | undefined> {
  const found = files.find(({ path, entry }) => path === `${folder}go.mod` && !entry.isIrregular)
  if (!found) return undefined
  if (found.entry.size > DOCUMENT_LIMIT) throw invalid(`has a go.mod of more than ${DOCUMENT_LIMIT} bytes`)
  return readEntry(bytes, found.entry, DOCUMENT_LIMIT, signal)
}

/**
 * The folder whose go.mod names the module, with a trailing slash. Only folders that are possible for the module's path are considered.
 * Returns '' if there is none.
 */
async function folderOf(
  bytes: Bytes,
  files: readonly SourceFile[],
  module: string,
  signal: AbortSignal,
): Promise<string> {
  const found: string[] = []
  for (const folder of foldersOf(module)) {
    const goMod = await goModIn(bytes, files, folder, signal)
    if ((await tryGoMod(goMod))?.module === module) found.push(folder)
  }
  if (found.length > 1) throw invalid(`has ${module} in more than one folder: ${found.join(', ')}`)
  return found[0] ?? ''
}

/** A go.mod of another module may be invalid. */
async function tryGoMod(goMod: Buffer | undefined): Promise<GoMod | undefined> {
  try {
    return goMod && (await readGoMod(goMod, undefined, { client: 'Go modules' }))
  } catch (error) {
    if (isRefusedInput(error)) return undefined
    throw error
  }
}

/**
 * A module without its own LICENSE gets that of the repository, as the go command does. If that is a link, the text of the link is used.
 */
function inFolder(files: readonly SourceFile[], folder: string): SourceFile[] {
  if (folder === '') return [...files]
  const own = files
    .filter(({ path }) => path.startsWith(folder))
    .map(({ path, entry }) => ({ path: path.slice(folder.length), entry }))
  const license = own.some(({ path }) => path === LICENSE) ? undefined : files.find(({ path }) => path === LICENSE)
  return license ? [...own, { path: LICENSE, entry: { ...license.entry, isIrregular: false } }] : own
}

/** The order of these rules matters: files that are left out may have any name. */
async function choose(files: readonly SourceFile[], goMod: GoMod | undefined): Promise<SourceFile[]> {
  const isVendored = vendoring(goMod?.language)
  const nested = new Set(
    files.flatMap(({ path, entry }) => (/\/go\.mod$/i.test(path) && !entry.isIrregular ? parentOf(path) : [])),
  )
  const collisions = new Collisions()
  const kept: SourceFile[] = []
  for (const file of files) {
    if (pace.isDue) await pace.rest()
    const { path, entry } = file
    if (path.split('/').length > MOST_LEVELS) throw pastLimit('A path in the archive', MOST_LEVELS, 'levels')
    if (isVendored(path) || isWithin(path, nested) || path === '.hg_archival.txt') continue
    const fault = faultOfFile(path)
    if (fault !== undefined) throw invalid(`has a file whose path ${fault}: ${quoted(path)}`)
    if (/^go\.mod$/i.test(path) && path !== 'go.mod') throw invalid(`has a go.mod in capitals: ${quoted(path)}`)
    const collision = collisions.fault(path, false)
    if (collision !== undefined) throw invalid(collision)
    if (entry.isIrregular) continue
    if (path === LICENSE && entry.size > DOCUMENT_LIMIT)
      throw invalid(`has a ${LICENSE} of more than ${DOCUMENT_LIMIT} bytes`)
    kept.push(file)
  }
  return kept
}

/**
 * Tells which files belong to vendored packages and are left out. Files directly in a vendor folder are kept. Up to go 1.23 the name was
 * measured from the wrong position (golang.org/issue/37397). Checksums must not change, so the rule depends on the language version in the
 * module's go.mod.
 */
function vendoring(language = ''): (path: string) => boolean {
  const [major = 0, minor = 0] = language.split('.').map(Number)
  const isFixed = major > 1 || minor >= 24
  return (path) => {
    if (isFixed && path === 'vendor/modules.txt') return true
    const vendor = 'vendor/'
    if (path.startsWith(vendor)) return path.includes('/', vendor.length)
    const at = path.indexOf(`/${vendor}`)
    return at >= 0 && path.includes('/', (isFixed ? at : 0) + vendor.length + 1)
  }
}

function isWithin(path: string, folders: ReadonlySet<string>): boolean {
  for (let [folder] = parentOf(path); folder !== undefined; [folder] = parentOf(folder))
    if (folders.has(folder)) return true
  return false
}

/** Returns an empty list for a path without a folder. */
function parentOf(path: string): string[] {
  const slash = path.lastIndexOf('/')
  return slash < 0 ? [] : [path.slice(0, slash)]
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The archive ${how}`, { code: 'invalid_module' })
}
