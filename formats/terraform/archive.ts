/** Checks the archives of providers and modules, and finds out what their entries record. All functions throw `invalid`. */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { readTarFiles } from '../archive/tar-files.js'
import { readDirectory, type ZipLimits } from '../archive/zip.js'
import { unpackOne } from '../archive/zip-content.js'
import { readRange } from '../archive/zip-range.js'
import { filesSum } from '../go/sum.js'
import { ModuleDependencies } from './dependencies.js'
import type { TerraformEntry } from './entry.js'
import { LONGEST_NAME, MOST_ENTRIES } from './link-tree.js'
import { type ArchiveEnding, isConfiguration, lastSegment } from './name.js'

const MIB = 1024 * 1024
const UNPACKED = { bytes: 4096 * MIB, ratio: 100, ratioFrom: 64 * MIB }
const NAMES = { entries: 20_000, name: LONGEST_NAME }
export const ZIP: ZipLimits = { directory: 4 * MIB, ...NAMES, ...UNPACKED }
export const TAR: TgzLimits = { tar: { ...NAMES, links: 'inside' }, inflate: UNPACKED }
/** Rules for uploads do not apply to the archives of upstreams, nor to those that are stored already. */
export const READ_TAR: TgzLimits = { ...TAR, tar: { entries: MOST_ENTRIES, name: LONGEST_NAME, isOnlyRead: true } }
export const READ_ZIP: ZipLimits = {
  ...ZIP,
  entries: MOST_ENTRIES,
  directory: 16 * MIB,
  repeated: true,
  irregular: true,
}
export const UNPACKING_MS = 3_600_000

interface ArchivedFile {
  path: string
  size: number
  content: AsyncIterable<Uint8Array>
}

/** The hash ('h1:…') that clients compute over the unpacked archive, which is that of Go modules. */
export async function providerHash(bytes: Bytes, name: string, signal: AbortSignal): Promise<string> {
  const entries = (await readDirectory(bytes, ZIP, signal)).filter(({ isFolder }) => !isFolder)
  const files = entries.map((entry) => ({ name: withoutDot(entry.name), entry }))
  const program = `terraform-provider-${lastSegment(name)}`
  if (!files.some((file) => file.name.split(/[_.]/, 1)[0] === program && !file.name.includes('/')))
    throw new RegistryError('invalid', `The archive has no program ${program} at its top, so clients could not run it`)
  return filesSum(bytes, files, signal)
}

/** For an archive without links, with the module at its top. */
export async function moduleEntry(bytes: Bytes, ending: ArchiveEnding, signal: AbortSignal): Promise<TerraformEntry> {
  let hasConfiguration = false
  const dependencies = new ModuleDependencies()
  for await (const { path, size, content } of filesIn(bytes, ending, signal)) {
    if (pace.isDue) await pace.rest()
    const isRead = isConfiguration(lastSegment(path))
    hasConfiguration ||= isRead
    if (isRead && dependencies.wants(path, size)) await dependencies.read(path, await collect(content))
    // Reading an entry to its end verifies its checksum.
    else for await (const _ of content);
  }
  if (!hasConfiguration) throw new RegistryError('invalid', 'The archive has no .tf or .tofu file, so it is no module')
  return dependencies.entry()
}

/** The folder of the first file, for an archive that came with only one. '': Cairn has packed the module at the top since. */
export async function topFolder(bytes: Bytes, ending: ArchiveEnding, signal: AbortSignal): Promise<string> {
  for await (const { path } of filesIn(bytes, ending, signal)) return checkedFolder(topOf(path))
  throw new RegistryError('invalid', 'The archive is empty')
}

/** Folders become part of an address, in which clients decode nothing. */
export function checkedFolder(folder: string): string {
  if (/^[\w.+@/-]{0,1024}$/.test(folder) && !folder.split('/').includes('..')) return folder
  throw new RegistryError('invalid', "The name of the module's folder may have only letters, digits and . _ + @ -")
}

async function* filesIn(bytes: Bytes, ending: ArchiveEnding, signal: AbortSignal): AsyncIterable<ArchivedFile> {
  if (ending === 'zip') {
    for (const entry of await readDirectory(bytes, READ_ZIP, signal))
      if (!entry.isFolder)
        yield { path: withoutDot(entry.name), size: entry.size, content: unpackOne(bytes, entry, signal) }
    return
  }
  for await (const file of readTarFiles(bytes, READ_TAR, signal)) yield { ...file, path: withoutDot(file.path) }
}

export async function requireGzip(bytes: Bytes, signal: AbortSignal): Promise<void> {
  if ((await readRange(bytes, 0, Math.min(2, bytes.size), signal)).toString('hex') !== '1f8b')
    throw new RegistryError('invalid', 'The archive is not compressed with gzip, although its name says so')
}

function withoutDot(path: string): string {
  return path.replace(/^\.\//, '')
}

function topOf(path: string): string {
  return path.slice(0, Math.max(0, path.indexOf('/')))
}
